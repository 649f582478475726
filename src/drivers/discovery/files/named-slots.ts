// Builds certificate locations (slots) for files that processes refer to but the profile does not list. These files are checked,
// and reported if missing, but not renewed.
import { posix } from "node:path";
import type { NamedFile, ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import type { CertificateSlot, Origin } from "../../../core/model/pki/inventory.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { DiscoveryContext } from "../context.ts";
import { resolvePath } from "./adopt.ts";
import { readKubeconfigUserSlots } from "./kubeconfigs.ts";
import { observedSlot } from "./observed-slot.ts";

/**
 * Lists the certificates that the processes refer to, as certificates to check but not renew. A kubeconfig yields one entry per
 * user. Skips the paths in `taken`, which have already been discovered.
 */
export async function namedSlots(
  discovery: DiscoveryContext,
  processes: readonly Pick<ConfiguredProcess, "files">[],
  taken: ReadonlySet<string>,
): Promise<readonly CertificateSlot[]> {
  const known = new Set(taken);
  const slots: CertificateSlot[] = [];
  for (const file of processes.flatMap(({ files }) => files)) {
    // The system CA bundle is maintained by the operating system.
    if (file.role === "token-key" || known.has(file.path) || isOfSystem(file)) continue;
    if (file.role === "authority" && (await isOtherNameOf(discovery.view, file.path, taken))) continue;
    known.add(file.path);
    for (const slot of await slotsOf(discovery, file)) {
      const { holder } = slot;
      const path = holder.form === "pem" ? holder.certificate.path : null;
      if (path !== null && path !== file.path && known.has(path)) continue;
      if (path !== null) known.add(path);
      slots.push({ ...slot, optional: file.isOptional === true });
    }
  }
  return slots;
}

/** Checks whether a link makes the file one of `paths`. Kubespray links /etc/kubernetes/pki to /etc/kubernetes/ssl. */
async function isOtherNameOf(view: NodeView, path: string, paths: ReadonlySet<string>): Promise<boolean> {
  const sameName = [...paths].filter((other) => posix.basename(other) === posix.basename(path));
  if (sameName.length === 0) return false;
  const [own, ...others] = await Promise.all([path, ...sameName].map((one) => resolvePath(view, one)));
  return others.some((other) => other === own);
}

function isOfSystem({ role, path }: NamedFile): boolean {
  return role === "authority" && /^\/(?:etc\/(?:ssl\/certs|pki)|usr\/share\/ca-certificates)\//.test(path);
}

async function slotsOf(discovery: DiscoveryContext, file: NamedFile): Promise<readonly CertificateSlot[]> {
  const { path, key, source, field } = file;
  const origin: Origin = { kind: "flag", source, field };
  if (file.role === "kubeconfig") return readKubeconfigUserSlots(discovery, path, origin);
  return [observedSlot(discovery.view, { name: path.slice(1), certificate: path, key, origin })];
}
