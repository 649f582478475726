// Chooses the renewal to recommend. Each one is tried with the planner first. Pure.
import type { Facts } from "../../checks/facts.ts";
import { isFixedByRenewal } from "../../checks/fixed-by-renewal.ts";
import { withPersonalUser } from "../../checks/kubeconfigs/user-credential.ts";
import { findMissingEndpoints } from "../../checks/nodes/endpoint-names.ts";
import { isRenewableByName } from "../../checks/obstacle.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { NextStep, Peers, Renewal } from "../../model/checks/next-step.ts";
import { sharedCapabilities } from "../../model/cluster/capabilities.ts";
import { distinct } from "../../model/distinct.ts";
import { hasChanges } from "../common/steps.ts";
import { findRemedies } from "../copies/remedies.ts";
import { externalAuthorities } from "./signing-step.ts";
import {
  isDueAuthority,
  listFutureDates,
  resolve,
  type SituationWithFacts,
  untracedSlot,
  isDueUser,
} from "./situation.ts";
import { renewalOfDue } from "./trial-renewal.ts";

type RenewStep = Extract<NextStep, { readonly code: "renew" }>;

/** Returns the first renewal that the planner accepts and that changes something, else its refusals, or null if no renewal helps. */
export function renewalStep(situation: SituationWithFacts): NextStep | null {
  const { findings, plan } = situation;
  const external = externalAuthorities(findings);
  const hasExternal = external.length > 0;
  // `csr install` rejects a certificate whose CA has expired on its node.
  const canInstall = !findings.some(
    ({ code, name }) => code === "authority-expired" && external.includes(name),
  );
  // The planner is not told about running processes here. It restarts those that hold old certificates even if no file changes.
  const needsRestart = findings.some(holdsOldCertificate);
  let refused: NextStep | null = null;
  for (const renewal of findings.some(callsForRenewal) ? candidates(situation) : []) {
    const planned = plan(renewal);
    if (planned === null) continue;
    if (planned.refusals.length > 0)
      refused ??= { code: "resolve-refusals", renewal, refusals: planned.refusals };
    else if (hasChanges(planned) || needsRestart)
      return {
        code: "renew",
        ...renewal,
        ...peersFor(renewal, situation.peers, hasExternal),
        ...(hasExternal && canInstall && { thenRequestsSigning: true }),
      };
  }
  return refused;
}

/**
 * Returns the peers to mention in the advice. An endpoint alone does not prove that other nodes exist, so it is not enough to
 * advise a cluster file for CSRs or a CA renewal.
 */
function peersFor(
  { authorities }: Renewal,
  peers: Peers | null,
  hasExternal: boolean,
): Pick<Renewal, "peers"> {
  if (peers === null || ("endpoint" in peers && (hasExternal || authorities.length > 0))) return {};
  return { peers };
}

function holdsOldCertificate({ code, params }: AnyFinding): boolean {
  if (code === "served-expired") return params.owner === undefined;
  return (
    code === "process-holds-old" &&
    params.reloads !== true &&
    params.isNewer !== true &&
    params.isManual !== true
  );
}

/** Returns the renewals to try, the most complete one first. */
export function candidates({ facts, findings, withinSeconds }: SituationWithFacts): readonly Renewal[] {
  const due = findings.filter(isDueAuthority);
  const names = (chosen: readonly AnyFinding[]): readonly string[] => [
    ...new Set(chosen.map(({ name }) => name)),
  ];
  const future = findings.filter(
    ({ code, slot }) =>
      code === "authority-not-yet-valid" && facts.authorities.get(slot ?? "")?.key.state === "present",
  );
  const withKey = names([...due.filter(({ params }) => params.key !== undefined), ...future]);
  const recreatedAuthorities = names(
    findings.filter(({ code, name }) => code === "authority-missing" && name === "front-proxy-ca"),
  );
  const keyless = names(due.filter(({ code }) => code === "authority-expired")).filter(
    (name) => !withKey.includes(name),
  );
  const base = {
    ...baseRenewal(findings, withinSeconds),
    authorities: withKey,
    recreatedAuthorities,
    ...(listFutureDates(findings).length > 0 && { acceptsClock: true as const }),
  };
  return [
    // The planner refuses this candidate, and its refusal reports where the key of an expired CA may be.
    ...(keyless.length > 0 ? [{ ...base, authorities: [...withKey, ...keyless] }] : []),
    base,
    ...(recreatedAuthorities.length > 0 ? [{ ...base, recreatedAuthorities: [] }] : []),
  ];
}

/** Only unreachable workers are skipped. The operator has to decide how to handle an unreachable control-plane node. */
function baseRenewal(findings: readonly AnyFinding[], withinSeconds: number): Renewal {
  const unreachable = findings.filter(({ code }) => code === "node-unreachable");
  const skipsUnreachable =
    unreachable.length > 0 && unreachable.every(({ severity }) => severity === "warning");
  return { ...renewalOfDue(withinSeconds), skipsUnreachable };
}

/** Checks whether renewing everything that is due may resolve the finding. The planner makes the final decision. */
function callsForRenewal(finding: AnyFinding): boolean {
  const { code } = finding;
  return (
    isFixedByRenewal(finding) ||
    holdsOldCertificate(finding) ||
    isDueAuthority(finding) ||
    ["authority-missing", "authority-not-yet-valid", "certificate-not-yet-valid", "usage-missing"].includes(
      code,
    )
  );
}

/**
 * Returns the renewal that adds missing SANs and corrects wrong identities. It may name the affected certificates, so
 * renewing the due certificates takes priority.
 */
export function namesStep(situation: SituationWithFacts): RenewStep | null {
  const corrections = findCorrections(situation);
  if (corrections === null) return null;
  const renewal = { ...baseRenewal(situation.findings, situation.withinSeconds), ...corrections };
  const planned = situation.plan(renewal);
  return planned?.refusals.length === 0 && hasChanges(planned) ? { code: "renew", ...renewal } : null;
}

function findCorrections({ facts, findings }: SituationWithFacts): Pick<Renewal, "slots" | "addSans"> | null {
  const lacking = findings
    .filter((finding) => finding.code === "san-missing")
    .filter(({ unwritten }) => unwritten === undefined);
  const addSans = lacking.flatMap(({ slot, params }) =>
    params.missing.map(({ kind, value }) => ({
      slot,
      kind: kind === "ip" ? ("ip" as const) : ("dns" as const),
      value,
    })),
  );
  const slots = distinct(findings.flatMap((one) => (isCorrectedByName(one) ? (one.slot ?? []) : []))).filter(
    (id) => facts.slots.has(id),
  );
  return addSans.length + slots.length === 0 ? null : { slots, addSans };
}

/**
 * Adds the corrections of names to a renewal. Without them, a run on running nodes can fail its verification and
 * roll back. Naming one certificate deselects the due ones, so they are named too.
 */
export function withCorrections(renewal: RenewStep, situation: SituationWithFacts): RenewStep {
  if (renewal.peers !== undefined) return renewal;
  // The corrections alone would be refused if their CA has to be renewed first.
  const corrections = findCorrections(situation);
  if (corrections === null) return renewal;
  const { decisions = [] } = situation.plan(renewal) ?? {};
  const due = decisions.filter(({ action }) => action === "renew");
  const slots = corrections.slots.every((id) => due.some(({ slot }) => slot === id))
    ? []
    : distinct([...due.map(({ slot }) => slot), ...corrections.slots]);
  // A certificate that is renewed anyway gets its missing SANs, except those that only workers use.
  const addSans = corrections.addSans.filter(
    (san) => !due.some(({ slot }) => slot === san.slot) || isUnconfirmed(situation.facts, san),
  );
  const combined = { ...renewal, slots, addSans };
  const planned = situation.plan(combined);
  if (planned?.refusals.length !== 0) return renewal;
  const leavesCopies = planned.decisions.some(
    ({ slot, action }) =>
      action === "keep" && decisions.some((one) => one.slot === slot && one.action === "follow"),
  );
  return leavesCopies ? { ...combined, thenUpdatesCopies: true } : combined;
}

function isUnconfirmed(facts: Facts, { slot, value }: Renewal["addSans"][number]): boolean {
  const found = facts.slots.get(slot ?? "");
  return (
    found !== undefined && findMissingEndpoints(facts, found).unconfirmed.some((san) => san.value === value)
  );
}

/** Checks whether renewing the certificate by name resolves the finding, although the certificate is not due. */
function isCorrectedByName({ params, unwritten, refusals }: AnyFinding): boolean {
  return "isCorrected" in params && unwritten === undefined && refusals === undefined;
}

/** Returns the renewal of the due certificates without a known consumer. A critical finding comes first. */
export function untracedStep({ findings, withinSeconds, plan }: SituationWithFacts): NextStep | null {
  const slots = findings.filter((one) => !isDueUser(one)).flatMap((finding) => untracedSlot(finding) ?? []);
  if (slots.length === 0 || findings.some(({ severity }) => severity === "critical")) return null;
  const renewal = { ...baseRenewal(findings, withinSeconds), slots };
  const planned = plan(renewal);
  return planned?.refusals.length === 0 && hasChanges(planned) ? { code: "renew", ...renewal } : null;
}

/**
 * Returns the renewal of the certificates that are not valid yet, and that are renewed only by name. Those of persons come last
 * and one at a time, with `user`, because the operator decides whether each keeps access.
 */
export function renewFutureByName({ facts, findings, withinSeconds, plan }: SituationWithFacts): {
  readonly renewal?: Renewal;
  readonly user?: string;
} {
  const future = findings
    .flatMap(({ code, slot }) =>
      code === "certificate-not-yet-valid" ? (facts.slots.get(slot ?? "") ?? []) : [],
    )
    .filter((one) => isRenewableByName(facts, one))
    .map((one) => ({ id: one.slot.id, ...withPersonalUser(facts, one) }));
  const impersonal = future.filter(({ user }) => user === undefined);
  const chosen = impersonal.length > 0 ? impersonal : future.slice(0, 1);
  if (chosen[0] === undefined) return {};
  const slots = chosen.map(({ id }) => id);
  const renewal = { ...baseRenewal(findings, withinSeconds), slots, acceptsClock: true as const };
  const planned = plan(renewal);
  const { user } = chosen[0];
  return planned?.refusals.length === 0 && hasChanges(planned)
    ? { renewal, ...(user !== undefined && { user }) }
    : {};
}

/** Returns the refusal to renew the expiring CAs whose key was not found. Its advice says where the key may be. */
export function keylessAuthorityStep({ findings, withinSeconds, plan }: SituationWithFacts): NextStep | null {
  const keyless = findings.filter(
    ({ code, params }) => code === "authority-expiring" && params.key === undefined,
  );
  if (keyless.length === 0) return null;
  const renewal = {
    ...baseRenewal(findings, withinSeconds),
    authorities: distinct(keyless.map(({ name }) => name)),
  };
  const { refusals = [] } = plan(renewal) ?? {};
  return refusals.length === 0 ? null : { code: "resolve-refusals", renewal, refusals };
}

/**
 * Returns the step for outdated copies in the API. Any other critical finding comes first, because updating the copies
 * needs a working cluster.
 */
export function copiesStep(situation: SituationWithFacts): NextStep | null {
  const { facts, findings, plan } = situation;
  const own = findings.filter((one) => findRemedies(one).length > 0);
  if (findings.some((one) => one.severity === "critical" && !own.includes(one))) return null;
  // A run does not update API copies for a hosted control plane, whose certificates are Secrets.
  if (sharedCapabilities(facts.inventory.nodes).runsWorkloads) return null;
  const remedies = new Set(own.flatMap(findRemedies));
  const includesUnnamed = remedies.has("copies-all");
  const restartsWorkloads = remedies.has("restart-workloads");
  const renewal = candidates(situation).at(-1);
  if (renewal === undefined || !(remedies.has("renew") || includesUnnamed || restartsWorkloads))
    return resolve(own[0]);
  const { refusals = [] } = plan(renewal) ?? {};
  if (refusals.length > 0) return { code: "resolve-refusals", renewal, refusals };
  return { code: "update-copies", renewal, includesUnnamed, restartsWorkloads };
}
