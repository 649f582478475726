// `perennial rotate`, `rotate status` and `rotate finish`.
import { refuseReadOnlyProfile } from "../../../app/operations/rotate/begin.ts";
import { continueRotation, startRotation } from "../../../app/operations/rotate/rotate.ts";
import { readRotationStatus } from "../../../app/operations/rotate/status.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { RotationStatus } from "../../../core/model/plan/key-rotation.ts";
import type { RotationPreview } from "../../../core/plan/rotation/preview.ts";
import { renderJson } from "../../../report/json/data-text.ts";
import { statusToJson } from "../../../report/json/rotation-json.ts";
import { nextLines, rotationMessages, statusLines } from "../../../report/text/plans/rotation-text.ts";
import { exitCodes } from "../../exit-codes.ts";
import { confirm, confirmClock } from "../../operation/confirm.ts";
import { withJsonErrors } from "../../operation/run-output.ts";
import { commandLine } from "../../options/command-line.ts";
import { translateKubeadmArgs } from "../../options/kubeadm-syntax.ts";
import { isDryRun } from "../../options/options.ts";
import { withTarget } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import {
  checkKubeconfigOut,
  parseStageOptions,
  parseStartRequest,
  type RotateCommandOptions,
} from "./rotate-options.ts";
import {
  print,
  printPreview,
  reportRotation,
  type RotationContext,
  runStages,
  toolFor,
  writeKubeconfig,
} from "./rotate-output.ts";

/** Ends a dry run at the point of approval. */
class DryRunEnd extends Error {}

export function runRotate(names: readonly string[], options: RotateCommandOptions, io: Io): Promise<number> {
  return withJsonErrors({ options, io }, () => {
    const request = parseStartRequest(names, options, io);
    return withRotationContext(options, io, async (context) => {
      const { target } = context;
      // Continuing an open rotation can update the API before there is a stage to approve.
      const open = isDryRun(options) ? await readRotationStatus(target) : null;
      if (open !== null) return printStatus(open, context);
      const finishes = options.finish === true;
      try {
        return await runStages(
          context,
          (stageOptions, pauseDisplay) =>
            startRotation(target, request, {
              ...stageOptions,
              finishes,
              approve: (preview) => pauseDisplay(() => approve(preview, "rotate", context)),
            }),
          (result) => reportRotation(result, context),
        );
      } catch (error) {
        if (!(error instanceof DryRunEnd)) throw error;
        const args = translateKubeadmArgs(io.args).filter((word) => !word.startsWith("--dry-run="));
        print(context, [rotationMessages(io.lang).dryRun(commandLine(args, []))]);
        return exitCodes.ok;
      }
    });
  });
}

export function runRotateFinish(options: RotateCommandOptions, io: Io): Promise<number> {
  return withJsonErrors({ options, io }, () =>
    withRotationContext(options, io, (context) => {
      if (isDryRun(options)) return showStatus(context);
      return runStages(
        context,
        (stageOptions, pauseDisplay) =>
          continueRotation(context.target, {
            ...stageOptions,
            finishes: true,
            approve: (preview) => pauseDisplay(() => approve(preview, "rotate finish", context)),
          }),
        (result) => {
          if (result === null) throw new AppError("rotation-refused", { why: "not-open" });
          return reportRotation(result, context);
        },
      );
    }),
  );
}

export function runRotateStatus(options: RotateCommandOptions, io: Io): Promise<number> {
  // `--kubeconfig-out` issues a certificate.
  const query = { ...options, isQuery: options.kubeconfigOut === undefined, reusesFiles: true };
  return withJsonErrors({ options, io }, () => withRotationContext(query, io, showStatus));
}

/** Validates the options before any node is contacted, and runs `action` in a target. */
export async function withRotationContext<T>(
  options: RotateCommandOptions,
  io: Io,
  action: (context: RotationContext) => Promise<T>,
): Promise<T> {
  parseStageOptions(options);
  checkKubeconfigOut(options, io);
  try {
    return await withTarget(options, io, (target) =>
      action({ options, io, target, retry: commandLine(io.args, []) }),
    );
  } catch (error) {
    throw refuseReadOnlyProfile(error) ?? error;
  }
}

async function approve(preview: RotationPreview, command: string, context: RotationContext): Promise<void> {
  const { options, io } = context;
  const { plan } = preview;
  printPreview(preview, context);
  if (isDryRun(options)) throw new DryRunEnd();
  options.checkApproval?.(preview);
  const confirmOptions = { isYes: options.yes === true, command, io };
  if (plan) await confirmClock(plan, confirmOptions);
  await confirm(rotationMessages(io.lang).ask.rotate, confirmOptions);
}

async function showStatus(context: RotationContext): Promise<number> {
  return printStatus(await readRotationStatus(context.target), context);
}

async function printStatus(status: RotationStatus | null, context: RotationContext): Promise<number> {
  const { options, io } = context;
  const tool = toolFor(context);
  print(context, status === null ? [rotationMessages(io.lang).noneOpen] : statusLines(status, io.lang));
  if (!isDryRun(options)) await writeKubeconfig(context);
  if (status !== null) print(context, nextLines(status, tool, io.lang));
  if (options.output === "json")
    io.out(renderJson({ isOpen: status !== null, ...(status && statusToJson(status, tool)) }));
  return exitCodes.ok;
}
