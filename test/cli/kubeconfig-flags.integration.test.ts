// `--kubeconfig` and `--context` are never ignored silently: a command uses them, refuses them or warns.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { openKubeSource } from "../../src/drivers/kubernetes/client/kube-source.ts";
import { en } from "../../src/report/catalog/en.ts";
import { namedClusterEn } from "../../src/report/catalog/phrases/en.ts";
import { anyText, catalogPattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { expiredMaster, renewal, wholeTree } from "../support/operator.ts";
import { treeCluster } from "../support/tree-cluster.ts";

const otherCluster = await controlPlane();

/** Writes a kubeconfig with the contexts `own` (the CA of `root`), `other` (another CA; the current one) and `insecure` (no CA). */
function kubeconfigFor(root: string): string {
  const trust = {
    own: { "certificate-authority-data": readFileSync(pki(root, "ca.crt"), "base64") },
    other: { "certificate-authority": pki(otherCluster, "ca.crt") },
    insecure: { "insecure-skip-tls-verify": true },
  };
  const path = join(freshFolder(), "config");
  const config = {
    apiVersion: "v1",
    kind: "Config",
    "current-context": "other",
    clusters: Object.entries(trust).map(([name, ca]) => ({
      name,
      cluster: { server: `https://${name}.invalid`, ...ca },
    })),
    contexts: Object.keys(trust).map((name) => ({ name, context: { cluster: name } })),
  };
  writeFileSync(path, JSON.stringify(config));
  return path;
}

function expiredNode() {
  const root = expiredMaster();
  const kubeconfig = kubeconfigFor(root);
  const run = (...args: readonly string[]) =>
    runCli([...args, "--root", root], { environment: { KUBECONFIG: kubeconfig } });
  return { root, kubeconfig, run };
}

describe("a command on a node", () => {
  it.each(["other", "insecure"])("refuses the context %s and changes nothing", async (context) => {
    const { root, run } = expiredNode();
    const out = freshFolder();
    expect(await run(...renewal)).toMatchObject({ code: 0 });
    expect(await run("plan", "--out", join(out, "plan.json"))).toMatchObject({ code: 0 });
    const before = wholeTree(root);
    const commands = [
      ["renew", "--yes"],
      ["renew", "--csr-dir", out],
      ["certs", "renew", "all", "--yes"],
      ["apply", join(out, "plan.json"), "--yes"],
      ["resume"],
      ["rollback", "--yes"],
      ["runs", "close", "--yes"],
      ["runs", "prune", "--keep", "0", "--older-than", "1s", "--yes"],
      ["rotate", "ca", "--yes"],
      ["rotate", "status", "--kubeconfig-out", join(out, "admin.conf")],
      ["plan", "webhook/policy"],
    ];
    for (const args of commands) {
      const { code, err } = await run(...args, "--context", context);
      expect({ words: args, code, err }).toEqual({
        words: args,
        code: 4,
        err: expect.stringContaining(`context ${context} in`),
      });
    }
    expect(wholeTree(root)).toEqual(before);
  });

  it.each(["other", "insecure"])("only warns about the context %s if it is read-only", async (context) => {
    const { root, run } = expiredNode();
    expect(await run("renew", "apiserver", "--yes", "--key-algorithm", "ECDSA-P256")).toMatchObject({
      code: 0,
    });
    const before = wholeTree(root);
    const commands = [
      [3],
      [3, "check"],
      [0, "plan"],
      [0, "plan", "--script"],
      [0, "renew", "--dry-run"],
      [0, "runs", "list"],
      [0, "runs", "show"],
      [0, "runs", "report"],
      [0, "init", "--out", join(freshFolder(), "cluster.yaml")],
      [2, "verify"],
      [3, "diagnose"],
      [0, "collect", "--bundle", join(freshFolder(), "bundle.tar.gz")],
    ] as const;
    for (const [code, ...args] of commands)
      expect({ args, ...(await run(...args, "--context", context)) }).toMatchObject({
        args,
        code,
        err: expect.stringMatching(new RegExp(`^warning: .*context ${context} in`, "m")),
      });
    expect(wholeTree(root)).toEqual(before);
  });

  it("compares the current context if only --kubeconfig is given", async () => {
    const { kubeconfig, run } = expiredNode();
    const { code, out } = await run(...renewal, "--kubeconfig", kubeconfig, "-o", "json");
    expect(code).toBe(4);
    expect(JSON.parse(out)).toMatchObject({
      code: "cluster-mismatch",
      params: { context: "other", match: "different", nodes: ["m1"] },
    });
  });

  it("fails on a context that does not exist", async () => {
    const { code, err } = await expiredNode().run(...renewal, "--context", "typo");
    expect(code).toBe(1);
    expect(err).toContain(en.actions["choose-context"]({ contexts: "own, other, insecure" }));
  });

  it("accepts its own cluster, also with the CA certificate from before a renewal", async () => {
    const { run } = expiredNode();
    const args = ["renew", "--ca", "ca", "--yes", "--key-algorithm", "ECDSA-P256"];
    expect(await run(...args, "--context", "own")).toMatchObject({ code: 0 });
    expect(await run("rollback", "--yes", "--context", "own")).toMatchObject({ code: 0 });
  });
});

describe("a command with -f", () => {
  it("refuses another cluster and accepts its own", async () => {
    const cluster = treeCluster(["m1", "m2"]);
    const args = [...renewal, "--accept-outage", "--kubeconfig", kubeconfigFor(cluster.roots[0]!)];
    expect(await runCli(cluster.words(...args))).toMatchObject({ code: 4 });
    expect(cluster.trees()).toEqual(cluster.before);
    expect(await runCli(cluster.words(...args, "--context", "own"))).toMatchObject({ code: 0 });
  });

  it("refuses if one node belongs to another cluster, and names that node", async () => {
    const cluster = treeCluster(["m1", "m2"], ([, m2]) => {
      for (const file of ["ca.crt", "ca.key"])
        writeFileSync(pki(m2!, file), readFileSync(pki(otherCluster, file)));
    });
    const flags = ["--kubeconfig", kubeconfigFor(cluster.roots[0]!), "--context", "own"];
    const { out } = await runCli(cluster.words(...renewal, ...flags, "-o", "json"));
    expect(JSON.parse(out)).toMatchObject({ code: "cluster-mismatch", params: { nodes: ["m2"] } });
  });

  it("refuses a flag that a file in the directory would override", async () => {
    const directory = freshFolder();
    const lines = ["apiVersion: perennial/v1", "kind: Cluster", "name: mesh", "profile: hosted-mesh"];
    writeFileSync(join(directory, "mesh.yaml"), [...lines, "context: staging", ""].join("\n"));
    const { code, out, err } = await runCli(["check", "-f", directory, "--context", "prod"]);
    expect(code).toBe(2);
    expect(out + err).toMatch(catalogPattern(namedClusterEn.conflict, "--context"));
  });
});

describe("check", () => {
  it.each([
    ["own", "same"],
    ["other", "different"],
    ["insecure", "unknown"],
  ] as const)("with the context %s reports which cluster it read", async (context, match) => {
    const { run } = expiredNode();
    await run("renew", "--yes", "--key-algorithm", "ECDSA-P256");
    const json = await run("check", "--context", context, "-o", "json");
    expect(json.code).toBe(0);
    expect(json.err.startsWith("warning: ")).toBe(match !== "same");
    expect(JSON.parse(json.out).findings[0]).toMatchObject({
      code: "named-cluster",
      severity: "info",
      params: { match, context, server: `https://${context}.invalid`, nodes: ["m1"] },
    });
    const { out } = await run("check", "--context", context);
    expect(out).toMatch(
      catalogPattern(namedClusterEn.sentence, {
        match,
        context,
        nodes: ["m1"],
        nodesServer: `https://${anyText}`,
      }),
    );
  });
});

it.each([
  ["version"],
  ["profile list"],
  ["inspect ca.crt"],
  ["collect"],
  ["lab status --dir lab"],
  ["completion bash"],
  ["check --facts facts.txt"],
  ["diagnose --facts facts.txt"],
  ["serve --print-rules"],
])("%s warns that it does not use --context", async (command) => {
  const args = [...command.split(" "), "--root", otherCluster];
  const [plain, { code, err }] = [await runCli(args), await runCli([...args, "--context", "prod"])];
  expect(code).toBe(plain.code);
  expect(err).toMatch(/^warning: .*--context/);
});

it.each([["serve"], ["lab", "down", "--dir"]])("%s rejects --context", async (...command) => {
  const { code, err } = await runCli([...command, freshFolder(), "--context", "prod"]);
  expect(code).toBe(2);
  expect(err).toMatch(/^error: .*--context/);
});

it("does not use a pod's service account in place of a named context", async () => {
  const opened = openKubeSource({ kind: "pod", folder: freshFolder() }, { environment: {}, context: "prod" });
  await expect(opened).rejects.toMatchObject({ params: { fault: "context-unknown" } });
});
