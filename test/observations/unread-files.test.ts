// An unreadable file must not drop a write, a drain or a snapshot from a plan.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, afterEach, expect, it } from "vitest";
import { planKubeletServingFor } from "../../src/app/operations/reconfigure/plan.ts";
import { closeServers } from "../support/tls-server.ts";
import { ask, needsOf, openNodes, operations, reads, renew } from "./operations.ts";
import { formatRead } from "./reads.ts";

afterEach(() => void (reads.select = () => null));
afterAll(closeServers);

function deny(path: string): void {
  reads.select = (read) => (formatRead(read) === `m1 file ${path}` ? "denied" : null);
}

for (const [operation, path] of [
  ["renew on one node", "/etc/kubernetes/manifests/etcd.yaml"],
  ["renew with a stopped member", "/etc/kubernetes/manifests/etcd.yaml"],
  ["renew --ca", "/etc/kubernetes/manifests/kube-apiserver.yaml"],
  ["rotate, stage trust", "/etc/kubernetes/manifests/kube-controller-manager.yaml"],
  ["rotate, stage trust", "/etc/kubernetes/kubelet.conf"],
  ["change-address", "/etc/kubernetes/scheduler.conf"],
  ["change-address", "/var/lib/kubelet/kubeadm-flags.env"],
  ["CSRs for an external CA", "/etc/kubernetes/pki/front-proxy-ca.crt"],
  ["csr install", "/etc/kubernetes/pki/front-proxy-ca.crt"],
] as const)
  it(`${operation} is refused if ${path} cannot be read`, needsOf(operation), async () => {
    const plan = await operations[operation]!();
    deny(path);
    await expect(plan()).rejects.toMatchObject({
      params: { refusals: { 0: { code: "not-observed", slots: [`m1:${path}`] } } },
    });
  });

it("refuses to migrate a kubelet whose drop-in cannot be read", async () => {
  const target = await openNodes({ worker: "listed" });
  const { root } = target.places[0]!;
  const path = "/etc/kubernetes/kubelet.conf.d/serving.conf";
  const flags = join(root, "var/lib/kubelet/kubeadm-flags.env");
  writeFileSync(flags, readFileSync(flags, "utf8").replace("--", `--config-dir=${dirname(path)} --`));
  mkdirSync(join(root, dirname(path)));
  writeFileSync(join(root, path), "tlsCertFile: /etc/ssl/kubelet.crt\n");
  deny(path);
  await expect(planKubeletServingFor(target, ask(), true)).rejects.toMatchObject({
    params: { refusals: [{ code: "not-observed", slots: [`m1:${path}`] }] },
  });
});

it("does not block a rotation for a user's kubeconfig", async () => {
  const plan = await operations["rotate, stage trust"]!();
  deny("/root/.kube/config");
  expect(await plan()).toContain("stage trust");
});

it("does not block a recovery", async () => {
  const target = await openNodes({ ageDays: 400, stopped: ["m1", "m2", "m3"] });
  deny("/etc/kubernetes/manifests/kube-scheduler.yaml");
  expect(await renew()(target)).toContain("outage order");
});

it.each(["secrets", "secrets/karmada-cert", "deployments", "statefulsets/etcd"])(
  "prints no Job if %s cannot be read",
  async (path) => {
    const plan = await operations["job"]!();
    reads.select = ({ name }) => (name.endsWith(`/${path}`) ? "denied" : null);
    await expect(plan()).rejects.toMatchObject({ params: { refusals: { 0: { code: "not-observed" } } } });
  },
);
