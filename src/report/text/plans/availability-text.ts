// Renders the progress events about the availability of the API and of pods during restarts.
import type { EndpointEvent } from "../../../core/model/cluster/api-endpoint.ts";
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

export function endpointLine(event: EndpointEvent, lang: Language): string {
  const words = messagesFor(lang).plan.endpoints;
  if (event.state === "moved") return words.moved(event.address, event.node, event.to);
  if (event.state === "verified") return words.verified(event.endpoint, event.node);
  if (event.state !== "warning") return words[event.state](event.node);
  return words.warning(words.problem({ ...event, reason: reasonText(event.reason, lang) }));
}
