// The built command line with a profile file whose consumer is a real TLS server.
import { spawn } from "node:child_process";
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { listRestartSteps } from "../../src/core/plan/common/steps.ts";
import { advisedIn } from "../support/advised-commands.ts";
import { builtCli, finished, type ProcessResult } from "../support/cli.ts";
import { startToyNode, type ToyNode } from "../support/toy-node.ts";
import { snapshotTree } from "../support/tree.ts";

/** Runs in the directory of the profile file. */
function run(toy: ToyNode, args: readonly string[], env: object = {}): Promise<ProcessResult> {
  const options = { cwd: toy.folder, env: { PATH: process.env["PATH"], LANG: "C", ...env } };
  return finished(spawn(process.execPath, [builtCli(), ...args], options));
}

async function succeed(toy: ToyNode, args: readonly string[]): Promise<string> {
  const { code, out, err } = await run(toy, args);
  expect(code, `${args.join(" ")}\n${out}${err}`).toBe(0);
  return out + err;
}

const onNode = ({ root }: ToyNode): readonly string[] => ["--root", root, "--probe"];
const withFile = (toy: ToyNode): readonly string[] => [...onNode(toy), "--profile", "./toy.yaml"];

/** Returns the arguments of the first advised command that starts with `head`. */
function advised(text: string, head: string): readonly string[] {
  const command = text
    .split("\n")
    .flatMap(advisedIn)
    .find((one) => one.startsWith(`perennial ${head}`));
  expect(command, text).toContain("--profile ./toy.yaml");
  return command!.split(" ").slice(1);
}

async function planOf(toy: ToyNode, args: readonly string[]): Promise<Plan> {
  await succeed(toy, ["plan", "--out", "plan.json", ...args]);
  return JSON.parse(readFileSync(join(toy.folder, "plan.json"), "utf8")) as Plan;
}

describe("a profile file with a new consumer", () => {
  it("renews, restarts and verifies with the advised commands, and rolls back after the file is deleted", async () => {
    const toy = await startToyNode();
    const [old, files] = [await toy.served(), snapshotTree(join(toy.root, "opt"))];
    const before = await run(toy, ["verify", "-o", "json", ...withFile(toy)]);
    expect(before.code).toBe(3);
    const { perennial, findings } = JSON.parse(before.out);
    expect(perennial.profile).toBe("toy");
    const next: string[] = findings.flatMap((finding: { next: string[] }) => finding.next);

    const renewal = await succeed(toy, [...advised(next.join("\n"), "renew"), "--yes"]);
    expect(toy.stored()).not.toBe(old);
    expect([await toy.served(), toy.starts()]).toEqual([toy.stored(), 2]);
    const { proofs } = JSON.parse(await succeed(toy, ["verify", "-o", "json", ...withFile(toy)]));
    expect(proofs).toContainEqual(
      expect.objectContaining({
        outcome: "proved",
        evidence: expect.objectContaining({ code: "serves", isStored: true }),
      }),
    );

    rmSync(toy.profile);
    await succeed(toy, [...advised(renewal, "rollback"), "--yes"]);
    expect(snapshotTree(join(toy.root, "opt"))).toEqual(files);
    expect([await toy.served(), toy.starts()]).toEqual([old, 3]);
  });

  it("resumes a killed run without the file, without --profile and without --set", async () => {
    const toy = await startToyNode();
    const old = await toy.served();
    writeFileSync(toy.profile, readFileSync(toy.profile, "utf8").replace(`"${toy.port}"`, '"1"'));
    const renewal = ["renew", "--yes", "--set", `port=${toy.port}`, ...withFile(toy)];
    const killed = await run(toy, renewal, { PERENNIAL_FAILPOINT: "run.before-bounce" });
    expect([killed.signal, await toy.served()]).toEqual(["SIGKILL", old]);
    rmSync(toy.profile);
    await succeed(toy, ["resume", "--yes", ...onNode(toy)]);
    expect(toy.stored()).not.toBe(old);
    expect(await toy.served()).toBe(toy.stored());
  });

  it("fails the run if the consumer is unhealthy with its new certificate", async () => {
    const toy = await startToyNode({ mode: "sick", consumer: ["timeoutSeconds: 2"] });
    const { code, out } = await run(toy, ["renew", "--yes", "-o", "json", ...withFile(toy)]);
    expect(code).not.toBe(0);
    expect(JSON.parse(out.trim().split("\n").at(-1)!).error).toMatchObject({
      params: { consumer: "gateway" },
    });
  });

  it.each([
    ["reloads", 1],
    [undefined, 2],
  ] as const)(
    "restarts a consumer that is declared to reload only if it does not (%s)",
    async (mode, starts) => {
      const toy = await startToyNode({ consumer: ["reload: { seconds: 3 }"], ...(mode && { mode }) });
      const old = toy.stored();
      expect(listRestartSteps(await planOf(toy, withFile(toy)))).toMatchObject([
        { when: "if-needed", reloadSeconds: 3 },
      ]);
      await succeed(toy, ["renew", "--yes", ...withFile(toy)]);
      expect(toy.stored()).not.toBe(old);
      expect([await toy.served(), toy.starts()]).toEqual([toy.stored(), starts]);
    },
  );

  it("applies a saved plan without the file, unless the plan's copy of it was changed", async () => {
    const toy = await startToyNode();
    const plan = await planOf(toy, withFile(toy));
    rmSync(toy.profile);
    const definition = { ...plan.profile.definition, consumers: [] };
    writeFileSync(
      join(toy.folder, "edited.json"),
      JSON.stringify({ ...plan, profile: { ...plan.profile, definition } }),
    );
    const edited = await run(toy, ["apply", "edited.json", "--yes", ...withFile(toy)]);
    expect([edited.code, toy.starts()]).toEqual([4, 1]);
    await succeed(toy, ["apply", "plan.json", "--yes", "--approved", plan.digest, ...withFile(toy)]);
    expect([await toy.served(), toy.starts()]).toEqual([toy.stored(), 2]);
  });

  it("is found from a cluster file in another directory, and a rollback does not need it", async () => {
    const toy = await startToyNode();
    const [old, clusters] = [toy.stored(), join(toy.folder, "clusters")];
    mkdirSync(join(clusters, "profiles"), { recursive: true });
    renameSync(toy.profile, join(clusters, "profiles/toy.yaml"));
    const nodes = `nodes: [{ name: m1, root: ${toy.root} }]`;
    const cluster = `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nprofile: profiles/toy.yaml\n${nodes}\n`;
    writeFileSync(join(clusters, "prod.yaml"), cluster);
    const options = ["--yes", "-f", "clusters/prod.yaml", "--probe", "--state-dir", "state"];
    await succeed(toy, ["renew", ...options]);
    expect(toy.stored()).not.toBe(old);
    expect(await toy.served()).toBe(toy.stored());
    rmSync(join(clusters, "profiles"), { recursive: true });
    await succeed(toy, ["rollback", "last", ...options]);
    expect(await toy.served()).toBe(old);
  });
});
