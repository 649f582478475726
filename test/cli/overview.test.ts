// The bare command counts correctly, and none of its next steps is a dead end.
import { mkdirSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { checkResult, withNextStep } from "../../src/app/queries/check/check-result.ts";
import { nodeKnowledge } from "../../src/app/snapshot/node-knowledge.ts";
import { check } from "../../src/core/checks/check.ts";
import { diagnose } from "../../src/core/checks/diagnose/diagnose.ts";
import type { Facts } from "../../src/core/checks/facts.ts";
import { type Address, fileAddress } from "../../src/core/model/address.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { renderCheck } from "../../src/report/text/checks/check-text.ts";
import { renderOverview } from "../../src/report/text/checks/overview-text.ts";
import { catalogPattern, multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { factsOf, nodeAt } from "../support/control-plane.ts";
import { fixture } from "../support/fixtures.ts";

const now = Date.UTC(2026, 10, 22, 16);

describe("one of several control-plane nodes that have all expired", () => {
  it("is advised to renew the whole cluster by the overview and by the plan", async () => {
    const root = fixture("kubeadm-ha-expired/m3");
    const { out } = await runCli(["--root", root], { now });
    expect(out).toContain(diagnoseEn.recovery.together(3));
    expect(out).toContain(`Next: perennial init --root ${root}; then perennial renew -f cluster.yaml`);
    const plan = await runCli(["plan", "--root", root], { now });
    expect(plan.out).toMatch(catalogPattern(en.plan.notices["members-together"], { members: 3 }));
    expect(plan.out).not.toMatch(
      regex`${en.plan.head.together("one-by-one")}|${catalogPattern(en.phases.roll.line)}`,
    );
    expect((await runCli(["plan", "--root", root], { now, lang: "zh" })).out).toContain(
      zh.plan.head.together({ members: 3, authorities: [] }),
    );
  });

  it("reports that the other nodes were not checked if there is nothing else to report", async () => {
    const root = fixture("kubeadm-ha-expired/m3");
    expect((await runCli(["--root", root])).out).not.toContain("perennial -f cluster.yaml\n");
    await runCli(["renew", "--root", root, "--yes"]);
    const { code, out } = await runCli(["--root", root]);
    expect(code).toBe(0);
    expect(out).toContain("perennial -f cluster.yaml\n");
  });

  it("asks for the other nodes on the first one, whose manifest omits them, if the API has a separate address", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    const { out } = await runCli(["--root", root], { now });
    expect(out).toContain(`${diagnoseEn.recovery.perhapsTogether("https://lb.example.internal:6443")}\n`);
    expect(out).toContain(`Next: perennial init --root ${root}; then perennial renew -f cluster.yaml\n`);
  });

  it("is renewed alone if nothing indicates other nodes", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    const names = ["admin.conf", "controller-manager.conf", "scheduler.conf", "kubelet.conf"];
    for (const name of [...names.map((one) => `etc/kubernetes/${one}`), "root/.kube/config"]) {
      const path = join(root, name);
      writeFileSync(
        path,
        readFileSync(path, "utf8").replace(/server: .*/, "server: https://192.0.2.11:6443"),
      );
      utimesSync(path, now / 1000, now / 1000);
    }
    const { out } = await runCli(["--root", root], { now });
    expect(out).toContain(`Next: perennial renew --root ${root}\n`);
  });
});

describe("the first line", () => {
  it("does not count an interrupted run as a certificate", async () => {
    const facts = await factsOf(fixture("kubeadm-valid/m1"), now);
    const stored = checkResult(facts, { withinMs: 0, root: "/" });
    const run = "20261122T160000Z-aabbcc";
    const address = fileAddress("m1", `/var/lib/perennial/runs/${run}`);
    const interruptedRun = {
      code: "run-unfinished",
      severity: "critical",
      node: "m1",
      slot: null,
      name: run,
    } as const;
    const findings = [...stored.findings, { ...interruptedRun, address, params: { run } }];
    const options = { lang: "en", hasColor: false, width: null } as const;
    const text = renderOverview(
      await withNextStep(
        { ...stored, findings, worst: "critical" },
        { target: null, facts: null, withinMs: 0 },
      ),
      [],
      options,
    );
    expect(text).toMatch(regex`^${cliEn.bare.matters(1)} \(m1\)\n`);
    expect(text).toContain("Next: perennial resume\n");
  });
});

describe("the recovery step", () => {
  it("for files that a renewal recreates is a renewal, including the CA that it restores", async () => {
    const root = fixture("kubeadm-half-done/m1");
    const { out } = await runCli(["--root", root], { now });
    expect(out).toMatch(/^Recovery: renew 11 certificates/m);
    expect(out).not.toContain(diagnoseEn.recovery.files);
    const command = `renew --recreate-ca front-proxy-ca --root ${root}`;
    expect(out).toContain(`Next: perennial ${command}\n`);
    expect((await runCli(command.replace("renew", "plan").split(" "), { now })).out).toMatch(
      multilineRegex`^(?=\D*1[1-9]\D)${catalogPattern(en.plan.summary, undefined, 1, 0, 0)}$`,
    );
  });

  it("for certificates of an external CA is a CSR", async () => {
    const root = fixture("kubeadm-external-ca-expired/m1");
    const { out } = await runCli(["--root", root], { now });
    expect(out).toMatch(/^Recovery: renew 5 certificates/m);
    expect(out).toMatch(multilineRegex`^${diagnoseEn.recovery.elsewhere(6)}`);
    expect(out).toContain(`then perennial csr generate --out requests --root ${root}`);
  });

  it("for a missing etcd CA is not a renewal", async () => {
    const root = fixture("kubeadm-ha-expired/m3");
    rmSync(join(root, "etc/kubernetes/pki/etcd/ca.crt"));
    expect((await runCli(["--root", root], { now })).out).toMatch(
      multilineRegex`^${diagnoseEn.recovery.files}`,
    );
  });
});

describe("a missing front-proxy CA", () => {
  it("is reported with the option that recreates it, by check and by the renewal that skips its client", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    const pki = join(root, "etc/kubernetes/pki");
    mkdirSync(`${pki}.bak`);
    for (const name of ["front-proxy-ca.crt", "front-proxy-ca.key"])
      renameSync(join(pki, name), join(`${pki}.bak`, name));
    const recreate = `perennial renew --recreate-ca front-proxy-ca --root ${root}`;
    const { out } = await runCli(["check", "--root", root], { now });
    expect(out).toContain(recreate);
    expect(out).not.toMatch(
      regex`${en.actions["do-not-create-ca"]}|${catalogPattern(en.actions["repair-ca-first"])}`,
    );
    const { code, err } = await runCli(["renew", "--yes", "--root", root], { now });
    expect(code).toBe(3);
    expect(err).toMatch(
      catalogPattern(en.plan.keepReasons["authority-missing"], {
        authority: "front-proxy-ca",
        isThere: true,
        found: "/etc/kubernetes/pki.bak/front-proxy-ca.crt",
      }),
    );
    expect(err).toContain(`hint: ${recreate}\n`);
    expect((await runCli([...recreate.split(" ").slice(1), "--yes"], { now })).code).toBe(0);
    expect(readFileSync(join(pki, "front-proxy-ca.crt"))).toEqual(
      readFileSync(join(`${pki}.bak`, "front-proxy-ca.crt")),
    );
  });
});

describe("files that the user may not read", () => {
  it("are reported first in one line, and nothing is inferred from them", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    const facts = withoutKeys(await factsOf(root, now));
    const result = checkResult(facts, { withinMs: 0, root: "/" });
    const text = renderCheck(result, { lang: "en", wide: false, color: false });
    const first = text.split("\n").find((line) => line.startsWith("CRITICAL"));
    expect(first).toMatch(regex`^CRITICAL ${catalogPattern(en.findingsMany["object-unreadable"] ?? "")}: `);
    expect(text).not.toMatch(regex`${catalogPattern(en.actions["repair-ca-first"])}|ls -l`);
    expect(text).toContain("sudo perennial check");
    const diagnoses = diagnose([], nodeKnowledge(nodeAt(root), facts, result));
    const overview = renderOverview(
      await withNextStep(result, { target: null, facts, withinMs: 0 }),
      diagnoses,
      { lang: "en", hasColor: false, width: null },
    );
    expect(overview).toMatch(
      regex`^${catalogPattern(en.findingsMany["object-unreadable"] ?? "")}; ${cliEn.bare.dead(12)}`,
    );
    expect(overview).not.toContain(diagnoseEn.harms["everything-signed"]);
    expect(overview).toContain("Next: sudo perennial\n");
  });

  it("cause no finding about a common name, because the node name is unknown without etcd's manifest", async () => {
    const facts = await factsOf(fixture("kubeadm-ha-expired/m1"), now);
    const [node] = facts.inventory.nodes;
    if (!node) throw new Error("no node");
    const { certificates } = node;
    const slots = new Map(
      [...facts.slots].map(([id, slot]) => {
        const expected = { ...slot.slot.expected, commonNames: ["node"] };
        return [id, { ...slot, slot: { ...slot.slot, expected } }];
      }),
    );
    const codesWith = (reason: string): readonly string[] => {
      const [address] = certificates.flatMap(({ holder }) =>
        holder.form === "pem" ? [holder.certificate] : [],
      );
      if (!address) throw new Error("no address");
      const notes = [{ code: "manifest-unreadable" as const, address, detail: foreignText(reason) }];
      const inventory = { ...facts.inventory, nodes: [{ ...node, notes }] };
      return check({ ...facts, slots, inventory }, { withinMs: 0 }).map(({ code }) => code);
    };
    expect(codesWith("EACCES")).not.toContain("common-name-unexpected");
    expect(codesWith("EIO")).toContain("common-name-unexpected");
  });
});

/** Simulates a user who may not read private keys. */
function withoutKeys(facts: Facts): Facts {
  const closed = (address: Address) =>
    ({ state: "unreadable", address, reason: foreignText("EACCES") }) as const;
  const slots = new Map(
    [...facts.slots].map(([id, slot]) => {
      const { holder } = slot.slot;
      if (holder.form !== "pem" || holder.key === null) return [id, slot];
      return [id, { ...slot, key: closed(holder.key) }];
    }),
  );
  const authorities = new Map(
    [...facts.authorities].map(([id, each]) => [id, { ...each, key: closed(each.slot.key) }]),
  );
  return { ...facts, slots, authorities };
}
