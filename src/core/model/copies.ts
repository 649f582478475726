// Every place that holds a certificate, its key, or another certificate of that key.
import type { ReasonOrText } from "./reason.ts";

export interface Holding {
  /** A node, or the cluster whose API holds it. */
  readonly place: string;
  /** Path of a file or object, and the place in it. */
  readonly where: string;
  readonly holds: "certificate" | "private-key" | "other-certificate";
  /** As asked for. */
  readonly of: string;
  readonly subject: string;
  /** ms since the epoch; null for a key. */
  readonly notAfter: number | null;
  /** A controller of Kubernetes brings it up to date by itself. */
  readonly isKept?: true;
}

export interface CopiesResult {
  readonly at: number;
  readonly holdings: readonly Holding[];
  /** What could not be looked through. */
  readonly unread: readonly {
    readonly place: string;
    readonly what: string;
    readonly reason: ReasonOrText;
  }[];
}
