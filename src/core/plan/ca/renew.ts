// Renews CA certificates with their existing keys. Certificates that they signed stay valid, and every copy of the old CA
// certificate is replaced.
import { hasMatchingKey } from "../../checks/certificates/issuer-checks.ts";
import type { AuthorityFacts, Facts } from "../../checks/facts.ts";
import { rootCaIdentity } from "../../codec/anchors.ts";
import { formatAddress } from "../../model/address.ts";
import { dayMs, daySeconds } from "../../model/duration.ts";
import { AppError } from "../../model/errors.ts";
import { expiresWithin } from "../../model/pki/validity.ts";
import type { RenewedAuthority } from "../../model/plan/certificate-step.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { authorityKeyId } from "../../pki/extensions.ts";
import { formatKeySpec, readKeySpec } from "../../pki/keys.ts";
import { formatName, parseName } from "../../pki/names.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { isDefaultSelection } from "../common/named.ts";
import { buildSlotTemplate } from "../common/slot-template.ts";
import type { AuthorityStep } from "../common/steps.ts";
import {
  mergePreparedAuthorities,
  noAuthorities,
  type PreparedAuthorities,
  withAuthority,
} from "../recreate/authorities.ts";
import { authorityFields } from "../recreate/recreate.ts";
import { renewalObstacle } from "./refusals.ts";

/**
 * Plans the renewal of the requested CAs, and of CAs that are due for renewal if the profile renews them automatically.
 * @throws AppError `name-unknown` if no CA has a requested name
 */
export function renewAuthorities(storedFacts: Facts, request: RenewRequest): PreparedAuthorities {
  const names = new Set([
    ...(request.authorities ?? []),
    ...listAutoRenewedAuthorities(storedFacts, request),
  ]);
  const requested = new Map([...names].flatMap((name) => identitiesOf(storedFacts, name)));
  return [...requested.values()].reduce(
    (accumulated, authority) =>
      mergePreparedAuthorities(accumulated, renewOne(accumulated.facts, authority, request)),
    noAuthorities(storedFacts),
  );
}

/** Returns the names of the due CAs that the profile renews like any other certificate. */
function listAutoRenewedAuthorities({ authorities, at }: Facts, request: RenewRequest): readonly string[] {
  if (!isDefaultSelection(request)) return [];
  return [...authorities.values()].flatMap(({ slot, signing }) =>
    slot.isRenewedWhenDue === true &&
    signing !== null &&
    expiresWithin(signing, at, request.withinSeconds * 1000)
      ? [slot.name]
      : [],
  );
}

function renewOne(facts: Facts, authority: AuthorityFacts, request: RenewRequest): PreparedAuthorities {
  const twins = findCaCopies(facts, authority);
  const signer = twins.find(canSignItself) ?? withGivenKey(facts, authority);
  const refusal = renewalObstacle(facts, signer);
  if (refusal !== null) return { ...noAuthorities(facts), refusals: [refusal] };
  return successorOf(facts, { twins, signer, request });
}

/** Returns the CAs with this name, each with its identity for deduplication. Nodes normally share one CA. */
function identitiesOf(facts: Facts, name: string): readonly (readonly [string, AuthorityFacts])[] {
  const found = [...facts.authorities.values()].filter(({ slot }) => slot.name === name);
  const [first] = found;
  if (first === undefined) {
    const known = [...new Set([...facts.authorities.values()].map(({ slot }) => slot.name))];
    throw new AppError("name-unknown", { name, option: "--ca", known });
  }
  const present = found.filter(({ signing }) => signing !== null);
  return (present.length === 0 ? [first] : present).map((each) => [keyOf(each) ?? each.slot.id, each]);
}

/** Returns all copies of a CA: those with the same key and subject, regardless of their file names. */
function findCaCopies(facts: Facts, authority: AuthorityFacts): readonly AuthorityFacts[] {
  const key = keyOf(authority);
  if (key === null) return [authority];
  return [...facts.authorities.values()].filter((other) => keyOf(other) === key);
}

function keyOf({ signing }: AuthorityFacts): string | null {
  return signing === null ? null : rootCaIdentity(signing);
}

function canSignItself({ signing, key }: AuthorityFacts): boolean {
  return signing !== null && hasMatchingKey(signing, key);
}

/** Uses the CA key file that the operator supplied, together with the stored certificate that matches it. */
function withGivenKey({ authorityKey }: Facts, authority: AuthorityFacts): AuthorityFacts {
  if (authorityKey === undefined) return authority;
  const { key, object } = authorityKey;
  const all = authority.certificate.state === "present" ? authority.certificate.value.certificates : [];
  const matching = all.find((each) => hasMatchingKey(each, key));
  return {
    ...authority,
    key,
    signing: matching ?? authority.signing,
    objects: [...authority.objects, ...(object === null ? [] : [object])],
  };
}

interface CaRenewalInput {
  readonly twins: readonly AuthorityFacts[];
  readonly signer: AuthorityFacts;
  readonly request: RenewRequest;
}

/**
 * The minimum default lifetime. OpenSSL issues 30 days without `-days`, and a renewal of that length would be due immediately.
 */
const minLifetimeSeconds = 365 * daySeconds;

function successorOf(facts: Facts, { twins, signer, request }: CaRenewalInput): PreparedAuthorities {
  const { signing: old } = signer;
  if (old === null) throw new TypeError(`${signer.slot.id} is renewed without a certificate`);
  // Use the longest lifetime of all copies. A node may already have a longer-lived certificate from an unfinished manual renewal.
  const lifetimes = [old, ...twins.flatMap(({ signing }) => signing ?? [])].map(
    (one) => one.notAfter - one.notBefore,
  );
  const validitySeconds =
    request.authorityValiditySeconds ??
    Math.max(minLifetimeSeconds, ...lifetimes.map((ms) => Math.round(ms / 1000)));
  const plannedIssue = { notAfter: facts.at + validitySeconds * 1000, isRenewed: true } as const;
  const below = findSignedLeaves(facts, old);
  // The signing node comes first. The others receive the identical certificate.
  const others = twins.filter(({ slot }) => slot.id !== signer.slot.id);
  const all = [signer, ...others].map((each) => ({ ...withKeyOf(each, signer), plannedIssue }));
  const issues = all.map((each): AuthorityStep => ({
    kind: "issue",
    id: `${each.slot.node}/issue/${each.slot.name}`,
    slot: each.slot.id,
    name: each.slot.name,
    subject: formatName(parseName(old.subjectDer)),
    ...authorityFields(facts, each),
    template: {
      form: "renewed-authority",
      certificate: formatAddress(each.slot.certificate),
      index: indexOf(each),
      ...(each.slot.id === signer.slot.id ? {} : { sameAs: signer.slot.id }),
      ...(below.some(({ leaf }) => pinsIssuerSerial(leaf)) ? { keepsSerial: true as const } : {}),
      below: each.slot.id === signer.slot.id ? below.map(({ slot, template }) => ({ slot, template })) : [],
    },
    old: datesOf(each.signing ?? old),
    key: { mode: "keep", algorithm: formatKeySpec(readKeySpec(old.spkiDer)) },
    validitySeconds,
    addSans: [],
  }));
  return {
    ...noAuthorities(facts),
    facts: all.reduce(withAuthority, facts),
    issues,
    read: all.flatMap(({ objects }) => objects),
    notices: noticesOf(signer, {
      old,
      newNotAfter: plannedIssue.notAfter,
      below: below.length,
    }),
  };
}

/** Extending a CA by more than this produces a notice. */
const decadesMs = 25 * 365 * dayMs;

function noticesOf(
  { slot }: AuthorityFacts,
  {
    old,
    newNotAfter,
    below,
  }: {
    readonly old: Certificate;
    readonly newNotAfter: number;
    readonly below: number;
  },
): readonly Notice[] {
  const { name: authority } = slot;
  const { notAfter } = old;
  return [
    { code: "authority-renewed", authority, notAfter, newNotAfter, below },
    ...(newNotAfter - notAfter > decadesMs
      ? [{ code: "authority-for-decades", authority, newNotAfter } as const]
      : []),
    // kubeadm and the controller-manager publish copies of this CA in the API.
    ...(authority === "ca" && slot.certificate.kind !== "object"
      ? [{ code: "authority-in-api", authority, notAfter } as const]
      : []),
  ];
}

/** Gives the signer's key to a CA copy that has none. The key is held in memory during the run, so any node can use it. */
function withKeyOf(authority: AuthorityFacts, signer: AuthorityFacts): AuthorityFacts {
  if (canSignItself(authority) || signer.key.state !== "present") return authority;
  const at = formatAddress(signer.key.value.address);
  const own = authority.objects.filter(
    ({ address }) => formatAddress(address) === formatAddress(authority.slot.certificate),
  );
  const keyObjects = signer.objects.filter(({ address }) => formatAddress(address) === at);
  return { ...authority, key: signer.key, objects: [...own, ...keyObjects] };
}

function indexOf({ certificate, signing }: AuthorityFacts): number {
  if (certificate.state !== "present") return 0;
  return Math.max(
    0,
    certificate.value.certificates.findIndex((each) => each === signing),
  );
}

function datesOf({ serialHex, notBefore, notAfter }: Certificate): AuthorityStep["old"] {
  return { serialHex, notBefore, notAfter };
}

type SignedLeaf = RenewedAuthority["below"][number] & { readonly leaf: Certificate };

/** Returns the stored certificates that this CA signed, including expired ones. */
function findSignedLeaves(facts: Facts, old: Certificate): readonly SignedLeaf[] {
  return [...facts.slots.values()].flatMap((slot) => {
    if (slot.certificate.state !== "present") return [];
    const { leaf } = slot.certificate.value;
    const isCaItself = isSamePublicKey(leaf.spkiDer, old.spkiDer);
    return isCaItself || !isSignedBy(leaf, old)
      ? []
      : [{ slot: slot.slot.id, template: buildSlotTemplate(slot), leaf }];
  });
}

/** Checks whether a certificate pins its CA's serial number (`authorityKeyIdentifier = issuer`), which OpenSSL then requires. */
function pinsIssuerSerial(leaf: Certificate): boolean {
  return authorityKeyId(leaf)?.serial !== undefined;
}
