// The step of a plan that is left to the operator.
import type { NodeName } from "../address.ts";
import type { PlatformRole } from "../cluster/platform.ts";
import type { ApiCopy } from "../pki/inventory.ts";

/**
 * A step that the operator performs manually after a run: updating a Kubernetes API object that holds a copy of a renewed
 * certificate.
 */
export interface ManualStep extends ApiCopy {
  readonly kind: "manual";
  /** `m1/manual/tke-certs`. */
  readonly id: string;
  /** The node that has the renewed files. */
  readonly node: NodeName;
  /** Paths on the node. */
  readonly files: { readonly certificate: string; readonly key: string };
  /** The serial of the replaced certificate, which the copy holds until it is updated; null if there was none. */
  readonly oldSerialHex: string | null;
  readonly role: PlatformRole;
  /** The platform's name for the cluster; null if unknown. */
  readonly cluster: string | null;
}
