// Loads a profile file and the files that it extends. The build puts this module, with the schema library, into a file of its
// own.
import { createHash } from "node:crypto";
import { dirname, resolve } from "node:path";
import type { ConfigProblem } from "../../core/model/config-problem.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { ProfileSource } from "../../core/profile/extend.ts";
import { isProfilePath } from "../../core/profile/is-profile-path.ts";
import { parseProfileFile } from "../../core/profile/profile-file.ts";
import { readConfigFile } from "./config-file.ts";

/** A validated profile, merged with the profiles that it extends. */
export interface ProfileDefinition {
  readonly definition: ProfileSource;
  readonly digest: string;
}

/**
 * Loads and validates a profile file, and merges it with the profiles that it extends.
 * @param builtin the profiles that `extends` can name by id
 * @throws AppError `profile-file-unreadable`, `profile-file-invalid`. Both errors name the file that has the problem, which may
 *   be an extended profile.
 */
export function loadProfileFile(
  path: string,
  builtin: ReadonlyMap<string, ProfileDefinition>,
): Promise<ProfileDefinition> {
  return load(path, builtin, []);
}

async function load(
  path: string,
  builtin: ReadonlyMap<string, ProfileDefinition>,
  children: readonly string[],
): Promise<ProfileDefinition> {
  const text = await readText(path, children.at(-1));
  const invalid = (faults: readonly ConfigProblem[]): AppError =>
    new AppError("profile-file-invalid", { path, faults });
  const parsed = parseProfileFile(text);
  if ("faults" in parsed) throw invalid(parsed.faults);
  const findParent = async (value: string): Promise<ProfileDefinition> => {
    if (!isProfilePath(value)) {
      const found = builtin.get(value);
      if (found) return found;
      throw invalid(parsed.refuseParent({ fault: "not-one-of", value, expected: [...builtin.keys()] }));
    }
    const [file, chain] = [resolve(dirname(path), value), [...children, resolve(path)]];
    if (chain.includes(file)) throw invalid(parsed.refuseParent({ fault: "extends-cycle", value }));
    return load(file, builtin, chain);
  };
  const parent = parsed.parent === null ? null : await findParent(parsed.parent);
  const checked = parsed.validate(parent?.definition);
  if ("faults" in checked) throw invalid(checked.faults);
  // This must match the hash that scripts/generate.mjs computes for built-in profiles.
  const hash = createHash("sha256")
    .update(parent?.digest.replace("sha256:", "") ?? "")
    .update(text ?? "");
  return { definition: checked.definition, digest: `sha256:${hash.digest("hex")}` };
}

function readText(path: string, extendedBy: string | undefined): Promise<string | null> {
  return readConfigFile(path).catch((cause: unknown) => {
    if (!isAppError(cause, "input-unreadable")) throw cause;
    const params = { path, reason: cause.params.reason, ...(extendedBy && { extendedBy }) };
    throw new AppError("profile-file-unreadable", params, { cause });
  });
}
