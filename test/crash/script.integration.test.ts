// Kills the script at every file change. A rerun resumes, undo restores, and neither leaves a key or the lock
// behind.
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, readFileSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { scriptMessages } from "../../src/report/script/messages.ts";
import { renderScript } from "../../src/report/script/render-script.ts";
import { runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { isExhaustive } from "../support/release-tier.ts";
import { planFor } from "../support/script-plan.ts";
import { faultsOf, keysLeft, killedAfter, runScript, withText, workOf } from "../support/script-run.ts";
import { snapshotTree } from "../support/tree.ts";

const tree = "kubeadm-ecdsa-expired/m1";
const names = ["apiserver"];

/**
 * Copies the tree before each file change, to capture what a kill at that point would leave. No sync is
 * needed here.
 */
const copying = `
copy() { command cp -a "$ROOT" "$COPIES/$(ls "$COPIES" | wc -l)"; }
for program in mv cp ln chmod rm; do eval "$program() { copy; command $program \\"\\$@\\"; }"; done
sync() { copy; }
main "$@"
`;

/**
 * Returns the distinct trees that a kill can leave, in order. Kill points with identical disk state need only
 * one test. The script has exited by then, so its lock looks like that of a killed process.
 */
async function wrecksOf(script: string, command: string, root: string): Promise<readonly string[]> {
  const copies = mkdtempSync(join(tmpdir(), "copies-"));
  const watched = withText(script, 'main "$@"\n', copying);
  const whole = await runScript(watched, [command, "--yes", "--root", root], {
    environment: { COPIES: copies },
  });
  expect(whole, whole.text).toMatchObject({ code: 0 });
  const known = new Set<string>();
  return Array.from(readdirSync(copies), (_, number) => join(copies, String(number))).filter((copy) => {
    const disk = JSON.stringify(snapshotTree(copy, []));
    return !known.has(disk) && known.add(disk);
  });
}

/** Selects the trees to test, with their indexes. A step changes the disk several times, so `npm test` takes one in three. */
function select(wrecks: readonly string[]): readonly (readonly [number, string])[] {
  return [...wrecks.entries()].filter(([index]) => isExhaustive || index % 3 === 1);
}

async function scriptFor(): Promise<string> {
  return renderScript(await planFor(fixture(tree), { names }), { lang: "en" });
}

/** Whether the lock is unclaimed, or its newest claim was released. */
function isFree(root: string): boolean {
  const lock = join(root, "var/lib/perennial/lock");
  const claims = existsSync(lock) ? readdirSync(lock).filter((name) => /^\d+$/.test(name)) : [];
  const newest = claims.toSorted().at(-1);
  return newest === undefined || readFileSync(join(lock, newest), "utf8").includes('"state":"free"');
}

async function expectRenewed(root: string): Promise<void> {
  expect(await faultsOf(root, names)).toEqual([]);
  expect(Object.keys(snapshotTree(root)).filter((path) => path.includes("perennial-by-hand"))).toEqual([]);
}

/** Returns the new keys in the working directory, and whether the lock is free. */
function leftIn(root: string): { readonly keys: readonly string[]; readonly isFree: boolean } {
  return { keys: existsSync(workOf(root)) ? keysLeft(root) : [], isFree: isFree(root) };
}

function copyOf(root: string): string {
  const copy = join(mkdtempSync(join(tmpdir(), "copy-")), "tree");
  execFileSync("cp", ["-a", root, copy]);
  return copy;
}

describe("a script that is killed", needs("openssl"), () => {
  it("resumes or rolls back from any point at which apply was killed", async () => {
    const script = await scriptFor();
    const before = snapshotTree(fixture(tree));
    const wrecks = await wrecksOf(script, "apply", fixture(tree));
    expect(wrecks.length).toBeGreaterThan(15);
    for (const [killAt, root] of select(wrecks)) {
      const other = copyOf(root);
      const applied = await runScript(script, ["apply", "--yes", "--root", root]);
      expect({ killAt, ...applied }).toMatchObject({ code: 0 });
      await expectRenewed(root);
      const undone = await runScript(script, ["undo", "--yes", "--root", other]);
      expect({ killAt, ...undone }).toMatchObject({ code: 0 });
      expect({ killAt, tree: snapshotTree(other) }).toEqual({ killAt, tree: before });
      for (const one of [root, other])
        expect({ killAt, ...leftIn(one) }).toEqual({ killAt, keys: [], isFree: true });
    }
  });

  it("rolls back from any point at which undo was killed", async () => {
    const script = await scriptFor();
    const done = fixture(tree);
    const before = snapshotTree(done);
    expect(await runScript(script, ["apply", "--yes", "--root", done])).toMatchObject({ code: 0 });
    const wrecks = await wrecksOf(script, "undo", done);
    expect(wrecks.length).toBeGreaterThan(5);
    for (const [killAt, root] of select(wrecks)) {
      const next = await runScript(script, ["undo", "--yes", "--root", root]);
      expect({ killAt, ...next }).toMatchObject({ code: 0 });
      expect({ killAt, tree: snapshotTree(root) }).toEqual({ killAt, tree: before });
      expect({ killAt, ...leftIn(root) }).toEqual({ killAt, keys: [], isFree: true });
    }
  });

  it("does not claim that nothing has changed below a root that does not exist", async () => {
    const root = fixture(tree);
    const script = renderScript(await planFor(root, { names: ["apiserver"] }), { lang: "en" });
    for (const command of ["undo", "status"])
      expect(await runScript(script, [command, "--root", `${root}/missing`])).toMatchObject({ code: 2 });
  });

  it("blocks the tool until it is resumed, and reports that it interrupted: run", async () => {
    const root = fixture(tree);
    const script = renderScript(await planFor(root, { names: ["apiserver", "admin.conf"] }), { lang: "en" });
    const dying = killedAfter(script, "done m1/swap/etc/kubernetes/pki/apiserver.key");
    expect(await runScript(dying, ["apply", "--yes"])).toMatchObject({ signal: "SIGKILL" });
    expect(await runScript(script, ["status"])).toMatchObject({
      code: 0,
      text: expect.stringContaining("interrupted: run") as string,
    });
    expect(await runCli(["renew", "apiserver", "--yes", "--root", root])).toMatchObject({ code: 5 });
    expect(await runScript(script, ["apply", "--yes"])).toMatchObject({ code: 0 });
    expect(await runScript(script, ["status"])).toMatchObject({
      code: 0,
      text: expect.stringContaining(scriptMessages("en").finished) as string,
    });
    expect(await runCli(["renew", "apiserver", "--yes", "--root", root])).toMatchObject({ code: 0 });
  });

  it("recreates a backup that has the right contents but not yet the right mode", async () => {
    const root = fixture(tree);
    const before = snapshotTree(root);
    const script = renderScript(await planFor(root, { names }), { lang: "en" });
    const dying = killedAfter(script, "done m1/back-up/etc/kubernetes/pki/apiserver.crt");
    expect(await runScript(dying, ["apply", "--yes"])).toMatchObject({ signal: "SIGKILL" });
    const images = readdirSync(workOf(root)).filter((name) => name.startsWith("before-"));
    expect(images.length).toBe(2);
    for (const name of images) chmodSync(join(workOf(root), name), 0o640);
    expect(await runScript(script, ["apply", "--yes"])).toMatchObject({ code: 0 });
    expect(await runScript(script, ["undo", "--yes"])).toMatchObject({ code: 0 });
    expect(snapshotTree(root)).toEqual(before);
  });
});
