// The next command and the machine to run it on: the last lines of a plan and of a check, and the commands of
// findings for several nodes.
import { describe, expect, it } from "vitest";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import type { RestartStep } from "../../src/core/model/plan/live-step.ts";
import { noReason } from "../../src/core/model/reason.ts";
import { nextStep } from "../../src/core/plan/next-step/next-step.ts";
import { en } from "../../src/report/catalog/en.ts";
import { messagesFor } from "../../src/report/messages.ts";
import { renderCheck } from "../../src/report/text/checks/check-text.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { renderPlan } from "../../src/report/text/plans/plan-text.ts";
import { anyValue, anyExcept, messagePattern } from "../support/catalog-patterns.ts";
import { finding, validAt, validCheck } from "./check-samples.ts";
import { samplePlan } from "./plan-samples.ts";

const plain = { lang: "en", color: false, wide: false } as const;
const masters = { at: validAt, nodes: ["m1", "m2"], root: "/", targetArgs: ["-f", "cluster.yaml"] };
const copies = { path: "/m/etcd.yaml.bak", original: "/m/etcd.yaml" };
const away = "mkdir -p /manifests-kept && mv /m/etcd.yaml.bak /manifests-kept/";

function restartStep(consumer: string, when: RestartStep["when"]): RestartStep {
  const times = { graceSeconds: 1, reloadSeconds: 1, timeoutSeconds: 1 };
  const health = {
    form: "http",
    endpoint: { scheme: "http", host: "127.0.0.1", port: 1, serverName: null },
    path: "/healthz",
  } as const;
  return {
    kind: "bounce",
    id: `m1/bounce/${consumer}`,
    consumer,
    when,
    ...times,
    health,
    demands: [],
    access: null,
  };
}

describe("a plan", () => {
  const steps = [restartStep("kubelet", "always"), restartStep("etcd", "if-needed")];
  const { phases } = samplePlan();
  const plan = samplePlan({
    phases: [...phases, { id: "restart", nodes: [{ node: "m1", steps }] }],
    notices: [{ code: "manifests-copied", node: "m1", paths: [copies.path] }],
  });

  it("ends with the command that applies it, and starts with its prerequisites", () => {
    const lines = renderPlan(plan, { ...plain, next: "perennial renew" })
      .trimEnd()
      .split("\n");
    expect(lines.at(-1)).toBe(en.plan.head.next("perennial renew"));
    expect(lines[2]).toBe(
      en.plan.head.first(`${en.places.node("m1")}: ${en.actions["move-manifest-copy"]}: ${away}`),
    );
    expect(renderPlan(plan, plain)).not.toMatch(messagePattern(en.plan.head.next(anyValue)));
  });

  it.each(["en", "zh"] as const)("names the processes that a step restarts (%s)", (lang) => {
    const { plan: messages, phases: phaseMessages } = messagesFor(lang);
    const text = renderPlan(plan, { ...plain, lang });
    const names = ["kubelet", messages.ifNeeded("etcd")];
    expect(text).toContain(`${messages.head.restarts(names, [], messages.comma)}\n`);
    expect(text).toContain(phaseMessages.restart.line(anyExcept({ processes: names.join(messages.comma) })));
  });
});

describe("a command on a node's files", () => {
  const copied = finding("manifest-copied", copies, { severity: "warning" });

  it("names the node to run it on if there are several", () => {
    expect(renderFinding(copied, masters, "en").next).toEqual([
      `${en.places.node("m1")}: ${en.actions["move-manifest-copy"]}: ${away}`,
    ]);
    expect(renderFinding(copied, masters, "zh").next[0]).toMatch(/^在 m1 上：/);
    expect(renderFinding(copied, { ...masters, nodes: ["m1"] }, "en").next).toEqual([
      `${en.actions["move-manifest-copy"]}: ${away}`,
    ]);
    const dead = finding(
      "process-down",
      { consumer: "etcd", state: "exited", detail: noReason },
      { severity: "critical" },
    );
    expect(renderFinding(dead, masters, "en").next[0]).toMatch(
      messagePattern(`${en.places.node("m1")}: ${en.actions["read-log"]({ consumer: anyValue })}: tail `),
    );
  });
});

describe("a check with an interrupted run", () => {
  const lastLine = (...findings: readonly AnyFinding[]): string =>
    renderCheck(
      validCheck({
        ...masters,
        findings,
        worst: "critical",
        next: nextStep({
          facts: null,
          findings,
          withinSeconds: 0,
          hasClusterFile: true,
          peers: null,
          plan: () => null,
        }),
      }),
      { ...plain, targetArgs: masters.targetArgs },
    )
      .trimEnd()
      .split("\n")
      .at(-1) ?? "";
  const open = finding("run-unfinished", { run: "20261122T160000Z-aaaaaa" }, { slot: null });

  it("ends with the command that resumes it", () => {
    expect(lastLine(open)).toBe(en.nextStep.here("perennial resume -f cluster.yaml"));
  });

  it("names the other machine if the run belongs to it", () => {
    const own = { reach: "ssh", where: "m2" } as const;
    expect(lastLine({ ...open, params: { ...open.params, own } })).toBe(
      `  -> ${en.places.node("m1")}: ${en.actions["finish-run"]}: perennial resume`,
    );
  });
});
