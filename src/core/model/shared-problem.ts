// Recognizes SSH failures that several nodes have in common, so that each is reported once.
import type { CodedError } from "./errors.ts";

export interface ProblemGroup<T> {
  readonly items: readonly [T, ...T[]];
  /** The error of the first item. If there are several, its `host` names all of them. */
  readonly error: CodedError;
}

/** Groups the items whose errors have the same cause, in order of first appearance. */
export function groupByProblem<T>(
  items: readonly T[],
  getError: (item: T) => CodedError,
): readonly ProblemGroup<T>[] {
  const groups = new Map<string | number, ProblemGroup<T>>();
  for (const [index, item] of items.entries()) {
    const error = getError(item);
    const key = identifyProblem(error) ?? index;
    const group = groups.get(key);
    groups.set(
      key,
      group
        ? { items: [...group.items, item], error: mergeErrors(group.error, error) }
        : { items: [item], error },
    );
  }
  return [...groups.values()];
}

/** Returns a text that is equal for errors with the same cause, or null for an error that is specific to its node. */
export function identifyProblem({ code, params }: CodedError): string | null {
  if (code === "ssh-missing" || code === "host-key-unknown") return code;
  if (code === "login-refused") return `${code} ${params.methods.join(",")}`;
  if (code === "host-unfit") return `${code} ${params.missing.join(",")}`;
  if (code !== "host-unreachable" && code !== "sudo-refused") return null;
  // For these reasons, only the detail names the cause.
  const isVague = ["closed", "configuration", "failed"].includes(params.reason);
  return `${code} ${params.reason} ${isVague ? String(params.detail) : ""}`;
}

/** Adds the host of `next` to an error with the same cause. The result is only for display. */
export function mergeErrors(first: CodedError, next: CodedError): CodedError {
  if (!("host" in first.params && "host" in next.params)) return first;
  const host = `${first.params.host}, ${next.params.host}`;
  if (first.code !== "host-key-unknown" || next.code !== "host-key-unknown")
    return { code: first.code, params: { ...first.params, host } } as CodedError;
  const keys = [...(first.params.keys ?? [first.params]), next.params];
  return { code: first.code, params: { ...first.params, host, keys } };
}
