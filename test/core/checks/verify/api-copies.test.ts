// Findings and next steps for the result of a search in the cluster's API.
import { describe, expect, it } from "vitest";
import { copyFindings, copyProof, maxCopyFindings } from "../../../../src/core/checks/verify/api-copies.ts";
import type { AnyFinding } from "../../../../src/core/model/checks/finding.ts";
import type { StaleCopy, Survey } from "../../../../src/core/model/plan/stage.ts";
import { foreignText } from "../../../../src/core/model/reason.ts";
import { nextStep } from "../../../../src/core/plan/next-step/next-step.ts";
import { trialPlanner } from "../../../../src/core/plan/next-step/trial-renewal.ts";
import { renderFinding } from "../../../../src/report/text/checks/finding-text.ts";
import { nextStepToJson } from "../../../../src/report/text/checks/next-step-text.ts";
import { finding } from "../../../report/check-samples.ts";
import { controlPlane, day, factsOf, today } from "../../../support/control-plane.ts";

const context = { node: "m1", path: "/admin.conf", ca: { name: "ca", path: "/ca.crt" }, at: today };
const shown = { at: today, nodes: ["m1"], root: "/" };
const empty: Survey = { stage: "copies", isReached: true, copies: [], workloads: [], unchecked: [] };
const backend = { namespace: "tke", kind: "deployment", name: "platform", hasEmptyDir: false } as const;

function copy(verdict: StaleCopy["verdict"], more: Partial<StaleCopy> = {}): StaleCopy {
  const object = { group: "", version: "v1", resource: "secrets", namespace: "a", name: "b" };
  return {
    object,
    uid: "",
    sources: ["x"],
    notAfter: today + day,
    hasKey: false,
    owner: null,
    verdict,
    ...more,
  };
}

function findingsFor(...copies: readonly StaleCopy[]): readonly AnyFinding[] {
  return copyFindings([{ ...empty, copies }], context);
}

function loopbackFindings(hasEmptyDir: boolean): readonly AnyFinding[] {
  const stale = {
    workload: { ...backend, hasEmptyDir },
    loads: [],
    holdsOldCa: false,
    hasOldLoopback: true,
    loopbackNotAfter: today - day,
    failsAt: today - day,
    verdict: "restart",
  } as const;
  return copyFindings([{ ...empty, workloads: [stale] }], context);
}

it("an expired copy is critical, unless the object lacks its key", () => {
  const found = findingsFor(
    ...(["update", "no-key"] as const).map((one) => copy(one, { notAfter: today - 1 })),
  );
  expect(found.map(({ severity }) => severity)).toEqual(["critical", "info"]);
});

it("objects with public certificates cannot crowd out the copy of a key", () => {
  const flood = Array.from({ length: 100 }, () => copy("not-named", { notAfter: today - day }));
  const found = findingsFor(...flood, copy("not-named", { hasKey: true }));
  expect(found).toHaveLength(maxCopyFindings + 1);
  expect(found[0]?.params).toMatchObject({ hasKey: true });
  expect(found.at(-1)).toMatchObject({
    code: "api-copies-omitted",
    severity: "critical",
    params: { count: 81 },
  });
});

it("an API that is down is not checked", () => {
  const unchecked = [{ what: "kube-apiserver", reason: foreignText("refused") }];
  expect(copyProof({ ...empty, isReached: false, unchecked }).outcome).toBe("skipped");
});

it("an expired in-memory certificate is critical", () => {
  expect(loopbackFindings(false)).toMatchObject([
    { code: "api-backend-expiring", severity: "critical", params: { backend, notAfter: today - day } },
  ]);
});

it("an old API server pod of a Deployment is restarted by a run", () => {
  const old = finding("api-backend-old", {
    pod: "tke/platform-1",
    apiServices: ["v1.x"],
    runsSince: 0,
    backend,
  });
  expect(renderFinding(old, shown, "en").actions.at(-1)?.command).toBe(
    "perennial renew --restart deployment/tke/platform",
  );
});

describe("the next step", () => {
  const down = {
    ...finding("api-not-writable", { reason: foreignText("x") }),
    severity: "critical",
  } as const;

  it.each([
    ["a named object", findingsFor(copy("update")), "update-copies", "perennial renew"],
    [
      "another object",
      findingsFor(copy("update"), copy("not-named")),
      "update-copies",
      "perennial renew --copies all",
    ],
    [
      "an immutable object",
      findingsFor(copy("immutable")),
      "resolve-finding",
      "perennial renew --copy secrets/a/b",
    ],
    ["an object without its key", findingsFor(copy("no-key")), "none", undefined],
    ["an in-memory certificate", loopbackFindings(false), "update-copies", "perennial renew"],
    [
      "a pod with an emptyDir",
      loopbackFindings(true),
      "resolve-finding",
      "perennial renew --restart deployment/tke/platform",
    ],
    [
      "an API that rejects writes",
      [down, ...findingsFor(copy("update"))],
      "resolve-finding",
      "perennial diagnose",
    ],
  ])("for %s", async (_, findings, code, command) => {
    const facts = await factsOf(await controlPlane());
    const plan = trialPlanner(facts, null);
    const step = nextStep({
      facts,
      findings,
      withinSeconds: (30 * day) / 1000,
      hasClusterFile: false,
      peers: null,
      plan,
    });
    expect([step.code, nextStepToJson(step, shown).actions.at(-1)?.command]).toEqual([code, command]);
  });
});
