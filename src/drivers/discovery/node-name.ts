// Determines a node's name in the cluster from its own files. Implements the discovery function `node-name`.
import { posix } from "node:path";
import { currentUser, type KubeconfigSource, parseKubeconfig } from "../../core/formats/kubeconfig.ts";
import { parseManifest } from "../../core/formats/manifest.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";
import { parseCertificate } from "../../core/pki/certificate.ts";
import { commonName, parseName } from "../../core/pki/names.ts";
import { parsePem } from "../../core/pki/pem.ts";
import { type Profile, substitute } from "../../core/profile/profile.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import { flagValue } from "./context.ts";
import { readKubelet } from "./files/kubelet-files.ts";

/**
 * Returns the node's name, or null if it is unknown. Tries, in order: etcd's `--name`, the kubelet's `--hostname-override`, the
 * user of kubelet.conf (`system:node:NAME`), the subject of its certificate, and /etc/hostname.
 */
export async function discoverNodeName(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<string | null> {
  return (
    (await fromEtcd(view, profile, params)) ??
    (await fromKubelet(view, profile, params)) ??
    (await readHostnameFile(view))
  );
}

/**
 * Returns the node's name as configured for etcd and for the kubelet. The host name is not included, because it can differ from
 * the name of the Node object.
 */
export async function discoverConfiguredNodeNames(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<readonly string[]> {
  const configuredName = [await fromEtcd(view, profile, params), await fromKubelet(view, profile, params)];
  return configuredName.filter((name) => name !== null);
}

async function fromEtcd(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<string | null> {
  const consumer = profile.consumers.find(({ name }) => name === "etcd");
  if (!consumer) return null;
  const name = await parsed(view, substitute(consumer.manifest, params, profile.id), (bytes) =>
    flagValue(parseManifest(bytes), "name"),
  );
  // kubeadm names the member after the node. "default" is etcd's own default, not a node name.
  return name === undefined || name === "default" ? null : name;
}

async function fromKubelet(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<string | null> {
  const { flags } = await readKubelet(view, profile, params);
  const override = flags.get("hostname-override");
  if (override !== undefined && isName(override)) return override;
  const description = profile.kubeconfigs.find(({ role }) => role === "kubelet");
  if (!description) return null;
  const path = substitute(description.path, params, profile.id);
  const user = await parsed(view, path, (bytes) => currentUser(parseKubeconfig(bytes)));
  // After TLS bootstrap the user is called `default-auth`, and only the certificate has the node's name.
  const configuredName = nodeIn(user?.name);
  const name = configuredName ?? nodeIn(await readCommonName(view, user?.certificate, path));
  // A cloud provider may name a node differently from its host.
  if (name === null || flags.has("cloud-provider")) return name;
  const host = (await readHostnameFile(view))?.toLowerCase();
  if (host === undefined || host.split(".")[0] === name.split(".")[0]) return name;
  // The kubelet names its self-signed certificate `HOST@TIME`. If that agrees with the host name, the credential is another node's.
  const usual = substitute(profile.kubelet.servingCertificate, params, profile.id);
  const serving = posix.join(flags.get("cert-dir") ?? posix.dirname(usual), posix.basename(usual));
  return (await readCommonName(view, { form: "file", path: serving }, path))?.startsWith(`${host}@`)
    ? host
    : name;
}

function nodeIn(name: string | undefined): string | null {
  return /^system:node:([^@]+)$/.exec(name ?? "")?.[1] ?? null;
}

async function readCommonName(
  view: NodeView,
  certificate: KubeconfigSource | undefined,
  kubeconfig: string,
): Promise<string | undefined> {
  const read = (pem: Uint8Array): string | undefined => {
    const block = parsePem(pem).blocks.find(({ label }) => label === "CERTIFICATE");
    return block && (commonName(parseName(parseCertificate(block.der).subjectDer)) ?? undefined);
  };
  if (certificate === undefined) return undefined;
  const name =
    certificate.form === "file"
      ? await parsed(view, posix.resolve(posix.dirname(kubeconfig), certificate.path), read)
      : attempt(() => read(certificate.pem));
  return isAppError(name) ? undefined : name;
}

/** Returns the name in /etc/hostname, or null if it is missing or invalid. */
export async function readHostnameFile(view: NodeView): Promise<string | null> {
  const reading = await view.read("/etc/hostname");
  if (reading.state !== "present") return null;
  const name = Buffer.from(reading.bytes).toString("utf8").trim();
  return isName(name) ? name : null;
}

function isName(text: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9.-]{0,252}$/.test(text);
}

/** Reads and parses a file. Returns undefined if it is missing or malformed; its own slot or note reports that. */
async function parsed<T>(
  view: NodeView,
  path: string,
  read: (bytes: Uint8Array) => T | undefined,
): Promise<T | undefined> {
  const reading = await view.read(path);
  if (reading.state !== "present") return undefined;
  try {
    return read(reading.bytes);
  } catch (error) {
    if (isAppError(error)) return undefined;
    throw error;
  }
}
