// The plans of `change-address` and `csr migrate-kubelets` for three nodes. test/e2e runs such plans on real clusters.
import { appendFileSync, copyFileSync, readFileSync, writeFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { attempt } from "../../../src/core/model/errors.ts";
import type { Plan } from "../../../src/core/model/plan/plan.ts";
import type { Replacement } from "../../../src/core/model/plan/reconfiguration.ts";
import type { ReconfigurationRefusal } from "../../../src/core/model/reconfiguration-refusal.ts";
import { allSteps, issueSteps, stageSteps } from "../../../src/core/plan/common/steps.ts";
import { planAddressChange } from "../../../src/core/plan/reconfigure/plan-address-change.ts";
import { planKubeletServing } from "../../../src/core/plan/reconfigure/plan-kubelet-serving.ts";
import { resolveChange } from "../../../src/core/plan/reconfigure/resolve-change.ts";
import { checkPlan } from "../../../src/engine/run/check-plan.ts";
import { operationText } from "../../../src/report/text/plans/operation-text.ts";
import { authorityIn } from "../../support/control-plane.ts";
import { issueKubeletServing, kubeletFiles } from "../../support/memory-kubelet.ts";
import {
  all,
  move,
  oldAddress,
  planChange,
  readCluster,
  type Situation,
} from "../../support/reconfiguration-input.ts";
import { put } from "../../support/unlisted-leaves.ts";

const etcdManifest = "etc/kubernetes/manifests/etcd.yaml";

function expectOrder(plan: Plan, ids: readonly string[]): void {
  expect(
    allSteps(plan)
      .map(({ id }) => id.replace("/etc/kubernetes", ""))
      .filter((id) => ids.includes(id)),
  ).toEqual(ids);
}

function setServer(root: string, server: string, names = ["admin.conf", "kubelet.conf"]): void {
  for (const path of names
    .map((name) => join(root, "etc/kubernetes", name))
    .filter((file) => existsSync(file)))
    writeFileSync(path, readFileSync(path, "utf8").replace("lb.example.internal", server));
}

describe("the plan of an address change", () => {
  it("drains a running node before etcd's manifest changes, and keeps the address that it still has", async () => {
    const plan = planChange(await readCluster({ both: ["m2"] }), [move("m2")]);
    expectOrder(plan, [
      "m2/update-members",
      "m2/drain",
      "m2/swap/pki/etcd/peer.crt",
      "m2/swap/manifests/etcd.yaml",
      "m2/bounce/kubelet",
      "m2/await-kubelet",
      "m3/drain",
    ]);
    expect(plan.reconfiguration).toMatchObject({ keptNames: ["192.0.2.12"] });
    expect(issueSteps(plan).flatMap(({ correction }) => correction?.withoutSans ?? [])).toEqual([]);
    expect(stageSteps(plan).map(({ edit }) => edit)).toContainEqual({
      form: "kubelet-flags",
      moves: [move("m2")],
      nodeIp: "192.0.2.112",
    });
  });

  it("recovers a node that is down before it restarts another, and waits for its kubelet last", async () => {
    const plan = planChange(await readCluster({ both: ["m1"], left: ["m3"] }), [move("m1"), move("m3")]);
    expectOrder(plan, ["m3/bounce/kubelet", "m3/bounce/etcd", "m1/drain", "m2/drain", "m3/await-kubelet"]);
    expect(issueSteps(plan).find(({ slot }) => slot === "m3/etcd-peer")).toMatchObject({
      addSans: [{ value: "192.0.2.113" }],
      correction: { withoutSans: [{ value: "192.0.2.13" }] },
    });
  });

  it("first moves the node whose address is the endpoint", async () => {
    const input = await readCluster({ both: all, prepare: (root) => setServer(root, "192.0.2.13") });
    const rolls = planChange(input, all.map(move)).phases.filter(({ id }) => id === "roll");
    expect(rolls.map(({ nodes }) => nodes.map(({ node }) => node))).toEqual([["m3"], ["m1", "m2"]]);
  });

  it("copies no data with --no-snapshot", async () => {
    const { frame, request, ...input } = await readCluster({ left: all });
    const clusterInput = { ...frame.clusterInput!, takesSnapshot: false };
    const plan = planChange(
      { ...input, frame: { ...frame, clusterInput }, request: { ...request, noSnapshot: true } },
      all.map(move),
    );
    expect(allSteps(plan).filter(({ kind }) => kind === "snapshot")).toEqual([]);
  });

  it.each([{ left: all }, { both: all }])("backs up the directory of --wal-dir: %o", async (situation) => {
    const prepare = (root: string): void => {
      const path = join(root, "etc/kubernetes/manifests/etcd.yaml");
      writeFileSync(
        path,
        readFileSync(path, "utf8").replace(/^(.*)--data-dir=.*$/m, "$&\n$1--wal-dir=/var/lib/wal"),
      );
    };
    const plan = planChange(await readCluster({ ...situation, prepare }), all.map(move));
    expect(allSteps(plan)[0]).toMatchObject({ kind: "snapshot", walDirectory: "/var/lib/wal" });
  });

  it("copies all data without a quorum, and holds the controller-managers back until the nodes are Ready", async () => {
    const plan = planChange(await readCluster({ left: all }), all.map(move));
    expectOrder(plan, [
      ...all.map((node) => `${node}/snapshot/etcd`),
      "m1/swap/manifests/etcd.yaml",
      "m3/bounce/etcd",
      "m1/update-members",
      "m1/gate/quorum",
      "m1/ready/enough",
      "m1/swap/controller-manager.conf",
    ]);
    expect(allSteps(plan).find(({ kind }) => kind === "update-members")).toMatchObject({
      redirects: all.map((node) => ({ ...move(node), port: 2380 })),
    });
    expect(plan.reconfiguration).toMatchObject({ keptNames: all.map(oldAddress) });
  });

  it("is refused if it omits a member whose manifest was edited by hand", async () => {
    const input = await readCluster({
      left: all,
      prepare(root, node) {
        const path = join(root, etcdManifest);
        if (node === "m3")
          writeFileSync(path, readFileSync(path, "utf8").replaceAll("192.0.2.13", "192.0.2.113"));
      },
    });
    Object.assign(input.facts.inventory.nodes[2]!, {
      lostAddresses: [{ address: "192.0.2.13", component: "etcd" }],
    });
    expect(attempt(() => planChange(input, [move("m1"), move("m2")]))).toMatchObject({
      params: { why: "also-moved", node: "m3", name: "192.0.2.13" },
    });
    expect(planChange(input, all.map(move)).refusals).toEqual([]);
  });

  it("starts with a member that is down after a manual edit, and accepts only the address that it has lost", async () => {
    const input = await readCluster({
      left: ["m3"],
      prepare(root, node) {
        if (node !== "m3") return;
        for (const path of [etcdManifest, "etc/kubernetes/manifests/kube-apiserver.yaml"].map((name) =>
          join(root, name),
        ))
          writeFileSync(path, readFileSync(path, "utf8").replaceAll("192.0.2.13", "192.0.2.113"));
      },
    });
    Object.assign(input.facts.inventory.nodes[2]!, { lostAddresses: [{ address: "192.0.2.13" }] });
    expectOrder(planChange(input, [move("m3")]), ["m3/update-members", "m3/swap/pki/etcd/peer.crt"]);
    expect(attempt(() => planChange(input, [{ ...move("m3"), from: "192.0.2.14" }]))).toMatchObject({
      params: { why: "address-not-configured" },
    });
  });

  it("does not take the load balancer's address for a node's old one", async () => {
    const input = await readCluster({ prepare: (root) => setServer(root, "192.0.2.10") });
    expect(attempt(() => planChange(input, [{ from: "192.0.2.10", to: "192.0.2.11" }]))).toMatchObject({
      params: { why: "address-not-configured" },
    });
  });

  it.each([
    ["ca", ["192.0.2.99"]],
    ["front-proxy-ca", []],
  ] as const)(
    "keeps a kubelet's other names only if the cluster CA has issued them (%s)",
    async (ca, kept) => {
      const input = await readCluster({
        both: ["m2"],
        prepare(root, node) {
          appendFileSync(join(root, kubeletFiles.config), "serverTLSBootstrap: true\n");
          put(root, kubeletFiles.serving, issueKubeletServing(authorityIn(root, ca), node, "192.0.2.99"));
        },
      });
      expect(
        allSteps(planChange(input, [move("m2")])).find(({ id }) => id === "m2/await-kubelet"),
      ).toMatchObject({ serving: { names: ["m2", ...kept, move("m2").to] } });
    },
  );

  it("does not end by advising itself if it changes no file", async () => {
    const input = await readCluster({
      prepare: (root) =>
        setServer(root, "kubernetes", ["admin.conf", "kubelet.conf", "../../root/.kube/config"]),
    });
    const endpoint = { from: "lb.example.internal:6443", to: "kubernetes:6443" };
    const plan = planAddressChange(input, resolveChange(input, { moves: [], endpoint }), false);
    expect(operationText(plan, "en", []).succeeded?.("RUN").slice(-2).join("\n")).toMatch(
      /still include lb.example.internal.*\n.*perennial verify$/,
    );
  });

  it("gives every API server the new endpoint's name first, even if one admin.conf was edited by hand", async () => {
    const input = await readCluster({
      prepare: (root, node) => {
        if (node === "m1") setServer(root, "api.example", ["admin.conf"]);
      },
    });
    const plan = planChange(input, [], "api.example:6443");
    expectOrder(plan, [
      "m3/bounce/kube-apiserver",
      "m1/swap/kubelet.conf",
      "m3/bounce/kubelet",
      "m1/edit-config/kube-system/kube-proxy",
      "m1/restart-proxy",
    ]);
    expect(plan.reconfiguration).toMatchObject({ endpoint: { from: "lb.example.internal:6443" } });
  });

  it.each(["en", "zh"] as const)(
    "lists what it cannot change, and ends with the command that removes the old names (%s)",
    async (lang) => {
      const input = await readCluster({
        both: ["m1"],
        prepare: (root, node) =>
          writeFileSync(join(root, "etc/hosts"), node === "m2" ? "192.0.2.11 m1" : "192.0.2.111 m1"),
      });
      const text = operationText(planChange(input, [move("m1")]), lang, ["-f", "prod.yaml"]);
      expect(text.plan({ lang, color: false, isVerbose: false, stateDirectory: "/state" })).toMatch(
        /\/etc\/hosts ?[(（]m2[)）]/,
      );
      expect(text.succeeded?.("RUN").at(-1)).toMatch(
        /perennial change-address 192.0.2.11=192.0.2.111 -f prod.yaml$/,
      );
    },
  );

  it.each<[ReconfigurationRefusal["why"], Situation, readonly Replacement[], string?]>([
    ["address-not-held", {}, [move("m1")]],
    ["address-not-configured", { left: ["m1"] }, [{ ...move("m1"), from: "192.0.2.12" }]],
    [
      "address-reused",
      {},
      [
        { from: "192.0.2.11", to: "192.0.2.12" },
        { from: "192.0.2.12", to: "192.0.2.11" },
      ],
    ],
    [
      "manifest-copied",
      {
        left: ["m1"],
        prepare: (root) => copyFileSync(join(root, etcdManifest), join(root, `${etcdManifest}.bak`)),
      },
      [move("m1")],
    ],
    ["also-moved", { left: ["m1", "m2"] }, [move("m1")]],
    ["nodes-missing", { left: ["m3"], read: ["m2", "m3"] }, [move("m3")]],
    ["nodes-missing", { read: ["m1"] }, [], "api.example:6443"],
    [
      "endpoint-ambiguous",
      { prepare: (root, node) => setServer(root, `${node}.example`) },
      [],
      "api.example:6443",
    ],
  ])("is refused with %s", async (why, situation, moves, endpoint) => {
    const input = await readCluster(situation);
    expect(attempt(() => planChange(input, moves, endpoint))).toMatchObject({ params: { why } });
  });
});

describe("the plan of a kubelet migration", () => {
  it("finishes one node before the next, and changes the ConfigMap of its version last", async () => {
    const plan = planKubeletServing(await readCluster({ claimed: "m2.example" }), true);
    checkPlan(plan);
    expectOrder(plan, [
      ...all.flatMap((node) => [`${node}/bounce/kubelet`, `${node}/await-kubelet`]),
      "m1/edit-config/kube-system/kubelet-config-1.20",
    ]);
    expect(allSteps(plan).find(({ id }) => id === "m2/await-kubelet")).toMatchObject({
      serving: { names: ["m2", "192.0.2.12", "m2.example"] },
    });
  });

  it("accepts a control-plane node's second address only from --node-ip, and only after a review", async () => {
    const claimed = "2001:db8::12";
    const input = await readCluster({ claimed });
    Object.assign(input.names!, { endpointHosts: [claimed] });
    const plan = (isReviewed: boolean) =>
      attempt(() =>
        allSteps(planKubeletServing(input, isReviewed)).find(({ id }) => id === "m2/await-kubelet"),
      );
    Object.assign(input.nodes[1]!, { heldAddresses: [oldAddress("m2"), claimed] });
    expect(plan(true)).toMatchObject({ params: { why: "name-refused", name: claimed } });
    Object.assign(input.nodes[1]!, { nodeIps: [oldAddress("m2"), claimed] });
    expect(plan(false)).toMatchObject({ params: { why: "name-needs-review", name: claimed } });
    expect(plan(true)).toMatchObject({
      serving: { identity: { confirmedNames: ["m2", oldAddress("m2"), claimed] } },
    });
    Object.assign(input.identities.get("m2")!, { isControlPlane: false });
    expect(plan(true)).toMatchObject({ params: { why: "name-refused", node: "m2" } });
  });

  it.each([
    ["m3", "name-refused"],
    ["lb.example.internal", "name-refused"],
    ["bank.example", "name-unconfirmed"],
  ])("is refused with --yes if a node claims %s", async (claimed, why) => {
    const input = await readCluster({ claimed });
    expect(attempt(() => planKubeletServing(input, false))).toMatchObject({
      params: { why, node: "m2", name: claimed },
    });
  });
});
