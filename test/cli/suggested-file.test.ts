// Suggested commands never name the cluster file of another cluster.
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { describesNode, listsOtherPeers } from "../../src/core/checks/nodes/listed-node.ts";
import type { ClusterNode } from "../../src/core/model/cluster/cluster.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { setSuggestedFile } from "../../src/report/commands/cluster-file.ts";
import { formatError } from "../../src/report/text/error-text.ts";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";

describe("an entry of a cluster file", () => {
  const node = { root: "/", name: "m1", address: "192.0.2.1", interfaces: ["192.0.2.2"], members: [] };
  const entry: ClusterNode = { name: "m1", address: "192.0.2.1", roles: [], reach: { kind: "local" } };
  const ssh = {
    kind: "ssh",
    host: "192.0.2.2",
    user: null,
    port: null,
    identityFile: null,
    jump: null,
    sshConfig: null,
    sudo: false,
  } as const;

  it.each<[string, boolean, Partial<ClusterNode>]>([
    ["its name and address", true, {}],
    ["no address", true, { address: null }],
    ["the address to which it has moved", true, { address: "192.0.2.2" }],
    ["SSH to this machine", true, { reach: ssh }],
    ["another name", false, { name: "m2" }],
    ["another address", false, { address: "192.0.2.3" }],
    ["another directory", false, { reach: { kind: "root", root: "/mnt/m1" } }],
    ["SSH to the original of this clone", false, { reach: { ...ssh, host: "192.0.2.1" } }],
    ["a jump host", false, { reach: { ...ssh, jump: "bastion" } }],
    ["a forwarded port", false, { reach: { ...ssh, port: 2222 } }],
  ])("with %s describes the node: %s", (_, expected, change) => {
    expect(describesNode({ ...entry, ...change }, node)).toBe(expected);
  });

  const members = ["192.0.2.1", "192.0.2.5", "192.0.2.6"];
  it.each([
    ["unknown peers", true, {}],
    ["unknown peers and no address", true, { own: null }],
    ["one known peer", false, { peers: ["192.0.2.5", "192.0.2.8"] }],
    ["host names", false, { peers: ["m2.example"] }],
    ["no peers", false, { peers: [] }],
    ["addresses in a second network", false, { own: "192.0.2.2" }],
    ["an outdated member list", false, { known: members.slice(1) }],
    ["the member list of the first manifest", false, { known: members.slice(0, 1) }],
  ])("with %s belongs to another cluster: %s", (_, expected, change) => {
    const { own, peers, known } = { own: entry.address, peers: ["192.0.2.8"], known: members, ...change };
    const others = peers.map((address) => ({ ...entry, name: address, address }));
    expect(listsOtherPeers([{ ...entry, address: own }, ...others], { ...node, members: known })).toBe(
      expected,
    );
  });
});

describe("the suggested cluster file", () => {
  const before = process.cwd();
  beforeEach(() => process.chdir(freshFolder()));
  afterEach(() => process.chdir(before));
  const run = async (words: string, root: string): Promise<string> => {
    const { out, err } = await runCli([...words.split(" "), "--root", root], { answer: "no" });
    return out + err;
  };

  it("is not that of a cluster with the same names, addresses and CA", async () => {
    const [other, root] = [fixture("kubeadm-ha-expired/m3"), fixture("kubeadm-ha-expired/m3")];
    await run("init", other);
    for (const words of ["check", "check -o json", "plan", "renew", "init"]) {
      const text = await run(words, root);
      expect(text, words).toContain("init --out cluster-2.yaml");
      expect(text, words).not.toContain("-f cluster.yaml");
    }

    await run("init --out cluster-2.yaml", root);

    symlinkSync(root, "link");
    expect(await run("check", "link")).toContain("Next: perennial renew -f cluster-2.yaml");
    expect(await run("init", root)).toContain("perennial check -f cluster-2.yaml");
    expect(await run("check", other)).toContain("Next: perennial renew -f cluster.yaml");
  });

  it("is not one that lists this node with the peers of another cluster", async () => {
    const root = fixture("kubeadm-ha-expired/m3");
    await run("init", root);
    writeFileSync(
      "cluster.yaml",
      readFileSync("cluster.yaml", "utf8").replaceAll(/192\.0\.2\.1([12])/g, "192.0.2.3$1"),
    );
    expect(await run("check", root)).toContain("renew -f cluster-2.yaml");
  });

  it("is not the file of another tool", async () => {
    writeFileSync("cluster.yaml", "kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n");
    const root = fixture("kubeadm-ha-expired/m3");
    expect(await run("check", root)).toContain("renew -f cluster-2.yaml");
  });

  it("is used by a refused rotation", () => {
    setSuggestedFile({ path: "cluster-2.yaml", exists: false });
    onTestFinished(() => setSuggestedFile({ path: "cluster.yaml", exists: false }));
    const error = new AppError("rotation-refused", { why: "other-nodes", nodes: ["m2"] });
    expect(formatError(error, "en", [])).toContain(
      "init --out cluster-2.yaml && perennial rotate KEY -f cluster-2.yaml",
    );
  });
});
