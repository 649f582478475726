// Commands in the output for several nodes work verbatim and target the right node.
import { copyFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { check } from "../../src/core/checks/check.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { nextStep } from "../../src/core/plan/next-step/next-step.ts";
import { trialPlanner } from "../../src/core/plan/next-step/trial-renewal.ts";
import { adviseGroup } from "../../src/report/catalog/findings/advice.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { toAdviceScope } from "../../src/report/text/checks/finding-text.ts";
import { nextStepToJson } from "../../src/report/text/checks/next-step-text.ts";
import { formatError } from "../../src/report/text/error-text.ts";
import { catalogPattern, multilineRegex, reasonPattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { factsOf } from "../support/control-plane.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";

const now = Date.UTC(2026, 10, 22, 16);
const pki = "etc/kubernetes/pki";

/** Returns three expired control-plane nodes and the arguments that select them. */
function cluster(spoil: (root: (name: string) => string) => void): readonly string[] {
  const directory = freshFolder();
  const roots = new Map(["m1", "m2", "m3"].map((name) => [name, fixture(`kubeadm-ha-expired/${name}`)]));
  spoil((name) => roots.get(name) ?? "");
  const nodes = [...roots].map(([name, root]) => `- {name: ${name}, root: ${root}}`);
  const file = join(directory, "prod.yaml");
  writeFileSync(
    file,
    ["apiVersion: perennial/v1", "kind: Cluster", "name: prod", "nodes:", ...nodes, ""].join("\n"),
  );
  return ["-f", file];
}

describe("an external CA", () => {
  let args: readonly string[];
  beforeAll(() => {
    args = cluster((root) => {
      for (const name of ["m1", "m2", "m3"]) rmSync(join(root(name), pki, "ca.key"));
    });
  });

  it.each(["en", "zh"] as const)("gets the CSRs of all nodes at once (%s)", async (lang) => {
    const again = args.join(" ");
    for (const command of [[], ["check"]]) {
      const { out } = await runCli([...command, ...args], { now, lang });
      expect(out).toContain(`perennial csr generate --out requests ${again}`);
    }
    const refused = await runCli(["plan", "m2/apiserver", ...args], { now, lang });
    expect(refused.code).toBe(4);
    expect(refused.err).toContain(`perennial csr generate m2/apiserver --out DIR ${again}`);
    expect(refused.err).toContain(`perennial csr install DIR ${again}`);
  });

  it("is counted once, and may be a lost key if its certificates have expired", async () => {
    const { out } = await runCli(["check", ...args], { now });
    expect(out).toContain("the private key of CA ca was not found");
    expect(out).not.toContain("no action is needed until");
    expect(out).toContain("perennial rotate ca --lost-key --restart-workloads --accept-outage");
  });

  it("is the next step, without a renewal, if the kubelets' certificates have expired", async () => {
    const facts = await factsOf(fixture("kubeadm-external-ca-expired/m1"), now);
    const findings = check(facts, { withinMs: 0 });
    const plan = trialPlanner(facts, null);
    const situation = { facts, findings, withinSeconds: 0, hasClusterFile: false, peers: null, plan };
    expect(nextStep(situation).code).toBe("renew");
    const next = nextStep({ ...situation, restartsProcesses: true });
    const context = { at: now, nodes: ["m1"], root: "/", next };
    expect(nextStepToJson(next, context).actions.map(({ command }) => command)).toEqual([
      "perennial csr generate --out requests",
    ]);
    const [first, ...others] = findings.filter(({ code }) => code === "certificate-expired");
    const actions = adviseGroup([first!, ...others], toAdviceScope(context));
    expect(actions?.map(({ code }) => code)).toEqual(["write-requests", "install-signed", "borrow-ca-key"]);
  });

  it("is one hint for all nodes in a refusal, which ends with the lost key", async () => {
    const { err } = await runCli(["renew", "apiserver", "--yes", ...args], { now });
    expect(err.match(/(?<=^hint: .*: perennial ).*(?= -f)/gm)).toEqual([
      "csr generate m1/apiserver m2/apiserver m3/apiserver --out DIR",
      "csr install DIR",
      "rotate ca --lost-key --restart-workloads",
    ]);
  });
});

describe("a problem on one node", () => {
  let args: readonly string[];
  beforeAll(() => {
    args = cluster((root) => {
      rmSync(join(root("m1"), pki, "apiserver.crt"));
      writeFileSync(join(root("m2"), pki, "sa.pub"), "nothing\n");
      writeFileSync(join(root("m3"), "etc/kubernetes/manifests/etcd.yaml"), "{\n");
      writeFileSync(join(root("m3"), pki, "etcd/peer.crt"), "nothing\n");
    });
  });

  it.each(["en", "zh"] as const)("is fixed on that node only (%s)", async (lang) => {
    const { out } = await runCli(["check", ...args], { now, lang });
    const again = args.join(" ");
    expect(out).toContain(`perennial renew m1/apiserver ${again}`);
    expect(out).toContain(`perennial renew m3/etcd-peer ${again}`);
    expect(out).not.toMatch(/renew (?:apiserver|etcd-peer) /);
    expect(out).toContain(`m3:/etc/kubernetes/manifests/etcd.yaml${lang === "zh" ? "：" : ": "}`);
  });

  it.each(["en", "zh"] as const)("never advises renewing the service account key pair (%s)", async (lang) => {
    const { out } = await runCli(["check", ...args], { now, lang });
    expect(out).toMatch(/m2\/sa.*sa\.pub/);
    expect(out).not.toMatch(/renew (?:m2\/)?sa /);
  });

  it("diagnose advises renewing all nodes in one run, and does not ask for a cluster file", async () => {
    const damaged = cluster((root) =>
      copyFileSync(join(root("m2"), pki, "etcd/server.key"), join(root("m2"), pki, "etcd/peer.key")),
    );
    const { out } = await runCli(["diagnose", ...damaged], { now });
    expect(out).toContain("(etcd-peer)");
    expect(out).toContain(`perennial renew ${damaged.join(" ")}`);
    expect(out).not.toContain("perennial init");
  });
});

describe("Chinese output", () => {
  it("translates the state of a finished run", () => {
    const error = new AppError("run-not-open", { run: "r1", state: "rolled-back" });
    expect(formatError(error, "zh")).toMatch(
      multilineRegex`^error: ${catalogPattern(zh.errors["run-not-open"], { run: "r1", state: "rolled-back" })}$`,
    );
  });

  it("names who does the manual steps, and where", () => {
    const held = { path: "/x/lock", node: "m2", holder: "ann", sinceAt: now, host: "by hand", pid: 0 };
    const error = new AppError("locked", { ...held, what: "runbook", alive: true });
    expect(formatError(error, "zh")).toMatch(
      catalogPattern(zh.errors.locked, { pid: 0, node: "m2", what: "runbook" }),
    );
  });

  it("has no English in its reasons", async () => {
    const { err } = await runCli(["check", "-f", freshFolder()], { now, lang: "zh" });
    expect(err).toMatch(reasonPattern("no-yaml-files", {}, "zh"));
  });

  it("has no help line that begins with closing punctuation", async () => {
    for (const command of ["plan", "renew", "check", "runs report"]) {
      const { out } = await runCli([...command.split(" "), "--help-all"], { lang: "zh", width: 80 });
      expect(out).not.toMatch(/^\s*[，。；：、）]/mu);
      expect(out).toMatch(/^用法：perennial/);
      expect(out).not.toContain("(default");
    }
  });
});
