// Installing certificates from an external CA on a running node: the same live steps as a renewal, then removal of
// the pending keys.
import { mkdirSync, readFileSync, readdirSync, existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { requestCertificates } from "../../src/app/operations/renew/signing-requests.ts";
import { readSignedCertificates } from "../../src/app/snapshot/signed-certificates.ts";
import { buildEnginePorts, withStores } from "../../src/app/target/engine-ports.ts";
import { localReaders } from "../../src/app/target/routed-store.ts";
import { toolVersion } from "../../src/app/version.ts";
import type { LiveFacts, LiveInventory, ServedFacts } from "../../src/core/model/cluster/live.ts";
import { bad } from "../../src/core/model/observation.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { allSteps } from "../../src/core/plan/common/steps.ts";
import { matchSignedCertificates } from "../../src/core/plan/external-ca/match-signed-certificates.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { openStateDirectory } from "../../src/drivers/files/state-directory.ts";
import type { LiveNodePorts } from "../../src/engine/ports/live.ts";
import { checkPlan } from "../../src/engine/run/check-plan.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import type { RunResult } from "../../src/engine/run/run-result.ts";
import { caTeamOf, signAll } from "../support/ca-team.ts";
import { certificateIn, choice, controlPlane, day, nodeAt, pki } from "../support/control-plane.ts";
import { livePhases, presenting, runningSince } from "../support/live-facts.ts";
import { needs } from "../support/prerequisites.ts";
import { renewRequest } from "../support/renew-request.ts";
import { nodeSession } from "../support/sessions.ts";
import { gatherLive } from "../support/snapshots.ts";

interface Planned {
  readonly root: string;
  readonly plan: Plan;
}

interface Situation {
  readonly name?: string;
  readonly authority?: string;
  readonly ageDays?: number;
}

/** Requests, signs and plans the API server's certificate on a node whose processes are all running. */
async function planned({
  name = "apiserver",
  authority = "ca",
  ageDays = 10,
}: Situation = {}): Promise<Planned> {
  const root = await controlPlane({ issuedAt: Math.floor(Date.now() / day) * day - ageDays * day });
  mkdirSync(join(root, "var/lib"), { recursive: true });
  const local = nodeAt(root);
  const team = caTeamOf(root, authority);
  const requested = { ...renewRequest, names: [name] };
  await requestCertificates(nodeSession(root), requested, {
    directory: team.requests,
    at: Date.now(),
    breakLock: false,
  });
  signAll(team);
  const at = Date.now();
  const { facts, live } = await gatherLive(local, choice, {
    at,
    recreationSources: "always",
  });
  const state = join(root, "var/lib/perennial");
  const places = [{ state: openStateDirectory(state), read: localReaders(state).pending }];
  const answers = await readSignedCertificates({
    directory: team.answers,
    answersNode: "m1",
    nodes: ["m1"],
    places,
  });
  const pairing = matchSignedCertificates(facts, answers, renewRequest);
  const frame = { toolVersion, root, live: { facts: running(live), takesSnapshot: true } };
  return { root, plan: buildPlan(facts, renewRequest, frame, pairing) };
}

function running(inventory: LiveInventory): LiveFacts {
  const processes = inventory.processes.map(({ consumer }) => runningSince(consumer, Date.now()));
  return {
    inventory,
    processes: new Map(processes.map((each) => [each.consumer, each])),
    served: new Map(),
  };
}

function serves(path: string): ServedFacts {
  return presenting(certificateIn(path));
}

/**
 * Fake processes that load their files at startup. `apiserver` selects what the API server presents after its
 * restart.
 */
function liveOver(root: string, apiserver: () => ServedFacts): LiveNodePorts {
  const lives = new Map<string, number>();
  const saved = { sha256: "00", bytes: 1, hasV2Data: false };
  let elapsed = 0;
  return {
    processes: {
      restartsAutomatically: () => true,
      startability: async () => ({ state: "can" }),
      observe: async (consumer) => ({
        consumer,
        through: "test",
        instances: [
          {
            id: `${consumer}-${lives.get(consumer) ?? 0}`,
            state: "running",
            startedAt: 0,
            image: null,
            pid: null,
          },
        ],
      }),
      stop: async (consumer) => {
        lives.set(consumer, (lives.get(consumer) ?? 0) + 1);
        return [];
      },
      revive: async () => {},
      restore: async () => [],
    },
    probes: {
      served: async ({ port }) => (port === 6443 ? apiserver() : serves(pki(root, servedAt(port)))),
      checkHealth: async () => null,
    },
    etcd: {
      checkHealth: async () => null,
      snapshot: async () => saved,
      coldCopy: async () => saved,
      readStatus: async () => ({ unreachable: bad(foreignText("not asked")) }),
      listPeers: () => Promise.reject(new Error("not simulated")),
      updatePeer: () => Promise.reject(new Error("not simulated")),
      moveLeader: async () => {},
    },
    api: {
      writeFailure: async () => null,
      nodeReports: async () => ({ nodes: [] }),
      availability: async () => ({ nodes: [], groups: [] }),
    },
    timer: {
      elapsedMs: () => elapsed,
      sleep: async (ms) => {
        elapsed += ms;
      },
    },
  };
}

function servedAt(port: number): string {
  return port === 2380 ? "etcd/peer.crt" : "etcd/server.crt";
}

async function run({ root, plan }: Planned, live: LiveNodePorts): Promise<RunResult> {
  const session = nodeSession(root);
  const nodes = [{ place: nodeAt(root), name: "m1" }];
  return withStores(nodes, (stores) =>
    runPlan(buildEnginePorts(session, { nodes, stores, live: new Map([["m1", live]]) }), plan),
  );
}

function pendingOf(root: string): readonly string[] {
  const directory = join(root, "var/lib/perennial/pending/m1");
  return existsSync(directory) ? readdirSync(directory) : [];
}

describe("installing externally signed certificates on a running node", needs("openssl"), () => {
  it("uses the live steps of a renewal, and removes the pending keys last", async () => {
    const { plan } = await planned();
    checkPlan(plan);
    expect(plan.refusals).toEqual([]);
    expect(plan.phases.map(({ id }) => id)).toEqual(livePhases);
    const restartStep = allSteps(plan).find((step) => step.kind === "bounce");
    expect(restartStep).toMatchObject({
      consumer: "kube-apiserver",
      demands: expect.arrayContaining([expect.objectContaining({ slot: "m1/apiserver", sha256: null })]),
    });
    expect(allSteps(plan).at(-1)).toMatchObject({ kind: "forget", slot: "m1/apiserver" });
    expect(plan.notices.filter(({ code }) => code === "restart-needed")).toEqual([]);
  });

  it("uses the new client certificate for the etcd snapshot if the stored one has expired", async () => {
    const site = await planned({ name: "etcd-healthcheck-client", authority: "etcd/ca", ageDays: 400 });
    expect(site.plan.refusals).toEqual([]);
    checkPlan(site.plan);
    const shown: string[] = [];
    const live = liveOver(site.root, () => serves(pki(site.root, "apiserver.crt")));
    const result = await run(site, {
      ...live,
      etcd: {
        ...live.etcd,
        snapshot: async (target, file) => {
          shown.push(Buffer.from(target.identity?.certificatePem ?? []).toString());
          expect(Buffer.from(target.identity?.keyPem ?? []).toString()).toContain("PRIVATE KEY");
          return live.etcd.snapshot(target, file);
        },
      },
    });
    expect(result).toMatchObject({ outcome: "succeeded", error: null });
    expect(shown).toEqual([readFileSync(pki(site.root, "etcd/healthcheck-client.crt"), "utf8")]);
    expect(pendingOf(site.root)).toEqual([]);
  });

  it("succeeds if the process presents the installed certificate", async () => {
    const site = await planned();
    const path = pki(site.root, "apiserver.crt");
    const old = serves(path);
    const result = await run(
      site,
      liveOver(site.root, () => serves(path)),
    );
    expect(result.outcome).toBe("succeeded");
    expect(serves(path)).not.toEqual(old);
    expect(pendingOf(site.root)).toEqual([]);
  });

  it("rolls back if the process presents another certificate, and can be retried", async () => {
    const site = await planned();
    const path = pki(site.root, "apiserver.crt");
    const old = serves(path);
    const result = await run(
      site,
      liveOver(site.root, () => old),
    );
    expect(result).toMatchObject({ outcome: "rolled-back", error: { code: "bounce-failed" } });
    expect(serves(path)).toEqual(old);
    expect(pendingOf(site.root).toSorted()).toEqual(["apiserver.json", "apiserver.key"]);
  });
});
