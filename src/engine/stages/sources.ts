// Reads the certificates and keys on the nodes that are needed to update their copies in Kubernetes API objects.
import { certificatesIn } from "../../core/checks/observe.ts";
import { embeddedCertificate, embeddedKey } from "../../core/codec/kubeconfig.ts";
import { certificateAt } from "../../core/codec/pem.ts";
import { AppError, attempt, isAppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { CopyRule, RuleAuthority, RuleLeaf } from "../../core/model/plan/stage.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { Certificate } from "../../core/pki/certificate.ts";
import { authorityIdentity } from "../../core/pki/fingerprints.ts";
import { type PrivateKey, readPrivateKey } from "../../core/pki/keys.ts";
import { isSignedBy, keyMatches } from "../../core/pki/verify.ts";
import { isPending, type CopySource, type CopySources } from "../../core/plan/copies/match.ts";
import type { Store } from "../ports/store.ts";

type Reader = Pick<Store, "read">;

/**
 * Reads the certificates on the nodes whose copies in Kubernetes API objects are to be updated, as listed in `rule`. A certificate
 * is not copied if it is missing, damaged or signed by another CA, or if it has expired and is not being renewed.
 */
export async function readSources(store: Reader, rule: CopyRule, at: number): Promise<CopySources> {
  const [authorities, leaves] = await Promise.all([
    Promise.all(rule.authorities.map((one) => readAuthority(store, one))),
    Promise.all(rule.leaves.map((one) => readLeaf(store, one))),
  ]);
  const isUsable = (source: CopySource): boolean => isPending(source) || source.certificate.notAfter > at;
  const issuers = authorities.flat();
  return {
    stored: { authorities: issuers, leaves: leaves.flat() },
    authorities: issuers.filter((source) => source.isSource && isUsable(source)),
    leaves: leaves
      .flat()
      .filter(isUsable)
      .flatMap((source) => {
        const issuer = issuers.find(({ certificate }) => isSignedBy(source.certificate, certificate));
        return issuer === undefined ? [] : [{ ...source, issuer: issuer.certificate }];
      })
      .toSorted((a, b) => b.certificate.notAfter - a.certificate.notAfter),
  };
}

async function readAuthority(
  store: Reader,
  { name, certificate: address, identity, replaces, ...rest }: RuleAuthority,
): Promise<readonly (CopySource & { readonly isSource: boolean })[]> {
  const [certificate] = ((await parse(store, address, certificatesIn)) ?? [])
    .filter((one) => authorityIdentity(one) === identity)
    .toSorted((a, b) => b.notAfter - a.notAfter);
  return certificate === undefined ? [] : [{ id: name, name, certificate, replaces, ...rest }];
}

async function readLeaf(
  store: Reader,
  { slot, name, template, replaces }: RuleLeaf,
): Promise<readonly CopySource[]> {
  const certificate: Certificate | null = await (template.form === "pem"
    ? parse(store, template.certificate, (bytes) => certificateAt(bytes, template.index))
    : parse(store, template.file, (bytes) => embeddedCertificate(bytes, template.user)));
  return certificate === null ? [] : [{ id: slot, name, certificate, replaces }];
}

/**
 * Reads the private key of a certificate whose copies are being updated.
 * @throws AppError `step-failed` if the key is missing or does not match the certificate
 */
export async function readSourceKey(
  store: Reader,
  { leaves }: CopyRule,
  source: CopySource,
): Promise<PrivateKey> {
  const template = leaves.find(({ slot }) => slot === source.id)?.template;
  const address = template?.form === "kubeconfig" ? template.file : (template?.key ?? null);
  const read = (bytes: Uint8Array): PrivateKey =>
    readPrivateKey((template?.form === "kubeconfig" ? embeddedKey(bytes, template.user) : null) ?? bytes);
  return requireKey(source, address === null ? null : await parse(store, address, read));
}

/** Reads the private key of a CA. @throws AppError `step-failed` if the key is missing or does not match the certificate */
export async function readAuthorityKey(
  store: Reader,
  address: string | null,
  source: CopySource,
): Promise<PrivateKey> {
  return requireKey(source, address === null ? null : await parse(store, address, readPrivateKey));
}

function requireKey(source: CopySource, key: PrivateKey | null): PrivateKey {
  if (key !== null && keyMatches(source.certificate, key)) return key;
  const reason = makeReason("original-key-mismatch");
  throw new AppError("step-failed", { step: source.id, reason });
}

/** Reads and parses a file. Returns null if the file is absent or damaged. */
async function parse<T>(store: Reader, address: string, read: (bytes: Uint8Array) => T): Promise<T | null> {
  const observation = await store.read(parseAddress(address));
  if (observation.state === "absent") return null;
  const value = attempt(() => read(observation.bytes));
  return isAppError(value) ? null : value;
}
