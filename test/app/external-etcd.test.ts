// External etcd hosts: discovery on etcd and control-plane nodes, plan order, and the choice of signing key.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { rollback } from "../../src/app/operations/run/runs.ts";
import { checkResult } from "../../src/app/queries/check/check-result.ts";
import { gather } from "../../src/app/snapshot/gather.ts";
import type { Target } from "../../src/app/target/target.ts";
import { mergeFacts } from "../../src/core/checks/merge-facts.ts";
import type { CheckResult } from "../../src/core/model/checks/check.ts";
import type { IssueStep } from "../../src/core/model/plan/certificate-step.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { allSteps } from "../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { choice, nodeAt } from "../support/control-plane.ts";
import { etcdHost, etcdServers, etcdUnitHost, masterWithout } from "../support/external-etcd.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { needs } from "../support/prerequisites.ts";
import { renewRequest } from "../support/renew-request.ts";
import { clusterSession } from "../support/sessions.ts";
import { planFor } from "../support/snapshots.ts";
import { snapshotTree } from "../support/tree.ts";

/** All certificates expire twelve days later, so they are due but still valid. */
const before = Date.parse("2025-10-20T00:00:00Z");

async function checkOf(root: string): Promise<CheckResult> {
  const { facts } = await gather(nodeAt(root), choice, before);
  return checkResult(facts, { withinMs: 0, root });
}

describe("an etcd-only host", () => {
  it("lists etcd's certificates and CA, and reports no control-plane certificate as missing", async () => {
    const result = await checkOf(etcdHost("m1"));
    expect(result.nodes).toEqual(["m1"]);
    expect(result.certificates.map(({ name }) => name)).toEqual([
      "etcd-healthcheck-client",
      "etcd-peer",
      "etcd-server",
    ]);
    expect(result.authorities.map(({ name, externallyManaged }) => [name, externallyManaged])).toEqual([
      ["etcd-ca", false],
    ]);
    expect(result.findings.filter(({ severity }) => severity !== "info")).toEqual([]);
  });

  it("is treated as a control-plane node with missing manifests if other control-plane files exist", async () => {
    const { rmSync } = await import("node:fs");
    const { fixture } = await import("../support/fixtures.ts");
    const root = fixture("kubeadm-ha-expired/m1");
    for (const name of ["kube-apiserver", "kube-controller-manager", "kube-scheduler"])
      rmSync(join(root, `etc/kubernetes/manifests/${name}.yaml`));
    const names = (await checkOf(root)).certificates.map(({ name }) => name);
    expect(names).toContain("apiserver");
    expect(names).toContain("admin.conf");
  });
});

describe("a control-plane node with external etcd", () => {
  it("lists the etcd client certificate as externally managed and not in kubeadm's table", async () => {
    const result = await checkOf(masterWithout("cp1"));
    const row = result.certificates.find(({ name }) => name === "apiserver-etcd-client");
    expect(row).toMatchObject({ isKubeadm: false, externallyManaged: true, management: "renew" });
    expect(
      result.findings.filter(
        // Twelve days before expiry, the rotation of the kubelet's certificate is overdue.
        ({ severity, code }) =>
          severity !== "info" && code !== "common-name-unexpected" && code !== "rotation-overdue",
      ),
    ).toEqual([]);
    expect(result.findings.find(({ code }) => code === "external-etcd")?.params).toEqual({
      source: etcdServers,
    });
  });
});

interface Scene {
  readonly session: Target;
  readonly roots: ReadonlyMap<string, string>;
}

/** The control-plane node is listed first in the cluster file. */
function setUp(names: readonly string[] = ["cp1", "m1", "m2", "m3"], host = etcdHost): Scene {
  const roots = new Map(
    names.map((name) => [
      name,
      name === "m1" || name === "m2" || name === "m3" ? host(name) : masterWithout(name),
    ]),
  );
  const nodes = [...roots].map(([name, root]) => {
    const roles = name.startsWith("m") ? (["etcd"] as const) : (["control-plane"] as const);
    return { name, root, roles };
  });
  return { roots, session: clusterSession(nodes) };
}

const request = { ...renewRequest, keyAlgorithm: "ECDSA-P256" };

function plan({ session }: Scene): Promise<Plan> {
  const options = { at: Date.now(), acceptOutage: false, skipsUnreachable: false };
  return planFor(session, { request, ...options });
}

describe("a plan for etcd hosts and control-plane nodes", () => {
  it("signs all etcd certificates, including the API servers' clients, with the CA key from one etcd host", async () => {
    const made = await plan(setUp());
    expect(made.refusals).toEqual([]);
    const keys = allSteps(made).flatMap((step) =>
      step.kind === "issue" && step.authority === "etcd-ca" ? [[step.slot, step.authorityKey]] : [],
    );
    const key = "file:m1:/etc/kubernetes/pki/etcd/ca.key";
    expect(keys).toContainEqual(["cp1/apiserver-etcd-client", key]);
    expect(keys).toContainEqual(["m3/etcd-peer", key]);
    expect(new Set(keys.map(([, signer]) => signer))).toEqual(new Set([key]));
    expect(made.notices.map(({ code }) => code)).not.toContain("etcd-not-in-plan");
  });

  it(
    "issues certificates signed by the right CA, and rolls back to the original state",
    needs("openssl"),
    async () => {
      const scene = setUp();
      const trees = (): readonly unknown[] => [...scene.roots.values()].map((root) => snapshotTree(root));
      const original = trees();
      expect(await applyPlan(scene.session, await plan(scene), {})).toMatchObject({
        outcome: "succeeded",
        error: null,
      });
      const file = (node: string, path: string): string =>
        join(scene.roots.get(node) ?? "", "etc/kubernetes/pki", path);
      for (const [node, path] of [
        ["cp1", "apiserver-etcd-client.crt"],
        ["m2", "etcd/server.crt"],
      ] as const)
        execFileSync("openssl", ["verify", "-CAfile", file("m3", "etcd/ca.crt"), file(node, path)]);
      expect(await rollback(scene.session, "last", { acceptExpired: true })).toMatchObject({
        outcome: "rolled-back",
      });
      expect(trees()).toEqual(original);
    },
  );

  it("skips the etcd client certificate if no node has the CA key, and lists the etcd servers outside the plan", async () => {
    const made = await plan(setUp(["cp1"]));
    expect(made.decisions.find(({ slot }) => slot === "cp1/apiserver-etcd-client")).toEqual({
      slot: "cp1/apiserver-etcd-client",
      action: "keep",
      reasons: [{ code: "externally-managed", authority: "etcd-ca" }],
    });
    expect(made.notices).toContainEqual({ code: "etcd-not-in-plan", servers: etcdServers.split(",") });
  });
});

/** An etcd host with one key pair for both clients and peers. */
const unitHost = (name: "m1" | "m2" | "m3"): string => etcdUnitHost(name, "flags");

describe("a plan for systemd-managed etcd hosts and control-plane nodes", () => {
  it(
    "renews each host's shared certificate once, and the API server's client with the CA key from one host",
    needs("openssl"),
    async () => {
      const scene = setUp(undefined, unitHost);
      const made = await plan(scene);
      expect(made.refusals).toEqual([]);
      const ofEtcd = allSteps(made).filter(
        (step): step is IssueStep => step.kind === "issue" && step.authority === "etcd-ca",
      );
      const key = "file:m1:/etc/etcd/ssl/ca-key.pem";
      expect(ofEtcd.map(({ slot, authorityKey }) => [slot, authorityKey])).toEqual([
        ["m1/etcd-peer", key],
        ["m2/etcd-peer", key],
        ["m3/etcd-peer", key],
        ["cp1/apiserver-etcd-client", key],
      ]);
      expect(await applyPlan(scene.session, made, {})).toMatchObject({
        outcome: "succeeded",
        error: null,
      });
      const file = (node: string, path: string): string => join(scene.roots.get(node) ?? "", path);
      for (const [node, path] of [
        ["cp1", "etc/kubernetes/pki/apiserver-etcd-client.crt"],
        ["m2", "etc/etcd/ssl/etcd.pem"],
      ] as const) {
        const words = ["verify", "-CAfile", file("m3", "etc/etcd/ssl/ca.pem"), file(node, path)];
        expect(execFileSync("openssl", words, { encoding: "utf8" })).toContain(": OK");
      }
    },
  );
});

/** A plan for nodes whose processes were probed and found healthy. */
async function runningPlan({ roots }: Scene): Promise<Plan> {
  const all = await Promise.all([...roots].map(([name, root]) => fakeLiveScan(root, before, name)));
  const facts = mergeFacts(
    "prod",
    all.map((each) => each.facts),
  );
  return buildPlan(facts, request, {
    toolVersion: "1.2.3",
    root: "/",
    clusterInput: {
      live: all.map(({ live }) => live),
      takesSnapshot: true,
      members: [],
      acceptOutage: false,
      unreachable: [],
      skipsUnreachable: false,
    },
  });
}

describe("running systemd-managed etcd hosts", () => {
  it("get the usual health gates, and a unit restart only if the new certificate is not served", async () => {
    const made = await runningPlan(setUp(undefined, unitHost));
    expect(made.refusals).toEqual([]);
    expect(made.nodes?.order).toBe("rolling");
    expect(made.nodes?.members.map(({ node, access }) => [node, access.authorityKey])).toEqual(
      ["m1", "m2", "m3"].map((node) => [node, "file:m1:/etc/etcd/ssl/ca-key.pem"]),
    );
    const restartSteps = allSteps(made).flatMap((step) =>
      step.kind === "bounce" && step.consumer === "etcd" ? [step] : [],
    );
    expect(restartSteps.map(({ id, unit, when }) => [id, unit, when])).toEqual(
      ["m1", "m2", "m3"].map((node) => [`${node}/bounce/etcd`, "etcd.service", "if-needed"]),
    );
    // Both the client and the peer listener must serve the renewed shared certificate.
    expect(restartSteps[0]?.demands.map(({ slot }) => slot)).toEqual([
      "m1/etcd-peer",
      "m1/etcd-peer",
      "m1/etcd-peer",
    ]);
    expect(made.notices.map(({ code }) => code)).not.toContain("stays-expired");
    expect(made.restarts).toContainEqual({
      node: "m2",
      consumer: "etcd",
      action: "await",
      reasons: [{ code: "reloads-likely", since: "3.2" }],
    });
  });
});

describe("running etcd hosts and control-plane nodes", () => {
  const made = {} as { plan: Plan };

  beforeAll(async () => {
    made.plan = await runningPlan(setUp());
  });

  it("are gated on the etcd members, each queried with a certificate signed by the CA key from one host", () => {
    const { refusals, nodes } = made.plan;
    expect(refusals).toEqual([]);
    expect(nodes?.order).toBe("rolling");
    expect(nodes?.members.map(({ node, access }) => [node, access.authorityKey])).toEqual(
      ["m1", "m2", "m3"].map((node) => [node, "file:m1:/etc/kubernetes/pki/etcd/ca.key"]),
    );
  });

  it("are renewed etcd first and API servers last, with health gates around each node", () => {
    const rolls = made.plan.phases.filter(({ id }) => id === "roll");
    expect(rolls.map(({ nodes }) => nodes.map(({ node }) => node))).toEqual([["m1", "m2", "m3"], ["cp1"]]);
    for (const { steps } of rolls.flatMap(({ nodes }) => nodes))
      expect([steps[0]?.kind, steps.at(-1)?.kind]).toEqual(["gate", "gate"]);
    const [snapshot] = made.plan.phases;
    expect([snapshot?.id, snapshot?.nodes.map(({ node }) => node)]).toEqual(["snapshot", ["m1"]]);
    const issues = allSteps(made.plan).filter((step): step is IssueStep => step.kind === "issue");
    expect(issues.map(({ slot }) => slot)).toContain("cp1/apiserver-etcd-client");
  });
});
