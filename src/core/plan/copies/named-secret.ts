// Decides what `renew secret/NAMESPACE/NAME` changes in that Secret, or why it refuses.
import { readPem } from "../../checks/key-rotation/ca-history.ts";
import { hashFields } from "../../codec/object-field.ts";
import { type ApiObject, isSameObject } from "../../model/cluster/api-object.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { ReissuedLeaf, ReissueRefusal, ReissueRule, ReissueSigner } from "../../model/plan/reissue.ts";
import type { CopyRule } from "../../model/plan/stage.ts";
import { subjectAltNames } from "../../pki/extensions.ts";
import { authorityIdentity, sha256Hex } from "../../pki/fingerprints.ts";
import { formatName, parseName } from "../../pki/names.ts";
import { type CopyMatch, type CopySource, type CopySources, isPending, matchObject } from "./match.ts";
import { findReissuable, type Reissuable } from "./reissue.ts";
import type { FoundCopy } from "./select.ts";

/** The certificates in a Secret that one CA reissues. */
export interface SignerGroup extends Reissuable {
  readonly signer: ReissueSigner;
  readonly source: CopySource;
}

/** Returns the rule for reissuing an object, or undefined if the operator did not name it for that. */
export function findReissueRule({ reissue }: CopyRule, { ref }: ApiObject): ReissueRule | undefined {
  return reissue?.secrets.some((one) => isSameObject(one, ref)) === true ? reissue : undefined;
}

export function groupBySigner(
  object: ApiObject,
  { signers }: ReissueRule,
  { stored }: CopySources,
): readonly SignerGroup[] {
  const issuers = signers.flatMap((signer) => {
    const source = stored?.authorities.find(
      ({ certificate }) => authorityIdentity(certificate) === signer.identity,
    );
    if (source === undefined) return [];
    return [source.certificate, ...readPem(signer.previous)].map((issuer) => ({ signer, source, issuer }));
  });
  return distinctBy(issuers, ({ issuer }) => authorityIdentity(issuer))
    .map(({ signer, source, issuer }) => ({ signer, source, ...findReissuable(object, issuer) }))
    .filter(({ leaves, obstacle }) => leaves.length > 0 || obstacle !== null);
}

/** Returns the outdated CA certificates in a Secret. Its pods would still fail with a new certificate next to such a CA. */
export function matchAuthorities(object: ApiObject, { stored }: CopySources): readonly CopyMatch[] {
  return matchObject(object, { authorities: stored?.authorities ?? [], leaves: [] });
}

/** @param at the current time, in ms since the epoch */
export function selectReissue(
  object: ApiObject,
  rule: ReissueRule,
  sources: CopySources,
  at: number,
): FoundCopy | ReissueRefusal {
  const groups = groupBySigner(object, rule, sources);
  const refusal = findRefusal(object, groups);
  if (refusal !== null) return refusal;
  const { ref, uid, owner } = object;
  const reissued = groups.flatMap(({ leaves, source }) =>
    leaves.map(({ certificate }): ReissuedLeaf => ({
      id: `${uid}/${sha256Hex(certificate.der)}`,
      subject: formatName(parseName(certificate.subjectDer)),
      names: subjectAltNames(certificate).map(({ value }) => value),
      authority: source.name,
      until: Math.min(
        at + rule.validitySeconds * 1000,
        isPending(source) ? Infinity : source.certificate.notAfter,
      ),
    })),
  );
  const leaves = groups.flatMap((group) => group.leaves);
  const cas = matchAuthorities(object, sources);
  const pointers = new Set([
    ...leaves.flatMap((leaf) => leaf.pointers),
    ...cas.map(({ pointer }) => pointer),
  ]);
  const fields = object.fields.flatMap(({ pointer, encoding }) =>
    pointers.has(pointer) ? { pointer, encoding } : [],
  );
  const notAfter = Math.min(
    ...leaves.map(({ certificate }) => certificate.notAfter),
    ...cas.map(({ old }) => old.notAfter),
  );
  const names = [...new Set(cas.map(({ source }) => source.name))];
  return {
    copy: {
      object: ref,
      uid,
      sources: names,
      notAfter,
      hasKey: !rule.keepKey,
      owner,
      verdict: "update",
      reissued,
    },
    fields,
    sha256: hashFields(fields, object.fields),
  };
}

function findRefusal(
  { ref: object, owner, operator, certManagerName }: ApiObject,
  groups: readonly SignerGroup[],
): ReissueRefusal | null {
  const signing = groups.filter(({ leaves }) => leaves.length > 0);
  if (signing.length === 0) {
    const why = groups[0]?.obstacle ?? "not-signed";
    if (why === "managed" && operator !== undefined && (owner?.tool ?? "helm") === "helm")
      return { object, why: "operator", operator };
    return why === "managed"
      ? { object, why, owner, certManagerName: certManagerName ?? null }
      : { object, why };
  }
  for (const { signer } of signing) {
    const why = signer.key === null ? "no-ca-key" : signer.expiry;
    if (why !== undefined) return { object, why, authority: signer.name };
  }
  return null;
}
