// Creates certificate signing requests (CSRs) for an external CA, each for a new pending key or for the current key.
import { embeddedKey } from "../../../core/codec/kubeconfig.ts";
import type { NodeName } from "../../../core/model/address.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { PendingRequest } from "../../../core/model/pki/pending.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { matchesCsrContent, createRequest } from "../../../core/pki/csr.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import {
  encodePrivateKey,
  formatFor,
  parseKeySpec,
  readPrivateKey,
  type KeyFormat,
  type PrivateKey,
} from "../../../core/pki/keys.ts";
import { encodePem } from "../../../core/pki/pem.ts";
import { isSamePublicKey } from "../../../core/pki/public-keys.ts";
import type { PlannedCsr } from "../../../core/plan/external-ca/requests.ts";
import type { Lock } from "../../../engine/lock/lock.ts";
import { withLock } from "../../../engine/lock/with-lock.ts";
import type { EnginePorts } from "../../../engine/ports/engine-ports.ts";
import { refuseIfUnfinished } from "../../../engine/run/run-plan.ts";
import {
  readPending,
  writePending,
  type PendingKey,
  type PendingState,
} from "../../../engine/steps/files/pending-keys.ts";
import type { CsrWriter } from "../../target/routed-store.ts";

/** A certificate signing request (CSR) that has been written to a file. It contains no private key. */
export interface SigningRequest {
  readonly node: NodeName;
  readonly slot: string;
  readonly name: string;
  readonly authority: string;
  /** The absolute path of the CSR on this machine. */
  readonly file: string;
  readonly algorithm: string;
  readonly spkiSha256: string;
  /**
   * The origin of the key. `new`: generated. `reused`: still pending from an earlier CSR. `replaced`: generated, which
   * invalidates an earlier CSR. `kept`: the certificate's current key.
   */
  readonly key: "new" | "reused" | "replaced" | "kept";
}

export interface CsrOptions {
  readonly wanted: readonly PlannedCsr[];
  readonly keepKey: boolean;
  /** The state directories that may already contain pending keys. */
  readonly waiting: readonly PendingState[];
  readonly breakLock: boolean;
  /** Writes a CSR to this machine, and returns its path. */
  readonly write: CsrWriter;
}

/**
 * Writes certificate signing requests (CSRs) while holding the run lock.
 * All new keys are stored durably before the first CSR is written.
 * @throws AppError `locked`, `run-unfinished`, `run-unfinished-elsewhere`, `store-write-failed`, `lock-lost`, `step-failed`
 */
export async function writeCsrs(ports: EnginePorts, options: CsrOptions): Promise<readonly SigningRequest[]> {
  const lock = { what: "csr generate", breakLock: options.breakLock, emit: () => {} };
  return withLock(ports, lock, async ({ fence }) => {
    await refuseIfUnfinished(ports);
    const prepared = options.keepKey
      ? await Promise.all(options.wanted.map(async (each) => prepareWithCurrentKey(ports, each)))
      : await prepareWithPendingKeys(ports, options, fence);
    const csrs: SigningRequest[] = [];
    for (const { csrPem, ...csr } of prepared) {
      csrs.push({ ...csr, file: options.write(csr, csrPem) });
      await ports.failpoints.hit("pending.after-request");
    }
    return csrs;
  });
}

type PreparedCsr = Omit<SigningRequest, "file"> & { readonly csrPem: string };

async function prepareWithPendingKeys(
  ports: EnginePorts,
  { wanted, waiting }: CsrOptions,
  fence: Lock["fence"],
): Promise<readonly PreparedCsr[]> {
  const known = (await Promise.all(waiting.map(readPending))).flat();
  // Generate all keys concurrently in the thread pool.
  const tasks = wanted.map((each): CsrTask => {
    const before = known.find(({ record }) => record.slot === each.slot.slot.id);
    const isReusable = before !== undefined && canReusePending(before, each);
    return { each, before, key: isReusable ? null : ports.keys.generate(parseKeySpec(each.algorithm)) };
  });
  for (const { key } of tasks) key?.catch(() => {});
  // Process nodes in parallel, and each node's keys in sequence.
  const nodes = [...new Set(wanted.map(({ slot }) => slot.slot.node))];
  const prepared = await Promise.all(
    nodes.map(async (node) => {
      const own = tasks.filter(({ each }) => each.slot.slot.node === node);
      const nodeCsrs: PreparedCsr[] = [];
      for (const task of own) nodeCsrs.push(await prepareCsr(ports, task, fence));
      return nodeCsrs;
    }),
  );
  return prepared.flat();
}

interface CsrTask {
  readonly each: PlannedCsr;
  readonly before: PendingKey | undefined;
  /** The new key, or null if the pending key can be reused. */
  readonly key: Promise<PrivateKey> | null;
}

async function prepareCsr(
  ports: EnginePorts,
  { each, before, key }: CsrTask,
  fence: Lock["fence"],
): Promise<PreparedCsr> {
  if (before && key === null) return toPreparedCsr(each, before.record, "reused");
  if (key === null) throw new TypeError(`${each.slot.slot.id} has no private key for its CSR`);
  const newKey = await key;
  await fence(each.slot.slot.node);
  const record = recordFor(ports, each, newKey);
  const keyPem = encodePrivateKey(newKey.keyObject, await formatLike(ports, each, newKey));
  await writePending(ports, record, keyPem);
  keyPem.fill(0);
  return toPreparedCsr(each, record, before ? "replaced" : "new");
}

/** Checks whether a pending CSR can be reused: it has the wanted content and key algorithm, and has not been installed yet. */
function canReusePending({ record, request }: PendingKey, wanted: PlannedCsr): boolean {
  return (
    record.algorithm === wanted.algorithm &&
    matchesCsrContent(request, wanted) &&
    !isSamePublicKey(request.spkiDer, wanted.leaf.spkiDer)
  );
}

function recordFor(ports: EnginePorts, wanted: PlannedCsr, key: PrivateKey): PendingRequest {
  const { slot, leaf, algorithm } = wanted;
  return {
    format: "perennial/pending/v1",
    node: slot.slot.node,
    slot: slot.slot.id,
    name: slot.slot.name,
    algorithm,
    spkiSha256: sha256Hex(key.spkiDer),
    createdAt: new Date(ports.clock.now()).toISOString(),
    from: { serialHex: leaf.serialHex, sha256: sha256Hex(leaf.der) },
    csrPem: requestPem(wanted, key),
  };
}

function requestPem({ subjectDer, extensionsDer }: PlannedCsr, key: PrivateKey): string {
  const der = createRequest({ subjectDer, extensionsDer, key });
  return new TextDecoder().decode(encodePem("CERTIFICATE REQUEST", der));
}

function toPreparedCsr(
  { slot, authority, algorithm }: PlannedCsr,
  { spkiSha256, csrPem }: Pick<PendingRequest, "spkiSha256" | "csrPem">,
  key: SigningRequest["key"],
): PreparedCsr {
  return {
    node: slot.slot.node,
    slot: slot.slot.id,
    name: slot.slot.name,
    authority,
    algorithm,
    spkiSha256,
    csrPem,
    key,
  };
}

/** Creates a CSR for the certificate's current key. No pending key is stored. */
async function prepareWithCurrentKey(ports: EnginePorts, wanted: PlannedCsr): Promise<PreparedCsr> {
  const key = await presentKey(ports, wanted);
  if (key === null || !isSamePublicKey(key.spkiDer, wanted.leaf.spkiDer))
    throw new AppError("step-failed", { step: wanted.slot.slot.id, reason: makeReason("no-key-to-reuse") });
  return toPreparedCsr(
    wanted,
    { spkiSha256: sha256Hex(key.spkiDer), csrPem: requestPem(wanted, key) },
    "kept",
  );
}

/** Returns the old key's format for the new key, so that PKCS#1 stays PKCS#1. */
async function formatLike(ports: EnginePorts, wanted: PlannedCsr, newKey: PrivateKey): Promise<KeyFormat> {
  if (wanted.slot.key.state !== "present") return newKey.format;
  return formatFor(newKey.spec, (await presentKey(ports, wanted))?.format ?? newKey.format);
}

async function presentKey(ports: EnginePorts, { slot }: PlannedCsr): Promise<PrivateKey | null> {
  const { holder } = slot.slot;
  const at = holder.form === "kubeconfig" ? holder.file : holder.key;
  const observation = at && (await ports.store.read(at));
  if (observation?.state !== "present") return null;
  const pem = holder.form === "kubeconfig" ? embeddedKey(observation.bytes, holder.user) : observation.bytes;
  const key = pem && readPrivateKey(pem);
  observation.bytes.fill(0);
  pem?.fill(0);
  return key;
}
