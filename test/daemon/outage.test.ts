// Which states of a running cluster override a maintenance window.
import { expect, it } from "vitest";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { defaultRenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";
import { noReason } from "../../src/core/model/reason.ts";
import type { ScanResult } from "../../src/daemon/model/scan-result.ts";
import { mayBeNeeded } from "../../src/daemon/policy/outage.ts";
import { finding } from "../report/check-samples.ts";
import { hourMs, simulated, start } from "./simulated.ts";

const all = ["m1", "m2", "m3"];
const expiredAt = start - hourMs;

function on(nodes: readonly string[], one: AnyFinding, severity: AnyFinding["severity"] = "critical") {
  return nodes.map((node): AnyFinding => ({ ...one, node, severity }));
}

const unhealthy = (consumer: string) =>
  finding("process-down", { consumer, state: "unwell", detail: noReason });
const servesExpired = (consumer: string) =>
  finding("served-expired", {
    consumer,
    endpoint: "",
    serialHex: "1",
    notAfter: expiredAt,
    storedNotAfter: null,
  });
const expired = finding("certificate-expired", { notAfter: expiredAt }, { severity: "critical" });
const etcdFails = finding("etcd-unwell", { problem: "no-status", detail: noReason });
const unreachable = finding("node-unreachable", {
  reach: "ssh",
  where: "",
  roles: ["control-plane", "etcd"],
  error: { code: "internal", params: { reason: noReason } },
});

interface Case {
  readonly title: string;
  /** The certificate that has expired, and on which nodes. */
  readonly expired?: readonly [name: string, nodes: readonly string[]];
  readonly findings?: readonly AnyFinding[];
  readonly status: "down" | "due" | "healthy" | "unreachable";
  readonly runs: 0 | 1;
}

const cases: readonly Case[] = [
  {
    title: "every API server presents an expired certificate",
    expired: ["apiserver", all],
    findings: on(all, servesExpired("kube-apiserver")),
    status: "down",
    runs: 1,
  },
  {
    title: "every API server is unhealthy with an expired etcd client certificate",
    expired: ["apiserver-etcd-client", all],
    findings: on(all, unhealthy("kube-apiserver")),
    status: "down",
    runs: 1,
  },
  {
    title: "two of three etcd members fail with an expired certificate",
    expired: ["etcd-peer", ["m1", "m2"]],
    findings: on(["m1", "m2"], etcdFails),
    status: "down",
    runs: 1,
  },
  {
    title: "one of three etcd members fails with an expired certificate",
    expired: ["etcd-peer", ["m3"]],
    findings: on(["m3"], etcdFails),
    status: "down",
    runs: 0,
  },
  {
    title: "one of three API servers presents an expired certificate",
    expired: ["apiserver", ["m3"]],
    findings: on(["m3"], servesExpired("kube-apiserver")),
    status: "down",
    runs: 0,
  },
  {
    title: "the API servers that could be read have expired, but another node is unreachable",
    expired: ["apiserver", all],
    findings: [...on(all, servesExpired("kube-apiserver")), ...on(["m4"], unreachable)],
    status: "down",
    runs: 0,
  },
  {
    title: "a file has expired but every probe succeeds",
    expired: ["front-proxy-client", all],
    status: "down",
    runs: 0,
  },
  {
    title: "only the certificate that probes etcd has expired",
    expired: ["etcd-healthcheck-client", all],
    findings: on(all, etcdFails),
    status: "down",
    runs: 0,
  },
  {
    title: "the schedulers fail with valid certificates",
    findings: on(all, unhealthy("kube-scheduler")),
    status: "down",
    runs: 0,
  },
  ...["kubelet", "kube-proxy"].map((consumer): Case => ({
    title: `${consumer} is stopped on a worker`,
    findings: on(["w1"], unhealthy(consumer)),
    status: "due",
    runs: 0,
  })),
  {
    title: "the SSH servers refuse to forward the probes",
    findings: on(all, finding("health-unknown", { consumer: "etcd", reason: noReason }), "warning"),
    status: "unreachable",
    runs: 0,
  },
  ...([0, 1] as const).map((runs): Case => ({
    title: `the probes of expired etcd members ${runs === 1 ? "connect and hang" : "are interrupted"}`,
    expired: ["etcd-peer", all],
    findings: on(
      all,
      finding("health-unknown", {
        consumer: "etcd",
        reason: noReason,
        ...(runs === 1 && { isSilent: true }),
      }),
      "warning",
    ),
    status: "down",
    runs,
  })),
  { title: "admin.conf has expired", expired: ["admin.conf", all], status: "due", runs: 0 },
  {
    title: "the schedulers' self-signed metrics certificates have expired",
    findings: on(all, servesExpired("kube-scheduler"), "warning"),
    status: "healthy",
    runs: 0,
  },
];

it.each(cases)("starts $runs runs outside the window when $title", async (testCase) => {
  const [name, nodes] = testCase.expired ?? ["", []];
  const isExpired = (one: { name: string; node: string }): boolean =>
    one.name === name && nodes.includes(one.node);
  const change = (scan: ScanResult): ScanResult => ({
    ...scan,
    findings: [
      ...scan.findings.filter((one) => !isExpired(one)),
      ...scan.certificates.filter(isExpired).map(({ slot, node }) => ({ ...expired, slot, node, name })),
      ...(testCase.findings ?? []),
    ],
    certificates: scan.certificates.map((one) => (isExpired(one) ? { ...one, notAfter: expiredAt } : one)),
  });
  const windows = [{ days: [0], from: 120, to: 300, zone: "UTC" }];
  const policy = { ...defaultRenewalPolicy, leaves: "alone", windows } as const;
  const { service } = await simulated(12, ({ source, commands }) => ({
    source: {
      ...source,
      // This cluster has three nodes, and its certificates are due. They expire after the window.
      list: async () =>
        (await source.list()).flatMap((file) => (file.id === "edge-hz" ? [{ ...file, policy }] : [])),
    },
    commands: {
      ...commands,
      scan: async (file, signal) => {
        const outcome = await commands.scan(file, signal);
        return "failure" in outcome ? outcome : { scan: change(outcome.scan) };
      },
    },
  }));
  expect(service.runs("en")).toHaveLength(testCase.runs);
  expect(service.cluster("edge-hz", "en")?.row.status).toBe(
    testCase.runs === 1 ? "running" : testCase.status,
  );
});

it("does not count a worker's kubelet serving certificate as needed by the control plane", () => {
  const serving = { node: "w1", name: "kubelet-server", management: "renew", usedBy: [], usages: [] };
  const scan = { certificates: [serving] } as unknown as ScanResult;
  expect(mayBeNeeded(scan.certificates[0]!, scan)).toBe(false);
});

it("names the node on which to run the suggested command", async () => {
  const command = "journalctl -u kubelet -n 50 --no-pager";
  const action = { code: "read-log", params: {}, text: "", command, runOn: { place: "node", node: "w1" } };
  const nextStep = { code: "repair-files", actions: [action] } as unknown as NonNullable<
    ScanResult["nextStep"]
  >;
  const { service } = await simulated(12, ({ source, commands }) => ({
    source,
    commands: {
      ...commands,
      scan: async (file, signal) => {
        const outcome = await commands.scan(file, signal);
        if ("failure" in outcome) return outcome;
        const certificates = outcome.scan.certificates.map((one) => ({
          ...one,
          notAfter: start + 8000 * hourMs,
        }));
        return {
          scan: { ...outcome.scan, certificates, findings: on(["w1"], unhealthy("kubelet")), nextStep },
        };
      },
    },
  }));
  expect(service.cluster("edge-hz", "en")?.row).toMatchObject({
    status: "due",
    headline: "w1 kubelet is unhealthy.",
    detail: "Run the command on w1.",
    command,
  });
});
