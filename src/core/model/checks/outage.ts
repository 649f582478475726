// Describes an API server that is down or unhealthy although the node is running and its stored certificates are usable.
import type { NodeName } from "../address.ts";

export interface ApiOutage {
  readonly node: NodeName;
  /** `HOST:PORT` of the API server. */
  readonly endpoint: string;
  /**
   * `down`: the API server completes no TLS handshake. `unready`: it completes a handshake but fails its health check.
   * `expired`: it presents an expired certificate. `unknown`: a probe timed out, and nothing else shows a failure.
   */
  readonly state: "down" | "unready" | "expired" | "unknown";
  /**
   * The process that fails first, and whose log has the cause: the kubelet, etcd, the API server, or a distribution's systemd
   * unit. In the state `unknown`, it is only a suspect.
   */
  readonly failing: string;
  /** True if a running process may still use a certificate that was replaced on disk. Certificates are not ruled out then. */
  readonly mayUseOldCertificate: boolean;
}
