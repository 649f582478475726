// The advice after a failed run. A run that was rolled back or abandoned cannot be resumed or closed.
import { expect, it } from "vitest";
import { reportRun } from "../../src/cli/operation/run-output.ts";
import { AppError, type ErrorCode } from "../../src/core/model/errors.ts";
import { encodeError } from "../../src/core/model/run/encode-records.ts";
import { parseRunOutput } from "../../src/daemon/commands/run-output.ts";
import { renderEndedError } from "../../src/report/text/error-text.ts";
import { samplePlan } from "./plan-samples.ts";
import { errorSamples } from "./samples.ts";

const samples = errorSamples("x");
const error = new AppError("step-failed", samples["step-failed"]);

function printResult(result: object): string {
  let printed = "";
  const io = { lang: "en", err: (text: string) => void (printed += text) };
  const options = { output: "text", root: "/", set: [] };
  reportRun(result as never, { plan: samplePlan(), options, io: io as never });
  return printed;
}

it("ends the output of an unfinished run with the command that continues it, whatever the error", () => {
  for (const [code, params] of Object.entries(samples)) {
    const cause = new AppError(code as ErrorCode, params);
    for (const failure of [cause, new AppError("node-failed", samples["node-failed"], { cause })]) {
      const printed = printResult({
        run: "r",
        outcome: "interrupted",
        error: failure,
        rollbackError: error,
        leftAlone: ["file:m1:/a"],
      });
      expect(printed, code).toMatch(
        failure.code === "run-lacks-quorum"
          ? /runs close .*: perennial renew\n$/
          : /: perennial (?:resume|runs close .*)\n$/,
      );
    }
  }
});

it("names the node on which to read the log of a process that failed to restart", () => {
  const failure = { ...samples["bounce-failed"], node: "m2" };
  for (const one of [
    new AppError("bounce-failed", failure),
    new AppError("rebounce-failed", { failures: [failure] }),
  ])
    expect(renderEndedError(one, "en").actions[0]).toMatchObject({
      code: "read-log",
      runOn: { place: "node", node: "m2" },
    });
});

it.each(["en", "zh"] as const)(
  "names the node in the error of a failed restart or verification (%s)",
  (lang) => {
    const failure = { ...samples["bounce-failed"], node: "m2" };
    for (const one of [
      new AppError("bounce-failed", failure),
      new AppError("rebounce-failed", { failures: [failure] }),
      new AppError("live-proof-failed", failure),
    ])
      expect(renderEndedError(one, lang).error).toContain("m2");
  },
);

it("advises diagnose on the failed node, because it reads only local logs", () => {
  const failure = new AppError("bounce-failed", { ...samples["bounce-failed"], node: "m2" });
  expect(renderEndedError(failure, "en", ["-f", "cluster.yaml"]).actions[1]).toMatchObject({
    command: "perennial diagnose",
    runOn: { node: "m2" },
  });
});

it("suggests a command for an unfinished run only if the error is about another run or a lost node", () => {
  const codes = Object.entries(samples).flatMap(([code, params]) => {
    const { actions } = renderEndedError(new AppError(code as ErrorCode, params), "en");
    return actions.some(({ command = "" }) => /^perennial (resume|runs close)/.test(command)) ? code : [];
  });
  expect(codes.toSorted()).toEqual(["host-lost", "locked", "run-unfinished", "run-unfinished-elsewhere"]);
});

it.each([
  ["rolled-back", false],
  ["abandoned", false],
  ["interrupted", true],
] as const)("a node renewal with the outcome %s suggests resume: %s", (outcome, isSuggested) => {
  const result = { run: "r", outcome, error, leftAlone: [] };
  const printed = printResult(result);
  const line = JSON.stringify({ ...result, type: "result", error: encodeError(error) });
  const inDaemon = JSON.stringify(parseRunOutput(line, []));
  expect([printed, inDaemon].map((text) => text.includes("perennial resume"))).toEqual([
    isSuggested,
    isSuggested,
  ]);
});
