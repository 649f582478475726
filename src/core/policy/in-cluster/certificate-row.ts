// Describes a certificate as a row of the in-cluster result.
import type { InClusterCertificateRow } from "../../model/in-cluster-result.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { isAuthority } from "../../pki/extensions.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { formatName, parseName } from "../../pki/names.ts";

export function certificateRow(
  certificate: Certificate,
  { location, owner, users, alarm }: Pick<InClusterCertificateRow, "location" | "owner" | "users" | "alarm">,
): InClusterCertificateRow {
  return {
    location,
    owner,
    users,
    alarm,
    subject: formatName(parseName(certificate.subjectDer)),
    issuer: formatName(parseName(certificate.issuerDer)),
    serialHex: certificate.serialHex,
    sha256: sha256Hex(certificate.der),
    notBefore: certificate.notBefore,
    notAfter: certificate.notAfter,
    isCa: isAuthority(certificate),
  };
}
