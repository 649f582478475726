// Connections through a real sshd that refuses forwarding, with each interpreter of the relay.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readdirSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { buffer, text } from "node:stream/consumers";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { dialThrough } from "../../../src/drivers/network/dial.ts";
import { openGrpc } from "../../../src/drivers/network/grpc.ts";
import { openSshHost } from "../../../src/drivers/ssh/open-ssh-host.ts";
import type { StreamTarget } from "../../../src/drivers/system/host.ts";
import { failureOf } from "../../support/failures.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { framed, reply, startFakeServer } from "../../support/h2-server.ts";
import { hideInterpreters } from "../../support/interpreters.ts";
import { needs, programPath } from "../../support/prerequisites.ts";
import { readProcFile } from "../../support/proc-file.ts";
import { startSshd } from "../../support/sshd.ts";

const mebibyte = 1024 * 1024;
const defaults = { user: null, port: null, identityFile: null, jump: null, sshConfig: null, sudo: false };

async function startHost(interpreters: Record<string, string>, settings = ["DisableForwarding yes"]) {
  const bin = hideInterpreters(freshFolder(), interpreters);
  const sshd = await startSshd({
    settings,
    prelude: `echo recorded; export PATH=${bin}:$PATH PERL_UNICODE=SD`,
  });
  const host = openSshHost({
    name: "m2",
    reach: { ...defaults, kind: "ssh", host: sshd.alias },
    sshConfig: sshd.config,
  });
  onTestFinished(() => host.close().then(() => sshd.stop()));
  const listRelays = () =>
    readdirSync("/proc").filter(
      (pid) =>
        /^\d+$/.test(pid) &&
        readProcFile(pid, "cmdline").endsWith("-exec\0") &&
        readProcFile(pid, "environ").includes(`${bin}:`),
    );
  const read = async (target: StreamTarget) => text(await host.connect(target));
  return { host, sshd, listRelays, read };
}

async function listen(serve: (socket: Socket) => unknown, path?: string): Promise<StreamTarget> {
  const server = createServer((socket) => void serve(socket.on("error", () => undefined)));
  await once(server.listen(path === undefined ? { host: "127.0.0.1", port: 0 } : { path }), "listening");
  onTestFinished(() => void server.close());
  if (path !== undefined) return { kind: "unix", path };
  return { kind: "tcp", host: "localhost", port: (server.address() as AddressInfo).port };
}

const greet = (socket: Socket) => socket.end("hello");

for (const name of ["perl", "python2", "python3"] as const) {
  describe(`the relay in ${name}`, needs("ssh-server", name), () => {
    const start = () => startHost({ [name]: programPath(name) });

    it("carries thirty concurrent connections unchanged, in one process that ends with the session", async () => {
      const { host, listRelays } = await start();
      const size = 300_000;
      const echo = (socket: Socket) =>
        socket.on("data", (data) => (socket.bytesRead < size ? socket.write(data) : socket.end(data)));
      const [tcp, unix] = [await listen(echo), await listen(echo, join(freshFolder(), "a 套接字"))];
      const results = Array.from({ length: 30 }, async (_, index) => {
        const [stream, sent] = [await host.connect(index % 2 === 0 ? tcp : unix), randomBytes(size)];
        stream.write(sent);
        return sent.equals(await buffer(stream));
      });
      expect(new Set(await Promise.all(results))).toEqual(new Set([true]));
      expect(listRelays()).toHaveLength(1);
      await host.close();
      await expect.poll(listRelays).toEqual([]);
    });

    it("reports why a listener is unreachable", async () => {
      const { host } = await start();
      const targets: readonly StreamTarget[] = [
        { kind: "tcp", host: "127.0.0.1", port: 1 },
        { kind: "unix", path: join(freshFolder(), "none") },
        // The resolver rejects this name without a query.
        { kind: "tcp", host: "no..name", port: 1 },
      ];
      const failures = await Promise.all(targets.map((target) => failureOf(host.connect(target))));
      expect(failures.map(({ reason }) => reason)).toEqual(["refused", "no-socket", "no-such-host"]);
    });

    it("delivers all data before it closes a connection", async () => {
      const { host } = await start();
      let received = 0;
      const target = await listen(async (socket) => (received = (await buffer(socket)).length));
      (await host.connect(target)).end(Buffer.alloc(8 * mebibyte));
      await expect.poll(() => received).toBe(8 * mebibyte);
    });

    it("holds back only the connection that is not being read", async () => {
      const { host } = await start();
      const size = 48 * mebibyte;
      const onSent = vi.fn<() => void>();
      const slow = await host.connect(await listen((socket) => socket.end(Buffer.alloc(size), onSent)));
      const fast = await host.connect(await listen((socket) => socket.end(Buffer.alloc(size))));
      expect((await buffer(fast)).length).toBe(size);
      expect(onSent).not.toHaveBeenCalled();
      expect((await buffer(slow)).length).toBe(size);
    });
  });
}

describe("a host", needs("ssh-server", "perl"), () => {
  const start = (settings?: string[]) => startHost({ perl: programPath("perl") }, settings);

  it("gets no relay while forwarding works", async () => {
    const { read, listRelays } = await start([]);
    expect(await read(await listen(greet))).toBe("hello");
    await expect(read({ kind: "tcp", host: "127.0.0.1", port: 1 })).rejects.toThrow("endpoint-unreachable");
    expect(listRelays()).toEqual([]);
  });

  it.each(["AllowTcpForwarding no", "AllowStreamLocalForwarding no", "PermitOpen 127.0.0.1:1"])(
    "is reached with %s, and sshd is not asked again",
    async (setting) => {
      const { read, sshd } = await start([setting]);
      const targets = [await listen(greet), await listen(greet, join(freshFolder(), "s"))];
      expect(await Promise.all(targets.map(read))).toEqual(["hello", "hello"]);
      const log = sshd.log();
      expect(await Promise.all(targets.map(read))).toEqual(["hello", "hello"]);
      expect(sshd.log()).toBe(log);
    },
  );

  it.each([1, 2])("runs scripts and the relay with MaxSessions %i", async (sessions) => {
    const { host, read } = await start(["DisableForwarding yes", `MaxSessions ${sessions}`]);
    expect(await read(await listen(greet))).toBe("hello");
    const results = await Promise.all([1, 2, 3].map((code) => host.sh(`exit ${code}`)));
    expect(results.map(({ code }) => code)).toEqual([1, 2, 3]);
  });

  it.each(["relay", "connection"])(
    "closes its streams and starts again after the loss of the %s",
    async (lost) => {
      const { host, sshd, read, listRelays } = await start();
      const stream = await host.connect(await listen((socket) => socket.resume()));
      if (lost === "relay") process.kill(Number(listRelays()[0]), "SIGKILL");
      else sshd.killConnections();
      await once(stream.resume(), "close");
      const target = await listen(greet);
      await expect.poll(() => read(target)).toBe("hello");
    },
  );

  it("does not count the relay's start against the deadline of a call", async () => {
    const perl = join(freshFolder(), "perl");
    // It runs twice: as a trial, and as the relay.
    writeFileSync(perl, `#!/bin/sh\nsleep 3; exec ${programPath("perl")} "$@"\n`, { mode: 0o755 });
    const { host } = await startHost({ perl });
    const server = await startFakeServer((call) => reply(call.stream, [framed(Buffer.from("hello"))]));
    onTestFinished(() => server.close());
    await host.sh(":");
    const target = { kind: "plain", host: "127.0.0.1", port: server.port } as const;
    const grpc = openGrpc(target, { deadlineMs: 5000, dial: dialThrough(host) });
    onTestFinished(() => grpc.close());
    expect(Buffer.from(await grpc.unary("/test.Service/Call", new Uint8Array())).toString()).toBe("hello");
  });

  it("reports the refused forward if it has no interpreter", async () => {
    const { host, read } = await startHost({});
    const failure = await failureOf(read(await listen(greet)));
    expect(failure).toMatchObject({ code: "endpoint-unreachable", reason: "not-forwarded" });
    expect((await host.sh("exit 7")).code).toBe(7);
  });

  it("reports the error of an interpreter that refuses to run the relay", async () => {
    const perl = join(freshFolder(), "perl");
    writeFileSync(perl, '#!/bin/sh\n[ -z "$3" ] || echo denied by policy >&2\n', { mode: 0o755 });
    const { read } = await startHost({ perl });
    const failure = await failureOf(read(await listen(greet)));
    expect(failure).toMatchObject({ code: "host-lost", reason: "denied by policy" });
  });
});
