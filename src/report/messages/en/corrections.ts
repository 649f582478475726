// English: the changes and drawbacks of a renewal, other than new dates and keys.
import type { Correction } from "../../../core/model/certificate-step.ts";
import type { Notice } from "../../../core/model/notice.ts";
import { flags } from "../../flags.ts";
import { formatDay } from "../../time.ts";
import type { MessagesOf } from "../types.ts";

const anew: Readonly<Record<NonNullable<Correction["anew"]>, string>> = {
  "old-version":
    "it gets X.509 version 3 and the extensions of its role; the old one has an older version and none",
  "extension-twice": "its extensions are made anew; the old one has one of them twice",
  "was-authority": "it is a leaf; the old one is a CA certificate",
};

function changes({ subject, addedUsages = [], ...rest }: Correction): readonly string[] {
  const { withoutSans = [], isNamedByFlags, isRecoded } = rest;
  return [
    ...(subject === undefined
      ? []
      : [`it becomes the certificate of ${nameOf(subject)}; the old one is that of ${subject.from}`]),
    ...(addedUsages.length === 0 ? [] : [`it gets ${addedUsages.join(", ")}, which the old one lacks`]),
    ...(rest.anew === undefined ? [] : [anew[rest.anew]]),
    ...(withoutSans.length === 0
      ? []
      : [`it leaves out the names of another host: ${withoutSans.map(({ value }) => value).join(", ")}`]),
    ...(isNamedByFlags === true
      ? ["its names come from flags and kubeconfigs: compare them with the load balancer's"]
      : []),
    ...(isRecoded === true ? ["it leaves out what newer versions refuse in the old one's encoding"] : []),
  ];
}

export function nameOf({ commonName, organizations }: NonNullable<Correction["subject"]>): string {
  return [`CN=${commonName}`, ...organizations.map((value) => `O=${value}`)].join(", ");
}

type Codes = "corrected" | "ends-earlier" | "manifests-copied" | "copies-elsewhere" | "signing-bundle";

export const correctionNotices: MessagesOf<Extract<Notice, { readonly code: Codes }>> = {
  corrected: (n) => `${n.slot} changes: ${changes(n.correction).join("; ")}`,
  "ends-earlier": (n) =>
    `these end earlier than now, on ${formatDay(n.newNotAfter)} instead of ${formatDay(n.notAfter)}: ${n.slots.join(", ")}; for longer ones say ${flags.validity}`,
  "copies-elsewhere": (n) =>
    `copies of these certificates may be elsewhere, and no step writes there; look at them afterwards: ${n.places.join(", ")}`,
  "manifests-copied": (n) =>
    `the kubelet of ${n.node} may start an old copy of a manifest in place of the one it replaces: move the copy away before anything is restarted`,
  "signing-bundle": (n) =>
    `kube-controller-manager will not start again: it signs with ${n.flag}, which holds several certificates, and it takes one`,
};
