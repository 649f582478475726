// How nodes report an interrupted cluster run. They have a copy of its journal and its staged files.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { adviseFinding } from "../../src/report/catalog/findings/advice.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { toolCommand } from "../../src/report/tool-command.ts";
import { finding } from "../report/check-samples.ts";
import { catalogPattern, multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { check, interruptClusterRun, type Scene, setUp } from "../support/interrupted-runs.ts";

describe("an interrupted cluster run, seen from one of its nodes", () => {
  let scene: Scene;
  let run: string;
  let root: string;
  beforeAll(async () => {
    scene = setUp();
    run = await interruptClusterRun(scene);
    root = scene.roots.m1;
  }, 900_000);

  it("is reported with who started it, where, and how to resume; its staged files are not leftovers", async () => {
    const { code, findings } = await check("--root", root);
    expect(code).toBe(3);
    expect(findings.map((one) => one.code)).toEqual(["run-unfinished"]);
    const [found] = findings;
    expect(found).toMatchObject({ severity: "critical", params: { run, cluster: { name: "prod" } } });
    expect(found?.message).toMatch(
      regex`^${catalogPattern(en.findings["run-unfinished"], { params: { run, cluster: { name: "prod" }, hasStuckWorkers: undefined, isUntouched: undefined, isRepair: undefined } })}`,
    );
    expect(found?.next).toEqual([
      expect.stringMatching(
        regex`${catalogPattern(en.actions["recreate-cluster-file"], { name: "prod" })}: perennial init$`,
      ),
      en.actions["keep-staged-files"],
      expect.stringMatching(regex`^on \S+: .*: perennial runs show ${run} -f ${scene.file}$`),
      expect.stringMatching(regex`^on \S+: .*: perennial rollback ${run} -f ${scene.file}$`),
      expect.stringMatching(regex`^on \S+: .*: perennial resume -f ${scene.file}$`),
    ]);
  });

  it("explains FILE if the journal does not name the cluster file, as in earlier releases", () => {
    const old = finding("run-unfinished", {
      run,
      cluster: { name: "prod", host: "laptop", user: "root", startedAt: 0 },
    });
    const actions = adviseFinding(old, {
      nodes: ["m1"],
      root: "/",
      runsWorkloads: false,
      tool: toolCommand([]),
    });
    expect(actions.map(({ code }) => code)).toContain("use-cluster-file");
    expect(actions.at(-1)).toMatchObject({ command: "perennial resume -f FILE", runOn: { node: "laptop" } });
  });

  it("comes first in the bare command, and is not treated as a single-node run", async () => {
    const bare = await runCli(["--root", root]);
    expect(bare.out).toMatch(
      multilineRegex`^${en.nextStep.heading}\n(?: .*\n)* +-> ${catalogPattern(en.places.node)}: ${en.actions["finish-run"]}: perennial resume -f ${scene.file}\n(?! )`,
    );
    const list = await runCli(["runs", "list", "--root", root]);
    expect(list).toMatchObject({ code: 0, err: "" });
    expect(list.out).toMatch(
      regex`^${cliEn.noRuns}\n\n${catalogPattern(en.findings["run-unfinished"], { params: { run, cluster: { name: "prod" }, hasStuckWorkers: undefined, isUntouched: undefined, isRepair: undefined } })}`,
    );
    const chinese = await runCli(["runs", "list", "--root", root], { lang: "zh" });
    expect(chinese.out).toMatch(
      catalogPattern(zh.findings["run-unfinished"], {
        params: {
          run,
          cluster: { name: "prod" },
          hasStuckWorkers: undefined,
          isUntouched: undefined,
          isRepair: undefined,
        },
      }),
    );
    expect(chinese.out).toContain(`perennial resume -f ${scene.file}`);
    const data = await runCli(["runs", "list", "--root", root, "-o", "json"]);
    expect([JSON.parse(data.out), data.err]).toEqual([
      [],
      expect.stringContaining(`hint: run ${run} of cluster prod`),
    ]);
  });

  it("keeps the bare command from describing a renewal, which would be refused", async () => {
    const { out } = await runCli(["--root", root], { now: Date.now() + 3 * 365 * 86_400_000 });
    expect(out).toMatch(catalogPattern(diagnoseEn.harmed));
    expect(out).not.toMatch(catalogPattern(diagnoseEn.recovery.renew));
    expect(out).not.toContain(diagnoseEn.order);
  });

  it("takes precedence over the renewal that `diagnose` would advise", async () => {
    const now = Date.now() + 3 * 365 * 86_400_000;
    const clusterArgs = ["-f", scene.file, "--state-dir", scene.of("first")];
    for (const args of [["--root", root], clusterArgs]) {
      const { out } = await runCli(["diagnose", ...args], { now });
      expect(out).toMatch(
        regex`${diagnoseEn.certainties.confirmed} ${catalogPattern(diagnoseEn.causes["certificate-expired"])}`,
      );
      expect(out).toMatch(catalogPattern(diagnoseEn.steps.run));
      expect(out).not.toContain("perennial renew");
      expect(out.trimEnd().split("\n").at(-1)).toBe(`perennial ${args.join(" ")}`);
    }
  });

  it("is set aside by the command for a cluster that no longer exists, so that a single-node run can start", async () => {
    const copy = join(freshFolder(), "m1");
    execFileSync("cp", ["-a", root, copy]);
    const renewal = ["renew", "scheduler.conf", "--yes", "--root", copy];
    const { code, err } = await runCli(renewal);
    expect(code).toBe(6);
    const aside =
      multilineRegex`^hint: .*${en.actions["set-run-aside"]({ cluster: "prod" })}: (mv \S+ \S+)$`.exec(
        err,
      )?.[1] ?? "";
    execFileSync("sh", ["-c", aside.replaceAll(root, copy)]);
    expect((await runCli(renewal)).code).toBe(0);
  });

  it("is closed by the advised command, and no longer reported", async () => {
    const resumed = await runCli(["resume", "--yes", "-f", scene.file, "--state-dir", scene.of("first")]);
    expect(resumed).toMatchObject({ code: 0, err: "" });
    expect((await check("--root", root)).findings).toEqual([]);
    expect((await runCli(["runs", "list", "--root", root])).out).toBe(`${cliEn.noRuns}\n`);
  });
});
