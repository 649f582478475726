// Selects the kubelet serving CSRs that may be approved unattended. A node reports its own addresses, so they prove nothing. Pure.
import { kubeletWaitMs } from "../../model/pki/kubelet-csr.ts";
import { listUnconfirmedNames } from "./csr-names.ts";
import type { CsrReview } from "./diagnosis.ts";
import type { CsrFacts } from "./facts.ts";
import { reviewKubeletCsrs } from "./review-csrs.ts";

/** Leaves a minute for the run, before the kubelet replaces its request. */
const maxAgeMs = kubeletWaitMs - 60_000;

/** Checks whether a CSR passes the review, has only confirmed names, and is recent enough for its kubelet to be waiting for it. */
export function isConfirmed(
  { objection, node, names, createdAt }: CsrReview,
  csrs: CsrFacts,
  at: number,
): boolean {
  if (!csrs.isAutomatic || objection !== null || node === null || at - createdAt >= maxAgeMs) return false;
  return listUnconfirmedNames(csrs, node, names).length === 0;
}

export function listConfirmedCsrs(csrs: CsrFacts, at: number): readonly CsrReview[] {
  return reviewKubeletCsrs(csrs).filter((review) => isConfirmed(review, csrs, at));
}
