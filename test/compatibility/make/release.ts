// Runs the executable of a release while its fixture is written.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";

export interface Release {
  /** `bin/perennial` of its checkout. */
  readonly executable: string;
  /** The root of the fixture. */
  readonly directory: string;
}

export interface RunOptions {
  /** Relative to the fixture. */
  readonly cwd?: string;
  /** The process must be killed at this failpoint. Without one it must succeed. */
  readonly killAt?: string | undefined;
}

/** Certificates that stay valid for the lifetime of the fixture. */
export const longLived = ["--validity", "90y", "--key-algorithm", "ECDSA-P256"];

const yearSeconds = 365 * 86_400;

/** The options for a lab whose certificates stay valid for the lifetime of the fixture. */
export const longLivedLab = {
  keySpec: "ECDSA-P256",
  issuedAt: Date.UTC(2025, 0, 1),
  validitySeconds: 90 * yearSeconds,
  caValiditySeconds: 100 * yearSeconds,
};

/** Gives renewed certificates a long lifetime in commands that have no `--validity`. */
export const longLivedKubeadmConfig = `apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\ncertificateValidityPeriod: ${90 * 365 * 24}h\n`;

export const environment = { PATH: process.env["PATH"], LANG: "C" };

export async function run(
  release: Release,
  args: readonly string[],
  { cwd = "", killAt }: RunOptions = {},
): Promise<string> {
  const child = spawn(release.executable, args, {
    cwd: join(release.directory, cwd),
    env: { ...environment, PERENNIAL_FAILPOINT: killAt },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const [out, err] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "exit")]);
  if (killAt === undefined ? child.exitCode === 0 : child.signalCode === "SIGKILL") return out;
  throw new Error(`${args.join(" ")}: exit ${child.exitCode}\n${out}${err}`);
}

export function copy({ directory }: Release, from: string, to: string): void {
  cpSync(join(directory, from), join(directory, to), {
    recursive: true,
    preserveTimestamps: true,
    verbatimSymlinks: true,
  });
}

/** Writes text as it is, and anything else as JSON. */
export function write({ directory }: Release, path: string, content: unknown): void {
  mkdirSync(dirname(join(directory, path)), { recursive: true });
  writeFileSync(
    join(directory, path),
    typeof content === "string" ? content : `${JSON.stringify(content, null, 1)}\n`,
    { mode: 0o600 },
  );
}
