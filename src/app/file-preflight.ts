// Finds what would stop a write before anything is changed: read-only file systems, immutable files, mount points, full disks.
import { parseAddress } from "../core/model/address.ts";
import { AppError, isAppError } from "../core/model/errors.ts";
import type { Plan } from "../core/model/plan.ts";
import type { PreflightStore } from "../engine/ports/store.ts";

/** Throws the first error. For unsafe directories, it names all those of that node, so that one repair is enough. */
export async function preflightFiles(
  { guards }: Pick<Plan, "guards">,
  stores: ReadonlyMap<string, PreflightStore>,
): Promise<void> {
  const results = await Promise.all(
    guards
      .filter(({ use }) => use === "written")
      .map(async (guard) => {
        const address = parseAddress(guard.address);
        const error = await stores.get(address.node)?.preflight(address);
        return error ? [{ node: address.node, error }] : [];
      }),
  );
  const failures = results.flat();
  const [first] = failures;
  if (first === undefined) return;
  const { error } = first;
  if (!isAppError(error, "store-write-failed")) throw error;
  const directories = failures.flatMap((one) =>
    one.node === first.node && isAppError(one.error, "store-write-failed")
      ? (one.error.params.unsafeDirectories ?? [])
      : [],
  );
  const distinct = [...new Map(directories.map((one) => [one.path, one])).values()];
  const all = error.params.unsafeDirectories && { unsafeDirectories: distinct };
  throw new AppError(error.code, { ...error.params, ...all, isBefore: true }, { cause: error.cause });
}
