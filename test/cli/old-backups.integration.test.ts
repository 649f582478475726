// How `check` reports the disk space of old runs.
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { controlPlane, day } from "../support/control-plane.ts";
import { interruptNodeRun, setUp, stateOf } from "../support/interrupted-runs.ts";
import { addLargeBackup, addRun } from "../support/large-backups.ts";

async function check(args: readonly string[]) {
  const { code, out } = await runCli(["check", ...args, "-o", "json"]);
  const { findings } = JSON.parse(out) as { findings: { code: string; next: string[] }[] };
  return { code, found: findings.filter((one) => one.code === "old-runs-large") };
}

async function followAdvice(args: readonly string[]): Promise<void> {
  const [, command = ""] = (await check(args)).found[0]!.next[0]!.split(": perennial ");
  expect(await runCli([...command.split(" "), "--yes"])).toMatchObject({ code: 0 });
  expect((await check(args)).found).toEqual([]);
}

it("reports only large backups that a newer one supersedes, and keeps the exit code", async () => {
  const root = await controlPlane({ issuedAt: Date.now() - day });
  const [state, args] = [stateOf(root), ["--root", root]];
  const [old, newer, withoutBackup] = [
    await addRun(state, args),
    await addRun(state, args),
    await addRun(state, args),
  ];
  writeFileSync(join(state, "runs", old, "etcd-snapshot.db"), "small");
  addLargeBackup(state, newer);
  expect(await check(args)).toEqual({ code: 0, found: [] });

  const bytes = addLargeBackup(state, old);
  expect(await check(args)).toMatchObject({ code: 0, found: [{ params: { bytes, keep: 2 } }] });
  await followAdvice(args);
  expect(readdirSync(join(state, "runs")).toSorted()).toEqual([newer, withoutBackup].toSorted());
});

it("keeps the next step for expired certificates, and advises no deletion while a run is open", async () => {
  const scene = setUp();
  const [state, args] = [stateOf(scene.roots.m1), ["--root", scene.roots.m1]];
  const runs = [await addRun(state, args), await addRun(state, args)];
  const readNext = async () => /^Next.*/m.exec((await runCli(["check", ...args])).out)![0];
  const next = await readNext();
  for (const run of runs) addLargeBackup(state, run);
  expect((await check(args)).found).toHaveLength(1);
  expect(await readNext()).toBe(next);

  await interruptNodeRun(scene, "m1");
  expect((await check(args)).found).toEqual([]);
});

it("reports the operator's machine and each node separately", async () => {
  const { file, roots, of } = setUp();
  const [state, args] = [of("first"), ["-f", file, "--state-dir", of("first")]];
  const runs = [await addRun(state, args), await addRun(state, args)];
  for (const run of runs) addLargeBackup(state, run);
  const onNode = join(stateOf(roots.m2), "clusters/prod");
  addLargeBackup(onNode, runs[0]!, "etcd-data/member/snap/db");
  expect((await check(args)).found).toMatchObject([
    { node: "", params: { path: join(state, "runs") } },
    { node: "m2", params: { path: join(onNode, "runs") } },
  ]);
  await followAdvice(args);
  expect(readdirSync(join(onNode, "runs"))).toEqual([runs[1]]);
});
