// English: combined messages for findings with the same code, so that twelve expired certificates take one line.
import { distinct } from "../../../core/model/distinct.ts";
import { formatDay, spanEn } from "../../time.ts";
import { manyApiCopiesEn } from "../api-copies.ts";
import type { ManyMessages } from "../types.ts";
import { reasonOf } from "./findings-clusters.ts";

/** Formats timestamps as `on Nov 01, 2025 (386 days ago)`, or as a range of dates. */
function when(timestamps: readonly number[], at: number): string {
  const [first, last] = [Math.min(...timestamps), Math.max(...timestamps)];
  if (formatDay(first) !== formatDay(last)) return `between ${formatDay(first)} and ${formatDay(last)}`;
  return `on ${formatDay(first)} (${first < at ? `${spanEn(at - first)} ago` : `in ${spanEn(first - at)}`})`;
}

function listDistinct(values: readonly string[]): string {
  return distinct(values).join(", ");
}

export const findingsMany: ManyMessages = {
  "certificate-expired": (views) =>
    `${views.length} certificates expired ${when(
      views.map(({ params }) => params.notAfter),
      views[0].at,
    )}`,
  "certificate-expiring": (views) => {
    return `${views.length} certificates expire ${when(
      views.map(({ params }) => params.notAfter),
      views[0].at,
    )}`;
  },
  "certificate-not-yet-valid": (views) =>
    `${views.length} certificates are not yet valid according to this node's clock (validity starts ${when(
      views.map(({ params }) => params.notBefore),
      views[0].at,
    )})`,
  "outlives-authority": (views) =>
    `${views.length} certificates expire after their CA (${listDistinct(views.map(({ params }) => `${params.authority}: ${formatDay(params.authorityNotAfter)}`))}) and become invalid when the CA expires`,
  "certificate-missing": (views) => `${views.length} certificate files do not exist`,
  "kubeconfig-missing": (views) => `${views.length} kubeconfigs do not exist`,
  "key-missing": (views) => `${views.length} private keys do not exist, so their certificates cannot be used`,
  "object-unreadable": (views) =>
    views.every(({ needsRoot }) => needsRoot)
      ? `${views.length} files are unreadable: run as root (sudo)`
      : `${views.length} files exist but could not be read (${listDistinct(views.map(({ params }) => params.reason))})`,
  "key-does-not-match": (views) =>
    `${views.length} certificates and their private keys do not match; TLS handshakes will fail`,
  "wrong-issuer": (views) =>
    `${views.length} certificates were not signed by the CA on this node (${listDistinct(views.map(({ params }) => params.authority))})`,
  "certificate-anomaly": (views) =>
    `${views.length} violations of RFC 5280 (${listDistinct(views.map(({ params }) => params.anomaly))})`,
  "replica-differs": (views) =>
    `${views.length} certificate copies differ from the originals, so their clients use outdated certificates`,
  "api-copy-outdated": manyApiCopiesEn,
  "mode-too-open": (views) => `${views.length} files are readable by users other than root`,
  "owner-unexpected": (views) =>
    `${views.length} files are not owned by root (current owners: ${listDistinct(views.map(({ params }) => `uid ${params.uid}, gid ${params.gid}`))})`,
  "left-over-temporary": (views) =>
    `${views.length} temporary files remain from an interrupted run; they may contain private keys`,
  "holds-system-masters": (views) =>
    `${views.length} certificates are in the group system:masters (full access that RBAC cannot restrict)`,
  "lives-for-decades": (views) =>
    `${views.length} certificates are valid for decades, the longest until ${formatDay(Math.max(...views.map(({ params }) => params.notAfter)))}: a stolen key can be used until then, because Kubernetes does not support certificate revocation`,
  "externally-managed": (views) => {
    const names = new Set(views.map(({ params }) => params.authority));
    return names.size === 1
      ? `the private key of CA ${views[0].params.authority} was not found on any checked node: an external CA holds it, or it is lost`
      : `the private keys of ${names.size} CAs were not found on any checked node: external CAs hold them, or they are lost`;
  },
  "node-unreachable": (views) => {
    const [first] = views;
    return `failed to connect to or read ${views.length} nodes (${first.node}: ${reasonOf(first)}); their certificates were not checked and cannot be renewed`;
  },
};
