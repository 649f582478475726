// Advice for errors about locks, plans, journals and the state directory.
import { minLifetimeSeconds } from "../../../core/model/cluster/renewal-policy.ts";
import type { ErrorParams } from "../../../core/model/errors.ts";
import type { LifetimeSource } from "../../../core/model/plan/lifetime.ts";
import { setRunAsideCommand } from "../../commands/files.ts";
import { lockingPodCommands } from "../../commands/kubectl-query.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { nextWindow } from "../../time.ts";
import { remoteTool, type Tool } from "../../tool-command.ts";
import { type Action, note, onNode, run, when } from "../action.ts";
import {
  checkAgain,
  finishRun,
  listRuns,
  nothingChanged,
  resumeOrRollBack,
  rollBack,
  showRun,
} from "../common/advice.ts";
import { adviseReissueRefusal } from "../reissue/advice.ts";
import { awaitHolder, followHolder } from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function adviseLock(lock: ErrorParams["locked"], tool: Tool): readonly Action[] {
  const pod = lockingPodCommands(lock, tool);
  const option = flags.breakLock;
  if (pod !== null) return [run("await-pod", pod.log), run("delete-locking-pod", pod.end)];
  const takeOver = run("finish-abandoned-run", tool(`resume ${option}`));
  if (lock.pid === 0)
    return [note("await-runbook", { holder: lock.holder }), note("break-runbook-lock", { option })];
  if (!lock.alive)
    return [awaitHolder(lock), lock.hasOpenRun ? takeOver : note("break-dead-lock", { option })];
  const ifHung = [
    run("kill-and-resume", tool("resume")),
    lock.hasOpenRun ? note("resume-with-live-lock", { option }) : note("break-live-lock", { option }),
  ];
  // Operators type the last line.
  return lock.canFollow ? [...ifHung, followHolder(tool)] : [awaitHolder(lock), ...ifHung];
}

function newPlan(tool: Tool): Action {
  return run("new-plan", tool(`plan ${flags.out} FILE`));
}

function adviseWindow({ run: id, at, fromAt }: ErrorParams["outside-window"], tool: Tool): readonly Action[] {
  const wait = when(at < fromAt, note("await-window"));
  if (id === undefined)
    return [note("no-live-file-changed"), ...wait, ...when(at >= fromAt, note("approve-window"))];
  return [
    ...wait,
    run("resume-in-window", tool(`resume ${id} ${flags.window} ${nextWindow(at)}`), { run: id }),
    run("roll-back-without-window", tool(`rollback ${id}`)),
  ];
}

function adviseStateDirectory({ path, fault }: ErrorParams["state-unsafe"]): readonly Action[] {
  const directory = shellQuote(path);
  if (fault === "in-use") return [note("use-other-state-directory", { option: `${flags.stateDir} DIR` })];
  const list = run("list-file", `ls -ld ${directory}`);
  if (fault === "unsafe")
    return [list, run("secure-state-directory", `chown root:root ${directory} && chmod 0700 ${directory}`)];
  return [list, note("open-as-root")];
}

function adviseForeignRun({
  cluster,
  node,
  host,
  run: id,
  path,
}: ErrorParams["run-unfinished-elsewhere"]): readonly Action[] {
  const [where, file] = cluster === "" ? [node === "" ? host : node, ""] : [host, " -f FILE"];
  return [
    cluster === "" ? note("repeat-after-run", { path }) : note("repeat-after-cluster-run", { path }),
    ...when(
      cluster !== "",
      onNode(node, run("set-run-aside", setRunAsideCommand(path), { cluster })),
      note("keep-staged-files"),
      note("use-cluster-file", { cluster }),
    ),
    onNode(where, rollBack(remoteTool(`rollback ${id}${file}`))),
    onNode(where, run("finish-run", remoteTool(`resume${file}`))),
  ];
}

const oneYear: Readonly<Record<LifetimeSource["kind"], string>> = {
  flag: `${flags.validity} 1y`,
  "authority-flag": `${flags.caValidity} 1y`,
  "old-certificate": `${flags.validity} 1y`,
  "cluster-file": "validity: 1y",
  // kubeadm has no unit for years.
  "kubeadm-file": "certificateValidityPeriod: 8760h",
  "kubeadm-config-map": "certificateValidityPeriod: 8760h",
};

function adviseShortLifetime({ seconds, source }: ErrorParams["lifetime-too-short"]): readonly Action[] {
  const hours = Math.max(1, Math.floor(seconds / 3 / 3600));
  const threshold = hours < 24 ? `${hours}h` : `${Math.floor(hours / 24)}d`;
  return [
    note("use-one-year", { setting: oneYear[source.kind] }),
    ...when(source.kind.startsWith("kubeadm-"), note("override-lifetime", { option: oneYear.flag })),
    ...when(
      seconds > minLifetimeSeconds,
      note("shorten-threshold", { option: `${flags.within} ${threshold}`, setting: `before: ${threshold}` }),
    ),
  ];
}

export const runStateAdvice = {
  errors: {
    locked: adviseLock,
    "lock-lost": (_, tool) => [run("list-both-runs", tool("runs list")), checkAgain(tool)],
    "plan-stale": (_, tool) => [nothingChanged(), newPlan(tool), note("repeat-to-plan")],
    "plan-done": ({ run: id }, tool) => [
      showRun(id, tool),
      run("check-current-state", tool("check")),
      run("plan-next-renewal", tool(`plan ${flags.out} FILE`)),
    ],
    "plan-invalid": (_, tool) => [newPlan(tool)],
    "reissue-refused": adviseReissueRefusal,
    "lifetime-too-short": adviseShortLifetime,
    "unattended-refused": ({ why }, tool) => [
      note("no-live-file-changed"),
      why === "other-nodes" ? note("give-timer-cluster-file") : run("review-unattended-plan", tool("plan")),
    ],
    "outside-window": adviseWindow,
    "clock-stepped": () => [
      note("no-live-file-changed"),
      run("await-stable-clock", "date -u; chronyc tracking"),
    ],
    "digest-differs": (_, tool) => [run("compare-plan", tool("plan"))],
    "run-unfinished": ({ run: id }, tool) => finishRun(id, tool),
    "run-unfinished-elsewhere": adviseForeignRun,
    "run-unknown": ({ run: id }, tool) => [
      id === "last" ? run("begin-run", tool("renew")) : run("list-runs", tool("runs list")),
      note("name-state-directory", { option: `${flags.stateDir} DIR` }),
      ...when(id === "last" && !tool.isCluster, note("name-cluster-file")),
    ],
    "run-not-open": ({ run: id }, tool) => [showRun(id, tool), run("check-current-state", tool("check"))],
    "journal-damaged": ({ path }, tool) => [
      run("list-backup", `ls -R ${shellQuote(path.replace(/[^/]*$/, "before"))}`),
      checkAgain(tool),
    ],
    "rollback-refused": ({ run: id, later, isOpen }, tool) => [
      ...(later
        ? [...later, id].map((one, index) =>
            run(index === 0 ? "roll-back-later-first" : "then-roll-back", tool(`rollback ${one}`)),
          )
        : [run("restore-written-content", tool(`runs show ${id}`))]),
      ...when(isOpen, run("close-run", tool(`runs close ${id}`))),
    ],
    "rollback-expired": () => [nothingChanged()],
    "script-unsupported": ({ steps }, tool) => [
      run("renew-instead-of-script", tool("renew")),
      steps.every((step) => step.includes("/bounce/"))
        ? run("script-for-files", tool(`plan --script ${flags.noProbe}`))
        : run("script-for-others", tool("plan --script NAME")),
    ],
    "state-unsafe": adviseStateDirectory,
    "state-full": ({ lacks, on, keeps, node, isForEtcd }, tool) => {
      const measure = run("free-space", `${lacks === "bytes" ? "df -h" : "df -i"} ${shellQuote(on)}`);
      return [
        keeps === "backup" && node !== undefined ? onNode(node, measure) : measure,
        run("prune-runs", tool("runs prune")),
        ...when(keeps === "run", note("move-state-directory", { option: `${flags.stateDir} DIR` })),
        ...when(isForEtcd, note("skip-snapshot", { option: flags.noSnapshot })),
      ];
    },
    interrupted: ({ isBefore }, tool) =>
      isBefore === true ? [note("no-node-changed")] : [listRuns(tool), ...resumeOrRollBack(tool)],
  },
} satisfies TopicAdvice;
