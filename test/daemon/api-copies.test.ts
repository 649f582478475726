// How the daemon handles outdated copies in a cluster's API. test/lab/outdated-copies.integration.test.ts runs it against a real API server.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import type { StaleCopy } from "../../src/core/model/plan/stage.ts";
import { openClusterDirectory } from "../../src/daemon/cluster-directory.ts";
import type { Commands } from "../../src/daemon/commands/commands.ts";
import type { PlanSummary } from "../../src/daemon/model/plan-summary.ts";
import type { RunOrder } from "../../src/daemon/model/run.ts";
import { finding } from "../report/check-samples.ts";
import { freshFolder } from "../support/fixtures.ts";
import { hourMs, type ManualClock, onlyClusters, simulated, start } from "./simulated.ts";

/** Its policy renews leaf certificates without an approval. */
const cluster = "ci-runners";

function outdated(verdict: StaleCopy["verdict"], severity: AnyFinding["severity"]): AnyFinding {
  const params = {
    object: "secrets/a/b",
    sources: ["x"],
    notAfter: 0,
    hasKey: true,
    managedBy: null,
    verdict,
  };
  return { ...finding("api-copy-outdated", params), severity };
}

const apiOnly: PlanSummary = {
  digest: `sha256:${"ab".repeat(32)}`,
  madeAt: start,
  cluster,
  order: "rolling",
  nodes: [],
  members: 0,
  certificates: 0,
  authorities: [],
  restarts: [],
  steps: [],
  changes: [],
  endsAt: null,
  mustAllow: false,
  work: [],
  proofs: [],
  api: { objects: 1, workloads: 0, stages: [] },
};

/** The finding never goes away, as if a controller reverted the object after each run. */
async function withLastingFinding(lasting: AnyFinding) {
  const orders: RunOrder[] = [];
  const { service, clock } = await simulated(12, ({ source, commands, clock: { after, now } }) => {
    const own: Partial<Commands> = {
      scan: async (file, signal) => {
        const outcome = await commands.scan(file, signal);
        if ("failure" in outcome || file.id !== cluster) return outcome;
        return { scan: { ...outcome.scan, findings: [...outcome.scan.findings, lasting] } };
      },
      plan: async (file, ...rest) =>
        file.id === cluster ? { summary: apiOnly, document: "" } : commands.plan(file, ...rest),
      start: async (order) => void orders.push(order),
      follow: ({ key: run }, listener) =>
        after(10, () => {
          listener({ at: now(), result: { run, outcome: "succeeded", rolledBack: false } });
          listener({ at: now(), gone: true });
        }),
    };
    return { source: onlyClusters(source, [cluster]), commands: { ...commands, ...own } };
  });
  return {
    service,
    clock,
    plans: () => service.plans("en").filter((plan) => plan.cluster === cluster),
    approvers: () => orders.filter((order) => order.cluster === cluster).map(({ by }) => by),
  };
}

async function passHours(clock: ManualClock, hours: number): Promise<void> {
  for (let hour = 0; hour < hours; hour += 1) {
    await clock.pass(1000);
    await clock.jump(hourMs);
  }
}

it("never approves a plan with only API work automatically, so a reverted object causes no loop", async () => {
  const { service, clock, plans, approvers } = await withLastingFinding(outdated("update", "warning"));
  await passHours(clock, 3);
  expect(service.cluster(cluster, "en")?.row.status).toBe("due");
  expect(approvers()).toEqual([]);
  const approval = { start: "now", ticket: "", allowed: false };
  await service.approve(plans()[0]!.id, approval, { user: "wei", role: "admin" });
  await passHours(clock, 3);
  expect(approvers()).toEqual(["wei"]);
  expect(plans()).toMatchObject([{ state: "waiting", title: "Update 1 object in the API" }]);
});

it.each([
  ["warning", "healthy", "1 warning."],
  [
    "critical",
    "due",
    "The daemon does not update these certificate copies. See the findings for the next steps.",
  ],
] as const)("creates no plan for a copy that is not selected (%s)", async (severity, status, detail) => {
  const { service, plans } = await withLastingFinding(outdated("not-named", severity));
  expect(service.cluster(cluster, "en")?.row).toMatchObject({ status, detail });
  expect(plans()).toEqual([]);
});

it.each([
  ["copies: [secret/a/b]", true],
  ["copies: all", false],
  ["copies: [all]", false],
  ['copies: ["secret/*/*"]', false],
  ["upkeep: {copies: all}", false],
])("has no setting for --copies all: `%s` is valid: %s", async (setting, isValid) => {
  const directory = freshFolder();
  const head = "apiVersion: perennial/v1\nkind: Cluster\nname: one\nnodes:\n- {name: m1, root: /mnt/m1}\n";
  writeFileSync(join(directory, "one.yaml"), `${head}${setting}\n`);
  const [file] = await openClusterDirectory(directory, []).list();
  expect(file?.error === null).toBe(isValid);
});
