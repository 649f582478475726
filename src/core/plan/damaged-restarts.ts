// Refuses to restart a process that could not load its CA or service account key files. Pure.
import { formatAddress, type NodeName } from "../model/address.ts";
import { distinctBy } from "../model/distinct.ts";
import type { AnyStep, Phase } from "../model/plan.ts";
import type { Refusal } from "../model/refusal.ts";
import { listReaders } from "../policy/damaged-files.ts";
import type { Facts } from "../policy/facts.ts";

/**
 * Returns a refusal for each damaged shared file that a restarted process reads, unless the plan replaces the file. A CA's private
 * key is exempt: only the leading controller-manager needs it, which must not delay a renewal.
 * @param isProtected selects the processes whose restart is refused
 */
export function refuseDamagedRestarts(
  facts: Facts,
  phases: readonly Phase<AnyStep>[],
  isProtected: (node: NodeName, consumer: string) => boolean = () => true,
): readonly Refusal[] {
  const steps = phases.flatMap(({ nodes }) =>
    nodes.flatMap((own) => own.steps.map((step) => ({ node: own.node, step }))),
  );
  const restarts = new Set(
    steps.flatMap(({ node, step }) =>
      step.kind === "bounce" && isProtected(node, step.consumer) ? [`${node}/${step.consumer}`] : [],
    ),
  );
  const written = new Set(steps.flatMap(({ step }) => (step.kind === "swap" ? [step.object] : [])));
  const damaged = [
    ...[...facts.authorities.values()].map(({ certificate }) => certificate),
    ...facts.keyPairs.flatMap(({ privateKey, publicKeys }) => [privateKey, publicKeys]),
  ]
    .flatMap((stored) => (stored.state === "missing" || stored.state === "broken" ? stored.address : []))
    .filter((address) => !written.has(formatAddress(address)))
    .filter((address) =>
      listReaders(facts, address).some(({ component }) => restarts.has(`${address.node}/${component}`)),
    );
  return distinctBy(damaged, formatAddress).map((address) => ({
    code: "shared-file-wrong",
    nodes: [address.node],
    address: formatAddress(address),
    path: address.path,
  }));
}
