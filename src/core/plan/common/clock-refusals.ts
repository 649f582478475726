// Detects a wrong node clock from past events with future timestamps and from machines that report a different time.
import { type AuthorityFacts, type Facts, type SlotFacts, findSigningAuthority } from "../../checks/facts.ts";
import { fileAddress, formatAddress } from "../../model/address.ts";
import type { ClockWitness } from "../../model/cluster/clock.ts";
import { assertNever } from "../../model/errors.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { locateRefusedSlot } from "../renew/refusals.ts";

/** The maximum clock skew expected within a cluster. New certificates are backdated by the same amount. */
const clockToleranceMs = 5 * 60_000;

/**
 * Returns one reason to refuse the plan for each piece of evidence that the node's clock is wrong. `at` is the node's time
 * in ms since the epoch. A clock that appears to be ahead is a reason only if another machine reports a different time.
 * Weaker evidence is handled in clock-ahead.ts.
 */
export function checkClockWitnesses(
  witnesses: readonly ClockWitness[],
  { node, at }: { readonly node: string; readonly at: number },
): readonly Refusal[] {
  return witnesses.flatMap((witness): readonly Refusal[] => {
    switch (witness.kind) {
      case "file": {
        if (witness.at <= at + clockToleranceMs) return [];
        const { node: own = node, path } = witness;
        const address = formatAddress(fileAddress(own, path));
        return [{ code: "clock-behind-file", nodes: [own], address, at: witness.at }];
      }
      case "run":
        if (witness.at <= at + clockToleranceMs) return [];
        return [{ code: "clock-behind-run", nodes: [node], run: witness.run, at: witness.at }];
      case "peer":
        if (Math.abs(witness.at - witness.askedAt) <= clockToleranceMs) return [];
        return [{ code: "clock-differs", nodes: [node], url: witness.endpoint, at: witness.at }];
      // The machine may have been powered off, so this leads to a confirmation prompt instead of a refusal.
      case "unseen":
        return [];
      default:
        return assertNever(witness);
    }
  });
}

/**
 * Returns the reasons to refuse a plan because a node's clock appears to be wrong. Returns an empty list if the clock was
 * not checked (`facts.clock` is absent).
 */
export function clockRefusals(facts: Facts): readonly Refusal[] {
  const { clock, at, inventory } = facts;
  if (clock === undefined) return [];
  const node = inventory.nodes[0]?.node ?? "";
  return [
    ...checkClockWitnesses(clock, { node, at }),
    ...futureAuthorities(facts),
    ...refuseFutureLeaves(facts),
  ];
}

/** Refuses CAs that are not valid yet. No certificate that they sign would be valid, regardless of which clock is wrong. */
function futureAuthorities({ authorities, at }: Facts): readonly Refusal[] {
  return [...authorities.values()].flatMap(({ slot, signing }: AuthorityFacts): readonly Refusal[] =>
    signing !== null && signing.notBefore > at + clockToleranceMs
      ? [{ code: "clock-behind-certificate", ...locateRefusedSlot(slot), at: signing.notBefore }]
      : [],
  );
}

/** Refuses if several locally issued certificates are not valid yet. A single one may be an issuing mistake, and is renewed. */
function refuseFutureLeaves(facts: Facts): readonly Refusal[] {
  const future = [...facts.slots.values()].flatMap((slot) => {
    const validFrom = localNotBefore(facts, slot);
    return validFrom > facts.at + clockToleranceMs ? [{ slot, begins: validFrom }] : [];
  });
  const [newest] = future.toSorted((a, b) => b.begins - a.begins);
  if (newest === undefined || future.length < 2) return [];
  return [{ code: "clock-behind-certificate", ...locateRefusedSlot(newest.slot.slot), at: newest.begins }];
}

/**
 * Returns the start of a certificate's validity if its CA's key is on this node. Otherwise returns 0, because another
 * machine's clock may have set that date.
 */
function localNotBefore(facts: Facts, { slot, certificate }: SlotFacts): number {
  const isOwn = slot.management !== "copy" && findSigningAuthority(facts, slot)?.key.state === "present";
  return isOwn && certificate.state === "present" ? certificate.value.leaf.notBefore : 0;
}
