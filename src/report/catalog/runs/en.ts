// English: the list and the details of runs.
import type { RunState } from "../../../core/model/run/run-state.ts";
import { formatDate } from "../../time.ts";
import { counted } from "../phrases/en.ts";

const states: Readonly<Record<RunState, string>> = {
  "running-or-crashed": "running or interrupted",
  succeeded: "succeeded",
  "rolled-back": "rolled back",
  "rolling-back": "being rolled back",
  closed: "closed",
  abandoned: "abandoned",
};

function equal(unchanged: number): string {
  return unchanged === 0 ? "" : `, ${unchanged} already up to date`;
}

export const runs = {
  states,
  date: (at: number) => formatDate(at),
  none: "no runs on this node",
  columns: ["RUN", "STARTED", "STATE", "BY", "STEPS", "TICKET"],
  labels: {
    run: "Run",
    state: "State",
    failed: "Failed",
    started: "Started",
    ended: "Ended",
    by: "By",
    plan: "Plan",
    ticket: "Ticket",
    reason: "Reason",
    issued: "Issued",
    objects: "Objects",
    steps: "Steps",
  },
  atStep: (step: string) => `at ${step}`,
  undone: (count: number) => `, ${count} rolled back`,
  notBegun: (count: number, first: string) => `${count} steps, starting with ${first}`,
  notEnded: "not finished",
  notWritten: "not written",
  progress: {
    done: "done",
    proved: "verified",
    begun: "started, no result recorded",
    undone: "rolled back",
    open: "not started",
  },
  openHint: (resume: string, rollback: string) => `${resume} finishes the run; ${rollback} rolls it back`,
  liveness: { running: "running", interrupted: "interrupted", rollbackInterrupted: "rollback interrupted" },
  follow: {
    subject: (run: string | null, cluster: string | null) =>
      `${run === null ? "An operation" : `Run ${run}`}${cluster === null ? "" : ` on cluster ${cluster}`}`,
    running: (subject: string, p: { readonly user: string; readonly pid: number; readonly since: string }) =>
      `${subject} is still running (pid ${p.pid}, started by ${p.user} on ${p.since}).`,
    ended: (subject: string, at: string, exitCode: number) =>
      `${subject} ${exitCode === 0 ? "finished" : `ended with exit code ${exitCode}`} on ${at}.`,
    interrupted: (subject: string) => `${subject} was interrupted.`,
    missed: (command: string) => `Its terminal was lost. To see the result and the next steps: ${command}`,
    directory: (path: string) => `the commands and paths below are relative to ${path}`,
    continues: (command: string) => `the run continues. To follow it again: ${command}`,
    killed: "the process ended without a result, usually because it was killed or the machine restarted",
    resume: (command: string) => `finish the run: ${command}`,
    none: "found no saved output of a run. Output is saved only on the machine, and for the user, that started the run",
    list: (command: string) => `list the runs: ${command}`,
  },
  shortProgress: {
    timed: (text: string, seconds: string) => `${text} (${seconds} s)`,
    verified: (text: string) => `${text} and verified`,
    restarted: (processes: string, nodes: string) =>
      `restarted ${processes}${nodes === "" ? "" : ` on ${nodes}`}`,
    reloaded: (processes: string, nodes: string) =>
      `reloaded ${processes}${nodes === "" ? "" : ` on ${nodes}`}`,
    renewed: (nodes: string) => `${nodes} renewed and verified`,
    updated: (nodes: string) => `${nodes} updated and verified`,
    api: (objects: number, workloads: number) =>
      `${counted(objects, "object")} updated, ${counted(workloads, "workload")} restarted`,
    waiting: (names: string) => (names === "" ? "still running" : `still waiting for ${names}`),
    took: (seconds: string) => `took ${seconds} s`,
    finished: (seconds: string) => `run finished in ${seconds} s`,
  },
  events: {
    started: (run: string) => `run ${run} started`,
    resumed: (run: string) => `run ${run} resumed`,
    phases: {
      issue: (count: number) => `${counted(count, "certificate")} issued in memory`,
      install: (count: number) =>
        `${counted(count, "signed certificate")} loaded with the private keys of their CSRs`,
      take: (count: number) => `${counted(count, "valid certificate")} loaded to update copies`,
      "back-up": (count: number, folder: string) => `${counted(count, "file")} backed up to ${folder}`,
      stage: (count: number, unchanged: number) =>
        `${counted(count, "file")} staged and verified${equal(unchanged)}`,
      swap: (count: number, unchanged: number) => `${counted(count, "file")} replaced${equal(unchanged)}`,
      remove: (count: number) => `${counted(count, "file")} deleted`,
    },
    archived: (file: string, bytes: number, recipients: number) =>
      `encrypted for ${counted(recipients, "recipient")} and verified: ${file}, ${bytes} bytes`,
    cutOff: (done: number, steps: number) => `${done} of ${steps} steps done`,
    renewed: (name: string, serial: string, notAfter: number) =>
      `${name} renewed: serial ${serial}, valid until ${formatDate(notAfter)}`,
    swept: (paths: readonly string[]) =>
      `removed temporary files of an interrupted run: ${paths.length > 3 ? `${paths.length} files` : paths.join(", ")}`,
    /** Not every error belongs to a step. */
    failed: (step: string, code: string) =>
      code === "interrupted"
        ? "stopped by a signal"
        : `${step === "" ? "stopped" : `at step ${step}`}: see the error below (${code})`,
    rollback: (run: string, isFailure: boolean) =>
      isFailure ? `run ${run} failed, rolling back` : `run ${run}: rolling back`,
    restored: (count: number) => `${counted(count, "file")} restored`,
    untouchedEnded: (run: string) =>
      `Run ${run} was interrupted before it changed anything. It was marked as closed, and a new run is starting.`,
    lockNotReleased: (code: string) =>
      `failed to release the lock (${code}); the next command takes over the lock automatically`,
  },
};

/** The last lines of a run that renewed the cluster CA. */
export const afterCaRenewalEn = {
  summary: (notAfter: number, hasExpired: boolean): string =>
    hasExpired
      ? `The cluster is not fully recovered yet. Running pods and the ConfigMap cluster-info still hold the old CA certificate, which expired on ${formatDate(notAfter)}: kube-proxy and other in-cluster clients cannot connect to the API server, changes to Services have no effect, and kubeadm join fails.`
      : `One step remains. Running pods and the ConfigMap cluster-info still hold the old CA certificate: from ${formatDate(notAfter)}, kube-proxy and other in-cluster clients will fail to connect to the API server, and kubeadm join will fail.`,
  renew: (command: string): string =>
    `Next, on the running cluster, update cluster-info and restart the affected pods: ${command}`,
  verify: (command: string): string => `Next, list the affected pods: ${command}`,
};
