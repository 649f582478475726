// Detects a clock that is far ahead, which makes valid certificates look expired. The clock is compared with the machine's last
// recorded activity. Pure.
import { addressAt } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { InactivityWitness, ClockAhead } from "../../model/cluster/clock.ts";
import { dayMs } from "../../model/duration.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import type { Facts } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "clock-ahead": ClockAhead;
  }
}

/** Shorter gaps are normal: a recent copy, a machine that was off for a few days, or a hardware clock in local time. */
const minGapMs = 7 * dayMs;

/**
 * Returns the strongest evidence that the clock is set too far ahead, or null. The evidence is a long gap in the node's recorded
 * activity during which certificates expired.
 */
export function clockAhead({ at: now, clock = [], slots, authorities }: Facts): ClockAhead | null {
  const certificates = [
    ...[...slots.values()].flatMap(({ certificate }) =>
      certificate.state === "present" ? [certificate.value.leaf] : [],
    ),
    ...[...authorities.values()].flatMap(({ signing }) => signing ?? []),
  ];
  const activityGap = clock
    .filter((witness): witness is InactivityWitness => witness.kind === "unseen")
    .find((one) => one.until - one.at > minGapMs && certificates.some((each) => expiredDuring(each, one)));
  return activityGap === undefined
    ? null
    : { by: activityGap.by, path: activityGap.path, seenAt: activityGap.at, now };
}

function expiredDuring(certificate: Certificate, { at, until }: InactivityWitness): boolean {
  return certificate.notBefore <= at && !isExpired(certificate, at) && isExpired(certificate, until);
}

/**
 * Returns the `clock-ahead` finding if the clock appears to be too far ahead. The finding is listed first, because the
 * dates in all other findings may then be wrong.
 */
export function clockFindings(facts: Facts): readonly AnyFinding[] {
  const ahead = clockAhead(facts);
  if (ahead === null) return [];
  const [place = { node: "" }] = facts.inventory.nodes;
  const { node } = place;
  const report = createFindingFactory(
    { id: `${node}/clock`, node, name: "clock" },
    addressAt(place, ahead.path),
  );
  return [report("clock-ahead", "critical", ahead)];
}
