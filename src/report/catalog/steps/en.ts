// English: the phases and steps of a plan.
import type { MinReady } from "../../../core/model/cluster/readiness.ts";
import type { ReadyStep } from "../../../core/model/plan/live-step.ts";
import type { PhaseId, Step } from "../../../core/model/plan/plan.ts";
import type { ReconfigurationStep } from "../../../core/model/plan/reconfiguration.ts";
import type { RepairStep } from "../../../core/model/plan/repair.ts";
import { flags } from "../../flags.ts";
import { counted } from "../phrases/en.ts";
import type { ArchiveWords, PhaseWords, StepWords } from "../types.ts";

/** Formats the required number of Ready nodes as `5` or `75 %`. */
function needed(need: MinReady): string {
  return need.form === "nodes" ? String(need.count) : `${need.percent} %`;
}

export const phases = {
  snapshot: {
    name: "snapshot",
    title: "save etcd's data before the first write",
    line: () => "save etcd's data in the run's directory and verify it",
  },
  "back-up": {
    name: "back up",
    title: "back up the current files",
    line: ({ count, folder }) => `copy ${count === 1 ? "this file" : `these ${count} files`} to ${folder}`,
  },
  archive: {
    name: "archive",
    title: "write the backups to an encrypted archive",
    line: ({ archives }) => archives,
  },
  issue: {
    name: "issue",
    title: "generate keys and certificates in memory",
    line: ({ count }) => `generate ${counted(count, "certificate")} in memory`,
  },
  stage: {
    name: "stage",
    title: "write the new files next to the old ones and verify them as a set",
    line: ({ count }) => `write ${counted(count, "new file")} next to the old ones and verify them as a set`,
  },
  swap: {
    name: "replace",
    title: "rename the new files over the old ones",
    line: ({ writesObjects }): string =>
      writesObjects
        ? "update each Secret and ConfigMap in a single write"
        : "rename the new files over the old ones in the order shown, each key before its certificate",
  },
  remove: {
    name: "remove",
    title: "delete the files that are no longer needed",
    line: ({ count }) => `delete ${counted(count, "file")} after everything else has succeeded`,
  },
  prove: {
    name: "verify",
    title: "compare the stored certificates with the plan",
    line: ({ count, verifiesFiles }) =>
      `read back and verify ${counted(count, verifiesFiles === true ? "file" : "certificate")}`,
  },
  roll: {
    name: "roll",
    title: "one node at a time, etcd's leader last: check etcd, replace, verify, restart, check etcd",
    line: () =>
      "one node at a time, etcd's leader last: replace, verify and restart, with etcd checked before and after; if a node fails, only that node is rolled back",
  },
  gate: {
    name: "check",
    title: "wait until etcd is healthy",
    line: () => "continue only when etcd has quorum",
  },
  restart: {
    name: "restart",
    title: "restart the affected processes, one at a time",
    line: ({ processes }) =>
      `${processes}; the next step begins when these processes are healthy and serving`,
  },
  workers: {
    name: "workers",
    title:
      "one batch of workers in parallel: replace the files, verify, restart the kubelet, wait until the node is Ready",
    line: () =>
      "in parallel: replace the files and run the restarts listed below; if a node fails, only that node is rolled back",
  },
  ready: {
    name: "ready",
    title: "wait for nodes to become Ready, and count them",
    line: ({ needed: need }) =>
      need === undefined
        ? "count the Ready nodes"
        : `start controller-managers only when ${needed(need)} of all nodes are Ready`,
  },
  "prove-live": {
    name: "verify",
    title: "compare the served certificates with the plan, read from etcd, write to the API",
    line: ({ readsEtcd, writesApi }) =>
      `check the certificate on every listening port${readsEtcd ? ", a read from etcd" : ""}${writesApi ? ", a write to the API" : ""}`,
  },
  configure: {
    name: "configure",
    title: "update the settings in etcd and in the API",
    line: ({ count }) => `run ${counted(count, "step")} on the running cluster`,
  },
  repair: {
    name: "repair",
    title: "repair certificates inside the cluster",
    line: ({ count }) => `run ${count === 1 ? "1 step" : `${count} steps`} through the Kubernetes API`,
  },
} satisfies Readonly<Record<PhaseId, PhaseWords>>;

export const steps = {
  issue: {
    line: (name: string, authority: string) => `${name}, signed by ${authority}`,
    why: "the CA is missing, and you passed --recreate-ca. The certificates that the new CA signs are issued next",
    expected:
      "the output shows `pair ok` twice, the old certificate's subject and extensions, `OK` from openssl verify, and `extensions ok`",
    stop: "the first certificate in the CA's file has a different serial than the commands' comment states, a key does not match its certificate, or openssl verify does not print OK",
  },
  install: {
    line: (name: string, authority: string) => `${name}, signed by external CA ${authority}`,
    why: "the external CA has signed the CSR",
    expected:
      "the output shows `pair ok`, the serial that the commands' comment states, the same subject twice, and `OK` from openssl verify",
    stop: "the serial differs from the commands' comment, the key does not match the certificate, or openssl verify does not print OK",
  },
  forget: {
    line: (name: string) => `${name}: remove the saved copy of the CSR's private key`,
    why: "the private key is installed, so the copy that was saved with the CSR is no longer needed",
    expected: "no output",
    stop: "any verification in this plan failed; in that case, the saved private key is still needed",
  },
  take: {
    line: (name: string, serial: string) =>
      `${name}: use the current certificate (serial ${serial}) to update its copies`,
    why: "the certificate is still valid, so it is not reissued; only its outdated copies are updated",
    expected: "`pair ok` and the serial number given in the plan",
    stop: "the serial differs from the plan, or the key does not match the certificate",
  },
  "back-up": {
    why: "a rollback needs the backup",
    expected: "the file's name followed by `OK`",
    stop: "sha256sum reports FAILED, which means that the file changed after the plan was created. Create a new plan",
  },
  archive: {
    line: ({ place, recipients, keysOf }: ArchiveWords) =>
      keysOf === null
        ? `${place}, encrypted for ${recipients}`
        : `${place} on this machine, encrypted for ${recipients}; private keys are copied from ${keysOf.count === 1 ? "node" : "nodes"} ${keysOf.nodes}`,
    why: "the archive survives the loss of the node, and only the recipients can read it",
    expected:
      "the archive exists, has mode 0600, and is larger than the backed-up files in the directory `before`",
    stop: "the archive is missing or empty; no file in use has been changed yet",
  },
  stage: {
    line: (object: string, mode: string) => `${object} (mode ${mode})`,
    why: "all new files are on disk before any file in use is replaced",
    expected: "the new file with mode and owner as planned; the old file is unchanged",
    stop: "the new file is empty or its mode or owner differs from the plan",
  },
  swap: {
    why: "a rename is atomic: readers see either the old file or the new one",
    expected: "sha256sum prints `OK`, and the remaining commands print nothing",
    stop: "sha256sum reports FAILED, which means that the file was modified. Roll back the files replaced so far",
  },
  remove: {
    why: "the file is no longer needed, and its backup allows a rollback",
    expected: "no output",
    stop: "the file differs from its backup",
  },
  prove: {
    why: "confirms that the new certificate is stored",
    expected: "a new serial, an expiry date in the future, and a line ending in `ok`",
    stop: "the output begins with STOP. In that case, roll back all replaced files in reverse order",
  },
  snapshot: {
    line: (endpoints: string) => `etcd at ${endpoints}`,
    why: "the snapshot protects the cluster's data if the renewal fails",
    expected: "`snapshot ok` and a file that `etcdctl snapshot status` accepts",
    stop: "no etcd snapshot was saved and, if etcd is stopped, its data files were not copied either",
  },
  bounce: {
    line: (consumer: string, seconds: number) => `restart ${consumer} (timeout ${seconds} s)`,
    ifNeeded: (consumer: string, seconds: number) =>
      `${consumer} is restarted if it does not reload its certificate within ${seconds} s`,
    why: "the process holds the old certificate in memory",
    expected: "the ID of a new container (for the kubelet: `active`), then `healthy`",
    stop: "no new container has started after a minute, or the container is unhealthy after three minutes. Read the container's log before you continue",
  },
  gate: {
    line: (demand: "stable" | "quorum"): string =>
      demand === "stable"
        ? "etcd: every member healthy, one leader, one term, no alarm"
        : "etcd: a quorum of members, and a successful read",
    why: "stopping an etcd member while another is down can cause a loss of quorum",
    expected: "every member `healthy`, the same leader and term in every line, no alarm",
    stop: "an etcd member is missing or unhealthy, or an alarm is listed: do not stop any member",
  },
  ready: {
    line: (step: ReadyStep): string =>
      step.of === "node"
        ? `the node's kubelet reports to the API server (timeout ${step.timeoutSeconds} s)`
        : step.need === null
          ? "count the nodes that report to the API server"
          : `${needed(step.need)} of all nodes report to the API server (timeout ${step.timeoutSeconds} s; ${flags.minReady})`,
    why: "the controller manager evicts pods from nodes that are not Ready",
    expected: "`Ready` for the required number of nodes, each with a lease renewed in the last few seconds",
    stop: "too few nodes are Ready: repair their kubelets before you start a controller manager",
  },
  "prove-live": {
    line: (count: number, writes: boolean) =>
      `${count === 1 ? "1 listener presents the expected certificate" : `${count} listeners present the expected certificates`}, all processes are healthy${writes ? ", an object is created and deleted" : ""}`,
    why: "a running process can still present the old certificate after its file is replaced",
    expected: "one line ending in `ok` per listener, and `ok` from /readyz",
    stop: "an output line begins with STOP, which means that the process on that line still holds the old certificate",
  },
} satisfies Readonly<Record<Exclude<Step, RepairStep | ReconfigurationStep>["kind"], StepWords>>;
