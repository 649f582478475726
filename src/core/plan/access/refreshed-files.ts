// Builds the new content of the kubeconfig files that a refresh changes. Pure.
import { encodeBase64 } from "../../formats/base64.ts";
import { editKubeconfig, type FieldChange } from "../../formats/kubeconfig-edit.ts";
import type { KubeconfigFile } from "../../formats/kubeconfig-input.ts";
import { AppError, attempt, isAppError } from "../../model/errors.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { encodePem } from "../../pki/pem.ts";
import type { ContextRefresh, Credentials } from "./plan-refresh.ts";

export interface RefreshedContext extends ContextRefresh {
  /** Null if they are kept. */
  readonly credentials: Credentials | null;
}

export function encodeBundle(bundle: readonly Certificate[]): Uint8Array {
  return Buffer.concat(bundle.map(({ der }) => encodePem("CERTIFICATE", der)));
}

/** Returns `file` itself if nothing in it changes. @throws AppError `access-refused` */
export function refreshFile(file: KubeconfigFile, contexts: readonly RefreshedContext[]): KubeconfigFile {
  const { path } = file;
  const changes = contexts.flatMap((one) => [...listCaChanges(path, one), ...listUserChanges(path, one)]);
  if (changes.length === 0) return file;
  const bytes = attempt(() => editKubeconfig(file.bytes, changes));
  if (isAppError(bytes)) throw new AppError("access-refused", { why: "not-editable", name: path });
  return { path, bytes };
}

export function receivesKey(path: string, contexts: readonly RefreshedContext[]): boolean {
  return contexts.some((one) => listUserChanges(path, one).length > 0);
}

function listCaChanges(
  path: string,
  { context: { cluster }, bundle }: RefreshedContext,
): readonly FieldChange[] {
  if (bundle === null || cluster?.path !== path) return [];
  return embed(["clusters", cluster.index, "cluster"], "certificate-authority", encodeBundle(bundle));
}

function listUserChanges(
  path: string,
  { context, credentials, newUser }: RefreshedContext,
): readonly FieldChange[] {
  const entry = newUser === null ? context.user : context;
  if (credentials === null || entry?.path !== path) return [];
  const { certificatePem, keyPem } = credentials;
  if (newUser === null) {
    const at = ["users", entry.index, "user"];
    return [...embed(at, "client-certificate", certificatePem), ...embed(at, "client-key", keyPem)];
  }
  const user = {
    "client-certificate-data": encodeBase64(certificatePem),
    "client-key-data": encodeBase64(keyPem),
  };
  return [
    { list: "users", entry: { name: newUser, user } },
    { path: ["contexts", entry.index, "context", "user"], value: newUser },
  ];
}

/** A file that the entry refers to is left alone, because other programs may read it. */
function embed(at: readonly (string | number)[], field: string, pem: Uint8Array): readonly FieldChange[] {
  return [
    { path: [...at, `${field}-data`], value: encodeBase64(pem) },
    { path: [...at, field], value: null },
  ];
}
