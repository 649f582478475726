// Measures the file stages of a rotation on many SSH hosts. Requires root, sshd and unshare.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { makeAuthorities, makeControlPlane, makeWorker } from "../../src/lab/control-plane.ts";
import { workerPath } from "../support/commands.ts";
import { measureProcess, type Usage } from "../support/measure-process.ts";
import { canStartSshd, startSshd, writeClusterFile } from "../support/multi-host-sshd.ts";
import { withTemporaryDirectory } from "../support/temporary-directory.ts";
import { countsFor } from "../support/timing.ts";

export interface RotateHostsResult extends Usage {
  readonly count: number;
}

const controlPlaneCount = 3;

export async function measureRotateHosts(): Promise<readonly RotateHostsResult[] | null> {
  if (!canStartSshd()) return null;
  const results = [];
  for (const count of countsFor("ROTATE_HOSTS", [20, 200]))
    results.push(await withTemporaryDirectory((base) => timeRotation(base, count)));
  return results;
}

async function timeRotation(base: string, count: number): Promise<RotateHostsResult> {
  await createHostFiles(base, count);
  const file = writeClusterFile(base, count, controlPlaneCount);
  const server = await startSshd(base, count);
  const args = [workerPath("rotate-files"), file, join(base, "state"), "close"];
  const { usage } = await measureProcess(process.execPath, args).finally(() => server.kill());
  return { count, ...usage };
}

async function createHostFiles(base: string, count: number): Promise<void> {
  // The random time of RSA key generation would hide the growth of everything else.
  const keys = { keySpec: "ECDSA-P256", issuedAt: Math.floor(Date.now() / 1000 - 3600) * 1000 };
  const authorities = await makeAuthorities(keys);
  for (let host = 1; host <= count; host += 1) {
    const directory = join(base, "t", `h${host}`);
    await (host <= controlPlaneCount ? makeControlPlane : makeWorker)({
      ...keys,
      authorities,
      directory,
      node: `h${host}`,
      address: `127.1.${host >> 8}.${host & 255}`,
      endpoint: "127.1.0.1",
    });
    mkdirSync(join(directory, "root"), { recursive: true });
  }
}
