// Detects read-only file systems, immutable files, mount points and full disks before a run changes anything.
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { PreflightStore } from "../../../engine/ports/store.ts";

/** Checks that every file that the plan writes can be replaced. Throws the error of the first node that fails the check. */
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
  const [first, ...others] = mergeByNode(results.flat());
  if (first !== undefined) throw withOtherNodes(first, others);
}

/** The directories of all nodes must be safe at the same time, so one error names them all. */
function withOtherNodes(first: AppError, others: readonly AppError[]): AppError {
  if (!isAppError(first, "store-write-failed") || first.params.unsafeDirectories === undefined) return first;
  const otherNodes = others.flatMap((error) => {
    if (!isAppError(error, "store-write-failed")) return [];
    const { address, unsafeDirectories } = error.params;
    return unsafeDirectories === undefined ? [] : { address, unsafeDirectories };
  });
  if (otherNodes.length === 0) return first;
  return new AppError(first.code, { ...first.params, otherNodes }, { cause: first.cause });
}

export interface PreflightFailure {
  readonly node: string;
  readonly error: AppError;
}

/**
 * Returns the first preflight error of each node. If that error is about a directory that other users can write to, it is
 * extended to list all such directories on the node, so that the operator can fix them at once.
 */
export function mergeByNode(failures: readonly PreflightFailure[]): readonly AppError[] {
  const firsts = failures.filter((one) => one === failures.find(({ node }) => node === one.node));
  return firsts.map(({ node, error }) => {
    if (!isAppError(error, "store-write-failed")) return error;
    const directories = failures.flatMap((one) =>
      one.node === node && isAppError(one.error, "store-write-failed")
        ? (one.error.params.unsafeDirectories ?? [])
        : [],
    );
    const distinct = [...new Map(directories.map((one) => [one.path, one])).values()];
    const all = error.params.unsafeDirectories && { unsafeDirectories: distinct };
    return new AppError(error.code, { ...error.params, ...all, isBefore: true }, { cause: error.cause });
  });
}
