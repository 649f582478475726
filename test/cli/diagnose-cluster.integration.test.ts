// The output of `diagnose` and of the overview for several nodes, of which only some have problems.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { runCli } from "../support/cli.ts";
import { pki } from "../support/control-plane.ts";
import { controlPlaneNodes, type Damage, damagedCluster, makeTrees } from "../support/damaged-cluster.ts";

let trees: Awaited<ReturnType<typeof makeTrees>>;
beforeAll(async () => {
  trees = await makeTrees();
});

function cluster(...damages: readonly Damage[]) {
  const { folder, target } = damagedCluster(trees, [...controlPlaneNodes, "w1"], damages);
  return {
    truncate: (node: string, name: string) => writeFileSync(pki(join(folder, node), name), ""),
    cli: (...args: string[]) => runCli([...args, ...target]),
  };
}

function expired(node: Damage["node"], name: string): Damage {
  return { node, files: ["crt", "key"].map((type) => `etc/kubernetes/pki/${name}.${type}`), how: "expired" };
}

const lastLine = (text: string) => text.trimEnd().split("\n").at(-1);

describe("the end of the output of diagnose", () => {
  it("is the step of the damaged node, although a healthy node is listed last", async () => {
    const { truncate, cli } = cluster();
    truncate("m3", "sa.pub");

    const { out } = await cli("diagnose");

    const { nodes } = JSON.parse((await cli("diagnose", "-o", "json")).out);
    expect(lastLine(out)).toBe(nodes[2].next.command);
    expect(out).toContain(diagnoseEn.mostUrgent("m3"));
  });

  it("is the step of the node with the worst impact", async () => {
    const { cli } = cluster(expired("m1", "front-proxy-client"), expired("m2", "apiserver-etcd-client"));

    const { out } = await cli("diagnose");

    expect(lastLine(out)).toMatch(/^perennial renew /);
    expect(out).toContain(diagnoseEn.mostUrgent("m2"));
  });

  it("is an all-clear if all nodes are healthy", async () => {
    const { out } = await cluster().cli("diagnose");

    expect(lastLine(out)).toBe(diagnoseEn.steps.none({ code: "none" }));
    expect(out).not.toContain(diagnoseEn.mostUrgent(""));
  });
});

describe.each([
  ["the overview", []],
  ["diagnose", ["diagnose"]],
])("the unaffected functionality in %s", (_, args) => {
  const intactKeys = `${diagnoseEn.spares.data}${diagnoseEn.separator}${diagnoseEn.spares.tokens}`;

  it.each(["sa.pub", "sa.key"])(
    "omits the service account keys once %s is empty on any node",
    async (name) => {
      const { truncate, cli } = cluster(expired("m1", "apiserver"));
      expect((await cli(...args)).out).toContain(intactKeys);

      truncate("m3", name);

      const { out } = await cli(...args);
      expect(out).toContain(diagnoseEn.spares.data);
      expect(out).not.toContain(intactKeys);
    },
  );

  it("omits the service account keys if they differ between nodes", async () => {
    const files = ["etc/kubernetes/pki/sa.pub", "etc/kubernetes/pki/sa.key"];
    const { cli } = cluster(expired("m1", "apiserver"), { node: "m3", files, how: "foreign" });

    const { out } = await cli(...args);

    expect(out).toContain(diagnoseEn.spares.data);
    expect(out).not.toContain(intactKeys);
  });
});
