// An open key rotation is reported by `check`, and does not delay a renewal.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { gather } from "../../src/app/snapshot/gather.ts";
import { openLocalPlace } from "../../src/app/target/local-place.ts";
import { mergeFacts } from "../../src/core/checks/merge-facts.ts";
import { adaptToOpenRotations, openRotationFindings } from "../../src/core/checks/nodes/open-rotation.ts";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { rotationRecordName } from "../../src/core/model/plan/key-rotation.ts";
import { nextStep } from "../../src/core/plan/next-step/next-step.ts";
import { trialPlanner } from "../../src/core/plan/next-step/trial-renewal.ts";
import { encodeRotationRecord } from "../../src/core/plan/rotation/record.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { finding } from "../report/check-samples.ts";
import { findingSamples } from "../report/samples.ts";
import { checkFindings } from "../support/advice.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, day, issuedAt, pki, today } from "../support/control-plane.ts";
import { typeAdvice } from "../support/type-advice.ts";

/** Leaves the record of a rotation of `ca` that has changed no other file yet. */
async function openRotation(root: string): Promise<string> {
  const oldPem = readFileSync(pki(root, "ca.crt"), "utf8");
  const newPem = readFileSync(pki(await controlPlane({ issuedAt: issuedAt - day }), "ca.crt"), "utf8");
  const record = encodeRotationRecord({
    format: "perennial/rotation/v1",
    id: "r1",
    startedAt: issuedAt,
    keys: [{ name: "ca", oldPem, newPem }],
  });
  writeFileSync(pki(root, rotationRecordName), record);
  return root;
}

async function checkLastLine(root: string): Promise<string | undefined> {
  return (await runCli(["check", "--root", root])).out.trimEnd().split("\n").at(-1);
}

it("adds one warning with the keys and the start time, and advises the rotation's status", async () => {
  const root = await controlPlane();
  const before = await checkFindings(root);
  await openRotation(root);
  const [first, ...others] = await checkFindings(root);
  expect(first).toMatchObject({ code: "rotation-open", severity: "warning", params: { keys: ["ca"] } });
  expect(first).toHaveProperty("params.startedAt", expect.anything());
  expect(others).toEqual(before);
  expect(await checkLastLine(root)).toContain(`perennial rotate status --root ${root}`);
  const checked = await runCli(["check", "--root", root, "-o", "json"]);
  expect(await typeAdvice("finding rotation-open: perennial rotate", checked)).toContain("trust");
  const { out } = await runCli(["check", "--root", root, "-o", "prometheus"]);
  expect(out).toMatch(/^perennial_findings\{.*code="rotation-open".*\} 1$/m);
});

it("reports a damaged record", async () => {
  const root = await controlPlane();
  writeFileSync(pki(root, rotationRecordName), "{");
  const [first] = await checkFindings(root);
  expect(first).toMatchObject({ code: "rotation-open", params: { keys: [], startedAt: null } });
});

it("reports a rotation once, although several nodes have its record", async () => {
  const parts = await Promise.all(
    ["m1", "m2"].map(async (node) => {
      const root = await openRotation(await controlPlane({ node }));
      const place = openLocalPlace({ root, node: null, allowLinksTo: [], environment: {}, live: null });
      return (await gather(place, { id: null, params: {} }, today)).facts;
    }),
  );
  const facts = mergeFacts("prod", parts);
  expect(facts.openRotations).toHaveLength(2);
  expect(openRotationFindings(facts)).toMatchObject([{ node: "m1" }]);
});

it("advises and performs a due renewal first", async () => {
  const root = await openRotation(await controlPlane({ issuedAt: today - 350 * day }));
  expect(await checkLastLine(root)).toContain("perennial renew");
  expect(await runCli(["renew", "--root", root, "--yes"])).toMatchObject({ code: 0 });
  expect(await checkLastLine(root)).toContain("perennial rotate status");
});

it.each([[["--ca", "ca"]], [["apiserver"]]])(
  "renew %j without the CA's key advises a rotation last",
  async (args) => {
    const root = await controlPlane();
    rmSync(pki(root, "ca.key"));
    const { out, err } = await runCli(["renew", ...args, "--root", root, "--yes"]);
    const commands = `${out}${err}`.match(/perennial (?:renew|csr|rotate) .*/g) ?? [];
    expect(commands.length).toBeGreaterThan(1);
    expect(commands.at(-1)).toBe("perennial rotate ca --lost-key --restart-workloads");
    expect(err.trimEnd().split("\n").at(-1)).toContain("on a control-plane node");
  },
);

it("does not report the CA bundle of an open rotation", async () => {
  const root = await openRotation(await controlPlane());
  const other = await controlPlane({ issuedAt: issuedAt - day });
  writeFileSync(
    pki(root, "ca.crt"),
    [root, other].map((one) => readFileSync(pki(one, "ca.crt"), "utf8")).join(""),
  );
  const codes = async () => (await checkFindings(root)).map(({ code }) => code);
  expect(await codes()).not.toContain("authority-bundle");
  rmSync(pki(root, rotationRecordName));
  expect(await codes()).toContain("authority-bundle");
});

it.each(["warning", "critical"] as const)(
  "advises the rotation's status for stale pods (%s)",
  async (severity) => {
    const root = await openRotation(await controlPlane());
    const place = openLocalPlace({ root, node: null, allowLinksTo: [], environment: {}, live: null });
    const { facts } = await gather(place, { id: null, params: {} }, today);
    const stale: AnyFinding = finding(
      "pods-old-ca",
      { ...findingSamples("x")["pods-old-ca"], isPublished: true },
      { severity },
    );
    const findings = adaptToOpenRotations([stale, ...openRotationFindings(facts)], facts);
    const plan = trialPlanner(facts, null);
    expect(
      nextStep({ facts, findings, withinSeconds: 0, hasClusterFile: false, peers: null, plan }),
    ).toMatchObject({
      finding: { code: "rotation-open" },
    });
    for (const lang of ["en", "zh"] as const) {
      const text = JSON.stringify(renderFinding(findings[0]!, { at: today, nodes: ["m1"], root: "/" }, lang));
      expect(text).toContain("perennial rotate status");
      expect(text).not.toMatch(/renew|续期/);
    }
  },
);
