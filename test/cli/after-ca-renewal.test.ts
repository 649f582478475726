// A run that renews the cluster CA ends by naming what still holds the old certificate. test/lab/outdated-copies.integration.test.ts runs the commands.
import { describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { afterCaRenewalEn } from "../../src/report/catalog/runs/en.ts";
import { afterCaRenewalZh } from "../../src/report/catalog/runs/zh.ts";
import { catalogPattern, multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, controlPlane, day } from "../support/control-plane.ts";
import { treeCluster } from "../support/tree-cluster.ts";
import { expiredClient, putPair } from "../support/unlisted-leaves.ts";

const expired = { caValiditySeconds: (5 * day) / 1000 };
const renewal = (name: string): readonly string[] => ["renew", "--ca", name, "--yes"];
const everyCa = [...renewal("ca"), "--ca", "etcd-ca", "--ca", "front-proxy-ca"];
const lastLines = (out: string, count: number): readonly string[] => out.trimEnd().split("\n").slice(-count);

describe("the closing lines of a run that renewed the cluster CA", () => {
  it.each([
    ["has expired", expired, regex`^${catalogPattern(afterCaRenewalEn.summary, undefined, true)}`],
    ["is still valid", {}, regex`^${catalogPattern(afterCaRenewalEn.summary, undefined, false)}`],
  ])("list the remaining work if the old certificate %s", async (_, options, summary) => {
    const root = await controlPlane(options);
    const { out } = await runCli([...everyCa, "--root", root]);
    expect(lastLines(out, 2)).toEqual([
      expect.stringMatching(summary),
      expect.stringMatching(regex`${afterCaRenewalEn.renew("perennial renew")}$`),
    ]);
  });

  it("follow the report of an unused expired certificate, which is renewed by name", async () => {
    const root = await controlPlane(expired);
    const path = "etc/kubernetes/pki/unused.crt";
    putPair(root, [path, "etc/kubernetes/pki/unused.key"], await expiredClient(authorityIn(root, "ca")));
    let both = "";
    const onOutput = (text: string): string => (both += text);
    const { code } = await runCli([...everyCa, "--root", root], { onOut: onOutput, onErr: onOutput });
    expect(code).toBe(3);
    expect(both).toMatch(
      multilineRegex`^error: ${catalogPattern(cliEn.leftOut, "m1/etc/kubernetes/pki/unused.crt")}\nhint: .*renew \S+unused.crt`,
    );
    expect(both).toContain(
      `unused.crt: ${en.plan.keepReasons.untraced({ code: "untraced", notAfter: 0, user: "client" })}`,
    );
    expect(both).not.toContain(cliEn.leftOutAgain);
    expect(lastLines(both, 1)[0]).toMatch(/: perennial renew$/);
    expect(await runCli(["renew", path, "--yes", "--root", root])).toMatchObject({ code: 0 });
  });

  it("list the same work in Chinese", async () => {
    const { out } = await runCli([...everyCa, "--root", await controlPlane(expired)], { lang: "zh" });
    expect(lastLines(out, 2).join("\n")).toMatch(
      regex`^${catalogPattern(afterCaRenewalZh.summary, undefined, true)}\n.*perennial renew$`,
    );
  });

  it("are a JSON line whose command repeats the cluster file", async () => {
    const cluster = treeCluster(["m1", "m2"]);
    const args = [...renewal("ca"), "--accept-outage", "--key-algorithm", "ECDSA-P256", "-o", "json"];
    const { out } = await runCli(cluster.words(...args));
    expect(JSON.parse(lastLines(out, 1)[0]!)).toMatchObject({
      type: "follow-up",
      code: "authority-in-api",
      hasExpired: false,
      next: [{ node: null, command: expect.stringMatching(/^perennial renew -f /) }],
    });
  });
});

it("a run that renewed another CA ends with its result", async () => {
  const { out } = await runCli([...renewal("etcd-ca"), "--root", await controlPlane()]);
  expect(out).toContain("Done: ");
  expect(out).not.toContain("cluster-info");
});
