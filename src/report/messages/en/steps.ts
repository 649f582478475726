// English: each phase and kind of step. It has a line in the plan, and a purpose, expected result and stop condition in the
// runbook.
import type { ReadyStep } from "../../../core/model/live-step.ts";
import type { PhaseId, Step } from "../../../core/model/plan.ts";
import type { MinReady } from "../../../core/model/readiness.ts";
import { flags } from "../../flags.ts";
import type { ArchiveWords, PhaseWords, StepWords } from "../types.ts";
import { counted } from "./runs.ts";

/** Formats the required number of Ready nodes as `5` or `75 %`. */
function needed(need: MinReady): string {
  return need.form === "nodes" ? String(need.count) : `${need.percent} %`;
}

export const phases = {
  snapshot: {
    name: "snapshot",
    title: "save etcd's data before the first write",
    line: () => "save etcd's data in the run's folder and read it back",
  },
  "back-up": {
    name: "back up",
    title: "keep the prior files",
    line: ({ count, folder }) => `keep ${count === 1 ? "this file" : `these ${count} files`} in ${folder}`,
  },
  archive: {
    name: "archive",
    title: "encrypt what was saved into a file elsewhere",
    line: ({ archives }) => archives,
  },
  issue: {
    name: "issue",
    title: "make keys and certificates, in memory",
    line: ({ count }) => `make ${counted(count, "certificate")} in memory`,
  },
  stage: {
    name: "stage",
    title: "write the new files beside the old ones and verify the whole set",
    line: ({ count }) => `write ${counted(count, "new file")} beside them and verify the set as a whole`,
  },
  swap: {
    name: "swap",
    title: "rename the new files over the old ones",
    line: ({ writesObjects }): string =>
      writesObjects
        ? "write every Secret and ConfigMap once, with all that changes in it"
        : "rename them into place in the order shown, each key before its certificate",
  },
  prove: {
    name: "prove",
    title: "read back and compare with the plan",
    line: ({ count }) => `read back ${counted(count, "certificate")} and compare with what was issued`,
  },
  roll: {
    name: "roll",
    title: "node by node, etcd's leader last: gate, swap, prove, restart, gate",
    line: () =>
      "node by node, etcd's leader last; each is swapped, proved and restarted between two gates, and taken back alone if it fails",
  },
  gate: {
    name: "gate",
    title: "wait until etcd is as it has to be",
    line: () => "go on only when etcd has its quorum",
  },
  restart: {
    name: "restart",
    title: "cycle the processes that need it, one after the other",
    line: ({ processes }) => `${processes}; the next step begins when all of them are back, well and serving`,
  },
  workers: {
    name: "workers",
    title: "one batch, side by side: swap, prove, restart the kubelet, wait until the node reports",
    line: () =>
      "side by side; each gets its new files and the restarts listed below, and is rolled back alone if it fails",
  },
  ready: {
    name: "ready",
    title: "wait for nodes to report, and count them",
    line: ({ needed: need }) =>
      need === undefined
        ? "count the nodes that report"
        : `start controller-managers only when ${needed(need)} of all nodes report`,
  },
  "prove-live": {
    name: "prove",
    title: "compare what is served with the plan, read etcd, write to the API",
    line: ({ readsEtcd, writesApi }) =>
      `what every listener serves${readsEtcd ? ", a read of etcd" : ""}${writesApi ? ", a write to the API" : ""}`,
  },
} satisfies Readonly<Record<PhaseId, PhaseWords>>;

export const steps = {
  issue: {
    line: (name: string, authority: string) => `${name}, signed by ${authority}`,
    why: "it is missing and was asked for by name; what it signs comes after it",
    expected:
      "`pair ok` (twice), the same subject as before, the old extensions, `OK` from verify, `extensions ok`",
    stop: "the first certificate in the CA's file is not the serial in the comment, a pair does not match, or verify says anything but OK",
  },
  install: {
    line: (name: string, authority: string) => `${name}, signed elsewhere by ${authority}`,
    why: "the CA that keeps its key elsewhere has signed the request",
    expected: "`pair ok`, the serial in the comment, the same subject twice, `OK` from verify",
    stop: "the serial is another one, the pair does not match, or verify says anything but OK",
  },
  forget: {
    line: (name: string) => `${name}: remove the pending key`,
    why: "the key lies in its place now; a second copy is one too many",
    expected: "no output",
    stop: "anything in this plan is not proved: the key is needed again",
  },
  take: {
    line: (name: string, serial: string) =>
      `${name}: take the present certificate (serial ${serial}) for its copies`,
    why: "the original is valid; its copy is to hold the same certificate",
    expected: "`pair ok` and the serial of the plan",
    stop: "the serial is another one or the pair does not match",
  },
  "back-up": {
    why: "the way back",
    expected: "the file's name followed by `OK`",
    stop: "sha256sum reports FAILED: the file is not what the plan was made for; make a new plan",
  },
  archive: {
    line: ({ place, recipients, keysOf }: ArchiveWords) =>
      keysOf === null
        ? `${place}, encrypted for ${recipients}`
        : `${place} on this machine, encrypted for ${recipients}; keys of ${keysOf.nodes} leave their ${keysOf.count === 1 ? "node" : "nodes"} for it`,
    why: "a copy that outlives its node, and that only the recipients can read",
    expected: "the new file, mode 0600, larger than what is in `before`",
    stop: "the file is not there or empty: nothing live has been changed yet",
  },
  stage: {
    line: (object: string, mode: string) => `${object} (mode ${mode})`,
    why: "everything is complete on disk before the first live file changes",
    expected: "the new file with mode and owner as planned; the old one is untouched",
    stop: "the new file is empty or its mode or owner differ",
  },
  swap: {
    why: "a rename: readers see the old file or the new one, never half of one",
    expected: "`OK` for the hash, then no output",
    stop: "sha256sum reports FAILED: someone changed the file; undo the swaps done so far",
  },
  prove: {
    why: "what counts is what is stored now",
    expected: "a new serial, an end in the future, and a line ending in `ok`",
    stop: "the line begins with STOP; undo all swaps, last one first",
  },
  snapshot: {
    line: (endpoints: string) => `etcd at ${endpoints}`,
    why: "the data of the cluster is worth more than its certificates",
    expected: "`snapshot ok` and a file that `etcdctl snapshot status` accepts",
    stop: "there is neither a snapshot nor a copy of the stopped member's files",
  },
  bounce: {
    line: (consumer: string, seconds: number) =>
      `restart ${consumer} (at most ${seconds} s until it is back)`,
    ifNeeded: (consumer: string, seconds: number) =>
      `${consumer} takes its new certificate within ${seconds} s, or is restarted`,
    why: "the process holds the old certificate in memory",
    expected: "the id of a new container (for the kubelet: `active`), then `well`",
    stop: "no new container has come after a minute, or it is unhealthy after three: read its log before you continue",
  },
  gate: {
    line: (demand: "stable" | "quorum"): string =>
      demand === "stable"
        ? "etcd: every member healthy, one leader, one term, no alarm"
        : "etcd: a quorum of members, and a read through it",
    why: "a member that is stopped while another is away takes the quorum with it",
    expected: "every member `healthy`, the same leader and term in every line, no alarm",
    stop: "a member is missing or unhealthy, or an alarm is listed: nothing may be stopped now",
  },
  ready: {
    line: (step: ReadyStep): string =>
      step.of === "node"
        ? `its kubelet reports to the API server (at most ${step.timeoutSeconds} s)`
        : step.need === null
          ? "count the nodes that report to the API server"
          : `${needed(step.need)} of all nodes report to the API server (at most ${step.timeoutSeconds} s; ${flags.minReady})`,
    why: "a controller-manager moves pods away from nodes that do not report",
    expected: "`Ready` for as many nodes as the step says, with a lease that is seconds old",
    stop: "fewer report: repair their kubelets before a controller-manager is started",
  },
  "prove-live": {
    line: (count: number, writes: boolean) =>
      `${count === 1 ? "1 listener presents the right certificate" : `${count} listeners present the right certificates`}, everything is well${writes ? ", an object is created and deleted" : ""}`,
    why: "a file proves nothing: what counts is what the running process presents",
    expected: "one line ending in `ok` per listener, and `ok` from /readyz",
    stop: "a line begins with STOP: that process still holds the old certificate",
  },
} satisfies Readonly<Record<Step["kind"], StepWords>>;
