// Parses CertificateSigningRequests.
import type { ICertificateSigningRequest } from "kubernetes-models/certificates.k8s.io/v1/CertificateSigningRequest";
import { arrayOrEmpty, isObject, type Json } from "../../../core/model/untrusted-json.ts";
import * as s from "./schema.ts";

export const parseCsr = s.parser<ICertificateSigningRequest>()(
  s.object({
    metadata: s.metadata,
    spec: s.object({
      signerName: s.text,
      username: s.text,
      groups: s.texts,
      usages: s.texts,
      request: s.text,
    }),
    status: s.object({ conditions: s.conditions, certificate: s.text }),
  }),
);

/** Returns a CSR with one more condition. All other fields are kept, because the result replaces the stored object. */
export function withCondition(csr: Json, condition: s.Parsed<typeof s.conditions>[number]): Json {
  const status = isObject(csr["status"]) ? csr["status"] : {};
  return { ...csr, status: { ...status, conditions: [...arrayOrEmpty(status["conditions"]), condition] } };
}
