// The record of the user certificates that a node's CA has signed, and the users who still depend on a CA. Pure.
import { fileAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { Dependant, RotationRecord } from "../../model/plan/key-rotation.ts";
import { nodeStateDirectory } from "../../model/run/state-paths.ts";
import { objectOrEmpty, tryParseJsonBytes } from "../../model/untrusted-json.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { commonName, formatName, parseName } from "../../pki/names.ts";
import { encodePem } from "../../pki/pem.ts";
import { isSignedBy } from "../../pki/verify.ts";
import type { Facts } from "../facts.ts";
import { listTrusted, readPem } from "../key-rotation/ca-history.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "user-certificate-issued": { readonly subject: string; readonly notAfter: number; readonly by: string };
  }
}

/** The file in a node's state directory. */
export const issuedUsersFile = "issued-users.jsonl";

export interface IssuedUser {
  readonly certificate: Certificate;
  /** The operator, as `USER@HOST`. */
  readonly by: string;
}

/** The line begins with a line break, which ends any line that an interrupted write has left. */
export function encodeIssuedUser({ certificate, by }: IssuedUser): Uint8Array {
  const pem = Buffer.from(encodePem("CERTIFICATE", certificate.der)).toString();
  return Buffer.from(`\n${JSON.stringify({ by, certificate: pem })}\n`);
}

/** Skips incomplete lines. A certificate is handed to its user only after its line is stored. */
export function decodeIssuedUsers(bytes: Uint8Array): readonly IssuedUser[] {
  return Buffer.from(bytes)
    .toString()
    .split("\n")
    .flatMap((line) => {
      const { by, certificate: pem } = objectOrEmpty(tryParseJsonBytes(Buffer.from(line)));
      if (typeof by !== "string" || typeof pem !== "string") return [];
      return readPem(pem).map((certificate) => ({ certificate, by }));
    });
}

export function formatSubject({ subjectDer }: Pick<Certificate, "subjectDer">): string {
  return formatName(parseName(subjectDer));
}

/** Reports each identity that the cluster still accepts. A refresh does not revoke the previous certificate. */
export function issuedUserFindings(facts: Facts, issued: readonly IssuedUser[]): readonly AnyFinding[] {
  const node = facts.inventory.nodes.find(({ isWorker }) => isWorker !== true)?.node ?? "";
  return listValid(issued, listTrusted(facts, "ca"), facts.at).map(({ certificate, by }) => ({
    code: "user-certificate-issued",
    severity: "info",
    node,
    slot: null,
    name: formatUser(certificate),
    address: fileAddress(node, `/${nodeStateDirectory}/${issuedUsersFile}`),
    params: { subject: formatSubject(certificate), notAfter: certificate.notAfter, by },
  }));
}

/** Returns the users who have a valid certificate from the old CA, and none from the new one. */
export function listUserDependants(
  { keys }: RotationRecord,
  issued: readonly IssuedUser[],
  at: number,
): readonly Dependant[] {
  const ca = keys.find(({ name }) => name === "ca");
  const refreshed = new Set(
    listValid(issued, readPem(ca?.newPem), at).map(({ certificate }) => formatSubject(certificate)),
  );
  return listValid(issued, readPem(ca?.oldPem), at)
    .filter(({ certificate }) => !refreshed.has(formatSubject(certificate)))
    .map(({ certificate }) => ({
      kind: "user",
      name: formatUser(certificate),
      key: "ca",
      why: "signed-by-old-key",
    }));
}

/** Returns for each subject the certificate from one of `cas` that expires last, unless it has expired. */
function listValid(
  issued: readonly IssuedUser[],
  cas: readonly Certificate[],
  at: number,
): readonly IssuedUser[] {
  const valid = issued
    .filter(({ certificate }) => certificate.notAfter > at && cas.some((ca) => isSignedBy(certificate, ca)))
    .toSorted((a, b) => b.certificate.notAfter - a.certificate.notAfter);
  return distinctBy(valid, ({ certificate }) => formatSubject(certificate));
}

function formatUser({ subjectDer }: Certificate): string {
  return `user/${commonName(parseName(subjectDer)) ?? ""}`;
}
