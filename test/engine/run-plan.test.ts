// Running plans on a node in memory: what is written, what is refused, what a failure leaves.
import { describe, expect, it } from "vitest";
import type { Address } from "../../src/core/model/address.ts";
import { AppError, isAppError } from "../../src/core/model/errors.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { parseCertificate } from "../../src/core/pki/certificate.ts";
import { subjectAltNames } from "../../src/core/pki/extensions.ts";
import { encodePrivateKey, type KeySpec, type PrivateKey } from "../../src/core/pki/keys.ts";
import { encodePem, parsePem } from "../../src/core/pki/pem.ts";
import { digestOfPlan } from "../../src/core/plan/common/digest.ts";
import { issueSteps } from "../../src/core/plan/common/steps.ts";
import { listRuns, readRunDetails, unfinishedRun } from "../../src/engine/journal/runs.ts";
import { readLock } from "../../src/engine/lock/lock.ts";
import type { Observation, ReadOptions } from "../../src/engine/ports/store.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { errorOf } from "../support/errors.ts";
import { MemoryWorld, startOfTime } from "../support/memory-world.ts";
import { certificateAt, leaks, mismatches } from "../support/tiny-checks.ts";
import {
  address,
  installTinyCluster,
  newAuthority,
  newKey,
  paths,
  planFor,
  sealed,
} from "../support/tiny-cluster.ts";

function setUp(): {
  readonly world: MemoryWorld;
  readonly plan: Plan;
  readonly before: Record<string, string>;
} {
  const world = new MemoryWorld();
  installTinyCluster(world);
  return { world, plan: planFor(world), before: world.tree() };
}

function failOnce(world: MemoryWorld, operation: string, match: (name: string) => boolean): void {
  world.fail = (found, name) => {
    if (found !== operation || !match(name)) return;
    world.fail = () => {};
    throw new AppError("store-write-failed", { address: name, operation, cause: foreignText("ENOSPC") });
  };
}

describe("running a plan", () => {
  it("aborts before the first live write when its window has closed", async () => {
    const { world, plan, before } = setUp();
    const { ports } = world.spawn();
    const window = { fromAt: startOfTime - 1, toAt: startOfTime - 1 };
    const result = await runPlan(ports, plan, { window });
    expect(result).toMatchObject({ outcome: "abandoned", changed: [], error: { code: "outside-window" } });
    expect(result.error?.params).toMatchObject(window);
    const after = world.tree();
    expect(Object.fromEntries(Object.keys(before).map((path) => [path, after[path]]))).toEqual(before);
  });

  it.each([-7_200_000, 730 * 86_400_000])(
    "aborts before the first live write when the clock has jumped by %i ms",
    async (byMs) => {
      const { world, plan, before } = setUp();
      const { ports } = world.spawn({
        onHit: (point) => {
          if (point !== "file.after-sync" || world.steppedMs !== 0) return;
          world.now += byMs;
          world.steppedMs += byMs;
        },
      });
      const result = await runPlan(ports, plan);
      expect(result).toMatchObject({
        outcome: "abandoned",
        error: { code: "clock-stepped", params: { byMs } },
      });
      const after = world.tree();
      expect(Object.fromEntries(Object.keys(before).map((path) => [path, after[path]]))).toEqual(before);
    },
  );

  it("does not treat an hour that passed on both clocks as a clock jump", async () => {
    const { world, plan } = setUp();
    const { ports } = world.spawn({
      onHit: (point) => {
        if (point === "file.after-sync") world.now += 600_000;
      },
    });
    expect(await runPlan(ports, plan)).toMatchObject({ outcome: "succeeded" });
  });

  it("starts generating each key once, before it checks the plan's inputs", async () => {
    const { world, plan } = setUp();
    const { ports } = world.spawn();
    const order: string[] = [];
    const watched = {
      ...ports,
      keys: {
        generate(spec: KeySpec): Promise<PrivateKey> {
          order.push("key");
          return ports.keys.generate(spec);
        },
      },
      store: {
        ...ports.store,
        read(at: Address, options?: ReadOptions): Promise<Observation> {
          order.push("read");
          return ports.store.read(at, options);
        },
      },
    };
    await runPlan(watched, plan);
    const fresh = issueSteps(plan).filter(({ key }) => key.mode === "generate");
    expect(order.filter((what) => what === "key")).toHaveLength(fresh.length);
    expect(order.lastIndexOf("key")).toBeLessThan(order.indexOf("read"));
  });

  it("reports the first certificate while the other keys are still being generated", async () => {
    const { world, plan } = setUp();
    const { ports, events } = world.spawn();
    let count = 0;
    const generate = async (spec: KeySpec): Promise<PrivateKey> => {
      if (++count > 1)
        await expect
          .poll(() => events)
          .toContainEqual(expect.objectContaining({ type: "step-done", phase: "issue" }));
      return ports.keys.generate(spec);
    };
    expect(await runPlan({ ...ports, keys: { generate } }, plan)).toMatchObject({ outcome: "succeeded" });
    expect(count).toBeGreaterThan(1);
  });

  it("renews every certificate and copy, and touches nothing else", async () => {
    const { world, plan, before } = setUp();
    const { ports, events } = world.spawn();
    const result = await runPlan(ports, plan, { ticket: "CHG-1", reason: "expired" });
    expect(result).toMatchObject({ outcome: "succeeded", error: null, rolledBack: false, leftAlone: [] });
    expect(result.issued.map(({ slot }) => slot)).toEqual([
      "m1/apiserver",
      "m1/etcd-server",
      "m1/kubelet-client",
      "m1/admin.conf",
      "m1/node",
    ]);
    const after = world.tree();
    const changed = Object.keys(after).filter((path) => after[path] !== before[path]);
    const written = plan.guards.filter(({ use }) => use === "written").map((guard) => guard.address);
    expect(changed.map(address).toSorted()).toEqual(written.toSorted());
    expect([...result.changed].toSorted()).toEqual(written.toSorted());
    expect(mismatches(world)).toEqual([]);
    expect([...world.temporaries.keys()]).toEqual([]);
    expect(events.at(-1)).toEqual({ type: "run-ended", run: result.run, outcome: "succeeded" });
    expect(await readLock(ports.state)).toMatchObject({ token: 1, state: "free", what: "renew" });
    expect(await unfinishedRun(ports.state)).toBeNull();
  });

  it("uses whole seconds, five minutes of backdating and a positive 16-byte serial", async () => {
    const { world, plan } = setUp();
    world.now = startOfTime + 123;
    const { issued } = await runPlan(world.spawn().ports, plan);
    for (const each of issued) {
      expect(each.notBefore).toBe(startOfTime - 300_000);
      expect(each.notAfter).toBe(startOfTime + 365 * 86_400_000);
      expect(each.serialHex).toMatch(/^[0-9a-f]{30,32}$/);
    }
    expect(new Set(issued.map(({ serialHex }) => serialHex)).size).toBe(5);
    expect(subjectAltNames(certificateAt(world, paths.apiserver)).map(({ value }) => value)).toEqual([
      "kube-apiserver",
      "10.0.0.1",
      "lb.example",
    ]);
  });

  it("preserves the text around PEM blocks, the owner, the label and the symlink", async () => {
    const { world, plan } = setUp();
    const file = (path: string): string => Buffer.from(world.files.get(path)!.bytes).toString();
    const old = { ...world.files.get(paths.etcdServer)! };
    const authority = parsePem(world.files.get(paths.apiserver)!.bytes).blocks[1]!.der;
    await runPlan(world.spawn().ports, plan);
    expect(file(paths.apiserver).startsWith("Certificate: text above\n-----BEGIN CERTIFICATE-----\n")).toBe(
      true,
    );
    expect(
      file(paths.apiserver).endsWith(
        `${Buffer.from(encodePem("CERTIFICATE", authority)).toString()}# tail\n`,
      ),
    ).toBe(true);
    expect(
      file(paths.apiserverKey).startsWith(
        "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n-----BEGIN EC PRIVATE KEY-----\n",
      ),
    ).toBe(true);
    expect(file(paths.admin)).toContain("# kept by hand\n");
    expect(world.files.get(paths.etcdServer)).toMatchObject({
      uid: old.uid,
      gid: old.gid,
      xattrs: old.xattrs,
      mtimeMs: startOfTime,
    });
    expect(world.files.get(paths.etcdServerKey)!.mode).toBe(0o600);
    expect(world.files.get(paths.node)!.link).toBe("/var/lib/kubelet/pki/kubelet-client-2025.pem");
  });

  it("writes no key material to the plan, the journal or the lock", async () => {
    const { world, plan } = setUp();
    await runPlan(world.spawn().ports, plan);
    expect(world.generated).toHaveLength(4);
    expect(leaks(world)).toEqual([]);
    world.state.set("probe", encodePrivateKey(world.generated[0]!.keyObject, "sec1"));
    expect(leaks(world)).toEqual(["probe"]);
  });

  it("journals both intents of a key pair together, and the effects after both", async () => {
    const { world, plan } = setUp();
    const { ports } = world.spawn();
    const { run } = await runPlan(ports, plan);
    const { entries, view } = await readRunDetails(ports.state, run);
    const from = entries.findIndex(({ body }) => body.type === "all-staged");
    expect(
      entries.slice(from, from + 5).map(({ body }) => [body.type, "step" in body ? body.step : ""]),
    ).toEqual([
      ["all-staged", ""],
      ["intent", `swap ${address(paths.apiserverKey)}`],
      ["intent", `swap ${address(paths.apiserver)}`],
      ["effect", `swap ${address(paths.apiserverKey)}`],
      ["effect", `swap ${address(paths.apiserver)}`],
    ]);
    expect(view.state).toBe("succeeded");
    expect(entries.filter(({ body }) => body.type === "proof")).toHaveLength(5);
  });
});

describe("a stale or invalid plan", () => {
  const changes = [
    ["bytes", (world: MemoryWorld) => ({ ...world.files.get(paths.admin)!, bytes: Uint8Array.of(1) })],
    ["mode", (world: MemoryWorld) => ({ ...world.files.get(paths.admin)!, mode: 0o644 })],
    ["owner", (world: MemoryWorld) => ({ ...world.files.get(paths.admin)!, uid: 7 })],
    ["owner", (world: MemoryWorld) => ({ ...world.files.get(paths.admin)!, gid: 9 })],
    ["link", (world: MemoryWorld) => ({ ...world.files.get(paths.admin)!, link: "/elsewhere" })],
  ] as const;

  it.each(changes)("is stale when %s changed, and reports both values", async (what, change) => {
    const { world, plan } = setUp();
    world.put(paths.admin, change(world));
    const before = world.tree();
    const error = await errorOf(runPlan(world.spawn().ports, plan));
    if (!isAppError(error, "plan-stale")) throw error;
    const { differences } = error.params;
    expect(error.code).toBe("plan-stale");
    expect(differences.map((each) => [each.address, each.what])).toEqual([[address(paths.admin), what]]);
    expect(differences[0]!.planned).not.toBe(differences[0]!.found);
    expect(world.tree()).toEqual(before);
    expect([...world.state.keys()].filter((name) => name.startsWith("runs/"))).toEqual([]);
  });

  it("is stale when objects have disappeared, and lists all of them", async () => {
    const { world, plan } = setUp();
    world.files.delete(paths.admin);
    world.files.delete(paths.ca);
    const error = await errorOf(runPlan(world.spawn().ports, plan));
    expect(error.params).toEqual({
      differences: [paths.ca, paths.admin].map((path) => ({
        address: address(path),
        what: "presence",
        planned: "present",
        found: "absent",
      })),
    });
  });

  it("is accepted from another version of the tool with a different profile text", async () => {
    const { world, plan } = setUp();
    const profile = { ...plan.profile, digest: "sha256:1" };
    const older = { ...plan, toolVersion: "0.0.9", profile };
    expect(older.digest).toBe(digestOfPlan(older));
    expect(await runPlan(world.spawn().ports, older)).toMatchObject({ outcome: "succeeded" });
  });

  it("is detected when the stored plan was modified after the run", async () => {
    const { world, plan } = setUp();
    const { ports } = world.spawn();
    const { run } = await runPlan(ports, plan);
    const { profile: _, ...bare } = plan;
    for (const changed of [{ ...plan, root: "/other" }, bare, null]) {
      await ports.state.remove(`runs/${run}/plan.json`);
      await ports.state.create(`runs/${run}/plan.json`, Buffer.from(JSON.stringify(changed)));
      const error = await errorOf(readRunDetails(ports.state, run));
      expect(error.params).toMatchObject({ reason: "it is not the plan that the journal names" });
    }
  });

  it("is invalid with a step that only a later version supports", async () => {
    const { world, plan } = setUp();
    const text = JSON.stringify(plan.phases).replace('"kind":"swap"', '"kind":"float"');
    const later = sealed({ ...plan, phases: JSON.parse(text) as Plan["phases"] });
    const error = await errorOf(runPlan(world.spawn().ports, later));
    expect(error.params).toMatchObject({ reason: "this version of the tool does not know such a step" });
  });

  it("is invalid when edited, or when a step depends on an unguarded object", async () => {
    const { world, plan, before } = setUp();
    const { ports } = world.spawn();
    const edited = await errorOf(runPlan(ports, { ...plan, root: "/other" }));
    expect(edited.params).toEqual({ path: "digest", reason: "the digest is not that of the content" });
    const guards = plan.guards.filter((guard) => guard.address !== address(paths.ca));
    const unguarded = await errorOf(runPlan(ports, sealed({ ...plan, guards })));
    expect(unguarded.params).toEqual({
      path: address(paths.ca),
      reason: "a step uses it but there is no guard",
    });
    const phases = plan.phases.filter(({ id }) => id !== "back-up");
    const unbacked = await errorOf(runPlan(ports, sealed({ ...plan, phases })));
    expect(unbacked.params).toEqual({
      path: address(paths.apiserverKey),
      reason: "it is swapped without a step back-up",
    });
    expect(world.tree()).toEqual(before);
    expect(world.state.size).toBe(0);
  });

  it("has a digest that is independent of the clock, the notices and key order", () => {
    const { plan } = setUp();
    const { phases, guards, ...rest } = plan;
    const shuffled: Plan = { guards, ...rest, phases };
    expect(
      sealed({ ...shuffled, createdAt: "later", notices: [{ code: "restart-needed", consumers: [] }] })
        .digest,
    ).toBe(plan.digest);
    expect(sealed({ ...plan, root: "/other" }).digest).not.toBe(plan.digest);
  });
});

describe("a failure before everything is staged", () => {
  const places = [
    ["keep", (name: string) => name.includes("admin.conf")],
    ["stage", (name: string) => name === paths.node],
    ["append", (name: string) => name.endsWith("journal.jsonl")],
  ] as const;

  it.each(places)("at %s changes nothing live, and the next run works", async (operation, match) => {
    const { world, plan, before } = setUp();
    const process = world.spawn({
      onHit: (point, count) => {
        if (point === "run.after-guards" || (operation === "append" && count > 60))
          failOnce(world, operation, match);
      },
    });
    const result = await runPlan(process.ports, plan).catch((error: unknown) => error);
    expect(world.tree()).toEqual(before);
    expect([...world.temporaries.keys()]).toEqual([]);
    if (!(result instanceof AppError))
      expect(result).toMatchObject({ outcome: "abandoned", error: { code: "store-write-failed" } });
    world.fail = () => {};
    expect(await runPlan(world.spawn().ports, plan)).toMatchObject({ outcome: "succeeded" });
  });

  it("leaves no run directory when the run cannot start", async () => {
    const { world, plan, before } = setUp();
    failOnce(world, "append", () => true);
    expect((await errorOf(runPlan(world.spawn().ports, plan))).code).toBe("store-write-failed");
    expect([...world.state.keys()].filter((name) => name.startsWith("runs/"))).toEqual([]);
    expect(world.tree()).toEqual(before);
  });

  it("leaves the run open while the journal is unwritable, and resumes once there is disk space", async () => {
    const { world, plan, before } = setUp();
    const process = world.spawn({
      onHit: (point) => {
        if (point !== "run.before-verify-staged") return;
        world.fail = (operation, name) => {
          if (operation === "append")
            throw new AppError("store-write-failed", {
              address: name,
              operation,
              cause: foreignText("ENOSPC"),
            });
        };
      },
    });
    const result = await runPlan(process.ports, plan);
    expect(result).toMatchObject({
      outcome: "interrupted",
      error: { code: "store-write-failed" },
      changed: [],
    });
    expect(world.tree()).toEqual(before);
    world.fail = () => {};
    expect((await errorOf(runPlan(world.spawn().ports, plan))).params).toEqual({ run: result.run });
    expect(await resumeRun(world.spawn().ports, undefined)).toMatchObject({
      outcome: "succeeded",
      run: result.run,
    });
    expect(mismatches(world)).toEqual([]);
  });

  it("abandons the run on an abort signal", async () => {
    const { world, plan, before } = setUp();
    const abort = new AbortController();
    const process = world.spawn({
      onHit: (point) => (point === "run.after-issue" ? abort.abort("SIGINT") : undefined),
    });
    const result = await runPlan(process.ports, plan, { signal: abort.signal });
    expect(result).toMatchObject({
      outcome: "abandoned",
      error: { code: "interrupted", params: { signal: "SIGINT" } },
    });
    expect(world.tree()).toEqual(before);
    expect(await unfinishedRun(process.ports.state)).toBeNull();
  });

  it("occurs when the CA key does not match the CA certificate", async () => {
    const { world, before: _ } = setUp();
    world.put(paths.caKey, {
      ...world.files.get(paths.caKey)!,
      bytes: encodePrivateKey(newKey().keyObject, "sec1"),
    });
    const before = world.tree();
    const result = await runPlan(world.spawn().ports, planFor(world));
    expect(result).toMatchObject({ outcome: "abandoned", error: { code: "issue-refused" } });
    expect(world.tree()).toEqual(before);
  });
});

describe("a failure in the swap", () => {
  it("restores the original files, including times and labels", async () => {
    const { world, plan, before } = setUp();
    failOnce(world, "commit", (name) => name === paths.copy);
    const { ports, events } = world.spawn();
    const result = await runPlan(ports, plan);
    expect(result).toMatchObject({
      outcome: "rolled-back",
      rolledBack: true,
      changed: [],
      leftAlone: [],
      error: { code: "store-write-failed" },
    });
    expect(world.tree()).toEqual(before);
    expect([...world.temporaries.keys()]).toEqual([]);
    expect(events.filter(({ type }) => type === "undone")).toHaveLength(6);
  });

  it.each([paths.admin, paths.apiserver])(
    "leaves %s alone when another process wrote it first, and rolls back the rest",
    async (path) => {
      const { world, plan, before } = setUp();
      const foreign = { ...world.files.get(path)!, bytes: Uint8Array.from(Buffer.from("kubeadm was here")) };
      const process = world.spawn({
        onHit: (point) => (point === "run.after-swap" ? world.put(path, foreign) : undefined),
      });
      const result = await runPlan(process.ports, plan);
      expect(result).toMatchObject({
        outcome: "rolled-back",
        leftAlone: [address(path)],
        error: { code: "store-conflict" },
      });
      const { [path]: found, ...rest } = world.tree();
      expect(found).not.toBe(before[path]);
      expect(rest).toEqual(Object.fromEntries(Object.entries(before).filter(([name]) => name !== path)));
      expect(world.files.get(path)!.bytes).toEqual(foreign.bytes);
    },
  );

  it("rolls back when verification fails", async () => {
    const { world, plan } = setUp();
    const { der } = newAuthority("impostor", 1);
    const process = world.spawn({
      onHit: (point) => {
        if (point === "run.before-prove")
          world.put(paths.ca, { ...world.files.get(paths.ca)!, bytes: encodePem("CERTIFICATE", der) });
      },
    });
    const result = await runPlan(process.ports, plan);
    expect(result).toMatchObject({ outcome: "rolled-back", error: { code: "proof-failed" } });
    expect(mismatches(world)).toEqual([]);
    expect(parseCertificate(certificateAt(world, paths.apiserver).der).serialHex).toBe("0b");
  });

  it("completes the key pair on an abort signal and leaves the run open for a resume", async () => {
    const { world, plan } = setUp();
    const abort = new AbortController();
    const process = world.spawn({
      onHit: (point) => (point === "run.between-pair" ? abort.abort("SIGTERM") : undefined),
    });
    const result = await runPlan(process.ports, plan, { signal: abort.signal });
    expect(result).toMatchObject({
      outcome: "interrupted",
      error: { code: "interrupted", params: { signal: "SIGTERM" } },
    });
    expect([...result.changed]).toEqual([address(paths.apiserverKey), address(paths.apiserver)]);
    expect(mismatches(world)).toEqual([]);
    expect(await resumeRun(world.spawn().ports, result.run)).toMatchObject({ outcome: "succeeded" });
    expect(certificateAt(world, paths.etcdServer).notAfter).toBeGreaterThan(world.now);
    expect((await listRuns(process.ports.state)).map(({ view }) => view?.state)).toEqual(["succeeded"]);
  });

  it("stops writing once the lock is lost", async () => {
    const { world, plan } = setUp();
    const thief = world.spawn();
    const taken: Promise<unknown>[] = [];
    const process = world.spawn({
      onHit: async (point) => {
        if (point !== "run.between-pair" || taken.length > 0) return;
        taken.push(resumeRun(thief.ports, undefined, { breakLock: true }));
        await taken[0];
      },
    });
    const result = await runPlan(process.ports, plan);
    expect(await Promise.all(taken)).toMatchObject([{ outcome: "succeeded" }]);
    expect(result).toMatchObject({ outcome: "interrupted" });
    expect(["lock-lost", "store-write-failed", "store-conflict"]).toContain(result.error!.code);
    expect(mismatches(world)).toEqual([]);
    expect(await readRunDetails(thief.ports.state, result.run)).toMatchObject({
      view: { state: "succeeded" },
    });
  });
});
