// Finds the cluster's kubeconfigs in home directories, for distributions whose certificates Perennial checks but does not renew.
import { chainsToAnchor } from "../../../core/checks/certificates/issuer-checks.ts";
import { certificatesIn } from "../../../core/checks/observe.ts";
import type { Kubeconfig } from "../../../core/formats/kubeconfig.ts";
import type { OwnerProcedure } from "../../../core/model/cluster/owner.ts";
import type { CertificateSlot } from "../../../core/model/pki/inventory.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { equalBytes } from "../../../core/pki/der.ts";
import type { DiscoveryContext } from "../context.ts";
import { readCertificateFile } from "./find-issuer.ts";
import { readKubeconfig, readKubeconfigUserSlots } from "./kubeconfigs.ts";
import { expandPattern } from "./patterns.ts";

const homeKubeconfigs = ["/root/.kube/config", "/home/*/.kube/config"];

/** The distribution's own admin kubeconfig, from which the operator can refresh a copy. */
export interface AdminKubeconfig {
  readonly original: string | undefined;
  /** True on an agent that does not write this file. If the file exists there, it is a copy too. */
  readonly isOnServer: boolean;
}

/**
 * Finds the kubeconfigs in home directories whose client certificate was signed by a CA in `stored`, and those that a previous
 * installation has left.
 */
export async function homeCopies(
  discovery: DiscoveryContext,
  stored: readonly CertificateSlot[],
  { original, isOnServer }: AdminKubeconfig,
): Promise<readonly CertificateSlot[]> {
  const anchors: Certificate[] = [];
  for (const { holder } of stored)
    if (holder.form === "pem")
      anchors.push(...(await readCertificateFile(discovery.view, holder.certificate.path)));
  const [admin] = original === undefined ? [] : (await chainsByUser(discovery, original)).values();
  const isAdminCurrent =
    !isOnServer && admin?.[0] !== undefined && chainsToAnchor(admin[0], admin.slice(1), anchors);
  const [current] = original !== undefined && isAdminCurrent ? await readClusters(discovery, original) : [];
  const slots: CertificateSlot[] = [];
  for (const pattern of homeKubeconfigs)
    for (const path of await expandPattern(discovery, pattern)) {
      const chains = await chainsByUser(discovery, path);
      for (const slot of await readKubeconfigUserSlots(discovery, path, { kind: "scan", source: path })) {
        const [leaf, ...others] =
          slot.holder.form === "kubeconfig" ? (chains.get(slot.holder.user) ?? []) : [];
        if (leaf === undefined) continue;
        if (!chainsToAnchor(leaf, others, anchors)) {
          if (current && (await expectsOtherCa(discovery, slot, current)))
            slots.push({ ...slot, optional: true, ownerProcedures: [] });
          continue;
        }
        // Suggest overwriting the file only if it is a copy of the admin kubeconfig. Any other file would lose its other users or
        // gain admin rights.
        const isCopy =
          chains.size === 1 && admin?.[0] !== undefined && equalBytes(admin[0].subjectDer, leaf.subjectDer);
        slots.push({
          ...slot,
          ownerProcedures: isCopy ? copyAgain({ original, isOnServer }, path) : [],
        });
      }
    }
  return slots;
}

async function readClusters(discovery: DiscoveryContext, path: string): Promise<Kubeconfig["clusters"]> {
  return (await readKubeconfig(discovery, path, "told by its slot"))?.clusters ?? [];
}

/** Checks whether a kubeconfig's user connects to the server of `current`, but embeds another CA. */
async function expectsOtherCa(
  discovery: DiscoveryContext,
  { holder }: CertificateSlot,
  { server, authority }: Kubeconfig["clusters"][number],
): Promise<boolean> {
  if (holder.form !== "kubeconfig" || authority.form !== "embedded") return false;
  const own = (await readClusters(discovery, holder.file.path)).find(({ name }) => name === holder.cluster);
  return (
    own?.authority.form === "embedded" &&
    own.server === server &&
    !equalBytes(own.authority.pem, authority.pem)
  );
}

/** Maps each user of a kubeconfig to its certificate chain, which is empty if it is not embedded. */
async function chainsByUser(
  discovery: DiscoveryContext,
  path: string,
): Promise<ReadonlyMap<string, readonly Certificate[]>> {
  const { users = [] } = (await readKubeconfig(discovery, path, "told by its slot")) ?? {};
  return new Map(
    users.map(({ name, certificate }) => [
      name,
      certificate?.form === "embedded" ? certificatesIn(certificate.pem) : [],
    ]),
  );
}

/**
 * Returns the commands that refresh a copy, or none if the path would need quoting: procedures are printed unquoted. `cp` keeps
 * the copy's owner and mode, and fails if it is a link to the original.
 */
export function copyAgain(
  { original, isOnServer }: AdminKubeconfig,
  path: string,
): readonly OwnerProcedure[] {
  if (original === undefined || !/^[\w./@-]+$/.test(path)) return [];
  const backUp = `cp -p ${path} ${path}.old`;
  return isOnServer
    ? [{ for: "copy-from-server", on: "node", run: [backUp, `scp root@SERVER:${original} ${path}`] }]
    : [{ for: "kubeconfig", on: "node", run: [backUp, `cp ${original} ${path}`] }];
}
