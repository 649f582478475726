// A custom kind of place, with objects in a map and one process. The layers above the drivers treat it like a node.
import { describe, expect, it } from "vitest";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { resume, rollback } from "../../src/app/operations/run/runs.ts";
import { checkTarget } from "../../src/app/queries/check/check.ts";
import { openApiPlace } from "../../src/app/target/api-place.ts";
import type { Place } from "../../src/app/target/place.ts";
import { openPlace, type Target } from "../../src/app/target/target.ts";
import type { ServedFacts } from "../../src/core/model/cluster/live.ts";
import { objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { parseCertificate } from "../../src/core/pki/certificate.ts";
import { sha256Hex } from "../../src/core/pki/fingerprints.ts";
import { parsePem } from "../../src/core/pki/pem.ts";
import { copiedKubeconfig, hostedMesh, kubeCerts } from "../support/hosted-mesh.ts";
import type { MemoryCluster } from "../support/memory-cluster.ts";
import { renewRequest } from "../support/renew-request.ts";
import { planFor } from "../support/snapshots.ts";

/** The only process. It presents the certificate that it loaded at startup. */
interface Toy {
  readonly cluster: MemoryCluster;
  starts: number;
  loaded: ServedFacts;
  /** Identifies the current Perennial process. A process with another value sees the previous one as dead. */
  life: number;
}

function servedIn({ objects }: MemoryCluster): ServedFacts {
  const value = String(objectOrEmpty(objects.get(kubeCerts)?.["data"])["apiserver.crt"]);
  const [block] = parsePem(Buffer.from(value, "base64")).blocks;
  const { der, serialHex, notAfter, spkiDer } = parseCertificate(block!.der);
  const hashes = { certificateSha256: sha256Hex(der), spkiSha256: sha256Hex(spkiDer) };
  return { state: "served", serialHex, notAfter, subject: "", ...hashes };
}

function toyPlace(toy: Toy): Place {
  const { cluster } = toy;
  const { life } = toy;
  const place = openApiPlace({ client: cluster.client, namespace: "istio-system", name: "toy", live: null });
  const none = async (): Promise<never> => {
    throw new TypeError("there is no etcd here");
  };
  return {
    ...place,
    canConnect: true,
    processes: {
      self: () => ({ ...place.processes!.self(), pid: life }),
      isAlive: ({ pid }) => (pid === toy.life ? "alive" : "dead"),
    },
    live: async ({ processes }) => ({
      processes: {
        restartsAutomatically: () => false,
        startability: async () => ({ state: "can" }),
        observe: async (consumer) => {
          // Every driver rejects an unknown consumer.
          if (!processes.some((each) => each.consumer === consumer)) throw new TypeError(consumer);
          return {
            consumer,
            through: "toy",
            instances: [{ id: String(toy.starts), state: "running", startedAt: 0, image: null, pid: null }],
          };
        },
        stop: none,
        revive: async () => {
          toy.starts += 1;
          toy.loaded = servedIn(cluster);
        },
        restore: async () => [],
      },
      probes: { served: async () => toy.loaded, checkHealth: async () => null },
      etcd: {
        checkHealth: none,
        snapshot: none,
        readStatus: none,
        moveLeader: none,
        listPeers: none,
        updatePeer: none,
        coldCopy: none,
      },
      api: {
        writeFailure: async () => null,
        nodeReports: async () => ({ nodes: [] }),
        availability: async () => ({ nodes: [], groups: [] }),
      },
      timer: { elapsedMs: () => performance.now(), sleep: async () => {} },
    }),
  };
}

function open(toy: Toy): Target {
  return openPlace(toyPlace(toy), {
    environment: {},
    allowLinksTo: [],
    choice: { id: "hosted-mesh", params: { mesh: "toy" } },
    stateDirectory: null,
    isMachineClock: false,
  });
}

function start(): Toy {
  const cluster = hostedMesh();
  return { cluster, starts: 1, loaded: servedIn(cluster), life: 1 };
}

/** Returns all stored data except run state. */
function stored({ cluster: { objects } }: Toy): unknown {
  const others = [...objects].filter(
    ([path, { data }]) => data !== undefined && !path.includes("/perennial-"),
  );
  return others.map(([path, { data }]) => [path, data]);
}

const now = (): number => Date.now();

async function expiredIn(toy: Toy): Promise<readonly string[]> {
  const { certificates } = await checkTarget(open(toy), { at: now(), withinMs: 0 });
  return certificates.flatMap(({ name, notAfter }) => ((notAfter ?? now()) < now() ? [name] : []));
}

describe("a custom kind of place", () => {
  it.each(["stays", "goes"])("is renewed, verified and rolled back while its workload %s", async (fate) => {
    const toy = start();
    const before = stored(toy);
    const copy = structuredClone(toy.cluster.objects.get(copiedKubeconfig)?.["data"]);
    expect(await expiredIn(toy)).toHaveLength(5);
    const plan = await planFor(open(toy), { request: renewRequest, at: now() });
    const { outcome } = await applyPlan(open(toy), plan, {});
    expect([outcome, toy.starts, toy.loaded]).toEqual(["succeeded", 2, servedIn(toy.cluster)]);
    expect(toy.cluster.objects.get(copiedKubeconfig)?.["data"]).not.toEqual(copy);
    expect(await expiredIn(toy)).toEqual([]);
    const workloads = [...toy.cluster.objects.keys()].filter((path) => path.includes("/deployments/"));
    if (fate === "goes") expect(workloads.map((path) => toy.cluster.objects.delete(path))).toContain(true);
    const back = await rollback(open(toy), "last", { acceptExpired: true });
    expect([back.outcome, toy.starts, stored(toy)]).toEqual(["rolled-back", 3, before]);
  });

  it("has its run completed by the next process, wherever the first one is killed", async () => {
    for (let dieAt = 1; ; dieAt += 7) {
      const toy = start();
      const plan = await planFor(open(toy), { request: renewRequest, at: now() });
      let writes = 0;
      toy.cluster.fail = (verb) => {
        if (!verb.startsWith("GET") && verb !== "LIST") writes += 1;
        if (writes >= dieAt) throw new Error("killed");
      };
      const isWhole = await applyPlan(open(toy), plan, {}).then(
        ({ outcome }) => outcome === "succeeded",
        () => false,
      );
      toy.cluster.fail = () => {};
      toy.life += 1;
      if (isWhole) return;
      const ended = await resume(open(toy), null, {});
      if (ended?.result.outcome !== "succeeded") await applyPlan(open(toy), plan, {});
      expect(toy.loaded, `killed at write ${dieAt}`).toEqual(servedIn(toy.cluster));
      expect(await expiredIn(toy)).toEqual([]);
    }
  });
});
