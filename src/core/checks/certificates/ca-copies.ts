// Finds the copies of the cluster's CAs among the found files, and reports the outdated ones. Pure.
import { rootCaIdentity } from "../../codec/anchors.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { distinctBy } from "../../model/distinct.ts";
import { findStoreOfAnchor, findStoreOfBundle } from "../../model/pki/trust-stores.ts";
import { expiresWithin, isExpired } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { isSignedBy } from "../../pki/verify.ts";
import type { AuthorityFacts, Facts, FoundBundle, IntactFile } from "../facts.ts";
import { createFileFindingFactory } from "../finding-factory.ts";

/** How the operator updates a copy. `from` is the CA's file on the same node. */
export type CaCopyUpdate =
  | { readonly code: "copy"; readonly from: string }
  | { readonly code: "embed"; readonly from: string; readonly cluster: string }
  | { readonly code: "edit"; readonly node: string; readonly path: string }
  | { readonly code: "regenerate" | "restart-plugin" };

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** The file has an older certificate of the CA `authority`, which expires at `notAfter`. */
    "ca-copy-outdated": {
      readonly path: string;
      readonly authority: string;
      readonly notAfter: number;
      readonly update: CaCopyUpdate;
    };
  }
}

/** Returns the found files in which a run may replace a CA certificate. */
export function listWritableCopies({ foundFiles = [] }: Facts): readonly IntactFile[] {
  return foundFiles
    .filter((file) => file.state === "present")
    .filter((file) => findGenerator(file) === null && !file.object.linkLeavesTree);
}

/** Returns the network plugins' files that have one of the CAs which a plan renews. */
export function listPluginCopiesLeft({ foundFiles = [], authorities }: Facts): readonly IntactFile[] {
  const renewed = [...authorities.values()].flatMap(({ plannedIssue, signing }) =>
    plannedIssue?.isRenewed === true ? (signing ?? []) : [],
  );
  const isRenewed = (one: Certificate): boolean =>
    renewed.some(({ spkiDer }) => equalBytes(spkiDer, one.spkiDer));
  return foundFiles
    .filter((file) => file.state === "present")
    .filter((file) => findGenerator(file)?.code === "restart-plugin")
    .filter(({ bundles }) => bundles.some(({ certificates }) => certificates.some(isRenewed)));
}

/** Returns the update for a file that another program writes. A network plugin can do that at any time during a run. */
function findGenerator({ address: { path } }: IntactFile): CaCopyUpdate | null {
  if (findStoreOfBundle(path) !== undefined) return { code: "regenerate" };
  return path.includes("/cni/net.d/") ? { code: "restart-plugin" } : null;
}

/** A copy that equals the CA's certificate has no finding, because it is renewed together with the CA. */
export function checkCaCopies(facts: Facts, withinMs: number): readonly AnyFinding[] {
  const files = (facts.foundFiles ?? []).filter((file) => file.state === "present");
  const outdated = files.flatMap((file) =>
    file.bundles.flatMap((bundle) => listOutdated(facts, file, bundle)),
  );
  // The advice for an anchor includes regenerating the bundle.
  const hasOutdatedAnchor = ({ address }: IntactFile): boolean =>
    outdated.some(
      ({ file: { address: other } }) =>
        other.node === address.node && findStoreOfAnchor(other.path)?.bundle === address.path,
    );
  return distinctBy(outdated, ({ file: { address }, bundle, authority }) =>
    JSON.stringify([address, bundle.cluster, authority.slot.name]),
  )
    .filter(({ file }) => !hasOutdatedAnchor(file))
    .map((copy) => {
      const { file, old, authority } = copy;
      const severity = expiresWithin(old, facts.at, withinMs) ? "warning" : "info";
      return createFileFindingFactory(file.address)("ca-copy-outdated", severity, {
        path: file.address.path,
        authority: authority.slot.name,
        notAfter: old.notAfter,
        update: findGenerator(file) ?? chooseUpdate(copy),
      });
    });
}

/** Checks whether `other` is a certificate of the same root CA that expires later. */
export function isRenewalOf(other: Certificate, old: Certificate): boolean {
  return (
    other.notAfter > old.notAfter &&
    equalBytes(other.subjectDer, old.subjectDer) &&
    rootCaIdentity(old) !== null &&
    rootCaIdentity(other) === rootCaIdentity(old) &&
    isSignedBy(other, old)
  );
}

interface OutdatedCopy {
  readonly file: IntactFile;
  readonly bundle: FoundBundle;
  readonly old: Certificate;
  readonly authority: AuthorityFacts;
}

function listOutdated(facts: Facts, file: IntactFile, bundle: FoundBundle): readonly OutdatedCopy[] {
  return bundle.certificates.flatMap((old) => {
    const supersedes = (other: Certificate | null): boolean =>
      other !== null && !isExpired(other, facts.at) && isRenewalOf(other, old);
    // Clients try every certificate of a bundle.
    if (bundle.certificates.some(supersedes)) return [];
    const newer = [...facts.authorities.values()].filter(({ signing }) => supersedes(signing));
    const authority = newer.find(({ slot }) => slot.node === file.address.node) ?? newer[0];
    return authority === undefined ? [] : { file, bundle, old, authority };
  });
}

/** A command replaces a whole file or entry, so it is advised only if nothing else is lost or disclosed. */
function chooseUpdate({ file, bundle, authority: { slot } }: OutdatedCopy): CaCopyUpdate {
  const { node, path: from, kind } = slot.certificate;
  const isUsable = node === file.address.node && kind === "file" && from !== slot.key.path;
  if (isUsable && file.isSingle) return { code: "copy", from };
  return isUsable && bundle.cluster !== null && bundle.certificates.length === 1
    ? { code: "embed", from, cluster: bundle.cluster }
    : { code: "edit", node, path: from };
}
