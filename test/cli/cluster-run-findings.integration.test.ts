// How `check -f` and `verify -f` report interrupted single-node runs and unreadable run state.
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, beforeEach, describe, expect, it } from "vitest";
import { fileAddress } from "../../src/core/model/address.ts";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import {
  check,
  checkedOverSsh,
  interruptClusterRun,
  interruptNodeRun,
  names,
  type Scene,
  setUp,
  stateOf,
  verified,
} from "../support/interrupted-runs.ts";

describe("an interrupted single-node run", () => {
  let scene: Scene;
  let run: string;
  beforeAll(async () => {
    scene = setUp();
    run = await interruptNodeRun(scene, "m2");
  }, 900_000);

  it("is reported by check and verify with commands for its node, not for the cluster", async () => {
    const { code, findings } = await check("-f", scene.file);
    expect(code).toBe(3);
    const root = scene.roots.m2;
    expect(findings).toMatchObject([
      {
        code: "run-unfinished",
        severity: "critical",
        node: "m2",
        params: { run, own: { reach: "root", where: root } },
      },
    ]);
    expect(findings[0]?.message).toMatch(
      regex`^${catalogPattern(en.findings["run-unfinished"], { node: "m2", params: { run, cluster: undefined, hasStuckWorkers: undefined, isUntouched: undefined, isRepair: undefined } })}$`,
    );
    expect(findings[0]?.next).toEqual([
      `${en.actions["show-run"]}: perennial runs show ${run} --root ${root}`,
      `${en.actions.rollback}: perennial rollback ${run} --root ${root}`,
      `${en.actions["finish-run"]}: perennial resume --root ${root}`,
    ]);
    expect(await verified(scene)).toMatchObject([
      { code: "run-unfinished", params: { run, own: { reach: "root" } } },
    ]);
    const bare = await runCli(["-f", scene.file]);
    expect(bare.out).toContain(
      `\n  -> ${en.actions["finish-run"]}: perennial resume --root ${root}\n${cliEn.bare.look("")}`,
    );
  });

  it("is also found over SSH, and reported with how to reach its node, in both languages", async () => {
    const { told: reported, texts, result } = await checkedOverSsh(scene);
    expect(reported).toMatchObject([
      { code: "run-unfinished", node: "m2", params: { run, own: { reach: "ssh", where: "ops@m2" } } },
    ]);
    const onNode = { place: "node", node: "m2" };
    expect(texts[0]?.actions).toMatchObject([
      { command: "ssh ops@m2", runOn: { place: "here" } },
      { command: `perennial runs show ${run}`, runOn: onNode },
      { command: `perennial rollback ${run}`, runOn: onNode },
      { command: "perennial resume", runOn: onNode },
    ]);
    const [first] = reported;
    if (!first) throw new TypeError("nothing was found");
    const chinese = renderFinding(first, { ...result, targetArgs: ["-f", "prod.yaml"] }, "zh");
    expect(chinese.next.at(-1)).toBe(
      [zh.places.node("m2"), zh.actions["finish-run"], "perennial resume"].join(zh.check.colon),
    );
    expect(chinese.next.join()).not.toContain("prod.yaml");
  });

  it("is closed by the advised command", async () => {
    const resumed = await runCli(["resume", "--root", scene.roots.m2]);
    expect([resumed.code, resumed.err]).toEqual([0, ""]);
    expect((await check("-f", scene.file)).findings).toEqual([]);
  });
});

describe("unreadable run state", () => {
  let scene: Scene;
  beforeEach(() => {
    scene = setUp();
  });

  it("is a warning for its node, and does not hide the other nodes", async () => {
    // A world-writable directory is refused, even for root.
    mkdirSync(join(stateOf(scene.roots.m3), "runs"), { recursive: true });
    chmodSync(stateOf(scene.roots.m3), 0o777);
    const { code, findings, certificates } = await check("-f", scene.file);
    expect([code, certificates.length]).toEqual([3, 30]);
    const params = { path: stateOf(scene.roots.m3), fault: "unsafe", reason: "mode 0777" };
    const error = { code: "state-unsafe", params };
    expect(findings).toMatchObject([
      { code: "runs-unreadable", severity: "warning", node: "m3", name: "runs", params: { error } },
    ]);
    expect(findings[0]?.message).toMatch(
      catalogPattern(en.findings["runs-unreadable"], { params: { error: { code: "usage" } } }),
    );
    expect(findings[0]?.next).toEqual([
      expect.stringContaining(`ls -ld ${stateOf(scene.roots.m3)}`),
      expect.stringContaining(`chmod 0700 ${stateOf(scene.roots.m3)}`),
      `then check again: perennial check -f ${scene.file}`,
    ]);
    expect(await verified(scene)).toMatchObject([{ code: "runs-unreadable", node: "m3", params: { error } }]);
    const singleNode = await check("--root", scene.roots.m3);
    expect([singleNode.code, singleNode.findings.map((one) => one.code)]).toEqual([3, ["runs-unreadable"]]);
  });

  it("is reported for a node whose connection was lost after its facts were read", async () => {
    const lost = async (): Promise<never> => {
      throw new AppError("host-lost", { host: "m1", reason: foreignText("closed") });
    };
    const { told: reported, texts } = await checkedOverSsh(scene, (place) => ({
      state: (path) => ({ ...place.state(path), list: lost, read: lost }),
    }));
    expect(reported.map(({ code, node }) => [code, node])).toEqual(
      names.map((name) => ["runs-unreadable", name]),
    );
    expect(texts[0]?.sentence).toMatch(catalogPattern(en.errors["host-lost"], { host: "m1" }));
  });

  it("is reported with a readable permission error", () => {
    const params = {
      path: "/var/lib/perennial",
      fault: "not-opened",
      reason: foreignText("EACCES"),
    } as const;
    const error = { code: "state-unsafe", params } as const;
    const finding: AnyFinding = {
      code: "runs-unreadable",
      severity: "warning",
      node: "m3",
      slot: null,
      name: "runs",
      address: fileAddress("m3", "/var/lib/perennial"),
      params: { error },
    };
    const context = { at: 0, nodes: ["m3"], root: "/" };
    expect(renderFinding(finding, context, "en").sentence).toMatch(
      catalogPattern(en.errors["state-unsafe"], {
        fault: "not-opened",
        path: "/var/lib/perennial",
        reason: reasonText(foreignText("EACCES"), "en"),
      }),
    );
    expect(renderFinding(finding, context, "zh").sentence).toMatch(
      catalogPattern(zh.errors["state-unsafe"], {
        fault: "not-opened",
        reason: reasonText(foreignText("EACCES"), "zh"),
      }),
    );
    expect(renderFinding(finding, context, "en").actions.map(({ code }) => code)).toContain("open-as-root");
  });

  it("is reported for the operator's state directory, which has no node name", async () => {
    mkdirSync(join(scene.of("second"), "runs"), { recursive: true });
    chmodSync(scene.of("second"), 0o777);
    expect(await verified(scene)).toMatchObject([
      { code: "runs-unreadable", node: "", params: { error: { params: { path: scene.of("second") } } } },
    ]);
  });
});

/** Selects the message variant that names a run only by its ID. */
const plainRun = { cluster: undefined, own: undefined };

describe("a corrupt journal", () => {
  let scene: Scene;
  let run: string;
  beforeAll(async () => {
    scene = setUp();
    run = await interruptClusterRun(scene);
  }, 900_000);

  const journalOf = (state: string): string => join(state, "runs", run, "journal.jsonl");

  /** Changes one letter in the first entry, which invalidates all checksums after it. */
  function damage(path: string): string {
    const text = readFileSync(path, "utf8");
    writeFileSync(path, text.replace('"planDigest":"', '"planDigest":"x'));
    return text;
  }

  it("on one node is a finding in addition to the run that the intact journals show", async () => {
    const copy = journalOf(join(stateOf(scene.roots.m2), "clusters/prod"));
    const whole = damage(copy);
    const { code, findings, certificates } = await check("-f", scene.file);
    expect([code, certificates.length]).toEqual([3, 30]);
    expect(findings).toMatchObject([
      { code: "run-unfinished", node: expect.stringMatching(/^m[13]$/), params: { run } },
      {
        code: "journal-unreadable",
        severity: "critical",
        node: "m2",
        name: run,
        params: { run, isEnded: false, error: { code: "journal-damaged", params: { path: copy, line: 1 } } },
      },
    ]);
    expect(findings[1]?.next.at(-1)).toMatch(
      regex`^${en.places.node("m2")}: ${en.actions["set-journal-aside"]}: mv \S+ \S+$`,
    );
    expect((await verified(scene)).map((one) => [one.code, one.node === "m2"])).toEqual([
      ["run-unfinished", false],
      ["journal-unreadable", true],
    ]);
    writeFileSync(copy, whole);
  });

  it("on the operator's machine does not fail the command either", async () => {
    const own = journalOf(scene.of("first"));
    const whole = damage(own);
    expect(await verified(scene, "first")).toMatchObject([
      { code: "run-unfinished", node: expect.stringMatching(/^m[123]$/) },
      { code: "journal-unreadable", severity: "critical", node: "", params: { run } },
    ]);
    writeFileSync(own, whole);
  });

  it("that cannot be read at all is reported with the system error", async () => {
    const copy = journalOf(join(stateOf(scene.roots.m3), "clusters/prod"));
    const whole = readFileSync(copy);
    rmSync(copy);
    mkdirSync(copy);
    const { findings } = await check("-f", scene.file);
    expect(findings).toMatchObject([
      { code: "run-unfinished" },
      { code: "journal-unreadable", node: "m3", params: { run, error: { code: "store-unreadable" } } },
    ]);
    rmSync(copy, { recursive: true });
    writeFileSync(copy, whole);
  });

  it("is only a warning once intact journals show that the run finished; its temporary files are then leftovers", async () => {
    expect((await runCli(["resume", "-f", scene.file, "--state-dir", scene.of("first")])).code).toBe(0);
    damage(journalOf(join(stateOf(scene.roots.m2), "clusters/prod")));
    const { code, findings } = await check("-f", scene.file);
    expect([code, findings]).toMatchObject([
      3,
      [{ code: "journal-unreadable", severity: "warning", node: "m2", params: { run, isEnded: true } }],
    ]);
    expect(findings[0]?.message).toMatch(
      catalogPattern(en.findings["journal-unreadable"], {
        params: { ...plainRun, isEnded: true, error: { code: "usage" } },
      }),
    );
  });

  it("of a single-node run is reported for the cluster and for the node alone", async () => {
    const other = setUp();
    const own = await interruptNodeRun(other, "m1");
    const path = join(stateOf(other.roots.m1), "runs", own, "journal.jsonl");
    damage(path);
    const expected = { code: "journal-unreadable", severity: "critical", node: "m1", params: { run: own } };
    const { findings } = await check("-f", other.file);
    // Its staged files may still be needed, so they are not reported as leftovers.
    expect(findings).toMatchObject([{ ...expected, params: { run: own, own: { reach: "root" } } }]);
    const singleNode = await check("--root", other.roots.m1);
    expect([singleNode.code, singleNode.findings]).toMatchObject([3, [expected]]);
  }, 900_000);
});

describe("nodes that store runs under another cluster name", () => {
  it("are not queried after their connection is closed", async () => {
    const scene = setUp();
    for (const name of names)
      mkdirSync(join(stateOf(scene.roots[name]), "clusters/kubernetes/runs"), { recursive: true });
    const { told: reported } = await checkedOverSsh(scene, (place) => {
      let isClosed = false;
      const unlessDisconnected = async <T>(answer: () => Promise<T>): Promise<T> => {
        if (isClosed)
          throw new AppError("host-lost", { host: place.nodeName ?? "", reason: foreignText("closed") });
        return answer();
      };
      const state: typeof place.state = (part) => {
        const open = place.state(part);
        return Object.assign(Object.create(open) as typeof open, {
          list: (directory: string) => unlessDisconnected(() => open.list(directory)),
          read: (file: string) => unlessDisconnected(() => open.read(file)),
        });
      };
      const close = async (): Promise<void> => {
        isClosed = true;
        await place.close();
      };
      return { state, close };
    });
    expect(reported).toEqual([]);
  });
});
