// Injects one failure at a time into a live node, and checks its finding. A healthy node has none.
import { beforeAll, describe, expect, it } from "vitest";
import type { Facts } from "../../../../src/core/checks/facts.ts";
import { nodeProofs, sweepProofs } from "../../../../src/core/checks/verify/proofs.ts";
import { verify } from "../../../../src/core/checks/verify/verify.ts";
import type { AnyFinding } from "../../../../src/core/model/checks/finding.ts";
import type {
  EtcdReport,
  RunningState,
  ClusterScan,
} from "../../../../src/core/model/checks/verification.ts";
import type {
  LiveFacts,
  ProcessFacts,
  ProcessSlot,
  ServedFacts,
} from "../../../../src/core/model/cluster/live.ts";
import { bad, unknown } from "../../../../src/core/model/observation.ts";
import { foreignText, makeReason } from "../../../../src/core/model/reason.ts";
import { decideRestarts } from "../../../../src/core/plan/common/restarts.ts";
import { controlPlane, day, factsOf, servedWith, today } from "../../../support/control-plane.ts";

let facts: Facts;
beforeAll(async () => {
  facts = await factsOf(await controlPlane());
});

const endpoint = { scheme: "https", host: "127.0.0.1", port: 6443, serverName: null } as const;
const apiserver: ProcessSlot = {
  node: "m1",
  consumer: "kube-apiserver",
  manifest: "/etc/kubernetes/manifests/kube-apiserver.yaml",
  version: "1.31.0",
  reads: ["m1/apiserver"],
  endpoints: [
    { id: "m1/kube-apiserver/6443", consumer: "kube-apiserver", endpoint, slot: "m1/apiserver" },
    {
      id: "m1/kube-apiserver/6443@loop",
      consumer: "kube-apiserver",
      endpoint: { ...endpoint, serverName: "apiserver-loopback-client" },
      slot: null,
    },
  ],
  health: { form: "http", endpoint, path: "/readyz" },
  graceSeconds: 30,
};
const scheduler: ProcessSlot = {
  ...apiserver,
  consumer: "kube-scheduler",
  manifest: "/etc/kubernetes/manifests/kube-scheduler.yaml",
  reads: ["m1/scheduler.conf"],
  endpoints: [
    {
      id: "m1/kube-scheduler/10259",
      consumer: "kube-scheduler",
      endpoint: { ...endpoint, port: 10259 },
      slot: null,
    },
  ],
};

type Served = Extract<ServedFacts, { readonly state: "served" }>;

function stored(change: Partial<Served> = {}): Served {
  const certificate = facts.slots.get("m1/apiserver")?.certificate;
  if (certificate?.state !== "present") throw new TypeError("no certificate");
  return { ...servedWith(certificate.value.leaf), ...change };
}

function own(change: Partial<Served> = {}): Served {
  return { ...stored(), certificateSha256: "own", serialHex: "07", notAfter: today + 300 * day, ...change };
}

interface World {
  readonly served?: Readonly<Record<string, ServedFacts>>;
  readonly processes?: Readonly<Record<string, Partial<ProcessFacts>>>;
  readonly etcd?: RunningState["etcd"];
  readonly write?: RunningState["write"];
  readonly sweep?: RunningState["sweep"];
}

/** The files were written at test time, so a process that started later is up to date. */
const begun = Date.UTC(2100, 0, 1);

function running(world: World = {}): RunningState {
  const process = (consumer: string): ProcessFacts => ({
    consumer,
    state: "running",
    through: "cri",
    startedAt: begun,
    healthFailure: null,
    ...world.processes?.[consumer],
  });
  const served = {
    "m1/kube-apiserver/6443": stored(),
    "m1/kube-apiserver/6443@loop": own(),
    "m1/kube-scheduler/10259": own(),
    ...world.served,
  };
  const live: LiveFacts = {
    inventory: { node: "m1", processes: [apiserver, scheduler], etcd: null, runtimeEndpoint: null },
    processes: new Map(["kube-apiserver", "kube-scheduler"].map((name) => [name, process(name)])),
    served: new Map(Object.entries(served)),
  };
  return {
    live,
    restarts: decideRestarts({ facts, live, changed: new Set() }),
    etcd: world.etcd ?? { state: "skipped" },
    write: world.write ?? { state: "seen", value: true },
    sweep: world.sweep ?? { state: "skipped" },
  };
}

function reported(world: World): readonly (readonly [string, string, string, AnyFinding["params"]])[] {
  return verify(facts, running(world)).map(({ code, severity, name, params }) => [
    code,
    severity,
    name,
    params,
  ]);
}

describe("a unit that no profile lists and that is not running", () => {
  function verifyUnit(change: Partial<ProcessFacts>) {
    const state = running({ processes: { "kube-scheduler": { state: "absent", ...change } } });
    const processes = [{ ...scheduler, endpoints: [], isOther: true as const }];
    const live = { ...state.live, inventory: { ...state.live.inventory, processes } };
    const proof = nodeProofs(facts, { ...state, live }).find(({ kind }) => kind === "process");
    return [proof?.outcome, verify(facts, { ...state, live }).map(({ code, severity }) => [code, severity])];
  }

  it("is a failure only if systemd reports one", () => {
    expect(verifyUnit({})).toEqual(["skipped", []]);
    expect(verifyUnit({ hasFailed: true })).toEqual(["failed", [["process-down", "warning"]]]);
  });
});

const report: EtcdReport = { version: "3.5.9", hasLeader: true, alarms: [], errors: [], readFailure: null };
const sweep: ClusterScan = {
  nodes: { state: "seen", value: [] },
  containers: { state: "seen", value: [] },
  logs: { state: "seen", value: [] },
  logsRead: 0,
  apiBackends: { state: "seen", value: [] },
};

describe("verify", () => {
  it("reports unknown health once for each process, and still reports an exited process", () => {
    const reason = makeReason("ssh-forwarding-disabled");
    const world: World = {
      served: { "m1/kube-apiserver/6443": unknown(reason) },
      processes: {
        "kube-apiserver": { healthFailure: unknown(reason) },
        "kube-scheduler": { state: "exited" },
      },
      etcd: unknown(reason),
      write: unknown(reason),
    };
    expect(reported(world).map(([code, , name]) => `${code} ${name}`)).toEqual([
      "health-unknown kube-apiserver",
      "health-unknown etcd",
      "process-down kube-scheduler",
    ]);
    expect(nodeProofs(facts, running(world)).filter(({ outcome }) => outcome === "failed")).toMatchObject([
      { subject: "kube-scheduler" },
    ]);
  });

  it("finds nothing on a node that serves what is stored", () => {
    expect(
      reported({ etcd: { state: "seen", value: report }, sweep: { state: "seen", value: sweep } }),
    ).toEqual([]);
  });

  it("reports a listener that presents a different certificate, and the process that holds it in memory", () => {
    const end = today + 5 * day;
    const other = stored({ serialHex: "0a", certificateSha256: "other", notAfter: end });
    expect(reported({ served: { "m1/kube-apiserver/6443": other } })).toEqual([
      [
        "served-differs",
        "warning",
        "kube-apiserver",
        {
          endpoint: "127.0.0.1:6443",
          consumer: "kube-apiserver",
          serialHex: "0a",
          notAfter: end,
          storedSerialHex: stored().serialHex,
          path: "/etc/kubernetes/pki/apiserver.crt",
          storedNotAfter: stored().notAfter,
          reloads: true,
        },
      ],
      [
        "process-holds-old",
        "critical",
        "kube-apiserver",
        {
          consumer: "kube-apiserver",
          startedAt: begun,
          because: "serves-other",
          what: "m1/kube-apiserver/6443",
          isContainer: true,
          reloads: true,
        },
      ],
    ]);
  });

  it("does not describe a newer in-memory certificate as older, as after a rollback", () => {
    const notAfter = stored().notAfter + 300 * day;
    const served = {
      "m1/kube-apiserver/6443": stored({ serialHex: "0a", certificateSha256: "other", notAfter }),
    };
    // It reloads the older file automatically within a minute.
    expect(reported({ served }).map(([code, severity]) => `${severity} ${code}`)).toEqual([
      "warning served-differs",
    ]);
  });

  it("reports an expired served certificate, as critical if peers verify it", () => {
    const old = stored({ serialHex: "0a", certificateSha256: "other", notAfter: today - day });
    const [first] = reported({ served: { "m1/kube-apiserver/6443": old } });
    expect(first).toEqual([
      "served-expired",
      "critical",
      "kube-apiserver",
      {
        endpoint: "127.0.0.1:6443",
        consumer: "kube-apiserver",
        serialHex: "0a",
        notAfter: today - day,
        storedNotAfter: stored().notAfter,
      },
    ]);
    const ownEnded = own({ notAfter: today - 1000 });
    expect(reported({ served: { "m1/kube-scheduler/10259": ownEnded } })).toEqual([
      [
        "served-expired",
        "warning",
        "kube-scheduler",
        {
          endpoint: "127.0.0.1:10259",
          consumer: "kube-scheduler",
          serialHex: "07",
          notAfter: today - 1000,
          storedNotAfter: null,
        },
      ],
    ]);
  });

  it("reports an expired loopback certificate of an API server as critical", () => {
    const codes = reported({ served: { "m1/kube-apiserver/6443@loop": own({ notAfter: today - 1 }) } });
    expect(codes.map(([code, severity]) => `${severity} ${code}`)).toEqual([
      "critical served-expired",
      "critical process-holds-old",
    ]);
    expect(codes[0]?.[3]).toMatchObject({ endpoint: "127.0.0.1:6443 (apiserver-loopback-client)" });
    expect(codes[1]?.[3]).toMatchObject({ because: "loopback-certificate" });
  });

  it("reports a process that started before its file was written", () => {
    const startedAt = Date.UTC(2020, 0, 1);
    expect(reported({ processes: { "kube-scheduler": { startedAt } } })).toEqual([
      [
        "process-holds-old",
        "critical",
        "kube-scheduler",
        {
          consumer: "kube-scheduler",
          startedAt,
          because: "started-before",
          what: "m1/scheduler.conf",
          isContainer: true,
        },
      ],
    ]);
    const state = running({ processes: { "kube-scheduler": { startedAt } } });
    const evidence = nodeProofs(facts, state).find(({ subject }) => subject === "kube-scheduler")?.evidence;
    const reads = ["m1/scheduler.conf"];
    expect(evidence).toEqual({ code: "runs", startedAt, through: "cri", reads, old: reads });
  });

  it("reports an unreachable listener once when its process is known to be down", () => {
    const away = {
      "m1/kube-scheduler/10259": { state: "bad", reason: foreignText("ECONNREFUSED") },
    } as const;
    expect(reported({ served: away })).toEqual([
      [
        "endpoint-unreachable",
        "critical",
        "kube-scheduler",
        { endpoint: "127.0.0.1:10259", consumer: "kube-scheduler", reason: "ECONNREFUSED" },
      ],
    ]);
    expect(reported({ served: away, processes: { "kube-scheduler": { state: "exited" } } })).toEqual([
      [
        "process-down",
        "critical",
        "kube-scheduler",
        { consumer: "kube-scheduler", state: "exited", detail: "" },
      ],
    ]);
  });

  it("reports an unhealthy process", () => {
    expect(
      reported({
        processes: { "kube-apiserver": { healthFailure: bad(foreignText("/readyz is answered with 500")) } },
      }),
    ).toEqual([
      [
        "process-down",
        "critical",
        "kube-apiserver",
        { consumer: "kube-apiserver", state: "unwell", detail: "/readyz is answered with 500" },
      ],
    ]);
  });

  it("never reports a process with unknown state as down", () => {
    const unseen = { state: "unknown", through: "process-unknowable", startedAt: null } as const;
    expect(
      reported({ processes: { "kube-scheduler": unseen } }).map(([code, severity]) => [code, severity]),
    ).toEqual([["process-unseen", "info"]]);
    expect(
      reported({
        processes: { "kube-scheduler": unseen },
        served: { "m1/kube-scheduler/10259": { state: "bad", reason: foreignText("ECONNREFUSED") } },
      }).map(([code, severity]) => [code, severity]),
    ).toEqual([
      ["process-unseen", "warning"],
      ["endpoint-unreachable", "critical"],
    ]);
  });

  it.each([
    [{ hasLeader: false }, "critical", { problem: "no-leader", detail: "" }],
    [{ readFailure: bad(foreignText("no quorum")) }, "critical", { problem: "no-read", detail: "no quorum" }],
    [
      { alarms: [{ kind: "NOSPACE", member: "8e9e05c52164694d" }] },
      "critical",
      { problem: "alarm", detail: "NOSPACE 8e9e05c52164694d" },
    ],
    [{ errors: ["slow"] }, "warning", { problem: "errors", detail: "slow" }],
  ] as const)("reports etcd problems: %j", (change, severity, params) => {
    const etcd = { state: "seen", value: { ...report, ...change } } as const;
    expect(reported({ etcd })).toEqual([["etcd-unwell", severity, "etcd", params]]);
  });

  it("reports an etcd that cannot be queried, and a failed API write", () => {
    expect(reported({ etcd: { state: "bad", reason: foreignText("refused") } })).toEqual([
      ["etcd-unwell", "critical", "etcd", { problem: "no-status", detail: "refused" }],
    ]);
    expect(reported({ write: { state: "bad", reason: foreignText("answered with 500") } })).toEqual([
      ["api-not-writable", "critical", "kube-apiserver", { reason: "answered with 500" }],
    ]);
  });

  it("scans the cluster's nodes, pods and logs, and reports what it could not check", () => {
    const container = { pod: "kube-system/a", container: "c", node: "w1", restarts: 7 };
    const found: ClusterScan = {
      nodes: {
        state: "seen",
        value: [
          { name: "w1", isReady: false, reason: foreignText("NodeStatusUnknown"), since: 5 },
          { name: "m1", isReady: true, reason: foreignText("KubeletReady"), since: 5 },
        ],
      },
      containers: {
        state: "seen",
        value: [
          { ...container, isCrashLooping: true },
          { ...container, isCrashLooping: false },
        ],
      },
      logs: {
        state: "seen",
        value: [
          {
            pod: "kube-system/a",
            container: "c",
            node: "w1",
            count: 2,
            line: "Unauthorized",
            loggedAt: null,
          },
        ],
      },
      logsRead: 2,
      apiBackends: {
        state: "seen",
        value: [
          { pod: "kube-system/old", node: "w1", runsSince: today - 365 * day, apiServices: ["v1.x"] },
          { pod: "kube-system/young", node: "w1", runsSince: today - 364 * day, apiServices: ["v1.y"] },
        ],
      },
    };
    expect(reported({ sweep: { state: "seen", value: found } })).toEqual([
      ["node-not-ready", "warning", "w1", { reason: "NodeStatusUnknown", since: 5 }],
      ["pod-crashing", "warning", "kube-system/a", { pod: "kube-system/a", container: "c", restarts: 7 }],
      [
        "log-unauthorized",
        "warning",
        "kube-system/a",
        { pod: "kube-system/a", container: "c", count: 2, line: "Unauthorized" },
      ],
      [
        "api-backend-old",
        "warning",
        "kube-system/old",
        { pod: "kube-system/old", apiServices: ["v1.x"], runsSince: today - 365 * day },
      ],
    ]);
    const blind = {
      ...sweep,
      logs: { state: "bad", reason: foreignText("502"), pod: "shop/web" },
    } as const;
    expect(reported({ sweep: { state: "seen", value: blind } })).toEqual([
      ["sweep-incomplete", "warning", "logs", { what: "logs", reason: "502", pod: "shop/web" }],
    ]);
    expect(reported({ sweep: { state: "bad", reason: foreignText("no key") } })).toEqual([
      ["sweep-incomplete", "warning", "nodes", { what: "nodes", reason: "no key" }],
    ]);
  });
});

describe("the verification results", () => {
  it("list the evidence for each check", () => {
    const state = running({ etcd: { state: "seen", value: report }, sweep: { state: "seen", value: sweep } });
    const lines = [...nodeProofs(facts, state), ...sweepProofs(state.sweep, today)].map(
      ({ kind, subject, outcome }) => `${outcome} ${kind} ${subject}`,
    );
    expect(lines).toEqual([
      "proved process kube-apiserver",
      "proved served kube-apiserver 127.0.0.1:6443",
      "proved served kube-apiserver 127.0.0.1:6443 (apiserver-loopback-client)",
      "proved process kube-scheduler",
      "proved served kube-scheduler 127.0.0.1:10259",
      "proved etcd etcd",
      "proved write kube-apiserver",
      // With nothing to check, nothing is verified.
      "skipped nodes nodes",
      "skipped pods pods",
      "skipped logs logs",
    ]);
  });

  it("fail on a critical finding, and are skipped for checks that did not run", () => {
    const state = running({
      served: { "m1/kube-apiserver/6443": stored({ certificateSha256: "other" }) },
      processes: { "kube-scheduler": { state: "unknown", through: "process-unknowable" } },
      write: { state: "skipped" },
      etcd: { state: "seen", value: { ...report, readFailure: bad(foreignText("no quorum")) } },
    });
    const outcomes = Object.fromEntries(
      [...nodeProofs(facts, state), ...sweepProofs(state.sweep, today)].map(({ kind, subject, outcome }) => [
        `${kind} ${subject}`,
        outcome,
      ]),
    );
    expect(outcomes).toMatchObject({
      "served kube-apiserver 127.0.0.1:6443": "failed",
      "process kube-scheduler": "skipped",
      "write kube-apiserver": "skipped",
      "etcd etcd": "failed",
      "nodes nodes": "skipped",
    });
  });
});
