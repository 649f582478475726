// Renders a message as the body of an Alertmanager webhook, version 4 (prometheus.io, "webhook_config").
import { createHash } from "node:crypto";
import type { Language } from "../../report/language.ts";
import { escapeControls, formatLink, joinLines, type Message } from "./message.ts";

export function renderWebhook(message: Message, lang: Language, page: string): object {
  const { cluster, alert, summary, detail, command } = message;
  const status = alert.endsAt === null ? "firing" : "resolved";
  const labels = { alertname: alert.name, cluster, severity: alert.severity };
  const annotations = {
    summary: escapeControls(summary[lang]),
    description: [joinLines(detail[lang]), command ?? ""].map(escapeControls).join("\n").trim(),
  };
  // A cluster's alert keeps the key of release 0.1, so that alerts fired by that release can be resolved.
  const key = alert.name === "PerennialCluster" ? cluster : `${cluster}/${alert.name}/${alert.startsAt}`;
  return {
    version: "4",
    groupKey: `perennial:${key}`,
    truncatedAlerts: 0,
    status,
    receiver: "perennial",
    groupLabels: { cluster },
    commonLabels: labels,
    commonAnnotations: annotations,
    externalURL: page,
    alerts: [
      {
        status,
        labels,
        annotations,
        startsAt: new Date(alert.startsAt).toISOString(),
        endsAt: alert.endsAt === null ? "0001-01-01T00:00:00Z" : new Date(alert.endsAt).toISOString(),
        generatorURL: formatLink(message, page),
        fingerprint: createHash("sha256").update(key).digest("hex").slice(0, 16),
      },
    ],
  };
}
