// What a plan does with the consumers that a profile file declares.
import { copyFileSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import type { Plan, RenewRequest } from "../../../src/core/model/plan/plan.ts";
import { findWorkerNodes } from "../../../src/core/plan/common/arrange.ts";
import { listRestartSteps } from "../../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../../src/core/plan/renew/build.ts";
import { controlPlane, day, issuedAt, pki, today } from "../../support/control-plane.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { type FakeLiveScan, fakeLiveScan } from "../../support/live-facts.ts";
import { renewRequest } from "../../support/renew-request.ts";

const certificate = {
  name: "gateway",
  certificate: "/etc/kube-gateway/tls.crt",
  key: "/etc/kube-gateway/tls.key",
};
const gateway = { name: "gateway", unit: "gateway.service", reads: ["gateway"] };

function put(root: string, path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

async function nodeWithGateway(): Promise<string> {
  const root = await controlPlane({ kubelet: "embedded", caIssuedAt: issuedAt - 400 * day });
  mkdirSync(join(root, "etc/kube-gateway"));
  for (const ending of ["crt", "key"])
    copyFileSync(pki(root, `apiserver.${ending}`), join(root, `etc/kube-gateway/tls.${ending}`));
  return root;
}

function seenWith(
  root: string,
  consumers: readonly object[],
  { at = today, parent = "kubeadm" } = {},
): Promise<FakeLiveScan> {
  const path = join(freshFolder(), "mine.json");
  const certificates = [{ ...certificate, authority: "ca", usages: ["serverAuth"], optional: true }];
  writeFileSync(path, JSON.stringify({ id: "mine", extends: parent, certificates, consumers }));
  return fakeLiveScan(root, at, "m1", { id: path, params: {} });
}

function plan({ facts, live }: FakeLiveScan, request: Partial<RenewRequest> = { all: true }): Plan {
  const frame = { toolVersion: "1.2.3", root: "/", live: { facts: live, takesSnapshot: false } };
  return buildPlan(facts, { ...renewRequest, ...request }, frame);
}

const many = {
  takesSnapshot: false,
  members: [],
  acceptOutage: true,
  unreachable: [],
  skipsUnreachable: false,
};
const restarted = (made: Plan): readonly string[] => listRestartSteps(made).map(({ consumer }) => consumer);
const stepOf = (made: Plan, name: string) => listRestartSteps(made).find(({ consumer }) => consumer === name);
const consumersOf = ({ live }: FakeLiveScan): readonly string[] =>
  live.inventory.processes.map(({ consumer }) => consumer);

describe("a new consumer", () => {
  it("is restarted at its position, on one node and in the recovery of a cluster", async () => {
    const consumers = [
      { ...gateway, name: "late" },
      { ...gateway, unit: "lb.service", order: 25 },
    ];
    const found = await seenWith(await nodeWithGateway(), consumers, { at: issuedAt + 366 * day });
    const first = ["kubelet", "etcd", "gateway", "kube-apiserver", "kube-scheduler"];
    expect(restarted(plan(found))).toEqual([...first, "kube-controller-manager", "late"]);
    const frame = { toolVersion: "1.2.3", root: "/", clusterInput: { ...many, live: [found.live] } };
    const outage = buildPlan(found.facts, { ...renewRequest, all: true }, frame);
    expect(restarted(outage)).toEqual([...first, "late", "kube-controller-manager"]);
  });

  it("is restarted only for the certificates that it reads and the CAs that it trusts", async () => {
    const root = await nodeWithGateway();
    const found = await seenWith(root, [{ ...gateway, trusts: ["front-proxy-ca"] }]);
    expect(restarted(plan(found, { names: ["gateway"] }))).toContain("gateway");
    expect(restarted(plan(found, { names: ["scheduler.conf"] }))).not.toContain("gateway");
    const authority = { authorities: ["front-proxy-ca"] };
    expect(restarted(plan(found, authority))).toContain("gateway");
    expect(restarted(plan(await seenWith(root, [gateway]), authority))).not.toContain("gateway");
  });

  it("is not expected to be healthy while a certificate that it needs stays expired", async () => {
    const consumer = { ...gateway, health: "http://127.0.0.1:8080/ready" };
    const [root, at] = [await nodeWithGateway(), issuedAt + 366 * day];
    const healthWith = async (more: object) =>
      stepOf(
        plan(await seenWith(root, [{ ...consumer, ...more }], { at }), { names: ["gateway"] }),
        "gateway",
      )?.health;
    expect(await healthWith({})).toMatchObject({ form: "http", path: "/ready", endpoint: { port: 8080 } });
    expect(await healthWith({ needs: "kube-apiserver" })).toEqual({ form: "none" });
  });

  it("is expected on nodes with its certificate or, if optional, on nodes with its unit", async () => {
    const root = await nodeWithGateway();
    const optional = { ...gateway, optional: true };
    expect(consumersOf(await seenWith(root, [gateway]))).toContain("gateway");
    expect(consumersOf(await seenWith(root, [optional]))).not.toContain("gateway");
    rmSync(join(root, "etc/kube-gateway"), { recursive: true });
    expect(consumersOf(await seenWith(root, [gateway]))).not.toContain("gateway");
    put(root, "etc/systemd/system/gateway.service", "[Service]\nExecStart=/usr/bin/gateway\n");
    expect(consumersOf(await seenWith(root, [optional]))).toContain("gateway");
  });

  it("is one process if discovery also finds its static pod", async () => {
    const root = await nodeWithGateway();
    const manifest = "/etc/kubernetes/manifests/edge.yaml";
    const command = [
      "envoy",
      `--tls-cert-file=${certificate.certificate}`,
      `--tls-private-key-file=${certificate.key}`,
    ];
    const spec = {
      containers: [
        {
          name: "envoy",
          image: "proxy:1",
          command,
          volumeMounts: [{ name: "tls", mountPath: "/etc/kube-gateway" }],
        },
      ],
      volumes: [{ name: "tls", hostPath: { path: "/etc/kube-gateway" } }],
    };
    const metadata = { name: "edge", namespace: "kube-system" };
    put(root, manifest, JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata, spec }));
    expect(consumersOf(await seenWith(root, []))).toContain("edge");
    const { live } = await seenWith(root, [{ name: "gateway", manifest, reads: ["gateway"] }]);
    expect(live.inventory.processes.filter((one) => one.manifest === manifest)).toMatchObject([
      { consumer: "gateway", container: "envoy", pod: "edge-m1" },
    ]);
  });

  it("is one process if discovery also finds its unit", async () => {
    const root = await nodeWithGateway();
    const flags = `--tls-cert-file=${certificate.certificate} --tls-private-key-file=${certificate.key}`;
    put(root, "etc/systemd/system/edge.service", `[Service]\nExecStart=/usr/bin/envoy ${flags}\n`);
    mkdirSync(join(root, "etc/systemd/system/multi-user.target.wants"), { recursive: true });
    symlinkSync("../edge.service", join(root, "etc/systemd/system/multi-user.target.wants/edge.service"));
    expect(consumersOf(await seenWith(root, []))).toContain("edge.service");
    const made = plan(await seenWith(root, [{ ...gateway, unit: "edge" }]), { names: ["gateway"] });
    expect(listRestartSteps(made).filter(({ unit }) => unit === "edge.service")).toMatchObject([
      { consumer: "gateway" },
    ]);
    expect(made.notices.map(({ code }) => code)).not.toContain("restart-needed");
  });

  it.each(["kubeadm", "units"])(
    "gets its certificate on a worker of %s, which stays a worker",
    async (parent) => {
      const [source, root] = [await nodeWithGateway(), freshFolder()];
      const ca = parent === "units" ? "etc/kubernetes/ssl/ca.pem" : "etc/kubernetes/pki/ca.crt";
      const copies = { [ca]: "etc/kubernetes/pki/ca.crt" };
      for (const path of [
        ca,
        "etc/kubernetes/kubelet.conf",
        "etc/kube-gateway/tls.crt",
        "etc/kube-gateway/tls.key",
      ]) {
        put(root, path, "");
        copyFileSync(join(source, copies[path] ?? path), join(root, path));
      }
      const { facts, live } = await seenWith(root, [gateway], { parent });
      expect(facts.slots.get("m1/gateway")).toMatchObject({
        slot: { management: "renew" },
        key: { state: "present" },
      });
      expect(facts.authorities.get("m1/ca")?.certificate.state).toBe("present");
      expect(facts.inventory.nodes).toMatchObject([{ isWorker: true }]);
      expect(findWorkerNodes({ ...many, live: [live] }, ["m1"])).toEqual(["m1"]);
    },
  );
});

describe("a Kubernetes component", () => {
  it("takes its health check, reload rule, timeouts and commands from the profile", async () => {
    const root = await nodeWithGateway();
    const scheduler = {
      name: "kube-scheduler",
      manifest: "{manifestsDir}/kube-scheduler.yaml",
      reads: ["scheduler.conf"],
      health: "http://[::1]:10251/livez",
      reload: { seconds: 7 },
      graceSeconds: 3,
      timeoutSeconds: 11,
    };
    const etcd = {
      name: "etcd",
      manifest: "{manifestsDir}/etcd.yaml",
      reads: ["etcd-server"],
      reload: "never",
    };
    const commands = { stop: "halt {kubeletDir} ${kubeletDir} {print}", start: "begin" };
    const found = await seenWith(root, [scheduler, etcd, { name: "kubelet", commands }]);
    const made = plan(found, {
      all: true,
      names: ["kubelet.conf"],
      processes: { kubelet: { start: "mine" } },
    });
    expect(stepOf(made, "kube-scheduler")).toMatchObject({
      when: "if-needed",
      reloadSeconds: 7,
      graceSeconds: 3,
      timeoutSeconds: 11,
      health: { endpoint: { scheme: "http", host: "::1", port: 10251 }, path: "/livez" },
    });
    expect(stepOf(plan(await seenWith(root, [])), "etcd")?.when).toBe("if-needed");
    expect(stepOf(made, "etcd")?.when).toBe("always");
    expect(stepOf(made, "kubelet")?.commands).toEqual({
      stop: "halt /var/lib/kubelet ${kubeletDir} {print}",
      start: "mine",
    });
  });
});
