// Runs scans in worker processes, plans as child processes of the daemon, and renewals as processes that outlive it.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { AppError, attempt, codedError } from "../../core/model/errors.ts";
import { decodeError, decodePlan } from "../../core/model/plan/decode-refusal.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import type { StoredError, StoredPlan } from "../../core/model/run/encode-records.ts";
import { clusterStateDirectory } from "../../core/model/run/state-paths.ts";
import { objectOrEmpty, tryParseJsonBytes } from "../../core/model/untrusted-json.ts";
import { parsePlan } from "../../core/plan/common/parse-plan.ts";
import { hasChanges } from "../../core/plan/common/steps.ts";
import { toOperationArguments } from "../../report/commands/operation-arguments.ts";
import { serveMessages } from "../../report/text/checks/cluster-status-text.ts";
import { renderFinding } from "../../report/text/checks/finding-text.ts";
import { renderPlan } from "../../report/text/plans/plan-text.ts";
import type { ClusterFile } from "../model/cluster-file.ts";
import { type LocalizedText, localize, localizeError } from "../model/localized-text.ts";
import { summarizePlan } from "../model/plan-summary.ts";
import { toFindingContext } from "../model/scan-result.ts";
import { toPlanArguments } from "../policy/renewal.ts";
import { withWriteErrors } from "../store/state-file.ts";
import { type ProcessResult, runTool, type Tool } from "./child-process.ts";
import type { Commands, PlanOutcome, ScanOutcome, Journal, ProposalOutcome } from "./commands.ts";
import { createRunProcesses } from "./run-processes.ts";
import { parseScanDocument, type ScanDocument } from "./scan-document.ts";
import { createWorkerPool } from "./worker-pool.ts";

/* oxlint-disable typescript/no-unsafe-type-assertion -- The child process is this program, whose JSON output is tested. */

export interface RealCommandsOptions {
  readonly tool: Tool;
  /** Holds the output of runs, and plans while they are being created. */
  readonly stateDirectory: string;
}

const scanTimeoutMs = 5 * 60_000;
const planTimeoutMs = 10 * 60_000;
const maxBytes = 64 * 1024 * 1024;
/** The exit codes of a scan that has a result: no problems, or findings. */
const scanExitCodes: ReadonlySet<number | null> = new Set([0, 3]);
const refusedExitCode = 4;

export function realCommands({ tool, stateDirectory }: RealCommandsOptions): Commands {
  const drafts = join(stateDirectory, "drafts");
  rmSync(drafts, { recursive: true, force: true });
  mkdirSync(drafts, { recursive: true, mode: 0o700 });
  const workers = createWorkerPool(tool);
  return {
    close: workers.close,
    scan: async (cluster, signal) => {
      const args = [
        ...(cluster.isLive ? ["verify", "--read-only"] : ["check"]),
        "-f",
        cluster.path,
        "-o",
        "json",
      ];
      return toScanOutcome(await workers.run(args, { signal, deadlineMs: scanTimeoutMs, maxBytes }), cluster);
    },
    plan: async ({ path }, request, signal) => {
      const directory = withWriteErrors(drafts, () => mkdtempSync(join(drafts, "plan-")));
      const draft = join(directory, "plan.json");
      const args = ["plan", "-f", path, "-o", "json", ...toPlanArguments(request), "--out", draft];
      const run = (more: readonly string[]): Promise<ProcessResult> =>
        runTool(tool, [...args, ...more], { signal, deadlineMs: planTimeoutMs, maxBytes });
      try {
        const first = await run([]);
        // The approval of such a plan has to allow the outage explicitly.
        return toPlanOutcome(isOnlyOutageRefused(first) ? await run(["--accept-outage"]) : first, {
          draft,
          path,
        });
      } finally {
        rmSync(directory, { recursive: true, force: true });
      }
    },
    propose: async ({ path }, request, signal) => {
      const args = ["serve-operation", JSON.stringify(request), "-f", path];
      const result = await runTool(tool, args, { signal, deadlineMs: planTimeoutMs, maxBytes });
      if (result.code === 0) return JSON.parse(result.out) as ProposalOutcome;
      const command = [...toOperationArguments(request), "-f", path].join(" ");
      return {
        refused:
          findReportedError(result) ?? new AppError("tool-failed", { command, said: crashOutput(result) }),
      };
    },
    listJournals: async ({ path }, signal) => {
      const args = ["runs", "list", "--with-copies", "-f", path, "-o", "json"];
      const { code, out } = await runTool(tool, args, { signal, deadlineMs: scanTimeoutMs, maxBytes });
      return code === 0 ? (JSON.parse(out) as readonly Journal[]) : null;
    },
    renderPlan: (document, path, lang) => {
      const plan = tryParsePlan(document);
      return plan instanceof AppError
        ? null
        : renderPlan(plan, {
            lang,
            color: false,
            targetArgs: ["-f", path],
            nodeDirectory: clusterStateDirectory(plan.cluster),
          });
    },
    ...createRunProcesses({ tool, directory: join(stateDirectory, "runs") }),
  };
}

function toScanOutcome(result: ProcessResult, { targetArgs, path }: ClusterFile): ScanOutcome {
  if (!scanExitCodes.has(result.code)) return { failure: describeScanFailure(result, path) };
  const document = JSON.parse(result.out) as ScanDocument;
  const scan = parseScanDocument(document);
  // A failed scan keeps the last known certificates, so that their alerts do not resolve.
  const unreachable = document.inCluster?.connection?.failure
    ? scan.inCluster?.findings[0]
    : scan.findings.find(({ code }) => code === "node-unreachable");
  if (scan.certificates.length > 0 || unreachable === undefined) return { scan };
  return {
    failure: localize(
      (lang) => renderFinding(unreachable, toFindingContext(scan, targetArgs), lang).sentence,
    ),
  };
}

function describeScanFailure(result: ProcessResult, path: string): LocalizedText {
  const error = result.stoppedBy === null ? findReportedError(result) : null;
  if (error !== null) return localizeError(error, path);
  return localize((lang) => {
    const { scanFailures: messages } = serveMessages(lang);
    if (result.stoppedBy === "timeout") return messages.timeout(scanTimeoutMs / 60_000);
    return result.stoppedBy === "output-limit" ? messages.outputLimit : crashOutput(result);
  });
}

/** Returns the error that the command wrote to stderr as data, or null if it crashed without one. */
function findReportedError({ err }: ProcessResult): AppError | null {
  const lines = err.split("\n").map((line) => tryParseJsonBytes(Buffer.from(line)));
  const stored = lines.findLast((line) => objectOrEmpty(line)["type"] === "error");
  return stored === undefined ? null : decodeError(stored as StoredError);
}

function crashOutput({ err }: ProcessResult): string {
  return err.trim().slice(0, 500);
}

function listRefusals({ code, out }: ProcessResult): Plan["refusals"] {
  const hasPlan = code === refusedExitCode && out.trimStart().startsWith("{");
  return hasPlan ? decodePlan(JSON.parse(out) as StoredPlan).refusals : [];
}

function isOnlyOutageRefused(result: ProcessResult): boolean {
  const refusals = listRefusals(result);
  return refusals.length > 0 && refusals.every(({ code }) => code === "outage-not-accepted");
}

function toPlanOutcome(result: ProcessResult, { draft, path }: { draft: string; path: string }): PlanOutcome {
  const refusals = listRefusals(result);
  if (refusals.length > 0) return { refused: new AppError("refused", { refusals }) };
  if (result.code !== 0) {
    const error = findReportedError(result);
    const cause = error === null ? { said: crashOutput(result) } : { said: "", error: codedError(error) };
    return { refused: new AppError("tool-failed", { command: `plan -f ${path}`, ...cause }) };
  }
  if (!existsSync(draft)) return { nothing: true };
  const document = readFileSync(draft, "utf8");
  const plan = tryParsePlan(document);
  if (plan instanceof AppError) return { refused: plan };
  return hasChanges(plan) ? { summary: summarizePlan(plan), document } : { nothing: true };
}

function tryParsePlan(document: string): Plan | AppError {
  return attempt(() => parsePlan("plan.json", Buffer.from(document)));
}
