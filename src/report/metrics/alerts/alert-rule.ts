// The description of a Prometheus alerting rule.
import type { Language } from "../../language.ts";

export type AlertText = Readonly<Record<Language, string>>;

export interface AlertRule {
  readonly alert: string;
  readonly expr: string;
  readonly for: string;
  readonly severity: "warning" | "critical";
  readonly summary: AlertText;
  /** The lines of the description. A string is a command, which has a separate line so that it can be pasted. */
  readonly description: readonly (AlertText | string)[];
}

/** Merges the series of the daemon's replicas, and keeps all other labels, which Alertmanager routes may use. */
export const overReplicas = "without (instance, pod)";

/**
 * Returns a clause that suppresses an alert while one of `alerts` fires. Their rules must come first in the group.
 * It does not repeat their conditions, because a flapping condition would then keep both alerts from firing.
 */
export function unlessFiring(alerts: readonly string[], labels = "cluster"): string {
  return `unless on (${labels}) ALERTS{alertstate="firing",alertname=~"${alerts.join("|")}"}`;
}

/** The end of a summary, for an alert whose value is the time to expiry. */
export const expires = {
  en: "{{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}",
  zh: "{{ if gt $value 0.0 }}将在 {{ $value | humanizeDuration }} 后过期{{ else }}已过期{{ end }}",
};

/** The expiry of a certificate is a warning within this number of days. */
export const warningDays = 28;

/** The expiry of a certificate is critical within this number of days. */
export const criticalDays = 14;
