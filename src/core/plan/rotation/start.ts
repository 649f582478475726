// Checks that keys can be rotated, and creates the record of a new rotation.
import type { Facts } from "../../checks/facts.ts";
import { AppError } from "../../model/errors.ts";
import {
  type RotatedKey,
  type RotatedKeyName,
  rotatedKeyNames,
  type RotationRecord,
} from "../../model/plan/key-rotation.ts";
import { type KeySpec, type PrivateKey, readKeySpec } from "../../pki/keys.ts";
import { encodePem } from "../../pki/pem.ts";
import type { RotationFiles } from "./files.ts";
import { acceptSuppliedCa, crossSign, issueNewCa, type SuppliedCa } from "./new-ca.ts";
import { checkLayout, findOldKey, listStoredKeys } from "./old-key.ts";
import { findExternalSigner } from "./outside-tokens.ts";
import { findPrivateKey } from "./progress.ts";

export { listRotatableKeys } from "./old-key.ts";

export interface BeginRequest {
  readonly id: string;
  readonly keys: readonly RotatedKeyName[];
  readonly revokesNow: boolean;
  readonly acceptsLostKey: boolean;
  readonly newKeys: ReadonlyMap<RotatedKeyName, PrivateKey>;
  /** The operator's certificate for the one CA in `keys`. Its private key is in `newKeys`. */
  readonly supplied?: SuppliedCa | undefined;
  readonly newSerial: () => Uint8Array;
}

/** Returns the algorithm and size of the key that a rotation replaces. @throws AppError `rotation-refused` (`key-unknown`) */
export function oldKeySpec(facts: Facts, name: RotatedKeyName): KeySpec {
  return readKeySpec(findOldKey(facts, name).spkiDer);
}

/** Returns the record of a new rotation, with the new CA certificates. @throws AppError `rotation-refused` */
export function beginRotation(facts: Facts, files: RotationFiles, request: BeginRequest): RotationRecord {
  const { id, revokesNow } = request;
  const endpoint = request.keys.includes("sa") ? findExternalSigner(facts) : undefined;
  if (endpoint !== undefined) {
    const others = request.keys.filter((name) => name !== "sa");
    throw new AppError("rotation-refused", { why: "external-signer", endpoint, others });
  }
  const keys = rotatedKeyNames
    .filter((name) => request.keys.includes(name))
    .map((name) => beginKey(facts, files, request, name));
  if (revokesNow && keys.find(({ name }) => name === "ca")?.crossPem === undefined)
    throw new AppError("rotation-refused", { why: "cannot-cross-sign" });
  return {
    format: "perennial/rotation/v1",
    id,
    startedAt: facts.at,
    keys,
    ...(revokesNow && { revokesNow }),
  };
}

function beginKey(
  facts: Facts,
  files: RotationFiles,
  request: BeginRequest,
  name: RotatedKeyName,
): RotatedKey {
  const { supplied, newSerial } = request;
  const old = findOldKey(facts, name);
  const key = request.newKeys.get(name);
  if (key === undefined) throw new TypeError(`no new key for ${name}`);
  const issue = old.certificate && { old: old.certificate, key, at: facts.at, newSerial };
  const usedKeys = listStoredKeys(facts).flatMap(({ trusted }) => trusted);
  const ca = issue && (supplied ? acceptSuppliedCa(supplied, issue, usedKeys) : issueNewCa(issue));
  const label = ca ? "CERTIFICATE" : "PUBLIC KEY";
  const rotated = {
    name,
    oldPem: formatPem(label, old.certificate?.der ?? old.spkiDer),
    newPem: formatPem(label, ca?.der ?? key.spkiDer),
  };
  checkLayout(facts, files, old, rotated);
  const oldKey = findPrivateKey(facts, files, rotated, "old");
  if (oldKey === null && !request.acceptsLostKey)
    throw new AppError("rotation-refused", { why: "key-missing", key: name });
  if (oldKey === null) return { ...rotated, isLost: true };
  const cross = ca && crossSign(ca, issue, oldKey);
  return cross ? { ...rotated, crossPem: formatPem("CERTIFICATE", cross) } : rotated;
}

function formatPem(label: string, der: Uint8Array): string {
  return Buffer.from(encodePem(label, der)).toString();
}
