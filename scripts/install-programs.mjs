// @ts-check
// Provides the missing programs of programs.mjs: from conda-forge into the checkout, and with CI=true from Debian too.
import { existsSync } from "node:fs";
import { condaBinDirectory, fetchCondaPackage } from "./conda.mjs";
import { unpackDebianPackage } from "./debian.mjs";
import { addFetchedProgramsToPath, findProgram, locateProgram, programNames, programs } from "./programs.mjs";
import { run } from "./run.mjs";

/** @typedef {import("./programs.mjs").ProgramName} ProgramName */

/** @type {Readonly<Record<ProgramName, import("./programs.mjs").Program>>} */
const table = programs;

/**
 * Provides everything that the tests use. Only CI changes the system, and only CI stops when a program cannot be installed.
 * @param {{ readonly isCi: boolean }} options
 */
export function installPrograms({ isCi }) {
  if (isCi) {
    installDebianPackages(programNames);
    for (const each of programNames.filter(isMissing).flatMap((name) => table[name].unpacked ?? []))
      unpackDebianPackage(each);
  }
  const isComplete = fetchPrograms(programNames);
  if (isCi && !isComplete) {
    console.error("error: CI=true requires the programs from conda-forge");
    console.error("hint: install micromamba, and check that it can reach conda-forge");
    process.exit(1);
  }
}

/**
 * Fetches the named programs that are missing and have a conda-forge package, and adds them to the PATH of this process.
 * Prints a warning and returns false if that fails.
 * @param {readonly ProgramName[]} names
 */
export function fetchPrograms(names) {
  addFetchedProgramsToPath();
  const packages = new Set(names.filter(isMissing).flatMap((name) => table[name].conda ?? []));
  if (packages.size > 0 && findProgram("micromamba") === null) {
    const list = [...packages].map(({ name }) => name).join(", ");
    console.error(`warning: micromamba is not installed, so these packages are not fetched: ${list}`);
    return false;
  }
  try {
    // The first failure ends the loop: without a network, every further attempt would wait for its own timeout.
    for (const each of packages) {
      console.log(`Fetching ${each.name} ${each.version} from conda-forge into .cache/`);
      fetchCondaPackage(each);
    }
    return true;
  } catch (error) {
    console.error(`warning: ${error instanceof Error ? error.message : String(error)}`);
    return false;
  } finally {
    addFetchedProgramsToPath();
  }
}

/**
 * Installs the Debian packages of the named programs that are missing. Exits if that fails.
 * @param {readonly ProgramName[]} names
 */
export function installDebianPackages(names) {
  const packages = new Set(names.filter(isMissing).flatMap((name) => table[name].debian ?? []));
  if (packages.size === 0) return;
  const options = { env: { ...process.env, DEBIAN_FRONTEND: "noninteractive" } };
  const patient = ["-o", "Acquire::Retries=3", "-o", "DPkg::Lock::Timeout=300"];
  run("apt-get", [...patient, "update", "-qq"], options);
  run("apt-get", [...patient, "install", "-y", "-qq", "--no-install-recommends", ...packages], options);
}

/** @param {ProgramName} name */
function isMissing(name) {
  const { conda, isPinned } = table[name];
  return isPinned && conda ? !existsSync(condaBinDirectory(conda)) : locateProgram(name) === null;
}
