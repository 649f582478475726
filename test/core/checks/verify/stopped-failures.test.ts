// Whether an authentication failure in a container's log is still a problem.
import { expect, it } from "vitest";
import { sweepProofs } from "../../../../src/core/checks/verify/proofs.ts";
import { sweepFindings } from "../../../../src/core/checks/verify/sweep-findings.ts";
import type { ClusterScan } from "../../../../src/core/model/checks/verification.ts";
import type { LiveFacts } from "../../../../src/core/model/cluster/live.ts";
import { renderFinding } from "../../../../src/report/text/checks/finding-text.ts";

const at = Date.parse("2026-03-01T10:00:00Z");
const container = { pod: "kube-system/metrics", container: "main", node: "w1" };

it.each([
  { age: 60, isCrashLooping: false, severity: "warning", outcome: "failed" },
  { age: 120, isCrashLooping: false, severity: "info", outcome: "proved" },
  { age: 120, isCrashLooping: true, severity: "warning", outcome: "failed" },
])(
  "a failure $age s ago, crash-looping $isCrashLooping, has the severity $severity",
  ({ age, isCrashLooping, severity, outcome }) => {
    const value: ClusterScan = {
      nodes: { state: "seen", value: [] },
      containers: { state: "seen", value: [{ ...container, restarts: 0, isCrashLooping }] },
      logs: {
        state: "seen",
        value: [{ ...container, count: 1, line: "Unauthorized", loggedAt: at - age * 1000 }],
      },
      logsRead: 1,
      apiBackends: { state: "skipped" },
    };
    const sweep = { state: "seen", value } as const;

    expect(
      sweepFindings(sweep, { node: "m1", at }).find(({ code }) => code === "log-unauthorized"),
    ).toMatchObject({ severity });
    expect(sweepProofs(sweep, at).find(({ kind }) => kind === "logs")).toMatchObject({ outcome });
  },
);

it.each([
  { sinceStart: 20, line: "Unauthorized", severity: "info", outcome: "skipped" },
  { sinceStart: 150, line: "Unauthorized", severity: "warning", outcome: "failed" },
  {
    sinceStart: 20,
    line: "x509: certificate signed by unknown authority",
    severity: "warning",
    outcome: "failed",
  },
])(
  "$line, $sinceStart s after the control plane started, has the severity $severity",
  ({ sinceStart, line, severity, outcome }) => {
    const loggedAt = at - 10_000;
    const value: ClusterScan = {
      nodes: { state: "seen", value: [] },
      containers: { state: "seen", value: [{ ...container, restarts: 0, isCrashLooping: false }] },
      logs: { state: "seen", value: [{ ...container, count: 1, line, loggedAt }] },
      logsRead: 1,
      startedAt: loggedAt - sinceStart * 1000,
      apiBackends: { state: "skipped" },
    };
    const sweep = { state: "seen", value } as const;

    expect(sweepFindings(sweep, { node: "m1", at })).toMatchObject([{ code: "log-unauthorized", severity }]);
    expect(sweepProofs(sweep, at).find(({ kind }) => kind === "logs")).toMatchObject({ outcome });
  },
);

it.each([
  { name: "kube-controller-manager", isStopped: true },
  { name: "etcd", isStopped: false },
])("advises stopping the container of $name, which is rejected: $isStopped", ({ name, isStopped }) => {
  const log = { pod: `kube-system/${name}-m3`, container: name, node: "m3" };
  const value: ClusterScan = {
    nodes: { state: "seen", value: [] },
    containers: { state: "seen", value: [] },
    logs: { state: "seen", value: [{ ...log, count: 9, line: "Unauthorized", loggedAt: at }] },
    logsRead: 1,
    apiBackends: { state: "skipped" },
  };
  const live = ["m1", "m3"].map(
    (node) =>
      ({
        inventory: { node },
        processes: new Map([
          [name, { container: { through: "docker /run/docker.sock", name, id: `on-${node}` } }],
        ]),
      }) as unknown as LiveFacts,
  );

  const [finding] = sweepFindings({ state: "seen", value }, { node: "m1", at, live });

  const { next } = renderFinding(finding!, { at, nodes: [], root: "/", targetArgs: [] }, "en");
  expect(/stop .*on-m3/.test(next.at(-1) ?? "")).toBe(isStopped);
});
