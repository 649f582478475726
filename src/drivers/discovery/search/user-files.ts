// Recognizes the files that may hold a user's credential, which the operator has to name for each renewal.
import { chainsToAnchor } from "../../../core/checks/certificates/issuer-checks.ts";
import { mayBeOfUser } from "../../../core/checks/kubeconfigs/user-credential.ts";
import type { ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import type { AuthoritySlot } from "../../../core/model/pki/inventory.ts";
import { isInHome } from "../../../core/model/pki/kubeconfig-file.ts";
import type { DiscoveryContext } from "../context.ts";
import { readCertificateFile } from "../files/find-issuer.ts";
import { listStartedByHand } from "../processes/other-processes.ts";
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

/** Removes users' credentials from the files of the processes that a person has started. Using one is no reason to renew it. */
export async function withoutUserFiles(
  discovery: DiscoveryContext,
  processes: readonly ConfiguredProcess[],
  authorities: readonly AuthoritySlot[],
): Promise<readonly ConfiguredProcess[]> {
  const byHand = new Set(await listStartedByHand(discovery.view));
  const remaining = processes.map(async (process) => {
    if (!byHand.has(process.source)) return process;
    const own = await selectUserFiles(
      discovery,
      process.files.map(({ path }) => path),
      authorities,
    );
    return {
      ...process,
      files: process.files.filter(({ path, source }) => !own.includes(path) && !own.includes(source)),
    };
  });
  return Promise.all(remaining);
}
