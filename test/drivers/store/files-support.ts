// Helpers for the file store tests: a node's tree in a temporary directory, mounts, and a bundled child process.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { buildSync } from "esbuild";
import { requireIntegrationTier } from "../../support/tier.ts";

export function makeTree(): string {
  const root = mkdtempSync(join(tmpdir(), "perennial-files-"));
  chmodSync(root, 0o755);
  mkdirSync(join(root, "etc/kubernetes/pki"), { recursive: true });
  return root;
}

/** Returns a comparable snapshot of a directory tree: the type or content, mode and owner of every entry. */
export function treeOf(directory: string): Record<string, string> {
  const entries = readdirSync(directory, { recursive: true, encoding: "utf8" }).sort();
  return Object.fromEntries(
    entries.map((name) => {
      const path = join(directory, name);
      const stats = lstatSync(path);
      const what = stats.isSymbolicLink()
        ? `-> ${readlinkSync(path)}`
        : stats.isFile()
          ? readFileSync(path, "utf8")
          : "";
      return [name, `${stats.mode.toString(8)} ${stats.uid}:${stats.gid} ${what}`];
    }),
  );
}

/** Finds names with the temporary file prefix, recursively. */
export function leftOvers(directory: string): readonly string[] {
  return readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((name) =>
    name.includes(".perennial-"),
  );
}

export function mount(...args: readonly string[]): void {
  execFileSync("mount", args);
}

export function unmount(path: string): void {
  execFileSync("umount", [path]);
}

export interface Child {
  readonly file: string;
  run(args: readonly string[], options?: { readonly failpoint?: string; readonly uid?: number }): ChildEnd;
  close(): void;
}

export interface ChildEnd {
  readonly signal: string | null;
  readonly answer: unknown;
  readonly stderr: string;
}

/** Bundles a TypeScript program, so that a user who cannot read the checkout can start it. */
export function bundleChild(source: string): Child {
  requireIntegrationTier("kills a child process");
  const directory = mkdtempSync(join(tmpdir(), "perennial-child-"));
  chmodSync(directory, 0o755);
  const file = join(directory, "child.mjs");
  buildSync({
    entryPoints: [source],
    outfile: file,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
  });
  return {
    file,
    run(args, options = {}) {
      const env = { PATH: process.env["PATH"], PERENNIAL_FAILPOINT: options.failpoint };
      const uid = options.uid === undefined ? {} : { uid: options.uid, gid: options.uid };
      const end = spawnSync(process.execPath, [file, ...args], {
        encoding: "utf8",
        env,
        timeout: 180_000,
        ...uid,
      });
      const answer = end.stdout === "" ? undefined : (JSON.parse(end.stdout) as unknown);
      return { signal: end.signal, answer, stderr: end.stderr };
    },
    close: () => rmSync(directory, { recursive: true }),
  };
}

const readerProgram = `
  const { readFileSync } = require("node:fs");
  const seen = new Map();
  let isOver = false;
  process.stdin.on("data", () => { isOver = true; });
  console.log("ready");
  function read() {
    const bytes = readFileSync(process.argv[1]);
    seen.set(bytes.toString("base64"), true);
    if (!isOver) setImmediate(read);
    else { console.log(JSON.stringify([...seen.keys()])); process.stdin.destroy(); }
  }
  read();
`;

/** Reads a file in a loop in a separate process. `stop` returns every distinct content that it saw. */
export async function startFileReader(path: string): Promise<{ stop(): Promise<readonly Uint8Array[]> }> {
  const reader = spawn(process.execPath, ["-e", readerProgram, path], { stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface({ input: reader.stdout })[Symbol.asyncIterator]();
  await lines.next();
  return {
    async stop() {
      reader.stdin.write("stop");
      const line = await lines.next();
      const seen: readonly string[] = JSON.parse(String(line.value));
      return seen.map((base64) => new Uint8Array(Buffer.from(base64, "base64")));
    },
  };
}
