// An error of the tool as a sentence in each language.
import type { Language } from "../report/language.ts";
import { inLocalTime } from "../report/time.ts";
import { renderError, renderPlanFailure } from "../report/error-text.ts";
import type { Said } from "./commands.ts";

/** `path` is the cluster's file, which commands in the sentence name. */
export function saidBy(error: unknown, path: string): Said {
  const text = (lang: Language): string => inLocalTime(() => renderError(error, lang, ["-f", path]).error);
  return { en: text("en"), zh: text("zh") };
}

/** Returns why no plan could be made, in both languages. */
export function planFailure(error: unknown): Said {
  const text = (lang: Language): string => inLocalTime(() => renderPlanFailure(error, lang));
  return { en: text("en"), zh: text("zh") };
}
