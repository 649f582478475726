// A saved plan, read back. Its digest is what protects it: the shape is checked far enough to compute one.
import { decodePlan } from "../model/decode-refusal.ts";
import type { StoredPlan } from "../model/encode-records.ts";
import { type Reason, makeReason } from "../model/reason.ts";
import { AppError } from "../model/errors.ts";
import type { Plan } from "../model/plan.ts";
import { isObject } from "../model/foreign-json.ts";
import { isIntact } from "./digest.ts";
import { textOf } from "../policy/text-form.ts";

const limitBytes = 4 * 1024 * 1024;
const lists = ["decisions", "notices", "refusals", "guards", "phases"] as const;
const texts = ["format", "toolVersion", "cluster", "root", "createdAt", "digest"] as const;

/** Throws `plan-invalid`: not JSON, not a plan, of another format, or changed since it was made. */
export function parsePlan(path: string, bytes: Uint8Array): Plan {
  const fail = (reason: Reason): never => {
    throw new AppError("plan-invalid", { path, reason });
  };
  if (bytes.length > limitBytes) fail(makeReason("larger than {} bytes", limitBytes));
  const data = parseJson(bytes);
  if (!isObject(data)) return fail("not a JSON object");
  if (data["format"] !== "perennial/plan/v1") fail("its format is not perennial/plan/v1");
  const [lacking] = [
    ...texts.filter((name) => typeof data[name] !== "string"),
    ...lists.filter((name) => !Array.isArray(data[name])),
    ...["profile", "request"].filter((name) => !isObject(data[name])),
  ];
  if (lacking !== undefined) fail(makeReason("{} is missing", lacking));
  const plan = data as unknown as StoredPlan;
  return isIntact(plan) ? decodePlan(plan) : fail("the digest is not that of the content");
}

function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse((textOf(bytes) ?? "").replace(/^\ufeff/, ""));
  } catch {
    return null;
  }
}
