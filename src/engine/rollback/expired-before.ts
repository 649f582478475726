// Determines which certificates would be expired after a rollback.
import { extractCertificates } from "../../core/codec/content.ts";
import type { NodeName } from "../../core/model/address.ts";
import { splitIntoBatches } from "../../core/model/batches.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { SlotId } from "../../core/model/pki/inventory.ts";
import { isExpired } from "../../core/model/pki/validity.ts";
import type { Plan, StageStep } from "../../core/model/plan/plan.ts";
import type { ExpiredBackupCertificate } from "../../core/model/run/rollback-impact.ts";
import {
  allSteps,
  isAuthorityStep,
  issueSteps,
  stageSteps,
  swapSteps,
} from "../../core/plan/common/steps.ts";
import type { RunView } from "../journal/derive-run.ts";
import { mapInParallel } from "../run/batches.ts";
import { type RunContext, currentRunView, type StoredRun } from "../run/run-context.ts";
import { listHooks } from "../run/step-hooks.ts";
import { plannedEtcdMembers } from "../steps/processes/members.ts";
import { readBackupFile } from "./undo-swaps.ts";

/** Concurrent reads from one node share a round trip. */
const maxConcurrentReads = 64;

/**
 * Returns the names of the certificates that a rollback would restore in an expired state, on `node` or on all nodes. Names are
 * unique and in plan order, and include certificates embedded in kubeconfigs.
 */
export async function listExpiredBackupNames(
  context: RunContext,
  node?: NodeName,
): Promise<readonly string[]> {
  const expired = await findExpiredBackups(context, currentRunView(context), node);
  return [...new Set(expired.map(({ name }) => name))];
}

/** Returns true if a rollback would restore an expired etcd server, peer or CA certificate. */
export async function restoresExpiredEtcd(context: RunContext): Promise<boolean> {
  const servers = new Set(plannedEtcdMembers(context).map(({ access }) => access.server));
  if (servers.size === 0) return false;
  const expired = await findExpiredBackups(context, currentRunView(context));
  return expired.some(
    ({ slot }) => servers.has(slot) || slot.endsWith("/etcd-peer") || isEtcdAuthority(context.plan, slot),
  );
}

/** Returns true if `slot` is the id of etcd's CA certificate and the plan renews that CA. */
export function isEtcdAuthority(plan: Plan, slot: SlotId): boolean {
  const used = new Set(plannedEtcdMembers({ plan }).map(({ access }) => access.authorityCertificate));
  return issueSteps(plan).some(
    (step) => isAuthorityStep(step) && step.slot === slot && used.has(step.authorityCertificate),
  );
}

/**
 * Returns the certificates that a rollback would restore in an expired state, each once.
 * @throws AppError `store-mismatch` for a damaged backup
 */
export async function findExpiredBackups(
  storedRun: StoredRun,
  view: RunView,
  node?: NodeName,
): Promise<readonly ExpiredBackupCertificate[]> {
  const names = new Map(
    allSteps(storedRun.plan).flatMap((step) => ("slot" in step ? [[step.slot, step.name] as const] : [])),
  );
  const swaps = new Map(swapSteps(storedRun.plan).map(({ object, id }) => [object, id]));
  const authorities = new Set(
    issueSteps(storedRun.plan).flatMap((step) => (isAuthorityStep(step) ? [step.slot] : [])),
  );
  const found = new Map<string, ExpiredBackupCertificate>();
  // Skip recreated objects, which had no certificate before the run.
  const recreated = new Set(issueSteps(storedRun.plan).flatMap(({ recreates }) => recreates?.object ?? []));
  const steps = stageSteps(storedRun.plan).filter(
    ({ object }) => !recreated.has(object) && (node === undefined || parseAddress(object).node === node),
  );
  const read = async (step: StageStep): Promise<readonly ExpiredBackupCertificate[]> =>
    (await findExpiredInBackup(storedRun, view, { step, swap: swaps.get(step.object) })).map(
      ({ slot, notAfter }) => ({
        slot,
        node: parseAddress(step.object).node,
        name: names.get(slot) ?? slot,
        notAfter,
        ...(authorities.has(slot) && { isAuthority: true }),
      }),
    );
  for (const batch of splitIntoBatches(steps, maxConcurrentReads))
    for (const expired of (await mapInParallel(batch, read)).flat()) found.set(expired.slot, expired);
  const inApi = (await listHooks(storedRun.plan, "findExpired")).map((find) => find(storedRun, view));
  return [...found.values(), ...(await Promise.all(inApi)).flat()];
}

/**
 * Returns the expired certificates in an object's backup, if the run began to change the object. For an adopted journal every
 * object counts, because the copy may be incomplete.
 */
async function findExpiredInBackup(
  storedRun: StoredRun,
  view: RunView,
  { step: { object, content }, swap }: { readonly step: StageStep; readonly swap: string | undefined },
): Promise<readonly Pick<ExpiredBackupCertificate, "slot" | "notAfter">[]> {
  const image = view.images.get(object);
  const isBegun = swap !== undefined && (view.steps.get(swap)?.intent === true || view.adopted);
  if (!isBegun || !image || image.file === null) return [];
  const now = storedRun.ports.clock.now();
  const bytes = await readBackupFile(storedRun, image);
  const old = extractCertificates(bytes, content);
  bytes.fill(0);
  return old.flatMap(({ slot, certificate }) =>
    certificate && isExpired(certificate, now) ? [{ slot, notAfter: certificate.notAfter }] : [],
  );
}
