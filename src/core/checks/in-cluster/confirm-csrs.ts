// Selects the kubelet serving CSRs that may be approved unattended. A node reports its own addresses, so they prove nothing. Pure.
import type { ClusterNode } from "../../model/cluster/cluster.ts";
import { kubeletWaitMs } from "../../model/pki/kubelet-csr.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { extendedKeyUsages, subjectAltNames } from "../../pki/extensions.ts";
import { commonName, parseName } from "../../pki/names.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { kubeletServerName } from "../certificates/kubelet-serving.ts";
import type { Facts } from "../facts.ts";
import { listUnconfirmedNames } from "./csr-names.ts";
import type { CsrReview } from "./diagnosis.ts";
import type { CsrFacts } from "./facts.ts";
import { reviewKubeletCsrs } from "./review-csrs.ts";

/** Leaves a minute for the run, before the kubelet replaces its request. */
const maxAgeMs = kubeletWaitMs - 60_000;

/** Returns each node's name and address from the cluster file, and the names in its valid, CA-signed serving certificate. */
export function collectConfirmedNames(
  nodes: readonly ClusterNode[],
  facts: Facts,
): ReadonlyMap<string, readonly string[]> {
  // A compromised worker can replace its own copy of the CA.
  const authorities = nodes
    .filter(({ roles }) => roles.includes("control-plane"))
    .map(({ name }) => facts.authorities.get(`${name}/ca`)?.certificate)
    .flatMap((stored) => (stored?.state === "present" ? stored.value.certificates : []));
  return new Map(
    nodes.map(({ name, address }) => [
      name,
      [name, ...(address === null ? [] : [address]), ...listCertifiedNames(name, facts, authorities)],
    ]),
  );
}

function listCertifiedNames(
  node: string,
  { slots, at }: Facts,
  authorities: readonly Certificate[],
): readonly string[] {
  const stored = slots.get(`${node}/${kubeletServerName}`)?.certificate;
  if (stored?.state !== "present") return [];
  const { leaf } = stored.value;
  const isTrusted =
    authorities.some((ca) => isSignedBy(leaf, ca)) &&
    !isExpired(leaf, at) &&
    commonName(parseName(leaf.subjectDer)) === `system:node:${node}` &&
    extendedKeyUsages(leaf)?.usages.includes("serverAuth") === true;
  if (!isTrusted) return [];
  return subjectAltNames(leaf).flatMap(({ kind, value }) => (kind === "dns" || kind === "ip" ? value : []));
}

/** Checks whether a CSR passes the review, has only confirmed names, and is recent enough for its kubelet to be waiting for it. */
export function isConfirmed(
  { objection, node, names, createdAt }: CsrReview,
  csrs: CsrFacts,
  at: number,
): boolean {
  if (objection !== null || node === null || at - createdAt >= maxAgeMs) return false;
  return listUnconfirmedNames(csrs, node, names).length === 0;
}

export function listConfirmedCsrs(csrs: CsrFacts, at: number): readonly CsrReview[] {
  return reviewKubeletCsrs(csrs).filter((review) => isConfirmed(review, csrs, at));
}
