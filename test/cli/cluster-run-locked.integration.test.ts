// How `check` and `verify` report an open run whose lock is held: as running, with the holder and the host,
// or as unknown.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import type { Actor } from "../../src/core/model/run/run.ts";
import { systemProcesses } from "../../src/drivers/system/processes.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import {
  check,
  checkedOverSsh,
  interruptClusterRun,
  interruptNodeRun,
  type Scene,
  setUp,
  stateOf,
  verified,
} from "../support/interrupted-runs.ts";

describe("a run whose lock is held", () => {
  let scene: Scene;
  let run: string;
  beforeAll(async () => {
    scene = setUp();
    run = await interruptClusterRun(scene);
  }, 900_000);

  /** Claims the lock as a colleague's process would. */
  function hold(root: string, holder: Actor, sinceAt: number): void {
    const record = { token: 90, state: "held", holder, sinceAt, what: "renew" };
    mkdirSync(join(stateOf(root), "lock"), { recursive: true });
    writeFileSync(join(stateOf(root), "lock/00000090"), `${JSON.stringify(record)}\n`);
  }

  const ann = (): Actor => ({ ...systemProcesses().self(), user: "ann", sudoUser: null });
  const remoteActor = (): Actor => ({ ...ann(), host: "laptop", bootId: "other" });

  it("by a live process is reported as running, with user, host and start time, and no advice to resume", async () => {
    for (const root of Object.values(scene.roots)) hold(root, ann(), Date.now());
    const { code, findings } = await check("-f", scene.file);
    expect(code).toBe(3);
    const { host, pid } = ann();
    expect(findings).toMatchObject([
      {
        code: "run-locked",
        severity: "warning",
        params: { run, what: "renew", holder: "ann", host, pid, life: "alive" },
      },
    ]);
    expect(findings[0]?.message).toMatch(
      regex`^${catalogPattern(en.findings["run-locked"], { params: { life: "alive", run, cluster: undefined, own: undefined, what: "renew", holder: "ann", host, pid } })}`,
    );
    expect(findings[0]?.next).toEqual([
      `${en.places.node(host)}: ${en.actions["await-holder"]({ holder: "ann" })}: ps -fp ${pid}`,
      `then check again: perennial check -f ${scene.file}`,
    ]);
    expect(await verified(scene)).toMatchObject([{ code: "run-locked", params: { run, life: "alive" } }]);
    const bare = await runCli(["-f", scene.file]);
    expect(bare.out).toMatch(
      catalogPattern(en.findings["run-locked"], {
        params: { life: "alive", cluster: undefined, own: undefined },
      }),
    );
    expect(bare.out).not.toMatch(
      regex`resume|perennial renew|${catalogPattern(en.findings["run-unfinished"], { params: { cluster: undefined, own: undefined, hasStuckWorkers: undefined, isUntouched: undefined, isRepair: undefined } })}`,
    );
    expect(bare.out).toMatch(
      multilineRegex`^${en.nextStep.heading}\n.*${catalogPattern(en.actions["await-holder"])}`,
    );
  });

  it("by a recently active process on another machine is assumed to be running", async () => {
    for (const root of Object.values(scene.roots)) hold(root, remoteActor(), Date.now());
    const { findings } = await check("-f", scene.file);
    expect(findings).toMatchObject([
      { code: "run-locked", severity: "warning", params: { run, host: "laptop", life: "heard" } },
    ]);
    expect(findings[0]?.message).toMatch(
      catalogPattern(en.findings["run-locked"], {
        params: {
          life: "heard",
          cluster: undefined,
          own: undefined,
          what: "renew",
          holder: "ann",
          host: "laptop",
        },
      }),
    );
    expect(findings[0]?.next.join(" ")).not.toMatch(/perennial (?:resume|rollback)|--break-lock/);
    expect(findings[0]?.next).toContain(en.actions["if-holder-failed"]({ host: "laptop" }));
  });

  it("by a recently active process on an unreachable node may be interrupted", async () => {
    for (const root of Object.values(scene.roots))
      hold(root, { ...remoteActor(), host: "m3.corp.example" }, Date.now());
    const file = `${scene.file}.lost.yaml`;
    writeFileSync(
      file,
      readFileSync(scene.file, "utf8").replace(/- \{name: m3.*/, "- {name: m3, ssh: 127.0.0.9:1}"),
    );
    const { findings } = await check("-f", file);
    expect(findings).toMatchObject([{ code: "run-locked", params: { run, life: "silent" } }]);
    expect(findings[0]?.next.join(" ")).toContain("resume --break-lock");
  });

  it("by a long inactive process on another machine may be interrupted: ask first, then break the lock", async () => {
    for (const root of Object.values(scene.roots)) hold(root, remoteActor(), Date.now());
    vi.useFakeTimers({ now: Date.now() + 3_600_000, toFake: ["Date"] });
    const { told: result, texts } = await checkedOverSsh(scene).finally(() => vi.useRealTimers());
    expect(result).toMatchObject([
      { code: "run-locked", severity: "critical", params: { run, life: "silent" } },
    ]);
    expect(texts[0]?.next).toEqual([
      expect.stringMatching(
        regex`^${en.places.node("laptop")}: ${en.actions["await-holder"]({ holder: "ann" })}: ps -fp \d+$`,
      ),
      `${en.actions["finish-abandoned-run"]}: perennial resume --break-lock -f prod.yaml`,
      `${en.actions["roll-back-abandoned-run"]}: perennial rollback ${run} --break-lock -f prod.yaml`,
    ]);
  });

  it("is reported as interrupted if the holder's machine is a node and shows that the process is dead", async () => {
    for (const root of Object.values(scene.roots)) hold(root, remoteActor(), Date.now());
    const requested: string[] = [];
    const lifeOf = async ({ host }: Actor) => {
      requested.push(host);
      return requested.length === 1 ? ("dead" as const) : ("unknown" as const);
    };
    const { told: result } = await checkedOverSsh(scene, () => ({ checkLiveness: lifeOf }));
    expect(requested).toEqual(["laptop", "laptop", "laptop"]);
    expect(result).toMatchObject([{ code: "run-unfinished", params: { run } }]);
  });

  it("by an invalid record is reported as unreadable", async () => {
    for (const root of Object.values(scene.roots)) {
      mkdirSync(join(stateOf(root), "lock"), { recursive: true });
      writeFileSync(join(stateOf(root), "lock/00000091"), '{"token":91,"state":"held","holder":{}}\n');
    }
    const { code, findings } = await check("-f", scene.file);
    expect([code, findings.map((one) => one.code)]).toEqual([
      3,
      ["run-unfinished", "runs-unreadable", "runs-unreadable", "runs-unreadable"],
    ]);
    for (const root of Object.values(scene.roots)) rmSync(join(stateOf(root), "lock/00000091"));
  });

  it("on a single node is also reported as running, with and without -f", async () => {
    const other = setUp();
    const own = await interruptNodeRun(other, "m2");
    hold(other.roots.m2, ann(), Date.now());
    const expected = { code: "run-locked", node: "m2", params: { run: own, holder: "ann", life: "alive" } };
    expect((await check("-f", other.file)).findings).toMatchObject([expected]);
    const singleNode = await check("--root", other.roots.m2);
    expect([singleNode.code, singleNode.findings]).toMatchObject([3, [expected]]);
    // If the holder has long been inactive, the advised command breaks the lock and closes the run.
    hold(other.roots.m2, remoteActor(), Date.now());
    vi.useFakeTimers({ now: Date.now() + 3_600_000, toFake: ["Date"] });
    onTestFinished(() => void vi.useRealTimers());
    const [silent] = (await check("--root", other.roots.m2)).findings;
    const resume = /: perennial (resume .*)/.exec(silent?.next[1] ?? "")?.[1] ?? "";
    expect(resume).toBe(`resume --break-lock --root ${other.roots.m2}`);
    expect((await runCli(resume.split(" "))).code).toBe(0);
    expect((await check("--root", other.roots.m2)).findings).toEqual([]);
  }, 900_000);
});
