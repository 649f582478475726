// The operator's machine is lost during a run on three control-plane nodes. Another operator resumes or rolls
// back from the journal copies on the nodes.
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { anyText, anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { runCli, spawnCli, type ProcessResult } from "../support/cli.ts";
import { selectFailpoints } from "../support/crash-points.ts";
import { fixture } from "../support/fixtures.ts";
import { snapshotTree } from "../support/tree.ts";

const names = ["m1", "m2", "m3"] as const;

interface Scene {
  readonly file: string;
  readonly roots: readonly string[];
  readonly before: readonly unknown[];
  readonly trees: () => readonly unknown[];
  /** `--state-dir` of an operator. */
  readonly at: (operator: string) => readonly string[];
}

function setUp(): Scene {
  const directory = mkdtempSync(join(tmpdir(), "copies-"));
  const roots = names.map((name) => fixture(`kubeadm-ha-expired/${name}`));
  const file = join(directory, "prod.yaml");
  const nodes = names.map((name, index) => `- {name: ${name}, root: ${roots[index] ?? ""}}`);
  writeFileSync(
    file,
    ["apiVersion: perennial/v1", "kind: Cluster", "name: prod", "nodes:", ...nodes, ""].join("\n"),
  );
  const trees = (): readonly unknown[] => roots.map((root) => snapshotTree(root));
  return {
    file,
    roots,
    before: trees(),
    trees,
    at: (operator) => ["-f", file, "--state-dir", join(directory, operator)],
  };
}

/** Kills the run at the failpoint, as if the machine lost power. */
async function killed(words: readonly string[], point: string): Promise<void> {
  const { signal, err }: ProcessResult = await spawnCli(words, { PERENNIAL_FAILPOINT: point });
  expect({ signal, err }).toMatchObject({ signal: "SIGKILL" });
}

const renew = ["renew", "--yes", "--key-algorithm", "ECDSA-P256"] as const;

async function isRenewed({ at }: Scene): Promise<boolean> {
  const { code, out } = await runCli(["plan", ...at("third"), "--detailed-exitcode"]);
  return code === 0 && out.includes(en.plan.nothing);
}

const points = ["run.after-swap:20", ...selectFailpoints(["run.after-all-staged", "run.after-effect:2"])];

describe("a run whose original machine is lost", { timeout: 900_000 }, () => {
  it.each([...points, ...selectFailpoints(["run.before-ended"])])(
    "resumes from the journal copies after a kill at %s, and rolls back to the original files",
    async (point) => {
      const scene = setUp();
      await killed([...renew, ...scene.at("first")], point);
      // Another operator cannot start a new run over the incomplete one.
      const second = await runCli([...renew, "--all", ...scene.at("second")]);
      expect([second.code, second.err]).toEqual([6, expect.stringContaining("perennial resume -f")]);
      const resumed = await runCli(["resume", ...scene.at("second")]);
      expect(resumed.err).toBe("");
      expect(resumed.out).toMatch(messagePattern(en.live.events.adopted(anyValue, `m${anyText}`, anyValue)));
      expect(resumed.code).toBe(0);
      expect(await isRenewed(scene)).toBe(true);
      const back = await runCli(["rollback", "--yes", ...scene.at("second")]);
      expect([back.code, back.err]).toEqual([0, ""]);
      expect(scene.trees()).toEqual(scene.before);
    },
  );

  it.each(points)("rolls back from the journal copies after a kill at %s", async (point) => {
    const scene = setUp();
    await killed([...renew, ...scene.at("first")], point);
    const back = await runCli(["rollback", "--yes", ...scene.at("second")]);
    expect([back.code, back.err]).toEqual([0, ""]);
    expect(scene.trees()).toEqual(scene.before);
    expect((await runCli(["resume", ...scene.at("second")])).out).toContain(cliEn.nothingToResume);
  });

  it("completes a rollback started on another machine, and the original machine detects it", async () => {
    const scene = setUp();
    const first = await runCli([...renew, ...scene.at("first")]);
    expect(first.err).toBe("");
    await killed(["rollback", "--yes", ...scene.at("first")], "rollback.after-undo:9");
    const resumed = await runCli(["resume", ...scene.at("second")]);
    expect([resumed.code, resumed.err]).toEqual([0, ""]);
    expect(scene.trees()).toEqual(scene.before);
    const late = await runCli(["resume", ...scene.at("first")]);
    expect([late.code, late.out]).toEqual([0, expect.stringContaining(cliEn.nothingToResume)]);
    expect(scene.trees()).toEqual(scene.before);
  });

  it("is reported by a resume without its cluster file, or with another one", async () => {
    const scene = setUp();
    await killed([...renew, ...scene.at("first")], "run.after-swap:20");
    writeFileSync(scene.file, readFileSync(scene.file, "utf8").replace("name: prod", "name: other"));
    for (const target of [["--root", scene.roots[1]!], scene.at("second")]) {
      const { code, err } = await runCli(["resume", ...target]);
      expect([code, err]).toEqual([6, expect.stringMatching(/prod.*perennial resume -f FILE\n$/s)]);
    }
  });

  it("has changed nothing and cannot be resumed if no journal copy was made yet", async () => {
    const scene = setUp();
    await killed([...renew, ...scene.at("first")], "run.after-started");
    const resumed = await runCli(["resume", ...scene.at("second")]);
    expect([resumed.code, resumed.out]).toEqual([0, expect.stringContaining(cliEn.nothingToResume)]);
    expect(scene.trees()).toEqual(scene.before);
  });
});
