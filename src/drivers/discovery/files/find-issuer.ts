// Finds the CA that signed a certificate when the profile cannot know it. One CA may sign everything, or servers and clients may
// have separate CAs.
import { chainsToAnchor } from "../../../core/checks/certificates/issuer-checks.ts";
import { certificatesIn } from "../../../core/checks/observe.ts";
import type { AuthoritySlot } from "../../../core/model/pki/inventory.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";

/** Returns the name of the first CA in `authorities` that signed the certificate. Null if none did or it cannot be read. */
export async function findIssuerName(
  view: NodeView,
  certificate: string,
  authorities: readonly AuthoritySlot[],
): Promise<string | null> {
  const [leaf, ...others] = await readCertificateFile(view, certificate);
  if (leaf === undefined) return null;
  for (const { name, certificate: file } of authorities)
    if (chainsToAnchor(leaf, others, await readCertificateFile(view, file.path))) return name;
  return null;
}

/** Returns the certificates in a file, or none if it cannot be read. */
export async function readCertificateFile(view: NodeView, path: string): Promise<readonly Certificate[]> {
  const reading = await view.read(path);
  return reading.state === "present" ? certificatesIn(reading.bytes) : [];
}
