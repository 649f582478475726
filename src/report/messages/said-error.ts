// Formats an error's message for use inside another message.
import type { ErrorCode, ErrorParams } from "../../core/model/errors.ts";
import type { Worded } from "../display-data.ts";
import type { ErrorMessages } from "./types.ts";

interface Coded<C extends ErrorCode> {
  readonly code: C;
  readonly params: Worded<ErrorParams[C]>;
}

export function saidError<C extends ErrorCode>({ code, params }: Coded<C>, errors: ErrorMessages): string {
  return errors[code](params);
}
