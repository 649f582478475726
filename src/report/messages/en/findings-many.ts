// English: combined messages for findings with the same code, so that twelve expired certificates take one line.
import { formatDay, spanEn } from "../../time.ts";
import { manyApiCopiesEn } from "../api-copies.ts";
import type { ManyMessages } from "../types.ts";
import { reasonOf } from "./findings-clusters.ts";

/** Formats timestamps as `on Nov 01, 2025 (386 days ago)`, or as a range of dates. */
function when(instants: readonly number[], at: number): string {
  const [first, last] = [Math.min(...instants), Math.max(...instants)];
  if (formatDay(first) !== formatDay(last)) return `between ${formatDay(first)} and ${formatDay(last)}`;
  return `on ${formatDay(first)} (${first < at ? `${spanEn(at - first)} ago` : `in ${spanEn(first - at)}`})`;
}

function distinct(values: readonly string[]): string {
  return [...new Set(values)].join(", ");
}

export const findingsMany: ManyMessages = {
  "certificate-expired": (views) =>
    `${views.length} certificates expired ${when(
      views.map(({ params }) => params.notAfter),
      views[0].at,
    )}`,
  "certificate-expiring": (views) => {
    return `${views.length} certificates end ${when(
      views.map(({ params }) => params.notAfter),
      views[0].at,
    )}`;
  },
  "certificate-not-yet-valid": (views) =>
    `${views.length} certificates are valid only from a time after this node's clock (${when(
      views.map(({ params }) => params.notBefore),
      views[0].at,
    )})`,
  "outlives-authority": (views) =>
    `${views.length} certificates end after their CA (${distinct(views.map(({ params }) => `${params.authority}: ${formatDay(params.authorityNotAfter)}`))}) and are worthless from its end on`,
  "certificate-missing": (views) => `${views.length} certificate files do not exist`,
  "kubeconfig-missing": (views) => `${views.length} kubeconfigs do not exist`,
  "key-missing": (views) =>
    `${views.length} private keys do not exist, the certificates beside them are useless`,
  "object-unreadable": (views) =>
    views.every(({ needsRoot }) => needsRoot)
      ? `${views.length} files are unreadable: run as root (sudo)`
      : `${views.length} files exist but could not be read (${distinct(views.map(({ params }) => params.reason))})`,
  "key-does-not-match": (views) =>
    `${views.length} certificates and their private keys do not belong together; no TLS handshake can succeed`,
  "wrong-issuer": (views) =>
    `${views.length} certificates were not signed by the CA on this node (${distinct(views.map(({ params }) => params.authority))})`,
  "certificate-anomaly": (views) =>
    `${views.length} departures from RFC 5280 (${distinct(views.map(({ params }) => params.anomaly))})`,
  "replica-differs": (views) =>
    `${views.length} copies hold other certificates than their originals: their clients use old certificates`,
  "api-copy-outdated": manyApiCopiesEn,
  "mode-too-open": (views) => `${views.length} files can be read by others than root`,
  "owner-unexpected": (views) =>
    `${views.length} files do not belong to root (${distinct(views.map(({ params }) => `uid ${params.uid}, gid ${params.gid}`))})`,
  "left-over-temporary": (views) =>
    `${views.length} files are left over from a run that was cut off; they may hold private keys`,
  "holds-system-masters": (views) =>
    `${views.length} certificates are in system:masters: full rights that no RBAC rule can take away`,
  "lives-for-decades": (views) =>
    `${views.length} certificates are valid for decades, the longest until ${formatDay(Math.max(...views.map(({ params }) => params.notAfter)))}: a stolen key stays good for as long, since Kubernetes asks no revocation list`,
  "externally-managed": (views) =>
    `the private keys of ${views.length} CAs are not on this node: what they signed is renewed where the keys are kept`,
  "node-unreachable": (views) => {
    const [first] = views;
    return `${views.length} nodes could not be reached or read (${first.node}: ${reasonOf(first)}); nothing is known of their certificates, and no plan can renew them`;
  },
};
