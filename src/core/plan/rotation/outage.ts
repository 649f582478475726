// Decides how a key rotation handles expired certificates. Pure.
import type { Facts } from "../../checks/facts.ts";
import { distinct } from "../../model/distinct.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { RotatedKeyName, RotationRecord, RotationRefusal } from "../../model/plan/key-rotation.ts";
import { select } from "../renew/select.ts";
import type { WorkerScope } from "../renew/worker-identities.ts";
import { listOldLeaves } from "./progress.ts";

/** An expired certificate that the rotation renews. */
export interface ExpiredLeaf {
  readonly id: string;
  readonly key: RotatedKeyName;
  readonly stage: "clients" | "servers";
  /** True if etcd or an API server loads it. */
  readonly isOfServer: boolean;
}

type Keys = Pick<RotationRecord, "keys">;

export function listExpiredLeaves(facts: Facts, record: RotationRecord): readonly ExpiredLeaf[] {
  const ofServers = new Set(
    facts.inventory.nodes
      .flatMap(({ consumers }) => consumers)
      .flatMap(({ name, slots }) => (name === "etcd" || name === "kube-apiserver" ? slots : [])),
  );
  return listOldLeaves(facts, record).flatMap(({ slot: { slot, certificate }, key, stage, isRenewable }) =>
    isRenewable &&
    slot.management !== "copy" &&
    // No component needs this certificate to start, and `renew` cannot replace it.
    slot.isRotatedByKubelet !== true &&
    certificate.state === "present" &&
    isExpired(certificate.value.leaf, facts.at)
      ? [{ id: slot.id, key, stage, isOfServer: ofServers.has(slot.id) }]
      : [],
  );
}

/**
 * Returns the certificates that the run which ends an outage renews: those of the old keys, and those that `renew` would select.
 * The leaves of the other CAs usually expire on the same day, and an API server cannot start without those of etcd.
 */
export function listOutageRenewals(
  facts: Facts,
  record: RotationRecord,
  { request, workers }: WorkerScope,
): readonly SlotId[] {
  const old = listOldLeaves(facts, record).flatMap(({ slot, isRenewable }) =>
    isRenewable ? slot.slot.id : [],
  );
  const due = select(facts, request, workers).flatMap(({ slot, action }) => (action === "renew" ? slot : []));
  return distinct([...old, ...due]);
}

function isLost({ keys }: Keys, key: RotatedKeyName): boolean {
  return keys.some((one) => one.name === key && one.isLost === true);
}

/**
 * Checks whether the control plane cannot become healthy before leaves of a lost key are renewed. It needs its serving
 * certificates, and the API server's client certificate for etcd.
 */
export function needsOutage(record: Keys, expired: readonly ExpiredLeaf[]): boolean {
  return expired.some(
    ({ key, stage, isOfServer }) =>
      isOfServer && isLost(record, key) && (stage === "servers" || key === "etcd-ca"),
  );
}

/** Checks whether the administrator or the controller-manager may be unable to log in until the `clients` stage has run. */
export function awaitsClients(record: Keys, expired: readonly ExpiredLeaf[]): boolean {
  return isLost(record, "ca") && expired.some(({ key, stage }) => key === "ca" && stage === "clients");
}

/** Returns why a new rotation must not start with these expired certificates, or null. */
export function findExpiryRefusal(record: Keys, expired: readonly ExpiredLeaf[]): RotationRefusal | null {
  const certificates = expired.filter(({ key }) => !isLost(record, key)).map(({ id }) => id);
  if (certificates.length > 0) return { why: "renew-first", certificates };
  const lost = record.keys.filter((key) => key.isLost).map(({ name }) => name);
  return needsOutage(record, expired) && lost.length < record.keys.length
    ? { why: "lost-first", lost }
    : null;
}
