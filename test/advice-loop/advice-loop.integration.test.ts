// Following the advice repairs the node. See "The closed-loop test" in docs/development/testing.md.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { type Case, faults, formatCase, generateCase, listStrikes, parseCase } from "./generate.ts";
import { type Outcome, runCase, runOnTree } from "./loop.ts";
import { check } from "./operator/answers.ts";
import { openTreeTerminal } from "./operator/terminal.ts";
import { days, reissue } from "./site.ts";
import { copyHealthyTrees, topologies } from "./trees.ts";

const seedCount = 130;

/** Combinations that have shown a fault in the product, and that are too rare for the seeds to cover. */
const formerViolations = [
  "kubeasz-ha: cluster-external-ca@ca, ca-truncated@m1/ca, ca-renamed@m2/ca, unlisted-truncated@m2/calico",
  "kubeasz-ha: cluster-external-ca@ca, rebuilt@w1/node, ca-of-other-cluster@w1/ca, unlisted-truncated@m1/calico",
  "kubeadm-two-workers: cluster-external-ca@ca, key-does-not-match@m1/etcd-probe, link-dangling@m1/kubelet, unlisted-expired@m1/developer",
  "kubespray-ha: cluster-external-ca@ca, link-dangling@w1/kubelet",
  "kubeasz-ha: cluster-expired@node, copied-from-first-node@m2/kubelet-server, ca-missing@w1/ca, unlisted-truncated@m2/calico",
  "kubespray-ha: cluster-ca-expiring@ca, address-not-in-sans@m2/apiserver, ca-in-place-of-leaf@m3/etcd-server, anchor-not-renewed@m1/etcd-ca",
  "kubeadm-ha: cluster-expiring@node, pair-missing@m2/etcd-server, ca-missing@m2/etcd-ca",
  "kubeasz-ha: cluster-expired@node, copied-from-first-node@m2/kubelet-server, ca-pair-of-other-cluster@m2/ca, unlisted-truncated@w1/calico",
  "kubeadm-other-directory: issued-in-the-future@node, ca-key-truncated@ca, manifest-moved@etcd",
  "kubeadm-other-directory: issued-in-the-future@node, ca-key-truncated@ca, manifest-copied@etcd",
  "kubeasz-ha: cluster-external-ca@ca, key-truncated@w1/kubelet-server",
  "hard-way: issued-in-the-future@node, key-encrypted@front-proxy-client, link-dangling@apiserver",
  "tos: certificate-empty@etcd-server",
  "tos: ca-of-other-cluster@etcd-ca",
  "tos: external-ca@etcd-ca, ca-of-other-cluster@etcd-ca",
  "tos: ca-expired@etcd-ca, ca-in-place-of-leaf@etcd-server",
  "kubeasz: certificate-missing@etcd-server",
  "kubeasz: ca-in-place-of-leaf@etcd-server",
  "kubeasz: issued-in-the-future@node, certificate-empty@admin",
  "hard-way: all-expiring@node, certificate-is-text@front-proxy-client, ca-in-place-of-leaf@apiserver",
  "kubeadm-worker: not-yet-valid@kubelet",
  "units: ca-expiring@ca, ca-key-missing@ca",
  "units: directory-in-place@admin",
  "kubeadm: external-ca@ca, certificate-missing@kubelet-client",
  "kubeadm: external-ca@ca, address-not-in-sans@apiserver",
  "kubeadm: external-ca@ca, directory-in-place@apiserver",
  "kubeadm: pair-missing@etcd-probe, manifest-not-yaml@etcd",
  "kubeadm-other-directory: ca-truncated@front-proxy-ca, manifest-not-yaml@kube-apiserver",
  "kubeadm-worker: wrong-usage@kubelet",
  "kubeadm-worker: context-missing@kubelet, ca-missing@ca",
  "kubeadm-worker: kubeconfig-missing@kubelet, ca-missing@ca",
  "kubeadm: kubelet-is-admin@kubelet, kubeconfig-missing@kubelet",
  "tos: signed-by-other-cluster@etcd-server, ca-key-truncated@etcd-ca",
  "tkestack: kind-new-address@node, key-world-readable@admin, manifest-moved@etcd",
  "canonical-kubernetes: expired@etcd-server",
  "openshift: expiring@apiserver",
  "kubeadm-ha: rebuilt@m1/node, certificate-is-text@m2/front-proxy-client",
  "kubeasz-ha: copied-from-first-node@m2/kubelet-server",
  "kubeasz-ha: rebuilt@w1/node",
  "kubeasz-ha: missed-ca-renewal@w1/ca",
  "kubeadm-other-directory: issued-in-the-future@node",
  "kubeadm-two-workers: missed-ca-renewal@w2/ca, pair-missing@m1/etcd-server, ca-key-missing@m1/ca",
  "kubeadm-two-workers: cluster-ca-expired@ca, pair-missing@m1/etcd-server, ca-key-missing@m1/ca",
  "kubeadm-other-directory: external-ca@ca, expired@admin, unlisted-expired@developer",
  "kubespray-ha: rebuilt@m1/node, unlisted-truncated@m2/member-m1",
  "kubespray-ha: rebuilt@m3/node, rebuilt@m1/node",
  "kubeasz-ha: missed-renewal@m1/node, rebuilt@m2/node, certificate-is-text@m1/apiserver",
  "kubeasz-ha: kubeconfig-missing@w1/kubelet",
  "kubeasz-ha: ca-in-place-of-leaf@m2/kubelet-server",
  "kubespray-ha: ca-in-place-of-leaf@m3/etcd-client",
  "kubespray-ha: wrong-usage@m3/etcd-client",
  "kubespray-ha: manifest-not-yaml@m1/kube-apiserver",
  "kubeadm-ha: ca-renamed@m1/etcd-ca",
  "kubeadm-ha: cluster-external-ca@ca, rebuilt@m2/node",
  "kubeadm-two-workers: rebuilt@w2/node, ca-of-other-cluster@w2/ca",
  "kubeadm-two-workers: cluster-external-ca@front-proxy-ca, ca-of-other-cluster@m1/front-proxy-ca",
  "kubeasz-ha: kubeconfig-trusts-other-ca@w1/kubelet, temporary-file-left@m1/front-proxy-client",
  "kubeasz-ha: cluster-ca-expired@ca, rebuilt@w1/node, ca-of-other-cluster@m2/ca",
  "kubeasz-ha: sa-keys-differ@m1/node, sa-public-key-missing@m2/sa",
  "kubeasz-ha: rebuilt@w1/node, rebuilt-with-other-ca@m1/ca",
  "kubeasz-ha: cluster-external-ca@ca, embedded-certificate-truncated@w1/kubelet",
  "kubeadm-two-workers: rebuilt@w2/node, certificate-is-text@w2/kubelet",
  "kubespray-ha: missed-renewal@m2/node, unlisted-truncated@m3/admin-m3",
  "kubespray-ha: ca-in-place-of-leaf@m1/etcd-server",
  "kubespray-ha: cluster-ca-expiring@ca, embedded-certificate-truncated@m3/admin, ca-key-does-not-match@m3/etcd-ca, anchor-not-renewed@m3/etcd-ca",
  "kubespray-ha: kubelet-is-admin@m1/kubelet, rebuilt@m3/node, unlisted-truncated@m1/member-m3",
  "kubeasz-ha: key-truncated@w1/kubelet-server",
  "kubeadm-two-workers: copied-from-first-node@w2/kubelet, certificate-missing@m1/etcd-client, ca-missing@m1/etcd-ca",
  "kubeadm-two-workers: older-kubeconfig@m1/admin, rebuilt@w1/node, manifest-moved@m1/etcd",
];

async function expectNoViolation(chosen: Case, usesOpenssl: boolean): Promise<Outcome> {
  const outcome = await runOnTree(chosen, { usesOpenssl });
  const replay = `npm run test:advice -- "${formatCase(chosen)}"`;
  expect(outcome.violations, `${outcome.transcript}\n${replay}`).toEqual([]);
  return outcome;
}

it("has a layout for every profile whose certificates are files", () => {
  const directory = join(import.meta.dirname, "../../profiles");
  const isOfFiles = (id: string): boolean =>
    !/^place:/m.test(readFileSync(join(directory, id, "profile.yaml"), "utf8"));
  const profiles = readdirSync(directory, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? entry.name : [],
  );

  expect(new Set(topologies.map(({ nodes }) => nodes[0]!.profile))).toEqual(
    new Set(profiles.filter(isOfFiles)),
  );
});

it("has a judge that imports nothing from the product", () => {
  const judgeFiles = readdirSync(join(import.meta.dirname, "judge")).map((name) => `judge/${name}`);
  const imports = [...judgeFiles, "layout.ts", "node-files.ts"].flatMap(
    (file) => readFileSync(join(import.meta.dirname, file), "utf8").match(/(?<=from ")[^"]+/g) ?? [],
  );

  expect(
    imports.filter((name) => !/^(?:node:.*|yaml|\.\/[\w-]+\.ts|\.\.\/(?:layout|node-files)\.ts)$/.test(name)),
  ).toEqual([]);
});

it.each(topologies)("a healthy $name gets no warning", async (topology) => {
  const { sites, judge } = await copyHealthyTrees(topology, freshFolder());
  const layout = topology.nodes[0]!;

  expect(judge(sites).problems).toEqual([]);
  // A worker always refers to the control plane, whose certificates it cannot check.
  const next = layout.isWorker ? [expect.objectContaining({ runOn: { place: "control-plane-node" } })] : [];
  expect(await check(openTreeTerminal(sites))).toEqual({ profile: layout.profile, findings: [], next });
});

it("has a judge that finds an expired certificate at any path", async () => {
  const { sites, judge } = await copyHealthyTrees(parseCase("kubeadm").topology, freshFolder());
  const site = sites[0]!;
  const files = { certificate: "/data/app/identity", key: "/data/app/secret" };

  await reissue(site, { ...site.layout.leaves[0]!, ...files }, days(-400, -35));

  expect(judge(sites).problems).toEqual([{ node: "m1", path: files.certificate, defect: "expired" }]);
});

it("reports advice that lacks its restart", needs("openssl"), async () => {
  const chosen = parseCase("kubeadm-ha: sa-keys-differ@m2/node");
  const trees = await copyHealthyTrees(chosen.topology, freshFolder());
  const terminal = openTreeTerminal(trees.sites);
  const perennial: typeof terminal.perennial = async (args, input) => {
    const result = await terminal.perennial(args, input);
    return {
      ...result,
      out: result.out.replaceAll("m2/kube-controller-manager", "m1/kube-controller-manager"),
    };
  };

  const { violations } = await runCase(chosen, { ...trees, terminal: { ...terminal, perennial } });

  expect(violations).toMatchObject([
    { kind: "not-restarted", detail: "kube-controller-manager on m2 has the old /etc/kubernetes/pki/sa.key" },
  ]);
});

describe("following the next step", needs("openssl"), () => {
  // These cases also show that the judge detects each fault, and that it agrees with `openssl verify`.
  it.each(faults)("handles $name in the first topology that can have it", async (fault) => {
    const topology = topologies.find((one) => listStrikes(fault, one).length > 0)!;
    await expectNoViolation({ topology, strikes: listStrikes(fault, topology).slice(0, 1) }, true);
  });

  it("renews CAs and certificates that were issued in the future, in one command", async () => {
    const { end, rounds, transcript } = await expectNoViolation(
      parseCase("kubeadm: issued-in-the-future@node"),
      false,
    );

    expect([end, rounds]).toEqual(["healthy", 1]);
    expect(transcript).toContain(
      "$ perennial renew --ca ca --ca etcd-ca --ca front-proxy-ca --accept-clock --root ",
    );
  });

  it("restores a moved manifest without waiting for the start date of the certificates", async () => {
    const chosen = parseCase("kubeadm-other-directory: issued-in-the-future@node, manifest-moved@etcd");
    const { transcript } = await expectNoViolation(chosen, false);

    expect(transcript.match(/(?<=^next: )\S+/gm)?.slice(0, 2)).toEqual([
      "move-manifest-back",
      "confirm-clock",
    ]);
  });

  it("points the kubeconfigs of a kind node at its new address, and adds no SAN for the old one", async () => {
    const { end, rounds, transcript } = await expectNoViolation(
      parseCase("kubeadm-load-balancer: kind-new-address@node"),
      false,
    );

    expect([end, rounds]).toEqual(["healthy", 1]);
    expect(transcript).toMatch(/^\$ sed .*controller-manager\.conf .*scheduler\.conf$/m);
    expect(transcript).not.toMatch(/^\$ perennial .*192\.0\.2\.11/m);
  });

  it("replaces a rebuilt node's CA in its trust store, and regenerates the bundle", async () => {
    const chosen = parseCase("kubespray-ha: rebuilt-with-other-ca@m1/etcd-ca");
    const { end, transcript } = await expectNoViolation(chosen, false);

    expect(end).toBe("healthy");
    expect(transcript).toMatch(/^\$ chroot \S+\/m1\/ update-ca-certificates$/m);
  });

  it("copies a renewed CA whose key is missing to a worker, and ignores the file that it replaces", async () => {
    const chosen = parseCase("kubeadm-two-workers: missed-ca-renewal@w2/ca, ca-key-missing@m1/ca");
    const { end, transcript } = await expectNoViolation(chosen, false);

    expect(end).toBe("healthy");
    expect(transcript).not.toMatch(/^check: .*\.damaged/m);
  });

  const seeded = Array.from({ length: seedCount }, (_, index) => generateCase(index + 1));
  const cases = [...formerViolations.map(parseCase), ...seeded];
  it.each(cases.map((chosen) => [formatCase(chosen), chosen] as const))("handles %s", async (_, chosen) => {
    await expectNoViolation(chosen, false);
  });
});
