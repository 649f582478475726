// A clock that is far ahead makes good certificates look expired: what this machine last knew of the time may say so. Pure.
import { addressAt } from "../model/address.ts";
import type { Unseen } from "../model/clock.ts";
import type { AnyFinding, FindingParams } from "../model/finding.ts";
import { isExpired } from "../model/validity.ts";
import type { Certificate } from "../pki/certificate.ts";
import type { Facts } from "./facts.ts";
import { findingOf } from "./finding-of.ts";

/** Less is a copy that was taken lately, a machine that was off for some days, or a hardware clock in local time. */
const shortestMs = 7 * 86_400_000;

type Ahead = FindingParams["clock-ahead"];

/** The surest sign of a stretch without a trace in which certificates ended that were valid when it began; null when there is none. */
export function clockAhead({ at: now, clock = [], slots, authorities }: Facts): Ahead | null {
  const certificates = [
    ...[...slots.values()].flatMap(({ certificate }) =>
      certificate.state === "present" ? [certificate.value.leaf] : [],
    ),
    ...[...authorities.values()].flatMap(({ signing }) => signing ?? []),
  ];
  const unseen = clock
    .filter((witness): witness is Unseen => witness.kind === "unseen")
    .find((one) => one.until - one.at > shortestMs && certificates.some((each) => hasEndedIn(each, one)));
  return unseen === undefined ? null : { by: unseen.by, path: unseen.path, seenAt: unseen.at, now };
}

function hasEndedIn(certificate: Certificate, { at, until }: Unseen): boolean {
  return certificate.notBefore <= at && !isExpired(certificate, at) && isExpired(certificate, until);
}

/** Before all others: it decides whether their dates mean anything. */
export function clockFindings(facts: Facts): readonly AnyFinding[] {
  const ahead = clockAhead(facts);
  if (ahead === null) return [];
  const [place = { node: "" }] = facts.inventory.nodes;
  const { node } = place;
  const report = findingOf({ id: `${node}/clock`, node, name: "clock" }, addressAt(place, ahead.path));
  return [report("clock-ahead", "critical", ahead)];
}
