// Finds the correct copy of a CA or of the service account keys, for a node on which that file is missing or wrong. These files are
// never recreated. Pure.
import { listMissingSigningKeys } from "../../checks/certificates/signing-key.ts";
import {
  type AuthorityFacts,
  type Facts,
  type KeyPairFacts,
  type Stored,
  workerFlag,
} from "../../checks/facts.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { FileRepair, NodeFile } from "../../model/checks/next-step.ts";
import { distinctBy } from "../../model/distinct.ts";
import { readPublicKey } from "../../pki/public-keys.ts";
import { isSignedByKey } from "../../pki/signatures.ts";
import { isSignedBy } from "../../pki/verify.ts";
import {
  fileAt,
  isKeyOf,
  isSameAuthority,
  leavesOf,
  rightCertificate,
  rightTokenKey,
  slotsBelow,
  trusts,
} from "./right-keys.ts";

/** A suggested repair for a CA or service account key file, or `lost` if no node has a usable copy of the file. */
export type SharedFileRepair = FileRepair | { readonly code: "lost"; readonly file: NodeFile };

const damageCodes: ReadonlySet<AnyFinding["code"]> = new Set([
  "authority-missing",
  "authority-key-does-not-match",
  "authority-differs-between-nodes",
  "authority-is-leaf",
  "certificate-broken",
  "file-truncated",
  "key-broken",
  "key-missing",
  "service-account-pair-differs",
] as const);

/** Returns the repairs for the CAs and service account keys that the findings report as damaged. */
export function repairSharedFiles(
  facts: Facts,
  findings: readonly AnyFinding[],
): readonly SharedFileRepair[] {
  return repairNamed(
    facts,
    new Set(findings.flatMap(({ code, name }) => (damageCodes.has(code) ? name : []))),
  );
}

/** Returns the repairs for the CAs and key pairs whose names are in `damaged`. */
export function repairNamed(facts: Facts, damaged: ReadonlySet<string>): readonly SharedFileRepair[] {
  const authorities = [...facts.authorities.values()].filter(({ slot }) => damaged.has(slot.name));
  const pairs = facts.keyPairs.filter(({ slot }) => damaged.has(slot.name));
  const repairs = [
    ...byName(authorities).flatMap((copies) => repairAuthority(copies, facts)),
    ...byName(pairs).flatMap(repairKeyPair),
  ];
  // One file can serve as several CAs, and a second repair would overwrite the content that the first has kept.
  return distinctBy(repairs, ({ code, file }) => `${code === "lost"} ${file.node}:${file.path}`);
}

/** Returns the repairs for the nodes that sign with a CA key which only other nodes have. */
export function repairSigningKeys(facts: Facts): readonly FileRepair[] {
  return listMissingSigningKeys(facts).flatMap(({ authority, holder }): readonly FileRepair[] => {
    if (holder === undefined) return [];
    const [file, from] = [fileAt(authority.slot.key), fileAt(holder.slot.key)];
    return [{ code: "copy", file, from, isPrivate: true, exists: false }];
  });
}

/**
 * Returns the files of CAs that appear to have been replaced. Such a CA has signed none of the certificates that it is expected
 * to sign, and at least `minForeign` of those certificates have a different issuer.
 */
export function replacedAuthorities(
  facts: Facts,
  findings: readonly AnyFinding[],
  minForeign = 2,
): readonly NodeFile[] {
  const foreign = findings.filter((finding) => finding.code === "wrong-issuer");
  return byName([...facts.authorities.values()]).flatMap((copies) => {
    const name = copies[0]?.slot.name;
    if (foreign.filter(({ params }) => params.authority === name).length < minForeign) return [];
    const leaves = leavesOf(slotsBelow(name, facts));
    const isInUse = copies.some(
      ({ signing }) => signing !== null && leaves.some((leaf) => isSignedBy(leaf, signing)),
    );
    return isInUse
      ? []
      : copies.flatMap(({ slot, key }) =>
          [slot.certificate, ...(key.state === "missing" ? [] : [slot.key])].map(fileAt),
        );
  });
}

export function byName<T extends { readonly slot: { readonly name: string } }>(
  all: readonly T[],
): readonly (readonly T[])[] {
  return [...new Set(all.map(({ slot }) => slot.name))].map((name) =>
    all.filter(({ slot }) => slot.name === name),
  );
}

/**
 * Checks whether a repair may overwrite a file. An unreadable or encrypted file may be the right one, so it is never replaced.
 */
function isReplaceable(stored: Stored<unknown>): boolean {
  return stored.state !== "unreadable" && !(stored.state === "broken" && stored.fault === "encrypted");
}

/** Returns the repairs for one CA. `copies` has an entry for each node that should hold it. */
function repairAuthority(copies: readonly AuthorityFacts[], facts: Facts): readonly SharedFileRepair[] {
  const right = rightCertificate(copies, facts);
  if (right === undefined)
    return copies.flatMap((copy) => listLostFiles(copy, facts)).map((file) => ({ code: "lost", file }));
  const { spkiDer } = right.certificate;
  const keyHolder = copies.find(({ key }) => isKeyOf(spkiDer, key));
  const lacking = new Set(listMissingSigningKeys(facts).map(({ authority }) => authority));
  // Most control-plane nodes work without the key, so it is kept elsewhere.
  const ofControlPlane = copies.filter(({ slot }) => workerFlag(facts, slot.node).isWorker !== true);
  const isExternal =
    ofControlPlane.filter((one) => one.key.state === "missing" && !lacking.has(one)).length * 2 >
    ofControlPlane.length;
  return copies.flatMap(({ slot, certificate, key }): readonly SharedFileRepair[] => {
    const outcomes: SharedFileRepair[] = [];
    const isTrusted =
      certificate.state === "present" &&
      certificate.value.certificates.some((one) => isSameAuthority(one, right.certificate));
    if (!isTrusted && isReplaceable(certificate)) {
      const repair = {
        file: fileAt(slot.certificate),
        from: right.from,
        exists: certificate.state !== "missing",
      };
      outcomes.push(
        right.isEmbedded ? { code: "extract-ca", ...repair } : { code: "copy", isPrivate: false, ...repair },
      );
    }
    // A missing key does not block a renewal. `repairSigningKeys` covers the nodes that need it.
    if (key.state === "missing" || isKeyOf(spkiDer, key) || !isReplaceable(key)) return outcomes;
    const file = fileAt(slot.key);
    if (keyHolder === undefined) return [...outcomes, { code: isExternal ? "move-aside" : "lost", file }];
    return [
      ...outcomes,
      { code: "copy", file, from: fileAt(keyHolder.slot.key), isPrivate: true, exists: true },
    ];
  });
}

/** Returns the files of a CA to restore if no node has the right certificate. */
function listLostFiles({ slot, signing, key }: AuthorityFacts, facts: Facts): readonly NodeFile[] {
  if (signing === null) return [fileAt(slot.certificate)];
  if (key.state === "broken" && isReplaceable(key)) return [fileAt(slot.key)];
  if (key.state !== "present" || isKeyOf(signing.spkiDer, key)) return [];
  // Only a leaf shows which file of a mismatched pair is the right one.
  const leaves = leavesOf(slotsBelow(slot.name, facts));
  if (leaves.some((leaf) => isSignedBy(leaf, signing))) return [];
  const publicKey = readPublicKey(key.value.spkiDer);
  const isKeyRight = leaves.some((leaf) => isSignedByKey(leaf, publicKey));
  return [slot.certificate, ...(isKeyRight ? [] : [slot.key])].map(fileAt);
}

/** Returns the repairs for one service account key pair. `copies` has an entry for each node that should hold it. */
function repairKeyPair(copies: readonly KeyPairFacts[]): readonly SharedFileRepair[] {
  const right = rightTokenKey(copies);
  const holder = right && copies.find(({ privateKey }) => isKeyOf(right, privateKey));
  if (right === undefined || holder === undefined)
    return copies.flatMap(({ slot, privateKey }) =>
      isReplaceable(privateKey) ? { code: "lost", file: fileAt(slot.privateKey) } : [],
    );
  // During a rotation, the other nodes also trust a second key, which cannot be derived from the private key.
  const bundle = copies.find(
    (copy) => trusts(copy, right) && copy.publicKeys.state === "present" && copy.publicKeys.value.length > 1,
  );
  return copies.flatMap((copy): readonly SharedFileRepair[] => {
    const { slot, privateKey, publicKeys } = copy;
    const own = fileAt(slot.privateKey);
    const outcomes: SharedFileRepair[] = [];
    if (!isKeyOf(right, privateKey)) {
      if (!isReplaceable(privateKey)) return [];
      outcomes.push({
        code: "copy",
        file: own,
        from: fileAt(holder.slot.privateKey),
        isPrivate: true,
        exists: privateKey.state !== "missing",
      });
    }
    if (trusts(copy, right) || !isReplaceable(publicKeys) || !isPublicHalf(slot)) return outcomes;
    const target = { file: fileAt(slot.publicKey), exists: publicKeys.state !== "missing" };
    return [
      ...outcomes,
      bundle
        ? { code: "copy", ...target, from: fileAt(bundle.slot.publicKey), isPrivate: false }
        : { code: "derive-public-key", ...target, from: own },
    ];
  });
}

/**
 * Checks for `sa.pub` next to `sa.key`. A file with another name may hold the key of another signer, whose tokens must stay
 * valid.
 */
export function isPublicHalf({ publicKey, privateKey }: KeyPairFacts["slot"]): boolean {
  return publicKey.path === `${privateKey.path.replace(/\.[^./]+$/, "")}.pub`;
}
