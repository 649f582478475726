// The name that a file gets which becomes a link: `kubelet-client-2026-11-22-16-00-00.pem` for `kubelet-client-current.pem`, from the start of the run.
import { baseName } from "../core/kubeconfig/program.ts";
import { parseAddress, type StoredAddress } from "../core/model/address.ts";
import type { SwapStep } from "../core/model/plan.ts";
import type { RunId } from "../core/model/run.ts";
import { datedName } from "../core/policy/kubeconfig-checks.ts";
import type { Observation } from "./ports/store.ts";
import type { RunContext } from "./run-context.ts";

/** From `20261122T160000Z-3f9a1c`, ms since the epoch. */
function startOfRun(run: RunId): number {
  const [, ...parts] = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z/.exec(run) ?? [];
  const [year, month = 1, ...rest] = parts.map(Number);
  return Date.UTC(year ?? 0, month - 1, ...rest);
}

function linkedPath({ path }: StoredAddress, run: RunId): string {
  return datedName(path, startOfRun(run));
}

/** Puts the link there, or the file back in its place. Nothing to do for other steps. */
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

/** The link that this run has put there. */
export function isOwnLink(
  { run }: Pick<RunContext, "run">,
  step: SwapStep,
  observation: Observation,
): boolean {
  if (step.becomesLink !== true || observation.state === "absent") return false;
  return observation.link === linkedPath(parseAddress(step.object), run);
}
