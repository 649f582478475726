// Distinguishes a worker that has a few control-plane files from a control-plane node that lost its manifests.
import type { CertificateSlot } from "../../../core/model/pki/inventory.ts";
import { type Discovery, expandPathTemplate } from "../context.ts";
import { adoptSlot, type AdoptionContext } from "./adopt.ts";
import { anyIdentity } from "./observed-slot.ts";

/** Operators copy a CA key or an etcd pair to a worker. Only a control-plane node has more such files than this. */
const maxCopiedFiles = 2;

/**
 * Returns true if the files of this node show that it runs no API server, scheduler or controller-manager. Client certificates
 * and admin kubeconfigs are no evidence either way: kubespray, for example, puts `apiserver-etcd-client` on every worker for
 * Cilium.
 */
export async function isWorkerByFiles(discovery: Discovery): Promise<boolean> {
  const { profile, pods, view } = discovery;
  const components = profile.consumers.filter(({ name }) => name !== "etcd");
  for (const { name, manifest } of components) {
    // A manifest that does not parse is evidence too.
    if (pods.has(name) || (await view.read(expandPathTemplate(discovery, manifest))).state === "present")
      return false;
  }
  let count = 0;
  for (const template of controlPlaneOnlyFiles(discovery))
    if ((await view.read(expandPathTemplate(discovery, template))).state !== "absent") count += 1;
  return count === 0 || (count <= maxCopiedFiles && (await isWorker(discovery)));
}

/**
 * Returns the files that indicate a control plane: serving certificates, component kubeconfigs and signing keys. Excludes etcd's
 * files if etcd runs here.
 */
function controlPlaneOnlyFiles({ profile, pods }: Discovery): readonly string[] {
  const counts = ({ part }: { readonly part?: string | undefined }): boolean =>
    part !== "etcd" || !pods.has("etcd");
  return [
    ...profile.certificates
      .filter((one) => counts(one) && one.usages.includes("serverAuth"))
      .map(({ certificate }) => certificate),
    ...profile.kubeconfigs.filter(({ flags, role }) => flags && role !== "kubelet").map(({ path }) => path),
    ...profile.authorities.filter(counts).map(({ key }) => key),
    ...profile.keyPairs.map(({ privateKey }) => privateKey),
  ];
}

/**
 * Selects the client certificates in `described` that exist on a worker node. Their subjects are not checked, because the
 * control-plane components that require a specific subject do not run on workers.
 */
export async function workerClients(
  { view }: Discovery,
  described: readonly CertificateSlot[],
): Promise<readonly CertificateSlot[]> {
  const clients: CertificateSlot[] = [];
  for (const slot of described) {
    if (slot.holder.form !== "pem" || !slot.expected.usages.includes("clientAuth")) continue;
    if ((await view.read(slot.holder.certificate.path)).state !== "absent")
      clients.push({ ...slot, expected: anyIdentity, optional: true });
  }
  return clients;
}

/**
 * Handles client certificates on a worker that lacks the certificate of their expected CA, which is normal for every CA except the
 * cluster's main CA. Such a client certificate is treated as if the profile did not list it: its issuer is determined from its
 * signature.
 */
export async function withoutAbsentAuthorities(
  context: AdoptionContext,
  clients: readonly CertificateSlot[],
): Promise<readonly CertificateSlot[]> {
  const result: CertificateSlot[] = [];
  for (const slot of clients) {
    // The kubelet needs the main CA, so that one is reported as missing.
    const authority = context.authorities.find(({ name }) => name === slot.authority && name !== "ca");
    const isAbsent = authority && (await context.view.read(authority.certificate.path)).state === "absent";
    const unlisted: CertificateSlot = { ...slot, authority: null, management: "observe", optional: false };
    result.push(isAbsent ? await adoptSlot(context, unlisted) : slot);
  }
  return result;
}

/** Checks whether the node has a kubeconfig for the kubelet. Used to detect that an etcd host is also a worker node. */
export async function isWorker(discovery: Discovery): Promise<boolean> {
  for (const { role, path } of discovery.profile.kubeconfigs)
    if (
      role === "kubelet" &&
      (await discovery.view.read(expandPathTemplate(discovery, path))).state !== "absent"
    )
      return true;
  return false;
}
