// Determines the edits that the files still need for a stage of a key rotation. A completed stage has none. Pure.
import type { Facts } from "../../checks/facts.ts";
import { isOpenRevocation, listMissingChains } from "../../checks/key-rotation/chain.ts";
import { assertNever } from "../../model/errors.ts";
import type { RotatedKey, RotationRecord } from "../../model/plan/key-rotation.ts";
import { absentObject } from "../common/planned-write.ts";
import {
  addCrossCertificate,
  addNewKey,
  putNewKeyFirst,
  removeCrossCertificate,
  removeOldKey,
} from "./bundle.ts";
import { Draft, type DraftWrite } from "./draft.ts";
import { fileAt, type RotationFiles } from "./files.ts";
import { type KeyPlace, listKeyPlaces, listTrustHolders, mapBundles } from "./holders.ts";
import { listRecordAddresses } from "./locations.ts";
import { encodeRotationRecord, parseRotationRecord } from "./record.ts";
import { type KeyEdit, listSignersOfKey, restoreManifest, useSigningFile } from "./signing-file.ts";

/** The stages that are not ordinary renewals. */
export type ComposedStage = "trust" | "signer" | "distrust" | "close";

export function draftStage(
  facts: Facts,
  files: RotationFiles,
  record: RotationRecord,
  stage: ComposedStage,
): Draft {
  const draft = new Draft();
  for (const key of record.keys) draftKey({ facts, files, draft, key }, record, stage);
  if (stage === "close")
    draft.removals.push(...listRecordAddresses(facts).flatMap((at) => fileAt(files, at)?.object ?? []));
  return draft;
}

/**
 * Returns the writes of the record. A node that trusts no old key needs none, so that an interrupted `close` is not undone. With
 * `--revoke-now`, however, such a node may have joined during the pause.
 */
export function draftRecords(
  facts: Facts,
  files: RotationFiles,
  record: RotationRecord,
): readonly DraftWrite[] {
  const holders = record.keys.flatMap((key) => listTrustHolders(facts, files, key));
  return listRecordAddresses(facts).flatMap((address) => {
    const neighbor = holders.find(
      ({ object, trustsOld }) =>
        (trustsOld || isOpenRevocation(facts, record)) && object.address.node === address.node,
    );
    const existing = fileAt(files, address);
    if (!neighbor || (existing && parseRotationRecord(address.path, existing.bytes).id === record.id))
      return [];
    const object = existing?.object ?? absentObject(address, 0o600, neighbor.object);
    return [{ object, content: encodeRotationRecord(record), keys: [] }];
  });
}

function draftKey(edit: KeyEdit, record: RotationRecord, stage: ComposedStage): void {
  switch (stage) {
    case "trust":
      draftTrust(edit);
      return draftChains(edit, record);
    case "signer":
      return draftSigner(edit);
    case "distrust":
      return draftDistrust(edit);
    case "close":
      return draftClose(edit);
    default:
      return assertNever(stage);
  }
}

function draftTrust(edit: KeyEdit): void {
  const { facts, files, draft, key } = edit;
  const places = listKeyPlaces(facts, files, key);
  for (const place of places) {
    if (place.holds === "new") continue;
    if (needsKeyAtOnce(key, place)) draft.write(key, place.object, key);
    else if (place.standby.holds !== "new") draft.write(key, place.standby.object, key);
  }
  const holders = listTrustHolders(facts, files, key).filter(({ trustsOld }) => trustsOld);
  for (const holder of holders)
    draft.edit(key, holder, (bytes) => mapBundles(bytes, holder.codec, (pem) => addNewKey(pem, key)));
  for (const signer of listSignersOfKey(edit)) {
    const place = places.find(({ object }) => object.address.node === signer.node);
    useSigningFile(edit, signer, place && needsKeyAtOnce(key, place) ? "new" : (place?.holds ?? null));
  }
}

function draftChains({ facts, files, draft, key }: KeyEdit, record: RotationRecord): void {
  const { crossPem } = key;
  for (const missing of listMissingChains(facts, record, key)) {
    const file = fileAt(files, missing.file);
    if (file && crossPem) draft.editChain(file, (pem) => addCrossCertificate(pem, crossPem));
  }
}

/** The controller-manager and the API server do not start without these keys, and the `trust` stage restarts them. */
function needsKeyAtOnce({ name, isLost }: RotatedKey, { holds }: KeyPlace): boolean {
  return isLost === true && holds === null && (name === "ca" || name === "sa");
}

function draftSigner(edit: KeyEdit): void {
  const { facts, files, draft, key } = edit;
  for (const { object, bytes, holds, standby } of listKeyPlaces(facts, files, key)) {
    // The key file is replaced first, so that the new key is in a file at all times.
    if (holds !== "new") draft.write(key, object, (standby.holds === "new" ? standby.bytes : null) ?? key);
    if (holds === "old" && bytes !== null) draft.write(key, standby.object, bytes);
    else if (standby.holds === "new") draft.removals.push(standby.object);
  }
  for (const holder of listTrustHolders(facts, files, key))
    if (holder.codec === "pem") draft.edit(key, holder, (pem) => putNewKeyFirst(pem, key));
  for (const signer of listSignersOfKey(edit)) useSigningFile(edit, signer, "new");
}

function draftDistrust(edit: KeyEdit): void {
  const { facts, files, draft, key } = edit;
  for (const holder of listTrustHolders(facts, files, key))
    draft.edit(key, holder, (bytes) => mapBundles(bytes, holder.codec, (pem) => removeOldKey(pem, key)));
  for (const signer of listSignersOfKey(edit)) restoreManifest(edit, signer);
}

function draftClose(edit: KeyEdit): void {
  const { facts, files, draft, key } = edit;
  const { crossPem } = key;
  for (const { holder } of [...facts.slots.values()].map(({ slot }) => slot)) {
    const file = holder.form === "pem" && fileAt(files, holder.certificate);
    if (file && crossPem) draft.editChain(file, (pem) => removeCrossCertificate(pem, crossPem));
  }
  for (const { standby } of listKeyPlaces(facts, files, key))
    if (standby.holds !== null) draft.removals.push(standby.object);
  for (const { file, usesFile } of listSignersOfKey(edit)) {
    const unused = usesFile ? undefined : fileAt(files, file);
    if (unused) draft.removals.push(unused.object);
  }
}
