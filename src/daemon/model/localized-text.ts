// Text that is stored in both languages, because each reader chooses the language later.
import type { Language } from "../../report/language.ts";
import { renderError, renderPlanFailure } from "../../report/text/error-text.ts";
import { inLocalTime } from "../../report/time.ts";

export type Localized<T> = Readonly<Record<Language, T>>;
export type LocalizedText = Localized<string>;

export function localize<T>(render: (lang: Language) => T): Localized<T> {
  return { en: render("en"), zh: render("zh") };
}

/** Returns the message of an error. Commands in the message refer to the cluster file at `path`. */
export function localizeError(error: unknown, path: string): LocalizedText {
  return localize((lang) => inLocalTime(() => renderError(error, lang, ["-f", path]).error));
}

/** Returns the reason why no plan could be created. */
export function localizePlanFailure(error: unknown): LocalizedText {
  return localize((lang) => inLocalTime(() => renderPlanFailure(error, lang)));
}
