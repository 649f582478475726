// Builds a reason for any code, with a recognizable value in each parameter.
import type { ReasonCode } from "../../src/core/model/reason-codes.ts";
import { CodedReason, type ReasonParam, foreignText } from "../../src/core/model/reason.ts";
import { placeholder, releasedSentences } from "../../src/core/model/released-reasons.ts";
import { reasons } from "../../src/report/catalog/reasons/en.ts";

// oxlint-disable-next-line typescript/no-unsafe-type-assertion
export const reasonCodes = Object.keys(reasons) as readonly ReasonCode[];

/** The parameters that the English wording reads have the values 7001, 7002 and so on, in the types of the released sentence. */
export function sampleReason(code: ReasonCode): CodedReason {
  const types = new Map(
    [...releasedSentences[code].matchAll(placeholder)].map(([, name, type]) => [name, type]),
  );
  const params = listParamNames(code).map((name, index): [string, ReasonParam] => {
    const value = 7001 + index;
    if (types.get(name) === "number") return [name, value];
    return [name, types.get(name) === "reason" ? foreignText(String(value)) : String(value)];
  });
  return new CodedReason(code, Object.fromEntries(params));
}

function listParamNames(code: ReasonCode): readonly string[] {
  const wording = reasons[code];
  const names = new Set<string>();
  const recorder = new Proxy({}, { get: (_, name) => void names.add(String(name)) });
  if (typeof wording !== "string") Reflect.apply(wording, null, [recorder]);
  return [...names];
}
