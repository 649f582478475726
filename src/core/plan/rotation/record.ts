// Reads and writes the file that marks an open key rotation. Pure.
import type { Facts } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import { AppError, attempt, isAppError } from "../../model/errors.ts";
import { type RotatedKey, rotatedKeyNames, type RotationRecord } from "../../model/plan/key-rotation.ts";
import { arrayOrEmpty, objectOrEmpty, tryParseJsonBytes } from "../../model/untrusted-json.ts";
import { parseCertificate } from "../../pki/certificate.ts";
import { parsePem } from "../../pki/pem.ts";
import { readPublicKey } from "../../pki/public-keys.ts";
import type { RotationFiles } from "./files.ts";
import { listRecordAddresses } from "./locations.ts";

export { listRecordAddresses };

export function encodeRotationRecord(record: RotationRecord): Uint8Array {
  return Buffer.from(`${JSON.stringify(record, null, 2)}\n`);
}

/** @throws AppError `rotation-refused` (`record-invalid`) */
export function parseRotationRecord(address: string, bytes: Uint8Array): RotationRecord {
  const { format, id, startedAt, keys: listed, revokesNow } = objectOrEmpty(tryParseJsonBytes(bytes));
  const keys = arrayOrEmpty(listed).flatMap((value) => parseRotatedKey(value) ?? []);
  const hasKeys =
    keys.length > 0 && new Set(keys.map(({ name }) => name)).size === arrayOrEmpty(listed).length;
  const hasId = typeof id === "string" && /^[\w.:-]+$/.test(id);
  const hasTime = typeof startedAt === "number" && !Number.isNaN(new Date(startedAt).getTime());
  if (format !== "perennial/rotation/v1" || !hasId || !hasTime || !hasKeys)
    throw new AppError("rotation-refused", { why: "record-invalid", address });
  return { format, id, startedAt, keys, ...(revokesNow === true && { revokesNow }) };
}

/**
 * Returns the record of the open rotation, or null. The newest one counts, because a node that was offline can still have the
 * record of an earlier rotation.
 * @throws AppError `rotation-refused` (`record-invalid`)
 */
export function findRotationRecord(facts: Facts, files: RotationFiles): RotationRecord | null {
  const records = listRecordAddresses(facts)
    .map(formatAddress)
    .flatMap((address) => {
      const file = files.get(address);
      return file ? [parseRotationRecord(address, file.bytes)] : [];
    });
  return records.toSorted((one, other) => other.startedAt - one.startedAt)[0] ?? null;
}

function parseRotatedKey(value: unknown): RotatedKey | null {
  const { name: given, oldPem, newPem, crossPem, isLost } = objectOrEmpty(value);
  const name = rotatedKeyNames.find((one) => one === given);
  const label = name === "sa" ? "PUBLIC KEY" : "CERTIFICATE";
  if (name === undefined || !isSingleBlock(oldPem, label) || !isSingleBlock(newPem, label)) return null;
  const lost = isLost === true && ({ isLost } as const);
  if (crossPem === undefined) return { name, oldPem, newPem, ...lost };
  return isSingleBlock(crossPem, "CERTIFICATE") ? { name, oldPem, newPem, crossPem, ...lost } : null;
}

function isSingleBlock(value: unknown, label: "PUBLIC KEY" | "CERTIFICATE"): value is string {
  if (typeof value !== "string" || !value.endsWith("\n")) return false;
  const [block, ...others] = parsePem(Buffer.from(value)).blocks;
  if (block?.label !== label || others.length > 0) return false;
  if (label === "PUBLIC KEY") return readPublicKey(block.der) !== undefined;
  return !isAppError(attempt(() => parseCertificate(block.der)));
}
