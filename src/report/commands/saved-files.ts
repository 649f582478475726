// Builds the commands that use a generated renewal script or a support bundle.
import { flags } from "../flags.ts";
import { shellQuote } from "../shell.ts";
import { asRoot } from "../sudo.ts";

export interface ScriptCommands {
  readonly check: string;
  /** The script's arguments for applying the renewal after `check` has passed. */
  readonly apply: string;
}

/**
 * Returns the commands that run a renewal script on its node. If the script was generated from a copy of the node's files
 * (`isOfCopy`), the commands pass `--root /`, so that the script changes the node's files and not the copy.
 */
export function scriptCommands(path: string, isOfCopy: boolean): ScriptCommands {
  const root = isOfCopy ? ` ${flags.root} /` : "";
  return { check: asRoot(`sh ${shellQuote(path)} check${root}`), apply: `apply${root}` };
}

export function extractBundle(path: string): string {
  return `tar -xzf ${shellQuote(path)}`;
}
