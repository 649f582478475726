// Parses a saved plan. The digest protects its integrity, so the structure is validated only enough to compute the digest.
import { decodeTextFile } from "../../formats/text-form.ts";
import { AppError } from "../../model/errors.ts";
import { decodePlan } from "../../model/plan/decode-refusal.ts";
import type { Plan } from "../../model/plan/plan.ts";
import { type Reason, makeReason } from "../../model/reason.ts";
import type { StoredPlan } from "../../model/run/encode-records.ts";
import { isObject } from "../../model/untrusted-json.ts";
import { findRepairDefect } from "../repair/validate-repair.ts";
import { isIntact } from "./digest.ts";

const limitBytes = 4 * 1024 * 1024;
const lists = ["decisions", "notices", "refusals", "guards", "phases"] as const;
const texts = ["format", "toolVersion", "cluster", "root", "createdAt", "digest"] as const;

/**
 * Parses a plan file and verifies its digest.
 * @throws AppError `plan-invalid` if it is not JSON, is not a plan, has another format, or was modified
 */
export function parsePlan(path: string, bytes: Uint8Array): Plan {
  const fail = (reason: Reason): never => {
    throw new AppError("plan-invalid", { path, reason });
  };
  if (bytes.length > limitBytes) fail(makeReason("size-limit-exceeded", { bytes: limitBytes }));
  const data = parseJson(bytes);
  if (!isObject(data)) return fail(makeReason("not-json-object"));
  if (data["format"] !== "perennial/plan/v1") fail(makeReason("plan-format-unsupported"));
  const [lacking] = [
    ...texts.filter((name) => typeof data[name] !== "string"),
    ...lists.filter((name) => !Array.isArray(data[name])),
    ...["profile", "request"].filter((name) => !isObject(data[name])),
  ];
  if (lacking !== undefined) fail(makeReason("field-missing", { field: lacking }));
  const plan = data as unknown as StoredPlan;
  if (!isIntact(plan)) fail(makeReason("digest-mismatch"));
  if (plan.rotation !== undefined) fail(makeReason("plan-is-rotation-stage"));
  const defect = findRepairDefect(plan);
  return defect === null
    ? decodePlan(plan)
    : fail(makeReason("with-subject", { subject: defect.path, cause: defect.reason }));
}

function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse((decodeTextFile(bytes) ?? "").replace(/^\ufeff/, ""));
  } catch {
    return null;
  }
}
