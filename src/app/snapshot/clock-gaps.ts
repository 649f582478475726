// Detects periods without any recorded activity on this machine, which mean that it was off or that its clock was set forward.
import type { Facts } from "../../core/checks/facts.ts";
import type { ClockWitness } from "../../core/model/cluster/clock.ts";
import { isExpired } from "../../core/model/pki/validity.ts";
import {
  hardwareClock,
  hardwareClockPath,
  isClockSynchronized,
  machineStart,
} from "../../drivers/discovery/processes/machine-start.ts";
import { systemClock } from "../../drivers/system/system-ports.ts";
import type { Place } from "../target/place.ts";
import type { Target } from "../target/target.ts";
import { newestFile, type ClockSource, toClockSource } from "./clock-evidence.ts";

/**
 * Returns `facts` with any evidence that the system clock jumped forward, if a single node is checked and one of its certificates
 * appears expired. This is not done for a cluster, because the nodes' clocks are compared with each other instead.
 */
export function withClockGaps(target: Target, place: Place, facts: Facts): Facts {
  if (!target.isMachineClock || target.kind === "cluster" || !hasExpiredCertificate(facts)) return facts;
  // A read-only distribution issues certificates by its node's clock. A copy of the node's files has no evidence about that
  // clock.
  if (place.root !== "/" && facts.inventory.nodes.some(({ owner }) => owner !== undefined)) return facts;
  return { ...facts, clock: [...(facts.clock ?? []), ...findClockGaps(toClockSource(place, facts))] };
}

function hasExpiredCertificate({ slots, authorities, at }: Facts): boolean {
  const expiryDates = [
    ...[...slots.values()].map(({ certificate }) =>
      certificate.state === "present" ? certificate.value.leaf : null,
    ),
    ...[...authorities.values()].map(({ signing }) => signing),
  ];
  return expiryDates.some((certificate) => certificate !== null && isExpired(certificate, at));
}

/** Returns the evidence of a gap, most reliable first. For a `--root` directory, only file times are available. */
function findClockGaps(node: ClockSource): readonly ClockWitness[] {
  const now = systemClock.now();
  if (node.place.root !== "/") return inactivityEvidence(node, now);
  if (isClockSynchronized()) return [];
  const { at: startedAt, seenAt } = machineStart(now);
  const hardware = hardwareClock();
  const setForward = seenAt === null ? 0 : startedAt - seenAt;
  return [
    ...(hardware === null
      ? []
      : [{ kind: "unseen", by: "hardware", path: hardwareClockPath, at: hardware, until: now } as const]),
    ...(setForward > 0
      ? [{ kind: "unseen", by: "start", path: "/dev", at: now - setForward, until: now } as const]
      : []),
    // Ignore files written since boot, whose times come from the suspect clock.
    ...inactivityEvidence(node, startedAt),
  ];
}

function inactivityEvidence(node: ClockSource, until: number): readonly ClockWitness[] {
  const newest = newestFile(node, until);
  return newest === null ? [] : [{ kind: "unseen", by: "file", ...newest, until }];
}
