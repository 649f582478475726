// Reads the certificates in found files and kubeconfigs.
import { hasTruncatedUser, isLargeBundle } from "../../../core/checks/certificates/found-files.ts";
import type { CertificateSlot } from "../../../core/model/pki/inventory.ts";
import { isInHome } from "../../../core/model/pki/kubeconfig-file.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { commonName, parseName } from "../../../core/pki/names.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { DiscoveryContext } from "../context.ts";
import { readCertificates } from "../files/adopt.ts";
import type { StoredLeaf } from "../files/backup-copies.ts";
import { readCertificateFile } from "../files/find-issuer.ts";
import { readKubeconfig } from "../files/kubeconfigs.ts";
import { getSlotPath } from "../files/observed-slot.ts";
import { slotsInFile } from "../files/stored-credentials.ts";

export type LeafWithSlot = StoredLeaf & {
  readonly slot: CertificateSlot;
  readonly chain: readonly Certificate[];
};

export async function describeLeaves(
  view: NodeView,
  slots: readonly CertificateSlot[],
): Promise<readonly LeafWithSlot[]> {
  const chains = await Promise.all(slots.map(({ holder }) => readCertificates(view, holder)));
  return slots.flatMap((slot, index) => {
    const chain = chains[index] ?? [];
    const [leaf] = chain;
    if (leaf === undefined) return [];
    return { slot, chain, path: getSlotPath(slot), commonName: commonName(parseName(leaf.subjectDer)) ?? "" };
  });
}

/** Returns the certificates in `paths` that `belongs` accepts. The key of any other certificate is not read. */
export async function readLeaves(
  discovery: DiscoveryContext,
  paths: readonly string[],
  belongs: (path: string, chain: readonly Certificate[]) => boolean,
): Promise<readonly LeafWithSlot[]> {
  const { view } = discovery;
  const slots = await Promise.all(
    paths.map(async (path) => {
      const reading = await view.read(path);
      if (reading.state !== "present" || isLargeBundle(reading.bytes)) return [];
      const kubeconfig = isInHome(path) && (await readKubeconfig(discovery, path, "told by its slot"));
      if (kubeconfig && hasTruncatedUser(kubeconfig)) return [];
      const chain = await readCertificateFile(view, path);
      return chain.length === 0 || belongs(path, chain) ? slotsInFile(discovery, path) : [];
    }),
  );
  return (await describeLeaves(view, slots.flat())).filter(({ path, chain }) => belongs(path, chain));
}
