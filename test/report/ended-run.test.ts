// A run that was rolled back or abandoned cannot be resumed or closed, so its advice must not suggest that.
import { expect, it } from "vitest";
import { reportRun } from "../../src/cli/run-output.ts";
import { encodeError } from "../../src/core/model/encode-records.ts";
import { AppError, type ErrorCode } from "../../src/core/model/errors.ts";
import { parseRunOutput } from "../../src/daemon/commands/run-output.ts";
import { renderEndedError } from "../../src/report/error-text.ts";
import { samplePlan } from "./plan-samples.ts";
import { errorSamples } from "./samples.ts";

const samples = errorSamples("x");
const error = new AppError("step-failed", samples["step-failed"]);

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
  let printed = "";
  const io = { lang: "en", err: (text: string) => void (printed += text) };
  const options = { output: "text", root: "/", set: [] };
  reportRun(result as never, { plan: samplePlan(), options, io: io as never });
  const line = JSON.stringify({ ...result, type: "result", error: encodeError(error) });
  const inDaemon = JSON.stringify(parseRunOutput(line, []));
  expect([printed, inDaemon].map((text) => text.includes("perennial resume"))).toEqual([
    isSuggested,
    isSuggested,
  ]);
});
