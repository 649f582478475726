// The live steps of a plan: which are included, their order, what they read and require, and what the digest
// covers.
import { appendFileSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { fileAddress } from "../../../src/core/model/address.ts";
import type { Startability } from "../../../src/core/model/cluster/live.ts";
import { attempt } from "../../../src/core/model/errors.ts";
import { bad } from "../../../src/core/model/observation.ts";
import { encodeRefusal } from "../../../src/core/model/plan/encode-refusal.ts";
import type { RestartStep, VerifyLiveStep, SnapshotStep } from "../../../src/core/model/plan/live-step.ts";
import type { Plan, RenewRequest } from "../../../src/core/model/plan/plan.ts";
import { foreignText } from "../../../src/core/model/reason.ts";
import { digestOfPlan } from "../../../src/core/plan/common/digest.ts";
import { allSteps, commandsInPlan, hasChanges } from "../../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../../src/core/plan/renew/build.ts";
import { checkPlan, checkSteps } from "../../../src/engine/run/check-plan.ts";
import { certificatePem, makeAuthority } from "../../../src/lab/lab-issuer.ts";
import {
  apiserverLeaf,
  authorityIn,
  controlPlane,
  day,
  edit,
  issuedAt,
  pki,
  replacePair,
  today,
} from "../../support/control-plane.ts";
import {
  livePhases,
  type FakeLiveScan,
  fakeLiveScan,
  startedAt,
  withProcess,
  withServed,
  withVersion,
} from "../../support/live-facts.ts";
import { renewRequest } from "../../support/renew-request.ts";

const frame = { toolVersion: "1.2.3", root: "/" };
const late = issuedAt + 366 * day;
const base = {} as { healthy: FakeLiveScan; expired: FakeLiveScan };

beforeAll(async () => {
  const root = await controlPlane({ kubelet: "embedded" });
  base.healthy = await fakeLiveScan(root);
  base.expired = await fakeLiveScan(root, late);
});

function planOf({ facts, live }: FakeLiveScan, changes: Partial<RenewRequest> = {}): Plan {
  const request = { ...renewRequest, ...changes };
  return buildPlan(facts, request, {
    ...frame,
    live: { facts: live, takesSnapshot: request.noSnapshot !== true },
  });
}

const listRestartSteps = (plan: Plan): readonly RestartStep[] =>
  allSteps(plan).filter((step) => step.kind === "bounce");
const proofOf = (plan: Plan): VerifyLiveStep => allSteps(plan).find((step) => step.kind === "prove-live")!;
const snapshotOf = (plan: Plan): SnapshotStep | undefined =>
  allSteps(plan).find((step) => step.kind === "snapshot");
const phaseIds = (plan: Plan): readonly string[] => plan.phases.map(({ id }) => id);

// https://github.com/kubernetes/kubernetes/issues/88402
describe("a manifest that was moved away", () => {
  const manifest = "/etc/kubernetes/manifests/etcd.yaml";

  async function without(kept: string | null): Promise<FakeLiveScan> {
    const root = await controlPlane();
    mkdirSync(join(root, "var/lib/etcd/member"), { recursive: true });
    mkdirSync(join(root, "root/kept"), { recursive: true });
    if (kept === null) rmSync(join(root, manifest));
    else renameSync(join(root, manifest), join(root, kept));
    return fakeLiveScan(root, late);
  }

  it("is restored by the plan before its process is started and verified", async () => {
    const plan = planOf(
      withProcess(await without("/root/kept/etcd.off"), { consumer: "etcd", state: "absent" }),
    );
    expect(plan.refusals).toEqual([]);
    expect(plan.notices).toContainEqual({
      code: "manifest-returned",
      node: "m1",
      path: manifest,
      from: "/root/kept/etcd.off",
    });
    const ids = allSteps(plan).map(({ id }) => id);
    expect(ids.indexOf(`m1/swap${manifest}`)).toBeGreaterThan(0);
    expect(ids.indexOf("m1/bounce/etcd")).toBeGreaterThan(ids.indexOf(`m1/swap${manifest}`));
    expect(swapOf(plan, manifest)).toMatchObject({ isKept: true });
    expect(proofOf(plan).health.map(({ consumer }) => consumer)).toContain("etcd");
    const guards = plan.guards.filter(({ address }) => /etcd\.(?:yaml|off)$/.test(address));
    expect(guards.map(({ presence, use }) => `${presence} ${use}`)).toEqual([
      "absent written",
      "present read",
    ]);
  });

  const swapOf = (plan: Plan, path: string): unknown =>
    allSteps(plan).find(({ id }) => id === `m1/swap${path}`);

  it("and cannot be found causes a refusal while the API server is down", async () => {
    const lost = await without(null);
    expect(planOf(lost).refusals).toEqual([]);
    const dead = withProcess(lost, { consumer: "kube-apiserver", state: "exited" });
    const refusal = { code: "manifest-missing", nodes: ["m1"], path: manifest, component: "etcd" };
    expect(planOf(dead).refusals).toContainEqual(refusal);
  });
});

describe("a process that cannot be started", () => {
  const dead = (startability: Startability): FakeLiveScan =>
    withProcess(base.expired, { consumer: "kubelet", state: "absent", startability });

  it("causes the plan to be refused before any write, with its name and the reason", () => {
    for (const why of ["not-known", "unit-masked", "ambiguous", "launch-unreadable"] as const) {
      const plan = planOf(dead({ state: "cannot", why }));
      const [node] = base.expired.facts.inventory.nodes;
      expect(plan.refusals.map(encodeRefusal)).toEqual([
        { code: "process-not-startable", slot: `${node?.node}/kubelet`, address: "kubelet", detail: why },
      ]);
      expect([
        plan.phases.flatMap(({ nodes }) => nodes.flatMap(({ steps }) => steps)),
        hasChanges(plan),
      ]).toEqual([[], false]);
    }
  });

  it("is ignored when nothing is restarted", () => {
    const healthy = withProcess(base.healthy, {
      consumer: "kubelet",
      startability: { state: "cannot", why: "launch-unreadable" },
    });
    expect(planOf(healthy).refusals).toEqual([]);
  });

  it("is started from its recorded command line, which is reported with the date", () => {
    const plan = planOf(dead({ state: "recorded", command: "kubelet --config=/c", recordedAt: startedAt }));
    expect(plan.refusals).toEqual([]);
    expect(plan.notices).toContainEqual({
      code: "process-from-record",
      consumer: "kubelet",
      command: "kubelet --config=/c",
      recordedAt: startedAt,
    });
  });
});

describe("the processes of a multi-node plan", () => {
  function planOfMany({ facts, live }: FakeLiveScan, changes: Partial<RenewRequest> = {}): Plan {
    const part = { members: [], unreachable: [], skipsUnreachable: false };
    const many = { ...part, live: [live], takesSnapshot: true, acceptOutage: true };
    return buildPlan(facts, { ...renewRequest, ...changes }, { ...frame, clusterInput: many });
  }

  it("are restarted with the operator's own commands", () => {
    const processes = { kubelet: { start: "rc-service kubelet start" } };
    const plan = planOfMany(base.expired, { processes });
    expect(plan.refusals).toEqual([]);
    expect(commandsInPlan(plan)).toEqual(processes);
  });

  it("cause a refusal without steps when one cannot be started", () => {
    const startability = { state: "cannot", why: "unit-masked" } as const;
    const plan = planOfMany(
      withProcess(base.expired, { consumer: "kubelet", state: "absent", startability }),
    );
    expect(plan.refusals.map(encodeRefusal)).toEqual([
      { code: "process-not-startable", slot: "m1/kubelet", address: "kubelet", detail: "unit-masked" },
    ]);
    expect(hasChanges(plan)).toBe(false);
  });

  it("cause a notice when one is started from its recorded command line", () => {
    const startability = {
      state: "recorded",
      command: "kubelet --config=/c",
      recordedAt: startedAt,
    } as const;
    const plan = planOfMany(
      withProcess(base.expired, { consumer: "kubelet", state: "absent", startability }),
    );
    expect(plan.refusals).toEqual([]);
    expect(plan.notices.map(({ code }) => code)).toContain("process-from-record");
  });
});

describe("the plan of a live node whose certificates have expired", () => {
  it("backs up etcd, writes and verifies the files, restarts, then verifies the running processes", () => {
    const plan = planOf(base.expired);
    expect(phaseIds(plan)).toEqual(livePhases);
    expect(() => checkPlan(plan)).not.toThrow();
  });

  it.each([
    ["bounce/kube-scheduler", "kube-scheduler", "bounce"],
    ["prove/apiserver", "m1/apiserver", "prove"],
  ])("is rejected when it has decisions but lacks the step %s", (lost, path, kind) => {
    const whole = planOf(base.expired);
    const phases = whole.phases.map(({ id, nodes }) => ({
      id,
      nodes: nodes.map(({ node, steps }) => ({
        node,
        steps: steps.filter((step) => step.id !== `${node}/${lost}`),
      })),
    }));
    const plan = { ...whole, phases, digest: digestOfPlan({ ...whole, phases }) };
    expect(attempt(() => checkPlan(plan))).toMatchObject({
      code: "plan-invalid",
      params: { path, reason: `it is decided without a step ${kind}` },
    });
    expect(() => checkSteps(plan)).not.toThrow();
  });

  it("restarts dependencies first and the controller-manager last", () => {
    expect(listRestartSteps(planOf(base.expired)).map(({ consumer, when }) => `${consumer} ${when}`)).toEqual(
      [
        "kubelet always",
        "etcd if-needed",
        "kube-apiserver always",
        "kube-scheduler always",
        "kube-controller-manager always",
      ],
    );
  });

  it("sets the grace, reload and health timeouts of each process", () => {
    const times = listRestartSteps(planOf(base.expired)).map((step) => [
      step.consumer,
      step.graceSeconds,
      step.reloadSeconds,
      step.timeoutSeconds,
    ]);
    expect(times).toEqual([
      ["kubelet", 30, 0, 90],
      ["etcd", 60, 5, 120],
      ["kube-apiserver", 7, 0, 180],
      ["kube-scheduler", 30, 0, 90],
      ["kube-controller-manager", 30, 0, 90],
    ]);
  });

  it("requires the new certificate where one is issued, and any valid one where the process generates its own", () => {
    const [own, loopback] = listRestartSteps(planOf(base.expired)).find(
      ({ consumer }) => consumer === "kube-apiserver",
    )!.demands;
    expect([own?.slot, own?.sha256]).toEqual(["m1/apiserver", null]);
    expect([loopback?.slot, loopback?.sha256, loopback?.endpoint.serverName]).toEqual([
      null,
      null,
      "apiserver-loopback-client",
    ]);
  });

  it("takes no snapshot when the operator has a separate backup", () => {
    const plan = planOf(base.expired, { noSnapshot: true });
    expect(snapshotOf(plan)).toBeUndefined();
    expect(phaseIds(plan)[0]).toBe("back-up");
  });

  it("specifies the etcd connection: loopback first, its key, and a new client certificate signed by its CA", () => {
    const { access, dataDirectory } = snapshotOf(planOf(base.expired))!;
    expect(dataDirectory).toBe("/var/lib/etcd");
    expect(access).toMatchObject({
      authorityCertificate: "file:m1:/etc/kubernetes/pki/etcd/ca.crt",
      authorityKey: "file:m1:/etc/kubernetes/pki/etcd/ca.key",
      commonName: "root",
      server: "m1/etcd-server",
    });
    expect(access.endpoints[0]).toMatchObject({ host: "127.0.0.1", port: 2379 });
    expect(access.serverKeys).toEqual([expect.stringMatching(/^[0-9a-f]{64}$/)]);
  });

  it("writes to the API with the recreated kubeconfig if it had been deleted", async () => {
    const root = await controlPlane();
    rmSync(join(root, "etc/kubernetes/admin.conf"));
    const { api } = proofOf(planOf(await fakeLiveScan(root, late)));
    expect(api).toMatchObject({ kubeconfig: "file:m1:/etc/kubernetes/admin.conf", user: "kubernetes-admin" });
  });

  it("does not write to the API with an unchanged kubeconfig that trusts another cluster's CA", async () => {
    const root = await controlPlane();
    const stranger = await makeAuthority("kubernetes", "ECDSA-P256", {
      notBefore: issuedAt,
      notAfter: issuedAt + 900 * day,
    });
    const [from, to] = [authorityIn(root, "ca"), stranger].map((each) =>
      Buffer.from(certificatePem(each)).toString("base64"),
    );
    edit(root, "etc/kubernetes/admin.conf", from!, to!);
    const found = await fakeLiveScan(root);
    // super-admin.conf works too.
    expect(proofOf(planOf(found, { names: ["apiserver"] })).api?.user).toBe("kubernetes-super-admin");
    expect(proofOf(planOf(found)).api?.user).toBe("kubernetes-admin");
  });

  it("writes to the API with the administrator's kubeconfig, which is guarded", () => {
    const plan = planOf(base.expired);
    expect(proofOf(plan).api).toMatchObject({
      kubeconfig: "file:m1:/etc/kubernetes/admin.conf",
      user: "kubernetes-admin",
      endpoint: { host: "127.0.0.1", port: 6443, serverName: null },
    });
  });

  it("skips a process that cannot be inspected, and reports that it needs a restart", () => {
    const unknown = withProcess(base.expired, { consumer: "kube-scheduler", state: "unknown" });
    const plan = planOf(unknown);
    expect(listRestartSteps(plan).map(({ consumer }) => consumer)).not.toContain("kube-scheduler");
    expect(proofOf(plan).health.map(({ consumer }) => consumer)).not.toContain("kube-scheduler");
    expect(plan.notices).toContainEqual({ code: "restart-needed", consumers: ["kube-scheduler"] });
  });
});

describe("a live node on which nothing is due", () => {
  it("gets no steps", () => {
    const plan = planOf(base.healthy);
    expect([plan.phases, plan.guards, hasChanges(plan)]).toEqual([[], [], false]);
    expect(plan.restarts?.map(({ action }) => action)).toEqual(["keep", "keep", "keep", "keep", "keep"]);
  });

  it("gets a restart of dead processes, with an etcd backup before and verification after", () => {
    const plan = planOf(withProcess(base.healthy, { consumer: "kube-scheduler", state: "exited" }));
    expect(phaseIds(plan)).toEqual(["snapshot", "restart", "prove-live"]);
    expect(listRestartSteps(plan).map(({ consumer }) => consumer)).toEqual(["kube-scheduler"]);
    expect(proofOf(plan).demands.every(({ slot }) => slot === null)).toBe(true);
    expect(proofOf(plan).demands.find(({ id }) => id.includes("kube-apiserver"))?.sha256).toMatch(
      /^[0-9a-f]{64}$/,
    );
    expect(() => checkPlan(plan)).not.toThrow();
  });
});

describe("a plan that leaves a certificate expired", () => {
  const only = (name: string): Plan => planOf(base.expired, { names: [name] });

  it("does not require it to be served or its consumers to be healthy, and does not write with it", () => {
    const proof = proofOf(only("etcd-server"));
    expect(proof.api).toBeNull();
    expect(proof.demands.map(({ slot }) => slot)).not.toContain("m1/apiserver");
    expect(Object.fromEntries(proof.health.map(({ consumer, check }) => [consumer, check.form]))).toEqual({
      kubelet: "none",
      etcd: "none",
      "kube-apiserver": "none",
      "kube-scheduler": "none",
      "kube-controller-manager": "none",
    });
  });

  it("reports what stays expired and is therefore not verified", () => {
    const notice = only("etcd-server").notices.find(({ code }) => code === "stays-expired");
    expect(notice).toMatchObject({
      unproven: ["kubelet", "etcd", "kube-apiserver", "kube-scheduler", "kube-controller-manager"],
      isWriteProved: false,
    });
    const { slots } = notice as Extract<typeof notice, { code: "stays-expired" }>;
    expect(slots).toContain("m1/apiserver");
    expect(slots).not.toContain("m1/etcd-server");
    expect(planOf(base.expired).notices.map(({ code }) => code)).not.toContain("stays-expired");
    expect(planOf(base.healthy, { names: ["apiserver"] }).notices.map(({ code }) => code)).not.toContain(
      "stays-expired",
    );
  });

  it("still verifies the rest: a fully renewed etcd, but not the API server", () => {
    const plan = planOf(base.expired, { names: ["etcd-server", "etcd-peer"] });
    const proof = proofOf(plan);
    expect(proof.health.find(({ consumer }) => consumer === "etcd")?.check).toEqual({ form: "etcd" });
    expect(proof.demands.map(({ slot }) => slot)).toContain("m1/etcd-server");
    expect(proof.health.find(({ consumer }) => consumer === "kube-apiserver")?.check.form).toBe("none");
  });

  it("does not check a kubelet serving certificate that is not renewed", async () => {
    const root = await controlPlane({ kubelet: "embedded" });
    const situation = await fakeLiveScan(root);
    const kubelet = situation.live.inventory.processes.find(({ consumer }) => consumer === "kubelet")!;
    const [endpoint] = kubelet.endpoints;
    expect(endpoint).toBeDefined();
    const slot = situation.facts.slots.get("m1/apiserver-kubelet-client")!;
    const at = fileAddress("m1", "/var/lib/kubelet/pki/kubelet.crt");
    const own = { holder: { form: "pem", certificate: at, key: null }, management: "observe" } as const;
    const serving = {
      ...slot,
      slot: { ...slot.slot, ...own, id: "m1/kubelet-server", name: "kubelet-server" },
    };
    const withSlot = {
      facts: {
        ...base.expired.facts,
        slots: new Map(base.expired.facts.slots).set("m1/kubelet-server", serving),
      },
      live: {
        ...base.expired.live,
        inventory: {
          ...base.expired.live.inventory,
          processes: base.expired.live.inventory.processes.map((each) =>
            each.consumer === "kubelet"
              ? {
                  ...each,
                  reads: [...each.reads, "m1/kubelet-server"],
                  endpoints: [{ ...endpoint!, slot: "m1/kubelet-server" }],
                }
              : each,
          ),
        },
      },
    };
    const plan = planOf(withSlot);
    const demands = proofOf(plan).demands.map(({ id }) => id);
    expect(demands).not.toContain(endpoint!.id);
    expect(proofOf(plan).health.find(({ consumer }) => consumer === "kubelet")?.check.form).toBe("http");
  });
});

describe("guards of a plan with live steps", () => {
  const guarded = (plan: Plan): Readonly<Record<string, string>> =>
    Object.fromEntries(
      plan.guards.map(({ address, use }) => [address.replace("file:m1:/etc/kubernetes/", ""), use]),
    );

  it("cover what the steps read: the etcd CA and key, and the admin kubeconfig", () => {
    const plan = planOf(base.expired, { names: ["scheduler.conf"] });
    expect(guarded(plan)).toMatchObject({
      "pki/etcd/ca.crt": "read",
      "pki/etcd/ca.key": "read",
      "scheduler.conf": "written",
    });
    const dead = planOf(withProcess(base.healthy, { consumer: "kube-scheduler", state: "exited" }));
    expect(guarded(dead)).toEqual({
      "pki/etcd/ca.crt": "read",
      "pki/etcd/ca.key": "read",
      "admin.conf": "read",
    });
  });

  it("cover the stored etcd client certificate when there is no CA key to sign a new one", async () => {
    const root = await controlPlane();
    rmSync(pki(root, "etcd/ca.key"));
    const situation = withProcess(await fakeLiveScan(root), { consumer: "kube-scheduler", state: "exited" });
    const plan = planOf(situation);
    expect(snapshotOf(plan)?.access).toMatchObject({
      authorityKey: null,
      client: { certificate: "file:m1:/etc/kubernetes/pki/etcd/healthcheck-client.crt" },
    });
    expect(guarded(plan)).toMatchObject({
      "pki/etcd/healthcheck-client.crt": "read",
      "pki/etcd/healthcheck-client.key": "read",
    });
  });
});

describe("etcd with an external CA and an expired client certificate", () => {
  const external = async (): Promise<FakeLiveScan> => {
    const root = await controlPlane();
    rmSync(pki(root, "etcd/ca.key"));
    return fakeLiveScan(root, late);
  };
  const refusals = (plan: Plan): readonly object[] =>
    plan.refusals.map(encodeRefusal).map(({ code, slot, address }) => ({ code, slot, address }));

  it("is refused up front while it runs, because no snapshot can be taken", async () => {
    const plan = planOf(await external());
    expect(refusals(plan)).toEqual([
      {
        code: "snapshot-impossible",
        slot: "m1/etcd-healthcheck-client",
        address: "file:m1:/etc/kubernetes/pki/etcd/ca.key",
      },
    ]);
    expect(plan.refusals[0]).toMatchObject({ clientExpiredAt: issuedAt + 365 * day });
    expect(hasChanges(plan)).toBe(false);
  });

  it("is refused together with a process that cannot be started", async () => {
    const startability = { state: "cannot", why: "not-known" } as const;
    const plan = planOf(
      withProcess(await external(), { consumer: "kubelet", state: "absent", startability }),
    );
    expect(plan.refusals.map(({ code }) => code)).toEqual(["snapshot-impossible", "process-not-startable"]);
  });

  it("is planned when it is stopped: its files are copied", async () => {
    const plan = planOf(withProcess(await external(), { consumer: "etcd", state: "exited" }));
    expect(refusals(plan)).toEqual([]);
    expect(snapshotOf(plan)?.dataDirectory).toBe("/var/lib/etcd");
  });

  it("is planned when the operator has a backup", async () => {
    const plan = planOf(await external(), { noSnapshot: true });
    expect(refusals(plan)).toEqual([]);
    expect(snapshotOf(plan)).toBeUndefined();
  });

  it("is planned when a matching CA key exists or the client certificate is valid", async () => {
    expect(refusals(planOf(base.expired))).toEqual([]);
    const root = await controlPlane();
    rmSync(pki(root, "etcd/ca.key"));
    expect(refusals(planOf(await fakeLiveScan(root), { names: ["apiserver"] }))).toEqual([]);
  });
});

describe("the digest", () => {
  it("ignores start times, served certificates and reachability unless they change a step", () => {
    const { digest } = planOf(base.expired);
    const endpoint = base.expired.live.inventory.processes.find(
      ({ consumer }) => consumer === "kube-apiserver",
    )!.endpoints[0]!.id;
    const others = [
      withProcess(base.expired, { consumer: "kube-scheduler", startedAt: startedAt - day }),
      withProcess(base.expired, { consumer: "kube-scheduler", through: "docker" }),
      withProcess(base.expired, {
        consumer: "kube-apiserver",
        healthFailure: bad(foreignText("/readyz is not answered")),
      }),
      withServed(base.expired, endpoint, { serialHex: "0abc" }),
      withServed(base.expired, endpoint, { state: "bad", reason: foreignText("ECONNREFUSED") }),
      { ...base.expired, facts: { ...base.expired.facts, at: late + 3 * day } },
    ];
    expect(others.map((each) => planOf(each).digest)).toEqual(others.map(() => digest));
  });

  it("changes with custom commands, which are stored only in the steps", () => {
    const commands = {
      kubelet: { stop: "sv down kubelet", start: "sv up kubelet" },
      etcd: { status: "pidof etcd" },
    };
    const plain = planOf(base.expired);
    const own = planOf(base.expired, { processes: commands });
    expect(
      listRestartSteps(own).flatMap(({ consumer, commands: of }) => (of ? [[consumer, of]] : [])),
    ).toEqual(Object.entries(commands));
    expect(commandsInPlan(own)).toEqual(commands);
    expect(own.digest).not.toBe(plain.digest);
    const other = { ...commands, kubelet: { ...commands.kubelet, start: "sv start kubelet" } };
    expect(planOf(base.expired, { processes: other }).digest).not.toBe(own.digest);
    expect(planOf(base.expired, { processes: {} }).digest).toBe(plain.digest);
    expect(() => checkPlan(own)).not.toThrow();
    // The command of a process that is not restarted is unused.
    expect(planOf(base.healthy, { processes: commands }).digest).toBe(planOf(base.healthy).digest);
  });

  it("changes with an additional restart and with a snapshot", () => {
    const { digest } = planOf(base.expired);
    const older = withVersion(base.expired, "etcd", "3.1.18");
    expect(planOf(older).digest).not.toBe(digest);
    expect(planOf(base.expired, { noSnapshot: true }).digest).not.toBe(digest);
  });

  it("is unchanged, like the rest of the plan, in file-only mode", async () => {
    const { facts } = base.expired;
    const plan = buildPlan(facts, renewRequest, frame);
    expect(phaseIds(plan)).toEqual(["back-up", "issue", "stage", "swap", "prove"]);
    expect("restarts" in plan).toBe(false);
    expect(plan.guards.map(({ address }) => address)).toContain("file:m1:/etc/kubernetes/pki/etcd/ca.key");
    expect(plan.notices.find(({ code }) => code === "restart-needed")).toBeDefined();
  });
});

describe("a refused plan of a live node", () => {
  it("has no live steps either", async () => {
    const root = await controlPlane();
    await replacePair(root, "apiserver", {
      ...apiserverLeaf,
      authority: authorityIn(root, "ca"),
      notAfter: today - day,
    });
    rmSync(pki(root, "ca.key"));
    const plan = planOf(await fakeLiveScan(root), { names: ["apiserver"] });
    expect(plan.refusals).not.toEqual([]);
    expect([plan.phases, plan.restarts]).toEqual([[], []]);
  });
});

// https://github.com/kubernetes/kubeadm/issues/3011
it.each([{}, { noSnapshot: true }] as const)(
  "refuses to restart a controller-manager whose signing file is a bundle (%j)",
  async (change) => {
    const root = await controlPlane();
    appendFileSync(pki(root, "ca.crt"), certificatePem(authorityIn(root, "front-proxy-ca")));
    const plan = planOf(await fakeLiveScan(root), { names: ["controller-manager.conf"], ...change });
    expect(plan.refusals.map(({ code }) => code)).toEqual(["signing-bundle"]);
  },
);
