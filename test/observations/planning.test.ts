// A read that is denied, slow or cut off leads to the same plan, a more careful one, or a refusal that names the cause (ADR 0041).
import { afterAll, beforeEach, describe, expect, it } from "vitest";
import { planRenewal } from "../../src/app/operations/renew/renewal.ts";
import { distinct } from "../../src/core/model/distinct.ts";
import { isAppError, orError } from "../../src/core/model/errors.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { renderPlanFailure } from "../../src/report/text/error-text.ts";
import { combinations, hasAllCases } from "../support/cases.ts";
import { setDeadlines } from "../support/deadlines.ts";
import { isExhaustive } from "../support/release-tier.ts";
import { closeServers } from "../support/tls-server.ts";
import type { ClusterState } from "./cluster.ts";
import {
  ask,
  changeToClosedEndpoint,
  guards,
  needsOf,
  openNodes,
  operations,
  reads,
  renew,
} from "./operations.ts";
import { cause, type Fault, faults, formatRead, type Read } from "./reads.ts";

const namesCause = new RegExp(
  `${cause}|EACCES|no permission to list|ECONNRESET|timed out|in time|closed|socket`,
);

type Selection = readonly [name: string, includes: (read: Read) => boolean];

function selectBy(all: readonly Read[], toKey: (read: Read) => string): readonly Selection[] {
  return distinct(all.map(toKey)).map((key) => [key, (read) => toKey(read) === key]);
}

/**
 * Returns the cases of the operation at `position`. The nodes are alike, so single reads fail on m1, which a plan prefers, on the
 * worker and in the API. Each case reads the whole cluster again, so only the release tier tries every single read in every operation.
 */
function listCases(all: readonly Read[], position: number): readonly (readonly [Selection, Fault])[] {
  const sorted = all.toSorted((a, b) => formatRead(a).localeCompare(formatRead(b)));
  const kinds = selectBy(sorted, ({ kind }) => kind);
  const groups: readonly Selection[] = [
    ...kinds,
    ["m1", ({ node }) => node === "m1"],
    ["probes of m2 and m3", ({ node, kind }) => /m[23]/.test(node) && !["file", "network"].includes(kind)],
  ];
  const single = selectBy(
    sorted.filter(({ node }) => !/m[23]/.test(node)),
    formatRead,
  );
  if (isExhaustive) return combinations([...groups, ...single], faults);
  const count = Object.keys(operations).length;
  const selected = hasAllCases
    ? [...groups, ...single.filter((_, index) => index % count === position)]
    : [kinds[position % kinds.length]!];
  return selected.map((one, index) => [one, faults[(position + index) % faults.length]!]);
}

beforeEach(() => {
  reads.select = () => null;
  reads.seen.clear();
});
afterAll(closeServers);

for (const operation of Object.keys(operations))
  it(`${operation} is never made more disruptive by a failed read`, needsOf(operation), () =>
    checkFailedReads(operation),
  );

async function checkFailedReads(operation: string): Promise<void> {
  // Only the requests that are meant to fail reach the etcd driver.
  setDeadlines({ etcdRequest: 20 });
  const plan = await operations[operation]!();
  const usual = await plan();
  expect(usual).not.toEqual([]);
  expect(usual).not.toContain("outage order");
  // A file that keeps the old key or address stops working, so leaving it out is not more careful.
  const required = /^(?:rotate|change-address)/.test(operation)
    ? usual.filter((risk) => risk.includes("/swap/") && !risk.includes("/.kube/"))
    : [];
  const cases = listCases([...reads.seen.values()], Object.keys(operations).indexOf(operation));
  const violations: string[] = [];
  for (const [[name, includes], fault] of cases) {
    reads.select = (read) => (includes(read) ? fault : null);
    const result = await orError(plan());
    const problems = isAppError(result)
      ? [renderPlanFailure(result, "en")].filter((text) => !namesCause.test(text))
      : [
          ...result.filter((risk) => !usual.includes(risk)),
          ...required.filter((write) => !result.includes(write)).map((write) => `omits ${write}`),
        ];
    if (problems.length > 0) violations.push(`${name} ${fault}: ${problems.join(", ")}`);
  }
  expect(violations, violations.join("\n")).toEqual([]);
}

it.each(Object.keys(guards))("%s is refused whichever read fails", async (guard) => {
  setDeadlines({ etcdRequest: 20 });
  const [open, refusal] = guards[guard]!;
  const plan = await open();
  const describeResult = async (): Promise<string> => {
    const result = await orError(plan());
    return isAppError(result) ? renderPlanFailure(result, "en") : "planned";
  };
  expect(await describeResult()).toMatch(refusal);
  const violations: string[] = [];
  for (const [[name, includes], fault] of listCases(
    [...reads.seen.values()],
    Object.keys(guards).indexOf(guard),
  )) {
    reads.select = (read) => (includes(read) ? fault : null);
    const text = await describeResult();
    // If every `/readyz` hangs, a copy cannot be distinguished from a cluster without a quorum, which must stay recoverable.
    const isLikeOutage = guard === "change-address of a copy" && name === "health" && fault === "slow";
    if (isLikeOutage ? text !== "planned" : !refusal.test(text) && !namesCause.test(text))
      violations.push(`${name} ${fault}: ${text}`);
  }
  expect(violations, violations.join("\n")).toEqual([]);
});

describe("a cluster whose listeners all hang", () => {
  function failListeners(fault: Fault): void {
    setDeadlines({ etcdRequest: 20 });
    reads.select = ({ kind }) => (["served", "health", "member"].includes(kind) ? fault : null);
  }

  it.each([
    ["expired certificates", { ageDays: 400 }],
    ["missing keys", { without: ["etcd/peer.key"] }],
    ["stopped members", { stopped: ["m2", "m3"] }],
  ])("is recovered without a flag if it has %s", async (_, state) => {
    const target = await openNodes(state);
    failListeners("slow");
    expect(await renew()(target)).toEqual(
      expect.arrayContaining(["outage order", "m1/bounce/kube-apiserver always"]),
    );
  });

  it("is otherwise refused, and restarted with the advised --accept-outage", async () => {
    const target = await openNodes({});
    failListeners("slow");
    await expect(renew()(target)).rejects.toMatchObject({
      params: {
        refusals: ["m1", "m2", "m3"].map((node) => ({
          code: "not-observed",
          slots: [`${node}/etcd`],
          mayBeHung: true,
        })),
      },
    });
    expect(await renew({}, true)(target)).toEqual(
      expect.arrayContaining(["outage order", "m1/bounce/etcd always", "m1/bounce/kube-apiserver always"]),
    );
  });

  it("is not mistaken for one that cannot be probed, even with --accept-outage", async () => {
    const target = await openNodes({});
    failListeners("denied");
    await expect(renew({ all: true }, true)(target)).rejects.toMatchObject({
      params: { refusals: { 0: { code: "not-observed", mayBeHung: false } } },
    });
  });
});

describe("a recovery in which the static pods of one node cannot be found", () => {
  async function planWithoutRuntime(state: ClusterState): Promise<Plan> {
    const target = await openNodes({ ageDays: 400, ...state });
    reads.select = ({ node, kind, name }) =>
      node === "m3" && kind === "process" && !name.includes("kubelet") ? "denied" : null;
    return (await planRenewal(target, ask())).plan;
  }

  it("is refused if it would have to start that node's kubelet", async () => {
    expect((await planWithoutRuntime({ withoutKubelet: ["m3"] })).refusals).toContainEqual(
      expect.objectContaining({
        code: "not-observed",
        slots: ["m3/kube-controller-manager"],
        needsRuntime: true,
      }),
    );
  });

  it("otherwise lists their restarts for the operator", async () => {
    const { refusals, notices } = await planWithoutRuntime({});

    expect(refusals).toEqual([]);
    expect(notices.find(({ code }) => code === "restart-needed")).toMatchObject({
      consumers: ["etcd", "kube-apiserver", "kube-scheduler", "kube-controller-manager"],
    });
  });
});

it.each(["api", "health"])(
  "refuses an endpoint that does not work, although each %s request is denied",
  async (denied) => {
    const target = await openNodes({});
    reads.select = ({ kind }) => (kind === denied ? "denied" : null);
    await expect(changeToClosedEndpoint(target)).rejects.toMatchObject({
      code: denied === "api" ? "api-refused" : "reconfiguration-refused",
    });
  },
);
