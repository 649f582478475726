// Decides whether and where the output of an operation is saved for `runs follow`.
import { resolve } from "node:path";
import { startCommandLog } from "../../app/target/command-logs.ts";
import { unattendedVariable } from "../../app/target/kube-session.ts";
import type { Target } from "../../app/target/target.ts";
import { type NodeOptions, nodeArgumentsIn } from "../options/options.ts";
import type { Io } from "../terminal/io.ts";

export function saveOutput(target: Target, options: Partial<NodeOptions>, io: Io): void {
  // The daemon stores the output of its runs. The Job of a hosted control plane has its pod's log, and no local state.
  if (io.environment[unattendedVariable] === "1" || (target.kind === "hosted" && !io.isInteractive)) return;
  const { file } = options;
  const targetArgs = nodeArgumentsIn({ ...options, ...(file !== undefined && { file: resolve(file) }) });
  io.session?.saveOutput(() => startCommandLog(target, targetArgs));
}
