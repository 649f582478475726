// The name by which the operator called this program, so that advised commands work as they are printed.
export const defaultProgramName = "perennial";

let name = defaultProgramName;

/** Sets the program name, which must be quoted for the shell. The entry point calls this once. */
export function setProgramName(called: string): void {
  name = called;
}

export function programName(): string {
  return name;
}
