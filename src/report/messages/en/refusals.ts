// English: the reasons for refusing a plan.
import { platformRefusals } from "./platform.ts";
import { refusalsNodes } from "./refusals-nodes.ts";
import type { RefusalMessages } from "../types.ts";
import { kubeletServing } from "./kubelet-serving.ts";
import { formatDate } from "../../time.ts";
import type { NotStartable } from "../../../core/model/live.ts";
import type { Refusal } from "../../../core/model/refusal.ts";

function notRecreatable(address: string, because: Refusal<"authority-not-recreatable">["because"]): string {
  if (because === "there") return `CA certificate ${address} is there; only a missing CA is made again`;
  if (because === "key-there")
    return `CA certificate ${address} is missing but its key is there; a new pair would overwrite it`;
  return `CA ${address} is never made again: every certificate of the cluster hangs on it`;
}

function notStartable(why: NotStartable): string {
  if (why === "unit-masked") return "its systemd unit is masked, so it could not be started again";
  if (why === "paused")
    return "the roll-out of its workload is paused: its pods would keep what they have read";
  if (why === "forbidden") return "the API forbids you to restart its workload";
  if (why === "pods-forbidden")
    return "a rollout would lose etcd's data or skip pods, and the API forbids you to restart the pods individually";
  if (why === "data-in-container")
    return "no volume was found for its data directory, so a restart would delete the data; do not restart it";
  if (why === "ambiguous")
    return "several processes of this name run outside pods: which one is the node's is not known";
  if (why === "launch-unreadable")
    return "no unit starts it, and how it was started cannot be read: once stopped it would stay away";
  return "it does not run, no unit starts it, and how it was started is not known";
}

export const refusals: RefusalMessages = {
  ...platformRefusals,
  "process-not-startable": (r) => notStartable(r.because),
  "signing-bundle": (r) =>
    `it would not start again: the file that it signs with holds several certificates, and it takes one (${r.bundle?.flag ?? ""})`,
  "outlives-authority": (r) =>
    `the validity asked for is longer than that of the CA in ${r.address}, which ends ${formatDate(r.at)}`,
  "authority-ending": (r) =>
    `the CA in ${r.address} ends ${formatDate(r.at)}; a certificate from it would be due again at once`,
  "authority-expired": (r) =>
    `the CA in ${r.address} expired ${formatDate(r.at)}; a certificate signed by it would be refused everywhere`,
  "authority-not-usable": (r) => `the CA that signs it cannot be used (${r.reason}, ${r.address})`,
  "authority-key-mismatch": (r) =>
    `the private key ${r.address} does not belong to the certificate of CA ${r.authority}`,
  "key-encrypted": (r) => `the private key ${r.address} is encrypted (${r.format})`,
  "key-not-usable": (r) => `the private key ${r.address} can neither be kept nor replaced: ${r.reason}`,
  "certificate-damaged": (r) =>
    `${r.address} is damaged, so that nothing says what the new certificate is to hold: ${r.reason}`,
  "certificate-not-usable": (r) =>
    `the old certificate ${r.address}, the template of the new one, cannot be used: ${r.reason}`,
  "san-lost": (r) =>
    `the certificate in ${r.address} lacks names that were asked for: ${r.missing.join(", ")}`,
  "eku-lost": (r) =>
    `the certificate in ${r.address} lacks usages that were asked for: ${r.missing.join(", ")}`,
  "identity-unproven": (r) =>
    `${r.address} is on a worker, which has no certificate for ${r.subject} from the cluster's CA with a matching key; issuing one could give the worker new privileges`,
  "link-leaves-tree": (r) => `${r.address} is a link to ${r.target}, outside the tree that is managed`,
  "externally-managed": (r) => `the private key of CA ${r.authority} is not on this node (${r.address})`,
  "authority-not-renewable": (r) =>
    r.isServiceAccountKey
      ? `${r.name} is the service account key pair: it is never renewed, every token of the cluster hangs on it`
      : `${r.name} is a CA: everything it signed hangs on it, and it is renewed by explicit word only`,
  "authority-key-absent": (r) =>
    `the private key of CA ${r.authority} is not at ${r.address}; only it can renew the CA`,
  "authority-key-other": (r) =>
    `the private key ${r.address} is not that of the installed CA ${r.authority}: the certificate has the public key ${r.fingerprints?.certificate ?? ""}, the file ${r.fingerprints?.key ?? ""}; a certificate for it would end every certificate of the cluster`,
  "authority-not-self-signed": (r) =>
    `the CA in ${r.address} was signed by ${r.issuer}: its own key cannot renew it`,
  "kubelet-managed": (r) => kubeletServing.requested(r.address),
  "renewed-elsewhere": (r) => `this tool does not renew ${r.address} yet`,
  "authority-missing": (r) =>
    `CA certificate ${r.address} does not exist; nothing below it can be made, and a new CA would fit nothing else in the cluster`,
  "authority-not-recreatable": (r) => notRecreatable(r.address, r.because),
  "missing-not-recreated": (r) =>
    `${r.path} does not exist, and neither an old copy nor a manifest says what was in it`,
  ...refusalsNodes,
  "clock-behind-file": (r) =>
    `the clock is behind: ${r.address} was written at ${formatDate(r.at)}, which the clock has not reached`,
  "clock-behind-run": (r) =>
    `the clock is behind: the journal of run ${r.run} ends at ${formatDate(r.at)}, which the clock has not reached`,
  "clock-behind-certificate": (r) =>
    `the clock is behind, or was ahead when ${r.address} was made: it is valid only from ${formatDate(r.at)}`,
  "clock-differs": (r) =>
    `the clocks differ: ${r.url} said that it is ${formatDate(r.at)}; one of the two is wrong`,
  "snapshot-impossible": (r) =>
    `etcd runs and its data cannot be saved first: the key of its CA is not here (${r.address}), and the stored client certificate ${r.clientExpiredAt === null ? "cannot be used" : `expired ${formatDate(r.clientExpiredAt)}`}`,
  "missing-not-requested": (r) =>
    `${r.path} does not exist: what a CA elsewhere signs takes the place of the certificate that is there, expired or not`,
  "answer-not-signed": (r) => `${r.address} does not lead to the CA on this node (${r.reason})`,
  "answer-expired": (r) => `the certificate in ${r.address} expired ${formatDate(r.at)}`,
  "answer-not-yet-valid": (r) => `the certificate in ${r.address} is valid only from ${formatDate(r.at)}`,
  "answer-is-authority": (r) =>
    `the certificate in ${r.address} (serial ${r.serialHex}) says CA:TRUE: its key could sign any certificate`,
  "answer-unmatched": (r) =>
    r.isForCurrentKey
      ? `the certificate in ${r.address} is for the present key, not for a request`
      : `no key waits for the certificate in ${r.address}`,
  "answers-differ": (r) =>
    `two different certificates answer one request: ${r.address} and ${r.other.path}, ${r.other.serialHex}`,
  "subject-differs": (r) =>
    `the certificate in ${r.address} has another subject: ${r.expected} was requested`,
  "ku-lost": (r) =>
    `the certificate in ${r.address} lacks key usages that were asked for: ${r.missing.join(", ")}`,
  "authority-key-here": (r) => `the key of CA ${r.authority} is on this node: no external CA has to sign`,
};
