// Derives the progress of a key rotation from the files. Pure.
import { adoptKubeletServing } from "../../checks/certificates/adoption.ts";
import { findOriginalSlot } from "../../checks/certificates/originals.ts";
import type { Facts, SlotFacts } from "../../checks/facts.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import { isIssued } from "../../model/pki/inventory.ts";
import type {
  KeyState,
  RotatedKey,
  RotatedKeyName,
  RotationRecord,
  RotationStage,
} from "../../model/plan/key-rotation.ts";
import { extendedKeyUsages } from "../../pki/extensions.ts";
import { type PrivateKey, readPrivateKey } from "../../pki/keys.ts";
import { isSignedBy, keyMatches } from "../../pki/verify.ts";
import { type KeyAge, parseCa } from "./bundle.ts";
import type { RotationFiles } from "./files.ts";
import { listKeyPlaces, listTrustHolders } from "./holders.ts";
import { type ComposedStage, draftRecords, draftStage } from "./stage-drafts.ts";

/** A certificate that an old key signed. */
export interface OldLeaf {
  readonly slot: SlotFacts;
  readonly key: RotatedKeyName;
  readonly stage: "clients" | "servers";
  /** False if Perennial only monitors the certificate. */
  readonly isRenewable: boolean;
}

/** Returns the first stage whose result is missing from a file, or `close` if there is none. */
export function findNextStage(facts: Facts, files: RotationFiles, record: RotationRecord): RotationStage {
  const isNeeded = (stage: ComposedStage): boolean =>
    draftStage(facts, files, record, stage).writes.length > 0;
  if (draftRecords(facts, files, record).length > 0 || isNeeded("trust")) return "trust";
  if (isNeeded("signer")) return "signer";
  const leaves = listOldLeaves(facts, record).filter(({ isRenewable }) => isRenewable);
  if (leaves.length > 0) return leaves.some(({ stage }) => stage === "clients") ? "clients" : "servers";
  return isNeeded("distrust") ? "distrust" : "close";
}

/** Returns the state of each key. The new key counts only if every file has it, and the old key as long as any file trusts it. */
export function readKeyStates(facts: Facts, files: RotationFiles, record: RotationRecord): KeyState[] {
  return record.keys.map((key) => {
    const holders = listTrustHolders(facts, files, key);
    const places = listKeyPlaces(facts, files, key);
    return {
      key,
      signs: places.length > 0 && places.every(({ holds }) => holds === "new") ? "new" : "old",
      trustsOld: holders.some(({ trustsOld }) => trustsOld),
      trustsNew: holders.length > 0 && holders.every(({ trustsNew }) => trustsNew),
    };
  });
}

/** Returns the old or the new private key from a key file or a standby file of any node, or null. */
export function findPrivateKey(
  facts: Facts,
  files: RotationFiles,
  key: RotatedKey,
  which: KeyAge,
): PrivateKey | null {
  for (const { bytes, holds } of listKeyPlaces(facts, files, key).flatMap((one) => [one, one.standby])) {
    const found = holds === which && bytes !== null ? attempt(() => readPrivateKey(bytes)) : null;
    if (found !== null && !isAppError(found)) return found;
  }
  return null;
}

export function listOldLeaves(stored: Facts, record: RotationRecord): OldLeaf[] {
  const facts = adoptKubeletServing(stored);
  return record.keys
    .filter(({ name }) => name !== "sa")
    .flatMap((key) => {
      const [old, added] = [parseCa(key, "old"), parseCa(key, "new")];
      return [...facts.slots.values()].flatMap((slot): readonly OldLeaf[] => {
        if (slot.certificate.state !== "present") return [];
        const { leaf } = slot.certificate.value;
        const isCa = keyMatches(leaf, old.spkiDer) || keyMatches(leaf, added.spkiDer);
        if (isCa || !isSignedBy(leaf, old)) return [];
        const usages = extendedKeyUsages(leaf)?.usages ?? slot.slot.expected.usages;
        // `clients` restarts the kubelet anyway. Without a cross-signed chain, its clients must trust the new CA first.
        const isEarly = slot.slot.isRotatedByKubelet === true && key.crossPem !== undefined;
        const stage = usages.includes("serverAuth") && !isEarly ? "servers" : "clients";
        return [{ slot, key: key.name, stage, isRenewable: canRenew(facts, slot) }];
      });
    });
}

function canRenew(facts: Facts, found: SlotFacts): boolean {
  const slot = found.slot.management === "copy" ? findOriginalSlot(facts, found)?.slot : found.slot;
  return slot !== undefined && isIssued(slot) && slot.authority !== null;
}
