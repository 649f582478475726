// A `Host` that runs each script in a new shell on this machine, for testing the code that uses hosts.
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe } from "vitest";
import { AppError } from "../../src/core/model/errors.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import type { Host, ShellOptions, ShellResult } from "../../src/drivers/system/host.ts";
import { needs, programPath } from "./prerequisites.ts";
import { requireIntegrationTier } from "./tier.ts";

/** `uutils` is dash with the Rust coreutils, as on Ubuntu 26.04. */
export type ShellName = "dash" | "bash" | "busybox" | "uutils";

export interface LocalShellOptions {
  readonly shell?: ShellName;
  readonly uid?: number;
  /** Modifies the script and its input before they are run. */
  readonly tamper?: (script: string, input: Uint8Array) => readonly [string, Uint8Array];
}

export interface LocalShell extends Host {
  /** Scripts run so far. */
  readonly scripts: readonly string[];
}

const commands: Readonly<Record<ShellName, readonly string[]>> = {
  dash: ["dash"],
  bash: ["bash", "--posix"],
  busybox: ["busybox", "sh"],
  // A host gives its scripts a pipe, but Node.js gives its children a socket.
  uutils: ["dash", "-c", 'cat | dash "$0"'],
};

/** The `touch` of busybox and of uutils 0.0.17 takes no fraction of a second. */
export function setsWholeSeconds(shell: ShellName): boolean {
  return shell === "busybox" || shell === "uutils";
}

/** Defines one suite per shell. `%s` in the title is replaced by the name of the shell. */
export function describeShells<Name extends ShellName>(
  shells: readonly Name[],
  title: string,
  body: (shell: Name) => void,
): void {
  for (const shell of shells) describe(title.replace("%s", shell), needs(shell), () => body(shell));
}

/** Opens the host. With busybox, PATH has only a directory of its applets, so that every program is busybox's. */
export function openLocalShell(options: LocalShellOptions = {}): LocalShell {
  requireIntegrationTier("opens a shell session");
  const { shell = "dash" } = options;
  const directory = mkdtempSync(join(tmpdir(), "perennial-shell-"));
  execFileSync("chmod", ["755", directory]);
  // Set by the first script: a skipped suite opens its shell too, although busybox is missing.
  let path: string | undefined;
  const scripts: string[] = [];
  const [program = "sh", ...words] = commands[shell];
  const state = { isOpen: true };
  return {
    name: shell,
    scripts,
    async sh(script, wanted = {}) {
      if (!state.isOpen) throw new Error("closed");
      path ??=
        shell === "busybox"
          ? makeApplets(directory)
          : [...(shell === "uutils" ? [programPath(shell)] : []), process.env["PATH"]].join(":");
      scripts.push(script);
      const input = wanted.input ?? new Uint8Array();
      const [text, bytes] = options.tamper?.(script, input) ?? [script, input];
      const file = join(directory, `${scripts.length}.sh`);
      writeFileSync(file, `umask 077\n${text}`, { mode: 0o644 });
      return run([program, ...words, file], { ...wanted, input: bytes, path, uid: options.uid });
    },
    connect: async (target) =>
      target.kind === "unix" ? connect(target.path) : connect(target.port, target.host),
    async close() {
      state.isOpen = false;
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

function makeApplets(directory: string): string {
  const applets = join(directory, "applets");
  mkdirSync(applets);
  const busybox = programPath("busybox");
  const names = execFileSync(busybox, ["--list"], { encoding: "utf8" }).trim().split("\n");
  for (const name of new Set([...names, "busybox"])) symlinkSync(busybox, join(applets, name));
  return applets;
}

interface Run extends ShellOptions {
  readonly input: Uint8Array;
  readonly path: string | undefined;
  readonly uid: number | undefined;
}

function run([program = "", ...words]: readonly string[], options: Run): Promise<ShellResult> {
  const { limitBytes = 16 * 1024 * 1024, timeoutMs = 30_000 } = options;
  const who = options.uid === undefined ? {} : { uid: options.uid, gid: options.uid };
  // Use a separate process group, so that a test can kill all of it.
  const env = { PATH: options.path, LC_ALL: "C" };
  const place = { cwd: "/", env, detached: true, timeout: timeoutMs, ...who };
  const executable = program === "busybox" ? join(options.path ?? "", "busybox") : program;
  return new Promise((resolve, reject) => {
    const child = spawn(executable, words, { ...place, stdio: ["pipe", "pipe", "pipe"] });
    const chunks: Buffer[] = [];
    let stderr = "";
    child.on("error", reject);
    child.stdin.on("error", () => undefined);
    child.stdout.on("data", (chunk: Buffer) => void chunks.push(chunk));
    child.stderr.on("data", (chunk: Buffer) => void (stderr += chunk.toString("utf8")));
    child.on("close", (code, signal) => {
      const stdout = Buffer.concat(chunks);
      if (signal !== null) reject(new Error(`host lost: ${signal}`));
      else if (stdout.length > limitBytes)
        reject(new AppError("command-failed", { command: "sh", reason: foreignText("too much output") }));
      else resolve({ code: code ?? -1, stdout: new Uint8Array(stdout), stderr: stderr.slice(0, 4096) });
    });
    child.stdin.end(options.input);
  });
}
