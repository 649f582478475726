// Recognizes the files that may hold a user's credential, which the operator has to name for each renewal.
import { chainsToAnchor } from "../../../core/checks/certificates/issuer-checks.ts";
import { mayBeOfUser } from "../../../core/checks/kubeconfigs/user-credential.ts";
import type { AuthoritySlot } from "../../../core/model/pki/inventory.ts";
import { isInHome } from "../../../core/model/pki/kubeconfig-file.ts";
import type { DiscoveryContext } from "../context.ts";
import { readCertificateFile } from "../files/find-issuer.ts";
import { readLeaves } from "./read-leaves.ts";

export async function selectUserFiles(
  discovery: DiscoveryContext,
  paths: readonly string[],
  authorities: readonly AuthoritySlot[],
): Promise<readonly string[]> {
  const ca = authorities.find(({ name }) => name === "ca");
  const selected = paths.map(async (path) => {
    if (isInHome(path)) return [path];
    const anchors = ca ? await readCertificateFile(discovery.view, ca.certificate.path) : [];
    const users = await readLeaves(
      discovery,
      [path],
      (_, [leaf, ...chain]) =>
        leaf !== undefined && mayBeOfUser(leaf) && chainsToAnchor(leaf, chain, anchors),
    );
    return users.length > 0 ? [path] : [];
  });
  return (await Promise.all(selected)).flat();
}
