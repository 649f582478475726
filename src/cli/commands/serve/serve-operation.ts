// `perennial serve-operation`: plans or runs an operation for the daemon, which is its only caller (ADR 0037).
import { previewRotation } from "../../../app/operations/rotate/rotate.ts";
import { refuseUnfinishedRun } from "../../../app/operations/run/apply.ts";
import type { RepairTarget } from "../../../core/model/cluster/in-cluster.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { OperationName, OperationRequest } from "../../../core/model/plan/operation-request.ts";
import { encodePlan } from "../../../core/model/run/encode-records.ts";
import { hasChanges } from "../../../core/plan/common/steps.ts";
import { digestOfPreview, type RotationPreview } from "../../../core/plan/rotation/preview.ts";
import { describeDependants } from "../../../daemon/commands/run-output.ts";
import { localize } from "../../../daemon/model/localized-text.ts";
import type { Proposal } from "../../../daemon/model/proposal.ts";
import { toOperationArguments } from "../../../report/commands/operation-arguments.ts";
import { renderJson } from "../../../report/json/data-text.ts";
import { renderRepairPlan } from "../../../report/text/plans/repair-plan-text.ts";
import { previewLines } from "../../../report/text/plans/rotation-text.ts";
import { exitCodes } from "../../exit-codes.ts";
import { nodeArguments } from "../../options/options.ts";
import { withTarget } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { runApply } from "../renew/renew.ts";
import { refuseHostedProfile } from "../repair/find-repair.ts";
import { parseCsrNames, parseRepairNames } from "../repair/repair-options.ts";
import { makePlan } from "../repair/repair.ts";
import { parseStageOptions, parseStartRequest, type RotateCommandOptions } from "../rotate/rotate-options.ts";
import { runRotate, runRotateFinish, withRotationContext } from "../rotate/rotate.ts";

export interface ServeOperationOptions extends RotateCommandOptions {
  /** The digest of the approved proposal. Without it, nothing is changed. */
  readonly approved?: string;
  /** The path of the proposal's document. */
  readonly document?: string;
}

interface Call {
  readonly request: OperationRequest;
  readonly options: ServeOperationOptions;
  readonly io: Io;
}

interface Handler {
  /** Returns null if there is nothing to do. */
  readonly propose: (call: Call) => Promise<Proposal | null>;
  readonly run: (call: Call) => Promise<number>;
}

const handlers: Readonly<Record<OperationName, Handler>> = {
  repair: {
    propose: (call) => proposeRepair(parseRepairNames(call.request.names, call.io), call),
    run: ({ options, io }) => runApply(options.document ?? "", { ...options, yes: true }, io),
  },
  "approve-csrs": {
    propose: (call) => proposeRepair(parseCsrNames(call.request.names, call.io), call),
    run: ({ options, io }) => runApply(options.document ?? "", options, io),
  },
  rotate: {
    propose: (call) => proposeRotation(call, { finishes: false }),
    run: (call) => runRotate(call.request.names, withApproval(call), call.io),
  },
  "finish-rotation": {
    propose: (call) => proposeRotation(call, { finishes: true }),
    run: (call) => runRotateFinish(withApproval(call), call.io),
  },
};

export async function runServeOperation(json: string, given: ServeOperationOptions, io: Io): Promise<number> {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- The daemon has validated the request.
  const request = JSON.parse(json) as OperationRequest;
  // The advice of an error repeats the command, so it has to be one that an operator can type.
  const args = [...toOperationArguments(request), ...nodeArguments(given)];
  const call = { request, options: { ...request, ...given }, io: { ...io, args } };
  const { propose, run } = handlers[request.operation];
  if (given.approved !== undefined) return run(call);
  io.out(renderJson({ proposal: await propose(call) }));
  return exitCodes.ok;
}

function proposeRepair(
  targets: readonly RepairTarget[],
  { request, options, io }: Call,
): Promise<Proposal | null> {
  return withTarget({ ...options, isForRuns: true }, io, async (target) => {
    refuseHostedProfile(targets, target, io);
    await refuseUnfinishedRun(target);
    const plan = await makePlan({ targets, certificates: [] }, { options, io, target }, request);
    if (!hasChanges(plan)) return null;
    const { digest, repair } = plan;
    return {
      digest,
      document: renderJson(encodePlan(plan)),
      preview: {
        text: localize((lang) => renderRepairPlan(plan, repair, { lang, color: false })),
        risk: repair.backends.some(({ suspended }) => suspended.length > 0) ? "suspension" : null,
        dependants: [],
      },
    };
  });
}

async function proposeRotation(
  { request, options, io }: Call,
  { finishes }: { readonly finishes: boolean },
): Promise<Proposal> {
  const start = finishes ? {} : { request: parseStartRequest(request.names, options, io) };
  const preview = await withRotationContext(options, io, ({ target }) =>
    previewRotation(target, { ...parseStageOptions(options), ...start, finishes }),
  );
  return {
    digest: digestOfPreview(preview, request),
    document: "",
    preview: {
      text: localize((lang) => previewLines(preview, lang).join("\n")),
      risk: request.acceptOutage === true ? "outage" : null,
      // Before the pause, the old keys stay trusted.
      dependants: finishes ? describeDependants(preview.dependants ?? []) : [],
    },
  };
}

function withApproval({ request, options }: Call): RotateCommandOptions {
  const { approved = "" } = options;
  const checkApproval = (preview: RotationPreview): void => {
    const found = digestOfPreview(preview, request);
    if (found !== approved) throw new AppError("digest-differs", { approved, found });
  };
  return { ...options, yes: true, checkApproval };
}
