// Functions that select and group the steps of a plan.
import { singlePartSlot, slotsOfContent } from "../../codec/content.ts";
import type { Address, NodeName } from "../../model/address.ts";
import type { CommandsByProcess } from "../../model/cluster/live.ts";
import { groupBy } from "../../model/group-by.ts";
import { getOrCompute, memoize } from "../../model/memoize.ts";
import { parseAddress } from "../../model/parse-address.ts";
import type {
  RemovePendingKeyStep,
  InstallStep,
  IssueStep,
  IssueTemplate,
  CertificateStep,
  RenewedAuthority,
  ReuseCertificateStep,
} from "../../model/plan/certificate-step.ts";
import type { RestartStep, EtcdAccess, SnapshotStep } from "../../model/plan/live-step.ts";
import type { ArchiveStep, Plan, RemoveStep, StageStep, Step, SwapStep } from "../../model/plan/plan.ts";
import { type Stage, isCopyStage } from "../../model/plan/stage.ts";

/** A step that renews a CA certificate. */
export type AuthorityStep = IssueStep & { readonly template: RenewedAuthority };

export function isAuthorityStep(step: CertificateStep): step is AuthorityStep {
  return step.template.form === "renewed-authority";
}

/** Returns all steps in execution order. */
export function allSteps({ phases }: Pick<Plan, "phases">): readonly Step[] {
  return flattenPhases(phases);
}

const flattenPhases = memoize((phases: Plan["phases"]) =>
  phases.flatMap(({ nodes }) => nodes.flatMap(({ steps }) => steps)),
);

/** Returns all steps in execution order, each with its node. */
export function listNodeSteps({
  phases,
}: Pick<Plan, "phases">): readonly { readonly node: NodeName; readonly step: Step }[] {
  return phases.flatMap(({ nodes }) =>
    nodes.flatMap(({ node, steps }) => steps.map((step) => ({ node, step }))),
  );
}

/** Checks whether the plan would change anything. */
export function hasChanges(plan: Plan): boolean {
  return allSteps(plan).length > 0 || plan.stages !== undefined;
}

/** Checks whether the plan has steps that probe or restart running processes. */
export function hasLiveSteps(plan: Plan): boolean {
  return allSteps(plan).some(({ kind }) =>
    ["snapshot", "gate", "bounce", "ready", "prove-live", "update-members", "await-kubelet"].includes(kind),
  );
}

export function issueSteps(plan: Plan): readonly IssueStep[] {
  return allSteps(plan).filter((step) => step.kind === "issue");
}

export function installSteps(plan: Plan): readonly InstallStep[] {
  return allSteps(plan).filter((step) => step.kind === "install");
}

export function forgetSteps(plan: Plan): readonly RemovePendingKeyStep[] {
  return allSteps(plan).filter((step) => step.kind === "forget");
}

export function archiveSteps(plan: Plan): readonly ArchiveStep[] {
  return allSteps(plan).filter((step) => step.kind === "archive");
}

export function snapshotSteps(plan: Plan): readonly SnapshotStep[] {
  return allSteps(plan).filter((step) => step.kind === "snapshot");
}

/**
 * Returns the addresses of the files that a step reads to install a certificate from an external CA: the certificate, its
 * chain and the private key of the CSR. These files are needed only until all new files have been written to their
 * temporary paths.
 */
export function listInstallSources({ answer, chain, key }: InstallStep): readonly string[] {
  const pending = key.mode === "pending" ? [key.file] : [];
  return [answer.file, ...chain.map(({ file }) => file), ...pending];
}

export function listRestartSteps(plan: Plan): readonly RestartStep[] {
  return allSteps(plan).filter((step) => step.kind === "bounce");
}

/**
 * Returns the operator's custom process commands from a plan's restart steps. A saved plan includes these commands, so
 * that it can be applied without the original options.
 */
export function commandsInPlan(plan: Plan): CommandsByProcess {
  return Object.fromEntries(
    listRestartSteps(plan).flatMap(({ consumer, commands }) => (commands ? [[consumer, commands]] : [])),
  );
}

export function takeSteps(plan: Plan): readonly ReuseCertificateStep[] {
  return allSteps(plan).filter((step) => step.kind === "take");
}

/** Maps each step ID to its node. */
export function nodesOfSteps({ phases }: Pick<Plan, "phases">): ReadonlyMap<string, NodeName> {
  return new Map(
    phases.flatMap(({ nodes }) =>
      nodes.flatMap(({ node, steps }) => steps.map(({ id }): [string, NodeName] => [id, node])),
    ),
  );
}

/**
 * Returns the nodes that a stage needs in order to update Kubernetes API objects: the node that stores the stage's backups, the
 * nodes whose API servers it calls, and the nodes whose certificates it reads.
 */
export function nodesOfStage(stage: Stage): readonly NodeName[] {
  if (!isCopyStage(stage)) return listLockedNodes(stage);
  const { node, place, rule } = stage;
  const files = [
    ...rule.authorities.map(({ certificate }) => certificate),
    ...rule.leaves.flatMap(({ template }) => objectsOfTemplate(template)),
  ];
  const servers = place.id === "cluster" ? place.servers : [];
  return [node, ...servers.map((server) => server.node), ...files.map((file) => parseAddress(file).node)];
}

/** Returns the nodes that a stage locks. One that follows the keys locks every API server's node, so that their files do not change. */
export function listLockedNodes(stage: Stage): readonly NodeName[] {
  const servers =
    !isCopyStage(stage) && "place" in stage && stage.place.id === "cluster" ? stage.place.servers : [];
  return [stage, ...servers].map(({ node }) => node);
}

const groupGuardsByNode = memoize((guards: Plan["guards"]) =>
  groupBy(guards, ({ address }) => parseAddress(address).node),
);

/** Returns the part of a plan that concerns one node, so that this node can be verified before the other nodes are renewed. */
export function planOfNode(plan: Plan, node: NodeName): Plan {
  return {
    ...plan,
    guards: groupGuardsByNode(plan.guards).get(node) ?? [],
    phases: plan.phases.map(({ id, nodes }) => ({ id, nodes: nodes.filter((each) => each.node === node) })),
  };
}

/** Omits the steps that read an unchanged certificate if the plan writes no copy of it. Its copies are then on other nodes. */
export function withoutUnusedReuse(plan: Plan): Plan {
  const slots = new Set(stageSteps(plan).flatMap(({ content }) => slotsOfContent(content)));
  return filterSteps(plan, (step) => step.kind !== "take" || slots.has(step.slot));
}

function filterSteps(plan: Plan, isKept: (step: Step) => boolean): Plan {
  const phases = plan.phases.map(({ id, nodes }) => ({
    id,
    nodes: nodes.map(({ node, steps }) => ({ node, steps: steps.filter(isKept) })),
  }));
  return { ...plan, phases };
}

/**
 * Returns the part of a plan that can be verified when the step `id` runs. Omits the steps that issue and stage files that
 * a later phase replaces, because those files are still unchanged at that point.
 */
export function planUpTo(plan: Plan, id: string): Plan {
  const phaseIndex = plan.phases.findIndex(({ nodes }) =>
    nodes.some(({ steps }) => steps.some((step) => step.id === id)),
  );
  return getOrCompute(plansByPhase(plan), phaseIndex, () => planUpToPhase(plan, phaseIndex));
}

/** Caches {@link planUpTo}, which every worker of a batch calls. */
const plansByPhase = memoize<Plan, Map<number, Plan>>(() => new Map());

function planUpToPhase(plan: Plan, phaseIndex: number): Plan {
  const later = new Set(
    swapSteps({ ...plan, phases: plan.phases.slice(phaseIndex + 1) }).map(({ object }) => object),
  );
  if (later.size === 0) return plan;
  const kept = stageSteps(plan).filter(({ object }) => !later.has(object));
  const slots = new Set(kept.flatMap(({ content }) => slotsOfContent(content)));
  const isDue = (step: Step): boolean => {
    if (step.kind === "stage") return !later.has(step.object);
    return step.kind === "issue" || step.kind === "install" || step.kind === "take"
      ? slots.has(step.slot)
      : true;
  };
  return filterSteps(plan, isDue);
}

/** Returns the addresses of the objects that hold a template's certificate and key. */
export function objectsOfTemplate(template: IssueTemplate): readonly string[] {
  if (template.form === "profile" || template.form === "authority") return [];
  if (template.form === "renewed-authority") return [template.certificate];
  if (template.form === "kubeconfig") return [template.file];
  return template.key === null ? [template.certificate] : [template.certificate, template.key];
}

/**
 * Returns the addresses of the credentials that a step uses to connect to etcd or the API server. Replacing one of these files
 * would change the identity with which the step authenticates.
 */
export function liveSources(step: Step): readonly string[] {
  if ("apis" in step) return step.apis.map(({ kubeconfig }) => kubeconfig);
  if (step.kind !== "snapshot" && step.kind !== "bounce" && step.kind !== "prove-live") return [];
  const api = step.kind === "prove-live" && step.api !== null ? [step.api.kubeconfig] : [];
  return [...(step.access === null ? [] : identityOf(step.access)), ...api];
}

/** Returns the files used to authenticate to etcd. The stored client certificate is used only if there is no CA key. */
function identityOf({ authorityCertificate, authorityKey, client }: EtcdAccess): readonly string[] {
  if (authorityKey !== null) return [authorityCertificate, authorityKey];
  return client === null ? [authorityCertificate] : [authorityCertificate, client.certificate, client.key];
}

export function stageSteps(plan: Plan): readonly StageStep[] {
  return allSteps(plan).filter((step) => step.kind === "stage");
}

export function removeSteps(plan: Plan): readonly RemoveStep[] {
  return allSteps(plan).filter((step) => step.kind === "remove");
}

/** Returns the ID of the step that deletes a file. */
export function removeStepId({ node, path }: Pick<Address, "node" | "path">): string {
  return `${node}/remove${path}`;
}

export function swapSteps(plan: Plan): readonly SwapStep[] {
  return allSteps(plan).filter((step) => step.kind === "swap");
}

/**
 * Groups the file replacement steps that must be applied together, namely those for one certificate and its key on one
 * node. Groups are in plan order, and each step is in exactly one group. `only` selects a subset of the steps, and must
 * include either all steps of a group or none.
 */
export function swapGroups(
  plan: Plan,
  only: readonly SwapStep[] = swapSteps(plan),
): readonly (readonly SwapStep[])[] {
  const index = indexSwaps(plan);
  const swaps = only.flatMap(({ id }) => index.get(id) ?? []).toSorted((a, b) => a.position - b.position);
  return [...groupBy(swaps, ({ group }) => group).values()].map((group) => group.map(({ step }) => step));
}

/** Maps the ID of each swap step to its position in the plan and the key of its group. */
const indexSwaps = memoize((plan: Plan) => {
  const contents = new Map(stageSteps(plan).map(({ object, content }) => [object, content]));
  return new Map(
    listNodeSteps(plan).flatMap(({ node, step }, position) => {
      if (step.kind !== "swap") return [];
      const content = contents.get(step.object);
      const half = content === undefined ? null : singlePartSlot(content);
      const group = half === null ? `${node}\n\n${step.id}` : `${node}\n${half}`;
      return [[step.id, { step, position, group }] as const];
    }),
  );
});

/** Checks whether a restart step leaves the new process unverified: the step has no health check and expects no served certificate. */
export function isUnverified({ health, demands }: RestartStep): boolean {
  return health.form === "none" && demands.length === 0;
}
