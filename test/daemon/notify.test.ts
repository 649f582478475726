// Which receiver is notified of what, and how the outbox handles failures.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, describe, expect, it } from "vitest";
import { defaultRenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";
import { freshFolder } from "../support/fixtures.ts";
import { closeServers } from "../support/tls-server.ts";
import { configure, type Fleet, listAlerts, startFleet, startReceiver, urlToken } from "./receivers.ts";
import { createFile, minuteMs } from "./simulated.ts";

afterAll(closeServers);

const alertmanager = { name: "hook", kind: "alertmanager" };

function readMetric({ daemon }: Fleet, name: string): number {
  const text = gunzipSync(daemon.service.metrics()).toString();
  return Number(new RegExp(`^perennial_${name}\\{receiver="hook"\\} (\\d+)$`, "m").exec(text)?.[1]);
}

function listLogs({ daemon }: Fleet, event: string): Fleet["daemon"]["logs"] {
  return daemon.logs.filter((entry) => entry["event"] === event);
}

async function relabel(fleet: Fleet, id: string, team: string): Promise<void> {
  fleet.files.set(id, createFile({ id, labels: { team } }));
  await fleet.pass(11_000);
}

describe("routing", () => {
  it("sends a change once, also across a restart, and resolves with the labels that fired (fault 17)", async () => {
    const hook = await startReceiver();
    const fleet = await startFleet({ a: "healthy" }, { notify: await configure([hook, alertmanager]) });
    await fleet.set("a", "critical");
    await fleet.restart();
    await fleet.set("a", "critical");
    await fleet.set("a", "healthy");
    expect(listAlerts(hook)).toEqual(["a firing critical", "a resolved critical"]);
    const [fired, resolved] = hook.accepted.flatMap(({ alerts }) => alerts);
    expect(fired).toMatchObject({
      labels: { alertname: "PerennialCluster" },
      generatorURL: "https://perennial.example/clusters/a",
    });
    expect(resolved).toMatchObject({ labels: fired?.labels, startsAt: fired?.startsAt });
  });

  it("resolves the old alert when the severity changes (fault 17), and applies min_severity", async () => {
    const [hook, pager] = [await startReceiver(), await startReceiver()];
    const notify = await configure(
      [hook, alertmanager],
      [pager, { kind: "alertmanager", min_severity: "critical" }],
    );
    const fleet = await startFleet({ a: "warning" }, { notify });
    for (const condition of ["critical", "warning", "healthy"] as const) await fleet.set("a", condition);
    expect(listAlerts(hook)).toEqual(
      ["warning", "critical", "warning"].flatMap((severity) => [
        `a firing ${severity}`,
        `a resolved ${severity}`,
      ]),
    );
    expect(listAlerts(pager)).toEqual(["a firing critical", "a resolved critical"]);
  });

  it("routes by label, and sends the resolution to every receiver that got the alert", async () => {
    const [red, blue, green] = [await startReceiver(), await startReceiver(), await startReceiver()];
    const notify = await configure(
      [red, { kind: "alertmanager", selector: "team=red" }],
      [blue, { kind: "alertmanager", selector: "team=blue" }],
      [green, { kind: "alertmanager", selector: "team=green" }],
    );
    const fleet = await startFleet({ a: "healthy" }, { notify });
    await relabel(fleet, "a", "red");
    await fleet.set("a", "warning");
    expect([red, blue].map(listAlerts)).toEqual([["a firing warning"], []]);
    await relabel(fleet, "a", "blue");
    await fleet.set("a", "healthy");
    const both = ["a firing warning", "a resolved warning"];
    expect([red, blue, green].map(listAlerts)).toEqual([both, both, []]);
  });

  it("resolves the alert of a cluster whose file is removed", async () => {
    const hook = await startReceiver();
    const fleet = await startFleet({ a: "warning" }, { notify: await configure([hook, alertmanager]) });
    fleet.files.delete("a");
    await fleet.pass(11_000);
    expect(listAlerts(hook)).toEqual(["a firing warning", "a resolved warning"]);
    expect(hook.accepted[1]?.body).toContain("The cluster file was removed");
  });

  it("tells a new receiver the current problems, not the past", async () => {
    const fleet = await startFleet({ a: "critical", b: "critical" }, {});
    await fleet.set("a", "healthy");
    await fleet.set("b", "warning");
    const hook = await startReceiver();
    await fleet.restart({ notify: await configure([hook, alertmanager]) });
    expect(listAlerts(hook)).toEqual(["b firing warning"]);
  });

  it("repeats nothing that release 0.1 has sent, and resolves its alerts", async () => {
    const stateDirectory = freshFolder();
    mkdirSync(join(stateDirectory, "plans"));
    writeFileSync(join(stateDirectory, "notified.json"), JSON.stringify({ a: "down", b: "due", c: "well" }));
    const hook = await startReceiver();
    const notify = await configure([hook, alertmanager]);
    const fleet = await startFleet({ a: "critical", b: "warning", c: "warning" }, { notify, stateDirectory });
    await fleet.restart();
    await fleet.set("a", "healthy");
    expect(listAlerts(hook)).toEqual(["c firing warning", "a resolved critical"]);
  });

  it("reports a finished automatic renewal, unless min_severity excludes it", async () => {
    const [chat, quiet] = [await startReceiver(), await startReceiver()];
    const notify = await configure(
      [chat, { kind: "slack" }],
      [quiet, { kind: "slack", min_severity: "warning" }],
    );
    const file = createFile({ id: "tke-global", policy: { ...defaultRenewalPolicy, leaves: "alone" } });
    const fleet = await startFleet(null, { notify, source: { directory: "", list: async () => [file] } });
    await fleet.pass(minuteMs);
    const [run] = fleet.daemon.service.runs("en");
    expect(run?.state).toBe("succeeded");
    expect(chat.accepted.map(({ text }) => text).join("\n")).toContain(
      `tke-global: The automatic run succeeded\n${run?.title}\nhttps://perennial.example/runs/${run?.id}`,
    );
    expect(quiet.accepted.filter(({ text }) => text.includes("succeeded"))).toEqual([]);
  });

  it("reports a run that did not succeed as an update of the cluster's alert", async () => {
    const hook = await startReceiver();
    const source = { directory: "", list: async () => [createFile({ id: "tke-global" })] };
    const fleet = await startFleet(null, { notify: await configure([hook, alertmanager]), source });
    const { service } = fleet.daemon;
    const user = { user: "wang", role: "admin" } as const;
    await service.approve(service.plans("en")[0]!.id, { start: "now", ticket: "", allowed: false }, user);
    // A run that is stopped before its files are staged would be cancelled.
    await fleet.pass(7000);
    await service.stopRun(service.runs("en")[0]!.id, user);
    await fleet.pass(minuteMs);
    expect(hook.accepted.flatMap(({ alerts }) => alerts)).toContainEqual(
      expect.objectContaining({
        status: "firing",
        labels: { alertname: "PerennialCluster", cluster: "tke-global", severity: "warning" },
        annotations: expect.objectContaining({
          summary: expect.stringMatching(/expire.*\. The run was interrupted$/),
        }),
      }),
    );
  });
});

describe("delivery", () => {
  it("keeps undelivered messages across a crash, in order (fault 15)", async () => {
    const [hook, other] = [await startReceiver(), await startReceiver()];
    hook.reply = () => ({ status: 503 });
    const notify = await configure([hook, alertmanager], [other, { kind: "alertmanager" }]);
    const fleet = await startFleet({ a: "warning" }, { notify });
    await fleet.set("a", "healthy");
    await fleet.set("a", "critical");
    expect(readMetric(fleet, "notifications_pending")).toBe(3);
    hook.reply = () => null;
    await fleet.restart();
    const expected = ["a firing warning", "a resolved warning", "a firing critical"];
    expect([hook, other].map(listAlerts)).toEqual([expected, expected]);
    expect(readMetric(fleet, "notifications_pending")).toBe(0);
  });

  it("backs off, drops nothing if the webhook itself fails, and logs no token", async () => {
    const hook = await startReceiver();
    const replies = [
      { status: 500 },
      { status: 200, body: '{"errcode":310000,"errmsg":"sign not match"}' },
      { status: 302 },
      { status: 404 },
      { status: 429, headers: { "Retry-After": "700" } },
    ];
    hook.reply = () => replies.shift() ?? null;
    const notify = await configure([hook, { name: "hook", kind: "dingtalk" }]);
    const fleet = await startFleet({ a: "critical" }, { notify });
    await fleet.pass(14 * minuteMs);
    expect(hook.requests).toHaveLength(5);
    await fleet.pass(minuteMs);
    expect(hook.accepted).toHaveLength(1);
    const failures = listLogs(fleet, "not-notified");
    expect(failures.map((entry) => entry["again_in_seconds"])).toEqual([3.5, 5, 30, 120, 700]);
    expect(failures[1]?.["error"]).toContain("310000 sign not match");
    expect(listLogs(fleet, "notified")).toMatchObject([
      { receiver: "dingtalk", cluster: "a", standing: "down" },
    ]);
    expect(JSON.stringify(fleet.daemon.logs)).not.toContain(urlToken);
    expect(readMetric(fleet, "notification_failures_total")).toBe(5);
  });

  it("delivers the other messages if one is always rejected", async () => {
    const hook = await startReceiver();
    hook.reply = ({ text }) => (text.includes("-f a.yaml") ? { status: 400, body: "invalid_payload" } : null);
    const notify = await configure([hook, { name: "hook", kind: "slack" }]);
    const fleet = await startFleet({ a: "critical", b: "warning" }, { notify });
    const listClusters = (): readonly string[] => hook.accepted.map(({ text }) => text.charAt(0));
    await fleet.pass(4 * minuteMs);
    expect(listClusters()).toEqual(["b"]);
    expect(readMetric(fleet, "notifications_pending")).toBe(1);
    await fleet.set("a", "healthy");
    await fleet.pass(3_000);
    expect(listClusters()).toEqual(["b", "a"]);
    expect(listLogs(fleet, "notification-dropped")).toMatchObject([
      { cluster: "a", error: expect.stringContaining("HTTP 400 invalid_payload") },
    ]);
    expect(readMetric(fleet, "notifications_dropped_total")).toBe(1);
  });

  it.each([
    ["dingtalk", 20_000],
    ["wecom", 2_048],
  ])("combines messages for %s within its limits, urgent ones first (row 25)", async (kind, maxBytes) => {
    const ids = Array.from({ length: 100 }, (_, index) => `c${index}`);
    const fleet = await startFleet(
      { ...Object.fromEntries(ids.map((id) => [id, "warning"] as const)), z: "critical" },
      {},
    );
    const hook = await startReceiver();
    await fleet.restart({ notify: await configure([hook, { kind, lang: "zh" }]) });
    await fleet.pass(minuteMs);
    const sent = hook.accepted.flatMap(({ text }) =>
      text.split("\n\n").map((part) => part.slice(0, part.indexOf(":"))),
    );
    expect(sent[0]).toBe("z");
    expect(sent.slice(1).toSorted()).toEqual(ids.toSorted());
    expect(hook.requests.length).toBeLessThanOrEqual(20);
    for (const { text, body } of hook.requests)
      expect(Buffer.byteLength(kind === "wecom" ? text : body)).toBeLessThanOrEqual(maxBytes);
  });

  it("stays below DingTalk's 20 requests a minute while changes keep coming (row 25)", async () => {
    const hook = await startReceiver();
    const fleet = await startFleet(
      { a: "healthy" },
      { notify: await configure([hook, { kind: "dingtalk" }]) },
    );
    for (let second = 0; second < 60; second += 1)
      await fleet.set("a", second % 2 === 0 ? "critical" : "healthy");
    expect(hook.requests.length).toBeLessThanOrEqual(20);
    await fleet.pass(5_000);
    expect(hook.accepted.flatMap(({ text }) => text.split("\n\n"))).toHaveLength(60);
  });
});
