// Checks a node's files after a power failure. It uses Node.js's crypto module, and no code of Perennial.
import { X509Certificate, createHash, createPrivateKey } from "node:crypto";
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";

/** Maps a path to its description from `wholeTree`. */
export type Tree = Readonly<Record<string, string>>;

export interface StoredRun {
  readonly directory: string;
  /** `none`, `open`, `rolling-back`, or the outcome. */
  readonly state: string;
}

/** Reads the state of the only run that has started from the complete lines of its journal. */
export function findRun(stateDirectory: string): StoredRun {
  const runs = join(stateDirectory, "runs");
  let found = { directory: "", state: "none" };
  for (const name of existsSync(runs) ? readdirSync(runs) : []) {
    const [directory, journal] = [join(runs, name), join(runs, name, "journal.jsonl")];
    for (const line of existsSync(journal) ? readFileSync(journal, "utf8").split("\n").slice(0, -1) : []) {
      const outcome = /"run-ended".*"outcome":"([^"]+)"/.exec(line)?.[1];
      if (outcome !== undefined) found = { directory, state: outcome };
      if (line.includes('"run-started"')) found = { directory, state: "open" };
      if (line.includes('"rollback-started"')) found = { directory, state: "rolling-back" };
    }
  }
  return found;
}

export function listChanges(before: Tree, after: Tree): readonly string[] {
  return Object.keys({ ...before, ...after })
    .filter((path) => before[path] !== after[path])
    .toSorted();
}

/** Checks that each certificate is valid, is signed by its CA and matches its key. */
export function expectValidCredentials(root: string, files: readonly string[]): void {
  const read = (file: string): string => readFileSync(join(root, file), "utf8");
  const decode = (file: string, field: string): string =>
    Buffer.from(new RegExp(`${field}: (\\S+)`).exec(read(file))?.[1] ?? "", "base64").toString();
  for (const file of files.filter((name) => !name.endsWith(".key"))) {
    const isPem = /\.(?:crt|pem)$/.test(file);
    const certificate = new X509Certificate(isPem ? read(file) : decode(file, "client-certificate-data"));
    const key = createPrivateKey(isPem ? read(file.replace(/crt$/, "key")) : decode(file, "client-key-data"));
    const ca = new X509Certificate(
      read(`etc/kubernetes/pki/${file.includes("/etcd/") ? "etcd/" : ""}ca.crt`),
    );
    expect(certificate.checkPrivateKey(key), `${file} matches its key`).toBe(true);
    expect(certificate.verify(ca.publicKey), `${file} is signed by its CA`).toBe(true);
    expect(Date.parse(certificate.validTo), `the expiry of ${file}`).toBeGreaterThan(Date.now());
  }
}

/** Checks the SHA-256 that etcd appends to a snapshot. */
export function expectIntactSnapshot(file: string): void {
  const bytes = readFileSync(file);
  expect(createHash("sha256").update(bytes.subarray(0, -32)).digest()).toEqual(bytes.subarray(-32));
}
