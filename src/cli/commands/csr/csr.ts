// `perennial csr generate`: writes certificate signing requests (CSRs) for an external CA, and prints the next steps.
import { join } from "node:path";
import type { SigningRequest } from "../../../app/operations/renew/pending-requests.ts";
import { requestCertificates, type CsrResult } from "../../../app/operations/renew/signing-requests.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { Decision } from "../../../core/model/plan/decision.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { encodeDecision } from "../../../core/model/run/encode-records.ts";
import type { SkippedCertificate } from "../../../core/plan/renew/skipped-certificates.ts";
import { replaceLostKeys } from "../../../report/catalog/rotation/advice.ts";
import { cliMessages } from "../../../report/cli-messages.ts";
import { safeText } from "../../../report/escape.ts";
import { actionLines } from "../../../report/text/action-text.ts";
import { renderReasons } from "../../../report/text/plans/plan-text.ts";
import { formatTable } from "../../../report/text/table.ts";
import { toolCommand } from "../../../report/tool-command.ts";
import { exitCodes } from "../../exit-codes.ts";
import { commandLine } from "../../options/command-line.ts";
import {
  defaultWithin,
  type PlanningOptions,
  type RenewOptions,
  nodeArguments,
} from "../../options/options.ts";
import { buildRenewRequest } from "../../options/requests.ts";
import { withTarget } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { findRepair } from "../repair/find-repair.ts";

export interface RequestCommandOptions extends RenewOptions {
  readonly out: string;
  readonly signed?: string;
  readonly validity?: string;
  readonly breakLock?: boolean;
  readonly backupTo?: string;
  readonly output: string;
}

export async function runCsrCommand(
  names: readonly string[],
  options: RequestCommandOptions & PlanningOptions,
  io: Io,
): Promise<number> {
  refuseMixed(options);
  return withTarget(options, io, async (target) => {
    // This rejects a repair target, because --csr-dir has no effect on it.
    await findRepair(names, { options, io, target });
    const requested = await requestCertificates(target, buildRenewRequest(names, options), {
      directory: options.out,
      at: io.now(),
      breakLock: options.breakLock === true,
      skipsUnreachable: options.skipUnreachable === true,
    });
    const pending = target.kind !== "cluster" ? join(target.stateDirectory, "pending") : null;
    return reportCsrResult(requested, { options, pending, io });
  });
}

function refuseMixed({ signed, validity, backupTo }: RequestCommandOptions): void {
  const other = { "--signed": signed, "--validity": validity, "--backup-to": backupTo } as const;
  for (const flag of ["--signed", "--validity", "--backup-to"] as const)
    if (other[flag] !== undefined)
      throw new AppError("usage", {
        reason: makeReason("flags-exclusive", { first: "--csr-dir", second: flag }),
      });
}

function reportCsrResult({ requests, leftOut }: CsrResult, context: CsrOutputContext): number {
  const { options, io } = context;
  if (options.output === "json") io.out(`${JSON.stringify({ type: "requests", requests })}\n`);
  else if (requests.length > 0 || leftOut.length === 0) printCsrs(requests, context);
  return reportMissingCertificates(leftOut, options, io);
}

/** Reports the certificates for which no CSR was created because they are missing. Returns the exit code. */
function reportMissingCertificates(
  leftOut: readonly Decision[],
  options: RequestCommandOptions,
  io: Io,
): number {
  if (leftOut.length === 0) return exitCodes.ok;
  if (options.output === "json")
    io.out(`${JSON.stringify({ type: "left-out", slots: leftOut.map(encodeDecision) })}\n`);
  const messages = cliMessages(io.lang);
  for (const decision of leftOut)
    io.err(`error: ${messages.leftOut(safeText(decision.slot), renderReasons(decision, io.lang))}\n`);
  const check = commandLine(["check"], nodeArguments(options));
  io.err(`hint: ${messages.leftOutHint(check, messages.leftOutAgain)}\n`);
  return exitCodes.attention;
}

interface CsrOutputContext {
  readonly options: RequestCommandOptions;
  /** The directory of the pending keys. Null for a cluster, where each key is stored on its own node. */
  readonly pending: string | null;
  readonly io: Io;
}

function printCsrs(csrs: readonly SigningRequest[], { options, pending, io }: CsrOutputContext): void {
  const { requests: words } = cliMessages(io.lang);
  if (csrs.length === 0) return io.out(`${words.none(commandLine(["renew"], nodeArguments(options)))}\n`);
  const rows = csrs.map(({ file, authority, algorithm, key }) => [
    safeText(file.slice(file.lastIndexOf("/") + 1)),
    safeText(authority),
    algorithm,
    words.key[key],
  ]);
  io.out(`${words.heading(csrs.length, safeText(options.out))}\n\n`);
  io.out(`${formatTable([[...words.columns], ...rows], { minWidth: 0, padding: 2 })}\n`);
  const isKept = options.keepKey === true;
  if (!isKept) io.out(`${pending === null ? words.keysOnNodes : words.keys(safeText(pending))}\n`);
  const keep = isKept ? ["--keep-key"] : [];
  io.out(`${words.next(commandLine(["csr", "install", options.out, ...keep], nodeArguments(options)))}\n`);
}

/**
 * Returns the advice for certificates that a plan skipped because only an external CA can sign them.
 * Returns an empty list if no such certificate was skipped.
 */
export function externalCaAdvice(
  leftOut: readonly SkippedCertificate[],
  waiting: ReadonlySet<string>,
  { options, io }: { readonly options: RenewOptions; readonly io: Io },
): readonly string[] {
  const outside = leftOut.filter(({ code }) => code === "externally-managed");
  if (outside.length === 0) return [];
  const messages = cliMessages(io.lang);
  const targetArgs = nodeArguments(options);
  const signed = commandLine(["csr", "install", "DIR"], targetArgs);
  if (outside.every(({ decision }) => waiting.has(decision.slot))) return [messages.askedAlready(signed)];
  const choice = [
    ...(options.all === true ? ["--all"] : []),
    ...(options.within === undefined || options.within === defaultWithin ? [] : ["--within", options.within]),
  ];
  const lost = outside.flatMap(({ decision }) =>
    decision.reasons.flatMap((reason) => (reason.code === "externally-managed" ? reason.authority : [])),
  );
  // A cluster file lists nodes. Without one, the CA may be stored in the API, or this node may be a worker.
  const rotate = options.file === undefined ? [] : replaceLostKeys(lost, toolCommand(targetArgs));
  return [
    ...actionLines(rotate, io.lang),
    messages.askOutside(commandLine(["csr", "generate", "--out", "DIR", ...choice], targetArgs), signed),
  ];
}
