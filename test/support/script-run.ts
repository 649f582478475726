// Runs the scripts of `plan --script` with the shells of old and new hosts, and kills them at chosen points.
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCli } from "./cli.ts";
import { quickPrograms } from "./quick-programs.ts";
import { requireIntegrationTier } from "./tier.ts";
import { snapshotTree } from "./tree.ts";

/** The shells to test. dash is sh on Debian, busybox on minimal hosts, and bash in POSIX mode on CentOS. */
export const shells = {
  dash: ["/usr/bin/dash"],
  busybox: ["/usr/bin/busybox", "sh"],
  bash: ["/usr/bin/bash", "--posix"],
} as const;

export type ShellName = keyof typeof shells;

export interface ScriptResult {
  readonly code: number | null;
  readonly signal: string | null;
  /** Standard output and standard error, interleaved. */
  readonly text: string;
}

export interface ScriptOptions {
  /** Default is dash. */
  readonly shell?: ShellName;
  /** PATH; default is `usualPath`. */
  readonly path?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** Called with all output so far, whenever more arrives. */
  readonly onText?: (text: string) => void;
}

/** This process's PATH, with a `sync` that returns immediately. */
export const usualPath = quickPrograms().path;

/** Runs a script, and resolves when it has exited and all processes have closed its output. */
export function runScript(
  script: string,
  words: readonly string[],
  options: ScriptOptions = {},
): Promise<ScriptResult> {
  requireIntegrationTier("runs a generated script");
  const [program, ...args] = shells[options.shell ?? "dash"];
  const home = mkdtempSync(join(tmpdir(), "perennial-script-"));
  const file = join(home, "script.sh");
  writeFileSync(file, script);
  const child = spawn(program, [...args, file, ...words], {
    env: { PATH: options.path ?? usualPath, HOME: home, ...options.environment },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const chunks: Buffer[] = [];
  const text = (): string => Buffer.concat(chunks).toString();
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk: Buffer) => {
      chunks.push(chunk);
      options.onText?.(text());
    });
  return new Promise((done) => {
    child.once("close", (code, signal) => done({ code, signal, text: text() }));
  });
}

/** Returns the script modified to kill itself with SIGKILL after logging this line: `done m1/swap/...`, `bounced etcd`. */
export function killedAfter(script: string, line: string): string {
  return withText(
    script,
    `note() { printf '%s\\n' "$*" >>"$W/log"; }`,
    `note() { printf '%s\\n' "$*" >>"$W/log"; [ "$*" != '${line}' ] || kill -KILL $$; }`,
  );
}

/** Replaces `place` in the script. Throws unless it occurs exactly once, because a test that changes nothing proves nothing. */
export function withText(script: string, place: string, text: string): string {
  const [before, after, ...more] = script.split(place);
  if (before === undefined || after === undefined || more.length > 0)
    throw new TypeError(`not once in the script: ${place}`);
  return `${before}${text}${after}`;
}

/** Returns the script's working directory below a root, or a nonexistent path if the script has not created it. */
export function workOf(root: string): string {
  const state = join(root, "var/lib/perennial");
  const directory = existsSync(state)
    ? readdirSync(state).find((name) => name.startsWith("by-hand-"))
    : undefined;
  return join(state, directory ?? "none");
}

/** Returns the names of the files in the working directory that may contain a new private key. */
export function keysLeft(root: string): readonly string[] {
  return readdirSync(workOf(root)).filter((name) => /\.key$|\.like$|^new-\d+$|^read$/.test(name));
}

/** Returns the findings of `check` with severity warning or higher, optionally only for the named certificates. */
export async function faultsOf(root: string, names: readonly string[] = []): Promise<readonly string[]> {
  const { out } = await runCli(["check", "--root", root, "-o", "json"]);
  const { findings } = JSON.parse(out) as {
    findings: readonly { severity: string; code: string; slot: string }[];
  };
  return findings
    .filter(({ severity }) => severity !== "info")
    .filter(({ slot }) => names.length === 0 || names.some((name) => slot === `m1/${name}`))
    .map(({ code, slot }) => `${slot} ${code}`);
}

/** Returns the tree with modes, owners and links, but without file contents. */
export function shapesOf(root: string): Readonly<Record<string, string>> {
  const shapes = Object.entries(snapshotTree(root)).map(([path, text]) => [
    path,
    text.replace(/ [0-9a-f]{64}$/, ""),
  ]);
  return Object.fromEntries(shapes) as Record<string, string>;
}
