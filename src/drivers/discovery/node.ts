// Builds the `NodeInventory` of one node from its profile, manifests, kubelet configuration and kubeconfigs.
import { posix } from "node:path";
import { type StaticPod, resolveHostPath, imageVersion } from "../../core/formats/manifest.ts";
import { addressAt, fileAddress } from "../../core/model/address.ts";
import type { ConfiguredProcess } from "../../core/model/cluster/processes.ts";
import {
  type AuthoritySlot,
  type CertificateSlot,
  type Consumer,
  isAdoptable,
  type MissingManifest,
  type NodeInventory,
} from "../../core/model/pki/inventory.ts";
import type { CertificateDescription, Profile } from "../../core/profile/profile.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import {
  type Discovery,
  flagPath,
  flagValue,
  isFlagged,
  expandPathTemplate,
  hasControlPlane,
} from "./context.ts";
import { adoptInUse } from "./files/adopt.ts";
import { findEtcdPeerAuthority } from "./files/authority-files.ts";
import {
  authoritySlot,
  certificateSlot,
  keyPairSlot,
  scanUnlistedCertificates,
} from "./files/described-slots.ts";
import { findIssuerName } from "./files/find-issuer.ts";
import { discoverKubeconfigs } from "./files/kubeconfigs.ts";
import {
  overrideDefaultParams,
  isNonKubeadmKubelet,
  isRotationOff,
  kubeletClient,
  applyKubeletDirectories,
  readKubelet,
  runtimeEndpointOf,
} from "./files/kubelet-files.ts";
import { kubeletServing } from "./files/kubelet-serving.ts";
import { namedSlots } from "./files/named-slots.ts";
import {
  isInPluginDirectory,
  networkPluginSlots,
  withPluginAuthority,
} from "./files/network-plugin-slots.ts";
import { expandPattern, firstPresent } from "./files/patterns.ts";
import { rememberedPaths } from "./files/remembered-paths.ts";
import { matchRequested, requestedSlots } from "./files/requested-files.ts";
import { isWorkerByFiles, withoutAbsentAuthorities, workerClients, isWorker } from "./files/worker-files.ts";
import { discoverInstallation } from "./installation.ts";
import { discoverPlatform } from "./platform.ts";
import { discoverAllProcesses, snapArguments, type ProcessSources } from "./processes/all-processes.ts";
import { etcdMembership } from "./processes/etcd-membership.ts";
import { detectEtcdTopology } from "./processes/etcd-topology.ts";
import { discoverEtcdUnit } from "./processes/etcd-unit.ts";
import { findMountingPods, podConsumers } from "./processes/mounting-pods.ts";
import { findNamedSlots, withReaders } from "./processes/readers.ts";
import { readPods } from "./processes/static-pods.ts";
import { selectNodeAuthorities, selectNodeCertificates, isEtcdRunByUnit } from "./profile-parts.ts";
import { findIdentifyingFile } from "./recognize.ts";
import { withFoundFiles } from "./search/found-files.ts";
import { selectUserFiles, separateUserFiles } from "./search/user-files.ts";

/**
 * Checks whether a profile (the description of a Kubernetes distribution) matches the node. The node must satisfy the profile's detection
 * rule, or be an etcd host with only a systemd unit. If the profile lists files that distinguish it from similar distributions
 * (`markerFiles`), at least one of them must exist too.
 */
export async function nodeMatchesProfile(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<boolean> {
  const { recognise, markerFiles = [] } = profile;
  const pathOf = (template: string): string => expandPathTemplate({ profile, params }, template);
  // Markers distinguish distributions, so one that is unreadable or was not collected does not count.
  let isMarked = markerFiles.length === 0;
  for (const mark of markerFiles) isMarked ||= (await view.read(pathOf(mark))).state === "present";
  if (!isMarked) return false;
  if ((await findIdentifyingFile(view, recognise, pathOf)) !== null) return true;
  // An etcd unit alone is not enough for a profile of systemd units.
  return profile.processes !== "units" && (await hasEtcdUnit(view, profile, params));
}

/**
 * Checks for an etcd unit, which identifies an etcd host without Kubernetes files. An etcd without certificates, as packages
 * install it, does not count.
 */
async function hasEtcdUnit(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<boolean> {
  for (const { unit } of profile.consumers) {
    if (unit === undefined) continue;
    const { started, note } = await discoverEtcdUnit(view, expandPathTemplate({ profile, params }, unit));
    if (started !== null || note !== null) return true;
  }
  return false;
}

/**
 * Discovers the CAs, certificates and kubeconfigs that the profile describes, at the paths in the node's configuration. Also
 * includes the files that the operator specified in `paths`.
 */
export async function discoverNode(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
  paths: readonly string[] = [],
): Promise<NodeInventory> {
  const kubelet = await readKubelet(view, profile, params);
  const initial = await openDiscovery(view, profile, applyKubeletDirectories(profile, params, kubelet));
  initial.notes.push(...kubelet.notes);
  const seen = await processesOf(initial, kubelet);
  const missing = await absentManifests(initial, seen);
  const discovery =
    missing.length === 0
      ? initial
      : await (await import("./processes/missing-manifests.ts")).withRestoredManifests(initial, missing);
  const processes = discovery === initial ? seen : await processesOf(discovery, kubelet);
  const runsElsewhere =
    isNonKubeadmKubelet(discovery, kubelet) ||
    processes.some(({ component, runBy }) => component === "kube-apiserver" && runBy !== "static-pod");
  const etcd = await detectEtcdTopology(discovery, runsElsewhere);
  const kubeconfigs = await discoverKubeconfigs(discovery, view.node);
  const hasKubelet = etcd !== "alone" || (await isWorker(discovery));
  const ofPeers = await findEtcdPeerAuthority(discovery);
  const authorities: AuthoritySlot[] = [];
  for (const description of [
    ...(await selectNodeAuthorities(discovery, { etcd, hasKubelet, logins: kubeconfigs.slots })),
    ...(ofPeers ? [ofPeers] : []),
  ])
    authorities.push(await authoritySlot(discovery, description, { etcd, processes }));
  const tokenKeys = new Set(
    processes.flatMap(({ files }) => files.flatMap(({ role, path }) => (role === "token-key" ? [path] : []))),
  );
  const described: CertificateSlot[] = [];
  for (const one of selectNodeCertificates(discovery, { etcd, authorities })) {
    const certificate = ofPeers && one.names === "etcd-peer" ? { ...one, authority: ofPeers.name } : one;
    const { servers } = kubeconfigs;
    const issuer = profile.processes === "units" ? await issuerOf(discovery, certificate, authorities) : null;
    described.push(certificateSlot(discovery, certificate, { etcd, authorities, servers, issuer }));
  }
  const isControlPlane =
    profile.processes === "units"
      ? hasControlPlane(discovery)
      : discovery.pods.size > 0 ||
        ((await anyPresent(view, described)) && !(await isWorkerByFiles(discovery)));
  const adoption = {
    view,
    authorities: isControlPlane ? authorities : await withPluginAuthority(view, authorities),
    tokenKeys,
  };
  // Only the certificates that the profile lists count here, because workers also have a kubelet serving certificate.
  const own =
    isControlPlane || profile.processes === "units"
      ? described
      : await withoutAbsentAuthorities(adoption, await workerClients(discovery, described));
  const isWorkerNode =
    profile.processes === "units"
      ? !isControlPlane
      : hasKubelet && (!isControlPlane || isEtcdRunByUnit(discovery)) && (await isWorkerByFiles(discovery));
  // A worker that uses systemd units also has a kubeconfig for kube-proxy.
  const isOfUnit = ({ origin, authority }: CertificateSlot): boolean =>
    profile.processes === "units" &&
    origin.kind !== "default" &&
    authorities.some(({ name }) => name === authority);
  const profileKubeconfigs = kubeconfigs.slots
    .filter(
      (slot) =>
        isOfUnit(slot) ||
        (isControlPlane && (etcd !== "alone" || slot.optional)) ||
        (hasKubelet && slot.management !== "renew"),
    )
    .map((slot) =>
      slot.management === "kubelet" && isRotationOff(kubelet)
        ? { ...slot, isRotationOff: true as const }
        : slot,
    );
  const ofProfile = [...own, ...profileKubeconfigs];
  const known =
    profile.processes === "units"
      ? ofProfile.map((slot) => preserveManualSettings(slot, tokenKeys))
      : ofProfile;
  const platform = await discoverPlatform(discovery, own);
  const shown = [
    ...known,
    ...(known.some(({ name }) => name === "kubelet-server")
      ? []
      : await kubeletServing(discovery, kubelet, adoption)),
    ...(await kubeletClient(discovery, known)),
  ];
  const keyPairs =
    isControlPlane && etcd !== "alone"
      ? profile.keyPairs
          .filter(({ flags }) => profile.processes !== "units" || isPairNamed(discovery, flags))
          .map((pair) => keyPairSlot(discovery, pair))
      : [];
  const socket = runtimeEndpointOf(kubelet)?.replace(/^unix:(?:\/\/)?/, "");
  const pods = await findMountingPods(view, processes, socket);
  const { services, ofUsers } = await separateUserFiles(discovery, processes, authorities);
  const ofProcesses = await namedSlots(discovery, services, pathsOf(shown, authorities));
  // The plugins' directories have their own rules for copies.
  const podFiles = pods.flatMap(({ files }) => files).filter(({ path }) => !isInPluginDirectory(path));
  const named = [
    ...ofProcesses,
    ...(await namedSlots(discovery, [{ files: podFiles }], pathsOf([...shown, ...ofProcesses], authorities))),
  ];
  const files = [...services.flatMap((process) => process.files), ...podFiles];
  const inUse = new Set((await findNamedSlots(view, files, [...shown, ...named])).map(({ id }) => id));
  const configured = await adoptInUse(adoption, [...shown, ...named], inUse);
  const ofPlugins = await networkPluginSlots(adoption, configured);
  const traced = [...configured, ...ofPlugins];
  const remembered = await rememberedPaths(view);
  const userFiles = await selectUserFiles(discovery, remembered, authorities);
  const byPath = [...paths, ...remembered.filter((path) => !userFiles.includes(path))];
  const offered = [...traced, ...(await requestedSlots(discovery, byPath, traced))];
  const selected = new Set((await matchRequested(view, byPath, offered)).flatMap((match) => match.slots));
  const slots = await adoptInUse(adoption, offered, selected);
  const byRequest = slots.filter((slot) => isAdoptable(slot) && !traced.includes(slot));
  // No configuration on the node specifies which process reads these.
  const mounted =
    profile.dependents === "pods"
      ? []
      : [...(isControlPlane || profile.processes === "units" ? [] : own), ...ofPlugins, ...byRequest];
  const issuers = new Set(
    [...own, ...slots.filter(({ isAdopted }) => isAdopted)].map((one) => one.authority),
  );
  const isUsed = ({ name }: AuthoritySlot): boolean => isControlPlane || name === "ca" || issuers.has(name);
  const { certificates, ...found } = await withFoundFiles(
    discovery,
    {
      ...adoption,
      isControlPlane,
      named: files.flatMap(({ role, path }) => (role === "certificate" ? path : [])),
      userFiles: [...userFiles, ...ofUsers],
    },
    [
      ...slots,
      ...(
        await scanUnlistedCertificates(discovery, [...shown, ...named, ...byRequest], {
          authorities,
          tokenKeys,
        })
      ).filter(({ id }) => !slots.some((slot) => slot.id === id)),
    ],
  );
  const consumers = await consumersOf(discovery);
  return {
    node: view.node,
    ...(isWorkerNode ? { isWorker: true } : {}),
    authorities: adoption.authorities.filter(isUsed),
    certificates,
    ...found,
    ...(paths.length === 0 ? {} : { requested: await matchRequested(view, paths, certificates) }),
    keyPairs,
    consumers: await withReaders(discovery, {
      processes,
      slots,
      consumers,
      pods: await podConsumers(view, pods, { named: slots.filter(isAdoptable), mounted }),
      socket,
    }),
    // A damaged kubeconfig that a process names is reported by its slot.
    notes: discovery.notes.filter(
      ({ code, address }) =>
        code !== "found-kubeconfig-broken" || !files.some(({ path }) => path === address.path),
    ),
    processes,
    installation: await discoverInstallation(discovery, kubelet, consumers),
    ...(profile.externalCopies === undefined ? {} : { elsewhere: profile.externalCopies }),
    ...(await settingsOf(discovery)),
    ...((await firstPresent(discovery, profile.distributorFiles ?? [])) === undefined
      ? {}
      : { handsOut: true }),
    ...(discovery.copies.length === 0 ? {} : { copiedManifests: discovery.copies }),
    ...(missing.length === 0 ? {} : { missingManifests: missing }),
    ...platform,
  };
}

async function processesOf(
  { view, pods, others, notes }: Discovery,
  kubelet: ProcessSources["kubelet"],
): Promise<readonly ConfiguredProcess[]> {
  // An etcd unit that cannot be resolved is reported by its note, and its contents are ignored.
  const unclear = new Set(
    notes.flatMap(({ code, address }) => (code === "etcd-unit-unclear" ? [address.path] : [])),
  );
  const all = await discoverAllProcesses(view, {
    pods: [...pods.values(), ...others],
    kubelet,
    argumentDirectories: snapArguments,
  });
  return all.filter(({ source }) => !unclear.has(source));
}

/** Returns the paths that already have a slot, including kubeconfigs that reference a certificate file. */
function pathsOf(
  slots: readonly CertificateSlot[],
  authorities: readonly AuthoritySlot[],
): ReadonlySet<string> {
  return new Set([
    ...slots.flatMap(({ holder, origin }) => [
      holder.form === "pem" ? holder.certificate.path : holder.file.path,
      ...(origin.kind === "kubeconfig" && origin.source !== undefined ? [origin.source] : []),
    ]),
    ...authorities.map(({ certificate }) => certificate.path),
  ]);
}

/**
 * Creates the state that the discovery functions share for one node. If the API server's flags point to a non-default certificate
 * directory, that directory is assumed for all certificates, because kubeadm keeps them in one directory (certificatesDir).
 */
export async function openDiscovery(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<Discovery> {
  const discovery = { view, profile, params, ...(await readPods(view, profile, params)) };
  const client = flagPath(discovery, "kube-apiserver", "client-ca-file", "{pkiDir}/ca.crt");
  const serving = flagPath(discovery, "kube-apiserver", "tls-cert-file", "{pkiDir}/apiserver.crt");
  const pkiDir = posix.dirname(client.path);
  if (pkiDir !== posix.dirname(serving.path)) return discovery;
  return { ...discovery, params: { ...params, ...overrideDefaultParams(profile, params, { pkiDir }) } };
}

async function anyPresent(view: NodeView, slots: readonly CertificateSlot[]): Promise<boolean> {
  for (const slot of slots) {
    if (slot.holder.form !== "pem") continue;
    const reading = await view.read(slot.holder.certificate.path);
    if (reading.state !== "absent") return true;
  }
  return false;
}

/** Marks a manually created certificate so that renewal preserves its validity period and any token-signing key. */
function preserveManualSettings(slot: CertificateSlot, tokenKeys: ReadonlySet<string>): CertificateSlot {
  const { holder } = slot;
  const paths = holder.form === "pem" ? [holder.certificate.path, holder.key?.path ?? ""] : [];
  const signsTokens = paths.some((path) => tokenKeys.has(path));
  return { ...slot, keepsValidity: true, ...(signsTokens ? { signsTokens } : {}) };
}

/** Returns the CA that signed a certificate, preferring the one that the profile names. */
async function issuerOf(
  discovery: Discovery,
  { flags, certificate, authority }: CertificateDescription,
  authorities: readonly AuthoritySlot[],
): Promise<string | null> {
  const { path } = flagPath(discovery, flags?.of, flags?.certificate, certificate);
  const defaultFirst = authorities.toSorted(
    (one, other) => Number(other.name === authority) - Number(one.name === authority),
  );
  return findIssuerName(discovery.view, path, defaultFirst);
}

function isPairNamed(discovery: Discovery, flags: Profile["keyPairs"][number]["flags"]): boolean {
  if (flags === undefined) return false;
  const { of, publicKey, privateKey } = flags;
  return [publicKey, privateKey].every((certificate) => isFlagged(discovery, { of, certificate }));
}

async function consumersOf(discovery: Discovery): Promise<readonly Consumer[]> {
  const { node } = discovery.view;
  const etcd = discovery.pods.get("etcd");
  const membership = etcd && (await etcdMembership(discovery.view, etcd.pod));
  return discovery.profile.consumers.flatMap(({ name, reads }) => {
    const entry = discovery.pods.get(name);
    if (!entry) return [];
    const version = entry.pod.containers
      .map((container) => imageVersion(container.image))
      .find((v) => v !== undefined);
    return [
      {
        node,
        name,
        manifest: entry.unit === undefined ? fileAddress(node, entry.manifest) : null,
        version: version ? `${version.major}.${version.minor}.${version.patch}` : null,
        slots: reads.map((slot) => `${node}/${slot}`),
        ...(entry === etcd && membership),
        ...signingIn(entry.pod),
      },
    ];
  });
}

/** Returns the missing manifests. Loads the search module only if a component has no pod. */
async function absentManifests(
  discovery: Discovery,
  processes: readonly ConfiguredProcess[],
): Promise<readonly MissingManifest[]> {
  const { size } = discovery.pods;
  const { consumers } = discovery.profile;
  const isWhole =
    size === consumers.length ||
    (size === 0 &&
      consumers.every(({ movedManifest }) => movedManifest === undefined) &&
      (await isWorkerByFiles(discovery)));
  return isWhole
    ? []
    : (await import("./processes/missing-manifests.ts")).missingManifests(discovery, processes);
}

async function settingsOf(discovery: Discovery): Promise<Pick<NodeInventory, "settings">> {
  const { profile, params, view } = discovery;
  const settings = (profile.settings ?? []).map(async ({ file, to, ...setting }) =>
    (await expandPattern(discovery, file)).map((path) => ({
      ...setting,
      file: addressAt(view, path),
      to: expandPathTemplate({ profile, params }, to),
    })),
  );
  return settings.length === 0 ? {} : { settings: (await Promise.all(settings)).flat() };
}

function signingIn(pod: StaticPod): Pick<Consumer, "signing"> {
  const flag = flagValue(pod, "cluster-signing-cert-file");
  return flag?.startsWith("/") ? { signing: { file: resolveHostPath(pod, flag), flag } } : {};
}
