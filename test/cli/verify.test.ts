// `verify` against test listeners on free ports: served serials, the API write check, the cluster scan, and
// the limits of checking files alone.
import { afterEach, describe, expect, it } from "vitest";
import { certificatePem, keyPem, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { en } from "../../src/report/catalog/en.ts";
import { verifyEn } from "../../src/report/catalog/verify/en.ts";
import { catalogPattern, multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { apiserverLeaf, authorityIn, controlPlane, day, today } from "../support/control-plane.ts";
import { open, node, verified, outcomesOf } from "./verify-support.ts";

afterEach(async () => {
  for (const one of open.splice(0)) await one.stop();
});

describe("verify", () => {
  it("reports that files alone verify nothing, and changes nothing", async () => {
    const root = await controlPlane();
    expect(await runCli(["verify", "--root", root], { now: today })).toMatchObject({
      code: 2,
      out: "",
      err: expect.stringMatching(
        regex`${en.errors["needs-probe"]({ nodes: [] })}\nhint: .*: perennial verify --probe --root `,
      ) as string,
    });
  });

  it("names --no-probe if that flag limits it to files", async () => {
    const { code, err } = await runCli(["verify", "--root", await controlPlane(), "--no-probe"], {
      now: today,
    });
    expect(code).toBe(2);
    expect(err).toMatch(/^error: .*--no-probe.*\nhint: .*: perennial verify --probe --root \S+\n/);
  });

  it("compares the API server's served certificate with its file, and verifies that it accepts a write", async () => {
    const { root, calls } = await node();
    const report = await verified(root);
    const served = report.proofs.find(({ subject }) => /^kube-apiserver 127\.0\.0\.1:\d+$/.test(subject));
    expect(served).toMatchObject({ outcome: "proved", evidence: { code: "serves", isStored: true } });
    expect(outcomesOf(report, "write")).toEqual(["proved"]);
    expect(calls.filter(({ method }) => method !== "GET").map(({ method, who }) => [method, who])).toEqual([
      ["POST", "kubernetes-admin"],
      ["DELETE", "kubernetes-admin"],
    ]);
    const names = calls.flatMap(({ method, path }) => (method === "DELETE" ? [path] : []));
    expect(names).toEqual([
      expect.stringMatching(/\/kube-system\/configmaps\/perennial-verify-[0-9a-f]{8}$/),
    ]);
    expect(report.findings.map(({ code }) => code)).not.toContain("served-differs");
  });

  it("creates nothing with --read-only", async () => {
    const { root, calls } = await node();
    const report = await verified(root, "--read-only");
    expect(report.proofs.filter(({ kind }) => kind === "write")).toMatchObject([
      { outcome: "skipped", evidence: { code: "not-asked", because: "read-only" } },
    ]);
    expect(calls.filter(({ method }) => method !== "GET")).toEqual([]);
  });

  it("reports a process that still serves the old certificate from memory", async () => {
    const end = today + day;
    const { root } = await node({}, async (tree) => {
      const pair = await makeLeaf(authorityIn(tree, "ca"), "ECDSA-P256", { ...apiserverLeaf, notAfter: end });
      return { cert: Buffer.from(certificatePem(pair)), key: Buffer.from(keyPem(pair)) };
    });
    const report = await verified(root);
    expect(report.perennial.exitCode).toBe(3);
    const differs = report.findings.find(({ code }) => code === "served-differs");
    expect(differs).toMatchObject({
      severity: "warning",
      params: { consumer: "kube-apiserver", path: "/etc/kubernetes/pki/apiserver.crt", notAfter: end },
    });
    // This root has no runtime, so the start time of the process is unknown. It is only known to listen.
    expect(
      report.findings.find(({ code, name }) => code === "process-unseen" && name === "kube-apiserver"),
    ).toMatchObject({
      severity: "info",
    });
  });

  it("reports listeners that are down and an API that rejects writes", async () => {
    const { root } = await node({ writeStatus: 507 });
    const report = await verified(root);
    const unreachable = report.findings.filter(({ code }) => code === "endpoint-unreachable");
    expect(new Set(unreachable.map(({ name }) => name))).toEqual(
      new Set(["kubelet", "etcd", "kube-controller-manager", "kube-scheduler"]),
    );
    expect(report.findings.find(({ code }) => code === "api-not-writable")).toMatchObject({
      severity: "critical",
      params: { reason: "creating an object is answered with 507: no room" },
    });
    expect(report.findings.find(({ code }) => code === "etcd-unwell")).toMatchObject({
      params: { problem: "no-status" },
    });
  });

  it("scans nodes, pods and the newest log lines, and escapes malicious lines", async () => {
    const { root } = await node({
      nodes: [
        {
          metadata: { name: "w1" },
          status: {
            conditions: [
              {
                type: "Ready",
                status: "Unknown",
                reason: "NodeStatusUnknown",
                lastTransitionTime: "2026-01-01T00:00:00Z",
              },
            ],
          },
        },
      ],
      pods: [
        {
          metadata: { namespace: "kube-system", name: "flannel" },
          spec: { nodeName: "w1" },
          status: {
            containerStatuses: [
              { name: "fl", restartCount: 9, state: { waiting: { reason: "CrashLoopBackOff" } } },
            ],
          },
        },
      ],
      log: "ok\n\u001b[31mE0101 reflector.go: Unauthorized\nfine\n",
    });
    const report = await verified(root);
    const swept = report.findings.filter(({ code }) => /^(node-|pod-|log-)/.test(code));
    expect(swept.map(({ code, severity, name }) => [code, severity, name])).toEqual([
      ["node-not-ready", "warning", "w1"],
      ["pod-crashing", "warning", "kube-system/flannel"],
      ["log-unauthorized", "warning", "kube-system/flannel"],
    ]);
    expect(swept[2]?.params).toMatchObject({ count: 1, container: "fl" });
    const { out } = await runCli(["verify", "--root", root, "--probe", "--lang", "zh"], {
      now: today,
      lang: "zh",
    });
    expect(out).not.toContain("\u001b");
    expect(out).toContain("验证项");
  });

  it("finds pods behind APIServices that have run for a year, and no other old pods", async () => {
    const pod = (name: string, startedAt: number): object => ({
      metadata: { namespace: "kube-system", name },
      spec: { nodeName: "w1" },
      status: {
        containerStatuses: [
          { name: "c", state: { running: { startedAt: new Date(startedAt).toISOString() } } },
        ],
      },
    });
    const since = today - 365 * day;
    const { root } = await node({
      pods: [pod("metrics-old", since), pod("metrics-young", since + 1000), pod("dns-old", since)],
      backends: ["kube-system/metrics-old", "kube-system/metrics-young"],
    });
    const found = (await verified(root)).findings.filter(({ code }) => code === "api-backend-old");
    expect(found).toMatchObject([
      {
        severity: "warning",
        name: "kube-system/metrics-old",
        params: {
          pod: "kube-system/metrics-old",
          apiServices: ["v1beta1.metrics.k8s.io"],
          runsSince: since,
        },
      },
    ]);
  });

  it("reports a container that keeps failing while it is listed as terminated, and advises its current log", async () => {
    const pod = (name: string, phase: string, restartCount: number, exitCode: number): object => ({
      metadata: { namespace: "kube-system", name },
      spec: { nodeName: "w1" },
      status: {
        phase,
        containerStatuses: [{ name: "c", restartCount, state: { terminated: { exitCode } } }],
      },
    });
    const { root } = await node({
      pods: [
        pod("crashing", "Running", 2, 1),
        pod("first-failure", "Running", 0, 1),
        pod("completed", "Succeeded", 2, 0),
        pod("given-up", "Failed", 6, 1),
      ],
    });
    const found = (await verified(root)).findings.filter(({ code }) => code === "pod-crashing");
    expect(found).toMatchObject([
      { name: "kube-system/crashing", next: [expect.stringContaining("logs crashing -c c | perennial")] },
    ]);
  });

  it("reports when APIServices could not be checked, but not if the API server has none", async () => {
    const incomplete = async (backends: number): Promise<readonly unknown[]> => {
      const { findings } = await verified((await node({ backends })).root);
      return findings.filter(({ code }) => code === "sweep-incomplete").map(({ params }) => params["what"]);
    };
    expect(await incomplete(403)).toEqual(["apiservices"]);
    expect(await incomplete(404)).toEqual([]);
  });

  it("warns if the inside of the cluster cannot be read although its nodes can be listed", async () => {
    const warnings = async (discoveryStatus: number) =>
      (await verified((await node({ discoveryStatus })).root)).findings.filter(
        ({ code }) => code === "in-cluster-not-checked",
      );
    expect(await warnings(500)).toMatchObject([
      { severity: "warning", params: { items: expect.arrayContaining(["secrets"]) } },
    ]);
    expect(await warnings(200)).toEqual([]);
  });

  it("prints the verification results as text", async () => {
    const { root } = await node();
    const { out } = await runCli(["verify", "--root", root, "--probe"], { now: today });
    expect(out).toMatch(
      multilineRegex`^kube-apiserver 127\.0\.0\.1:\d+ +${verifyEn.outcomes.proved} +${verifyEn.stored.same}, ${catalogPattern(verifyEn.serves)}`,
    );
    expect(out).toMatch(multilineRegex`^${verifyEn.subjects.write} +verified +${verifyEn.wrote}$`);
    expect(out).toMatch(catalogPattern(en.check.summary, {}, undefined, undefined, true));
    expect(out).toMatch(multilineRegex`^${catalogPattern(verifyEn.summary)}$`);
  });
});
