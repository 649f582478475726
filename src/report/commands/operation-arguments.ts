// Builds the command line that does the same as a requested operation.
import {
  operationOptionNames,
  type OperationRequest,
  operationTraits,
} from "../../core/model/plan/operation-request.ts";
import { flags } from "../flags.ts";

/** Returns the unquoted arguments, without those that select the cluster. */
export function toOperationArguments(request: OperationRequest): readonly string[] {
  const options = operationOptionNames.flatMap((name) => {
    const value = request[name] ?? false;
    if (typeof value === "boolean") return value ? [flags[name]] : [];
    return value.flatMap((one) => [flags[name], one]);
  });
  return [...operationTraits[request.operation].command, ...request.names, ...options];
}
