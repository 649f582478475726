// Which restarts a plan needs beyond the changed files, and in which order they lose no request.
import { beforeAll, describe, expect, it } from "vitest";
import { bad } from "../../../src/core/model/observation.ts";
import type { Plan, RenewRequest } from "../../../src/core/model/plan/plan.ts";
import { foreignText } from "../../../src/core/model/reason.ts";
import { listDeferredPhases } from "../../../src/core/plan/common/defer-certificates.ts";
import { issueSteps, listRestartSteps } from "../../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../../src/core/plan/renew/build.ts";
import { controlPlane, day, issuedAt, today } from "../../support/control-plane.ts";
import {
  type FakeLiveScan,
  fakeLiveScan,
  withProcess,
  withServed,
  withVersion,
  withKeysWrittenAt,
} from "../../support/live-facts.ts";
import { renewRequest } from "../../support/renew-request.ts";

const base = {} as { healthy: FakeLiveScan; expired: FakeLiveScan };
const loopback = "m1/kube-apiserver/127.0.0.1:6443@apiserver-loopback-client";

beforeAll(async () => {
  const root = await controlPlane({ kubelet: "embedded", caIssuedAt: issuedAt - 400 * day });
  base.healthy = await fakeLiveScan(root);
  base.expired = await fakeLiveScan(root, issuedAt + 366 * day);
});

function plan({ facts, live }: FakeLiveScan, request: Partial<RenewRequest> = {}): Plan {
  const frame = { toolVersion: "1.2.3", root: "/", live: { facts: live, takesSnapshot: true } };
  return buildPlan(facts, { ...renewRequest, all: true, ...request }, frame);
}

const stepOf = (made: Plan, consumer: string) =>
  listRestartSteps(made).find((step) => step.consumer === consumer);
const reasonsOf = (made: Plan, consumer: string) =>
  made.restarts?.find((each) => each.consumer === consumer)?.reasons.map(({ code }) => code);

describe("the loopback certificate of an API server", () => {
  /** It was generated `ageDays` ago and lasts a year. */
  const startedBefore = (ageDays: number): FakeLiveScan =>
    withServed(
      withProcess(base.healthy, { consumer: "kube-apiserver", startedAt: today - ageDays * day }),
      loopback,
      { notAfter: today + (365 - ageDays) * day },
    );
  const warnings = ({ notices }: Plan) => notices.filter(({ code }) => code === "loopback-expires-first");

  it("is replaced by a restart if it would expire before the new certificates", () => {
    const made = plan(startedBefore(5));
    expect(reasonsOf(made, "kube-apiserver")).toEqual(["loopback-certificate"]);
    expect(warnings(made)).toEqual([]);
  });

  it("is kept if it lasts as long as they do", () => {
    expect(reasonsOf(plan(startedBefore(5), { validitySeconds: 300 * 86_400 }), "kube-apiserver")).toEqual([
      "reloads",
    ]);
  });

  it("is reported if even the next one expires first", () => {
    const made = plan(startedBefore(5), { validitySeconds: 1095 * 86_400 });
    expect(warnings(made)).toEqual([{ code: "loopback-expires-first", notAfter: today + 365 * day }]);
  });
});

describe("an API server with expired certificates", () => {
  const lasting = (situation: FakeLiveScan): FakeLiveScan =>
    withServed(situation, loopback, { notAfter: today + 2000 * day });

  it("gets five seconds to reload if it is healthy and watches its files", () => {
    expect(stepOf(plan(lasting(base.expired)), "kube-apiserver")).toMatchObject({
      when: "if-needed",
      reloadSeconds: 5,
      isOutOfService: true,
    });
  });

  it("gets that time despite a failed probe only if it started before they expired", () => {
    const whenStarted = (startedAt: number): unknown => {
      const failed = {
        consumer: "kube-apiserver",
        healthFailure: bad(foreignText("socket hang up")),
        startedAt,
      };
      return stepOf(plan(withProcess(lasting(base.expired), failed)), "kube-apiserver")?.when;
    };
    expect(whenStarted(issuedAt + day)).toBe("if-needed");
    expect(whenStarted(base.expired.facts.at - 1000)).toBe("always");
  });

  it("is restarted at once before 1.23, or if it has crashed", () => {
    const old = withVersion(lasting(base.expired), "kube-apiserver", "1.22.17");
    const crashed = withProcess(lasting(base.expired), {
      consumer: "kube-apiserver",
      state: "exited",
    });
    for (const situation of [old, crashed])
      expect(stepOf(plan(situation), "kube-apiserver")).toMatchObject({
        when: "always",
        isOutOfService: true,
      });
  });
});

describe("the renewal of the CAs", () => {
  const authorities = { authorities: ["ca", "etcd-ca"] };

  it("stops the API server before its etcd, and restarts a working kubelet last", () => {
    const made = plan(base.healthy, authorities);
    expect(listRestartSteps(made).map(({ consumer }) => consumer)).toEqual([
      "etcd",
      "kube-apiserver",
      "kube-scheduler",
      "kube-controller-manager",
      "kubelet",
    ]);
    expect(stepOf(made, "etcd")?.drains).toBe("m1/bounce/kube-apiserver");
    expect(stepOf(made, "kube-apiserver")?.isOutOfService).toBeUndefined();
  });

  it("starts a dead kubelet first", () => {
    const made = plan(withProcess(base.healthy, { consumer: "kubelet", state: "absent" }), authorities);
    expect(listRestartSteps(made)[0]?.consumer).toBe("kubelet");
  });
});

describe("an API server whose own files do not change", () => {
  const withDeadEtcd = (members: number): FakeLiveScan => {
    const { facts, live } = withProcess(base.healthy, { consumer: "etcd", state: "exited" });
    const etcd = live.inventory.etcd && { ...live.inventory.etcd, members };
    return { facts, live: { ...live, inventory: { ...live.inventory, etcd } } };
  };

  it("is stopped while its etcd restarts, if its clients have other nodes to move to", () => {
    expect(reasonsOf(plan(withDeadEtcd(3), { all: false }), "kube-apiserver")).toEqual(["etcd-restarts"]);
    expect(reasonsOf(plan(withDeadEtcd(1), { all: false }), "kube-apiserver")).toEqual(["nothing-changes"]);
  });
});

function planCluster(
  { facts, live }: FakeLiveScan,
  request: Partial<RenewRequest>,
  forced?: readonly string[],
): Plan {
  const clusterInput = {
    live: [live],
    takesSnapshot: true,
    members: [],
    acceptOutage: true,
    unreachable: [],
    skipsUnreachable: false,
  };
  const frame = {
    toolVersion: "1.2.3",
    root: "/",
    clusterInput,
    forced: forced?.map((consumer) => ({ node: "m1", consumer })),
  };
  return buildPlan(facts, { ...renewRequest, ...request }, frame);
}

describe("the leaders next to an API server that a rotation restarts", () => {
  it("are restarted only if they are unhealthy afterwards, unless their own keys change", () => {
    const made = planCluster(base.healthy, {}, ["kube-apiserver", "kube-controller-manager"]);
    expect(listRestartSteps(made).map(({ consumer, when }) => [consumer, when])).toEqual([
      ["kube-apiserver", "always"],
      ["kube-scheduler", "if-needed"],
      ["kube-controller-manager", "always"],
    ]);
  });
});

describe("the recovery from an outage", () => {
  const names = [
    "apiserver",
    "apiserver-etcd-client",
    "etcd-server",
    "etcd-peer",
    "etcd-healthcheck-client",
    "admin.conf",
    "scheduler.conf",
    "controller-manager.conf",
  ];
  const listDeferred = (made: Plan): readonly string[] =>
    issueSteps({ ...made, phases: listDeferredPhases(made) })
      .map(({ name }) => name)
      .toSorted();

  it("issues the certificates of clients after the API server works, and restarts those clients together", () => {
    const made = planCluster(base.expired, { names });
    expect(listDeferred(made)).toEqual([
      "controller-manager.conf",
      "etcd-healthcheck-client",
      "scheduler.conf",
    ]);
    const restarts = made.phases
      .filter(({ id }) => id === "restart")
      .map((phase) => listRestartSteps({ ...made, phases: [phase] }).map(({ consumer }) => consumer));
    expect(restarts).toEqual([["etcd"], ["kube-apiserver"], ["kube-scheduler", "kube-controller-manager"]]);
  });

  it.each([
    ["keys are kept", { names, keepKey: true }],
    ["the kubelet is restarted first", { all: true }],
    ["the CAs change too", { names, authorities: ["ca", "etcd-ca"] }],
  ])("defers nothing if %s", (_, request) => {
    const made = planCluster(base.expired, request);
    expect(issueSteps(made).map(({ name }) => name)).toContain("scheduler.conf");
    expect(listDeferred(made)).toEqual([]);
  });
});

describe("the workloads of a hosted control plane", () => {
  function listParallel({ facts, live }: FakeLiveScan): readonly string[] {
    const processes = live.inventory.processes
      .filter(({ manifest }) => manifest !== null)
      .map((one) => ({ ...one, isInPod: true as const }));
    const made = plan({ facts, live: { ...live, inventory: { ...live.inventory, processes } } });
    return listRestartSteps(made).flatMap(({ consumer, isParallel }) => (isParallel ? consumer : []));
  }

  it("restart in parallel only if they load nothing but kubeconfigs that have expired", () => {
    expect(listParallel(base.expired)).toEqual(["kube-scheduler", "kube-controller-manager"]);
    expect(listParallel(base.healthy)).toEqual([]);
  });
});

it("restarts the kubelet after an API server whose service account key was replaced, so that pods get new tokens", () => {
  const made = plan({ ...base.healthy, facts: withKeysWrittenAt(base.healthy.facts, today) }, { all: false });

  expect(listRestartSteps(made).map(({ consumer }) => consumer)).toEqual([
    "kube-apiserver",
    "kube-controller-manager",
    "kubelet",
  ]);
  expect(reasonsOf(made, "kubelet")).toEqual(["stale-tokens"]);
});
