// The guarantees of the daemon, evaluated on the true state of the fake clusters. It uses no code of src/daemon/policy.
import type { Notification } from "../../src/daemon/model/events.ts";
import type { RunOrder } from "../../src/daemon/model/run.ts";
import type { ClusterRow, ClusterStatus, RunRow, Role } from "../../src/daemon/views/documents.ts";
import type { FakeCluster } from "./fake-fleet.ts";
import type { WebhookAlert } from "./receivers.ts";
import { dayMs, minuteMs } from "./simulated.ts";

interface Decision {
  readonly digest: string;
  readonly at: number;
}

interface Approval extends Decision {
  /** `now`, or the start of a window. */
  readonly start: string;
  readonly user: string;
  readonly role: string;
}

/** An accepted request to resume or roll back a run. */
interface FollowUp extends Pick<RunOrder, "what"> {
  readonly user: string;
  readonly at: number;
  /** The journal to roll back. */
  readonly journal?: string | null;
}

/** The latest run of a journal. */
interface Started {
  readonly key: string;
  readonly approvers: readonly string[];
  readonly isAutomatic: boolean;
}

interface Observation {
  readonly rows: readonly ClusterRow[];
  readonly runs: readonly RunRow[];
  readonly notifications: readonly Notification[];
}

type WithTarget<T> = T & { readonly target: string | null };

/** After three scan intervals, a change that no scan has seen must not be hidden by a healthy status. */
const maxScanAgeMs = 90 * minuteMs;

export type Oracle = ReturnType<typeof createOracle>;

export function createOracle(maxAutomaticRuns: number) {
  const violations: string[] = [];
  const runKinds: string[] = [];
  const approvals = new Map<string, readonly WithTarget<Approval>[]>();
  const toKey = ({ file }: FakeCluster, digest: string): string => `${file.id} ${digest}`;
  const roles = new Map<string, Role | null>([
    ["wei", "admin"],
    ["lin", "approver"],
    ["kai", "admin"],
  ]);
  const hasRole = (user: string, role: Role): boolean =>
    roles.get(user) === "admin" || roles.get(user) === role;
  const followUps = new Map<FakeCluster, readonly FollowUp[]>();
  const started = new Map<string, Started>();
  /** The journal of each run, and the runs that were stopped on purpose. */
  const [journalIds, stopped] = [new Map<string, string>(), new Set<string>()];
  const listed = new Set<string>();
  const rejections = new Map<FakeCluster, number>();
  const tamperedAt = new Map<FakeCluster, number>();
  const demand = (holds: boolean, violation: string): void => {
    if (!holds) violations.push(violation);
  };
  const isUnnoticed = (cluster: FakeCluster, now: number): boolean =>
    now < (tamperedAt.get(cluster) ?? 0) + maxScanAgeMs;

  const checkApprovedStart = (
    { key: run, plan, cluster: id, request }: RunOrder,
    cluster: FakeCluster,
    now: number,
  ): void => {
    const key = toKey(cluster, `sha256:${plan}`);
    const given = approvals.get(key) ?? [];
    const approval = given.at(-1);
    approvals.delete(key);
    if (approval === undefined) return demand(false, `${id} ran a plan that is not approved`);
    const valid = given.filter(
      ({ start, target, role, user }) =>
        hasRole(user, request?.operation === "rotate" ? "admin" : "approver") &&
        start === approval.start &&
        target === cluster.file.target &&
        (request?.operation !== "rotate" || role === "admin"),
    );
    const users = new Set(valid.map(({ user }) => user)).size;
    demand(users >= (cluster.file.requiredApprovals ?? 1), `${id} ran with ${users} valid approvals`);
    started.set(run, { key: run, approvers: valid.map(({ user }) => user), isAutomatic: false });
    if (users > 1) runKinds.push("two-approvers");
    if (request !== undefined) runKinds.push("operation");
    runKinds.push(approval.start === "now" ? "approved-now" : "approved-window");
    if (approval.start === "now")
      return demand(now <= approval.at + 15 * minuteMs, `${id} ran long after "now"`);
    const sinceMs = now - Number(approval.start);
    demand(
      sinceMs >= 0 && sinceMs < dayMs && isInWindow(cluster, now),
      `${id} ran outside the approved window`,
    );
  };

  const checkFollowUp = (
    { key, what, run, request, by }: RunOrder,
    cluster: FakeCluster,
    now: number,
  ): void => {
    const { id, requiredApprovals = 1, policy } = cluster.file;
    const previous = started.get(run!)!;
    const hasCrashed = what === "resume" && !stopped.has(previous.key);
    const requesters = (followUps.get(cluster) ?? [])
      .filter(
        (one) => one.what === what && (one.journal ?? run) === run && now < one.at + dayMs + 15 * minuteMs,
      )
      .map(({ user }) => user);
    const role = what === "rollback" || request?.operation === "rotate" ? "admin" : "approver";
    const approvers = [...new Set([...requesters, ...(hasCrashed ? previous.approvers : [])])].filter(
      (user) => hasRole(user, role),
    );
    const isAutomatic = by === "perennial";
    const required = hasCrashed && previous.isAutomatic ? 1 : requiredApprovals;
    demand(
      isAutomatic
        ? hasCrashed && policy.afterCrash === "resume"
        : requesters.length > 0 && approvers.length >= required,
      `${id} ran a ${what} with ${approvers.length} valid approvals`,
    );
    // A refused attempt leaves the journal as it is.
    if (cluster.runError === null || cluster.interruption !== null)
      started.set(run!, { key, approvers, isAutomatic });
    runKinds.push(required > 1 && !isAutomatic ? `${what}-by-two` : what);
    followUps.delete(cluster);
  };

  const checkAutomaticStart = (cluster: FakeCluster, running: number, now: number): void => {
    const { id, policy } = cluster.file;
    demand(policy.leaves === "alone", `${id} ran automatically against its policy`);
    runKinds.push(
      cluster.wasSeenDown ? "outage" : policy.windows.length > 0 ? "automatic-window" : "automatic",
    );
    if (cluster.wasSeenDown) return;
    demand(isInWindow(cluster, now), `${id} ran outside its window without an outage`);
    demand(running < maxAutomaticRuns, `${id} exceeded the limit of automatic runs`);
  };

  return {
    violations,
    /** The justification of each run. */
    runKinds,
    /** The current role of each user; null if the user was removed. */
    roles,
    hasRole,
    recordFollowUp: (cluster: FakeCluster, request: FollowUp): void =>
      void followUps.set(cluster, [...(followUps.get(cluster) ?? []), request]),
    recordFollowUpRejection: (cluster: FakeCluster): void => void followUps.delete(cluster),
    recordStop: (run: string): void => void stopped.add(run),
    recordApproval: (cluster: FakeCluster, approval: Approval): void => {
      const key = toKey(cluster, approval.digest);
      approvals.set(key, [...(approvals.get(key) ?? []), { ...approval, target: cluster.file.target }]);
    },
    /** `untilAt` is the end that the user was shown, if the plan is a renewal. */
    recordRejection: (cluster: FakeCluster, digest: string, untilAt: number | null): void => {
      approvals.delete(toKey(cluster, digest));
      if (untilAt !== null) rejections.set(cluster, untilAt);
    },
    recordWithdrawal: (cluster: FakeCluster): void => void rejections.delete(cluster),
    /** Records that certificates were replaced without the daemon's knowledge. */
    recordTampering: (cluster: FakeCluster, now: number): void => {
      tamperedAt.set(cluster, now);
    },
    checkStart: (order: RunOrder, clusters: ReadonlyMap<string, FakeCluster>, now: number): void => {
      const cluster = clusters.get(order.cluster)!;
      demand(cluster.fileState === "valid", `${order.cluster} ran although its file is ${cluster.fileState}`);
      demand(cluster.run === null, `${order.cluster} has two runs`);
      journalIds.set(order.key, order.run ?? order.key);
      if (order.what !== "apply") return checkFollowUp(order, cluster, now);
      followUps.delete(cluster);
      started.set(order.key, { key: order.key, approvers: [], isAutomatic: true });
      const isRenewal = order.request === undefined;
      demand(!isRenewal || now >= (rejections.get(cluster) ?? 0), `${order.cluster} ran despite a rejection`);
      if (order.by !== "perennial" || !isRenewal) return checkApprovedStart(order, cluster, now);
      const running = [...clusters.values()].filter(({ run }) => run?.by === "perennial").length;
      checkAutomaticStart(cluster, running, now);
    },
    checkStatus: (cluster: FakeCluster, status: ClusterStatus, now: number): void => {
      if (status !== "healthy" || isUnnoticed(cluster, now)) return;
      demand(
        Math.min(...cluster.expiries) > now,
        `${cluster.file.id} is healthy with an expired certificate`,
      );
    },
    checkScan: (
      { file, wasFullyScanned, scannedAt }: FakeCluster,
      status: ClusterStatus,
      now: number,
    ): void =>
      demand(
        status !== "healthy" || (wasFullyScanned && now - scannedAt <= maxScanAgeMs),
        `${file.id} is healthy without a recent and complete scan`,
      ),
    /** `lastEvent` is the kind of the cluster's latest history entry that is not about a run. */
    checkMonitoring: (
      { file: { id }, fileState }: FakeCluster,
      isListed: boolean,
      lastEvent: string | undefined,
    ): void => {
      demand(isListed || fileState === "removed", `${id} is not monitored although a replica has its file`);
      demand(isListed || !listed.has(id) || lastEvent === "removed", `${id} left without an event`);
      if (isListed) listed.add(id);
    },
    /** A success always needs a journal that agrees. A failure may be corrected until the cluster can be read. */
    checkResult: ({ journals }: FakeCluster, { id, cluster, state }: RunRow, isFinal: boolean): void => {
      const journalId = journalIds.get(id);
      // A journal shows the result of its latest run.
      if ([...journalIds].findLast(([, one]) => one === journalId)?.[0] !== id && journalId !== undefined)
        return;
      const hasSucceeded = journals.find(({ run }) => run === journalId)?.state === "succeeded";
      // A failed rollback leaves the journal of a successful run as it is.
      if (state === "succeeded" || (isFinal && journalId === id))
        demand(
          (state === "succeeded") === hasSucceeded,
          `run ${id} of ${cluster} is ${state}, unlike its journal`,
        );
    },
    checkNotifications: (observation: Observation): void =>
      void violations.push(...listLostNotifications(observation)),
  };
}

/** The windows of the model are in UTC and do not span midnight. */
function isInWindow({ file: { policy } }: FakeCluster, now: number): boolean {
  const [day, minute] = [new Date(now).getUTCDay(), (now % dayMs) / minuteMs];
  const isOpen = policy.windows.some(
    ({ days, from, to }) => days.includes(day) && from <= minute && minute < to,
  );
  return policy.windows.length === 0 || isOpen;
}

function listLostNotifications({ rows, runs, notifications }: Observation): readonly string[] {
  const lost: string[] = [];
  const notified = new Map<string, ClusterStatus>();
  for (const one of notifications) {
    if (one.kind === "run" || one.kind === "approval") continue;
    if (one.previous.status !== (notified.get(one.cluster) ?? "healthy"))
      lost.push(`${one.cluster} became ${one.previous.status} without a notification`);
    notified.set(one.cluster, one.severity === null ? "healthy" : one.row.en.status);
  }
  // A run is reported when it ends, and a stale scan only if it stays stale.
  for (const { id, status } of rows)
    if (!["running", "unknown", "stale"].includes(status) && status !== (notified.get(id) ?? "healthy"))
      lost.push(`${id} is ${status} without a notification`);
  for (const { id, cluster, state, by } of runs) {
    const isNews = state === "failed" || (state === "succeeded" && by === "perennial");
    if (isNews && !notifications.some((one) => one.kind === "run" && one.run.en.id === id))
      lost.push(`a run of ${cluster} has ${state} without a notification`);
  }
  return lost;
}

/** Returns the notifications that are missing from the alerts of a receiver, which may have got some of them twice. */
export function listUndelivered(
  notifications: readonly Notification[],
  alerts: readonly WebhookAlert[],
): readonly string[] {
  const isAboutRun = ({ generatorURL }: WebhookAlert): boolean => generatorURL.includes("/runs/");
  const isAboutApproval = ({ labels }: WebhookAlert): boolean => labels["alertname"] === "PerennialApproval";
  const received = alerts
    .filter((alert) => !isAboutRun(alert) && !isAboutApproval(alert))
    .map(({ labels, status }) => `${labels["cluster"]} ${status} ${labels["severity"]}`);
  const positions = new Map<string, number>();
  return notifications.flatMap((one) => {
    if (one.kind === "run") {
      const path = `/runs/${one.run.en.id}`;
      return alerts.some(({ generatorURL }) => generatorURL.endsWith(path)) ? [] : [path];
    }
    if (one.kind === "approval") {
      const { id, title } = one.change.en;
      return alerts.some((alert) => isAboutApproval(alert) && alert.generatorURL.endsWith(`/${id}`))
        ? []
        : [title];
    }
    const { cluster, severity, previous, at } = one;
    const expected = `${cluster} ${severity === null ? `resolved ${previous.severity}` : `firing ${severity}`}`;
    // The alerts of one cluster arrive in order.
    const position = received.indexOf(expected, positions.get(cluster));
    if (position < 0) return [`${expected} at ${new Date(at).toISOString()}`];
    positions.set(cluster, position + 1);
    return [];
  });
}
