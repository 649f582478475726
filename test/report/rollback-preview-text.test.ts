// The text that describes what a rollback would restore, and what is down afterwards.
import { describe, expect, it } from "vitest";
import { foreignText, noReason } from "../../src/core/model/reason.ts";
import type { RollbackImpact } from "../../src/core/model/run/rollback-impact.ts";
import { messagesFor } from "../../src/report/messages.ts";
import {
  rollbackRestoresExpired,
  renderDownProcesses,
  renderRollbackPreview,
} from "../../src/report/text/runs/rollback-preview-text.ts";

const ended = (node: string, name: string, day = "2025-01-01"): RollbackImpact["ended"][number] => ({
  slot: `${node}/${name}`,
  node,
  name,
  notAfter: Date.parse(`${day}T03:04:05Z`),
});

const outlook: RollbackImpact = {
  run: "R",
  ended: [ended("m1", "apiserver"), ended("m1", "admin.conf"), ended("m1", "etcd-server", "2025-02-01")],
  dead: [
    { node: "m1", consumer: "etcd" },
    { node: "m1", consumer: "kube-apiserver" },
  ],
};

const [english, chinese] = [messagesFor("en").rollback, messagesFor("zh").rollback];
const commands = { renew: "perennial renew", verify: "perennial verify" };

describe("the preview of a rollback", () => {
  it("shows what expired when and what stops working, and asks for a specific confirmation", () => {
    expect(renderRollbackPreview(outlook, { lang: "en" })).toEqual({
      text: [
        english.ended("R"),
        `  ${english.certificates("apiserver, admin.conf", Date.UTC(2025, 0, 1))}`,
        `  ${english.certificates("etcd-server", Date.UTC(2025, 1, 1))}`,
        english.dead,
        "  m1: etcd, kube-apiserver",
        "",
      ].join("\n"),
      question: english.ask,
    });
  });

  it("is translated into Chinese, with a confirmation that any console can type", () => {
    const { text, question } = renderRollbackPreview(outlook, { lang: "zh" });
    expect(text).toContain(`  ${chinese.certificates("apiserver、admin.conf", Date.UTC(2025, 0, 1))}\n`);
    expect(text).toContain(`${chinese.dead}\n  m1：etcd、kube-apiserver\n`);
    expect(question).toBe(chinese.ask);
    expect(question).toContain("expired");
  });

  it("names the node of each certificate if there are several nodes", () => {
    const many = { ...outlook, ended: [ended("m1", "apiserver"), ended("m2", "apiserver")], dead: [] };
    expect(renderRollbackPreview(many, { lang: "en" }).text).toContain(
      `  ${english.certificates("m1/apiserver, m2/apiserver", Date.UTC(2025, 0, 1))}`,
    );
    expect(renderRollbackPreview(many, { lang: "en" }).text).toContain(english.noneDead);
  });

  it("warns about the workloads that use restored API objects", () => {
    const objects = {
      run: "R",
      ended: [ended("", "secrets/a/b")],
      dead: [],
      workloads: ["deployment/a/web"],
    };
    const { text } = renderRollbackPreview(objects, { lang: "en" });
    expect(text.split(english.notRestarted)[1]).toBe("\n  deployment/a/web\n");
    expect(text).not.toContain(english.noneDead);
  });

  it("needs no prompt while all certificates are valid", () => {
    const valid = { ...outlook, ended: [], dead: [] };
    expect([rollbackRestoresExpired(valid), rollbackRestoresExpired(outlook)]).toEqual([false, true]);
    expect(renderRollbackPreview(valid, { lang: "en" }).text).toBe("");
  });
});

describe("processes that are down after a rollback", () => {
  it("are split into expected and unexpected ones", () => {
    const down = [
      { node: "m1", consumer: "etcd", reason: noReason, isExpected: true },
      { node: "m1", consumer: "kubelet", reason: foreignText("ECONNREFUSED"), isExpected: false },
    ];
    expect(renderDownProcesses(down, { lang: "en", ...commands })).toEqual([
      english.downExpected("etcd", commands.renew),
      english.downOther("kubelet (ECONNREFUSED)", commands.verify),
    ]);
    expect(renderDownProcesses(down, { lang: "zh", ...commands })[0]).toBe(
      chinese.downExpected("etcd", commands.renew),
    );
    expect(renderDownProcesses([], { lang: "en", ...commands })).toEqual([]);
  });
});
