// Repairs a webhook and approves CSRs in a cluster in memory: results, conflicts, failures and rollbacks.
import { describe, expect, it } from "vitest";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { type RepairStep, suspensionAnnotation } from "../../src/core/model/plan/repair.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { encodePlan } from "../../src/core/model/run/encode-records.ts";
import type { Json } from "../../src/core/model/untrusted-json.ts";
import { readPrivateKey } from "../../src/core/pki/keys.ts";
import { isSignedBy, keyMatches } from "../../src/core/pki/verify.ts";
import { digestOfPlan } from "../../src/core/plan/common/digest.ts";
import { parsePlan } from "../../src/core/plan/common/parse-plan.ts";
import { readSecretKey } from "../../src/core/plan/repair/object-values.ts";
import { listRepairSteps } from "../../src/core/plan/repair/to-plan.ts";
import { toPem } from "../../src/core/plan/repair/values.ts";
import type { Failpoint } from "../../src/engine/failpoints.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { checkPlan } from "../../src/engine/run/check-plan.ts";
import { closeRun } from "../../src/engine/run/close-run.ts";
import type { RunEvent } from "../../src/engine/run/events.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { errorOf } from "../support/errors.ts";
import { makeCa } from "../support/in-cluster-facts.ts";
import {
  base64,
  bundlePointer,
  configuration,
  MemoryRepair,
  policyPointer,
  secret,
} from "../support/memory-repair.ts";
import type { MemoryProcess } from "../support/memory-world.ts";

const blocksItself = { leafDays: -1, resource: "secrets" };
const otherBundle = [{ op: "add", path: bundlePointer, value: base64(toPem([makeCa().certificate])) }];

const repair = (cluster: MemoryRepair, process = cluster.spawn()) => runPlan(process.ports, cluster.plan());
const resume = (cluster: MemoryRepair) => resumeRun(cluster.spawn().ports, undefined);
const rollBack = (cluster: MemoryRepair, acceptExpired = false, process = cluster.spawn()) =>
  rollbackRun(process.ports, "last", { acceptExpired });

/** Spawns a process that runs `action` when it reaches a failpoint for the nth time. */
function spawnWith(cluster: MemoryRepair, point: Failpoint, nth: number, action: () => void): MemoryProcess {
  let count = 0;
  return cluster.spawn({
    onHit: (hit) => {
      if (hit === point && ++count === nth) action();
    },
  });
}

function progress({ events }: MemoryProcess): readonly string[] {
  return events.flatMap((event) =>
    event.type !== "repair" ? [] : ["purpose" in event ? `${event.what} ${event.purpose}` : event.what],
  );
}

function suspension(cluster: MemoryRepair): readonly unknown[] {
  const { annotations = {} } = cluster.get(configuration)!["metadata"] as { annotations?: Json };
  return [cluster.value(configuration, policyPointer), annotations[suspensionAnnotation]];
}

function filesWith(cluster: MemoryRepair, text: string): readonly string[] {
  return [...cluster.world.state].flatMap(([name, bytes]) =>
    Buffer.from(bytes).includes(text) ? [name.replace(/^runs\/[^/]+\//, "")] : [],
  );
}

describe("a repair", () => {
  it("also refreshes the volumes of a retiring pod, which it does not probe", async () => {
    const cluster = new MemoryRepair();
    const { ports } = cluster.spawn();
    const retiring = { namespace: "default", name: "retiring" };
    const refreshed: unknown[] = [];
    const api = {
      ...ports.api!,
      listBackendPods: async () => [retiring],
      refreshVolumes: async (pods: readonly unknown[]) => void refreshed.push(...pods),
    };
    await runPlan({ ...ports, api }, cluster.plan());
    expect(refreshed).toEqual([retiring]);
  });

  it("replaces a CA without its key, while the caBundle trusts every pod", async () => {
    const cluster = new MemoryRepair();
    const process = cluster.spawn();
    const { outcome, changed } = await repair(cluster, process);
    expect(outcome).toBe("succeeded");
    expect(progress(process)).toEqual([
      "issued",
      "edited add-ca",
      "edited write-secret",
      "awaiting-reload",
      "restarting",
      "restarted",
      "edited remove-ca",
      "verified",
    ]);
    expect(changed).toHaveLength(2);
    expect(cluster.outages).toBe(0);
    expect(cluster.bundle().map((ca) => isSignedBy(cluster.leaf.certificate, ca))).toEqual([false]);
    expect(cluster.value(secret, "/data/ca.crt")).toBe(cluster.value(configuration, bundlePointer));
  });

  it.each(["sec1", "pkcs8"] as const)(
    "signs with an existing CA, and keeps the key format %s",
    async (keyFormat) => {
      const cluster = new MemoryRepair({ hasCaKey: true, keyFormat, caDays: 400 });
      expect((await repair(cluster)).outcome).toBe("succeeded");
      const key = readPrivateKey(readSecretKey(cluster.get(secret), "tls.key"));
      expect(key.format).toBe(keyFormat);
      expect([keyMatches(cluster.storedLeaf(), key), keyMatches(cluster.leaf.certificate, key)]).toEqual([
        true,
        false,
      ]);
      expect(isSignedBy(cluster.storedLeaf(), cluster.ca.certificate)).toBe(true);
    },
  );

  it("renews an expired CA with its key", async () => {
    const cluster = new MemoryRepair({ hasCaKey: true, caDays: -1, leafDays: -1 });
    expect((await repair(cluster)).outcome).toBe("succeeded");
    expect(cluster.bundle().map(({ spkiDer }) => Buffer.from(spkiDer))).toEqual([
      Buffer.from(cluster.ca.certificate.spkiDer),
    ]);
    expect(cluster.isTrusted()).toBe(true);
  });

  it("keeps the old key only in a backup that restores the Secret, and the new key nowhere", async () => {
    const cluster = new MemoryRepair();
    const [before, oldKey] = [cluster.get(secret)!["data"], cluster.value(secret, "/data/tls.key")!];
    let whileRestarting: readonly string[] = ["not reached"];
    await repair(
      cluster,
      spawnWith(
        cluster,
        "workload.before-restart",
        1,
        () => (whileRestarting = filesWith(cluster, "PRIVATE KEY")),
      ),
    );
    const backup = "before/local/cluster-api/secrets/shop/policy-tls/003-write-secret.json";
    expect([whileRestarting, filesWith(cluster, cluster.value(secret, "/data/tls.key")!)]).toEqual([[], []]);
    expect(filesWith(cluster, oldKey)).toEqual([backup]);
    const [, bytes] = [...cluster.world.state].find(([name]) => name.endsWith(backup))!;
    cluster.patch(secret, JSON.parse(Buffer.from(bytes).toString()) as Json[]);
    expect(cluster.get(secret)!["data"]).toEqual(before);
  });

  it("removes the new key when an unfinished run is closed", async () => {
    const cluster = new MemoryRepair();
    const process: MemoryProcess = spawnWith(cluster, "object.before-write", 1, () =>
      cluster.world.kill(process),
    );
    const { run } = await repair(cluster, process).catch(() => ({
      run: [...cluster.world.state.keys()].find((name) => name.startsWith("runs/"))!.split("/")[1]!,
    }));
    expect(filesWith(cluster, "PRIVATE KEY")).toEqual(["issued/local/1/tls.key"]);
    await closeRun(cluster.spawn().ports, run, { nodes: [] });
    expect(filesWith(cluster, "PRIVATE KEY")).toEqual([]);
  });

  it("restarts no pod that loads the Secret itself", async () => {
    const cluster = Object.assign(new MemoryRepair(), { reloadsItself: true });
    const process = cluster.spawn();
    await repair(cluster, process);
    expect([cluster.restarts, cluster.outages]).toEqual([0, 0]);
    expect(progress(process)).toContain("reloaded");
  });

  it("restarts pods that cannot be probed, and relies on the request", async () => {
    const cluster = Object.assign(new MemoryRepair(), { canProbe: false, reloadsItself: true });
    const process = cluster.spawn();
    expect((await repair(cluster, process)).outcome).toBe("succeeded");
    expect(cluster.restarts).toBe(1);
    expect(process.events).toContainEqual(
      expect.objectContaining({ what: "verified", pods: 0, called: [expect.anything()] }),
    );
  });

  it("stays open if nothing can be verified, until something can", async () => {
    const cluster = Object.assign(new MemoryRepair(), { canProbe: false, canCall: false });
    const { outcome, error } = await repair(cluster);
    expect([outcome, error?.message]).toEqual([
      "interrupted",
      expect.stringContaining("nothing could be verified"),
    ]);
    cluster.canProbe = true;
    expect((await resume(cluster)).outcome).toBe("succeeded");
  });

  it.each([
    ["a pod", { canCall: false }, "rejects pod a+: its certificate is not trusted"],
    ["a request", { canProbe: false }, "a test request to policy.example.com failed: x509"],
  ])("fails if %s shows that the live caBundle is wrong", async (_, abilities, reason) => {
    const cluster = Object.assign(new MemoryRepair(), abilities);
    const process = cluster.spawn();
    const { outcome, error, rollbackError } = await runPlan(process.ports, cluster.plan(), {
      onEvent: (event) =>
        "purpose" in event && event.purpose === "remove-ca" && cluster.patch(configuration, otherBundle),
    });
    expect([outcome, rollbackError?.code]).toEqual(["interrupted", "rollback-refused"]);
    expect(error?.message).toContain(reason);
  });
});

describe("the preconditions of a repair", () => {
  it.each([
    [
      "a guarded field has changed",
      (cluster: MemoryRepair) => cluster.patch(configuration, otherBundle),
      "plan-stale",
    ],
    [
      "the Secret was recreated",
      (cluster: MemoryRepair) => cluster.patch(secret, [{ op: "add", path: "/metadata/uid", value: "new" }]),
      "plan-stale",
    ],
    [
      "a permission is missing",
      (cluster: MemoryRepair) => (cluster.forbiddenResource = "deployments"),
      "api-refused",
    ],
  ])("start no run if %s", async (_, change, code) => {
    const cluster = new MemoryRepair();
    const plan = cluster.plan();
    change(cluster);
    expect((await errorOf(runPlan(cluster.spawn().ports, plan))).code).toBe(code);
    expect([...cluster.world.state.keys()].filter((name) => name.startsWith("runs/"))).toEqual([]);
  });

  it("are checked again before the first write", async () => {
    const cluster = new MemoryRepair();
    const process = spawnWith(cluster, "repair.after-issue", 1, () =>
      cluster.patch(configuration, otherBundle),
    );
    const { outcome, error } = await repair(cluster, process);
    expect([outcome, error?.code, filesWith(cluster, "PRIVATE KEY")]).toEqual([
      "abandoned",
      "plan-stale",
      [],
    ]);
  });

  it("report a plan that was already applied", async () => {
    const cluster = new MemoryRepair();
    const plan = cluster.plan();
    await runPlan(cluster.spawn().ports, plan);
    expect((await errorOf(runPlan(cluster.spawn().ports, plan))).code).toBe("plan-done");
  });
});

describe("another client", () => {
  it("may change other fields during a write", async () => {
    const cluster = new MemoryRepair();
    const process = spawnWith(cluster, "object.before-write", 2, () =>
      cluster.patch(secret, [{ op: "add", path: "/data/other", value: "eA==" }]),
    );
    expect((await repair(cluster, process)).outcome).toBe("succeeded");
    expect(cluster.value(secret, "/data/other")).toBe("eA==");
  });

  it.each([
    ["changes the caBundle", otherBundle],
    [
      "puts another webhook in its position",
      [{ op: "add", path: "/webhooks/0/name", value: "other.example.com" }],
    ],
  ])("stops the run if it %s between two edits, and is not overwritten", async (_, patch) => {
    const cluster = new MemoryRepair();
    let theirs: unknown;
    const process = spawnWith(cluster, "repair.after-restart", 1, () => {
      cluster.patch(configuration, patch);
      theirs = cluster.get(configuration);
    });
    const { outcome, error, rollbackError } = await repair(cluster, process);
    expect([outcome, rollbackError?.code]).toEqual(["interrupted", "rollback-refused"]);
    expect(error?.message).toContain("another client changed");
    expect(cluster.get(configuration)).toEqual(theirs);
  });

  it("makes a rollback refuse before it changes anything", async () => {
    const cluster = new MemoryRepair();
    await repair(cluster);
    cluster.patch(secret, [{ op: "add", path: "/data/tls.key", value: "eA==" }]);
    const before = cluster.snapshot();
    const { code, params } = await errorOf(rollBack(cluster));
    expect([code, params]).toMatchObject([
      "rollback-refused",
      { changed: ["api:cluster:/secrets/shop/policy-tls"] },
    ]);
    expect(cluster.snapshot()).toEqual(before);
  });
});

describe("the rollback of a repair", () => {
  it("reloads the pods after the Secret and before the old caBundle", async () => {
    const cluster = new MemoryRepair();
    const before = cluster.snapshot();
    await repair(cluster);
    const process = cluster.spawn();
    expect((await rollBack(cluster, false, process)).outcome).toBe("rolled-back");
    expect(progress(process)).toEqual([
      "restored remove-ca",
      "restored write-secret",
      "awaiting-reload",
      "restarting",
      "restarted",
      "restored add-ca",
    ]);
    expect([cluster.snapshot(), cluster.outages]).toEqual([before, 0]);
  });

  it("follows a failed restart automatically", async () => {
    const cluster = Object.assign(new MemoryRepair(), { restartFailures: ["0 of 2 pods are Ready"] });
    const before = cluster.snapshot();
    expect((await repair(cluster)).outcome).toBe("rolled-back");
    expect([cluster.snapshot(), cluster.outages]).toEqual([before, 0]);
  });

  it("keeps the new CA while pods still serve its certificate", async () => {
    const cluster = new MemoryRepair();
    await repair(cluster);
    cluster.restartFailures = [foreignText("0 of 2 pods are Ready")];
    expect((await rollBack(cluster)).outcome).toBe("interrupted");
    expect((await resume(cluster)).outcome).toBe("rolled-back");
    expect(cluster.outages).toBe(0);
  });

  it("restores an expired certificate only after confirmation, even if the pods do not start with it", async () => {
    const cluster = new MemoryRepair({ leafDays: -1 });
    await repair(cluster);
    const { code, params } = await errorOf(rollBack(cluster));
    expect([code, params]).toMatchObject(["rollback-expired", { names: ["secrets/shop/policy-tls"] }]);
    cluster.restartFailures = [foreignText("0 of 2 pods are Ready")];
    const process = cluster.spawn();
    expect((await rollBack(cluster, true, process)).outcome).toBe("rolled-back");
    expect(process.events).toContainEqual(expect.objectContaining({ staysDown: "deployment/shop/policy" }));
  });
});

describe("a suspended webhook", () => {
  it("is marked with the run for as long as it fails open", async () => {
    const cluster = new MemoryRepair(blocksItself);
    let during: readonly unknown[] = [];
    const { run, outcome } = await repair(
      cluster,
      spawnWith(cluster, "workload.before-restart", 1, () => (during = suspension(cluster))),
    );
    expect(outcome).toBe("succeeded");
    expect(during).toEqual(["Ignore", JSON.stringify({ run, webhooks: ["policy.example.com"] })]);
    expect(suspension(cluster)).toEqual(["Fail", undefined]);
  });

  it("fails closed again when the run fails, and is suspended again by resume", async () => {
    const cluster = Object.assign(new MemoryRepair({ leafDays: -1, resource: "pods" }), {
      restartFailures: ["quota"],
    });
    expect((await repair(cluster)).outcome).toBe("interrupted");
    expect(suspension(cluster)).toEqual(["Fail", undefined]);
    expect((await resume(cluster)).outcome).toBe("succeeded");
    expect(suspension(cluster)).toEqual(["Fail", undefined]);
  });

  it("is given time to take effect before the Secret is written, and before it is restored", async () => {
    const cluster = new MemoryRepair(blocksItself);
    const waits: number[] = [];
    let editedAt = 0;
    const onEvent = (event: RunEvent): void => {
      if (!("purpose" in event)) return;
      if (event.purpose === "write-secret") waits.push(cluster.world.now - editedAt);
      editedAt = cluster.world.now;
    };
    await runPlan(cluster.spawn().ports, cluster.plan(), { onEvent });
    await rollbackRun(cluster.spawn().ports, "last", { acceptExpired: true, onEvent });
    expect(waits.map((ms) => ms >= 2000)).toEqual([true, true]);
  });

  it("fails closed again after a signal", async () => {
    const cluster = new MemoryRepair(blocksItself);
    const controller = new AbortController();
    const { ports } = spawnWith(cluster, "object.after-write", 1, () => controller.abort("SIGINT"));
    const { outcome, error } = await runPlan(ports, cluster.plan(), { signal: controller.signal });
    expect([outcome, error?.code, suspension(cluster)]).toEqual([
      "interrupted",
      "interrupted",
      ["Fail", undefined],
    ]);
  });

  it("fails closed again if the journal cannot be written", async () => {
    const cluster = new MemoryRepair(blocksItself);
    const process = spawnWith(cluster, "repair.after-policy", 1, () => {
      cluster.world.fail = (_, name) => {
        if (name.endsWith("journal.jsonl")) throw new Error("ENOSPC");
      };
    });
    expect((await repair(cluster, process)).outcome).toBe("interrupted");
    expect(suspension(cluster)).toEqual(["Fail", undefined]);
  });
});

describe("a policy that an operator has set to Ignore", () => {
  it.each([
    ["succeeds", ["quota"], "succeeded"],
    ["fails again", ["quota", "quota"], "interrupted"],
  ])("is kept by a resume that %s", async (_, restartFailures, outcome) => {
    const cluster = Object.assign(new MemoryRepair({ leafDays: -1, resource: "pods" }), { restartFailures });
    await repair(cluster);
    cluster.patch(configuration, [{ op: "add", path: policyPointer, value: "Ignore" }]);
    expect([(await resume(cluster)).outcome, suspension(cluster)]).toEqual([outcome, ["Ignore", undefined]]);
  });

  it("is not confused with a suspension whose annotation was removed", async () => {
    const cluster = new MemoryRepair(blocksItself);
    const strip = () =>
      cluster.patch(configuration, [{ op: "add", path: "/metadata/annotations", value: {} }]);
    await repair(cluster, spawnWith(cluster, "repair.after-policy", 1, strip));
    expect(suspension(cluster)).toEqual(["Fail", undefined]);
  });
});

describe("a working backend", () => {
  it("is not rolled back to a Secret that its caBundle rejects", async () => {
    const cluster = Object.assign(new MemoryRepair({ isLatent: true }), { restartFailures: ["quota"] });
    expect([(await repair(cluster)).outcome, cluster.outages]).toEqual(["interrupted", 0]);
    expect([(await resume(cluster)).outcome, cluster.outages]).toEqual(["succeeded", 0]);
  });

  it.each([
    ["the Secret before the reload", secret, "data", "edited write-secret", false],
    ["the Secret before the old CA is removed", secret, "data", "restarted", false],
    ["the Secret before the verification", secret, "data", "restarted", true],
    ["the caBundle before the Secret is written", configuration, "webhooks", "edited add-ca", false],
    ["the caBundle before the reload", configuration, "webhooks", "edited write-secret", false],
  ])("is rolled back if an installer reverts %s", async (_, ref, field, after, hasCaKey) => {
    const cluster = new MemoryRepair({ hasCaKey });
    const [before, value] = [cluster.snapshot(), cluster.get(ref)![field]];
    const { outcome, error } = await runPlan(cluster.spawn().ports, cluster.plan(), {
      onEvent: (event) => {
        if (
          event.type === "repair" &&
          after === ("purpose" in event ? `${event.what} ${event.purpose}` : event.what)
        )
          cluster.patch(ref, [{ op: "add", path: `/${field}`, value }]);
      },
    });
    expect([outcome, error?.message]).toEqual([
      "rolled-back",
      expect.stringContaining("another client changed"),
    ]);
    expect([cluster.snapshot(), cluster.outages]).toEqual([before, 0]);
  });

  it.each([
    ["another pod completes one", ["a", "b"], ["a+"], "pod a+ is Ready, but does not complete"],
    ["a pod completed one before the run", [], ["a+", "b+"], "pod a+ is Ready, but does not complete"],
    ["nothing else verifies it", ["a", "b"], ["a+", "b+"], "pod a+ cannot be probed (reset)"],
  ])("fails with a failed handshake if %s", async (_, before, after, reason) => {
    const cluster = Object.assign(new MemoryRepair(), { silentPods: [...before, ...after], canCall: false });
    expect((await repair(cluster)).error?.message).toContain(reason);
  });
});

describe("a crashed repair", () => {
  /** Kills a repair while its webhook is suspended. */
  async function crash(): Promise<{ readonly cluster: MemoryRepair; readonly run: string }> {
    const cluster = new MemoryRepair(blocksItself);
    const process: MemoryProcess = spawnWith(cluster, "workload.before-restart", 1, () =>
      cluster.world.kill(process),
    );
    await repair(cluster, process).catch(() => null);
    const [policy, mark] = suspension(cluster);
    expect(policy).toBe("Ignore");
    return { cluster, run: (JSON.parse(String(mark)) as { run: string }).run };
  }

  it("releases its webhook and pods when it is closed", async () => {
    const { cluster, run } = await crash();
    await closeRun(cluster.spawn().ports, run, { nodes: [] });
    expect([suspension(cluster), cluster.reinstatements]).toEqual([["Fail", undefined], 1]);
  });

  it("releases its webhook when its rollback is refused", async () => {
    const { cluster } = await crash();
    cluster.patch(configuration, otherBundle);
    const { code } = await errorOf(rollBack(cluster, true));
    expect([code, suspension(cluster)]).toEqual(["rollback-refused", ["Fail", undefined]]);
  });

  it("releases its webhook and pods when it is resumed outside its window", async () => {
    const { cluster, run } = await crash();
    const { code } = await errorOf(resumeRun(cluster.spawn().ports, run, { window: { fromAt: 0, toAt: 1 } }));
    expect([code, suspension(cluster), cluster.reinstatements]).toEqual([
      "outside-window",
      ["Fail", undefined],
      1,
    ]);
  });

  it("is neither resumed nor rolled back in another cluster", async () => {
    const { cluster } = await crash();
    for (const ref of [secret, configuration])
      cluster.patch(ref, [{ op: "add", path: "/metadata/uid", value: "other" }]);
    const journals = () =>
      [...cluster.world.state]
        .filter(([name]) => name.endsWith("journal.jsonl"))
        .map(([, bytes]) => bytes.length);
    const before = [cluster.snapshot(), journals()];
    expect((await errorOf(resume(cluster))).code).toBe("repair-other-cluster");
    expect((await errorOf(rollBack(cluster, true))).code).toBe("repair-other-cluster");
    expect([cluster.snapshot(), journals()]).toEqual(before);
  });
});

describe("the approval of CSRs", () => {
  const kubeletCsrs = [{ kind: "kubelet-csrs" }] as const;
  const conditions = (cluster: MemoryRepair, refs: readonly (typeof secret)[]) =>
    refs.map((ref) => cluster.value(ref, "/status/conditions/0/type"));

  it("skips a CSR that no longer passes the review, and approves the others", async () => {
    const cluster = new MemoryRepair();
    const refs = ["w1", "w2"].map((node) => cluster.requestCertificate(node));
    const plan = cluster.plan(kubeletCsrs);
    cluster.nodes[0]!.addresses = [];
    const { outcome, error } = await runPlan(cluster.spawn().ports, plan);
    expect([outcome, error?.message]).toEqual([
      "interrupted",
      expect.stringContaining("csr-w1 was not approved"),
    ]);
    expect((await resume(cluster)).outcome).toBe("succeeded");
    expect(conditions(cluster, refs)).toEqual([null, "Approved"]);
  });

  it.each<[string, string, (cluster: MemoryRepair, ref: typeof secret) => unknown]>([
    ["fails the review", "csr-w2 was not approved", (cluster) => (cluster.nodes[1]!.addresses = [])],
    [
      "is denied",
      "denied",
      (cluster, ref) =>
        cluster.patch(ref, [
          { op: "add", path: "/status", value: { conditions: [{ type: "Denied", status: "True" }] } },
        ]),
    ],
    ["is not signed", "has not signed it", (cluster) => (cluster.signs = false)],
  ])("closes an unattended run and reports a CSR that %s", async (_, message, spoil) => {
    const cluster = new MemoryRepair();
    const refs = ["w1", "w2"].map((node) => cluster.requestCertificate(node));
    const planned = cluster.plan(kubeletCsrs);
    const plan: Plan = { ...planned, repair: { ...planned.repair!, isUnattended: true } };
    const process = spawnWith(cluster, "run.after-all-staged", 1, () => spoil(cluster, refs[1]!));
    const { outcome, error } = await runPlan(process.ports, { ...plan, digest: digestOfPlan(plan) });
    expect([outcome, error?.message]).toEqual(["rolled-back", expect.stringContaining(message)]);
    expect(conditions(cluster, refs)[0]).toBe("Approved");
    cluster.signs = true;
    cluster.requestCertificate("w3");
    expect((await runPlan(cluster.spawn().ports, cluster.plan(kubeletCsrs))).outcome).toBe("succeeded");
  });

  it("does not approve another CSR of the same name", async () => {
    const cluster = new MemoryRepair();
    const ref = cluster.requestCertificate("w1");
    const process = spawnWith(cluster, "run.after-all-staged", 1, () =>
      cluster.patch(ref, [{ op: "add", path: "/metadata/uid", value: "new" }]),
    );
    expect((await runPlan(process.ports, cluster.plan(kubeletCsrs))).outcome).toBe("abandoned");
    expect(conditions(cluster, [ref])).toEqual([null]);
  });

  it("fails if no certificate is issued, and is reported as kept by a rollback", async () => {
    const cluster = Object.assign(new MemoryRepair(), { signs: false });
    const ref = cluster.requestCertificate("w1");
    const { outcome, error } = await runPlan(cluster.spawn().ports, cluster.plan(kubeletCsrs));
    expect([outcome, error?.message]).toEqual(["interrupted", expect.stringContaining("has not signed it")]);
    const process = cluster.spawn();
    await rollBack(cluster, false, process);
    expect([progress(process), conditions(cluster, [ref])]).toEqual([["approval-kept"], ["Approved"]]);
  });
});

describe("a repair plan", () => {
  const original = new MemoryRepair(blocksItself).plan();
  const parse = (plan: Plan): Plan => parsePlan("plan.json", Buffer.from(JSON.stringify(encodePlan(plan))));
  const signed = (plan: Plan): Plan => ({ ...plan, digest: digestOfPlan(plan) });
  const withSteps = (steps: readonly unknown[]): Plan =>
    signed({
      ...original,
      phases: [{ id: "repair", nodes: [{ node: "local", steps: steps as RepairStep[] }] }],
    });
  const steps = listRepairSteps(original);
  const without = (prefix: string): Plan => withSteps(steps.filter(({ id }) => !id.startsWith(prefix)));
  const withEdit = (purpose: string, change: Json): Plan =>
    withSteps(
      steps.map((step) =>
        step.kind === "edit-object" && step.purpose === purpose
          ? { ...step, edits: [{ ...step.edits[0], ...change }] }
          : step,
      ),
    );
  const { repair: _, ...bare } = original;

  it("is parsed as it was saved", () => {
    expect(parse(original)).toEqual(original);
  });

  it.each([
    ["other guards", { ...original, repair: { ...original.repair!, guards: [] } }, "the digest is not"],
    ["no guards", signed({ ...original, repair: { ...original.repair!, guards: [] } }), "there is no guard"],
    ["steps but no repair", signed(bare), "repair is missing"],
    ["a step for a file", withSteps([{ kind: "swap", id: "x", object: "file:m1:/x" }]), "steps.0.kind"],
    [
      "a name that leaves its directory",
      withSteps(
        steps.map((step) =>
          "object" in step ? { ...step, object: { ...step.object, name: "../x" } } : step,
        ),
      ),
      "object.name",
    ],
    [
      "a key in a caBundle",
      withEdit("add-ca", { value: [{ step: steps[0]!.id, output: "key" }] }),
      "may not write",
    ],
    [
      "an edit of another field",
      withEdit("add-ca", { pointer: "/webhooks/0/clientConfig/url" }),
      "may not write",
    ],
    ["a suspension without an end", without("unsuspend/"), "unsuspend is missing"],
    ["a certificate that no step issues", without("issue/"), "nothing is issued"],
  ])("is rejected with %s", (_name, plan, reason) => {
    expect(() => parse(plan)).toThrow(reason);
    expect(() => checkPlan(plan)).toThrow(reason);
  });
});
