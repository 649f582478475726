// The options of `check` and `verify` that narrow the check inside the cluster.
import type { InClusterRequest } from "../../app/snapshot/api/in-cluster.ts";
import type { Target } from "../../app/target/target.ts";
import { namespacePattern } from "../../core/config/config-values.ts";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { safeText } from "../../report/escape.ts";
import { flags } from "../../report/flags.ts";
import { messagesFor } from "../../report/messages.ts";
import type { Io } from "../terminal/io.ts";

export interface ScopeOptions {
  readonly namespace?: readonly string[];
  readonly selector?: string;
  /** False for `--no-probe`. */
  readonly probe?: boolean;
}

/**
 * Returns what to check inside the target's cluster. Each option replaces the corresponding key of a cluster file.
 * @throws AppError `usage`
 */
export function parseScope(
  { namespace = [], selector, probe }: ScopeOptions,
  target: Target,
  { lang, signal }: Io,
): Omit<InClusterRequest, "at"> {
  const file = target.kind === "kubeconfig" ? target.file : undefined;
  const invalid = namespace.find((name) => !namespacePattern.test(name));
  if (invalid !== undefined)
    throw new AppError("usage", {
      reason: foreignText(messagesFor(lang).inClusterCheck.invalidNamespace(safeText(invalid))),
    });
  const labels = selector ?? file?.scope?.selector ?? "";
  return {
    scope: {
      namespaces: namespace.length > 0 ? [...new Set(namespace)] : (file?.scope?.namespaces ?? []),
      selector: labels === "" ? null : labels,
    },
    probes: probe !== false,
    signal,
  };
}

/**
 * Rejects the options for a target whose API is not read.
 * @throws AppError `usage`
 */
export function refuseScope({ namespace = [], selector, probe }: ScopeOptions, { lang }: Io): void {
  const [flag] = [
    ...(namespace.length > 0 ? [flags.namespace] : []),
    ...(selector === undefined ? [] : [flags.selector]),
    ...(probe === false ? [flags.noProbe] : []),
  ];
  if (flag !== undefined)
    throw new AppError("usage", { reason: foreignText(messagesFor(lang).inClusterCheck.unusedFlag(flag)) });
}

/**
 * Returns the arguments that suggested commands repeat after a check inside the cluster. They include the scope, and never
 * `--no-probe`, which has another meaning for `renew`.
 */
export function withScopeArguments(
  targetArgs: readonly string[],
  { namespace = [], selector }: ScopeOptions,
): readonly string[] {
  return [
    ...targetArgs.filter((arg) => arg !== flags.noProbe),
    ...namespace.flatMap((name) => ["-n", name]),
    ...(selector === undefined ? [] : ["-l", selector]),
  ];
}
