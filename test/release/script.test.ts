// Runs the script of `plan --script` on a running control plane under three shells. It ends an outage, is
// killed between stop and start and between key and certificate, and rolls every file back.
import { spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { readLab } from "../../src/lab/lab-file.ts";
import { labStatus } from "../../src/lab/status.ts";
import { scriptMessages } from "../../src/report/script/messages.ts";
import { builtCli, type ProcessResult, spawnCli, startCli, finished } from "../support/cli.ts";
import { needs } from "../support/prerequisites.ts";
import {
  keysLeft,
  killedAfter,
  runScript,
  type ScriptOptions,
  type ScriptResult,
  withText,
} from "../support/script-run.ts";
import { snapshotTree } from "../support/tree.ts";

const base = mkdtempSync(join(tmpdir(), "sc-"));
const dir = join(base, "l");
const root = join(dir, "m1");
const long = { timeout: 900_000 };
const pki = join(root, "etc/kubernetes/pki");
const systemd = join(root, "run/systemd/system");
const path = `${join(base, "bin")}:${join(dir, "bin")}:${process.env["PATH"] ?? ""}`;

const lab = (...words: readonly string[]): Promise<ProcessResult> =>
  spawnCli(["lab", ...words, "--dir", dir]);
const perennial = (...words: readonly string[]): Promise<ProcessResult> =>
  finished(startCli([...words, "--root", root, "--probe"], { PATH: path }));
const run = (script: string, words: readonly string[], options: ScriptOptions = {}): Promise<ScriptResult> =>
  runScript(script, words, { path, ...options });

/** The files that the script may write: certificates, keys, kubeconfigs and manifests. */
function files(): Readonly<Record<string, string>> {
  const kept = Object.entries(snapshotTree(root)).filter(([name]) =>
    /^(etc|root|var\/lib\/kubelet)\//.test(name),
  );
  return Object.fromEntries(kept);
}

async function ailing(): Promise<readonly string[]> {
  const [host] = await labStatus(readLab(dir));
  return (host?.parts ?? []).filter(({ ailment }) => ailment !== null).map(({ name }) => name);
}

/** The serial of the certificate that a listener presents, or null if nothing listens. */
function servedBy(name: "etcd" | "apiServer"): Promise<string | null> {
  const port = readLab(dir).hosts[0]?.ports[name] ?? 0;
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false }, () => {
      resolve(socket.getPeerX509Certificate()?.serialNumber ?? null);
      socket.destroy();
    });
    socket.once("error", () => resolve(null));
  });
}

function serialStored(name: string): string {
  return new X509Certificate(readFileSync(join(pki, name))).serialNumber;
}

async function expectHealthy(): Promise<void> {
  expect(await ailing()).toEqual([]);
  expect(await lab("status")).toMatchObject({ code: 0 });
  const verified = await perennial("verify");
  expect(verified, verified.out).toMatchObject({ code: 0 });
  expect({ etcd: await servedBy("etcd"), apiServer: await servedBy("apiServer") }).toEqual({
    etcd: serialStored("etcd/server.crt"),
    apiServer: serialStored("apiserver.crt"),
  });
}

function changedSince(before: Readonly<Record<string, string>>): readonly string[] {
  const now = files();
  const names = new Set([...Object.keys(before), ...Object.keys(now)]);
  return [...names].filter((name) => before[name] !== now[name] && !name.includes(".perennial-by-hand-"));
}

async function scriptFor(...names: readonly string[]): Promise<string> {
  const file = join(base, "plan.sh");
  const words = ["plan", ...names, "--key-algorithm", "ECDSA-P256", "--script", "--out", file];
  expect(await perennial(...words)).toMatchObject({ code: 0 });
  return readFileSync(file, "utf8");
}

const callsOfSystemctl = (): readonly string[] =>
  readFileSync(join(base, "systemctl.calls"), "utf8").trimEnd().split("\n");

/**
 * A fake systemd for a host whose kubelet is one process under its root. It supports the calls of the script
 * and the tool.
 */
function writeSystemctl(): void {
  const { id } = readLab(dir);
  const kubelet = [process.execPath, builtCli(), "lab", "run", "kubelet", "--dir", dir, "--host", "m1"];
  mkdirSync(join(base, "bin"));
  writeFileSync(
    join(base, "bin/systemctl"),
    `#!/bin/bash
pid=$(cd ${root}/proc && echo [0-9]*)
echo "$*" >>${base}/systemctl.calls
case $1 in
show)
  ticks=$(sed 's/^.*) //' "/proc/$pid/stat" | cut -d ' ' -f 20)
  printf 'LoadState=loaded\\nActiveState=active\\nMainPID=%s\\nExecMainStartTimestampMonotonic=%s0000\\n' "$pid" "$ticks" ;;
is-active) kill -0 "$pid" ;;
restart)
  kill "$pid"
  while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
  PERENNIAL_LAB=${id} PERENNIAL_LAB_HOST=m1 setsid bash -c 'exec -a kubelet "$@"' kubelet ${kubelet.join(" ")} </dev/null >/dev/null 2>&1 &
  until [ -e "${root}/proc/$!" ]; do sleep 0.1; done ;;
esac
`,
    { mode: 0o755 },
  );
}

describe("plan --script for a running control plane", needs("lab", "openssl", "busybox"), () => {
  let script = "";
  let expired: Readonly<Record<string, string>> = {};

  beforeAll(async () => {
    expect(await lab("up", "--pace", "0.05", "--key-algorithm", "ECDSA-P256")).toMatchObject({ code: 0 });
    expect(await lab("expire")).toMatchObject({ code: 0 });
    writeSystemctl();
    mkdirSync(systemd, { recursive: true });
    expired = files();
    script = await scriptFor();
  });

  afterAll(async () => {
    if (existsSync(join(dir, "lab.json"))) await lab("down");
  });

  it(
    "ends an outage under dash: everything is healthy and serves the stored certificates",
    long,
    async () => {
      expect(await ailing()).toContain("kube-apiserver");
      const applied = await run(script, ["apply", "--yes"]);
      expect(applied, applied.text).toMatchObject({ code: 0, signal: null });
      expect(applied.text).not.toContain("PRIVATE KEY");
      await expectHealthy();
      expect(keysLeft(root)).toEqual([]);
      expect(callsOfSystemctl()).toContain("restart kubelet");
      expect(await run(script, ["apply", "--yes"])).toMatchObject({ code: 0 });
    },
  );

  it("rolls back to the expired files under busybox, with every byte, mode and owner", long, async () => {
    const undone = await run(script, ["undo", "--yes"], { shell: "busybox" });
    expect(undone, undone.text).toMatchObject({ code: 0, signal: null });
    expect(files()).toEqual(expired);
    expect(await ailing()).toContain("kubelet");
    await expect.poll(() => servedBy("etcd"), { timeout: 180_000 }).toBe(serialStored("etcd/server.crt"));
  });

  it("resumes under busybox without systemd after it was killed between stop and start", long, async () => {
    const killed = await run(killedOnStopping("kube-apiserver"), ["apply", "--yes"], { shell: "busybox" });
    expect(killed, killed.text).toMatchObject({ signal: "SIGKILL" });
    expect(killed.text).toContain("kube-apiserver: stopping");
    expect(await perennial("renew", "--yes")).toMatchObject({ code: 5 });
    rmSync(systemd, { recursive: true });
    const calls = callsOfSystemctl().length;
    const leftovers = [
      "etc/kubernetes/pki/etcd/.perennial-snapshot.key",
      "var/lib/etcd/.perennial-snapshot.db",
    ];
    for (const name of leftovers)
      writeFileSync(join(root, name), "of a run that was killed while it saved etcd");
    const restarts: string[] = [];
    const onText = (text: string): void => {
      if (restarts.length > 0 || !text.includes(scriptMessages("en").restart_kubelet)) return;
      restarts.push("kubelet");
      spawn(join(base, "bin/systemctl"), ["restart", "kubelet"], { stdio: "ignore" });
    };
    const applied = await run(script, ["apply", "--yes"], { shell: "busybox", onText });
    expect(applied, applied.text).toMatchObject({ code: 0, signal: null });
    expect(restarts).toEqual(["kubelet"]);
    // The test makes this call as an operator would. The script has made none.
    expect(callsOfSystemctl().slice(calls)).toEqual(["restart kubelet"]);
    expect(leftovers.filter((name) => existsSync(join(root, name)))).toEqual([]);
    mkdirSync(systemd);
    await expectHealthy();
    expect(keysLeft(root)).toEqual([]);
  });

  it("is rolled back under bash after it was killed between a key and its certificate", long, async () => {
    const before = files();
    script = await scriptFor("etcd-server", "apiserver", "scheduler.conf");
    const dying = killedAfter(script, "done m1/swap/etc/kubernetes/pki/apiserver.key");
    const killed = await run(dying, ["apply", "--yes"], { shell: "bash" });
    expect(killed, killed.text).toMatchObject({ signal: "SIGKILL" });
    expect(changedSince(before)).toEqual(["etc/kubernetes/pki/apiserver.key"]);
    expect(await run(script, ["undo", "--yes"], { shell: "bash" })).toMatchObject({ code: 0 });
    expect(files()).toEqual(before);
  });

  it("renews unexpired certificates under bash, and serves the old ones again after undo", long, async () => {
    const before = files();
    const old = { etcd: await servedBy("etcd"), apiServer: await servedBy("apiServer") };
    const applied = await run(script, ["apply", "--yes"], { shell: "bash" });
    expect(applied, applied.text).toMatchObject({ code: 0, signal: null });
    await expectHealthy();
    expect(await servedBy("apiServer")).not.toBe(old.apiServer);
    const undone = await run(script, ["undo", "--yes"], { shell: "bash" });
    expect(undone, undone.text).toMatchObject({ code: 0, signal: null });
    expect(files()).toEqual(before);
    await expect.poll(ailing, { timeout: 180_000 }).toEqual([]);
    // An API server that was not restarted reloads its files once per minute of lab time.
    const served = async () => ({ etcd: await servedBy("etcd"), apiServer: await servedBy("apiServer") });
    await expect.poll(served, { timeout: 180_000, interval: 500 }).toEqual(old);
  });

  /** Kills the script after the runtime has stopped the container, before anything is removed or awaited. */
  function killedOnStopping(process: string): string {
    const place = `  remove_remains "$exited" "$pods"\n`;
    return withText(script, place, `  [ "$process" != ${process} ] || kill -KILL $$\n${place}`);
  }
});
