// Decides which files of other programs belong to the cluster. A web server's public certificate, for example, does not.
import { chainsToAnchor } from "../../../core/checks/certificates/issuer-checks.ts";
import type { NamedFile, ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { commonName, parseName } from "../../../core/pki/names.ts";
import { isAuthority } from "../../../core/pki/verify.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { readCertificateFile } from "./find-issuer.ts";

/** Matches directories that hold control-plane files or their copies, such as `/etc/kubernetes/pki` and `/etc/etcd-backup`. */
const clusterDirectories = /\/[^/]*(?:kube|k8s|etcd)[^/]*\//;

/**
 * Matches issuer names, because a worker has no copy of most CAs. A match only lists a certificate; renewal verifies the
 * signature.
 */
const clusterIssuers = /kube|k8s|etcd|front-proxy/i;

/**
 * Filters a node's processes to the Kubernetes components and the other programs that use a certificate or kubeconfig of the
 * cluster. For a program whose paths and flags are unrelated to the cluster, keeps only those of its files that
 * {@link isCredential} accepts.
 */
export async function selectClusterProcesses(
  view: NodeView,
  processes: readonly ConfiguredProcess[],
): Promise<readonly ConfiguredProcess[]> {
  const componentFiles = processes.flatMap(({ component, files }) => (component === null ? [] : files));
  const directories = new Set(componentFiles.map(({ path }) => directoryOf(path)));
  const pointsToCluster = ({ path, field }: NamedFile): boolean =>
    clusterDirectories.test(path) || directories.has(directoryOf(path)) || /etcd/i.test(field);
  const selected = await Promise.all(
    processes.map(async (process): Promise<readonly ConfiguredProcess[]> => {
      if (process.component !== null || process.files.some(pointsToCluster)) return [process];
      const isKept = await Promise.all(process.files.map((file) => isCredential(view, file, componentFiles)));
      const files = process.files.filter((_, index) => isKept[index]);
      return files.length === 0 ? [] : [{ ...process, files }];
    }),
  );
  return selected.flat();
}

/** Checks whether the file is an existing kubeconfig, or a leaf certificate that a CA of the cluster may have signed. */
export async function isCredential(
  view: NodeView,
  { role, path }: NamedFile,
  componentFiles: readonly NamedFile[],
): Promise<boolean> {
  if (role === "kubeconfig") return (await view.read(path)).state !== "absent";
  if (role !== "certificate") return false;
  return isClusterLeaf(view, await readCertificateFile(view, path), componentFiles);
}

/** Checks whether a chain starts with a leaf certificate that a CA of the cluster may have signed. */
export async function isClusterLeaf(
  view: NodeView,
  [leaf, ...chain]: readonly Certificate[],
  componentFiles: readonly NamedFile[],
): Promise<boolean> {
  if (leaf === undefined || isAuthority(leaf)) return false;
  if (hasClusterIssuer(leaf)) return true;
  return chainsToAnchor(leaf, chain, await readAuthorities(view, componentFiles));
}

export function hasClusterIssuer(leaf: Certificate): boolean {
  return clusterIssuers.test(commonName(parseName(leaf.issuerDer)) ?? "");
}

async function readAuthorities(view: NodeView, files: readonly NamedFile[]): Promise<readonly Certificate[]> {
  const paths = new Set(files.filter(({ role }) => role === "authority").map(({ path }) => path));
  return (await Promise.all([...paths].map((path) => readCertificateFile(view, path)))).flat();
}

function directoryOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/"));
}
