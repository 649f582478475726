// The state that all API clients of one command share, so that a pipe is read once and the operator logs in once.
import type { KubeconfigWarning } from "../../../core/model/faults.ts";
import type { Login } from "./login.ts";

/** The person or script that started the command. */
export interface Operator {
  /** True if standard input and standard error are a terminal. */
  isInteractive(): boolean;
  /** Ends a running credential plugin. */
  signal(): AbortSignal;
  /** Shows text from the standard error of a credential plugin. */
  relay(text: string): void;
  /** Leaves the terminal to a credential plugin, until the returned function is called. */
  lendTerminal(program: string, timeoutMs: number): () => void;
  warn(warning: KubeconfigWarning): void;
}

export interface KubeSession {
  /** Null if the command is unattended, as in the daemon. */
  readonly operator: Operator | null;
  /** The kubeconfigs that cannot be read twice, by absolute path. */
  readonly pipes: Map<string, Promise<Buffer>>;
  readonly logins: Map<string, Login>;
}

export function createKubeSession(operator: Operator | null): KubeSession {
  return { operator, pipes: new Map(), logins: new Map() };
}
