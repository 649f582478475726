// Builds a plan from facts and a request: decisions, refusals, guards, and the steps of each phase. Pure.
import type { Facts, ObjectFacts, SlotFacts } from "../../checks/facts.ts";
import { clockAhead } from "../../checks/nodes/clock-ahead.ts";
import type { IssueStep } from "../../model/plan/certificate-step.ts";
import type { Decision } from "../../model/plan/decision.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { Plan, RenewRequest } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { authorityNotices } from "../ca/notices.ts";
import { linkedAnchors, withAnchors } from "../ca/places.ts";
import { renewAuthorities } from "../ca/renew.ts";
import { settingNotices, planSettingWrites } from "../ca/settings.ts";
import type { ClusterPlanInput } from "../common/arrange.ts";
import { clockRefusals } from "../common/clock-refusals.ts";
import { digestOfPlan } from "../common/digest.ts";
import { filePhases } from "../common/file-phases.ts";
import { buildGuards } from "../common/guards.ts";
import {
  foundCopyNotices,
  pluginCopyNotices,
  hardLinkNotices,
  podRestartNotices,
  unknownReaderNotices,
} from "../common/left-behind.ts";
import type { LiveNodeInput, LiveSteps } from "../common/live-steps.ts";
import { manualSteps, platformNotices, platformRefusals } from "../common/manual.ts";
import { sansFor } from "../common/named.ts";
import { type NodesPlanInput, planNodePhases } from "../common/plan-nodes.ts";
import { type PlannedWrite, type FileEdit, withEdits } from "../common/planned-write.ts";
import type { SignedMatchResult } from "../external-ca/match-signed-certificates.ts";
import { selectSigned, signedRefusals, sourceObjects } from "../external-ca/signed-plan.ts";
import {
  mergePreparedAuthorities,
  type PreparedAuthorities,
  recreateAuthorities,
} from "../recreate/authorities.ts";
import { isLost } from "../recreate/decide.ts";
import { recreationNotices } from "../recreate/notices.ts";
import { recreate } from "../recreate/recreate.ts";
import { externalEtcdNotices } from "./external-etcd.ts";
import { manifestRefusals, planManifestRestores } from "./manifest-missing.ts";
import { type NodeConsumer, buildRenewalNotices, renewedAuthorities } from "./notices.ts";
import { reportOmittedNodes, adjustForOmittedNodes } from "./omitted-nodes.ts";
import { findSelectionRefusals, withCapabilities } from "./refusals.ts";
import { select } from "./select.ts";
import { substituteRenewedSlots, mapSharedFileSlots } from "./shared-files.ts";
import { unsharedRefusals } from "./shared-leaves.ts";
import { unprovenIdentities, type WorkerScope, refuseUnprovenCsr } from "./worker-identities.ts";
import { planObjectWrites } from "./written-objects.ts";
import { wrongSharedFiles } from "./wrong-shared-files.ts";

export interface PlanFrame {
  readonly toolVersion: string;
  readonly root: string;
  /** The running processes of a single node. Absent if only files are read. */
  readonly live?: LiveNodeInput;
  /** The state of all nodes in a `cluster.yaml`. If set, `live` is absent. */
  readonly clusterInput?: ClusterPlanInput;
  readonly forced?: NodesPlanInput["forced"];
  /** The settings to change together with the certificates. */
  readonly edits?: readonly FileEdit[];
}

/**
 * Builds a complete renewal plan. If the renewal is refused, the plan lists the reasons, has no steps and cannot be
 * applied. If `signed` is given, the plan installs certificates from an external CA instead of issuing new ones.
 */
export function buildPlan(
  storedFacts: Facts,
  request: RenewRequest,
  frame: PlanFrame,
  signed?: SignedMatchResult,
): Plan {
  const draft = { request, frame, part: toClusterInput(frame), signed };
  const { plan, late } = draftPlan(storedFacts, { ...draft, known: [] });
  return late.length === 0 ? plan : draftPlan(storedFacts, { ...draft, known: late }).plan;
}

interface Draft {
  readonly request: RenewRequest;
  readonly frame: PlanFrame;
  readonly part: ClusterPlanInput;
  readonly signed: SignedMatchResult | undefined;
  /** Refusals found by a first draft, such as an unsafe restart order or a process that cannot be started. */
  readonly known: readonly Refusal[];
}

/** Returns the cluster input. A single node is treated as a cluster whose other nodes are unknown. */
export function toClusterInput({ live, clusterInput: many }: PlanFrame): ClusterPlanInput {
  return (
    many ?? {
      isSingleNode: true,
      live: live ? [live.facts] : [],
      takesSnapshot: live?.takesSnapshot ?? false,
      members: [],
      outsideMembers: live?.outsideMembers ?? [],
      // A local etcd is restarted like any other process.
      acceptOutage: true,
      restartsSilent: live?.restartsSilent ?? false,
      unreachable: [],
      skipsUnreachable: false,
    }
  );
}

/** Returns the fields that identify a plan's format, origin and target. */
export function buildPlanHeader(
  { inventory, at }: Facts,
  { toolVersion, root }: PlanFrame,
): Pick<Plan, "format" | "toolVersion" | "cluster" | "root" | "profile" | "createdAt"> {
  return {
    format: "perennial/plan/v1",
    toolVersion,
    cluster: inventory.cluster,
    root,
    profile: inventory.profile,
    createdAt: new Date(at).toISOString(),
  };
}

function draftPlan(
  storedFacts: Facts,
  { request, frame, part: clusterInput, signed, known }: Draft,
): { readonly plan: Plan; readonly late: readonly Refusal[] } {
  const recreated = recreateAuthorities(storedFacts, request);
  const authorities = mergePreparedAuthorities(recreated, renewAuthorities(recreated.facts, request));
  const { facts } = authorities;
  const { workers = [] } = clusterInput;
  const decisions = signed ? selectSigned(facts, request, signed) : select(facts, request, workers);
  const refusals = [
    ...manifestRefusals(facts, clusterInput.live),
    ...refusalsOfDraft(facts, { decisions, request, signed, authorities, workers }),
    ...known,
  ];
  const isPossible = refusals.length === 0;
  const shared = mapSharedFileSlots(facts, decisions);
  const part = {
    ...clusterInput,
    live: clusterInput.live.map((each) => substituteRenewedSlots(each, shared)),
  };
  const changed = new Set([
    ...slotsOf(facts, decisions, "renew").map(({ slot }) => slot.id),
    ...shared.keys(),
    ...authorities.issues.map(({ slot }) => slot),
  ]);
  const { processes: commands = {} } = request;
  const renewed = isPossible ? slotsOf(facts, decisions, "renew") : [];
  const following = isPossible ? slotsOf(facts, decisions, "follow") : [];
  const installs = renewed.flatMap((slot) => signed?.installs.get(slot.slot.id) ?? []);
  const recreatedFiles = isPossible
    ? planRecreations(facts, authorities, { renewed, request })
    : nothingRecreated;
  const manifestRestores = planManifestRestores(isPossible && clusterInput.live.length > 0 ? facts : {});
  const certificateWrites = withAnchors(isPossible ? facts : storedFacts, [
    ...manifestRestores.written,
    ...recreatedFiles.written,
    ...planObjectWrites(facts, renewed, following, { ...request, installs }),
    ...(isPossible ? planSettingWrites(facts) : []),
  ]);
  const written = withEdits(certificateWrites, (isPossible && frame.edits) || []);
  const { issues } = recreatedFiles;
  const isCluster = part.isSingleNode !== true;
  const files = filePhases(facts, { renewed, following, written, request, issues, installs, isCluster });
  const renewedUntil = signed
    ? Math.max(facts.at, ...installs.map(({ signed: answer }) => answer.certificate.notAfter))
    : facts.at + request.validitySeconds * 1000;
  const whole = planNodePhases(facts, {
    part,
    files,
    changed,
    installs,
    renewedUntil,
    isPossible,
    commands,
    forced: frame.forced,
  });
  const { live, cluster, phases } = whole;
  const manual = manualSteps(facts, renewed);
  const base = {
    ...buildPlanHeader(facts, frame),
    request,
    decisions,
    notices: [
      ...clockNotices(facts, request),
      ...(isPossible ? authorities.notices : []),
      ...(isPossible ? settingNotices(facts) : []),
      ...manifestRestores.notices,
      ...hardLinkNotices(written),
      ...foundCopyNotices(facts, written),
      ...pluginCopyNotices(facts),
      ...podRestartNotices(facts, [...renewed, ...following], live.restarts),
      ...unknownReaderNotices(facts, [...renewed, ...following]),
      ...(written.length > 0 ? reportOmittedNodes(facts, part) : []),
      ...authorityNotices(facts, { request, isSingleNode: part.isSingleNode === true }),
      ...whole.notices,
      ...noticesOfDraft(facts, { renewed, following, request, issues, live, signed }),
    ],
    refusals: adjustForOmittedNodes(withCapabilities(refusals, facts), facts, part),
    guards: buildGuards(facts, {
      changed: [...renewed, ...following],
      written,
      read: [...live.reads, ...recreatedFiles.read, ...manifestRestores.read, ...sourceObjects(installs)],
    }),
    phases,
    ...(manual.length === 0 ? {} : { manual }),
    ...(cluster ? { nodes: cluster } : {}),
    ...(cluster || part.live.length > 0 ? { restarts: live.restarts } : {}),
  };
  return {
    plan: { ...base, digest: digestOfPlan(base) },
    late: whole.refusals.map((refusal) => withAuthorities(refusal, facts)),
  };
}

/** Adds the renewed CAs to a `members-missing` refusal, because the advised run on all nodes has to renew the same CAs. */
function withAuthorities(refusal: Refusal, facts: Facts): Refusal {
  const authorities = renewedAuthorities(facts).map(({ slot }) => slot.name);
  return refusal.code === "members-missing" && authorities.length > 0 ? { ...refusal, authorities } : refusal;
}

interface Decided extends Pick<Draft, "signed">, WorkerScope {
  readonly decisions: readonly Decision[];
  readonly authorities: PreparedAuthorities;
}

/** Returns the refusals that do not depend on running processes. */
function refusalsOfDraft(
  facts: Facts,
  { decisions, request, signed, authorities, workers }: Decided,
): readonly Refusal[] {
  return [
    ...platformRefusals(facts),
    ...(request.acceptClock === true ? [] : clockRefusals(facts)),
    ...linkedAnchors(facts, request),
    ...(signed
      ? [
          ...signedRefusals(facts, { decisions, request, pairing: signed }),
          ...[...signed.installs.values()].flatMap(({ slot }) =>
            refuseUnprovenCsr(facts, slot, { request, workers }),
          ),
        ]
      : [
          ...authorities.refusals,
          ...findSelectionRefusals(facts, decisions, request),
          ...unsharedRefusals(facts, decisions),
          ...wrongSharedFiles(facts, decisions),
          ...unprovenIdentities(facts, decisions, { request, workers }),
        ]),
  ];
}

function clockNotices(facts: Facts, { acceptClock }: RenewRequest): readonly Notice[] {
  const ahead = acceptClock === true ? null : clockAhead(facts);
  if (ahead !== null) return [{ code: "clock-ahead", ...ahead }];
  const clockProblems = acceptClock === true ? clockRefusals(facts) : [];
  return clockProblems.length === 0 ? [] : [{ code: "clock-accepted", doubts: clockProblems }];
}

interface Selected extends Pick<Draft, "request" | "signed"> {
  readonly renewed: readonly SlotFacts[];
  readonly following: readonly SlotFacts[];
  readonly issues: readonly IssueStep[];
  readonly live: LiveSteps;
}

/** Returns the notices about the selected certificates and the effects of renewing them. */
function noticesOfDraft(
  facts: Facts,
  { renewed, following, request, issues, live, signed }: Selected,
): readonly Notice[] {
  return [
    ...platformNotices(facts, renewed),
    ...externalEtcdNotices(facts, renewed),
    ...buildRenewalNotices(facts, {
      renewed,
      following,
      request,
      isHandled: (process) => isHandledBy(live, process),
      isSigned: signed !== undefined,
    }),
    ...live.notices,
    ...recreationNotices(facts, { issues, renewed }),
    ...(signed?.notices ?? []),
  ];
}

function slotsOf(
  facts: Facts,
  decisions: readonly Decision[],
  action: "renew" | "follow",
): readonly SlotFacts[] {
  return decisions
    .filter((decision) => decision.action === action)
    .flatMap((decision) => facts.slots.get(decision.slot) ?? []);
}

interface RecreatedFiles {
  readonly issues: readonly IssueStep[];
  readonly written: readonly PlannedWrite[];
  readonly read: readonly ObjectFacts[];
}

const nothingRecreated: RecreatedFiles = { issues: [], written: [], read: [] };

/** Returns the steps and files for renewed or recreated CAs, followed by those for missing leaf certificates. */
function planRecreations(
  facts: Facts,
  authorities: PreparedAuthorities,
  { renewed, request }: { readonly renewed: readonly SlotFacts[]; readonly request: RenewRequest },
): RecreatedFiles {
  const all = renewed.filter(isLost).map((slot) => {
    const sans = sansFor(slot.slot, request).map(({ kind, value }) => ({ kind, value }));
    return recreate(facts, slot, { request, sans });
  });
  return {
    issues: [...authorities.issues, ...all.map(({ issue }) => issue)],
    written: [...authorities.written, ...all.flatMap(({ written }) => written)],
    read: [...authorities.read, ...all.flatMap(({ read }) => read)],
  };
}

/** Checks whether the plan restarts a process itself, or has found that it needs no restart. */
function isHandledBy({ restarts }: LiveSteps, { node, consumer }: NodeConsumer): boolean {
  const decisions = restarts.filter((each) => each.consumer === consumer);
  const own = decisions.filter((each) => each.node === node);
  return (own.length > 0 ? own : decisions).some(
    ({ reasons }) =>
      !reasons.some(({ code }) => ["not-here", "several-members", "manual-restart"].includes(code)),
  );
}
