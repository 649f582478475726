// The schemas of a cluster's details and of search results.
import * as v from "valibot";
import { callerStatuses } from "../../../core/model/cluster/in-cluster.ts";
import {
  count,
  describe,
  optionalText,
  optionalTimestamp,
  shownActionSchema,
  text,
  texts,
  timestamp,
} from "./common.ts";
import { offeredOperationSchema } from "./operation.ts";
import { clusterRowSchema } from "./overview.ts";
import { planRowSchema } from "./plan.ts";

export const shownFindingSchema = describe(
  v.object({
    code: text("The finding code."),
    severity: v.picklist(["critical", "warning", "info"]),
    sentence: text("The complete message."),
    summary: text("The message without its trailing list of names."),
    names: text("The trailing list of names; may be empty."),
    next: texts("The recommended actions as lines of text."),
    actions: describe(v.array(shownActionSchema), "The recommended actions."),
  }),
  "One finding, or several with the same code.",
);

export const storedLineSchema = describe(
  v.object({
    nodes: texts("The nodes that store the certificate at this path."),
    path: text("The path of the file."),
    differs: optionalText("How this copy differs from the others; null if it does not."),
    lastKnownAt: v.exactOptional(timestamp("Set if the nodes are unreachable: when the file was last read.")),
  }),
  "A location of a certificate.",
);

export const usedLineSchema = describe(
  v.object({
    nodes: texts("The nodes on which the process runs."),
    by: text("The process and its port, such as `kube-apiserver :6443`."),
    how: describe(v.picklist(["served", "loaded"]), "Whether the process presents it or only loaded it."),
    differs: optionalText("How the certificate in use differs from the stored one; null if it does not."),
  }),
  "A process that uses a certificate.",
);

export const shownCertificateSchema = describe(
  v.object({
    name: text("The name of the certificate, such as `apiserver`."),
    notBefore: optionalTimestamp("The start of the validity period; null if unreadable."),
    notAfter: optionalTimestamp("The earliest expiry on any node; null if unreadable."),
    subject: text("The subject."),
    serial: text("The serial number in hexadecimal."),
    sha256: text("The SHA-256 fingerprint."),
    sans: texts("The subject alternative names."),
    usages: texts("The key usages."),
    keyAlgorithm: text("The algorithm and size of the key."),
    stored: v.array(storedLineSchema),
    used: v.array(usedLineSchema),
  }),
  "The certificates of one name on all nodes. A text that differs between nodes lists the value of each node.",
);

export const shownAuthoritySchema = describe(
  v.object({
    name: text("The name of the CA."),
    notAfter: optionalTimestamp("The expiry of the CA; null if unknown."),
    certificates: describe(v.array(shownCertificateSchema), "The CA itself, then its leaf certificates."),
  }),
  "A CA and the certificates that it signed.",
);

export const inClusterViewSchema = describe(
  v.object({
    backends: describe(
      v.array(
        v.object({
          address: text("The host and port that the API server calls."),
          callers: texts(
            "The objects that call it, such as `webhook/NAME`, `crd/NAME` or `apiservice/NAME`.",
          ),
          status: describe(
            v.picklist(callerStatuses),
            "Whether the calls succeed. `at-risk`: they will fail once the pods restart. `unavailable`: nothing receives them, but no request fails.",
          ),
          notAfter: optionalTimestamp("The first expiry among its certificates; null if unknown."),
        }),
      ),
      "The servers of webhooks and aggregated APIs, most urgent first.",
    ),
    omittedCallers: count("The number of less urgent callers that the daemon did not store."),
    omittedFindings: count("The number of less urgent findings that the daemon did not store."),
  }),
  "The webhooks and aggregated APIs of a cluster. Absent if the scan did not read the cluster's API.",
);

export const operationsViewSchema = describe(
  v.object({ offered: v.array(offeredOperationSchema), plans: v.array(planRowSchema) }),
  "The operations that can be planned for the cluster, and their open plans.",
);

export const clusterViewSchema = describe(
  v.object({
    row: clusterRowSchema,
    nodes: texts("The names of the nodes."),
    policy: text("The renewal policy, as a sentence."),
    look: text("The command that scans the cluster."),
    findings: describe(v.array(shownFindingSchema), "The findings of the last scan, most urgent first."),
    authorities: v.array(shownAuthoritySchema),
    earlyRenewal: v.exactOptional(
      describe(
        v.object({ plan: optionalText("The id of the open plan; null if it has to be created first.") }),
        "Set if the cluster needs no renewal approved, but can be renewed early.",
      ),
    ),
    operations: v.exactOptional(operationsViewSchema),
    inCluster: v.exactOptional(inClusterViewSchema),
  }),
  "The details of a cluster.",
);

export const searchHitSchema = describe(
  v.object({
    cluster: text("The id of the cluster."),
    name: text("The name of the certificate."),
    node: text("The node that stores it."),
    matched: text("The value that matched."),
  }),
  "A certificate that was found by name, subject, SAN, serial number or fingerprint.",
);
