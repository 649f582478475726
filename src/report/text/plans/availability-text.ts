// Renders the progress events about the availability of pods during restarts.
import type { RunEvent } from "../../../core/model/run/event.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { reasonText } from "../../reason-text.ts";

export function availabilityLine(
  event: Extract<RunEvent, { readonly type: "pods-awaited" | "availability-warning" }>,
  lang: Language,
): string {
  const { live, plan } = messagesFor(lang);
  const words = live.events.availability;
  if (event.type === "pods-awaited") return words.awaited(event.nodes.join(plan.comma), event.pods);
  const { warning } = event;
  if ("names" in warning) return words[warning.code](warning.node, warning.names.join(plan.comma));
  const describe = warning.code === "not-read" ? words.notRead : words.budgetsUnknown;
  return describe(reasonText(warning.reason, lang));
}
