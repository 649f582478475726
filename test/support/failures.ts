// Helpers that return the failure of a promise as a comparable value.
import { isAppError } from "../../src/core/model/errors.ts";

/** Returns the code of the AppError that a promise rejects with, or "none" if it resolves. Rethrows other errors. */
export async function codeOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise;
    return "none";
  } catch (error) {
    if (isAppError(error)) return error.code;
    throw error;
  }
}

/** Returns the code and parameters of the AppError that a promise rejects with. */
export async function failureOf(promise: Promise<unknown>): Promise<Readonly<Record<string, unknown>>> {
  try {
    await promise;
  } catch (error) {
    if (isAppError(error)) return { code: error.code, ...error.params };
    throw error;
  }
  throw new Error("it did not fail");
}
