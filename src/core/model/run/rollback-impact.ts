// The expected consequences of rolling back a run, for the confirmation prompt and the final report.
import type { NodeName } from "../address.ts";
import type { SlotId } from "../pki/inventory.ts";
import type { Reason } from "../reason.ts";
import type { RunId } from "./run-state.ts";

/**
 * A certificate in a run's backup that has expired since the run replaced it. A rollback would restore this expired certificate.
 */
export interface ExpiredBackupCertificate {
  readonly slot: SlotId;
  readonly node: NodeName;
  /** As the plan names it: `apiserver`, `admin.conf`. */
  readonly name: string;
  /** ms since the epoch. */
  readonly notAfter: number;
  /** Set for a CA. The certificates that it signed are then invalid too. */
  readonly isAuthority?: true;
}

/** A process of a node. */
export interface NodeProcess {
  readonly node: NodeName;
  readonly consumer: string;
}

export interface RollbackImpact {
  readonly run: RunId;
  /** The expired certificates that a rollback would restore, in plan order. */
  readonly ended: readonly ExpiredBackupCertificate[];
  /** The processes that would fail with these certificates, and the processes that depend on them, in start order. */
  readonly dead: readonly NodeProcess[];
  /** The workloads that the run found using the API objects in `ended`. Absent if `ended` has no API object. */
  readonly workloads?: readonly string[];
}

/** A process that does not work after a rollback. `reason` is the error reported by the process or by the operating system. */
export interface DownProcess extends NodeProcess {
  readonly reason: Reason;
  /** True if its restored certificates have expired, so that the failure was unavoidable. */
  readonly isExpected: boolean;
}
