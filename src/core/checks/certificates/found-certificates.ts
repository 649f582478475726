// Reports the due certificates among the found files, which Perennial does not renew. Pure.
import type { AnyFinding } from "../../model/checks/finding.ts";
import { expiresWithin } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { isAuthority } from "../../pki/verify.ts";
import type { Facts, FoundFile } from "../facts.ts";
import { createFileFindingFactory } from "../finding-factory.ts";
import { chainsToAnchor } from "./issuer-checks.ts";

type Kind =
  | "calico"
  | "bundled"
  | "der"
  | "der-ca"
  | "inline"
  | "inline-ca"
  | "intermediate"
  | "of-intermediate";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "found-certificate-due": { readonly path: string; readonly notAfter: number; readonly kind: Kind };
  }
}

/** Checks whether calico-node overwrites the file from its Secret when it starts, which would undo a renewal. */
export function isWrittenByCalico(path: string): boolean {
  return path.includes("/cni/net.d/calico-tls/");
}

export function checkFoundCertificates(facts: Facts, withinMs: number): readonly AnyFinding[] {
  return (facts.foundFiles ?? []).flatMap((file) => {
    const due = listCertificates(file).flatMap((certificate, index) => {
      // A later CA belongs to a chain or a trust bundle, and has a file of its own.
      const isLaterCa = file.state !== "inline" && index > 0 && isAuthority(certificate);
      if (isLaterCa || !expiresWithin(certificate, facts.at, withinMs)) return [];
      const kind = classify(facts, file, certificate);
      return kind === null ? [] : { path: file.address.path, notAfter: certificate.notAfter, kind };
    });
    const report = createFileFindingFactory(file.address);
    return due.slice(0, 1).map((params) => report("found-certificate-due", "warning", params));
  });
}

function listCertificates(file: FoundFile): readonly Certificate[] {
  if (file.state === "der") return [file.certificate];
  if (file.state === "inline") return file.certificates;
  return file.state === "present" && file.codec === "pem" ? (file.bundles[0]?.certificates ?? []) : [];
}

/** Returns null if the certificate is unrelated to the cluster, or if other checks cover it. */
function classify(
  { authorities, foundFiles = [] }: Facts,
  file: FoundFile,
  certificate: Certificate,
): Kind | null {
  // A worker lacks etcd's CA, so the path has to suffice.
  if (isWrittenByCalico(file.address.path) && !isAuthority(certificate)) return "calico";
  const anchors = [...authorities.values()].flatMap(({ signing }) => signing ?? []);
  if (!chainsToAnchor(certificate, foundFiles.flatMap(listCertificates), anchors)) return null;
  if (!chainsToAnchor(certificate, [], anchors)) return "of-intermediate";
  const isCaCopy = anchors.some(({ spkiDer }) => equalBytes(spkiDer, certificate.spkiDer));
  if (file.state === "der") return isCaCopy ? "der-ca" : "der";
  if (file.state === "inline") return isCaCopy ? "inline-ca" : "inline";
  if (!isAuthority(certificate)) return certificate === listCertificates(file)[0] ? null : "bundled";
  return isCaCopy ? null : "intermediate";
}
