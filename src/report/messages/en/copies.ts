// English: the table of the places where a certificate and its key are stored.
import type { CopyLocation } from "../../../core/model/copies.ts";
import { flags } from "../../flags.ts";

export const copies = {
  columns: ["PLACE", "WHERE", "HOLDS", "EXPIRES"],
  holds: {
    certificate: "the certificate",
    "private-key": "its private key",
    "other-certificate": "another certificate of its key",
  } satisfies Readonly<Record<CopyLocation["holds"], string>> as Readonly<
    Record<CopyLocation["holds"], string>
  >,
  kept: (count: number) =>
    `And ${count} that Kubernetes keeps up to date itself: tokens of service accounts, kube-root-ca.crt`,
  none: "No copy was found.",
  apiSkipped: (reason: string | null) =>
    `The cluster's API was not searched${reason === null ? "" : ` (${reason})`}. To search it, add ${flags.kubeconfig} FILE.`,
  unread: (place: string, what: string, reason: string) =>
    `Not looked through: ${place}${what === "" ? "" : `, ${what}`} (${reason})`,
};
