// Progress events of a repair inside the cluster (ADR 0033).
import type { ObjectRef } from "../cluster/api-object.ts";
import type { BackendAddress, CallerRef } from "../cluster/in-cluster.ts";
import type { Workload } from "../cluster/workload.ts";
import type { EditObjectStep } from "../plan/repair.ts";

/** An event of a repair. A rollback emits the same events, after `rollback-started`. */
export type RepairEvent = { readonly type: "repair" } & RepairProgress;

export type RepairProgress =
  /** `name` is the certificate's first DNS name. */
  | { readonly what: "issued"; readonly name: string; readonly serialHex: string; readonly notAfter: number }
  /** `restored` means that the edit was undone. A run that fails also restores a `suspend` edit without a rollback. */
  | {
      readonly what: "edited" | "restored";
      readonly purpose: EditObjectStep["purpose"];
      readonly object: ObjectRef;
    }
  /** The run is waiting to see whether the pods load the Secret without a restart. */
  | { readonly what: "awaiting-reload"; readonly address: BackendAddress; readonly seconds: number }
  /** Every pod serves the certificate in the Secret, without a restart. */
  | { readonly what: "reloaded"; readonly address: BackendAddress }
  | { readonly what: "restarting" | "restarted"; readonly workload: Workload }
  /** `pods` is the number of pods whose certificate was verified. `called` lists the callers that a request went through. */
  | {
      readonly what: "verified";
      readonly address: BackendAddress;
      readonly pods: number;
      readonly called: readonly CallerRef[];
    }
  /** `approval-kept` is emitted by a rollback, because an approval cannot be undone. */
  | { readonly what: "approved" | "approval-kept"; readonly csr: string; readonly node: string };
