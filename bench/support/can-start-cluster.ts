// Checks the prerequisites of a real cluster.
import { addFetchedProgramsToPath, locateProgram } from "../../scripts/programs.mjs";

export function canStartCluster(): boolean {
  addFetchedProgramsToPath();
  return (
    process.geteuid?.() === 0 && (Boolean(process.env["HA_DIR"]) || locateProgram("kubernetes") !== null)
  );
}
