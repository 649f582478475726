// Describes a cluster's status as a headline and a detail, for the dashboard and other clients of the daemon.
import type { ClusterStatusDetail, ClusterStatusReason } from "../../catalog/serve/cluster-status.ts";
import { serveEn } from "../../catalog/serve/en.ts";
import { serveZh } from "../../catalog/serve/zh.ts";
import type { Language } from "../../language.ts";
import { messageForCode } from "../../message-for-code.ts";

/** Returns the headline of a cluster's status. Times are described relative to `now`. */
export function statusHeadline(reason: ClusterStatusReason, now: number, lang: Language): string {
  return messageForCode(reason, wordsOf(lang).reasons(now));
}

export function statusDetailText(detail: ClusterStatusDetail | null, now: number, lang: Language): string {
  return detail === null ? "" : messageForCode(detail, wordsOf(lang).details(now));
}

export function serveMessages(lang: Language): typeof serveEn {
  return wordsOf(lang);
}

function wordsOf(lang: Language): typeof serveEn {
  return lang === "zh" ? serveZh : serveEn;
}
