// The last section of a script and of a runbook: the work in the cluster's API.
import { describe, expect, it } from "vitest";
import { tryParseObjectName } from "../../src/core/model/cluster/api-object.ts";
import { manualStagesEn } from "../../src/report/catalog/manual-steps/en.ts";
import { manualStagesZh } from "../../src/report/catalog/manual-steps/zh.ts";
import { renderRunbook } from "../../src/report/runbook/plan-runbook.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";
import { empty, unreached, planWith } from "./manual-stages-support.ts";

describe("a runbook", () => {
  it("has no section about an API without outdated copies", async () => {
    expect(renderRunbook(await planWith(empty), { lang: "en" })).not.toContain(manualStagesEn.heading);
  });

  it.each([
    ["en", manualStagesEn.notSearched],
    ["zh", manualStagesZh.notSearched],
  ] as const)("reports an API that is down, and repeats every flag (%s)", async (lang, sentence) => {
    const plan = await planWith(unreached, {
      copies: "all",
      namedCopies: [tryParseObjectName("secret/a/b")!],
      restartsWorkloads: true,
      namedWorkloads: [tryParseObjectName("sts/a/db")!],
    });
    const section = renderRunbook(plan, { lang, targetArgs: [] }).split("\n## ").at(-1);
    expect(section).toContain(sentence);
    expect(section?.match(/^(?:perennial|kubectl) .*/gm)).toEqual([
      "perennial renew --copies all --copy secrets/a/b --restart-workloads --restart statefulsets.apps/a/db",
      expect.stringMatching(/admin\.conf -n a rollout restart statefulsets\/db$/),
    ]);
  });

  it("has no rollout for a named workload with a data volume", async () => {
    const workload = {
      kind: "deployment",
      namespace: "a",
      name: "db",
      hasEmptyDir: false,
      stopsFirst: "recreate",
    } as const;
    const stale = {
      workload,
      hasOldLoopback: false,
      loads: [],
      holdsOldCa: true,
      failsAt: null,
      verdict: "restart",
    } as const;
    const plan = await planWith(
      { ...empty, workloads: [stale] },
      { namedWorkloads: [tryParseObjectName("deployment/a/db")!] },
    );
    const runbook = renderRunbook(plan, { lang: "en" });
    expect(runbook).toContain(manualStagesEn.stopFirst("deployment/a/db"));
    expect(runbook).not.toContain("rollout restart");
  });

  it("for a CA renewal on files has the commands for cluster-info and the pods", async () => {
    const { out } = await runCli(["plan", "--runbook", "--ca", "ca", "--root", await controlPlane()]);
    expect(
      out
        .split("\n## ")
        .at(-1)
        ?.match(/^(?:perennial|kubectl) .*/gm),
    ).toEqual([
      "perennial renew",
      expect.stringMatching(/cluster-info .*base64 -w0 \/etc\/kubernetes\/pki\/ca\.crt/),
      "kubectl --kubeconfig /etc/kubernetes/admin.conf get daemonsets,deployments -n kube-system",
    ]);
  });

  it("is not saved as a plan that would ignore --copies all", async () => {
    const { code, err } = await runCli(["plan", "--runbook", "--out", "plan.json", "--copies", "all"]);
    expect([code, err]).toEqual([2, expect.stringContaining("--runbook --out and --copies all")]);
  });
});
