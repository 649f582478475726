// Stretches of time that left no trace on this machine: it was off, or its clock was set forward.
import type { ClockWitness } from "../../core/model/clock.ts";
import {
  hardwareClock,
  hardwareClockPath,
  isClockSynchronized,
  machineStart,
} from "../../drivers/discovery/machine-start.ts";
import { systemClock } from "../../drivers/shared/world.ts";
import type { Facts } from "../../core/policy/facts.ts";
import { isExpired } from "../../core/model/validity.ts";
import { newestFile, type Witness, witnessOf } from "./clock-witnesses.ts";
import type { Place } from "../session/place.ts";
import type { Session } from "../session/session.ts";

/** Of a lone node: in a cluster the nodes' clocks are held against each other. Nothing is looked for while no certificate has ended. */
export function withUnseenTime(session: Session, place: Place, facts: Facts): Facts {
  if (!session.isMachineClock || session.cluster !== null || !hasEnded(facts)) return facts;
  // A read-only distribution issues certificates by its own node's clock, and a copy of its files says nothing about that clock.
  if (place.root !== "/" && facts.inventory.nodes.some(({ owner }) => owner !== undefined)) return facts;
  return { ...facts, clock: [...(facts.clock ?? []), ...unseenTime(witnessOf(place, facts))] };
}

function hasEnded({ slots, authorities, at }: Facts): boolean {
  const ends = [
    ...[...slots.values()].map(({ certificate }) =>
      certificate.state === "present" ? certificate.value.leaf : null,
    ),
    ...[...authorities.values()].map(({ signing }) => signing),
  ];
  return ends.some((certificate) => certificate !== null && isExpired(certificate, at));
}

/** The surest first. Of a tree of files nothing is known but the files. */
function unseenTime(node: Witness): readonly ClockWitness[] {
  const now = systemClock.now();
  if (node.place.root !== "/") return silence(node, now);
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
    // What was written since then has the time of the clock that is in doubt.
    ...silence(node, startedAt),
  ];
}

function silence(node: Witness, until: number): readonly ClockWitness[] {
  const newest = newestFile(node, until);
  return newest === null ? [] : [{ kind: "unseen", by: "file", ...newest, until }];
}
