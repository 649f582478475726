// Nodes that another tool manages are identified and listed but never written. The output shows how to renew
// them.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { probeReadOnlyNode } from "../../src/app/snapshot/probes/read-only-node.ts";
import { nodeProofs } from "../../src/core/checks/verify/proofs.ts";
import { verify } from "../../src/core/checks/verify/verify.ts";
import { joinCommands } from "../../src/core/model/cluster/owner.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { ownedProfiles } from "../../src/core/profile/builtin-owned.ts";
import { ownedData } from "../../src/core/profile/owned.gen.ts";
import { ownerOf } from "../../src/core/profile/owned.ts";
import type { Probes } from "../../src/engine/ports/live.ts";
import { ownerProcedure } from "../../src/report/catalog/common/advice.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { actionLines } from "../../src/report/text/action-text.ts";
import { renderFindingGroups } from "../../src/report/text/checks/finding-text.ts";
import { toolCommand } from "../../src/report/tool-command.ts";
import { catalogPattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import {
  certificateIn,
  controlPlane,
  day,
  factsOf,
  issuedAt,
  pki,
  servedWith,
} from "../support/control-plane.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";

/** One file per distribution, as found on a server or an agent. */
const trees = {
  openshift: "etc/kubernetes/static-pod-resources/kube-apiserver-pod-7/kube-apiserver-pod.yaml",
  rke2: "var/lib/rancher/rke2/server/tls/server-ca.crt",
  k3s: "var/lib/rancher/k3s/agent/kubelet.kubeconfig",
  rke: "etc/kubernetes/ssl/kube-ca.pem",
  microk8s: "var/snap/microk8s/current/certs/ca.crt",
  "canonical-kubernetes": "var/snap/k8s/common/args/kube-apiserver",
  k0s: "var/lib/k0s/pki/ca.crt",
  talos: "system/secrets/kubernetes/kube-apiserver/ca.crt",
  kops: "etc/kubernetes/manifests/kube-apiserver.manifest",
  "eks-anywhere-bottlerocket": "var/lib/kubeadm/pki/ca.crt",
} as const;

const ownedProfile = (id: string) => ownedProfiles().find(({ profile }) => profile.id === id)!;

function put(root: string, path: string): string {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), "");
  return root;
}

/** Returns the options for a cluster file whose only node is `root`. */
function clusterOf(root: string): readonly string[] {
  const file = join(freshFolder(), "prod.yaml");
  writeFileSync(
    file,
    `{apiVersion: perennial/v1, kind: Cluster, name: prod, nodes: [{name: m1, root: "${root}"}]}`,
  );
  return ["-f", file, "--state-dir", freshFolder()];
}

describe("a node of another distribution", () => {
  it.each(Object.entries(trees))("is checked, but never gets a plan: %s", async (id, path) => {
    const root = put(freshFolder(), path);
    const owner = ownerOf(ownedProfile(id).profile);
    const { out } = await runCli(["check", "--root", root, "-o", "json"]);
    expect(JSON.parse(out)).toMatchObject({ perennial: { profile: id } });
    expect(out).toMatch(
      catalogPattern(en.findings["renewed-elsewhere"], {
        params: { owner: { leftover: undefined, withinDays: undefined, ...owner } },
      }),
    );
    const { code, err } = await runCli(["renew", "--root", root, "--yes"]);
    expect(code).toBe(4);
    expect(err).toMatch(
      catalogPattern(en.errors["not-kubeadm"], { owner: { withinDays: undefined, ...owner } }),
    );
    expect(err).toContain(actionLines(ownerProcedure(owner, toolCommand([])), "en")[0]);
    const chinese = await runCli(["plan", "--root", root], { lang: "zh" });
    expect(chinese.err).toMatch(
      catalogPattern(zh.errors["not-kubeadm"], { owner: { withinDays: undefined, ...owner } }),
    );
  });

  it.each(Object.entries(trees))(
    "refuses a key rotation, and advises no renewal instead: %s",
    async (id, path) => {
      const root = put(freshFolder(), path);
      for (const args of [
        ["--root", root, "--dry-run"],
        [...clusterOf(root), "--yes"],
      ]) {
        const { code, err } = await runCli(["rotate", "all", ...args]);
        expect(err.trimEnd().split("\n")).toEqual([
          expect.stringContaining(`the profile ${id} does not support key rotation`),
          expect.stringContaining("does not revoke"),
          expect.stringContaining(": perennial check "),
        ]);
        expect(code).toBe(4);
      }
    },
  );

  it("is not reported as unreachable when a cluster file lists it", async () => {
    const { code, err } = await runCli(["renew", ...clusterOf(put(freshFolder(), trees.k3s)), "--yes"]);
    expect(err).toContain("systemctl restart k3s");
    expect(err).not.toMatch(/connect|--skip-unreachable/);
    expect(code).toBe(4);
  });

  it("is not detected as kubeadm from a kubelet.conf, which OpenShift has too", async () => {
    const root = put(put(freshFolder(), trees.openshift), "etc/kubernetes/kubelet.conf");
    expect((await runCli(["plan", "--root", root])).err).toMatch(
      catalogPattern(en.errors["not-kubeadm"], { owner: { title: "OpenShift", renews: "while-running" } }),
    );
  });

  it("is detected as kubeadm if kubeadm's CA exists, despite leftovers, or if the operator specifies it", async () => {
    const root = put(fixture("kubeadm-ecdsa-expired/m1"), trees.k3s);
    const { out } = await runCli(["check", "--root", root, "-o", "json"]);
    expect(JSON.parse(out)).toMatchObject({ perennial: { profile: "kubeadm" } });
    const agent = put(freshFolder(), trees.k3s);
    const { err } = await runCli(["check", "--root", agent, "--profile", "kubeadm"]);
    expect(err).not.toContain("k3s");
  });

  it("is detected as kubeadm if its manifests run, even if another distribution's snap left a directory", async () => {
    const root = put(fixture("kubeadm-ecdsa-expired/m1"), trees["canonical-kubernetes"]);
    const { out } = await runCli(["check", "--root", root, "-o", "json"]);
    expect(JSON.parse(out)).toMatchObject({ perennial: { profile: "kubeadm" } });
  });

  it("is not treated as a node if the distribution is unknown", async () => {
    const { code, err } = await runCli(["check", "--root", freshFolder()]);
    expect(code).toBe(1);
    expect(err).toMatch(catalogPattern(en.errors["not-a-node"], { cause: undefined }));
  });
});

describe("the certificate that such a node serves", () => {
  it("is compared with the stored one, and replacing an old one in memory is left to the distribution", async () => {
    const root = freshFolder();
    const made = await controlPlane();
    const tls = join(root, "var/lib/rancher/k3s/server/tls");
    mkdirSync(tls, { recursive: true });
    copyFileSync(pki(made, "apiserver.crt"), join(tls, "serving-kube-apiserver.crt"));
    const leaf = certificateIn(pki(made, "apiserver.crt"));
    const served = servedWith(leaf);
    const localListeners: Pick<Probes, "served"> = {
      served: async ({ port }) =>
        Promise.resolve(port === 6443 ? served : { state: "bad", reason: foreignText("ECONNREFUSED") }),
    };
    const facts = await factsOf(root);
    const state = await probeReadOnlyNode(facts, "node", localListeners);
    expect(nodeProofs(facts, state).slice(0, 2)).toMatchObject([
      { subject: "kube-apiserver", outcome: "proved" },
      { subject: "kube-apiserver 127.0.0.1:6443", outcome: "proved", evidence: { isStored: true } },
    ]);
    expect(verify(facts, state)).toEqual([]);
    const later = await factsOf(root, issuedAt + 366 * day);
    const found = verify(later, await probeReadOnlyNode(later, "node", localListeners));
    const [result] = renderFindingGroups(found, { at: later.at, nodes: ["node"], root: "/" }, "en");
    expect(result?.next[0]).toContain("systemctl restart k3s");
  });

  it.each(["k3s", "rke2"])("names the agent's unit on an agent of %s, and only there", async (id) => {
    const root = put(freshFolder(), `var/lib/rancher/${id}/agent/client-kubelet.crt`);
    expect((await runCli(["renew", "--root", root])).err).toContain(`systemctl restart ${id}-agent`);
    put(root, `var/lib/rancher/${id}/server/tls/server-ca.crt`);
    expect((await runCli(["renew", "--root", root])).err).toMatch(/systemctl restart (?:k3s|rke2-server)$/m);
  });

  it("is queried by verify, which refuses nothing and lists the stored certificates", async () => {
    const root = put(freshFolder(), trees.k3s);
    const { code, out, err } = await runCli(["verify", "--root", root, "--probe"]);
    expect(err).toBe("");
    expect(code).not.toBe(4);
    expect(out).toMatch(
      catalogPattern(en.findings["renewed-elsewhere"], {
        params: { owner: { title: "k3s", renews: "at-start", leftover: undefined } },
      }),
    );
  });
});

it.each(Object.keys(ownedData))(
  "the commands that are advised for %s each have a source in its README",
  (id) => {
    const page = readFileSync(join(import.meta.dirname, "../../profiles", id, "README.md"), "utf8");
    // A URL, or a repository and a file in it.
    const rows = page.matchAll(/^\| `(.+)` \| (?:https:\/\/\S+|[\w-]+\/[\w-]+ \S+\.\w+) \|$/gm);
    const { owner, agents, exceptions = [], embeddedEtcd } = ownedProfile(id).profile;
    const procedures = [
      ...owner.procedures,
      ...(agents?.owner.procedures ?? []),
      ...exceptions.flatMap((one) => one.procedures),
      ...(embeddedEtcd?.procedures ?? []),
    ];
    expect([...rows].map(([, command]) => command)).toEqual([
      ...new Set(
        procedures.flatMap(({ run, earlier }) => (earlier ? [run, earlier] : [run])).map(joinCommands),
      ),
    ]);
  },
);
