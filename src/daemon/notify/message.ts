// A message to one receiver, as the outbox stores it. It is converted to the receiver's format when it is sent.
import type { LocalizedText } from "../model/localized-text.ts";
import type { ClusterStatus } from "../views/documents.ts";

/** Most urgent first. */
export const severities = ["critical", "warning", "info"] as const;
export type Severity = (typeof severities)[number];

export interface Message {
  readonly cluster: string;
  readonly status: ClusterStatus;
  readonly summary: LocalizedText;
  readonly detail: LocalizedText;
  readonly command: string | null;
  /** The dashboard page that the message links to, relative to the dashboard's URL. */
  readonly path: string;
  readonly alert: Alert;
}

/** The alert that a message fires or resolves. */
export interface Alert {
  readonly name: "PerennialCluster" | "PerennialRun" | "PerennialApproval" | "PerennialTest";
  readonly severity: Severity;
  readonly startsAt: number;
  /** Null if the alert is firing. */
  readonly endsAt: number | null;
}

export function formatLink({ path }: Message, page: string): string {
  return page === "" ? "" : page + path;
}

/** Replaces line breaks and other control characters with visible escapes, so that a name cannot forge a line. */
export function escapeControls(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, (character) =>
    character === "\n" ? "\\n" : `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Joins the lines of a text, such as the list of problems in a cluster file, into one line. */
export function joinLines(text: string): string {
  return text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "")
    .reduce(
      (joined, line) => (joined === "" ? line : `${joined}${/[:.：。]$/.test(joined) ? "" : ";"} ${line}`),
      "",
    );
}
