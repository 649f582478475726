// Recreates missing CAs for `--recreate-ca`: restores the old CA if a copy is found, and otherwise generates a new one.
import { hasMatchingKey } from "../../checks/certificates/issuer-checks.ts";
import type {
  AuthorityFacts,
  Facts,
  ObjectFacts,
  ObjectReading,
  AuthorityBackup,
} from "../../checks/facts.ts";
import { observe } from "../../checks/observe.ts";
import { formatAddress } from "../../model/address.ts";
import { daySeconds } from "../../model/duration.ts";
import { AppError } from "../../model/errors.ts";
import type { AuthoritySlot } from "../../model/pki/inventory.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { IssueStep } from "../../model/plan/certificate-step.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { isAuthority } from "../../pki/extensions.ts";
import { formatKeySpec, parseKeySpec } from "../../pki/keys.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { type PlannedWrite, absentObject } from "../common/planned-write.ts";
import { authorityFields } from "./recreate.ts";

/** kubeadm's CA lifetime (app/constants: CACertificateValidity). */
const validitySeconds = 10 * 365 * daySeconds;

/** The part of a plan that renews, restores or recreates CAs. */
export interface PreparedAuthorities {
  /** The facts, updated with the CAs that the plan will sign with. */
  readonly facts: Facts;
  readonly issues: readonly IssueStep[];
  readonly written: readonly PlannedWrite[];
  readonly read: readonly ObjectFacts[];
  readonly notices: readonly Notice[];
  readonly refusals: readonly Refusal[];
}

/**
 * Plans the restoration or recreation of each CA named by `--recreate-ca`.
 * @throws AppError `name-unknown` if no CA has that name
 */
export function recreateAuthorities(facts: Facts, request: RenewRequest): PreparedAuthorities {
  return (request.recreateAuthorities ?? []).reduce((accumulated, { name, anew }) => {
    const all = [...facts.authorities.values()].filter(({ slot }) => slot.name === name);
    const [first] = all;
    if (!first) {
      const known = [...new Set([...facts.authorities.values()].map(({ slot }) => slot.name))];
      throw new AppError("name-unknown", { name, option: "--recreate-ca", known });
    }
    const missing = all.filter(({ certificate }) => certificate.state === "missing");
    const options = { anew, request, all };
    const prepared = (missing.length > 0 ? missing : [first]).reduce((before, authority) => {
      const next = recreateOne(before.facts, authority, options);
      // A cluster gets one new CA, not one for each node. The next run copies that CA to the other nodes.
      return before.issues.length > 0 && next.issues.length > 0
        ? before
        : mergePreparedAuthorities(before, next);
    }, noAuthorities(accumulated.facts));
    return mergePreparedAuthorities(accumulated, prepared);
  }, noAuthorities(facts));
}

export function noAuthorities(facts: Facts): PreparedAuthorities {
  return { facts, issues: [], written: [], read: [], notices: [], refusals: [] };
}

/** Combines two partial plans for CAs. Their steps, notices and refusals are concatenated, and `facts` is taken from `other`. */
export function mergePreparedAuthorities(
  one: PreparedAuthorities,
  other: PreparedAuthorities,
): PreparedAuthorities {
  return {
    facts: other.facts,
    issues: [...one.issues, ...other.issues],
    written: [...one.written, ...other.written],
    read: [...one.read, ...other.read],
    notices: [...one.notices, ...other.notices],
    refusals: [...one.refusals, ...other.refusals],
  };
}

interface Recreation {
  readonly anew: boolean;
  readonly request: RenewRequest;
  /** The CA of this name on every node, as it was read. */
  readonly all: readonly AuthorityFacts[];
}

function recreateOne(
  facts: Facts,
  authority: AuthorityFacts,
  { anew, request, all }: Recreation,
): PreparedAuthorities {
  const commonName = facts.recreationSources?.recreatable.get(authority.slot.name);
  const refused = (
    because: Refusal<"authority-not-recreatable">["because"],
    { slot } = authority,
  ): PreparedAuthorities => ({
    ...noAuthorities(facts),
    refusals: [
      {
        code: "authority-not-recreatable",
        slots: [slot.id],
        address: formatAddress(slot.certificate),
        because,
      },
    ],
  });
  if (commonName === undefined) return refused("not-allowed");
  if (authority.certificate.state !== "missing") return refused("there");
  const holders = all.filter(({ certificate }) => certificate.state !== "missing");
  const old = anew ? null : usable(facts, authority, candidates(facts, authority, { all, holders }));
  if (old !== null) return restored(facts, authority, old);
  // A second CA would break the node that still has the first one.
  if (holders[0] !== undefined) return refused("there", holders[0]);
  if (authority.key.state !== "missing") return refused("key-there");
  return planNewAuthority(facts, authority, { commonName, request });
}

/** Lists where the CA can be restored from: nodes that still have it, then backups. A backup must hold the CA that those nodes use. */
function candidates(
  facts: Facts,
  { slot }: AuthorityFacts,
  { all, holders }: { readonly all: readonly AuthorityFacts[]; readonly holders: readonly AuthorityFacts[] },
): readonly AuthorityFacts[] {
  const live = holders.map((one) => ({ ...one, slot: { ...one.slot, id: slot.id, node: slot.node } }));
  const backups = all
    .flatMap((one) => facts.recreationSources?.authorities.get(one.slot.id) ?? [])
    .flatMap((backup) => observedAt(facts, slot, backup) ?? []);
  const isInUse = ({ signing }: AuthorityFacts): boolean =>
    holders.every((one) => !signing || !one.signing || isSamePublicKey(one.signing.spkiDer, signing.spkiDer));
  return [...live, ...backups].filter(isInUse);
}

/**
 * Returns the first candidate that is an unexpired CA with a matching key. If the node still has the CA's key file, that
 * key must match too.
 */
function usable(
  facts: Facts,
  { key }: AuthorityFacts,
  found: readonly AuthorityFacts[],
): AuthorityFacts | null {
  return (
    found.find(
      (old) =>
        old.signing !== null &&
        isAuthority(old.signing) &&
        hasMatchingKey(old.signing, old.key) &&
        !isExpired(old.signing, facts.at) &&
        (key.state === "missing" ||
          (key.state === "present" && isSamePublicKey(key.value.spkiDer, old.signing.spkiDer))),
    ) ?? null
  );
}

/** Parses an old certificate and key as if they were the CA's current files. */
function observedAt(
  facts: Facts,
  slot: AuthoritySlot,
  { certificate, key }: AuthorityBackup,
): AuthorityFacts | null {
  if (key === null) return null;
  const readings = new Map(
    [certificate, key].map((backup): readonly [string, ObjectReading] => [
      formatAddress(backup.address),
      { state: "present", bytes: backup.bytes, facts: backup.facts },
    ]),
  );
  const backupSlot = { ...slot, certificate: certificate.address, key: key.address };
  const node = {
    node: slot.node,
    authorities: [backupSlot],
    certificates: [],
    keyPairs: [],
    consumers: [],
    notes: [],
  };
  return observe({ ...facts.inventory, nodes: [node] }, readings, facts.at).authorities.get(slot.id) ?? null;
}

function restored(facts: Facts, authority: AuthorityFacts, old: AuthorityFacts): PreparedAuthorities {
  const [like] = neighbours(facts);
  const { slot, key } = authority;
  const { node, path } = old.slot.certificate;
  const source = node === slot.node ? path : `${node}:${path}`;
  const copies = [
    ...(key.state === "missing" ? [{ to: slot.key, from: old.slot.key, mode: 0o600, isKey: true }] : []),
    { to: slot.certificate, from: old.slot.certificate, mode: 0o644, isKey: false },
  ];
  return {
    facts: withAuthority(facts, old),
    issues: [],
    written: copies.map(({ to, from, mode, isKey }) => ({
      address: formatAddress(to),
      facts: absentObject(to, mode, like),
      content: { form: "copy", from: formatAddress(from) },
      isKey,
    })),
    read: old.objects,
    notices: [{ code: "authority-restored", authority: slot.name, from: source }],
    refusals: [],
  };
}

function planNewAuthority(
  facts: Facts,
  authority: AuthorityFacts,
  { commonName, request }: { readonly commonName: string; readonly request: RenewRequest },
): PreparedAuthorities {
  const { slot } = authority;
  const plannedIssue = { notAfter: facts.at + validitySeconds * 1000 };
  const planned: AuthorityFacts = { ...authority, plannedIssue };
  const [like] = neighbours(facts);
  const algorithm =
    request.keyAlgorithm === null ? "RSA-2048" : formatKeySpec(parseKeySpec(request.keyAlgorithm));
  const certificate = formatAddress(slot.certificate);
  const issue: IssueStep = {
    kind: "issue",
    id: `${slot.node}/issue/${slot.name}`,
    slot: slot.id,
    name: slot.name,
    subject: `CN=${commonName}`,
    ...authorityFields(facts, planned),
    template: { form: "authority", commonName },
    old: null,
    key: { mode: "generate", algorithm },
    validitySeconds,
    addSans: [],
    recreates: { object: certificate, names: [] },
  };
  return {
    facts: withAuthority(facts, planned),
    issues: [issue],
    written: [
      {
        address: formatAddress(slot.key),
        facts: absentObject(slot.key, 0o600, like),
        content: { form: "pem-key", slot: slot.id },
        isKey: true,
      },
      {
        address: certificate,
        facts: absentObject(slot.certificate, 0o644, like),
        content: { form: "pem-certificate", slot: slot.id, index: 0 },
        isKey: false,
      },
    ],
    read: [],
    notices: [{ code: "authority-made-anew", authority: slot.name }],
    refusals: [],
  };
}

/** Returns the existing CA files. New files get the owner of the first one. */
function neighbours(facts: Facts): readonly ObjectFacts[] {
  return [...facts.authorities.values()].flatMap(({ objects }) => objects);
}

export function withAuthority(facts: Facts, authority: AuthorityFacts): Facts {
  return { ...facts, authorities: new Map([...facts.authorities, [authority.slot.id, authority]]) };
}
