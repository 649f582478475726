// Finds a CA's certificate and key, from process flags, conventional file names or the operator's parameters.
import type { ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { Origin } from "../../../core/model/pki/inventory.ts";
import { foreignText, makeReason } from "../../../core/model/reason.ts";
import { parsePem } from "../../../core/pki/pem.ts";
import { type AuthorityDescription, etcdPeerAuthority, substitute } from "../../../core/profile/profile.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { type Discovery, flagPath, flagValue, isFlagged, expandPathTemplate } from "../context.ts";

export interface AuthorityFiles {
  readonly certificate: string;
  readonly key: string;
  readonly origin: Origin;
}

export async function findAuthorityFiles(
  discovery: Discovery,
  description: AuthorityDescription,
): Promise<AuthorityFiles> {
  const { view } = discovery;
  const own: AuthorityFiles = {
    certificate: expandPathTemplate(discovery, description.certificate),
    key: expandPathTemplate(discovery, description.key),
    origin: { kind: "default" },
  };
  const flagged = await flaggedAuthority(discovery, description);
  const found = flagged && !(await isBundleWith(view, flagged, own)) ? flagged : own;
  const configuredKey = givenKey(discovery, description);
  return configuredKey !== null && (await exists(view, configuredKey))
    ? { ...found, key: configuredKey }
    : found;
}

/**
 * Returns the path of the CA private key that a process, such as the controller manager, is configured to use with this CA
 * certificate. Returns undefined if there is no such key.
 */
export async function findSigningKey(
  view: NodeView,
  certificate: string,
  processes: readonly ConfiguredProcess[],
): Promise<string | undefined> {
  for (const { role, path, key } of processes.flatMap(({ files }) => files)) {
    if (role !== "authority" || key === null || !(await exists(view, key))) continue;
    if (path === certificate || (await haveOneInCommon(view, path, certificate))) return key;
  }
  return undefined;
}

/** Checks whether a process on this node has the command-line flag that specifies this CA's certificate file. */
export function isNamedByFlag(discovery: Discovery, { flags }: AuthorityDescription): boolean {
  return flags.some((each) => isFlagged(discovery, each));
}

/** Returns etcd's peer CA if it differs from the client CA, or null if one CA signs both. */
export async function findEtcdPeerAuthority(discovery: Discovery): Promise<AuthorityDescription | null> {
  const { profile, view } = discovery;
  const usual = profile.authorities.find(({ part }) => part === "etcd");
  if (usual === undefined) return null;
  const [clients, peers] = ["trusted-ca-file", "peer-trusted-ca-file"].map((flag) =>
    flagPath(discovery, "etcd", flag, usual.certificate),
  );
  if (clients?.origin.kind !== "flag" || peers?.origin.kind !== "flag" || clients.path === peers.path)
    return null;
  if (await haveOneInCommon(view, clients.path, peers.path)) return null;
  return {
    ...usual,
    name: etcdPeerAuthority,
    givenKey: undefined,
    flags: [{ of: "etcd", certificate: "peer-trusted-ca-file" }],
  };
}

/** Returns the CA files that a flag names, or null if the certificate is at the profile's default path. */
async function flaggedAuthority(
  discovery: Discovery,
  description: AuthorityDescription,
): Promise<AuthorityFiles | null> {
  const flag = description.flags.find(({ of, certificate }) => {
    const entry = discovery.pods.get(of);
    return entry !== undefined && flagValue(entry.pod, certificate)?.startsWith("/") === true;
  });
  const { path, origin } = flagPath(discovery, flag?.of, flag?.certificate, description.certificate);
  if (path === expandPathTemplate(discovery, description.certificate)) return null;
  return { certificate: path, key: await findAdjacentKey(discovery.view, path), origin };
}

/**
 * Finds the key next to a CA certificate by the kubeadm, cfssl and openssl conventions: `ca.key`, `ca-key.pem` or `ca.key.pem`.
 */
async function findAdjacentKey(view: NodeView, certificate: string): Promise<string> {
  const base = certificate.replace(/\.(crt|pem|cert)$/, "");
  const usual = `${base}.key`;
  for (const path of [usual, `${base}-key.pem`, `${base}.key.pem`]) if (await exists(view, path)) return path;
  return usual;
}

function givenKey(discovery: Discovery, { givenKey: template }: AuthorityDescription): string | null {
  if (template === undefined) return null;
  const { params, profile } = discovery;
  const value = expandPathTemplate(discovery, template);
  if (value.startsWith("/")) return value;
  if (value === substitute(template, profile.params, profile.id)) return null;
  const name = Object.keys(params).find((each) => template === `{${each}}`) ?? template;
  throw new AppError("value-invalid", {
    what: foreignText(`--set ${name}`),
    value,
    expected: makeReason("expect-absolute-path"),
  });
}

async function exists(view: NodeView, path: string): Promise<boolean> {
  const reading = await view.read(path);
  return reading.state !== "absent" || reading.danglingLink !== null;
}

/**
 * Checks whether `flagged` is a trust bundle without a key that contains the CA at the default path. That CA is then the signer.
 */
async function isBundleWith(view: NodeView, flagged: AuthorityFiles, own: AuthorityFiles): Promise<boolean> {
  if ((await view.read(flagged.key)).state !== "absent") return false;
  return haveOneInCommon(view, flagged.certificate, own.certificate);
}

/** Checks whether two PEM files have a block in common. Returns false if either cannot be read. */
async function haveOneInCommon(view: NodeView, one: string, other: string): Promise<boolean> {
  const [a, b] = [await view.read(one), await view.read(other)];
  if (a.state !== "present" || b.state !== "present") return false;
  const known = parsePem(a.bytes).blocks;
  return parsePem(b.bytes).blocks.some(({ der }) =>
    known.some((block) => Buffer.compare(der, block.der) === 0),
  );
}
