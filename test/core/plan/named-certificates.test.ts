// A certificate that the operator names, and that only some nodes have.
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { buildPlan } from "../../../src/core/plan/renew/build.ts";
import { readCluster } from "../../support/reconfiguration-input.ts";

async function planWithFileOn(holder: string | null, name: string) {
  const { facts, request, frame } = await readCluster({
    prepare(root, node) {
      if (node === holder)
        copyFileSync(join(root, "etc/kubernetes/admin.conf"), join(root, "etc/kubernetes/super-admin.conf"));
    },
  });
  return buildPlan(facts, { ...request, names: [name] }, frame);
}

describe("renew super-admin.conf", () => {
  it("renews the file on the only node that has it", async () => {
    const { refusals, decisions } = await planWithFileOn("m1", "super-admin.conf");
    expect(refusals).toEqual([]);
    expect(decisions.filter(({ action }) => action === "renew")).toMatchObject([
      { slot: "m1/super-admin.conf" },
    ]);
  });

  it.each([
    ["no node has it", null, "super-admin.conf"],
    ["the named node lacks it", "m1", "m2/super-admin.conf"],
  ])("is refused if %s", async (_, holder, name) => {
    expect((await planWithFileOn(holder, name)).refusals[0]).toMatchObject({ code: "missing-not-recreated" });
  });
});
