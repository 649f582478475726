// Fifteen reported failures of certificates inside a cluster give the right finding and advice, and no warning while healthy.
import { dirname } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { InClusterFacts } from "../../src/core/checks/in-cluster/facts.ts";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { checkInCluster } from "../../src/core/plan/repair/check-in-cluster.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { freshFolder } from "../support/fixtures.ts";
import { day, now } from "../support/in-cluster-facts.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { localShell } from "../support/type-advice.ts";
import { type FixtureCluster, startFixtureCluster } from "./fixture-cluster.ts";
import { storedCases } from "./stored-cases.ts";
import { webhookCases } from "./webhook-cases.ts";

const context = { at: now, nodes: [], root: "/" };
const withinMs = 30 * day;

function problemsIn(facts: InClusterFacts): readonly AnyFinding[] {
  return checkInCluster(facts, { withinMs }).findings.filter(({ severity }) => severity !== "info");
}

/** Returns the facts that a user without `pods/portforward` gets. */
function withoutProbes(facts: InClusterFacts): InClusterFacts {
  const served = { state: "not-checked", reason: foreignText("forbidden") } as const;
  const backends = facts.backends.map((one) => ({
    ...one,
    pods: one.pods.map((pod) => ({ ...pod, served })),
  }));
  return { ...facts, backends };
}

function summarize(finding: AnyFinding) {
  const { code, severity, name, params } = finding;
  const owner = "owner" in params && typeof params.owner === "object" ? params.owner : null;
  const { sentence, actions } = renderFinding(finding, context, "en");
  return {
    code,
    severity,
    name,
    owner: owner && [owner.id, ("instance" in owner && owner.instance) || []].flat().join(" "),
    sentence,
    advice: actions.map((action) => action.command ?? action.code),
  };
}

describe("a reported case", needs("kubernetes", "kubectl", "etcd"), () => {
  let cluster: FixtureCluster;
  let home: string;
  beforeAll(async () => {
    cluster = await startFixtureCluster();
    home = freshFolder();
  });
  afterAll(() => cluster.stop());

  it.each([...webhookCases, ...storedCases].map((one) => [one.title, one] as const))("%s", async (_, one) => {
    const facts = await cluster.install(one.objects(false));
    const healthy = checkInCluster(facts, { withinMs });
    expect(healthy.findings.map(summarize)).toEqual([]);
    const rows = [...healthy.certificates, ...healthy.callers];
    expect(rows.filter(({ alarm, notAfter }) => alarm && (notAfter ?? Infinity) < now + withinMs)).toEqual(
      [],
    );
    // A certificate that is read neither from a Secret nor from a pod is the only warning.
    const expectUnchecked = (partial: InClusterFacts, isUnread: boolean) =>
      expect(problemsIn(partial).map(({ code }) => code)).toEqual(isUnread ? ["backend-not-checked"] : []);
    const verified = healthy.callers.filter(({ notAfter }) => notAfter !== null);
    expectUnchecked(
      withoutProbes(facts),
      verified.some(({ secret }) => secret === null),
    );
    expectUnchecked({ ...withoutProbes(facts), stored: [] }, verified.length > 0);

    const problems = problemsIn(await cluster.install(one.objects(true), false));
    const found = problems.map(summarize);
    expect(found).toEqual(
      one.findings.map(({ sentence = /./, ...rest }) =>
        Object.assign(rest, { sentence: expect.stringMatching(sentence) }),
      ),
    );
    for (const problem of problems)
      expect(renderFinding(problem, context, "zh").sentence).not.toMatch(/undefined/);

    const PATH = `${dirname(programPath("kubectl"))}:${process.env["PATH"]}`;
    const shell = localShell({ environment: { KUBECONFIG: cluster.kubeconfig, HOME: home, PATH } });
    for (const command of found
      .flatMap(({ advice }) => advice)
      .filter((line) => line.startsWith("kubectl "))) {
      const { code, out, err } = await shell(command);
      // A selector that matches nothing also exits with 0. The pods have no log.
      const hasEffect = command.includes(" logs ") || /deleted|restarted|annotated|^Name:/m.test(out);
      expect({ command, code, hasEffect }, err).toEqual({ command, code: 0, hasEffect: true });
    }
  });
});
