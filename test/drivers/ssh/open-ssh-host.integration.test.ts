// A host behind a real sshd: the Host contract, rejected logins, login noise, sudo, jump hosts, lost connections
// and cleanup.
import { spawn } from "node:child_process";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { openSshHost, type OpenSshHostOptions } from "../../../src/drivers/ssh/open-ssh-host.ts";
import type { SshReach } from "../../../src/drivers/ssh/ssh-arguments.ts";
import type { Host } from "../../../src/drivers/system/host.ts";
import { describeHost } from "../../contract/host-contract.ts";
import { finished } from "../../support/cli.ts";
import { codeOf, failureOf } from "../../support/failures.ts";
import { needs } from "../../support/prerequisites.ts";
import { readProcFile } from "../../support/proc-file.ts";
import { startSshd, type Sshd, type SshdOptions } from "../../support/sshd.ts";

const reach: SshReach = {
  kind: "ssh",
  host: "node",
  user: null,
  port: null,
  identityFile: null,
  jump: null,
  sshConfig: null,
  sudo: false,
};
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString("utf8");

const noKeys = ["PubkeyAuthentication no", "PasswordAuthentication yes"];

/** Sockets need a short path. */
const runtimeDirectory = mkdtempSync(join(tmpdir(), "r-"));
afterAll(() => rmSync(runtimeDirectory, { recursive: true }));

function open(sshd: Pick<Sshd, "config">, options: Partial<OpenSshHostOptions> = {}): Host {
  return openSshHost({
    name: "m2",
    reach,
    sshConfig: sshd.config,
    runtimeDirectory,
    ...options,
  });
}

/** Returns the command lines of all processes that contain the text. */
function processesWith(part: string): readonly string[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .map((pid) => readProcFile(pid, "cmdline").replaceAll("\0", " "))
    .filter((line) => line.includes(part));
}

async function until(holds: () => boolean, what: string): Promise<void> {
  for (let tries = 0; !holds(); tries++) {
    if (tries > 1500) throw new Error(`never: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

describe("over OpenSSH", needs("ssh-server"), () => {
  const opened: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    for (const close of opened.splice(0).reverse()) await close();
  });

  async function sshdWith(options: SshdOptions = {}): Promise<Sshd> {
    const sshd = await startSshd(options);
    opened.push(() => sshd.stop());
    return sshd;
  }

  function hostOf(sshd: Pick<Sshd, "config">, options: Partial<OpenSshHostOptions> = {}): Host {
    const host = open(sshd, options);
    opened.push(() => host.close());
    return host;
  }

  describeHost("a machine with sshd", async () => {
    const sshd = await startSshd();
    const host = open(sshd);
    return {
      host,
      close: async () => {
        await host.close();
        await sshd.stop();
      },
    };
  });

  describe("host keys", () => {
    it("are rejected with their fingerprint if unknown, and nothing is sent", async () => {
      const sshd = await sshdWith({ hostKey: "unknown" });
      expect(await failureOf(hostOf(sshd).sh("echo x"))).toEqual({
        code: "host-key-unknown",
        ssh: ["-F", sshd.config, "node"],
        host: "m2",
        address: `[127.0.0.1]:${sshd.port}`,
        keyType: "ssh-ed25519",
        fingerprint: sshd.fingerprint,
      });
      expect(sshd.log()).not.toMatch(/Accepted|Failed|for root/);
      expect(readFileSync(sshd.knownHosts, "utf8")).toBe("");
    });

    it("are rejected with the location of the old key if changed, with or without a password", async () => {
      const sshd = await sshdWith({ hostKey: "other" });
      const before = readFileSync(sshd.knownHosts, "utf8");
      let requestCount = 0;
      const sshPassword = (): Promise<string> => Promise.resolve(`${++requestCount}`);
      for (const options of [{}, { sshPassword }]) {
        expect(await failureOf(hostOf(sshd, options).sh("echo x"))).toEqual({
          code: "host-key-changed",
          ssh: ["-F", sshd.config, "node"],
          host: "m2",
          address: `[127.0.0.1]:${sshd.port}`,
          keyType: "ssh-ed25519",
          fingerprint: sshd.fingerprint,
          file: sshd.knownHosts,
          line: 1,
        });
      }
      expect(requestCount).toBe(0);
      expect(sshd.log()).not.toMatch(/Accepted|Failed|for root/);
      expect(readFileSync(sshd.knownHosts, "utf8")).toBe(before);
    });

    it("are rejected if unknown even when an askpass program is set", async () => {
      const sshd = await sshdWith({ hostKey: "unknown" });
      const sshPassword = (): Promise<string> => Promise.resolve("yes");
      expect(await codeOf(hostOf(sshd, { sshPassword }).sh("echo x"))).toBe("host-key-unknown");
      expect(readFileSync(sshd.knownHosts, "utf8")).toBe("");
    });
  });

  describe("a login", () => {
    it("reports the accepted authentication methods when denied, regardless of the banner", async () => {
      const sshd = await sshdWith({
        settings: [...noKeys, "KbdInteractiveAuthentication no"],
        banner: "Host key verification failed.\nConnection refused\n",
      });
      expect(await failureOf(hostOf(sshd, { reach: { ...reach, user: "root" } }).sh("echo x"))).toMatchObject(
        {
          code: "login-refused",
          methods: ["password"],
          ssh: ["-F", sshd.config, "-l", "root", "node"],
        },
      );
    });

    it("fails if ssh is not installed", async () => {
      const options = { name: "m2", reach, runtimeDirectory, sshProgram: "/nonexistent/ssh" };
      const host = openSshHost(options);
      expect(await failureOf(host.sh(":"))).toEqual({
        code: "ssh-missing",
        host: "m2",
        program: "/nonexistent/ssh",
      });
      await host.close();
    });

    it("fails for a closed port, an unresolvable address or a broken configuration", async () => {
      const directory = mkdtempSync(join(tmpdir(), "config-"));
      opened.push(() => Promise.resolve(rmSync(directory, { recursive: true })));
      const config = join(directory, "config");
      const reasonWith = async (lines: string): Promise<unknown> => {
        writeFileSync(config, lines);
        const { code, reason } = await failureOf(hostOf({ config }).sh(":"));
        expect(code).toBe("host-unreachable");
        return reason;
      };
      expect(await reasonWith("Host node\nHostName 127.0.0.1\nPort 1\n")).toBe("refused");
      expect(await reasonWith("Host node\nHostName node.invalid\n")).toBe("no-such-host");
      expect(await reasonWith("Host node\nNoSuchOption yes\n")).toBe("configuration");
    });

    it("times out if the port does not respond, and does not wait again", async () => {
      const sockets: Socket[] = [];
      const server = createServer((socket) => void sockets.push(socket));
      await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
      opened.push(() => {
        for (const socket of sockets) socket.destroy();
        return new Promise((resolve) => server.close(resolve));
      });
      const address = server.address();
      const port = typeof address === "object" && address ? address.port : 0;
      const sshd = await sshdWith({ clientSettings: [`Port ${port}`] });
      const host = hostOf(sshd, { connectTimeoutMs: 500 });
      expect(await failureOf(host.sh(":"))).toMatchObject({ code: "host-unreachable", reason: "timeout" });
      // Another attempt would now be refused.
      server.close();
      expect(await failureOf(host.sh(":"))).toMatchObject({ code: "host-unreachable", reason: "timeout" });
    });

    it("goes through a jump host", async () => {
      const jump = await sshdWith();
      const sshd = await sshdWith({ clientSettings: ["ProxyJump jump"] });
      const lines = readFileSync(jump.config, "utf8").replace("Host node", "Host jump");
      writeFileSync(sshd.config, `${lines}\n${readFileSync(sshd.config, "utf8")}`);
      expect(text((await hostOf(sshd).sh("echo through; echo ${SSH_CONNECTION##* }")).stdout)).toBe(
        `through\n${sshd.port}\n`,
      );
      expect(jump.log()).toContain("Accepted publickey");
    });

    it("names the jump host whose key is unknown", async () => {
      const jump = await sshdWith({ hostKey: "unknown" });
      const sshd = await sshdWith();
      const lines = readFileSync(jump.config, "utf8").replace("Host node", "Host jump");
      writeFileSync(sshd.config, `${lines}\n${readFileSync(sshd.config, "utf8")}`);
      const host = hostOf(sshd, { reach: { ...reach, jump: "jump" } });
      expect(await failureOf(host.sh(":"))).toMatchObject({
        code: "host-key-unknown",
        address: `[127.0.0.1]:${jump.port}`,
        fingerprint: jump.fingerprint,
      });
    });
  });

  describe("login noise", () => {
    it("is excluded from output: 10 MB on both streams, a banner and rc file output", async () => {
      const noise = "dd if=/dev/zero bs=1000000 count=10 2>/dev/null | tr '\\\\0' n";
      const sshd = await sshdWith({
        prelude: `${noise}; ${noise} >&2; echo "$SSH_ORIGINAL_COMMAND"`,
        banner: "no trespassing\n",
      });
      const host = hostOf(sshd);
      const before = process.memoryUsage().rss;
      const { stdout, stderr } = await host.sh("echo out; echo err >&2");
      expect([text(stdout), stderr]).toEqual(["out\n", "err\n"]);
      expect(process.memoryUsage().rss - before).toBeLessThan(60_000_000);
    });

    it("does not prevent a timeout if the login never starts a shell", async () => {
      const sshd = await sshdWith({ prelude: "echo thinking >&2; sleep 60" });
      const host = hostOf(sshd, { connectTimeoutMs: 2000 });
      expect(await failureOf(host.sh(":"))).toMatchObject({
        code: "host-unreachable",
        reason: "timeout",
        detail: "thinking",
      });
    });

    it("is distinguished from a login that has no shell", async () => {
      const sshd = await sshdWith({ settings: ["ForceCommand echo This account is not available; exit 1"] });
      expect(await failureOf(hostOf(sshd).sh(":"))).toMatchObject({ code: "host-unfit", missing: ["sh"] });
    });
  });

  describe("a password", () => {
    it("is sent once, and only to a prompt that names the host", async () => {
      const sshd = await sshdWith({ settings: noKeys });
      let requestCount = 0;
      const host = hostOf(sshd, { sshPassword: () => Promise.resolve(`wrong ${++requestCount}`) });
      expect(await failureOf(host.sh(":"))).toMatchObject({ code: "login-refused" });
      expect(await failureOf(host.sh(":"))).toMatchObject({ code: "login-refused" });
      expect(requestCount).toBe(1);
      expect(sshd.log().match(/Failed password/g)).toHaveLength(1);
    });
  });

  describe("a correct password", needs("ssh-passwords"), () => {
    const password = "correct horse '\"$(x) \\";

    it("logs in, is requested once, and appears in no argument or environment", async () => {
      const sshd = await sshdWith({ password, settings: noKeys });
      let requestCount = 0;
      const host = hostOf(sshd, {
        sshPassword: () => Promise.resolve(`${requestCount++ === 0 ? "" : "not "}${password}`),
      });
      const places = "cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | tr '\\0' '\\n'";
      const found = await host.sh(`${places} | grep 'correct [h]orse '; echo $?`);
      expect(text(found.stdout)).toBe("1\n");
      sshd.killConnections();
      // The lost connection is detected either before or during the script.
      expect(["none", "host-lost"]).toContain(await codeOf(host.sh(":")));
      expect(text((await host.sh("echo again")).stdout)).toBe("again\n");
      expect(requestCount).toBe(1);
      expect(readdirSync(runtimeDirectory)).toHaveLength(1);
    });

    it("is not sent to a jump host that prompts for one", async () => {
      const jump = await sshdWith({ password, settings: noKeys });
      const sshd = await sshdWith({ password, settings: noKeys });
      const lines = readFileSync(jump.config, "utf8")
        .replace("Host node", "Host jump")
        .replace("HostName 127.0.0.1", "HostName localhost\nHostKeyAlias [127.0.0.1]:" + String(jump.port));
      writeFileSync(sshd.config, `${lines}\n${readFileSync(sshd.config, "utf8")}`);
      let requestCount = 0;
      const options = {
        reach: { ...reach, jump: "jump" },
        sshPassword: () => Promise.resolve(`${++requestCount}`),
      };
      expect(await codeOf(hostOf(sshd, options).sh(":"))).toBe("login-refused");
      expect(requestCount).toBe(0);
    });
  });

  describe("sudo", () => {
    /** A fake sudo, first on the remote PATH. It prompts like the real one and accepts one password. */
    const fakeSudo = (directory: string, more = ""): string => {
      const bin = join(directory, "bin");
      mkdirSync(bin);
      const lines = [
        "#!/bin/sh",
        more,
        "prompt= ; while :; do case $1 in -S) shift;; -p) prompt=$2; shift 2;; *) break;; esac; done",
        `for try in 1 2 3; do printf %s "$prompt" >&2; IFS= read -r given || exit 1; echo "$given" >>'${directory}/given'`,
        `[ "$given" = 'right one' ] && exec env ROOT=yes "$@"; echo 'Sorry, try again.' >&2; done; exit 1`,
      ];
      writeFileSync(join(bin, "sudo"), lines.join("\n"), { mode: 0o755 });
      chmodSync(bin, 0o755);
      return `PATH=${bin}:$PATH`;
    };
    let directory: string;
    beforeAll(() => {
      directory = mkdtempSync(join(tmpdir(), "sudo-"));
    });
    afterAll(() => rmSync(directory, { recursive: true }));

    async function withSudo(
      name: string,
      given: string | null,
      { more, ...way }: { readonly more?: string; readonly sudoPasswordFile?: string } = {},
    ): Promise<Host> {
      const own = join(directory, name);
      mkdirSync(own);
      const sshd = await sshdWith({ prelude: fakeSudo(own, more) });
      const sudoPassword = given === null ? {} : { sudoPassword: () => Promise.resolve(given) };
      return hostOf(sshd, { reach: { ...reach, ...way, sudo: true }, ...sudoPassword });
    }

    it("gets the password on standard input, once for each shell", async () => {
      const host = await withSudo("right", "right one");
      const answers = await Promise.all([host.sh("echo $ROOT; sleep 0.1"), host.sh("echo $ROOT")]);
      expect(answers.map(({ stdout }) => text(stdout))).toEqual(["yes\n", "yes\n"]);
      expect(await codeOf(host.sh("sleep 20", { timeoutMs: 200 }))).toBe("command-failed");
      expect(text((await host.sh("cat", { input: Buffer.from("in") })).stdout)).toBe("in");
      expect(new Set(readFileSync(join(directory, "right/given"), "utf8").trim().split("\n"))).toEqual(
        new Set(["right one"]),
      );
    });

    it("gets the password from a file, unless the file is readable by others", async () => {
      const sudoPasswordFile = join(directory, "password");
      writeFileSync(sudoPasswordFile, "right one\n", { mode: 0o644 });
      expect(await codeOf((await withSudo("open", null, { sudoPasswordFile })).sh("echo"))).toBe(
        "secret-open",
      );
      chmodSync(sudoPasswordFile, 0o600);
      const host = await withSudo("closed", null, { sudoPasswordFile });
      expect(text((await host.sh("echo $ROOT")).stdout)).toBe("yes\n");
    });

    it("is not retried with a wrong password", async () => {
      const host = await withSudo("wrong", "wrong one");
      const failures = await Promise.all([failureOf(host.sh(":")), failureOf(host.sh(":"))]);
      expect(failures.map(({ code, reason }) => [code, reason])).toEqual([
        ["sudo-refused", "password-wrong"],
        ["sudo-refused", "password-wrong"],
      ]);
      expect(JSON.stringify(failures)).not.toContain("wrong one");
      expect(readFileSync(join(directory, "wrong/given"), "utf8")).toBe("wrong one\n");
    });

    it("reports what is missing", async () => {
      const reasonOf = async (name: string, given: string | null, more?: string): Promise<unknown> =>
        (await failureOf((await withSudo(name, given, more === undefined ? {} : { more })).sh(":")))[
          "reason"
        ];
      expect(await reasonOf("none", null)).toBe("password-needed");
      const tty = "echo 'sudo: sorry, you must have a tty to run sudo' >&2; exit 1";
      expect(await reasonOf("tty", "x", tty)).toBe("needs-terminal");
      const denied = "echo 'user is not in the sudoers file.  This incident will be reported.' >&2; exit 1";
      expect(await reasonOf("denied", "x", denied)).toBe("not-allowed");
      expect(await reasonOf("absent", "x", "exit 127")).toBe("not-installed");
    });
  });

  it("uses a single session if the server allows no more", async () => {
    const sshd = await sshdWith({ settings: ["MaxSessions 1"] });
    const host = hostOf(sshd);
    const answers = await Promise.all([1, 2, 3].map(async (n) => text((await host.sh(`echo ${n}`)).stdout)));
    expect(answers).toEqual(["1\n", "2\n", "3\n"]);
  });

  // 6000 bytes are 8000 bytes of base64, and more once encrypted.
  it("executes no part of a frame that is truncated at any point", async () => {
    const sshd = await sshdWith();
    const size = 6000;
    const input = Buffer.alloc(size, "k");
    const script = `cat >'${sshd.folder}/part'; mv '${sshd.folder}/part' '${sshd.folder}/whole'`;
    for (let cut = 0; cut <= 8192; cut += 1024) {
      const proxy = await cuttingProxy(sshd.port);
      const config = join(sshd.folder, `config-${cut}`);
      const lines = readFileSync(sshd.config, "utf8").replace(
        /^Port .*$/m,
        `Port ${proxy.port}\nHostKeyAlias [127.0.0.1]:${sshd.port}`,
      );
      writeFileSync(config, lines);
      const host = open({ config }, { shells: 1 });
      await host.sh(":");
      proxy.cutAfter(cut);
      expect(await codeOf(host.sh(script, { input }))).toBe("host-lost");
      await host.close();
      proxy.close();
      expect(existsSync(join(sshd.folder, "whole")), `cut after ${cut}`).toBe(false);
      expect(existsSync(join(sshd.folder, "part")), `cut after ${cut}`).toBe(false);
    }
    const host = hostOf(sshd);
    await host.sh(script, { input });
    expect(readFileSync(join(sshd.folder, "whole"))).toEqual(input);
  });

  it("fails with host-lost if the connection drops during a script, and reconnects for the next", async () => {
    const sshd = await sshdWith();
    const host = hostOf(sshd);
    await host.sh(":");
    const dying = failureOf(host.sh(`echo x >'${sshd.folder}/begun'; sleep 1`));
    await until(() => existsSync(join(sshd.folder, "begun")), "the script began");
    sshd.killConnections();
    expect(await dying).toMatchObject({ code: "host-lost" });
    expect(text((await host.sh("echo again")).stdout)).toBe("again\n");
  });

  /** Builds a program that opens a host in a separate process, and returns its path. */
  async function ownerOf(sshd: Sshd, own: string, body: string): Promise<string> {
    const settings = JSON.stringify({ name: "m2", reach, sshConfig: sshd.config, runtimeDirectory: own });
    const contents = `import { openSshHost } from "./open-ssh-host.ts";
      const host = openSshHost(${settings});
      await host.sh(":");
      ${body}`;
    const resolveDir = join(import.meta.dirname, "../../../src/drivers/ssh");
    const outfile = join(own, "owner.mjs");
    await build({
      stdin: { contents, resolveDir, loader: "ts" },
      bundle: true,
      platform: "node",
      format: "esm",
      outfile,
    });
    return outfile;
  }

  function ownDirectory(): string {
    const own = mkdtempSync(join(runtimeDirectory, "k-"));
    opened.push(() => Promise.resolve(rmSync(own, { recursive: true })));
    return own;
  }

  it("exits when its parent is killed, and the next connection removes its directory", async () => {
    const sshd = await sshdWith();
    const own = ownDirectory();
    const outfile = await ownerOf(
      sshd,
      own,
      `console.log("up"); await host.sh("sleep 1"); setInterval(() => undefined, 1000);`,
    );
    const owner = spawn(process.execPath, [outfile], { stdio: ["ignore", "pipe", "inherit"] });
    await new Promise((resolve) => owner.stdout.once("data", resolve));
    const left = (): readonly string[] => processesWith(`${own}/perennial-ssh-`);
    expect(left().length).toBeGreaterThan(1);
    owner.kill("SIGKILL");
    await until(() => left().length === 0, "ssh has ended");
    await until(() => processesWith(`${sshd.folder}/`).length === 1, "only the listening sshd is left");
    expect(readdirSync(own).filter((name) => name.startsWith("perennial-ssh-"))).toHaveLength(1);
    const host = hostOf(sshd, { runtimeDirectory: own });
    await host.sh(":");
    await host.close();
    expect(readdirSync(own)).toEqual(["owner.mjs"]);
  });

  it.each([
    ["", ""],
    [
      ", and a connection that was given up",
      `const over = new AbortController();
       const given = host.connect({ kind: "unix", path: "/nowhere" }, over.signal).catch(() => undefined);
       const other = host.connect({ kind: "unix", path: "/nowhere" }, over.signal).catch(() => undefined);
       setImmediate(() => over.abort());
       await Promise.all([given, other]);`,
    ],
  ])("does not delay process exit once it is closed%s", async (_, before) => {
    const sshd = await sshdWith();
    const body = `${before} await host.close();
      console.log(process.getActiveResourcesInfo().includes("Timeout") ? "timer pending" : "closed");`;
    const outfile = await ownerOf(sshd, ownDirectory(), body);
    const owner = spawn(process.execPath, [outfile], { stdio: ["ignore", "pipe", "inherit"] });
    expect(await finished(owner)).toMatchObject({ code: 0, out: "closed\n" });
  });

  it("leaves no process, socket or directory behind", async () => {
    const sshd = await sshdWith();
    const host = open(sshd);
    await Promise.all([host.sh("sleep 0.1"), host.sh("sleep 0.1")]);
    const stream = await host.connect({ kind: "tcp", host: "127.0.0.1", port: sshd.port });
    expect(processesWith(runtimeDirectory).length).toBeGreaterThan(2);
    await host.close();
    await host.close();
    expect(stream.destroyed).toBe(true);
    expect(processesWith(runtimeDirectory)).toEqual([]);
    expect(readdirSync(runtimeDirectory)).toEqual([]);
    await until(() => processesWith(`${sshd.folder}/`).length === 1, "only the listening sshd is left");
  });
});

interface CuttingProxy {
  readonly port: number;
  /** Forwards the given number of further bytes to the server, then closes both directions. */
  cutAfter(bytes: number): void;
  close(): void;
}

async function cuttingProxy(to: number): Promise<CuttingProxy> {
  let left = Number.POSITIVE_INFINITY;
  const server = createServer((client) => {
    const remote = connect({ host: "127.0.0.1", port: to });
    const end = (): void => {
      client.destroy();
      remote.destroy();
    };
    client.on("data", (chunk: Buffer) => {
      remote.write(chunk.subarray(0, Math.max(0, left)));
      left -= chunk.length;
      if (left < 0) remote.end(() => client.destroy());
    });
    remote.on("data", (chunk: Buffer) => client.write(chunk));
    for (const socket of [client, remote]) socket.on("error", end).on("close", end);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  return {
    port: typeof address === "object" && address ? address.port : 0,
    cutAfter: (bytes) => {
      left = bytes;
    },
    close: () => void server.close(),
  };
}
