// Stores the name and the language with which the operator called this program, so that suggested commands repeat them.
import type { Language } from "./language.ts";
import { isUnderSudo } from "./sudo.ts";

export const defaultProgramName = "perennial";

let name = defaultProgramName;
let language: Language | null = null;

/**
 * Sets the program name that suggested commands use. `called` must already be quoted for the shell.
 * The program calls this once at startup.
 */
export function setProgramName(called: string): void {
  name = called;
}

export function programName(): string {
  return isUnderSudo() ? `sudo ${name}` : name;
}

/** Makes suggested commands end with `--lang`. The program calls this at most once, at startup. */
export function repeatLanguage(chosen: Language): void {
  language = chosen;
}

export function languageArguments(): readonly string[] {
  return language === null ? [] : ["--lang", language];
}
