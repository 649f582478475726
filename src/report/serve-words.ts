// What a cluster needs, as one sentence and what follows from it, for the page of `perennial serve` and whatever else reads the daemon.
import type { Language } from "./language.ts";
import { serveEn } from "./messages/serve-en.ts";
import { serveZh } from "./messages/serve-zh.ts";
import { say } from "./say.ts";

/** Instants are ms since 1970. */
export type StandingReason =
  /** Certificates have ended; `served` when it is what a process presents. */
  | { readonly code: "ended"; readonly count: number; readonly at: number }
  | { readonly code: "authority-ended"; readonly name: string; readonly at: number }
  | { readonly code: "served-ended"; readonly subject: string; readonly node: string; readonly at: number }
  | { readonly code: "process-down"; readonly names: readonly string[] }
  | { readonly code: "etcd-unwell" }
  | { readonly code: "api-unwell" }
  | { readonly code: "run-open"; readonly run: string }
  /** On disk it is renewed, and a process still has the old one. */
  | { readonly code: "not-restarted"; readonly names: readonly string[] }
  | { readonly code: "copies-differ"; readonly count: number }
  /** Objects in the API or running pods hold an outdated certificate. */
  | { readonly code: "api-outdated" }
  | { readonly code: "broken"; readonly count: number; readonly name: string }
  | { readonly code: "ends"; readonly count: number; readonly at: number }
  | { readonly code: "authority-ends"; readonly name: string; readonly at: number }
  | { readonly code: "held"; readonly by: string; readonly since: number }
  | { readonly code: "renewing"; readonly done: number; readonly nodes: number }
  | { readonly code: "undoing" }
  /** `reason` is the tool's or the system's own sentence. */
  | { readonly code: "no-answer"; readonly since: number }
  | { readonly code: "node-silent"; readonly nodes: readonly string[] }
  | { readonly code: "file-broken"; readonly path: string }
  | { readonly code: "not-read-yet" }
  | { readonly code: "renews-itself"; readonly at: number; readonly endsAt: number }
  | { readonly code: "asks-later"; readonly at: number; readonly endsAt: number }
  | { readonly code: "no-certificates" };

export type StandingDetail =
  | { readonly code: "pods-go-on" }
  /** Certificates have expired, but the control plane works without them. */
  | { readonly code: "not-in-use" }
  | { readonly code: "restart-only" }
  /** A run without options leaves them alone. */
  | { readonly code: "not-selected" }
  | { readonly code: "rolling" }
  | { readonly code: "outage" }
  /** Why it gives no answer. */
  | { readonly code: "said"; readonly text: Readonly<Record<Language, string>> }
  /** Why no plan can be made. */
  | { readonly code: "no-plan"; readonly text: Readonly<Record<Language, string>> }
  | { readonly code: "once-more" }
  | { readonly code: "paused"; readonly failures: number }
  /** Its plan is approved for a window that is to come. */
  | { readonly code: "starts"; readonly at: number }
  | { readonly code: "warnings"; readonly count: number }
  | { readonly code: "resume-or-undo" }
  | { readonly code: "run-first"; readonly run: string };

/** `now`: when it is read. */
export function standingText(reason: StandingReason, now: number, lang: Language): string {
  return say(reason, wordsOf(lang).reasons(now));
}

export function standingDetail(detail: StandingDetail | null, now: number, lang: Language): string {
  return detail === null ? "" : say(detail, wordsOf(lang).details(now));
}

export function serveWords(lang: Language): typeof serveEn {
  return wordsOf(lang);
}

function wordsOf(lang: Language): typeof serveEn {
  return lang === "zh" ? serveZh : serveEn;
}
