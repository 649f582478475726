// Recognizes the files that may hold a user's credential, which the operator has to name for each renewal.
import { chainsToAnchor } from "../../../core/checks/certificates/issuer-checks.ts";
import { mayBeOfUser } from "../../../core/checks/kubeconfigs/user-credential.ts";
import type { ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import type { AuthoritySlot } from "../../../core/model/pki/inventory.ts";
import { isInHome, isInUserHome } from "../../../core/model/pki/kubeconfig-file.ts";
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

/**
 * Separates users' credentials from the files of the processes that a person has started. Using one is no reason to renew it.
 * Neither is a cron job that names a file in a user's home, because the job can outlast the user's access.
 */
export async function separateUserFiles(
  discovery: DiscoveryContext,
  processes: readonly ConfiguredProcess[],
  authorities: readonly AuthoritySlot[],
): Promise<{ readonly services: readonly ConfiguredProcess[]; readonly ofUsers: readonly string[] }> {
  const byHand = new Set(await listStartedByHand(discovery.view));
  const separated = processes.map(async (process) => {
    const paths = process.files
      .map(({ path }) => path)
      .filter((path) => byHand.has(process.source) || (process.runBy === "cron" && isInUserDirectory(path)));
    const own = await selectUserFiles(discovery, paths, authorities);
    const files = process.files.filter(({ path, source }) => !own.includes(path) && !own.includes(source));
    return { service: { ...process, files }, own };
  });
  const results = await Promise.all(separated);
  return { services: results.map(({ service }) => service), ofUsers: results.flatMap(({ own }) => own) };
}

function isInUserDirectory(path: string): boolean {
  return path.startsWith("/home/") || isInUserHome(path);
}
