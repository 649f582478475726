// English: the progress events of a run, and the list and details of runs.
import type { RunState } from "../../../core/model/run.ts";
import { formatDate } from "../../time.ts";

const states: Readonly<Record<RunState, string>> = {
  "running-or-crashed": "running or cut off",
  succeeded: "succeeded",
  "rolled-back": "rolled back",
  "rolling-back": "being rolled back",
  closed: "closed",
  abandoned: "abandoned",
};

export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

function equal(unchanged: number): string {
  return unchanged === 0 ? "" : `, ${unchanged} already as planned`;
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
  undone: (count: number) => `, ${count} taken back`,
  notBegun: (count: number, first: string) => `${count} steps, from ${first} on`,
  notEnded: "not ended",
  notWritten: "not written",
  progress: {
    done: "done",
    proved: "proved",
    begun: "begun, no effect recorded",
    undone: "undone",
    open: "not begun",
  },
  openHint: (resume: string, rollback: string) =>
    `${resume} finishes it, ${rollback} restores what was there`,
  events: {
    started: (run: string) => `run ${run} started`,
    resumed: (run: string) => `run ${run} goes on`,
    phases: {
      issue: (count: number) => `${counted(count, "certificate")} made in memory`,
      install: (count: number) =>
        `${counted(count, "signed certificate")} taken with the keys that waited for them`,
      take: (count: number) => `${counted(count, "valid certificate")} taken for copies`,
      "back-up": (count: number, folder: string) => `${counted(count, "file")} kept in ${folder}`,
      stage: (count: number, unchanged: number) =>
        `${counted(count, "file")} written beside the old ${count === 1 ? "one" : "ones"} and verified${equal(unchanged)}`,
      swap: (count: number, unchanged: number) => `${counted(count, "file")} replaced${equal(unchanged)}`,
    },
    archived: (file: string, bytes: number, recipients: number) =>
      `encrypted for ${counted(recipients, "recipient")} and read back: ${file}, ${bytes} bytes`,
    cutOff: (done: number, steps: number) => `${done} of ${steps} steps done`,
    renewed: (name: string, serial: string, notAfter: number) =>
      `${name} renewed: serial ${serial}, valid until ${formatDate(notAfter)}`,
    swept: (paths: readonly string[]) =>
      `left over from a run that was cut off, removed: ${paths.length > 3 ? `${paths.length} files` : paths.join(", ")}`,
    /** Not every error belongs to a step. */
    failed: (step: string, code: string) =>
      code === "interrupted"
        ? "stopped by a signal"
        : `${step === "" ? "stopped" : `at step ${step}`}, why stands below (${code})`,
    rollback: (run: string, isFailure: boolean) =>
      isFailure ? `run ${run} failed, restoring what was there` : `run ${run}: restoring what was there`,
    restored: (count: number) => `${counted(count, "file")} restored`,
    untouchedEnded: (run: string) =>
      `Run ${run} was cut off before it changed anything: it is ended, and this one begins`,
    lockNotReleased: (code: string) =>
      `could not be released (${code}); the next command finds its holder gone and takes it`,
  },
};
