// Handles certificates that several nodes share. One is issued for all of them, with every SAN that any of them needs. Pure.
import type { SlotId } from "../model/inventory.ts";
import type { ExpectedSan } from "../model/inventory.ts";
import { subjectAltNames } from "../pki/extensions.ts";
import { isSamePublicKey } from "../pki/public-keys.ts";
import type { AuthorityFacts, SlotFacts } from "./facts.ts";

type Slots = ReadonlyMap<SlotId, SlotFacts>;
type Authorities = ReadonlyMap<SlotId, AuthorityFacts>;

/**
 * For certificates that several locations share, extends the expected SANs of each location to all SANs that any of these
 * locations expects or already has.
 */
export function withSharedNames(slots: Slots, authorities: Authorities): Slots {
  const shared = [...slots.values()].filter(({ slot }) => slot.sharing === "shared");
  if (shared.length < 2) return slots;
  const renamed = shared.map((one): readonly [SlotId, SlotFacts] => {
    const all = shared.filter((other) => sharesCertificate(authorities, one, other)).flatMap(namesOf);
    const sans = [...new Map(all.map((san) => [`${san.kind}:${san.value}`, san])).values()];
    const { slot } = one;
    return [slot.id, { ...one, slot: { ...slot, expected: { ...slot.expected, sans } } }];
  });
  return new Map([...slots, ...renamed]);
}

function namesOf({ slot, certificate }: SlotFacts): readonly ExpectedSan[] {
  const own = certificate.state === "present" ? subjectAltNames(certificate.value.leaf) : [];
  const source = `the certificate of ${slot.id}`;
  return [
    ...slot.expected.sans,
    ...own.flatMap(({ kind, value }) => (kind === "dns" || kind === "ip" ? [{ kind, value, source }] : [])),
  ];
}

/**
 * Checks whether two locations receive the same certificate. They do if both are marked as shared and their CAs have the same
 * key.
 */
export function sharesCertificate(
  authorities: Authorities,
  { slot: one }: SlotFacts,
  { slot: other }: SlotFacts,
): boolean {
  if (one.sharing !== "shared" || other.sharing !== "shared") return false;
  const [a, b] = [one, other].map(
    ({ node, authority }) => authorities.get(`${node}/${authority ?? ""}`)?.signing,
  );
  return a != null && b != null && isSamePublicKey(a.spkiDer, b.spkiDer);
}
