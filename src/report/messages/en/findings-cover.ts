// English: findings about what a check does not cover, and about other tools that manage the certificates.
import { formatDate, spanEn } from "../../time.ts";
import type { FindingMessages } from "../types.ts";
import { renewsEn } from "./owners.ts";

type Codes =
  | "renewed-elsewhere"
  | "named-unread"
  | "process-unclear"
  | "manifest-missing"
  | "manifest-copied"
  | "pod-loses-certificate"
  | "rotation-off"
  | "rotation-overdue";

export const findingsCover = {
  "renewed-elsewhere": ({ params: { owner } }) =>
    `this is a node of ${owner.title}: its certificates are renewed by ${renewsEn(owner)}; they are listed here and never written${owner.leftover === undefined ? "" : `; only the agent is set up here, so the unused server certificates in ${owner.leftover} are not checked`}`,
  "named-unread": ({ params }) =>
    `${params.process} reads ${params.path} (${params.field} in ${params.source}), which could not be looked at: ${params.reason}; what it holds is not in this answer`,
  "process-unclear": ({ params }) =>
    `${params.path} starts ${params.process}, and which certificates it reads cannot be told: ${params.reason}; they are not in this answer`,
  "manifest-missing": ({ params }) =>
    `${params.component} has no manifest: ${params.path} is gone, and ${params.neededBy} needs ${params.component} on this node${params.found === null ? "" : `; one lies at ${params.found}`}`,
  "manifest-copied": ({ params }) =>
    `${params.path} describes the same pod as ${params.original}: the kubelet runs every file of this folder that has no leading dot, so the old one may run in place of the new`,
  "pod-loses-certificate": ({ params, at }) =>
    `static pod ${params.pod} logs in with ${params.certificate}, which ${params.notAfter < at ? "ended" : "ends"} ${formatDate(params.notAfter)}: ${params.holdsAddress ? "the address that clients find the API server by is lost with it" : "what it does stops with it"}`,
  "rotation-off": ({ params, at }) =>
    `the kubelet does not renew this certificate: rotateCertificates is not set in its configuration; the node drops out of the cluster in ${spanEn(params.notAfter - at)}`,
  "rotation-overdue": () =>
    "less than a tenth of this certificate's time is left, and the kubelet has not renewed it: its requests fail or are not approved",
} satisfies FindingMessages<Codes>;
