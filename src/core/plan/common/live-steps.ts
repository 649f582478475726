// Builds the steps for a node's running processes: the etcd snapshot, the restarts and the final verification.
import { refusesServer } from "../../checks/certificates/issuer-checks.ts";
import { type Facts, type ObjectFacts, findSigningAuthority, isSlotRefused } from "../../checks/facts.ts";
import { findConsumerKind } from "../../checks/nodes/consumers.ts";
import { type Address, formatAddress } from "../../model/address.ts";
import type {
  CommandsByProcess,
  HealthCheck,
  LiveFacts,
  ProcessCommands,
  ProcessSlot,
  RestartDecision,
} from "../../model/cluster/live.ts";
import type { OutsideMember } from "../../model/cluster/quorum.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type {
  RestartStep,
  EtcdAccess,
  VerifyLiveStep,
  ServedExpectation,
  SnapshotStep,
} from "../../model/plan/live-step.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { signingRefusals } from "../ca/signing-bundle.ts";
import type { SignedInstall } from "../external-ca/match-signed-certificates.ts";
import { isLost } from "../recreate/decide.ts";
import { findRecreatedUser } from "../recreate/recreate.ts";
import { etcdAccess, listEtcdAccessFiles } from "./etcd-access.ts";
import { failedUnitNotices } from "./left-behind.ts";
import { loopbackNotices } from "./loopback.ts";
import { findPodLogins } from "./mounted-copies.ts";
import { decideRestarts, dependsOnLocalEtcd } from "./restarts.ts";
import {
  findUnusableSlot,
  mayBeHealthy,
  type PlannedNodeState,
  staysExpired,
  staysUnhealthy,
  vitalSlots,
} from "./still-expired.ts";

/** The running processes of one node, and the options for restarting them. */
export interface LiveNodeInput {
  readonly facts: LiveFacts;
  /** False with `--no-snapshot`. */
  readonly takesSnapshot: boolean;
  /** True if all etcd members are known and their health is checked before one is stopped. */
  readonly isGated?: boolean;
  /** The etcd voters on nodes outside the plan. See `ClusterPlanInput`. */
  readonly outsideMembers?: readonly OutsideMember[];
  /** See `ClusterPlanInput`. */
  readonly restartsSilent?: boolean;
  /** The operator's custom commands for controlling processes. */
  readonly commands?: CommandsByProcess;
}

export interface LiveSteps {
  readonly restarts: readonly RestartDecision[];
  readonly snapshot: readonly SnapshotStep[];
  readonly restartSteps: readonly RestartStep[];
  readonly proof: readonly VerifyLiveStep[];
  /** The objects that these steps read: the etcd CA or client certificate, and the kubeconfig used for verification. */
  readonly reads: readonly ObjectFacts[];
  readonly notices: readonly Notice[];
  /** Problems that would stop the run before its first write, reported at planning time. */
  readonly refusals: readonly Refusal[];
}

export const noLiveSteps: LiveSteps = {
  restarts: [],
  snapshot: [],
  restartSteps: [],
  proof: [],
  reads: [],
  notices: [],
  refusals: [],
};

/** The certificates that a plan changes, and the externally signed certificates that the plan installs. */
export interface PlannedSlotChanges {
  readonly changed: ReadonlySet<SlotId>;
  readonly installs?: readonly SignedInstall[];
  readonly renewedUntil?: PlannedNodeState["renewedUntil"];
  readonly forced?: PlannedNodeState["forced"];
  readonly hasStaleIssuer?: boolean;
  readonly hung?: PlannedNodeState["hung"];
}

/** The restart timeout in seconds for processes that are not Kubernetes components. */
const defaultTimeout = 90;

/**
 * Returns a node's snapshot, restart and verification steps. There are none if no certificate changes and no restart is needed.
 */
export function liveSteps(
  facts: Facts,
  part: LiveNodeInput,
  { changed, installs = [], renewedUntil, forced, hasStaleIssuer, hung }: PlannedSlotChanges,
): LiveSteps {
  const live = part.facts;
  const outcome = { facts, live, changed, renewedUntil, forced, hasStaleIssuer, hung };
  const restarts = decideRestarts(outcome, part.isGated ?? false).map((each) =>
    keepIfUnstartable(outcome, each),
  );
  const activeRestarts = restarts.filter(({ action }) => action !== "keep");
  if (activeRestarts.length === 0 && changed.size === 0) return { ...noLiveSteps, restarts };
  const access = etcdAccess(facts, live, installs);
  const { node, processes } = live.inventory;
  const known = processes.filter((component) => isKnown(restarts, component));
  const drained = known.find(
    (component) =>
      dependsOnLocalEtcd(component) &&
      activeRestarts.some(({ consumer, action }) => consumer === component.consumer && action === "bounce"),
  );
  return {
    restarts,
    snapshot:
      access !== null && part.takesSnapshot
        ? [
            {
              kind: "snapshot",
              id: `${node}/snapshot/etcd`,
              access,
              dataDirectory: live.inventory.etcd?.dataDirectory ?? null,
              ...(live.inventory.etcd?.walDirectory && { walDirectory: live.inventory.etcd.walDirectory }),
            },
          ]
        : [],
    restartSteps: inRestartOrder(outcome, known).flatMap((component) => {
      const decision = activeRestarts.find(({ consumer }) => consumer === component.consumer);
      const commands = part.commands?.[component.consumer];
      if (!decision) return [];
      const step = buildRestartStep(outcome, component, { decision, access, commands });
      const drains = component.consumer === "etcd" && decision.action === "bounce" && drained;
      return [drains ? { ...step, drains: restartStepId(drains) } : step];
    }),
    proof: known.length === 0 ? [] : [buildVerifyStep(outcome, known, access)],
    reads: readsOf(outcome),
    notices: [
      ...staysExpiredNotice(outcome, known),
      ...failedUnitNotices(outcome),
      ...known.flatMap((each) => loopbackNotices(outcome, each)),
    ],
    refusals: [
      ...(part.takesSnapshot && access !== null ? snapshotRefusals(outcome, access) : []),
      // A stage of a key rotation gives the controller-manager a valid signing file before the restart.
      ...(forced === undefined &&
      activeRestarts.some(({ consumer }) => consumer === "kube-controller-manager")
        ? signingRefusals(facts, node, live.processes.get("kube-controller-manager"))
        : []),
    ],
  };
}

/**
 * Cancels the restart of a process that would fail to load its files. As long as the process keeps running, it has the
 * previous files in memory.
 */
function keepIfUnstartable(outcome: PlannedNodeState, decision: RestartDecision): RestartDecision {
  const component = outcome.live.inventory.processes.find(({ consumer }) => consumer === decision.consumer);
  const slot = component && decision.action !== "keep" ? findUnusableSlot(outcome, component) : undefined;
  return slot === undefined
    ? decision
    : { ...decision, action: "keep", reasons: [{ code: "cannot-load", slot }] };
}

/**
 * Moves a healthy kubelet after the static pods. A restarted kubelet must reach the API server before it starts a static pod, and
 * blocks for minutes if that API server is waiting for the etcd pod that the kubelet has to start.
 */
function inRestartOrder(
  outcome: PlannedNodeState,
  processes: readonly ProcessSlot[],
): readonly ProcessSlot[] {
  const isWorkingKubelet = (component: ProcessSlot): boolean =>
    component.consumer === "kubelet" &&
    mayBeHealthy(outcome, component) &&
    !vitalSlots(component).some((slot) => isSlotRefused(outcome.facts, slot));
  return [...processes.filter((each) => !isWorkingKubelet(each)), ...processes.filter(isWorkingKubelet)];
}

function restartStepId({ node, consumer }: ProcessSlot): string {
  return `${node}/bounce/${consumer}`;
}

/** Reports the certificates that stay expired and the processes that therefore cannot be verified. */
function staysExpiredNotice(outcome: PlannedNodeState, known: readonly ProcessSlot[]): readonly Notice[] {
  // Copies are excluded, because a copy that differs from its source certificate has its own decision and reason.
  const { node } = outcome.live.inventory;
  const slots = [...outcome.facts.slots.values()]
    .filter(({ slot }) => slot.node === node && slot.management !== "copy" && staysExpired(outcome, slot.id))
    // Files found only by scanning are never renewed, and verification does not need them.
    .filter(({ slot }) => slot.management !== "observe" || (slot.origin.kind !== "scan" && !slot.isUntraced))
    // The kubelet replaces this one when its CSR is approved, which the decision to skip it reports.
    .filter(({ slot }) => slot.isRotatedByKubelet !== true)
    .map(({ slot }) => slot.id);
  if (slots.length === 0) return [];
  const unproven = known.filter(
    (component) => component.isOther !== true && staysUnhealthy(outcome, component),
  );
  return [
    {
      code: "stays-expired",
      slots,
      unproven: unproven.map(({ consumer }) => consumer),
      isWriteProved: writeTestAccess(outcome, known) !== null,
    },
  ];
}

/**
 * Refuses the plan if a running etcd member cannot be asked for a snapshot. That needs a client certificate: one signed with the
 * local CA key, one signed externally for this plan, or a valid stored one. A stopped member's files are copied instead.
 */
function snapshotRefusals(
  { facts, live }: PlannedNodeState,
  { authorityKey, client }: EtcdAccess,
): readonly Refusal[] {
  const { etcd } = live.inventory;
  const seen = live.processes.get("etcd");
  const stored = etcd?.client == null ? undefined : facts.slots.get(etcd.client);
  if (authorityKey !== null || seen?.state !== "running" || !stored) return [];
  const { holder, id } = stored.slot;
  const authority = findSigningAuthority(facts, stored.slot);
  const isStored =
    client !== null && holder.form === "pem" && client.certificate === formatAddress(holder.certificate);
  const end = stored.certificate.state === "present" ? stored.certificate.value.leaf.notAfter : null;
  if (client !== null && (!isStored || (end !== null && end > facts.at))) return [];
  const address = authority === null ? id : formatAddress(authority.slot.key);
  const runs = { through: seen.through, ...(seen.container && { container: seen.container }) };
  return [{ code: "snapshot-impossible", slots: [id], address, clientExpiredAt: end, process: runs }];
}

function isKnown(restarts: readonly RestartDecision[], { consumer }: ProcessSlot): boolean {
  const decision = restarts.find((each) => each.consumer === consumer);
  return (
    decision !== undefined &&
    !decision.reasons.some(({ code }) => code === "not-here" || code === "scaled-to-zero")
  );
}

interface RestartStepInput {
  readonly decision: RestartDecision;
  readonly access: EtcdAccess | null;
  readonly commands: ProcessCommands | undefined;
}

function buildRestartStep(
  outcome: PlannedNodeState,
  component: ProcessSlot,
  { decision: { action }, access, commands }: RestartStepInput,
): RestartStep {
  const { consumer, graceSeconds, unit, manifest, pod, container, isInPod, reads, endpoints } = component;
  const [kind, declared] = [findConsumerKind(consumer), component.declared ?? {}];
  const isOutOfService =
    consumer === "kube-apiserver" &&
    isInPod !== true &&
    endpoints.some(({ slot }) => slot !== null && isSlotRefused(outcome.facts, slot));
  const hasExpired = reads.some((slot) => isSlotRefused(outcome.facts, slot));
  const isOnlyClient = reads.every((id) => outcome.facts.slots.get(id)?.slot.holder.form === "kubeconfig");
  const reload = (hasExpired ? kind?.promptReload : undefined) ?? kind?.reload;
  return {
    kind: "bounce",
    id: restartStepId(component),
    consumer,
    ...(unit === undefined ? {} : { unit }),
    ...(pod !== undefined &&
      container !== undefined && {
        pod: {
          name: pod,
          container,
          ...(component.namespace !== undefined && { namespace: component.namespace }),
        },
      }),
    ...(isInPod && manifest !== null ? { workload: manifest, loads: reads } : {}),
    ...(declared.order !== undefined && { order: declared.order }),
    when: action === "await" ? "if-needed" : "always",
    graceSeconds,
    reloadSeconds: action === "await" ? (declared.reloadSeconds ?? reload?.seconds ?? 0) : 0,
    timeoutSeconds:
      declared.timeoutSeconds ?? component.startupSeconds ?? kind?.timeoutSeconds ?? defaultTimeout,
    health: healthOf(outcome, component),
    demands: servedExpectations(outcome, component),
    access: consumer === "etcd" ? access : null,
    ...((commands ?? declared.commands) && { commands: { ...declared.commands, ...commands } }),
    ...(isOutOfService && { isOutOfService }),
    ...(isInPod && hasExpired && { hasExpired }),
    ...(isInPod && hasExpired && isOnlyClient && action === "bounce" && { isParallel: true }),
  };
}

function healthOf(outcome: PlannedNodeState, component: ProcessSlot): HealthCheck {
  return staysUnhealthy(outcome, component) ? { form: "none" } : component.health;
}

/** Returns the certificate that each listener must serve after the run: the new one, the stored one, or any valid one. */
function servedExpectations(outcome: PlannedNodeState, component: ProcessSlot): readonly ServedExpectation[] {
  const { facts, changed } = outcome;
  const checkedEndpoints = component.endpoints.filter(
    ({ slot }) => slot === null || !staysExpired(outcome, slot),
  );
  // A process that stays unhealthy may not be listening.
  return (staysUnhealthy(outcome, component) ? [] : checkedEndpoints).map(({ id, endpoint, slot }) => {
    const stored = slot === null ? undefined : facts.slots.get(slot)?.certificate;
    const isIssued = slot !== null && changed.has(slot);
    const sha256 = !isIssued && stored?.state === "present" ? sha256Hex(stored.value.leaf.der) : null;
    return { id, endpoint, slot: isIssued ? slot : null, sha256 };
  });
}

function buildVerifyStep(
  outcome: PlannedNodeState,
  known: readonly ProcessSlot[],
  access: EtcdAccess | null,
): VerifyLiveStep {
  const { node } = outcome.live.inventory;
  return {
    kind: "prove-live",
    id: `${node}/prove-live`,
    demands: known.flatMap((component) => servedExpectations(outcome, component)),
    access: known.some(({ consumer }) => consumer === "etcd") ? access : null,
    health: known
      .filter(({ isOther }) => isOther !== true)
      .map((component) => ({
        consumer: component.consumer,
        check: healthOf(outcome, component),
      })),
    api: writeTestAccess(outcome, known),
  };
}

/**
 * Returns the credentials and endpoint for the API write test, or null if the node has no working API server or no admin
 * kubeconfig.
 */
function writeTestAccess(outcome: PlannedNodeState, known: readonly ProcessSlot[]): VerifyLiveStep["api"] {
  const apiserver = known.find(
    (component) => component.consumer === "kube-apiserver" && !staysUnhealthy(outcome, component),
  );
  const admin = findAdminKubeconfig(outcome);
  const [endpoint] = apiserver?.endpoints ?? [];
  if (!endpoint || !admin) return null;
  return { kubeconfig: formatAddress(admin.file), user: admin.user, endpoint: endpoint.endpoint };
}

export interface AdminKubeconfig {
  readonly file: Address;
  readonly user: string;
  readonly objects: readonly ObjectFacts[];
}

/**
 * Returns the node's admin kubeconfig, which is the only credential on the node with write access to the API. Returns null if the
 * node will have no valid admin kubeconfig after the plan is applied.
 */
export function findAdminKubeconfig(outcome: PlannedNodeState): AdminKubeconfig | null {
  const { facts, live, changed } = outcome;
  const usual = ["admin.conf", "super-admin.conf"].map((name) => `${live.inventory.node}/${name}`);
  for (const id of [...usual, ...findPodLogins(facts, live)]) {
    const found = facts.slots.get(id);
    const exists = found?.certificate.state === "present" || changed.has(id);
    if (!found || !exists || found.slot.holder.form !== "kubeconfig" || staysExpired(outcome, id)) continue;
    // A kubeconfig that trusts a different or expired CA would reject the API server.
    if (refusesServer(facts, found) && !changed.has(id)) continue;
    const { file } = found.slot.holder;
    const user = isLost(found) ? findRecreatedUser(facts, found) : found.slot.holder.user;
    if (user !== null) return { file, user, objects: found.objects };
  }
  return null;
}

function readsOf(outcome: PlannedNodeState): readonly ObjectFacts[] {
  return [
    ...listEtcdAccessFiles(outcome.facts, outcome.live),
    ...(findAdminKubeconfig(outcome)?.objects ?? []),
  ];
}
