// A wrong clock blocks a renewal unless `--accept-clock` is given.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { runReportEn } from "../../src/report/catalog/run-report/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { anyText, catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { expiredMaster, on, renewal, runsOf, wholeTree } from "../support/operator.ts";
import { hour, manifest, writtenLater, clockBehind, windowOf } from "./clock-support.ts";

function journalOf(root: string, run: string): string {
  return readFileSync(join(root, "var/lib/perennial/runs", run, "journal.jsonl"), "utf8");
}

afterEach(() => {
  vi.useRealTimers();
});

describe("a clock that was set back", () => {
  it("can be accepted when CSRs are generated", async () => {
    const root = expiredMaster();
    writtenLater(root, manifest);
    const generate = ["csr", "generate", "--out", join(root, "csr")];
    expect((await on(root, ...generate)).err).toContain("--accept-clock");
    expect(await on(root, ...generate, "--accept-clock")).toMatchObject({ code: 0 });
  });

  it.each([
    ["a file of the control plane", manifest],
    ["a log of a pod", "var/log/pods/kube-system_etcd-m1_1/etcd/0.log"],
    ["a file of etcd", "var/lib/etcd/member/wal/0.wal"],
    ["the mark of systemd-timesyncd", "var/lib/systemd/timesync/clock"],
  ])("is detected by %s, which exits 4, changes nothing and explains how to set it", async (_, path) => {
    const root = expiredMaster();
    mkdirSync(join(root, path, ".."), { recursive: true });
    if (path !== manifest) writeFileSync(join(root, path), "");
    writtenLater(root, path);
    const before = wholeTree(root);
    for (const args of [renewal, ["plan"], ["renew", "--csr-dir", join(root, "csr")]]) {
      const result = await on(root, ...args);
      expect(result).toMatchObject({ code: 4, out: "" });
      expect(result.err).toMatch(
        catalogPattern(en.refusals["clock-behind-file"], { address: `${anyText}/${path}` }),
      );
      expect(result.err).toContain("chronyc makestep");
      expect(result.err).toContain("--accept-clock");
    }
    expect(wholeTree(root)).toEqual(before);
  });

  it("is detected on a cluster node as on a single node", async () => {
    const [m1, m2] = [expiredMaster(), fixture("kubeadm-ha-expired/m2")];
    writtenLater(m2);
    const file = join(freshFolder(), "prod.yaml");
    const nodes = `nodes: [{name: m1, root: "${m1}"}, {name: m2, root: "${m2}"}]`;
    writeFileSync(file, `apiVersion: perennial/v1\nkind: Cluster\nname: prod\n${nodes}\n`);
    const { code, err } = await runCli(["plan", "-f", file]);
    expect([code, err]).toEqual([
      4,
      expect.stringContaining("m2:/etc/kubernetes/manifests/kube-apiserver.yaml"),
    ]);
  });

  it("is reported in Chinese too", async () => {
    const root = expiredMaster();
    writtenLater(root);
    const { code, err } = await runCli(["plan", "--root", root], { lang: "zh" });
    expect(code).toBe(4);
    expect(err).toMatch(catalogPattern(zh.refusals["clock-behind-file"]));
    expect(err).toContain("--accept-clock");
  });

  it("is not inferred from a file that is four minutes in the future", async () => {
    const root = expiredMaster();
    writtenLater(root, manifest, 4 * 60_000);
    expect((await on(root, "plan")).code).toBe(0);
  });

  it("is accepted with --accept-clock, which the plan and the journal record", async () => {
    const root = expiredMaster();
    writtenLater(root);
    const result = await on(root, ...renewal, "--accept-clock");
    expect(result).toMatchObject({ code: 0, err: "" });
    expect(result.out).toMatch(catalogPattern(en.plan.notices["clock-accepted"]));
    const [run] = await runsOf(root);
    const [first = ""] = journalOf(root, run?.run ?? "").split("\n");
    expect(JSON.parse(first)).toMatchObject({
      body: { type: "run-started", clock: [{ code: "clock-behind-file" }] },
    });
    const { out } = await on(root, "runs", "report", "last");
    expect(out).toMatch(
      regex`${catalogPattern(runReportEn.event.acceptedClock, "")}file\S+kube-apiserver\S+ 2\d{3}-`,
    );
  });

  it("blocks a saved plan that was created with a correct clock", async () => {
    const root = expiredMaster();
    const plan = join(root, "../m1.plan");
    expect((await on(root, "plan", "apiserver", "--out", plan)).code).toBe(0);
    writtenLater(root);
    const before = wholeTree(root);
    const refused = await on(root, "apply", plan, "--yes");
    expect(refused.code).toBe(4);
    expect(refused.err).toMatch(clockBehind);
    expect(wholeTree(root)).toEqual(before);
    expect((await on(root, "apply", plan, "--yes", "--accept-clock")).code).toBe(0);
  });

  it("is detected from the journal of a run, which can still be rolled back", async () => {
    const root = expiredMaster();
    expect((await on(root, ...renewal)).code).toBe(0);
    // Every file would show the same skew. Here the journal is the only evidence.
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() - hour });
    const refused = await on(root, "plan");
    expect(refused.code).toBe(4);
    expect(refused.err).toMatch(catalogPattern(en.refusals["clock-behind-run"]));
    expect((await on(root, "rollback", "last", "--yes")).code).toBe(0);
  });

  it("does not block read-only commands", async () => {
    const root = expiredMaster();
    writtenLater(root);
    expect((await on(root, "check")).code).toBe(3);
    expect((await on(root, "runs", "list")).code).toBe(0);
  });
});

describe("a clock that is far ahead, without another machine to compare with", () => {
  const year = 366 * 24 * hour;

  /** Returns a control-plane node that is healthy today, on a date long after its certificates expire. */
  async function healthyControlPlane(): Promise<string> {
    const root = expiredMaster();
    expect((await on(root, "renew", "--all", "--yes", "--key-algorithm", "ECDSA-P256")).code).toBe(0);
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 2 * year });
    return root;
  }

  it("is reported before a renewal is advised", async () => {
    const root = await healthyControlPlane();
    const bare = await on(root);
    expect(bare.code).toBe(3);
    expect(bare.out).toMatch(catalogPattern(en.findings["clock-ahead"], { params: { by: "file" } }));
    expect(bare.out).toContain(
      `Next: date -u; then perennial init --root ${root}; then perennial renew -f cluster.yaml`,
    );
    const check = await on(root, "check");
    expect(check.out.trim().split("\n").at(-1)).toMatch(/^Next: date -u; then /);
    const diagnosis = await on(root, "diagnose");
    const command = diagnosis.out.trim().split("\n").at(-1) ?? "";
    expect(command).toMatch(/date -u$/);
    expect(execFileSync("sh", ["-c", command], { encoding: "utf8" })).toMatch(/\bUTC\b/);
  });

  it("makes an unattended renewal refuse", async () => {
    const root = await healthyControlPlane();
    const before = wholeTree(root);
    const { code, out } = await on(root, "renew", "--unattended", "-o", "json");
    expect(code).toBe(4);
    expect(out).toContain('"why":"clock"');
    expect(wholeTree(root)).toEqual(before);
  });

  it("makes renew prompt about it", async () => {
    const root = await healthyControlPlane();
    const before = wholeTree(root);
    const prompted = await runCli(["renew", "--root", root], { answer: "no" });
    expect(prompted.err).toMatch(catalogPattern(cliEn.ask.clock));
    expect(prompted.code).not.toBe(0);
    expect(wholeTree(root)).toEqual(before);
  });

  it("is not suspected on a node that wrote files after its certificates expired", async () => {
    const root = expiredMaster();
    expect((await on(root)).out).not.toContain("date -u");
    expect((await on(root, "plan")).out).not.toMatch(catalogPattern(en.plan.head.clock, { by: "file" }));
  });
});

describe("the maintenance window of a run", () => {
  it.each(["renew apiserver", "repair webhook/policy", "csr install signed"])(
    "keeps %s from starting outside it",
    async (line) => {
      const root = expiredMaster();
      const before = wholeTree(root);
      const refused = await on(root, ...line.split(" "), "--yes", "--window", windowOf(-2 * hour, -hour));
      expect(refused.code).toBe(4);
      expect(refused.err).toMatch(regex`^error: ${catalogPattern(en.errors["outside-window"])}`);
      expect(wholeTree(root)).toEqual(before);
    },
  );
});
