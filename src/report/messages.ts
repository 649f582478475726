// Selects the messages by language. They are plain objects, so a missing or misspelled message is a compile error.
import { en } from "./catalog/en.ts";
import { zh } from "./catalog/zh.ts";
import type { Language } from "./language.ts";

export type Messages = typeof en;

export function messagesFor(lang: Language): Messages {
  return lang === "zh" ? zh : en;
}
