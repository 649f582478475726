// Recognizes that etcd, with `auth enable`, denied a request to the user of our client certificate.
import { isAppError } from "./errors.ts";

/**
 * Checks whether etcd denied a request. Denials have the gRPC status Unknown, so only the error message identifies them. The
 * wording of the message differs between etcd releases.
 */
export function isEtcdDenial(error: unknown): boolean {
  const denial = /^(?:auth|etcdserver): (?:permission denied|user (?:name )?not found|user name is empty)$/;
  return isAppError(error, "rpc-failed") && denial.test(String(error.params.message));
}
