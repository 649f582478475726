// Resolves every context in the operator's kubeconfig files to its cluster and user entries. Pure.
import { isLoopback, toEndpointHost } from "../../formats/hosts.ts";
import type { KubeconfigFile } from "../../formats/kubeconfig-input.ts";
import type { Kubeconfig, KubeconfigContext } from "../../formats/kubeconfig.ts";
import type { AppError } from "../../model/errors.ts";
import type { Certificate } from "../../pki/certificate.ts";

/** An entry of a kubeconfig: its file, and its position in its list. */
export interface Entry {
  readonly path: string;
  readonly index: number;
  readonly name: string;
}

/** A cluster with its CAs, or a user with its client certificate. */
export interface CertificateEntry extends Entry {
  readonly certificates: readonly Certificate[];
  /** Set if the entry refers to a certificate file that cannot be read. */
  readonly readError?: AppError;
}

export interface ClusterEntry extends CertificateEntry {
  readonly server: string | null;
}

export interface UserEntry extends CertificateEntry {
  /** True if it has fields besides its certificate and key, such as impersonation. */
  readonly hasOtherFields: boolean;
}

export interface OperatorKubeconfig extends KubeconfigFile, Pick<Kubeconfig, "contexts"> {
  readonly clusters: readonly ClusterEntry[];
  readonly users: readonly UserEntry[];
}

export interface ResolvedContext extends Entry {
  /** True if an earlier file hides this context or its cluster. It is then resolved as if its own file came first. */
  readonly isHidden: boolean;
  readonly cluster: ClusterEntry | undefined;
  readonly user: UserEntry | undefined;
  /** The user of that name in the context's own file. It differs from `user` if an earlier file hides it. */
  readonly ownUser: UserEntry | undefined;
}

/** As in client-go, the first file that defines a name wins. */
export function resolveContexts(files: readonly OperatorKubeconfig[]): readonly ResolvedContext[] {
  const resolve = (
    file: OperatorKubeconfig,
    { name, cluster, user }: KubeconfigContext,
    index: number,
  ): ResolvedContext => {
    const definesCluster = ({ clusters }: OperatorKubeconfig): boolean =>
      clusters.some((one) => one.name === cluster);
    const isHidden =
      files.find(({ contexts }) => contexts.some((one) => one.name === name)) !== file ||
      (definesCluster(file) && files.find(definesCluster) !== file);
    const scope = isHidden ? [file, ...files] : files;
    return {
      path: file.path,
      index,
      name,
      isHidden,
      cluster: scope.flatMap(({ clusters }) => clusters).find((one) => one.name === cluster),
      user: scope.flatMap(({ users }) => users).find((one) => one.name === user),
      ownUser: file.users.find((one) => one.name === user),
    };
  };
  return files.flatMap((file) => file.contexts.map((context, index) => resolve(file, context, index)));
}

export interface OtherServer {
  readonly url: string;
  readonly cluster: string;
  readonly path: string;
}

/** Returns the nodes' server if the context uses another: a former endpoint, or a tunnel that must stay. */
export function findOtherServer({ cluster }: ResolvedContext, url: string | null): OtherServer | null {
  if (cluster === undefined || url === null || cluster.server === url || isLoopback(toEndpointHost(url)))
    return null;
  return { url, cluster: cluster.name, path: cluster.path };
}
