// `perennial copies NAME|FILE|SHA256...`.
import { findCopies } from "../../../app/queries/copies.ts";
import type { CopiesResult } from "../../../core/model/pki/copies.ts";
import { copiesToJson, renderCopies } from "../../../report/text/checks/copies-text.ts";
import { exitCodes } from "../../exit-codes.ts";
import type { NodeOptions } from "../../options/options.ts";
import { eachTarget, printOutcomes } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { whileReading } from "../../terminal/status-line.ts";

export interface CopiesOptions extends NodeOptions {
  readonly output: string;
}

/**
 * Runs `copies`. Returns exit code 3 if a node or a resource could not be searched.
 * If the API server of the nodes' cluster is unavailable, the outage is reported but does not affect the exit code.
 */
export async function runCopies(names: readonly string[], options: CopiesOptions, io: Io): Promise<number> {
  const { kubeconfig = null, context = null, output } = options;
  const at = io.now();
  const cluster = kubeconfig === null && context === null ? null : { kubeconfig, context };
  // Do not require `--kubeconfig` to match the nodes, because the operator may be searching another cluster for copies.
  const found = await eachTarget({ ...options, ignoresKubeconfig: true }, io, async (target) => {
    const answer = await whileReading(io, () => findCopies(target, { names, at, cluster }));
    return { answer, exitCode: answer.unread.length > 0 ? exitCodes.attention : exitCodes.ok };
  });
  const forms = {
    output,
    kind: "CopiesList",
    at,
    data: (result: CopiesResult) => copiesToJson(result),
    text: (result: CopiesResult) => renderCopies(result, io.lang),
  };
  return printOutcomes(found, forms, io);
}
