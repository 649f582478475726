// Implements the discovery function `tkestack`: finds the node's TKEStack cluster, whether its version is supported, and the
// platform's token kubeconfigs. Sources: tkestack/tke pkg/platform/provider/baremetal/{constants,cluster,phases}, tags v1.0.0 to
// v1.9.2.
import { currentUser, type Kubeconfig, parseKubeconfig } from "../../core/formats/kubeconfig.ts";
import type { PlatformSkipReason, PlatformFacts, PlatformRole } from "../../core/model/cluster/platform.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { ApiCopy } from "../../core/model/pki/inventory.ts";
import type { CertificateSlot } from "../../core/model/pki/inventory.ts";
import { type Discovery, expandPathTemplate } from "./context.ts";
import { expandPattern } from "./files/patterns.ts";

export interface FoundPlatform {
  readonly platform: PlatformFacts;
  readonly apiCopies: readonly ApiCopy[];
}

/**
 * Describes the management platform (TKEStack) of the node's cluster, and the certificate copies that the platform keeps in
 * Kubernetes API objects. Returns null if the profile has no platform.
 */
export async function discoverPlatform(
  discovery: Discovery,
  certificates: readonly CertificateSlot[],
): Promise<FoundPlatform | null> {
  const id = discovery.profile.platform;
  if (id === undefined) return null;
  const mark = await markOf(discovery);
  const cluster = await clusterOf(discovery);
  const role = roleOf(cluster?.name);
  const platform: PlatformFacts = {
    id,
    mark,
    role,
    cluster,
    leftAlone: await leftAlone(discovery, mark),
    tokenKubeconfigs: await tokenKubeconfigs(discovery),
  };
  return { platform, apiCopies: apiCopies(discovery, { certificates, role }) };
}

async function markOf(discovery: Discovery): Promise<string | null> {
  for (const template of discovery.profile.markerFiles ?? []) {
    const path = expandPathTemplate(discovery, template);
    if ((await discovery.view.read(path)).state === "present") return path;
  }
  return null;
}

/** The name of the platform's own cluster. Other clusters get generated names (`cls-...`). */
const globalName = "global";
/** kubeadm's default cluster name, found in kubeconfigs that were written without the platform's configuration. */
const kubeadmsName = "kubernetes";

function roleOf(name: string | undefined): PlatformRole {
  if (name === undefined) return "unknown";
  return name === globalName ? "global" : "standalone";
}

/** Returns the platform's name for the cluster (`clusterName`), from kubeadm's kubeconfigs or the platform's token kubeconfig. */
async function clusterOf(discovery: Discovery): Promise<PlatformFacts["cluster"]> {
  const own = discovery.profile.kubeconfigs.map(({ path }) => expandPathTemplate(discovery, path));
  for (const path of [...own, ...(await copies(discovery))]) {
    const name = (await kubeconfigAt(discovery, path))?.clusters[0]?.name ?? "";
    if (name !== "" && name !== kubeadmsName) return { name, source: path };
  }
  return null;
}

async function copies(discovery: Discovery): Promise<readonly string[]> {
  const found = await Promise.all(
    discovery.profile.copies.files.map((pattern) => expandPattern(discovery, pattern)),
  );
  return found.flat();
}

async function tokenKubeconfigs(discovery: Discovery): Promise<readonly string[]> {
  const found: string[] = [];
  for (const path of await copies(discovery)) {
    const kubeconfig = await kubeconfigAt(discovery, path);
    const user = kubeconfig && currentUser(kubeconfig);
    if (user && !user.certificate && user.other.includes("token")) found.push(path);
  }
  return found;
}

/** Reads a kubeconfig. Returns null if it is missing or malformed; its own slot or note reports that. */
async function kubeconfigAt(discovery: Discovery, path: string): Promise<Kubeconfig | null> {
  const reading = await discovery.view.read(path);
  if (reading.state !== "present") return null;
  try {
    return parseKubeconfig(reading.bytes);
  } catch (error) {
    if (isAppError(error)) return null;
    throw error;
  }
}

/** The oldest supported version. The platform's runbook covers 1.2.5 and later. */
const oldest = [1, 2, 5] as const;

async function leftAlone(discovery: Discovery, mark: string | null): Promise<PlatformSkipReason | null> {
  const version = discovery.params["tkeVersion"] ?? "unknown";
  const versionParts = /^v?(\d+)\.(\d+)\.(\d+)/.exec(version)?.slice(1).map(Number);
  if (versionParts !== undefined)
    return isBefore(versionParts, oldest) ? { code: "too-old", version, path: null } : null;
  if (mark === null) return { code: "no-marks" };
  const path = expandPathTemplate(discovery, "{kubernetesDir}/kubeadm-config.yaml");
  return (await isOfOldPlatform(discovery, path)) ? { code: "too-old", version: null, path } : null;
}

function isBefore(version: readonly number[], other: readonly number[]): boolean {
  for (const [index, number] of other.entries()) {
    const own = version[index] ?? 0;
    if (own !== number) return own < number;
  }
  return false;
}

/**
 * Checks for TKEStack 1.2.4 or older, using the kubeadm configuration on the first control-plane node. It has a kube-proxy
 * section only since 1.2.5 (git diff v1.2.4 v1.2.5 -- pkg/platform/provider/baremetal/conf/kubeadm/kubeadm-config.yaml).
 */
async function isOfOldPlatform(discovery: Discovery, path: string): Promise<boolean> {
  const reading = await discovery.view.read(path);
  if (reading.state !== "present") return false;
  const text = Buffer.from(reading.bytes).toString("utf8");
  const has = (kind: string): boolean => new RegExp(`^kind: *${kind} *$`, "m").test(text);
  return (
    text.includes("TKE kubeadm bootstrap token") &&
    has("ClusterConfiguration") &&
    !has("KubeProxyConfiguration")
  );
}

/**
 * Returns the copies of this node's certificates in the API, in profile order. If the cluster's role is unknown, all are
 * included.
 */
function apiCopies(
  discovery: Discovery,
  { certificates, role }: { readonly certificates: readonly CertificateSlot[]; readonly role: PlatformRole },
): readonly ApiCopy[] {
  return (discovery.profile.apiCopies ?? []).flatMap((copy): readonly ApiCopy[] => {
    const source = certificates.find(({ name }) => name === copy.of);
    const isElsewhere = copy.role === "global" && role === "standalone";
    if (source === undefined || isElsewhere) return [];
    const { name, store, object, certificate, key } = copy;
    const namespace = copy.namespace === null ? null : expandPathTemplate(discovery, copy.namespace);
    return [{ name, source: source.id, store, namespace, object, certificate, key }];
  });
}
