// Saves refreshed OpenID Connect tokens in their kubeconfig, under the lock file that kubectl uses.
import { stat } from "node:fs/promises";
import { type EntryLocation, kubeconfigUnusable } from "../../../core/formats/cluster-access.ts";
import { findOidcTokens, type OidcTokens, type StoredOidcTokens } from "../../../core/formats/oidc-tokens.ts";
import { toReasonWithLine } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { errnoOf } from "../../system/errno.ts";
import { readBoundedFile } from "./kubeconfig-files.ts";
import { withKubeconfigLock, withReplacement } from "./replace-kubeconfig.ts";

type Save = (tokens: Parameters<StoredOidcTokens["replace"]>[0]) => Promise<void>;

/**
 * Calls `refresh` with the tokens that are now in the file. It is not called unless new tokens can be saved, because a refresh
 * may revoke the stored ones.
 * @throws AppError `kubeconfig-unusable`
 */
export async function withStoredTokens<T>(
  place: EntryLocation,
  user: string,
  refresh: (tokens: OidcTokens, save: Save) => Promise<T>,
): Promise<T> {
  const lock = `${place.path}.lock`;
  try {
    if (!(await stat(place.path)).isFile())
      throw kubeconfigUnusable(place, "oidc-read-only", foreignText("ESPIPE"));
    return await withKubeconfigLock(place.path, async (path) => {
      const stored = findOidcTokens(await readBoundedFile(path), user);
      return withReplacement(path, (replace) => refresh(stored, (tokens) => replace(stored.replace(tokens))));
    });
  } catch (error) {
    if (isAppError(error, "kubeconfig-unusable")) throw error;
    if (isAppError(error)) throw kubeconfigUnusable(place, "oidc-read-only", toReasonWithLine(error));
    const code = errnoOf(error);
    if (code === null) throw error;
    throw kubeconfigUnusable(
      place,
      "oidc-read-only",
      foreignText(code === "EEXIST" ? `${lock}: ${code}` : code),
    );
  }
}
