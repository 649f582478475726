// Reports the pending CSRs of kubelets: those that can be approved, those that must not be, and stuck client CSRs. Pure.
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { CsrObjection } from "../../model/pki/kubelet-csr.ts";
import { isConfirmed } from "./confirm-csrs.ts";
import { listUnconfirmedNames } from "./csr-names.ts";
import type { CsrReview } from "./diagnosis.ts";
import type { CsrFacts } from "./facts.ts";
import { objectFindingFactory } from "./object-finding.ts";
import { kubeletServingSigner, reviewKubeletCsrs } from "./review-csrs.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** These nodes have a serving CSR that passes the review. `since` is when the oldest one was created. */
    "kubelet-csr-pending": { readonly nodes: readonly string[]; readonly since: number };
    /** `csr` is the newest request. `others` counts the further requests that this finding stands for. */
    "kubelet-csr-rejected": {
      readonly csr: string;
      readonly username: string;
      readonly objection: CsrObjection;
      readonly others: number;
    };
    /** The CSR passes the review, but is not approved automatically, because no independent source confirms `names`. */
    "kubelet-csr-unconfirmed": {
      readonly csr: string;
      readonly node: string;
      readonly names: readonly string[];
    };
    /** The controller manager has not approved these client CSRs. `csr` is the oldest. */
    "kubelet-client-csr-pending": { readonly csr: string; readonly count: number; readonly since: number };
  }
}

/** The time that an automatic approver gets. */
const graceMs = 5 * 60_000;

/** Anyone who may create a CSR could otherwise flood the report. */
export const maxRejectedFindings = 20;

export function csrFindings(csrs: CsrFacts, at: number): readonly AnyFinding[] {
  const reviews = reviewKubeletCsrs(csrs).toSorted((a, b) => a.createdAt - b.createdAt);
  const { isAutomatic = false } = csrs;
  const waiting = reviews.filter(
    (review) =>
      (isAutomatic && isImpersonation(review)) ||
      (at - review.createdAt >= graceMs && !isConfirmed(review, csrs, at)),
  );
  return [
    ...rejectedFindings(waiting, reviews, csrs),
    ...(isAutomatic ? unconfirmedFindings(reviews, csrs) : []),
    ...pendingFindings(waiting),
    ...clientFindings(waiting),
  ];
}

export function countServingCsrs({ pending }: CsrFacts): number {
  return pending.filter(({ signerName }) => signerName === kubeletServingSigner).length;
}

/** A kubelet repeats its request, so a superseded CSR shows how long the node has been waiting. */
function isApprovable({ objection }: CsrReview): boolean {
  return objection === null || objection.code === "superseded";
}

function isImpersonation({ objection }: CsrReview): boolean {
  return ["name-of-api", "name-of-service", "name-of-other-node"].includes(objection?.code ?? "");
}

/** The nodes beyond the limit are still listed in `kubelet-csr-pending`. */
function unconfirmedFindings(reviews: readonly CsrReview[], csrs: CsrFacts): readonly AnyFinding[] {
  return reviews
    .flatMap(({ name: csr, node, names: requested, objection }) => {
      if (objection !== null || node === null) return [];
      const names = listUnconfirmedNames(csrs, node, requested);
      const report = objectFindingFactory(`csr/${csr}`, null);
      return names.length === 0 ? [] : [report("kubelet-csr-unconfirmed", "warning", { csr, node, names })];
    })
    .slice(0, maxRejectedFindings);
}

function pendingFindings(waiting: readonly CsrReview[]): readonly AnyFinding[] {
  const approvable = waiting.filter(isApprovable);
  const [oldest] = approvable;
  if (oldest === undefined) return [];
  const nodes = [...new Set(approvable.flatMap(({ node }) => node ?? []))].toSorted();
  const report = objectFindingFactory("kubelet-csrs", null);
  return [report("kubelet-csr-pending", "warning", { nodes, since: oldest.createdAt })];
}

function clientFindings(waiting: readonly CsrReview[]): readonly AnyFinding[] {
  const clients = waiting.filter(({ objection }) => objection?.code === "other-signer");
  const [oldest] = clients;
  if (oldest === undefined) return [];
  const params = { csr: oldest.name, count: clients.length, since: oldest.createdAt };
  return [objectFindingFactory(`csr/${oldest.name}`, null)("kubelet-client-csr-pending", "warning", params)];
}

interface Rejection {
  readonly csr: string;
  readonly username: string;
  readonly objection: CsrObjection;
  readonly others: number;
}

/** Returns one finding for each requester and kind of objection. `waiting` is sorted by age, the oldest first. */
function rejectedFindings(
  waiting: readonly CsrReview[],
  all: readonly CsrReview[],
  { pending }: CsrFacts,
): readonly AnyFinding[] {
  const usernames = new Map(pending.map(({ name, username }) => [name, username]));
  const acceptedAt = new Map(all.filter(isApprovable).map(({ node, createdAt }) => [node, createdAt]));
  const groups = new Map<string, Rejection>();
  for (const { name, node, createdAt, objection } of waiting) {
    if (objection === null || objection.code === "superseded" || objection.code === "other-signer") continue;
    // The node's address has changed, and its kubelet has sent a new request.
    if (objection.code === "name-not-of-node" && createdAt < (acceptedAt.get(node) ?? 0)) continue;
    const username = usernames.get(name) ?? "";
    const key = objection.code === "not-compared" ? objection.code : `${objection.code} ${username}`;
    groups.set(key, { csr: name, username, objection, others: (groups.get(key)?.others ?? -1) + 1 });
  }
  const ranked = [...groups.values()].toSorted(
    (a, b) => rankObjection(a.objection) - rankObjection(b.objection),
  );
  const omitted = ranked.slice(maxRejectedFindings).reduce((sum, { others }) => sum + others + 1, 0);
  return ranked.slice(0, maxRejectedFindings).map((rejection, index) => {
    const others = rejection.others + (index === maxRejectedFindings - 1 ? omitted : 0);
    // The CSRs of a deleted node remain until Kubernetes removes them.
    const severity = rejection.objection.code === "node-unknown" ? "info" : "warning";
    const report = objectFindingFactory(`csr/${rejection.csr}`, null);
    return report("kubelet-csr-rejected", severity, { ...rejection, others });
  });
}

/** Attempts at impersonation come first. */
function rankObjection({ code }: CsrObjection): number {
  if (code === "name-of-api") return 0;
  if (code === "name-of-service" || code === "name-of-other-node") return 1;
  return code === "node-unknown" ? 3 : 2;
}
