// Decides which messages a receiver gets for a notification.
import { matchesSelector } from "../../core/model/cluster/labels.ts";
import { notificationMessages } from "../../report/text/notification-text.ts";
import type { Notification } from "../model/events.ts";
import { localize } from "../model/localized-text.ts";
import type { Urgency } from "../model/records.ts";
import type { ClusterStatus } from "../views/documents.ts";
import type { Receiver } from "./config.ts";
import { type Alert, type Message, type Severity, severities } from "./message.ts";

/** A cluster's alert that a receiver was sent, and that has not been resolved. */
export interface OpenAlert {
  readonly status: ClusterStatus;
  readonly severity: Urgency;
  readonly startsAt: number;
}

export interface Routed {
  readonly messages: readonly Message[];
  /** The cluster's open alert after these messages. */
  readonly open: OpenAlert | null;
}

type RunNotification = Extract<Notification, { kind: "run" }>;
type ApprovalNotification = Extract<Notification, { kind: "approval" }>;
type StatusNotification = Exclude<Notification, RunNotification | ApprovalNotification>;

export function route(receiver: Receiver, notification: Notification, open: OpenAlert | null): Routed {
  if (notification.kind === "approval") return { messages: routeApproval(receiver, notification), open };
  return notification.kind === "run"
    ? { messages: routeRun(receiver, notification, open), open }
    : routeStatus(receiver, notification, open);
}

/** Returns the messages for a single event. Its alert is resolved immediately, because no later change would resolve it. */
export function listEventMessages({ kind }: Receiver, message: Message): readonly Message[] {
  const resolved = { ...message, alert: { ...message.alert, endsAt: message.alert.startsAt } };
  return kind === "alertmanager" ? [message, resolved] : [message];
}

export function acceptsSeverity({ minSeverity }: Receiver, severity: Severity): boolean {
  return severities.indexOf(severity) <= severities.indexOf(minSeverity);
}

function routeStatus(receiver: Receiver, notification: StatusNotification, open: OpenAlert | null): Routed {
  const { severity, labels, at, row } = notification;
  const content = describeStatus(notification);
  const resolutions = open === null ? [] : [{ ...content, alert: toClusterAlert(open, at) }];
  // A resolution ignores the selector, because the labels may have changed since the alert fired.
  if (severity === null || !acceptsSeverity(receiver, severity)) return { messages: resolutions, open: null };
  if (!matchesSelector(receiver.selector, labels)) return { messages: [], open };
  const isSameAlert = open?.severity === severity;
  const startsAt = open === null ? row.en.since : isSameAlert ? open.startsAt : at;
  const next = { status: row.en.status, severity, startsAt };
  // Alertmanager identifies an alert by its labels, so another severity is another alert.
  const replaced = receiver.kind === "alertmanager" && !isSameAlert ? resolutions : [];
  return { messages: [...replaced, { ...content, alert: toClusterAlert(next, null) }], open: next };
}

function routeRun(
  receiver: Receiver,
  notification: RunNotification,
  open: OpenAlert | null,
): readonly Message[] {
  const { severity, labels, at } = notification;
  if (!acceptsSeverity(receiver, severity) || !matchesSelector(receiver.selector, labels)) return [];
  const content = describeRun(notification);
  // As in release 0.1, a failed run updates the cluster's alert.
  if (severity === "warning" && open !== null) return [{ ...content, alert: toClusterAlert(open, null) }];
  const alert = { name: "PerennialRun", severity, startsAt: at, endsAt: null } as const;
  return listEventMessages(receiver, { ...content, alert });
}

function routeApproval(
  receiver: Receiver,
  { cluster, labels, at, row, severity, change, isResolved }: ApprovalNotification,
): readonly Message[] {
  if (!acceptsSeverity(receiver, severity) || !matchesSelector(receiver.selector, labels)) return [];
  if (isResolved && receiver.kind !== "alertmanager") return [];
  const { kind, id, approvals } = change.en;
  const names = approvals.given.map(({ by }) => by);
  const startsAt = Math.max(...approvals.given.map((one) => one.at));
  return [
    {
      cluster,
      status: row.en.status,
      summary: localize((lang) => notificationMessages(lang).approvalNeeded(change[lang].title)),
      detail: localize((lang) =>
        notificationMessages(lang).approvals(approvals.count, approvals.required, names),
      ),
      command: null,
      path: id === null ? toPath("clusters", cluster) : toPath(kind === "plan" ? "plans" : "runs", id),
      alert: { name: "PerennialApproval", severity, startsAt, endsAt: isResolved ? at : null },
    },
  ];
}

function toPath(view: "clusters" | "plans" | "runs", id: string): string {
  return `/${view}/${encodeURIComponent(id)}`;
}

function toClusterAlert({ severity, startsAt }: OpenAlert, endsAt: number | null): Alert {
  return { name: "PerennialCluster", severity, startsAt, endsAt };
}

function describeStatus({ kind, cluster, row }: StatusNotification): Omit<Message, "alert"> {
  const { status, command, action } = row.en;
  const plan = command === null && action?.kind === "plan" ? action.plan : null;
  if (kind === "removed") {
    const summary = localize((lang) => notificationMessages(lang).removed);
    return { cluster, status, summary, detail: localize(() => ""), command: null, path: "/" };
  }
  return {
    cluster,
    status,
    summary: localize((lang) => row[lang].headline),
    detail: localize((lang) => row[lang].detail),
    command,
    path: plan === null ? toPath("clusters", cluster) : toPath("plans", plan),
  };
}

function describeRun({ cluster, row, run, severity, failure }: RunNotification): Omit<Message, "alert"> {
  const { id, state, isIncomplete } = run.en;
  const unsuccessful =
    state === "stopped" ? "interrupted" : state === "rolled-back" ? "rolledBack" : "failed";
  const outcome = severity === "info" ? "succeeded" : isIncomplete === true ? "incomplete" : unsuccessful;
  const { cause = null, problem = null, command = null } = failure ?? {};
  return {
    cluster,
    status: row.en.status,
    summary: localize((lang) => {
      const { run: outcomes, withProblem } = notificationMessages(lang);
      // This summary replaces that of the cluster's alert, so it has to repeat the problem.
      return problem === null ? outcomes[outcome] : withProblem(problem[lang], outcomes[outcome]);
    }),
    detail: localize((lang) =>
      cause === null ? run[lang].title : notificationMessages(lang).withCause(run[lang].title, cause[lang]),
    ),
    command,
    path: toPath("runs", id),
  };
}
