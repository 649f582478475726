// `perennial verify`.
import { type VerifyResult, verifyTarget } from "../../../app/queries/verify/verify.ts";
import { toolVersion } from "../../../app/version.ts";
import { renderVerify, verifyToJson } from "../../../report/text/checks/verify-text.ts";
import { exitCodeOfFindings } from "../../exit-codes.ts";
import { parseDuration } from "../../options/durations.ts";
import {
  parseScope,
  refuseScope,
  type ScopeOptions,
  withScopeArguments,
} from "../../options/in-cluster-options.ts";
import type { NodeOptions } from "../../options/options.ts";
import { eachTarget, printOutcomes, loadKubeconfigText } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { whileReading } from "../../terminal/status-line.ts";

export interface VerifyOptions extends NodeOptions, ScopeOptions {
  readonly within: string;
  readonly readOnly?: boolean;
  readonly output: string;
}

/**
 * Runs `verify`. Returns exit code 3 if any finding is a warning or critical. Clusters are verified one at a time, because the
 * verification writes to the API.
 */
export async function runVerify(options: VerifyOptions, io: Io): Promise<number> {
  const at = io.now();
  const request = {
    at,
    withinMs: parseDuration(options.within) * 1000,
    isReadOnly: options.readOnly === true,
    signal: io.signal,
  };
  const found = await eachTarget(options, io, async (target) => {
    if (target.kind === "hosted") refuseScope({ ...options, probe: true }, io);
    const inCluster = parseScope(options, target, io);
    const answer = await whileReading(io, () => verifyTarget(target, { ...request, inCluster }));
    return { answer, exitCode: exitCodeOfFindings(answer.check.worst) };
  });
  const text = { lang: io.lang, wide: options.output === "wide", color: io.hasColor };
  const width = io.width === null ? {} : { width: io.width };
  const kubeconfigText = await loadKubeconfigText(found, ({ check }) => check);
  const forms = {
    output: options.output,
    kind: "CertificateExpirationInfoList",
    at,
    data: (result: VerifyResult, targetArgs: readonly string[], exitCode: number) =>
      verifyToJson(result, {
        version: toolVersion,
        exitCode,
        targetArgs: withScopeArguments(targetArgs, options),
      }),
    text: (result: VerifyResult, targetArgs: readonly string[]) => {
      const own = { ...text, ...width, targetArgs: withScopeArguments(targetArgs, options) };
      return (
        kubeconfigText(result.check)?.renderKubeconfigCheck(result.check, own) ?? renderVerify(result, own)
      );
    },
  };
  return printOutcomes(found, forms, io);
}
