// Finds certificates by name, subject, SAN, serial or fingerprint.
import type { ClusterRecord } from "../model/records.ts";
import type { ScannedCertificate } from "../model/scan-result.ts";
import type { SearchHit } from "./documents.ts";

const maxHits = 50;

/** Returns the matching certificates. Separators in a fingerprint or serial number are ignored. */
export function searchCertificates(records: readonly ClusterRecord[], query: string): readonly SearchHit[] {
  const text = query.trim().toLowerCase();
  if (text === "") return [];
  const hex = /^(?:0x)?[\da-f][\da-f: -]*$/.test(text) ? text.replace(/^0x|[: -]/g, "") : null;
  const hits: SearchHit[] = [];
  for (const { file, scan } of records)
    for (const certificate of scan?.certificates ?? []) {
      const matched = findMatch(certificate, text, hex);
      if (matched === null) continue;
      hits.push({ cluster: file.id, name: certificate.name, node: certificate.node, matched });
      if (hits.length === maxHits) return hits;
    }
  return hits;
}

function findMatch(certificate: ScannedCertificate, text: string, hex: string | null): string | null {
  const { name, subject, sans, serialHex, sha256 } = certificate;
  const found = [name, subject, ...sans].find((value) => value.toLowerCase().includes(text));
  if (found !== undefined) return found;
  // Shorter queries would match nearly every fingerprint.
  if (hex === null || hex.length < 4) return null;
  return [serialHex, sha256].find((value) => value.includes(hex)) ?? null;
}
