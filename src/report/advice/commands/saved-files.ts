// Commands for files that a command has saved.
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";

export interface ScriptCommands {
  readonly check: string;
  /** The arguments of the second call. */
  readonly apply: string;
}

/**
 * Returns the commands that run a renewal script on its node. A script that was planned from a copy would otherwise work below
 * the copy's root.
 */
export function scriptCommands(path: string, isOfCopy: boolean): ScriptCommands {
  const root = isOfCopy ? ` ${flags.root} /` : "";
  return { check: `sh ${shellQuote(path)} check${root}`, apply: `apply${root}` };
}

export function extractBundle(path: string): string {
  return `tar -xzf ${shellQuote(path)}`;
}
