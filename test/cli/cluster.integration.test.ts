// `-f` with nodes that the real ssh client cannot reach.
import { chmodSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { catalogPattern, multilineRegex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { now, clusterFile, controlPlaneNode, json } from "./cluster-support.ts";

describe("check -f", () => {
  it("reports a node that cannot be read, and all others", needs("ssh"), async () => {
    const directory = freshFolder();
    const hidden = join(directory, "hidden");
    mkdirSync(hidden);
    chmodSync(hidden, 0o000);
    const path = clusterFile(directory, "prod.yaml", [
      controlPlaneNode("m1"),
      controlPlaneNode("m2", hidden),
      // Nothing listens there.
      "- {name: w1, roles: [worker], ssh: 127.0.0.9:1}",
    ]);
    const { findings, certificates, perennial } = await json("check", "-f", path);
    expect(perennial.nodes).toEqual(["m1", "m2", "w1"]);
    expect(certificates).toHaveLength(10);
    const failed = findings.filter(({ code }) => code === "node-unreachable");
    expect(failed.map(({ node, severity }) => [node, severity])).toEqual([
      ["m2", "critical"],
      ["w1", "warning"],
    ]);
    expect(failed[0]?.params).toEqual({
      reach: "root",
      where: hidden,
      roles: ["control-plane", "etcd"],
      error: { code: "not-a-node", params: { root: hidden } },
    });
    expect(failed[1]?.params).toMatchObject({
      where: expect.stringContaining("127.0.0.9"),
      error: { code: "host-unreachable", params: { host: "w1", reason: "refused" } },
    });
    const { code, out } = await runCli(["check", "-f", path], { now, lang: "zh" });
    expect(code).toBe(3);
    expect(out).toMatch(
      multilineRegex`^严重 m2：${catalogPattern(zh.findings["node-unreachable"], { params: { reach: "root", roles: ["etcd"], error: { code: "not-a-node", params: { cause: undefined } } } })}$`,
    );
  });
});

describe("plan -f", () => {
  it.each([
    ["one node of two", (): readonly string[] => [controlPlaneNode("m1"), "- {name: m2, ssh: 127.0.0.9:1}"]],
    ["every node", (): readonly string[] => ["- {name: m2, ssh: 127.0.0.9:1}"]],
  ])("explains why %s cannot be used, with a hint", needs("ssh"), async (_, lines) => {
    const path = clusterFile(freshFolder(), "prod.yaml", lines());
    const { code, err } = await runCli(["plan", "-f", path], { now });
    expect(code).toBe(4);
    expect(err).toMatch(
      multilineRegex`^ {2}${catalogPattern(en.errors["host-unreachable"], { host: "m2", reason: "refused" })}$`,
    );
    expect(err).toContain(`hint: ${en.actions["connect-by-hand"]}: ssh -v -p 1 127.0.0.9 true\n`);
    expect(err).toContain("--skip-unreachable");
  });
});
