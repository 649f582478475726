// @ts-check
// Installs pinned conda-forge packages with micromamba. Downloads are kept in `.cache/`, an ignored directory of the checkout.
import { spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";

const cache = resolve(import.meta.dirname, "../.cache");
/** A network that drops packets must not block the caller for ever. */
const timeoutMs = 10 * 60_000;

/** @typedef {{ readonly name: string, readonly version: string }} CondaPackage */
/** @typedef {CondaPackage & { readonly sha256: string }} CondaBuild */

/** micromamba is missing, or could not install a package. */
export class CondaError extends Error {}

/**
 * Returns the directory with the package's programs. It exists only after a complete installation.
 * @param {CondaPackage} condaPackage
 */
export function condaBinDirectory({ name, version }) {
  return join(cache, "conda", `${name}-${version}`, "bin");
}

/**
 * Installs the package unless it is already there, and returns the directory with its programs. Throws if that fails.
 * The installation is renamed into place, so the package must be relocatable, as Go programs are.
 * @param {CondaPackage} condaPackage
 */
export function fetchCondaPackage(condaPackage) {
  const bin = condaBinDirectory(condaPackage);
  if (existsSync(bin)) return bin;
  mkdirSync(join(cache, "conda"), { recursive: true });
  const staging = mkdtempSync(join(cache, "conda", ".staging-"));
  try {
    createEnvironment(join(staging, "env"), [condaPackage]);
    renameSync(join(staging, "env"), resolve(bin, ".."));
  } catch (error) {
    // Another process may have installed the same package in the meantime.
    if (!existsSync(bin)) throw error;
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
  return bin;
}

/**
 * Installs exactly these builds for linux-64, without their dependencies, on a machine of any platform. Returns them, each with
 * the `directory` of its unpacked archive, which also contains the licenses.
 * @template {CondaBuild} T
 * @param {string} prefix
 * @param {readonly T[]} builds
 * @param {string} runtimePrefix The path that is written into the files in place of `prefix`.
 * @throws {CondaError}
 */
export function installCondaBuilds(prefix, builds, runtimePrefix) {
  createEnvironment(prefix, builds, {
    flags: ["--platform", "linux-64", "--no-deps", "--relocate-prefix", runtimePrefix],
    env: { CONDA_OVERRIDE_GLIBC: "2.17" },
  });
  /** @type {readonly { sha256: string, extracted_package_dir: string }[]} */
  const records = readdirSync(join(prefix, "conda-meta"))
    .filter((name) => name.endsWith(".json"))
    .map((name) => JSON.parse(readFileSync(join(prefix, "conda-meta", name), "utf8")));
  return builds.map((build) => {
    const record = records.find(({ sha256 }) => sha256 === build.sha256);
    if (record === undefined)
      throw new CondaError(`micromamba did not install the ${build.name} with SHA-256 ${build.sha256}`);
    return { ...build, directory: record.extracted_package_dir };
  });
}

/**
 * @param {string} prefix
 * @param {readonly (CondaPackage & { readonly sha256?: string })[]} packages
 * @param {{ readonly flags?: readonly string[], readonly env?: NodeJS.ProcessEnv }} options
 */
function createEnvironment(prefix, packages, { flags = [], env = {} } = {}) {
  const specs = packages.map(
    ({ name, version, sha256 }) => `${name}==${version}${sha256 === undefined ? "" : `[sha256=${sha256}]`}`,
  );
  const home = createPrivateHome();
  const args = ["create", "--yes", "--quiet", "--prefix", prefix, "--override-channels", "-c", "conda-forge"];
  const { error, status, signal, stderr } = spawnSync("micromamba", [...args, ...flags, ...specs], {
    encoding: "utf8",
    stdio: ["ignore", "ignore", "pipe"],
    timeout: timeoutMs,
    env: {
      ...process.env,
      ...env,
      MAMBA_ROOT_PREFIX: home,
      CONDA_PKGS_DIRS: join(home, "pkgs"),
      XDG_CACHE_HOME: join(home, "cache"),
      HOME: home,
    },
  });
  if (status === 0) return;
  const isMissing = error !== undefined && "code" in error && error.code === "ENOENT";
  const cause = isMissing
    ? "micromamba is not installed"
    : (error?.message ?? `micromamba exited with ${status ?? signal}\n${stderr.trim()}`);
  const names = packages.map(({ name, version }) => `${name}==${version}`).join(", ");
  throw new CondaError(`failed to fetch ${names} from conda-forge: ${cause}`);
}

/** micromamba always writes to `~/.conda`, so it gets a home in the checkout, with links to the user's mirror and proxy settings. */
function createPrivateHome() {
  const home = join(cache, "micromamba");
  mkdirSync(home, { recursive: true });
  for (const name of [".condarc", ".mambarc", ".netrc"]) {
    rmSync(join(home, name), { force: true });
    if (existsSync(join(homedir(), name))) symlinkSync(join(homedir(), name), join(home, name));
  }
  return home;
}
