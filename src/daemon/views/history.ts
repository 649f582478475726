// Renders stored history events.
import type { Language } from "../../report/language.ts";
import { serveMessages, statusHeadline } from "../../report/text/checks/cluster-status-text.ts";
import type { HistoryBody, StoredHistoryEvent } from "../model/events.ts";
import { toLegacyStatus } from "../model/legacy-status.ts";
import type { HistoryEntry } from "./documents.ts";

export function toHistoryEntry(event: StoredHistoryEvent, lang: Language): HistoryEntry {
  const { id, at, cluster, status, run, body } = event;
  return {
    id,
    at,
    cluster,
    event: body.kind,
    ...("by" in body && { by: body.by }),
    standing: status && toLegacyStatus(status),
    status,
    run,
    ...(body.kind === "run" && { runState: body.state, ...(body.isIncomplete && { isIncomplete: true }) }),
    ...qualifyStatus(body),
    outcome: describeOutcome(event, lang),
    text: describeEvent(body, at, lang),
    more: "told" in body ? body.told.slice(1).map((text) => text[lang]) : [],
  };
}

/** Returns the fields with which the overview qualifies a status. */
function qualifyStatus(body: HistoryBody): Pick<HistoryEntry, "isCritical" | "isPartlyChecked"> {
  if (body.kind !== "standing") return {};
  if ("effect" in body.reason) return { isCritical: true };
  return body.reason.code === "partly-checked" || "isPartial" in body.reason ? { isPartlyChecked: true } : {};
}

function describeOutcome({ status, body }: StoredHistoryEvent, lang: Language): string {
  const { history: messages } = serveMessages(lang);
  if (body.kind === "run" && body.outcome) return serveMessages(lang).operation.outcomes[body.outcome];
  if (body.kind === "run") return body.isIncomplete ? messages.incomplete : messages.outcomes[body.state];
  if (body.kind === "refused") return messages.refusedOutcome;
  const { isCritical, isPartlyChecked } = qualifyStatus(body);
  if (isCritical || isPartlyChecked) return messages.statuses[isCritical ? "critical" : "partial"];
  return status === null ? "" : messages.statuses[status];
}

function describeEvent(body: HistoryBody, at: number, lang: Language): string {
  const { history: messages } = serveMessages(lang);
  switch (body.kind) {
    case "standing":
      return statusHeadline(body.reason, at, lang);
    case "changed":
      return messages.changed(body.names, body.nodes);
    case "appeared":
    case "ended":
      return messages[body.kind](body.told[0]?.[lang] ?? "");
    case "approved":
    case "rejected":
    case "lapsed":
      return messages[body.kind](body.title[lang], body.by, body.note);
    case "run":
      return messages.run(
        body.title[lang],
        (body.approvers ?? [body]).map(({ by }) => by),
        body.stoppedBy,
      );
    case "revoked":
      return messages.revoked(body.by);
    case "refused":
      return messages.refused(body.by, messages.requests[body.what], body.reason[lang]);
    case "asked":
      return messages.asked[body.what](
        body.by,
        body.operation && serveMessages(lang).operation.title(body.operation),
      );
    case "token-created":
    case "token-revoked":
      return messages[body.kind](body.by, body.name, body.scope);
    case "removed":
      return messages.removed;
  }
}
