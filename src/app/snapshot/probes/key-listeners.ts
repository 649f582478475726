// Waits until every running process accepts the keys that the files trust, and refuses the others (ADR 0034).
import type { Facts } from "../../../core/checks/facts.ts";
import {
  isProbeFailing,
  type ProbeOutcome,
  toListenerProbes,
} from "../../../core/checks/key-rotation/probe-results.ts";
import {
  type ListenerTest,
  listListenerTests,
  type ProcessFlags,
  type TokenTest,
} from "../../../core/checks/key-rotation/probe-targets.ts";
import { parseManifest } from "../../../core/formats/manifest.ts";
import { fileAddress, type NodeName } from "../../../core/model/address.ts";
import { hostPort, type ProcessSlot } from "../../../core/model/cluster/live.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { KeyState, ListenerProbe, RotatedKey } from "../../../core/model/plan/key-rotation.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { PrivateKey } from "../../../core/pki/keys.ts";
import { withProbe } from "../../../drivers/kubernetes/probes/probe.ts";
import { reviewProbeToken } from "../../../drivers/kubernetes/probes/review-token.ts";
import type { ListenerAccess } from "../../../drivers/network/client-auth.ts";
import type { Dial } from "../../../drivers/network/dial.ts";
import type { Timer } from "../../../engine/ports/live.ts";
import { poll } from "../../../engine/ports/poll.ts";
import type { Store } from "../../../engine/ports/store.ts";
import type { NodeSnapshot } from "../snapshot.ts";
import { probeCertificate } from "./probe-certificate.ts";

/** Kubernetes 1.20 reloads its CA files once a minute. */
const timeoutMs = 100_000;
const pollMs = 2000;

export interface GateRequest {
  readonly nodes: readonly NodeSnapshot[];
  readonly facts: Facts;
  readonly store: Pick<Store, "read">;
  readonly states: readonly KeyState[];
  readonly privateKey: (key: RotatedKey, which: "old" | "new") => PrivateKey | null;
  readonly signal?: AbortSignal | undefined;
}

/** One listener and one key. */
interface Target {
  readonly process: ProcessSlot;
  readonly test: ListenerTest;
  readonly state: KeyState;
  readonly dial: Dial | undefined;
  readonly timer: Timer;
}

/**
 * Tests every listener on the nodes that were read, with credentials of the old and the new keys. Repeats the tests of a
 * listener until they pass or the timeout expires.
 * @throws AppError `rotation-refused` with the failing probes; the signal's reason if aborted
 */
export async function awaitListeners(request: GateRequest): Promise<ListenerProbe[]> {
  const targets = await Promise.all(request.nodes.map((place) => listTargets(request, place)));
  const probes = (await Promise.all(targets.flat().map((target) => awaitTarget(request, target)))).flat();
  request.signal?.throwIfAborted();
  const failing = probes.filter(isProbeFailing);
  if (failing.length > 0) throw new AppError("rotation-refused", { why: "gate", probes: failing });
  return probes;
}

async function listTargets(
  { facts, store, states }: GateRequest,
  { place, live }: NodeSnapshot,
): Promise<Target[]> {
  if (live === null) return [];
  const { processes } = live.facts.inventory;
  const flags = new Map(
    await Promise.all(
      processes.map(async (process) => [process.consumer, await readFlags(store, process)] as const),
    ),
  );
  const flagsOf = (consumer: string): ProcessFlags | null => flags.get(consumer) ?? null;
  return processes.flatMap((process) =>
    states.flatMap((state) =>
      listListenerTests(state.key.name, { facts, live: live.facts, component: process, flagsOf }).map(
        (test) => ({
          process,
          test,
          state,
          dial: place.dial,
          timer: live.port.timer,
        }),
      ),
    ),
  );
}

/** Returns the flags in a process's manifest, or null if it has no readable manifest. */
async function readFlags(store: GateRequest["store"], process: ProcessSlot): Promise<ProcessFlags | null> {
  if (process.manifest === null || process.isOther) return null;
  try {
    const stored = await store.read(fileAddress(process.node, process.manifest));
    if (stored.state !== "present") return null;
    const { containers } = parseManifest(stored.bytes);
    return containers.find(({ name }) => name === (process.container ?? process.consumer))?.flags ?? null;
  } catch (error) {
    if (isAppError(error)) return null;
    throw error;
  }
}

async function awaitTarget(request: GateRequest, target: Target): Promise<readonly ListenerProbe[]> {
  const { process, test, state, timer } = target;
  const endpoint = test.endpoint === null ? "" : hostPort(test.endpoint);
  const listener = { node: process.node, consumer: process.consumer, endpoint };
  const { last } = await poll(
    async () => {
      // Both keys are tested in every round, because a refusal counts only next to an acceptance.
      const outcomes = { old: await probe(request, target, "old"), new: await probe(request, target, "new") };
      return toListenerProbes(listener, state, outcomes);
    },
    {
      waitingFor: { kind: "keys-loaded", node: process.node, subject: process.consumer },
      timer,
      signal: request.signal,
      timeoutMs,
      intervalMs: pollMs,
      until: (probes) => !probes.some(isProbeFailing),
    },
  );
  return last;
}

async function probe(
  { facts, store, signal, privateKey: findKey }: GateRequest,
  { process, test, state: { key }, dial }: Target,
  credential: ListenerProbe["credential"],
): Promise<ProbeOutcome> {
  if (test.form === "none") return { found: "not-tested", reason: test.reason };
  const privateKey = findKey(key, credential);
  const { node, consumer } = process;
  return test.form === "token"
    ? probeToken({ facts, store, node, test, privateKey }, { dial, signal })
    : probeCertificate({ facts, consumer, test, key, credential, privateKey }, { dial, signal });
}

interface TokenProbe {
  readonly facts: Facts;
  readonly store: Pick<Store, "read">;
  readonly node: NodeName;
  readonly test: TokenTest;
  readonly privateKey: PrivateKey | null;
}

/** Requests a TokenReview with the node's admin kubeconfig, or with that of another node if it has none. */
async function probeToken(
  { facts, store, node, test, privateKey }: TokenProbe,
  { dial, signal }: ListenerAccess,
): Promise<ProbeOutcome> {
  if (privateKey === null) return { found: "not-tested", reason: makeReason("private-key-unavailable") };
  const admins = [...facts.slots.values()].filter(
    ({ slot, key, cluster }) =>
      slot.name === "admin.conf" && key.state === "present" && cluster?.isEmbedded === true,
  );
  const holder = (admins.find(({ slot }) => slot.node === node) ?? admins[0])?.slot.holder;
  if (holder?.form !== "kubeconfig") return withoutAdmin;
  try {
    const stored = await store.read(holder.file);
    if (stored.state !== "present") return withoutAdmin;
    const login = { kubeconfig: stored.bytes, user: holder.user, endpoint: test.endpoint, dial };
    return await withProbe(login, [signal], (api) => reviewProbeToken(api, privateKey, test.issuer));
  } catch (error) {
    // `withProbe` throws a plain error for a kubeconfig that does not embed its credentials.
    return isAppError(error) ? { found: "unreachable", reason: toFailureReason(error) } : withoutAdmin;
  }
}

const withoutAdmin: ProbeOutcome = {
  found: "not-tested",
  reason: makeReason("token-review-unavailable"),
};
