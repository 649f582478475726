// Reads and writes the PEM embedded in a kubeconfig's users and clusters. An existing file is edited in place, so that comments and
// other entries are preserved.
import { encodeBase64 } from "../formats/base64.ts";
import { type KubeconfigSource, type KubeconfigUser, parseKubeconfig } from "../formats/kubeconfig.ts";
import { spliceKubeconfig, type UserEdit } from "../formats/yaml/splice.ts";
import { attempt, isAppError } from "../model/errors.ts";
import { makeReason } from "../model/reason.ts";
import type { Certificate } from "../pki/certificate.ts";
import { equalBytes } from "../pki/der.ts";
import { readPrivateKey } from "../pki/keys.ts";
import { isSamePublicKey } from "../pki/public-keys.ts";
import { type Codec, type ContentOf, type IssuedMaterial, stepFailedError, type Sources } from "./codec.ts";
import { certificateAt, extractCertificatePem, chainPem, withKey, withLeaf } from "./pem.ts";

export const kubeconfig: Codec<ContentOf<"kubeconfig" | "kubeconfig-new">> = {
  name: "kubeconfig",
  hidesKeys: true,
  compose(content, sources) {
    const { old, issued, read } = sources;
    if (content.form === "kubeconfig-new")
      return newKubeconfig(content, issued(content.slot), read(content.authority));
    const start = content.from === undefined ? old : read(content.from);
    if (start.length === 0) throw stepFailedError("stage", makeReason("no-existing-content"));
    return composeKubeconfig(start, content, sources);
  },
  sources(content) {
    if (content.form === "kubeconfig-new") return [content.authority];
    const { from, clusters = [] } = content;
    return [...(from === undefined ? [] : [from]), ...clusters.map(({ authority }) => authority)];
  },
  pem: {
    parts: (content) =>
      (content.form === "kubeconfig" ? content.users : [content]).map(({ slot, user }) => ({
        kind: "user",
        slot,
        user,
      })),
    read(bytes, parts) {
      const { users } = parseKubeconfig(bytes);
      return parts
        .filter((part) => part.kind === "user")
        .map((part) => ({
          part,
          certificates: chainOf(users, part.user),
          key: embedded(userOf(users, part.user).key),
        }));
    },
    all(bytes) {
      const { clusters, users } = parseKubeconfig(bytes);
      const sources = [
        ...clusters.map(({ authority }) => authority),
        ...users.map(({ certificate }) => certificate),
      ];
      return sources.map(embedded).filter((pem) => pem !== null);
    },
    map: mapPem,
  },
};

/** Returns the embedded PEM of a user's key, or null if it has none. */
export function embeddedKey(bytes: Uint8Array, name: string): Uint8Array | null {
  return embedded(userOf(parseKubeconfig(bytes).users, name).key);
}

/** Returns a user's embedded client certificate. @throws AppError `step-failed` if there is none */
export function embeddedCertificate(bytes: Uint8Array, name: string): Certificate {
  return certificateAt(chainOf(parseKubeconfig(bytes).users, name), 0);
}

type Source = KubeconfigSource | { readonly form: "none" } | undefined;

function embedded(source: Source): Uint8Array | null {
  return source?.form === "embedded" ? source.pem : null;
}

function chainOf(users: readonly KubeconfigUser[], name: string): Uint8Array {
  const pem = embedded(userOf(users, name).certificate);
  if (pem === null) throw stepFailedError("read", makeReason("user-certificate-not-embedded", { name }));
  return pem;
}

function userOf(users: readonly KubeconfigUser[], name: string): KubeconfigUser {
  const user = users.find((candidate) => candidate.name === name);
  if (!user) throw stepFailedError("read", makeReason("user-unknown", { name }));
  return user;
}

/** Applies `change` to all embedded certificates, including those of entries that no context uses. */
function mapPem(bytes: Uint8Array, change: (pem: Uint8Array) => Uint8Array): Uint8Array {
  const { clusters, users } = parseKubeconfig(bytes);
  const changed = (source: Source): Uint8Array | null => {
    if (source?.form !== "embedded") return null;
    const pem = change(source.pem);
    return equalBytes(pem, source.pem) ? null : pem;
  };
  return spliceKubeconfig(bytes, {
    clusters: clusters.flatMap(({ name, authority }) => {
      const authorityPem = changed(authority);
      return authorityPem === null ? [] : [{ name, authorityPem }];
    }),
    users: users.flatMap(({ name, certificate }) => {
      const certificatePem = changed(certificate);
      return certificatePem === null ? [] : [{ name, certificatePem }];
    }),
  });
}

function composeKubeconfig(
  old: Uint8Array,
  { users, clusters = [] }: ContentOf<"kubeconfig">,
  { issued, read }: Sources,
): Uint8Array {
  const stored = parseKubeconfig(old);
  return spliceKubeconfig(old, {
    users: users.map(({ user, slot }) => {
      const found = stored.users.find(({ name }) => name === user);
      return userEdit(user, found, issued(slot));
    }),
    clusters: clusters.map(({ cluster, authority }) => ({
      name: cluster,
      authorityPem: extractCertificatePem(read(authority)),
    })),
  });
}

/** Builds the edit for one user. If nothing is embedded, it still passes new PEM, so that the splice reports the error. */
function userEdit(name: string, user: KubeconfigUser | undefined, material: IssuedMaterial): UserEdit {
  const { certificate, key } = user ?? {};
  const certificatePem =
    certificate?.form === "embedded" ? withLeaf(certificate.pem, material) : chainPem(material);
  if (material.keyKept && key?.form === "embedded" && holdsKey(key.pem, material.keyPem))
    return { name, certificatePem };
  const keyPem =
    key?.form === "embedded" ? withKey(key.pem, { ...material, keyKept: false }) : material.keyPem;
  return { name, certificatePem, keyPem };
}

/** Checks whether `pem` holds the wanted key. A copy with an older or unreadable key receives the key of the source certificate. */
function holdsKey(pem: Uint8Array, wanted: Uint8Array): boolean {
  const found = attempt(() => readPrivateKey(pem));
  return !isAppError(found) && isSamePublicKey(found.spkiDer, readPrivateKey(wanted).spkiDer);
}

/** Creates a kubeconfig. `authorityPem` is embedded in full, so that a CA bundle is preserved. */
export function newKubeconfig(
  {
    cluster,
    server,
    user,
    serverName,
  }: Pick<ContentOf<"kubeconfig-new">, "cluster" | "server" | "user"> & {
    readonly serverName?: string | undefined;
  },
  material: IssuedMaterial,
  authorityPem: Uint8Array | undefined,
): Uint8Array {
  const context = scalar(`${user}@${cluster}`);
  const lines = [
    "apiVersion: v1",
    "clusters:",
    "- cluster:",
    ...(authorityPem ? [`    certificate-authority-data: ${encodeBase64(authorityPem)}`] : []),
    `    server: ${scalar(server)}`,
    ...(serverName === undefined ? [] : [`    tls-server-name: ${scalar(serverName)}`]),
    `  name: ${scalar(cluster)}`,
    "contexts:",
    "- context:",
    `    cluster: ${scalar(cluster)}`,
    `    user: ${scalar(user)}`,
    `  name: ${context}`,
    `current-context: ${context}`,
    "kind: Config",
    "preferences: {}",
    "users:",
    `- name: ${scalar(user)}`,
    "  user:",
    `    client-certificate-data: ${encodeBase64(chainPem(material))}`,
    `    client-key-data: ${encodeBase64(material.keyPem)}`,
  ];
  return new TextEncoder().encode(`${lines.join("\n")}\n`);
}

/**
 * Formats a YAML scalar. kubeadm's names need no quotes. Text that YAML could misread is written as a JSON string, which
 * is valid YAML.
 */
function scalar(text: string): string {
  return /^[A-Za-z][A-Za-z0-9_.@/:-]*[A-Za-z0-9]$/.test(text) &&
    !/^(true|false|null|yes|no|on|off)$/i.test(text)
    ? text
    : JSON.stringify(text);
}
