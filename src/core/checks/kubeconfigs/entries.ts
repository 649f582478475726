// Lists the users of all kubeconfigs that discovery has found, including those without a client certificate. Pure.
import { readEntrySettings } from "../../formats/kubeconfig-settings.ts";
import {
  type Kubeconfig,
  type KubeconfigUser,
  currentUser,
  parseKubeconfigTree,
  readKubeconfig,
} from "../../formats/kubeconfig.ts";
import { decodeYaml } from "../../formats/yaml/yaml-source.ts";
import { type Address, formatAddress } from "../../model/address.ts";
import { distinctBy } from "../../model/distinct.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import { findKubeconfigFile } from "../../model/pki/kubeconfig-file.ts";
import {
  type Facts,
  type KubeconfigEntry,
  type Readings,
  type SlotFacts,
  isExpectedOrPresent,
} from "../facts.ts";
import { observeCluster, readKeyAt, resolveFromKubeconfig } from "../observe.ts";

/** Adds `kubeconfigs` to the facts of one node. */
export function withKubeconfigEntries(facts: Facts, readings: Readings): Facts {
  const slots = [...facts.slots.values()].filter(
    (one) => one.slot.holder.form === "pem" || isExpectedOrPresent(one),
  );
  const files = [
    ...slots.flatMap(({ slot }) => findKubeconfigFile(slot) ?? []),
    ...facts.inventory.nodes.flatMap(({ notes }) =>
      notes.flatMap(({ code, address }) => (code.startsWith("kubeconfig-") ? address : [])),
    ),
  ];
  const kubeconfigs = distinctBy(files, formatAddress).flatMap((file) =>
    listEntries(
      file,
      slots.filter(({ slot }) => findKubeconfigFile(slot)?.path === file.path),
      readings,
    ),
  );
  const known = new Set(files.map(formatAddress));
  const withoutCertificate = facts.inventory.nodes
    .flatMap(({ search }) => search?.files ?? [])
    .filter((file) => !known.has(formatAddress(file)) && mayBeKubeconfig(file, readings))
    .flatMap((file) => listEntries(file, [], readings))
    .filter(({ hasOtherCredential, cluster }) => hasOtherCredential && cluster !== undefined);
  return { ...facts, kubeconfigs: [...kubeconfigs, ...withoutCertificate] };
}

function mayBeKubeconfig(file: Address, readings: Readings): boolean {
  const reading = readings.get(formatAddress(file));
  return reading?.state === "present" && Buffer.from(reading.bytes).includes("contexts");
}

function listEntries(
  file: Address,
  slots: readonly SlotFacts[],
  readings: Readings,
): readonly KubeconfigEntry[] {
  const withoutUser = {
    file,
    name: null,
    slot: slots[0]?.slot.id ?? null,
    trusted: null,
    hasOtherCredential: false,
    serverName: null,
    contexts: [],
    currentContext: null,
    hasCurrentContext: false,
    isCurrent: false,
    isAlone: false,
  };
  const reading = readings.get(formatAddress(file));
  if (reading?.state !== "present") return [withoutUser];
  const root = attempt(() => parseKubeconfigTree(decodeYaml(reading.bytes)));
  if (isAppError(root)) return [withoutUser];
  const kubeconfig = attempt(() => readKubeconfig(root));
  if (isAppError(kubeconfig) || kubeconfig.users.length === 0) return [withoutUser];
  const { users, clusters, contexts, currentContext = null } = kubeconfig;
  return users.map((user) => {
    const stored = slots.find((one) => isSlotOfUser(one, user));
    const name = stored?.cluster?.name ?? findClusterName(kubeconfig, user);
    const cluster = clusters.find((one) => one.name === name);
    const keyAt =
      stored &&
      user.certificate?.form === "embedded" &&
      user.key?.form === "file" &&
      resolveFromKubeconfig(file, user.key.path);
    return {
      file,
      name: user.name,
      slot: stored?.slot.id ?? null,
      ...observeCluster(reading.facts, cluster, readings),
      hasOtherCredential: user.other.length > 0,
      ...readEntrySettings(root, { cluster: name, user: user.name }),
      serverName: cluster?.serverName ?? null,
      ...(keyAt && { keyFile: keyAt }),
      ...(keyAt && readings.has(formatAddress(keyAt)) && { key: readKeyAt(keyAt, readings) }),
      contexts: contexts.filter((one) => one.user === user.name).map((one) => one.name),
      currentContext,
      hasCurrentContext: contexts.some((one) => one.name === currentContext),
      isCurrent: currentUser(kubeconfig) === user,
      isAlone: users.length === 1 && clusters.length === 1,
    };
  });
}

function isSlotOfUser({ slot: { holder, name } }: SlotFacts, user: KubeconfigUser): boolean {
  if (holder.form === "kubeconfig") return holder.user === user.name;
  if (user.certificate?.form !== "file") return false;
  if (name.includes("#")) return name.endsWith(`#${user.name}`);
  // The kubeconfig may have a relative path.
  return holder.certificate.path.endsWith(user.certificate.path.replace(/^.*[./]\//, ""));
}

function findClusterName({ contexts, currentContext }: Kubeconfig, user: KubeconfigUser): string | undefined {
  const own = contexts.filter((context) => context.user === user.name);
  return (own.find(({ name }) => name === currentContext) ?? own[0])?.cluster;
}
