// Determines the processes that a stage of a key rotation restarts. Pure.
import { holdsAuthority } from "../../checks/certificates/authority-holders.ts";
import type { Facts, ObjectFacts, SlotFacts } from "../../checks/facts.ts";
import {
  controllerManagerConsumer as controllerManager,
  findConsumerKind,
  isKubeletSlot,
} from "../../checks/nodes/consumers.ts";
import { isAtLeast } from "../../checks/restart/reloads.ts";
import { distinct } from "../../model/distinct.ts";
import type { Consumer, NodeInventory, SlotId } from "../../model/pki/inventory.ts";
import type { RotatedKey, RotatedKeyName, RotationRecord } from "../../model/plan/key-rotation.ts";
import type { StageChanges } from "./changes.ts";
import type { Draft } from "./draft.ts";
import { realPath } from "./files.ts";
import type { ComposedStage } from "./stage-drafts.ts";

const apiServer = "kube-apiserver";

/** The components that verify peers or tokens with each key, even if discovery found no flag for it. */
const verifiers: Readonly<Record<RotatedKeyName, readonly string[]>> = {
  ca: ["kubelet", apiServer, controllerManager, "kube-scheduler"],
  "front-proxy-ca": [apiServer, controllerManager],
  "etcd-ca": ["etcd", apiServer],
  sa: [apiServer],
};

/** The components that sign with each key. */
const signers: Readonly<Record<RotatedKeyName, readonly string[]>> = {
  ca: [controllerManager],
  "front-proxy-ca": [],
  "etcd-ca": [],
  sa: [apiServer, controllerManager],
};

interface StageOfRecord {
  readonly record: RotationRecord;
  readonly stage: ComposedStage;
}

interface NodeChange {
  readonly node: NodeInventory;
  readonly key: RotatedKey;
  readonly written: readonly ObjectFacts[];
}

export function listStageRestarts(
  facts: Facts,
  draft: Draft,
  { record, stage }: StageOfRecord,
): StageChanges["restarts"] {
  return facts.inventory.nodes.flatMap((node) => {
    const names = record.keys.flatMap((key) => {
      const written = draft.listWritten(key, node.node);
      return written.length === 0 ? [] : listAffected(facts, { node, key, written }, stage);
    });
    names.push(...listChainRestarts(facts, draft, node));
    return distinct(names)
      .filter((name) => name === "kubelet" || node.consumers.some((one) => one.name === name))
      .map((consumer) => ({ node: node.node, consumer }));
  });
}

/** Returns the processes that would keep presenting the previous chain. */
function listChainRestarts(facts: Facts, draft: Draft, node: NodeInventory): readonly string[] {
  const kubelet = {
    name: "kubelet",
    version: null,
    slots: node.certificates.filter(isKubeletSlot).map(({ id }) => id),
  };
  return [...node.consumers, kubelet].flatMap(({ name, version, slots }) => {
    const changed = slots
      .flatMap((id) => facts.slots.get(id) ?? [])
      .filter((one) => changesChain(draft, one));
    // Early releases of etcd 3.2 and 3.3 reload only for clients that send a server name.
    const reloads =
      name === "etcd" ? isAtLeast(version, 3, 4) : name === apiServer && hasReloadingApiServer(node);
    return changed.some(({ slot }) => !reloads || slot.isAdopted) ? name : [];
  });
}

function changesChain({ chains }: Draft, { objects }: SlotFacts): boolean {
  return objects.some((object) => chains.has(realPath(object)));
}

/**
 * Returns the certificates whose chain changes. On the nodes whose trust changes, adds the certificates of a rotated CA and the
 * copies of the CA's own.
 */
export function listReaderSlots(
  facts: Facts,
  draft: Draft,
  { record, stage }: StageOfRecord,
): readonly SlotId[] {
  if (stage === "signer") return [];
  const slots = [...facts.slots.values()].filter(
    (found) =>
      changesChain(draft, found) ||
      record.keys.some((key) => impliesTrust(found, key, draft.listWritten(key, found.slot.node))),
  );
  return slots.map(({ slot }) => slot.id);
}

/** Checks whether a program that reads this certificate is affected by the writes. It verifies its peer with its own CA. */
function impliesTrust(
  { slot, objects }: SlotFacts,
  key: RotatedKey,
  written: readonly ObjectFacts[],
): boolean {
  if (slot.authority === key.name) return written.length > 0;
  return objects.some((one) => written.some((other) => realPath(one) === realPath(other)));
}

/** Returns every process that reads a rotated key or its trust. During an outage, the first stages have restarted none of them. */
export function listOutageRestarts(facts: Facts, { keys }: RotationRecord): StageChanges["restarts"] {
  return facts.inventory.nodes.flatMap((node) =>
    distinct(keys.flatMap((key) => listAffected(facts, { node, key, written: [] }, "distrust"))).map(
      (consumer) => ({ node: node.node, consumer }),
    ),
  );
}

function listAffected(facts: Facts, change: NodeChange, stage: ComposedStage): readonly string[] {
  const { node, key } = change;
  if (stage === "signer") return signers[key.name];
  const found = node.consumers.filter((consumer) => holdsTrust(facts, consumer, change));
  const holders = [...verifiers[key.name], ...found.map(({ name }) => name)];
  // Even an API server that reloads is restarted, which closes the connections that the old key authenticated.
  if (stage === "distrust") return [...holders, ...signers[key.name]];
  return reloadsTrust(change) ? holders.filter((name) => name !== apiServer) : holders;
}

function holdsTrust(facts: Facts, consumer: Consumer, { key, written }: NodeChange): boolean {
  const holder = { node: consumer.node, consumer: consumer.name, reads: consumer.slots };
  const authority = facts.authorities.get(`${consumer.node}/${key.name}`);
  if (authority && holdsAuthority(facts, holder, authority)) return true;
  if (findConsumerKind(consumer.name) !== undefined) return false;
  // The flags of other programs are not always known.
  return consumer.slots
    .flatMap((id) => facts.slots.get(id) ?? [])
    .some((one) => impliesTrust(one, key, written));
}

/** Checks whether the API server reloads all changed files. It does not reload `--kubelet-certificate-authority`, for example. */
function reloadsTrust({ node, key, written }: NodeChange): boolean {
  if ((key.name !== "ca" && key.name !== "front-proxy-ca") || !hasReloadingApiServer(node)) return false;
  const paths = new Set(written.flatMap(({ address, link }) => [address.path, link]));
  return (node.processes ?? [])
    .flatMap(({ component, files }) => (component === apiServer ? files : []))
    .every(({ path, field }) => !paths.has(path) || /(?:client-ca|tls-cert)-file$/.test(field));
}

function hasReloadingApiServer({ consumers }: NodeInventory): boolean {
  return isAtLeast(consumers.find(({ name }) => name === apiServer)?.version ?? null, 1, 19);
}
