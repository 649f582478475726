// Slots for what processes name and no profile knows: looked at, never written, and missed when they are not there.
import type { CertificateSlot, Origin } from "../../core/model/inventory.ts";
import type { NamedFile, NamingProcess } from "../../core/model/processes.ts";
import type { Looking } from "./context.ts";
import { usersIn } from "./kubeconfigs.ts";
import { observedSlot } from "./observed-slot.ts";

/** One per file, or per user of a kubeconfig; `taken` are paths that have a slot already. */
export async function namedSlots(
  discovery: Looking,
  processes: readonly Pick<NamingProcess, "files">[],
  taken: ReadonlySet<string>,
): Promise<readonly CertificateSlot[]> {
  const known = new Set(taken);
  const slots: CertificateSlot[] = [];
  for (const file of processes.flatMap(({ files }) => files)) {
    // The system's own bundle of CAs is the distribution's matter.
    if (file.role === "token-key" || known.has(file.path) || isOfSystem(file)) continue;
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

function isOfSystem({ role, path }: NamedFile): boolean {
  return role === "authority" && /^\/(?:etc\/(?:ssl\/certs|pki)|usr\/share\/ca-certificates)\//.test(path);
}

async function slotsOf(discovery: Looking, file: NamedFile): Promise<readonly CertificateSlot[]> {
  const { path, key, source, field } = file;
  const origin: Origin = { kind: "flag", source, field };
  if (file.role === "kubeconfig") return usersIn(discovery, path, origin);
  return [observedSlot(discovery.view, { name: path.slice(1), certificate: path, key, origin })];
}
