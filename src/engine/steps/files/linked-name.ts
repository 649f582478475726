// Replaces a file with a symlink to a name dated with the run's start time. For example, `kubelet-client-current.pem` then points
// to `kubelet-client-2026-11-22-16-00-00.pem`.
import { datedName } from "../../../core/checks/certificates/kubeconfig-checks.ts";
import { baseName } from "../../../core/formats/program.ts";
import type { StoredAddress } from "../../../core/model/address.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { SwapStep } from "../../../core/model/plan/plan.ts";
import type { RunId } from "../../../core/model/run/run-state.ts";
import type { Observation } from "../../ports/store.ts";
import type { RunContext } from "../../run/run-context.ts";

/** Parses the start time, in ms since the epoch, from a run id such as `20261122T160000Z-3f9a1c`. */
function startOfRun(run: RunId): number {
  const [, ...parts] = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z/.exec(run) ?? [];
  const [year, month = 1, ...rest] = parts.map(Number);
  return Date.UTC(year ?? 0, month - 1, ...rest);
}

function linkedPath({ path }: StoredAddress, run: RunId): string {
  return datedName(path, startOfRun(run));
}

/**
 * Renames a newly written file to a name with a timestamp and puts a symlink at the original path, as the kubelet does for its
 * client certificate. If `isUndone` is true, reverses that change. Does nothing unless `step.becomesLink` is set.
 */
export async function linkSwapped(
  { ports, lock, run }: RunContext,
  step: SwapStep,
  isUndone: boolean,
): Promise<void> {
  if (step.becomesLink !== true) return;
  const address = parseAddress(step.object);
  if (ports.store.link === undefined) throw new TypeError(`${ports.store.id} has no links`);
  await ports.store.link(address, {
    file: baseName(linkedPath(address, run)),
    isUndone,
    fence: () => lock.fence(address.node),
  });
}

/** Returns true if the file is a symlink to the timestamped file that this run created for it. */
export function isOwnLink(
  { run }: Pick<RunContext, "run">,
  step: SwapStep,
  observation: Observation,
): boolean {
  if (step.becomesLink !== true || observation.state === "absent") return false;
  return observation.link === linkedPath(parseAddress(step.object), run);
}
