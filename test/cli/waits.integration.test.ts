// A command says what it waits for, ends although its peers hang, and logs its calls with --debug.
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { startDebugLog } from "../../src/cli/terminal/debug-log.ts";
import type { Io } from "../../src/cli/terminal/io.ts";
import { openLocalHost } from "../../src/drivers/ssh/local-host.ts";
import { openSshHost } from "../../src/drivers/ssh/open-ssh-host.ts";
import { runSshCommand } from "../../src/drivers/ssh/run-ssh.ts";
import { track } from "../../src/drivers/system/activities.ts";
import { systemTimer } from "../../src/drivers/system/system-timer.ts";
import { poll } from "../../src/engine/ports/poll.ts";
import { finished, runCli, spawnCli, startCli } from "../support/cli.ts";
import { neverMs, setDeadlines } from "../support/deadlines.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";

const secret = "s3cr3t-value";

function writeFile(name: string, text: string): string {
  const path = join(freshFolder(), name);
  writeFileSync(path, text, { mode: 0o700 });
  return path;
}

/** Returns the arguments that check a node behind a proxy command. */
function checkThrough(proxy: string): readonly string[] {
  const config = writeFile("ssh_config", `ProxyCommand sh ${writeFile("proxy", proxy)}\n`);
  const cluster = {
    apiVersion: "perennial/v1",
    kind: "Cluster",
    name: "prod",
    ssh: { config },
    nodes: [{ name: "m1", address: "127.0.0.1" }],
  };
  return [
    "check",
    "-f",
    writeFile("cluster.yaml", JSON.stringify(cluster)),
    "--state-dir",
    freshFolder(),
    "-o",
    "json",
  ];
}

/** Returns shell code that keeps its pipes open until the test releases it or ends. */
function createHang() {
  const file = writeFile("hang", "x");
  const release = (): void => writeFileSync(file, "");
  onTestFinished(release);
  return { code: `trap '' HUP; while [ -s ${file} ]; do sleep 0.1; done`, release };
}

/** Returns the lines of the debug log so far, without their times. */
function recordDebugLog(isPrompting = (): boolean => false): () => readonly string[] {
  let text = "";
  onTestFinished(
    startDebugLog({ err: (more: string) => (text += more), session: { isPrompting } } as unknown as Io),
  );
  return () => text.match(/#.*?(?= \(\d+ ms\)$|$)/gm) ?? [];
}

it("names the node whose login hangs, and keeps JSON on stdout clean", needs("ssh"), async () => {
  setDeadlines({ waitNotice: 100, sshLogin: neverMs, sshConnect: 600_000 });
  const hang = createHang();
  const child = startCli(checkThrough(hang.code));
  const result = finished(child);
  let err = "";
  child.stderr?.on("data", (chunk: Buffer) => (err += chunk.toString()));
  await vi.waitFor(() => expect(err).toMatch(/^\[wait\] still waiting for the SSH login on m1 \(\d+ s\)$/m), {
    timeout: 60_000,
  });
  hang.release();
  expect(JSON.parse((await result).out)).toMatchObject({ findings: [{ code: "node-unreachable" }] });
});

it("exits after a login timeout although the proxy command hangs", needs("ssh"), async () => {
  setDeadlines({ sshLogin: 500 });
  const { code, err } = await spawnCli([...checkThrough(createHang().code), "--debug"]);
  expect(code).toBe(3);
  expect(err).toMatch(/ (#\d+) start ssh-login m1\n[^]* \1 end ssh-login m1: host-unreachable \(\d+ ms\)\n/);
});

it("ends a short ssh command whose pipes another process holds", async () => {
  setDeadlines({ sshConnect: 500 });
  const ssh = { host: "m1", program: "sh", user: null };
  expect(await runSshCommand(ssh, ["-c", `(${createHang().code}) & wait`])).toMatchObject({ code: null });
});

it("does not repeat a failed login for a connection that has waited for it", async () => {
  const calls = writeFile("calls", "");
  const sshProgram = writeFile("ssh", `#!/bin/sh\necho login >>${calls}\nexit 255\n`);
  const reach = {
    kind: "ssh",
    host: "127.0.0.1",
    user: null,
    port: null,
    identityFile: null,
    jump: null,
    sudo: false,
    sshConfig: null,
  } as const;
  const host = openSshHost({ name: "m1", reach, sshProgram });
  onTestFinished(() => host.close());
  const connect = () => host.connect({ kind: "unix", path: calls }).catch(() => null);
  const log = recordDebugLog();
  const first = connect();
  // The login cannot end before the next turn of the event loop.
  for (let turn = 0; turn < 100; turn++) await Promise.resolve();
  expect(log().join()).toContain("start ssh-login");
  await Promise.all([first, connect()]);
  expect(readFileSync(calls, "utf8")).toBe("login\n");
});

it("logs API requests without credentials, queries or bodies", async () => {
  const server = createServer((_, response) => response.writeHead(403).end(secret)).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const kubeconfig = {
    "current-context": "c",
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster: { server: `http://${address}` } }],
    users: [{ name: "u", user: { token: secret } }],
  };
  const file = writeFile("kubeconfig", JSON.stringify(kubeconfig));
  const { err } = await runCli(["--debug", "check", "--kubeconfig", file, "--state-dir", freshFolder()]);
  const log = err.match(/^debug: .*/gm)?.join("\n");
  expect(log, err).toMatch(new RegExp(`end api \\w+ ${address}/\\S+: 403 \\(\\d+ ms\\)`));
  expect(log).not.toMatch(new RegExp(`${secret}|\\?`));
});

it("logs neither a script, its input and output, nor the message of an error", async () => {
  const log = recordDebugLog();
  const host = openLocalHost({ name: "m1" });
  onTestFinished(() => host.close());
  await host.sh(`cat; echo ${secret} >&2; exit 7`, { label: "copy", input: Buffer.from(secret) });
  await expect(track({ kind: "sql" }, () => Promise.reject(new Error(secret)))).rejects.toThrow(secret);
  expect(log()).toEqual([
    "#1 start shell m1 copy",
    "#1 end shell m1 copy: exit 7",
    "#2 start sql",
    "#2 end sql: Error",
  ]);
});

it("reports each object that a poll waits for", async () => {
  const log = recordDebugLog();
  const pending = ["a", "a", "b"];
  await poll(async () => pending.shift(), {
    timer: systemTimer,
    waitingFor: (subject) => ({ kind: "api-object", subject }),
    timeoutMs: neverMs,
    intervalMs: 0,
    until: (last) => last === undefined,
  });
  expect(log()).toEqual([
    "#1 start api-object a",
    "#1 end api-object a: ended",
    "#2 start api-object b",
    "#2 end api-object b: ended",
  ]);
});

it("holds the log back during a prompt", async () => {
  let isPrompting = true;
  const log = recordDebugLog(() => isPrompting);
  await track({ kind: "probe" }, async () => {
    expect(log()).toEqual([]);
    isPrompting = false;
  });
  expect(log()).toEqual(["#1 start probe", "#1 end probe: done"]);
});
