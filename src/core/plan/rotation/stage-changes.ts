// Computes the file changes and restarts of the stages of a key rotation that are not renewals. Pure.
import type { Facts, ObjectFacts } from "../../checks/facts.ts";
import { withJsonFields } from "../../formats/yaml/json-fields.ts";
import { formatAddress } from "../../model/address.ts";
import { AppError } from "../../model/errors.ts";
import type { RotatedKey, RotatedKeyName, RotationRecord } from "../../model/plan/key-rotation.ts";
import { encodePrivateKey, formatFor, type PrivateKey } from "../../pki/keys.ts";
import { parsePem } from "../../pki/pem.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { readSpki } from "./bundle.ts";
import type { StageChanges, SuppliedWrite } from "./changes.ts";
import { type RotationFiles, fileAt } from "./files.ts";
import { findPrivateKey } from "./progress.ts";
import { type ComposedStage, draftRecords, draftStage } from "./stage-drafts.ts";
import { listReaderSlots, listStageRestarts } from "./stage-restarts.ts";

export interface StageRequest {
  readonly record: RotationRecord;
  readonly stage: ComposedStage;
  /** The new private keys. A key that is not here is taken from the files of any node. */
  readonly newKeys: ReadonlyMap<RotatedKeyName, PrivateKey>;
}

/**
 * Returns the changes that the files still need for a stage. The record is the first write on each node, and the last removal.
 * @throws AppError `rotation-refused` (`standby-missing`, `layout`)
 */
export function composeStage(facts: Facts, files: RotationFiles, request: StageRequest): StageChanges {
  const { record, stage, newKeys } = request;
  const draft = draftStage(facts, files, record, stage);
  const encodeNewKey = (key: RotatedKey, { address }: ObjectFacts): Uint8Array => {
    const found = newKeys.get(key.name) ?? findPrivateKey(facts, files, key, "new");
    if (found === null || !isSamePublicKey(found.spkiDer, readSpki(key, "new")))
      throw new AppError("rotation-refused", { why: "standby-missing", address: formatAddress(address) });
    const format = formatFor(found.spec, (findPrivateKey(facts, files, key, "old") ?? found).format);
    return encodePrivateKey(found.keyObject, format);
  };
  const records = stage === "trust" ? draftRecords(facts, files, record) : [];
  const writes = [...records, ...draft.writes].map(({ object, content }) => {
    const bytes = content instanceof Uint8Array ? content : encodeNewKey(content, object);
    return { object, bytes, isKey: hasPrivateKey(bytes) };
  });
  return {
    writes: [...writes, ...(stage === "signer" ? composeSettings(facts, files, record) : [])],
    removals: draft.removals,
    restarts: listStageRestarts(facts, draft, request),
    readers: listReaderSlots(facts, draft, request),
  };
}

function hasPrivateKey(bytes: Uint8Array): boolean {
  const isEmbedded = Buffer.from(bytes).includes("client-key-data");
  return isEmbedded || parsePem(bytes).blocks.some(({ label }) => label.endsWith("PRIVATE KEY"));
}

/** Returns one write for each settings file that has an old value, on the nodes that store a rotated CA. */
function composeSettings(
  { authorities, settings = [] }: Facts,
  files: RotationFiles,
  { keys }: RotationRecord,
): readonly SuppliedWrite[] {
  const rotated = [...authorities.values()].filter(({ slot }) => keys.some(({ name }) => name === slot.name));
  const writes = new Map<string, SuppliedWrite>();
  for (const { setting } of settings) {
    const address = formatAddress(setting.file);
    const file = writes.get(address) ?? fileAt(files, setting.file);
    if (file && setting.from !== setting.to && rotated.some(({ slot }) => slot.node === setting.file.node))
      writes.set(address, {
        object: file.object,
        bytes: withJsonFields(file.bytes, [setting]),
        isKey: false,
      });
  }
  return [...writes.values()];
}
