// Reports processes that still hold an old certificate in memory after it was renewed on disk.
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { RunningState } from "../../model/checks/verification.ts";
import type {
  StaleProcessReason,
  LiveFacts,
  ProcessSlot,
  RestartReason,
  Startability,
  SupervisorRef,
} from "../../model/cluster/live.ts";
import type { Facts } from "../facts.ts";
import type { createFindingFactory } from "../finding-factory.ts";
import { findReloadSupport } from "../restart/reloads.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "process-holds-old": SupervisorRef & {
      readonly consumer: string;
      /** The start time of the process, or null if it is unknown. */
      readonly startedAt: number | null;
      readonly because: StaleProcessReason;
      /** The certificate that is newer on disk, or the endpoint that presents the outdated certificate. */
      readonly what: string;
      readonly isContainer: boolean;
      /** Set if the process presents a certificate that expires later than the stored one, as after a rollback. */
      readonly isNewer?: true;
      /** Set if the process reloads its files automatically, within about a minute. */
      readonly reloads?: true;
      /** `kubectl rollout restart` could damage data or skip pods, so it must not be advised. */
      readonly isRolloutUnsafe?: true;
      /** Set if `renew` does not restart the process. */
      readonly isManual?: true;
    };
  }
}

/** The reasons in order of significance. Only the first is reported, because one is enough to restart a process. */
const reasonsByPriority: readonly StaleProcessReason[] = [
  "started-before",
  "serves-other",
  "loopback-certificate",
];

/** Reports a process that still uses an old certificate although the stored one has changed. */
export function checkStaleProcess(
  facts: Facts,
  { live, restarts }: RunningState,
  component: ProcessSlot,
  report: ReturnType<typeof createFindingFactory>,
): readonly AnyFinding[] {
  const { consumer, manifest } = component;
  const decision = restarts.find((each) => each.consumer === consumer);
  const startedAt = live.processes.get(consumer)?.startedAt ?? null;
  const isContainer = manifest !== null || component.isFromApi === true;
  if (decision?.action !== "bounce") {
    const newerSlot = decision?.reasons.find((reason) => reason.code === "manual-restart")?.newer;
    if (newerSlot === undefined) return [];
    const params = {
      consumer,
      startedAt,
      what: newerSlot,
      isContainer,
      ...describeSupervisor(live, consumer),
    };
    return [
      report("process-holds-old", "critical", { ...params, because: "started-before", isManual: true }),
    ];
  }
  const staleReasons = reasonsByPriority.flatMap((code) =>
    decision.reasons.filter((reason) => reason.code === code),
  );
  const [reason] = staleReasons;
  const because = reasonsByPriority.find((code) => code === reason?.code);
  if (reason === undefined || because === undefined) return [];
  const startability = live.processes.get(consumer)?.startability;
  const isNewer =
    reason.code === "serves-other" && presentsNewer(facts, live, { component, id: reason.endpoint });
  const reloads = because === "serves-other" && findReloadSupport(component) !== null;
  // The process reloads a restored older file automatically. Until then, the listener's finding reports the difference.
  if (isNewer && reloads) return [];
  return [
    report("process-holds-old", isNewer ? "warning" : "critical", {
      consumer,
      startedAt,
      because,
      what: subjectOfReason(reason),
      isContainer,
      ...describeSupervisor(live, consumer),
      ...(isNewer ? { isNewer } : {}),
      ...(reloads ? { reloads } : {}),
      ...(component.isInPod && !allowsRollout(startability) ? { isRolloutUnsafe: true } : {}),
    }),
  ];
}

/** Checks whether `kubectl rollout restart` is known to restart every pod and to keep the data. */
function allowsRollout(startability: Startability | undefined): boolean {
  return startability?.state === "can"
    ? startability.method === undefined
    : startability?.state === "cannot" &&
        !startability.stopsFirst &&
        startability.why !== "pods-forbidden" &&
        startability.why !== "budget";
}

/** Returns the unit, workload or container that runs a process, for the commands that its findings advise. */
export function describeSupervisor({ inventory, processes }: LiveFacts, consumer: string): SupervisorRef {
  const { unit, isInPod, manifest } = inventory.processes.find((one) => one.consumer === consumer) ?? {};
  const { container } = processes.get(consumer) ?? {};
  return {
    ...(unit !== undefined && { unit }),
    ...(isInPod && manifest != null && { workload: manifest }),
    ...(container && { container }),
  };
}

function subjectOfReason(reason: RestartReason): string {
  switch (reason.code) {
    case "started-before":
    case "holds-expired":
      return reason.slot;
    case "holds-authority":
      return reason.authorities.join(" ");
    case "serves-other":
      return reason.endpoint;
    case "dead":
    case "unwell":
    case "reads-once":
    case "mounts-secret":
    case "etcd-restarts":
    case "key-rotation":
    case "settings-change":
    case "stale-tokens":
    case "in-place":
    case "stops-first":
    case "loopback-certificate":
      return "";
  }
}

/** Checks whether the served certificate expires later than the stored one, which means that an older file was restored. */
function presentsNewer(
  { slots }: Facts,
  { served }: LiveFacts,
  { component, id }: { readonly component: ProcessSlot; readonly id: string },
): boolean {
  const slot = component.endpoints.find((endpoint) => endpoint.id === id)?.slot ?? null;
  const stored = slot === null ? undefined : slots.get(slot)?.certificate;
  const presented = served.get(id);
  if (stored?.state !== "present" || presented?.state !== "served") return false;
  return presented.notAfter > stored.value.leaf.notAfter;
}
