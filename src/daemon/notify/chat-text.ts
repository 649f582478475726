// Renders messages as the text of one chat message.
import type { Language } from "../../report/language.ts";
import type { ChatService } from "./chat-services.ts";
import { escapeControls, formatLink, joinLines, type Message } from "./message.ts";

interface TextOptions {
  readonly service: ChatService;
  readonly lang: Language;
  readonly page: string;
}

/** Combines as many of the first messages as the service's size limit allows, and at least one. */
export function combineMessages(
  messages: readonly Message[],
  options: TextOptions,
): { readonly text: string; readonly count: number } {
  const { maxBytes } = options.service;
  let [text, count] = ["", 0];
  for (const message of messages) {
    const part = renderMessage(message, options);
    const combined = count === 0 ? truncate(part, maxBytes) : `${text}\n\n${part}`;
    if (measure(combined) > maxBytes) break;
    [text, count] = [combined, count + 1];
  }
  return { text, count };
}

function renderMessage(message: Message, { service, lang, page }: TextOptions): string {
  const { cluster, summary, detail, command } = message;
  return [`${cluster}: ${summary[lang]}`, joinLines(detail[lang]), command ?? "", formatLink(message, page)]
    .filter((line) => line !== "")
    .map((line) => service.escape(escapeControls(line)))
    .join("\n");
}

function measure(text: string): number {
  return Buffer.byteLength(JSON.stringify(text));
}

function truncate(text: string, maxBytes: number): string {
  if (measure(text) <= maxBytes) return text;
  let [kept, bytes] = ["", measure("…")];
  for (const character of text) {
    bytes += measure(character) - measure("");
    if (bytes > maxBytes) break;
    kept += character;
  }
  return `${kept}…`;
}
