// Finds the user and cluster entries of a kubeconfig that belong to this cluster, regardless of the current context. Pure.
import {
  type Kubeconfig,
  type KubeconfigCluster,
  type KubeconfigUser,
  currentUser,
} from "../../formats/kubeconfig.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { commonName, parseName } from "../../pki/names.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { certificatesIn } from "../observe.ts";
import { chainsToAnchor } from "./issuer-checks.ts";

export interface OwnContext {
  readonly user: KubeconfigUser | undefined;
  /** The name of the user's cluster, or null if no context refers to the user. */
  readonly cluster: string | null;
  /** All `server` URLs of this cluster. */
  readonly servers: readonly string[];
}

export interface ThisCluster {
  /** The cluster's CA certificates. Empty if they are not available. */
  readonly anchors: readonly Certificate[];
  /** The common names expected for the kubeconfig's user. */
  readonly commonNames: readonly string[];
}

/**
 * Chooses the user entry in a kubeconfig that belongs to this cluster. The order of preference is:
 * - A user whose certificate was signed by the cluster's CA.
 * - A user whose cluster entry trusts that CA.
 * - A user whose certificate has an expected common name.
 * - The user of the current context, who is also preferred among equally ranked users.
 * - The only user, if the current context does not exist.
 */
export function ownContext(kubeconfig: Kubeconfig, ownCluster: ThisCluster): OwnContext {
  const current =
    currentUser(kubeconfig) ?? (kubeconfig.users.length === 1 ? kubeconfig.users[0] : undefined);
  const rank = (user: KubeconfigUser): number => {
    const leaf = leafOf(user);
    if (leaf === undefined)
      return user.certificate && clusterOf(kubeconfig, user, ownCluster)?.isOurs ? 2 : 0;
    const isExpected = ownCluster.commonNames.includes(commonName(parseName(leaf.leaf.subjectDer)) ?? "");
    if (chainsToAnchor(leaf.leaf, leaf.others, ownCluster.anchors)) return isExpected ? 4 : 3;
    if (clusterOf(kubeconfig, user, ownCluster)?.isOurs) return 2;
    return isExpected ? 1 : 0;
  };
  const users = [...(current ? [current] : []), ...kubeconfig.users.filter((user) => user !== current)];
  const ranked = users.map((user) => ({ user, rank: rank(user) }));
  const best = Math.max(0, ...ranked.map((each) => each.rank));
  const user = best === 0 ? current : ranked.find((each) => each.rank === best)?.user;
  const cluster = user && clusterOf(kubeconfig, user, ownCluster);
  return {
    user,
    cluster: cluster?.name ?? null,
    servers: kubeconfig.clusters.flatMap((each) => {
      const isUsersCluster = each.name === cluster?.name || kubeconfig.clusters.length === 1;
      return each.server !== undefined && (isUsersCluster || trusts(each, ownCluster)) ? [each.server] : [];
    }),
  };
}

/** Returns the cluster that a context pairs with the user, preferring this cluster if there are several. */
function clusterOf(
  { contexts, clusters, currentContext }: Kubeconfig,
  user: KubeconfigUser,
  ownCluster: ThisCluster,
): { readonly name: string; readonly isOurs: boolean } | undefined {
  const own = contexts.filter((context) => context.user === user.name);
  const trustsOwnCa = (name: string): boolean =>
    clusters.some((each) => each.name === name && trusts(each, ownCluster));
  const found =
    own.find(({ cluster }) => trustsOwnCa(cluster)) ??
    own.find(({ name }) => name === currentContext) ??
    own[0];
  return found && { name: found.cluster, isOurs: trustsOwnCa(found.cluster) };
}

function trusts({ authority }: KubeconfigCluster, { anchors }: ThisCluster): boolean {
  if (authority.form !== "embedded") return false;
  return certificatesIn(authority.pem).some((trusted) =>
    anchors.some((anchor) => isSamePublicKey(anchor.spkiDer, trusted.spkiDer)),
  );
}

function leafOf({
  certificate,
}: KubeconfigUser): { readonly leaf: Certificate; readonly others: readonly Certificate[] } | undefined {
  if (certificate?.form !== "embedded") return undefined;
  const [leaf, ...others] = certificatesIn(certificate.pem);
  return leaf && { leaf, others };
}
