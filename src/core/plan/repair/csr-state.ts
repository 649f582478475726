// Compares a CertificateSigningRequest with the step that approves it.
import type { CsrFacts } from "../../checks/in-cluster/facts.ts";
import { reviewKubeletCsrs } from "../../checks/in-cluster/review-csrs.ts";
import { readPointer } from "../../codec/json-fields.ts";
import type { ObjectRef } from "../../model/cluster/api-object.ts";
import type { ApproveCsrStep } from "../../model/plan/repair.ts";
import { arrayOrEmpty, type Json, objectOrEmpty } from "../../model/untrusted-json.ts";
import { isPlannedObject } from "./object-values.ts";

export function csrRef({ name }: Pick<ApproveCsrStep, "name">): ObjectRef {
  return {
    group: "certificates.k8s.io",
    version: "v1",
    resource: "certificatesigningrequests",
    namespace: null,
    name,
  };
}

/** `closed` means that the CSR was deleted, replaced or denied, or that its signer rejected it. */
export function readCsrState(
  step: Pick<ApproveCsrStep, "uid">,
  csr: Json | null,
): "pending" | "approved" | "issued" | "closed" {
  if (!isPlannedObject(csr, step)) return "closed";
  const types = new Set(
    arrayOrEmpty(objectOrEmpty(csr["status"])["conditions"]).map((one) => objectOrEmpty(one)["type"]),
  );
  if (types.has("Denied") || types.has("Failed")) return "closed";
  if (!types.has("Approved")) return "pending";
  return (readPointer(csr, "/status/certificate") ?? "") === "" ? "approved" : "issued";
}

/** Reviews a CSR again. Returns true if it passes, and requests the names that the operator approved. */
export function passesReview(step: ApproveCsrStep, facts: CsrFacts): boolean {
  const identities = new Map(step.identity && [[step.node, step.identity]]);
  const review = reviewKubeletCsrs({ ...facts, identities }).find(({ uid }) => uid === step.uid);
  return review?.objection === null && review.node === step.node && review.names.join() === step.names.join();
}
