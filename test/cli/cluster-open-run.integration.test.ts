// How `check -f`, `verify -f` and the bare command report an interrupted cluster run, from the operator's
// journal or a node's copy.
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { checkTarget } from "../../src/app/queries/check/check.ts";
import { verifyTarget } from "../../src/app/queries/verify/verify.ts";
import type { Target } from "../../src/app/target/target.ts";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { openStateDirectory } from "../../src/drivers/files/state-directory.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { catalogPattern, multilineRegex } from "../support/catalog-patterns.ts";
import { type CliResult, runCli, spawnCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";
import { asDialled, clusterSession, fakeRemotePlace } from "../support/sessions.ts";
import { localShell } from "../support/type-advice.ts";

const names = ["m1", "m2", "m3"] as const;

interface Scene {
  readonly file: string;
  readonly roots: Readonly<Record<string, string>>;
  /** Returns the `--state-dir` of an operator. */
  readonly of: (operator: string) => string;
}

function setUp(): Scene {
  const directory = mkdtempSync(join(tmpdir(), "open-run-"));
  const roots = Object.fromEntries(names.map((name) => [name, fixture(`kubeadm-ha-expired/${name}`)]));
  const file = join(directory, "prod.yaml");
  const nodes = names.map((name) => `- {name: ${name}, root: ${roots[name] ?? ""}}`);
  writeFileSync(
    file,
    ["apiVersion: perennial/v1", "kind: Cluster", "name: prod", "nodes:", ...nodes, ""].join("\n"),
  );
  return { file, roots, of: (operator) => join(directory, operator) };
}

/** Starts a renewal as the operator `first`, whose machine fails at the given point. */
async function interruptRun({ file, of }: Scene, point: string): Promise<void> {
  const args = ["renew", "--yes", "--key-algorithm", "ECDSA-P256", "-f", file, "--state-dir", of("first")];
  const { signal } = await spawnCli(args, { PERENNIAL_FAILPOINT: point });
  expect(signal).toBe("SIGKILL");
}

function sessionOf({ roots, of }: Scene, operator: string): Target {
  const nodes = names.map((name) => ({ name, root: roots[name] ?? "" }));
  return { ...clusterSession(nodes), stateDirectory: of(operator) };
}

/** Returns the findings of `check -f` on the machine of `operator`. */
async function findingsAt(scene: Scene, operator: string): Promise<readonly AnyFinding[]> {
  return (await checkTarget(sessionOf(scene, operator), { at: Date.now(), withinMs: 0 })).findings;
}

function runFindings(findings: readonly AnyFinding[]): readonly AnyFinding[] {
  return findings.filter(({ code }) => code === "run-unfinished" || code === "left-over-temporary");
}

describe("a cluster run that was interrupted midway", () => {
  let scene: Scene;
  let run: string;
  beforeAll(async () => {
    scene = setUp();
    await interruptRun(scene, "run.after-swap:7");
    const [found] = await openStateDirectory(scene.of("first")).list("runs");
    run = found ?? "";
  }, 900_000);

  it("makes check advise no renewal, which would be refused", async () => {
    const { out } = await runCli(["check", "-f", scene.file, "-o", "json"]);

    expect(out).toContain('"certificate-expired"');
    expect(out).toContain('"finish-run-first"');
    expect(out).not.toContain("perennial renew");
    expect((await runCli(["check", "-f", scene.file])).out).not.toContain("perennial renew");
  });

  it("is a critical finding on other machines, from the journal copies; its temporary files are not reported", async () => {
    const { code, out } = await runCli(["check", "-f", scene.file, "-o", "json"]);
    const { findings }: { readonly findings: readonly AnyFinding[] } = JSON.parse(out);
    expect(code).toBe(3);
    expect(runFindings(findings)).toMatchObject([
      {
        code: "run-unfinished",
        severity: "critical",
        node: expect.stringMatching(/^m[123]$/),
        slot: null,
        name: run,
        address: { path: expect.stringMatching(/\/var\/lib\/perennial\/clusters\/prod$/) },
        params: { run },
      },
    ]);
  });

  it("is reported with the next step in both languages, and comes first in the bare command", async () => {
    const english = await runCli(["check", "-f", scene.file]);
    expect(english.out).toMatch(
      multilineRegex`^CRITICAL m[123]/${run}: ${catalogPattern(en.findings["run-unfinished"], { params: { run, cluster: undefined, own: undefined, hasStuckWorkers: undefined, isUntouched: undefined, isRepair: undefined } })}$`,
    );
    expect(english.out).toContain(`${en.actions["finish-run"]}: perennial resume -f ${scene.file}\n`);
    const chinese = await runCli(["check", "-f", scene.file], { lang: "zh" });
    expect(chinese.out).toMatch(
      multilineRegex`^严重 m[123]/${run}：${catalogPattern(zh.findings["run-unfinished"], { params: { run, cluster: undefined, own: undefined, hasStuckWorkers: undefined, isUntouched: undefined, isRepair: undefined } })}`,
    );
    const bare = await runCli(["-f", scene.file]);
    expect([bare.code, bare.out]).toEqual([
      3,
      expect.stringContaining(`Next: perennial resume -f ${scene.file}`),
    ]);
  });

  it("is shown by the command that the finding names, on any machine", async () => {
    const args = ["runs", "show", run, "-f", scene.file, "--state-dir", scene.of("second")];
    const { code, out, err } = await runCli(args);
    expect([code, err, out]).toEqual([0, "", expect.stringContaining(run)]);
  });

  it("is found by verify as well", async () => {
    const { signal } = new AbortController();
    const request = { at: Date.now(), withinMs: 0, isReadOnly: true, signal };
    const { check } = await verifyTarget(asDialled(sessionOf(scene, "second")), request);
    expect(check.worst).toBe("critical");
    expect(runFindings(check.findings)).toMatchObject([{ code: "run-unfinished", params: { run } }]);
  });

  it("is detected from data that was read while the connection to a node was open", async () => {
    const places = names.map((name) =>
      fakeRemotePlace(name, scene.roots[name] ?? "", (place) => {
        let isOpen = true;
        const whenOpen = <T>(answer: Promise<T>): Promise<T> => {
          if (!isOpen) throw new TypeError("asked when closed");
          return answer;
        };
        return {
          state: (path) => {
            const state = place.state(path);
            return {
              ...state,
              read: (file) => whenOpen(state.read(file)),
              list: (directory) => whenOpen(state.list(directory)),
            };
          },
          close: async () => {
            isOpen = false;
          },
        };
      }),
    );
    const session = { ...sessionOf(scene, "second"), places };
    const { findings } = await checkTarget(session, { at: Date.now(), withinMs: 0 });
    expect(runFindings(findings)).toMatchObject([{ code: "run-unfinished", params: { run } }]);
  });

  it("is no longer reported after a colleague closed it, even if the first machine's journal is outdated", async () => {
    expect(runFindings(await findingsAt(scene, "first"))).toMatchObject([{ params: { run } }]);
    const resumed = await runCli(["resume", "-f", scene.file, "--state-dir", scene.of("second")]);
    expect([resumed.code, resumed.err]).toEqual([0, ""]);
    expect(runFindings(await findingsAt(scene, "first"))).toEqual([]);
    expect(runFindings(await findingsAt(scene, "second"))).toEqual([]);
  });
});

describe("a cluster run whose journal is on no node", () => {
  it("is known only on the machine that started it", async () => {
    const scene = setUp();
    await interruptRun(scene, "run.after-started");
    expect(runFindings(await findingsAt(scene, "first"))).toMatchObject([
      { code: "run-unfinished", node: "", address: { node: "", path: scene.of("first") } },
    ]);
    expect(runFindings(await findingsAt(scene, "second"))).toEqual([]);
  }, 900_000);

  it.each(["first", "second"])(
    "is closed by the next renewal of the operator %s, which reports that",
    async (next) => {
      const scene = setUp();
      await interruptRun(scene, "run.before-back-up");
      const { out: checkOutput } = await runCli([
        "check",
        "-f",
        scene.file,
        "--state-dir",
        scene.of("first"),
      ]);
      const [run = ""] = /\d{8}T\d{6}Z-[0-9a-f]{6}/.exec(checkOutput) ?? [];
      expect(checkOutput).toMatch(
        catalogPattern(en.findings["run-unfinished"], {
          params: { run, cluster: undefined, own: undefined, hasStuckWorkers: undefined, isUntouched: true },
        }),
      );
      const args = ["renew", "m1/apiserver", "--yes", "-f", scene.file, "--key-algorithm", "ECDSA-P256"];
      const { code, out, err } = await runCli([...args, "--state-dir", scene.of(next)]);
      expect([code, err]).toEqual([0, ""]);
      if (next === "first") expect(out).toContain(en.runs.events.untouchedEnded(run));
      expect(runFindings(await findingsAt(scene, next))).toEqual([]);
    },
  );
});

describe("a run that can be neither resumed nor rolled back", () => {
  /** Runs the command in the last line and confirms it. */
  const follow = ({ out, err }: CliResult): Promise<CliResult> =>
    runCli(/perennial ((?:(?!perennial ).)*)\n$/.exec(err.includes("hint: ") ? err : out)![1]!.split(" "), {
      answer: "yes",
    });

  it.each(["resume", "rollback"])(
    "is closed by the last line of %s after a colleague has overwritten its files",
    async (command) => {
      const scene = setUp();
      await interruptRun(scene, "run.after-swap:7");
      const pki = join(scene.roots["m1"]!, "etc/kubernetes/pki");
      for (const name of ["apiserver.crt", "front-proxy-client.crt"]) appendFileSync(join(pki, name), "\n");
      const installedByOther = readFileSync(join(pki, "apiserver.crt"));
      const where = ["-f", scene.file, "--state-dir", scene.of("second")];
      const closed = await follow(await runCli([command, "--yes", ...where]));
      expect(closed).toMatchObject({ code: 0, out: expect.stringMatching(catalogPattern(cliEn.closed)) });
      expect(readFileSync(join(pki, "apiserver.crt"))).toEqual(installedByOther);
      expect(runFindings(await findingsAt(scene, "first"))).toEqual([]);
      expect(await runCli(["runs", "close", "--yes", ...where])).toMatchObject({ code: 4 });
      expect(await follow(closed)).toMatchObject({ code: 0 });
      expect((await findingsAt(scene, "third")).filter(({ severity }) => severity === "critical")).toEqual(
        [],
      );
    },
  );

  it("is not rolled back from the machine that started it after another has closed it", async () => {
    const scene = setUp();
    await interruptRun(scene, "run.after-swap:7");
    const [run = ""] = await openStateDirectory(scene.of("first")).list("runs");
    const at = (operator: string, ...words: string[]): Promise<CliResult> =>
      runCli([...words, "--yes", "-f", scene.file, "--state-dir", scene.of(operator)]);
    await at("second", "runs", "close");
    const path = join(scene.roots["m1"]!, "etc/kubernetes/pki/apiserver.crt");
    const renewed = readFileSync(path);

    expect(await at("first", "rollback", run)).toMatchObject({ code: 4 });

    expect(readFileSync(path)).toEqual(renewed);
  });

  it("is resumed by the last line of renew if the machine that holds the lock is lost", async () => {
    const scene = setUp();
    await interruptRun(scene, "run.after-swap:7");
    for (const root of Object.values(scene.roots))
      for (const name of readdirSync(join(root, "var/lib/perennial/lock"))) {
        const path = join(root, "var/lib/perennial/lock", name);
        const record = JSON.parse(readFileSync(path, "utf8"));
        writeFileSync(path, JSON.stringify({ ...record, holder: { ...record.holder, host: "lost" } }));
      }
    const where = ["-f", scene.file, "--state-dir", scene.of("second")];

    const refused = await runCli(["renew", "--yes", "--break-lock", ...where]);

    expect(refused.code).toBe(5);
    expect(await follow(refused)).toMatchObject({ code: 0, out: expect.stringContaining("Done:") });
  });

  it.each(["resume", "rollback"])(
    "is closed by the last line of %s if one of its nodes is lost",
    async (command) => {
      const scene = setUp();
      await interruptRun(scene, "run.after-swap:7");
      const whole = readFileSync(scene.file, "utf8");
      writeFileSync(scene.file, whole.replace(/- \{name: m3.*/, "- {name: m3, ssh: 127.0.0.9:1}"));
      const where = ["-f", scene.file, "--state-dir", scene.of("first")];

      const { code, err } = await runCli([command, "--yes", ...where]);

      expect(code, err).toBe(1);
      const [, close = "", check = ""] = /: (perennial runs close .*) && (.*)\n$/.exec(err) ?? [];
      const type = localShell();
      expect((await type(close)).out).toMatch(catalogPattern(cliEn.closed));
      expect((await type(check)).out).toContain("add --skip-unreachable");
    },
  );

  it.each([
    ["is unreachable", "- {name: m3, ssh: 127.0.0.9:1}"],
    ["has left the cluster file", ""],
  ])("is closed without a node that %s, which is updated later", async (_, line) => {
    const scene = setUp();
    await interruptRun(scene, "run.after-swap:7");
    const whole = readFileSync(scene.file, "utf8");
    writeFileSync(scene.file, whole.replace(/- \{name: m3.*/, line));
    const where = ["-f", scene.file, "--state-dir", scene.of("first")];
    expect(await runCli(["runs", "close", ...where])).toMatchObject({ code: 2 });
    expect(await runCli(["runs", "close", "--yes", ...where])).toMatchObject({
      code: 0,
      out: expect.stringMatching(catalogPattern(cliEn.closedWithout, ["m3"])),
    });
    writeFileSync(scene.file, whole);
    expect(await runCli(["resume", ...where])).toMatchObject({ code: 0 });
    expect(await runCli(["renew", "--yes", "--root", scene.roots["m3"]!])).toMatchObject({ code: 0 });
  });
});
