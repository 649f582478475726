// What taking a run back would bring back, for the question that is asked before it, and for what is said afterwards. Data only.
import type { NodeName } from "./address.ts";
import type { SlotId } from "./inventory.ts";
import type { RunId } from "./run.ts";
import type { ReasonOrText } from "./reason.ts";

/** A certificate that was replaced and has ended by now. */
export interface EndedCertificate {
  readonly slot: SlotId;
  readonly node: NodeName;
  /** As the plan names it: `apiserver`, `admin.conf`. */
  readonly name: string;
  /** ms since the epoch. */
  readonly notAfter: number;
  /** Set for a CA: what it signed has ended with it. */
  readonly isAuthority?: true;
}

/** A process of a node. */
export interface NodeProcess {
  readonly node: NodeName;
  readonly consumer: string;
}

export interface Outlook {
  readonly run: RunId;
  /** In the order of the plan. */
  readonly ended: readonly EndedCertificate[];
  /** Processes that cannot work with these, or without one that cannot; in the order in which they are started. */
  readonly dead: readonly NodeProcess[];
}

/** A process that does not work after a rollback, and its own word or the system's for it. */
export interface DownProcess extends NodeProcess {
  readonly reason: ReasonOrText;
  /** True when its old certificates have ended: nothing else could come of it. */
  readonly isExpected: boolean;
}
