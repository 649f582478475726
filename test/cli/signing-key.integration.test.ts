// A node lacks a private key that its control plane signs with.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { check } from "../../src/core/checks/check.ts";
import { beginOnTrees, readTrees } from "../core/plan/rotation/file-trees.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { threeNodes } from "../support/three-nodes.ts";

async function listFindings(roots: readonly string[]): Promise<string[]> {
  return check((await readTrees(roots)).facts, { withinMs: 0 })
    .filter(({ severity }) => severity !== "info")
    .map(({ node, code, severity }) => `${node} ${code} ${severity}`);
}

describe("check", () => {
  it("ends with the command that copies the key from another node", async () => {
    const { roots, file, cli } = await threeNodes();
    rmSync(file("m2", "ca.key"));

    expect(await listFindings(roots)).toEqual(["m2 signing-key-missing warning"]);
    const { out } = await cli("check");
    expect(out).toContain("copy the key from m1");
    expect(out.trimEnd().split("\n").at(-1)).toContain(
      `cp -p ${file("m1", "ca.key")} ${file("m2", "ca.key")} &&`,
    );
  });

  it("ends with a search for the key, not with a rotation, if no checked node has it", async () => {
    const root = await controlPlane({ node: "m1", issuedAt: Date.now() });
    rmSync(pki(root, "ca.key"));

    const { out } = await runCli(["check", "--root", root, "-o", "json"]);

    expect(JSON.parse(out)).toMatchObject({
      nextStep: {
        actions: [
          { code: "restore-lost-files", params: { files: [expect.stringMatching(/pki\/ca\.key$/)] } },
          { code: "search-copies" },
        ],
      },
    });
  });

  it("advises the renewal of expired certificates first", async () => {
    const { file, cli } = await threeNodes("expired");
    rmSync(file("m2", "ca.key"));

    const { out } = await cli("check");

    expect(out).toContain("kube-controller-manager is configured to sign with");
    expect(out.trimEnd().split("\n").at(-1)).toMatch(/^Next: perennial renew/);
  });

  it("reports the key once during a rotation, when the controller-manager has a separate signing certificate", async () => {
    const { roots, file } = await threeNodes();
    await (await beginOnTrees(roots, ["ca"])).run("trust");
    rmSync(file("m2", "ca.key"));

    expect(await listFindings(roots)).toEqual(["m1 rotation-open warning", "m2 signing-key-missing warning"]);
  });

  it.each([
    ["as kubeadm writes them for a local CA", /^$/g, "", true],
    ["empty, as for an external CA", /(cluster-signing-(?:cert|key)-file=).*/g, "$1", false],
    ["with -csrsigning", /--leader-elect=.*/g, "--controllers=*,-csrsigning", false],
    ["with a list that omits csrsigning", /--leader-elect=.*/g, "--controllers=deployment", false],
    ["with a list that names csrsigning", /--leader-elect=.*/g, "--controllers=deployment,csrsigning", true],
    ["for a single signer", /cluster-signing-(cert|key)/g, "cluster-signing-kubelet-client-$1", true],
  ])("follows the controller-manager's flags: %s", async (_, pattern, replacement, needsKey) => {
    const root = await controlPlane({ node: "m1", issuedAt: Date.now() });
    const manifest = join(root, "etc/kubernetes/manifests/kube-controller-manager.yaml");
    writeFileSync(manifest, readFileSync(manifest, "utf8").replace(pattern, replacement));
    rmSync(pki(root, "ca.key"));

    expect(await listFindings([root])).toEqual(needsKey ? ["m1 signing-key-missing warning"] : []);
  });
});
