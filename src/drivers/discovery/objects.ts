// Builds a `NodeInventory` for a hosted control plane (one that runs in the pods of another cluster) from its profile, workloads
// and Secrets.
import { posix } from "node:path";
import { resolveHostPath, imageVersion } from "../../core/formats/manifest.ts";
import { addressAt } from "../../core/model/address.ts";
import { hostedControlPlane } from "../../core/model/cluster/capabilities.ts";
import type { ConfiguredProcess } from "../../core/model/cluster/processes.ts";
import type {
  AuthoritySlot,
  CertificateSlot,
  Consumer,
  NodeInventory,
  SlotId,
} from "../../core/model/pki/inventory.ts";
import type { CertificateDescription, Profile } from "../../core/profile/profile.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import { type Discovery, flagPath, type ProcessDefinition } from "./context.ts";
import {
  authoritySlot,
  certificateSlot,
  keyPairSlot,
  scanUnlistedCertificates,
} from "./files/described-slots.ts";
import { findIssuerName } from "./files/find-issuer.ts";
import { discoverKubeconfigs } from "./files/kubeconfigs.ts";
import { namedSlots } from "./files/named-slots.ts";
import { pemCopies } from "./files/pem-copies.ts";
import { listPodCommands } from "./processes/commands.ts";
import { detectEtcdTopology } from "./processes/etcd-topology.ts";
import { resolveProcessFiles } from "./processes/processes.ts";
import { readPods } from "./processes/static-pods.ts";
import { selectNodeAuthorities, selectNodeCertificates } from "./profile-parts.ts";

export async function discoverObjects(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<NodeInventory> {
  const discovery: Discovery = { view, profile, params, ...(await readPods(view, profile, params)) };
  const etcd = await detectEtcdTopology(discovery);
  const { slots: kubeconfigs, servers } = await discoverKubeconfigs(discovery, view.node);
  const usual = await Promise.all(
    (await selectNodeAuthorities(discovery, { etcd, hasKubelet: false, logins: [] })).map((one) =>
      authoritySlot(discovery, one, { etcd, processes: [] }),
    ),
  );
  const signed = await Promise.all(
    selectNodeCertificates(discovery, { etcd, authorities: usual }).map(async (one) => ({
      one,
      issuer: await issuerInstead(discovery, one, usual),
    })),
  );
  const isReplaced = (name: string): boolean =>
    signed.some(({ one, issuer }) => one.authority === name && issuer !== null);
  const authorities = usual.filter(({ name }) => !isReplaced(name));
  const described = signed.map(({ one, issuer }) =>
    certificateSlot(discovery, one, { etcd, authorities, servers, issuer }),
  );
  const commands = [...discovery.pods.values()].flatMap(({ pod, manifest }) =>
    listPodCommands(pod, manifest),
  );
  // Only the files of Kubernetes components matter here, not other files that clients read.
  const processes = await resolveProcessFiles(
    view,
    commands.filter(({ component }) => component !== null),
  );
  const known = [...described, ...kubeconfigs];
  const paths = new Set([
    ...known.flatMap(pathsOf),
    ...authorities.map(({ certificate }) => certificate.path),
  ]);
  const copies = await pemCopies(discovery, described, paths);
  for (const path of copies.flatMap(pathsOf)) paths.add(path);
  const slots = [...known, ...copies, ...(await namedSlots(discovery, processes, paths))];
  const tokenKeys = findTokenKeys(discovery, processes);
  const signers = findTokenSigners(discovery, slots, tokenKeys);
  return {
    node: view.node,
    ...hostedControlPlane,
    authorities,
    certificates: [
      ...slots.map((slot) => (signers.has(slot.id) ? { ...slot, signsTokens: true as const } : slot)),
      ...(await scanUnlistedCertificates(discovery, slots, { authorities, tokenKeys })),
    ],
    keyPairs: profile.keyPairs.map((pair) => keyPairSlot(discovery, pair)),
    consumers: consumersOf(discovery, slots),
    notes: discovery.notes,
    processes,
  };
}

/** Returns the CA that signed a certificate if its usual CA is missing, as in older versions with fewer CAs. Otherwise null. */
async function issuerInstead(
  discovery: Discovery,
  { authority, certificate, flags }: CertificateDescription,
  authorities: readonly AuthoritySlot[],
): Promise<string | null> {
  const { view } = discovery;
  const usual = authorities.find(({ name }) => name === authority);
  if (usual === undefined || (await view.read(usual.certificate.path)).state !== "absent") return null;
  const { path } = flagPath(discovery, flags?.of, flags?.certificate, certificate);
  return findIssuerName(view, path, authorities);
}

/** Returns the profile's consumers in order, followed by every other workload that mounts one of the certificates. */
function consumersOf(
  { profile, pods, others, view }: Discovery,
  slots: readonly CertificateSlot[],
): readonly Consumer[] {
  const consumer = (
    name: string,
    { pod, manifest }: ProcessDefinition,
    reads: readonly string[],
  ): readonly Consumer[] => {
    const mounted = new Set(pod.hostPaths.map(({ hostPath }) => hostPath));
    // A volume that mounts a whole Secret also covers keys that the Secret currently lacks.
    const isMounted = (path: string): boolean => mounted.has(path) || mounted.has(posix.dirname(path));
    const found = slots.filter((slot) => pathsOf(slot).some(isMounted));
    // With an external etcd the profile names certificates that have no slot. A process can also read its certificate from a
    // copy.
    const named = slots.filter((slot) => reads.includes(slot.name));
    const copies = found.filter(
      ({ holder, copyOf }) => holder.form === "pem" && named.some(({ id }) => copyOf.includes(id)),
    );
    const read = (reads.length === 0 ? found : [...named, ...copies]).map(({ id }) => id);
    if (read.length === 0) return [];
    const version = pod.containers.map(({ image }) => imageVersion(image)).find((one) => one !== undefined);
    return [
      {
        node: view.node,
        name,
        manifest: addressAt(view, manifest),
        version: version ? `${version.major}.${version.minor}.${version.patch}` : null,
        slots: read,
      },
    ];
  };
  return [
    ...profile.consumers.flatMap(({ name, reads }) => {
      const started = pods.get(name);
      return started === undefined ? [] : consumer(name, started, reads);
    }),
    ...others.flatMap((started) => consumer(started.pod.name, started, [])),
  ];
}

/**
 * Returns the paths of service account token keys. Includes workloads that the profile does not list, because they can also use a
 * key.
 */
function findTokenKeys({ others }: Discovery, processes: readonly ConfiguredProcess[]): ReadonlySet<string> {
  const named = processes.flatMap(({ files }) =>
    files.flatMap(({ role, path }) => (role === "token-key" ? [path] : [])),
  );
  const flagged = others.flatMap(({ pod }) =>
    pod.containers.flatMap(({ name, flags }) =>
      [...flags]
        .filter(([flag]) => /^service-account-.*key-file$/.test(flag))
        .flatMap(([, values]) => values.map((value) => resolveHostPath(pod, value, name))),
    ),
  );
  return new Set([...named, ...flagged]);
}

/** Returns the slots whose key signs or verifies tokens. If that is a copy, its original must keep the key too. */
function findTokenSigners(
  { profile }: Discovery,
  slots: readonly CertificateSlot[],
  tokenKeys: ReadonlySet<string>,
): ReadonlySet<SlotId> {
  const declared = new Set(
    profile.certificates.filter(({ signsTokens }) => signsTokens === true).map(({ name }) => name),
  );
  const signers = slots.filter(
    (slot) => declared.has(slot.name) || pathsOf(slot).some((path) => tokenKeys.has(path)),
  );
  return new Set(signers.flatMap(({ id, copyOf }) => [id, ...copyOf]));
}

function pathsOf({ holder }: CertificateSlot): readonly string[] {
  if (holder.form === "kubeconfig") return [holder.file.path];
  return [holder.certificate.path, ...(holder.key === null ? [] : [holder.key.path])];
}
