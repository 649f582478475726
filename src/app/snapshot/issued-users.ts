// Reads a node's record of the user certificates that its CA has signed.
import {
  decodeIssuedUsers,
  type IssuedUser,
  issuedUsersFile,
} from "../../core/checks/certificates/issued-users.ts";
import { isAppError, orError } from "../../core/model/errors.ts";
import type { Place } from "../target/place.ts";
import { openOrDeferError } from "./run-records.ts";

export function keepsIssuedUsers({ storesObjects, node }: Place): boolean {
  return !storesObjects && node?.roles.includes("control-plane") !== false;
}

/** Skips an unreadable state directory, which `check` reports for its runs. */
export async function readIssuedUsers(place: Place): Promise<readonly IssuedUser[]> {
  if (!keepsIssuedUsers(place)) return [];
  const bytes = await orError(openOrDeferError(() => place.state(""), "").read(issuedUsersFile));
  return bytes === null || isAppError(bytes) ? [] : decodeIssuedUsers(bytes);
}
