// Finds workers that were offline when a key rotation finished. A worker has no rotation record, so only its CAs reveal that. Pure.
import type { NodeName } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { distinctBy } from "../../model/distinct.ts";
import { memoize } from "../../model/memoize.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { commonName, formatName, parseName } from "../../pki/names.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { isSelfIssued } from "../../pki/verify.ts";
import { type AuthorityFacts, type Facts, workerFlag } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** A worker also trusts an older CA than the control plane. `from` is the correct CA file; `kubeconfigs` embed the older CA. */
    "old-authority-trusted": {
      readonly subject: string;
      readonly path: string;
      readonly from: { readonly node: NodeName; readonly path: string };
      readonly kubeconfigs: readonly { readonly path: string; readonly cluster: string }[];
    };
  }
}

function listTrusted({ certificate }: AuthorityFacts): readonly Certificate[] {
  return certificate.state === "present" ? certificate.value.certificates : [];
}

function includesKey(certificates: readonly Certificate[], { spkiDer }: Certificate): boolean {
  return certificates.some((one) => isSamePublicKey(one.spkiDer, spkiDer));
}

/** Returns the control-plane nodes' copies of a worker's CA, or an empty list if `own` is not on a worker. */
function listControlPlaneCopies(facts: Facts, own: AuthorityFacts): readonly AuthorityFacts[] {
  if (!workerFlag(facts, own.slot.node).isWorker) return [];
  return listControlPlaneAuthorities(facts).filter(({ slot }) => slot.name === own.slot.name);
}

const listControlPlaneAuthorities = memoize((facts: Facts) =>
  [...facts.authorities.values()].filter(({ slot }) => !workerFlag(facts, slot.node).isWorker),
);

/**
 * Checks whether a worker lacks a CA that a rotation generated, recognized by the timestamp in its name. Such workers must not
 * outvote the control plane, or the operator would be advised to restore the revoked CA.
 */
export function hasMissedRotation(facts: Facts, own: AuthorityFacts): boolean {
  return listControlPlaneCopies(facts, own).some(
    ({ signing }) =>
      signing !== null &&
      /@\d{8}T\d{6}Z$/.test(commonName(parseName(signing.subjectDer)) ?? "") &&
      !includesKey(listTrusted(own), signing),
  );
}

/** Reports the workers that trust the cluster's CA and also an older root CA that no control-plane node trusts. */
export function oldAuthorityFindings(facts: Facts): readonly AnyFinding[] {
  // The remaining stages of an open rotation update these workers.
  if ((facts.openRotations ?? []).length > 0) return [];
  return [...facts.authorities.values()].flatMap((own) => {
    const copies = listControlPlaneCopies(facts, own);
    const source = copies.find(({ signing }) => signing !== null && includesKey(listTrusted(own), signing));
    if (!source?.signing) return [];
    const { notBefore } = source.signing;
    const current = copies.flatMap(listTrusted);
    const isOld = (one: Certificate): boolean =>
      !includesKey(current, one) &&
      isSelfIssued(one) &&
      one.notBefore <= notBefore &&
      !isExpired(one, facts.at);
    const stale = [...facts.slots.values()].flatMap(({ slot, cluster, trusted }) => {
      const isOwn = slot.node === own.slot.node && slot.authority === own.slot.name && !slot.isAdopted;
      const old = isOwn && cluster?.isEmbedded ? trusted?.find(isOld) : undefined;
      return old && cluster && includesKey(trusted ?? [], source.signing ?? old)
        ? [{ old, path: cluster.object.address.path, cluster: cluster.name }]
        : [];
    });
    const old = listTrusted(own).find(isOld) ?? stale[0]?.old;
    if (old === undefined) return [];
    return [
      createFindingFactory(own.slot, own.slot.certificate)("old-authority-trusted", "warning", {
        subject: formatName(parseName(old.subjectDer)),
        path: own.slot.certificate.path,
        from: { node: source.slot.node, path: source.slot.certificate.path },
        kubeconfigs: distinctBy(stale, ({ path }) => path).map(({ path, cluster }) => ({ path, cluster })),
      }),
    ];
  });
}
