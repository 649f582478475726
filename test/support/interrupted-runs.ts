// Three control-plane trees with interrupted runs, and the findings that `check` and `verify` report about them.
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { checkTarget } from "../../src/app/queries/check/check.ts";
import { verifyTarget } from "../../src/app/queries/verify/verify.ts";
import type { Place } from "../../src/app/target/place.ts";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { openStateDirectory } from "../../src/drivers/files/state-directory.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { runCli, spawnCli } from "./cli.ts";
import { fixture } from "./fixtures.ts";
import { asDialled, clusterSession, fakeRemotePlace } from "./sessions.ts";

export const names = ["m1", "m2", "m3"] as const;
export type Name = (typeof names)[number];

export interface Scene {
  readonly file: string;
  readonly roots: Readonly<Record<Name, string>>;
  /** Returns an operator's `--state-dir`. */
  readonly of: (operator: string) => string;
}

export function setUp(): Scene {
  const directory = mkdtempSync(join(tmpdir(), "run-findings-"));
  const rootOf = (name: Name): string => fixture(`kubeadm-ha-expired/${name}`);
  const roots = { m1: rootOf("m1"), m2: rootOf("m2"), m3: rootOf("m3") };
  const file = join(directory, "prod.yaml");
  const nodes = names.map((name) => `- {name: ${name}, root: ${roots[name]}}`);
  writeFileSync(
    file,
    ["apiVersion: perennial/v1", "kind: Cluster", "name: prod", "nodes:", ...nodes, ""].join("\n"),
  );
  return { file, roots, of: (operator) => join(directory, operator) };
}

/** Runs a renewal that is killed after the seventh file, and returns its run ID. */
async function cutOff(words: readonly string[], state: string): Promise<string> {
  const renew = ["renew", "--yes", "--key-algorithm", "ECDSA-P256", ...words];
  const { signal } = await spawnCli(renew, { PERENNIAL_FAILPOINT: "run.after-swap:7" });
  expect(signal).toBe("SIGKILL");
  const [run] = await openStateDirectory(state).list("runs");
  return run ?? "";
}

export function interruptNodeRun({ roots }: Scene, name: Name): Promise<string> {
  return cutOff(["--root", roots[name]], stateOf(roots[name]));
}

export function interruptClusterRun({ file, of }: Scene): Promise<string> {
  return cutOff(["-f", file, "--state-dir", of("first")], of("first"));
}

export function stateOf(root: string): string {
  return join(root, "var/lib/perennial");
}

interface Answer {
  readonly code: number;
  readonly findings: readonly (AnyFinding & { readonly message: string; readonly next: readonly string[] })[];
  readonly certificates: readonly unknown[];
}

export async function check(...words: readonly string[]): Promise<Answer> {
  const { code, out, err } = await runCli(["check", ...words, "-o", "json"]);
  expect(err).toBe("");
  const { findings, certificates }: Answer = JSON.parse(out);
  return { code, certificates, findings: findings.filter(({ code: one }) => ofRuns.has(one)) };
}

const ofRuns: ReadonlySet<string> = new Set([
  "run-unfinished",
  "run-locked",
  "runs-unreadable",
  "journal-unreadable",
  "left-over-temporary",
]);

/** Returns the findings about runs that `verify -f` reports. */
export async function verified({ roots, of }: Scene, operator = "second"): Promise<readonly AnyFinding[]> {
  const session = { ...clusterSession(nodesAt(roots)), stateDirectory: of(operator) };
  const { signal } = new AbortController();
  const request = { at: Date.now(), withinMs: 0, isReadOnly: true, signal };
  const { check: result } = await verifyTarget(asDialled(session), request);
  return result.findings.filter(({ code }) => ofRuns.has(code));
}

function nodesAt(roots: Scene["roots"]): Parameters<typeof clusterSession>[0] {
  return names.map((name) => ({ name, root: roots[name] }));
}

/** Checks the nodes as `check -f` does over SSH, treating their trees as the roots of remote machines. */
export async function checkedOverSsh({ roots, of }: Scene, change?: (place: Place) => Partial<Place>) {
  const places = names.map((name) => fakeRemotePlace(name, roots[name], change));
  const session = { ...clusterSession(nodesAt(roots)), places, stateDirectory: of("second") };
  const result = await checkTarget(session, { at: Date.now(), withinMs: 0 });
  const reported = result.findings.filter(({ code }) => ofRuns.has(code));
  const context = { ...result, targetArgs: ["-f", "prod.yaml"] };
  return { result, told: reported, texts: reported.map((one) => renderFinding(one, context, "en")) };
}
