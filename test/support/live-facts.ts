// Fake live facts for a control plane whose processes are healthy, started after the last write, and serve the stored
// certificates.
import type { Facts, SlotFacts } from "../../src/core/checks/facts.ts";
import type { LiveFacts, ProcessFacts, ServedFacts } from "../../src/core/model/cluster/live.ts";
import type { CertificateSlot } from "../../src/core/model/pki/inventory.ts";
import type { Certificate } from "../../src/core/pki/certificate.ts";
import { sha256Hex } from "../../src/core/pki/fingerprints.ts";
import { choice, day, issuedAt, nodeAt, today } from "./control-plane.ts";
import { gatherLive } from "./snapshots.ts";

export interface FakeLiveScan {
  readonly facts: Facts;
  readonly live: LiveFacts;
}

/** When every file was written. Every process started a day later, at `startedAt`. */
export const writtenAt = issuedAt;
export const startedAt = issuedAt + day;

/** Returns the facts of a tree together with fake live facts. `nodeName` is the node's name in a cluster file. */
export async function fakeLiveScan(
  root: string,
  at = today,
  nodeName?: string,
  profile = choice,
): Promise<FakeLiveScan> {
  const node = { ...nodeAt(root), ...(nodeName === undefined ? {} : { nodeName }) };
  const gathered = await gatherLive(node, profile, {
    at,
    recreationSources: "always",
  });
  const slots = [...gathered.facts.slots].map(([id, slot]) => [id, writtenThen(slot, writtenAt)] as const);
  const facts = withKeysWrittenAt({ ...gathered.facts, slots: new Map(slots) }, 0);
  const { processes } = gathered.live;
  return {
    facts,
    live: {
      inventory: gathered.live,
      processes: new Map(processes.map(({ consumer }) => [consumer, runningSince(consumer, startedAt)])),
      served: new Map(
        processes.flatMap(({ endpoints }) =>
          endpoints.map(({ id, slot }) => [id, presented(facts, slot, at)] as const),
        ),
      ),
    },
  };
}

/** Sets the modification time of the service account keys. */
export function withKeysWrittenAt(facts: Facts, mtimeMs: number): Facts {
  return {
    ...facts,
    keyPairs: facts.keyPairs.map((pair) => ({
      ...pair,
      objects: pair.objects.map((one) => ({ ...one, mtimeMs })),
    })),
  };
}

export function runningSince(consumer: string, at: number): ProcessFacts {
  return { consumer, state: "running", through: "cri unix:///x.sock", startedAt: at, healthFailure: null };
}

function presented(facts: Facts, slot: string | null, at: number): ServedFacts {
  const stored = slot === null ? undefined : facts.slots.get(slot)?.certificate;
  if (stored?.state !== "present") {
    const hash = "00".repeat(32);
    const made = { serialHex: "01", notAfter: at + 300 * day, certificateSha256: hash, spkiSha256: hash };
    return { state: "served", ...made, subject: "CN=loopback" };
  }
  return presenting(stored.value.leaf);
}

export function presenting({ serialHex, notAfter, der, spkiDer }: Certificate): ServedFacts {
  const [certificateSha256, spkiSha256] = [sha256Hex(der), sha256Hex(spkiDer)];
  return { state: "served", serialHex, notAfter, certificateSha256, spkiSha256, subject: "" };
}

/** The phases of a plan for a running node. */
export const livePhases = [
  "snapshot",
  "back-up",
  "issue",
  "stage",
  "swap",
  "prove",
  "restart",
  "prove-live",
] as const;

function writtenThen(slot: SlotFacts, mtimeMs: number): SlotFacts {
  return { ...slot, objects: slot.objects.map((object) => ({ ...object, mtimeMs })) };
}

/** Returns the facts with a different modification time for the files of a slot. */
export function rewritten({ facts, live }: FakeLiveScan, slot: string, at: number): FakeLiveScan {
  const found = facts.slots.get(slot);
  if (!found) throw new TypeError(`no slot ${slot}`);
  return { live, facts: { ...facts, slots: new Map(facts.slots).set(slot, writtenThen(found, at)) } };
}

export function withProcess(
  { facts, live }: FakeLiveScan,
  change: Partial<ProcessFacts> & { consumer: string },
): FakeLiveScan {
  const process = { ...runningSince(change.consumer, startedAt), ...change };
  return { facts, live: { ...live, processes: new Map(live.processes).set(change.consumer, process) } };
}

export function withServed(
  { facts, live }: FakeLiveScan,
  id: string,
  change: Partial<ServedFacts>,
): FakeLiveScan {
  const found = live.served.get(id);
  if (!found) throw new TypeError(`no endpoint ${id}`);
  const served = { ...found, ...change } as ServedFacts;
  return { facts, live: { ...live, served: new Map(live.served).set(id, served) } };
}

export function withVersion(
  { facts, live }: FakeLiveScan,
  consumer: string,
  version: string | null,
): FakeLiveScan {
  const processes = live.inventory.processes.map((each) =>
    each.consumer === consumer ? { ...each, version } : each,
  );
  return { facts, live: { ...live, inventory: { ...live.inventory, processes } } };
}

/** Returns the facts with an added client pair that the kubelet rotates. It has the certificate of the slot `of`. */
export function withRotatedPair({ facts, live }: FakeLiveScan, of: string, notAfter: number): FakeLiveScan {
  const original = facts.slots.get(of);
  if (original?.certificate.state !== "present") throw new TypeError(`no certificate in ${of}`);
  const { value } = original.certificate;
  const slot: CertificateSlot = {
    ...original.slot,
    id: "m1/kubelet-client",
    name: "kubelet-client",
    holder: { form: "pem", certificate: { kind: "file", node: "m1", path: "/x" } as never, key: null },
  };
  const certificate = { state: "present" as const, value: { ...value, leaf: { ...value.leaf, notAfter } } };
  const processes = live.inventory.processes.map((each) =>
    each.consumer === "kubelet" ? { ...each, reads: [...new Set([...each.reads, of, slot.id])] } : each,
  );
  return {
    facts: { ...facts, slots: new Map(facts.slots).set(slot.id, { ...original, slot, certificate }) },
    live: { ...live, inventory: { ...live.inventory, processes } },
  };
}
