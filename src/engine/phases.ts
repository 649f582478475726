// The order of work: phases one after the other, in each the nodes and steps as the plan gives them.
import type { AnyStep, Phase, PhaseId, Plan, Step } from "../core/model/plan.ts";

export interface StepGroup<S extends AnyStep = Step> {
  readonly phase: PhaseId;
  readonly kind: S["kind"];
  readonly steps: readonly S[];
}

/** The steps of all phases, handed to their handlers kind by kind. */
export function stepsByKind({ phases }: Plan): readonly StepGroup[] {
  return phases.flatMap(groupsOf);
}

/** Where whole nodes are done the kinds alternate, and their order counts: a group is a run of steps of one kind on one node. */
export function groupsOf<S extends AnyStep>(phase: Phase<S>): readonly StepGroup<S>[] {
  if (isByNode(phase))
    return phase.nodes.flatMap(({ steps }) => runsOfKind(steps).map((run) => ({ phase: phase.id, ...run })));
  const steps = stepsOf(phase);
  const kinds = [...new Set(steps.map(({ kind }) => kind))];
  return kinds.map((kind) => ({
    phase: phase.id,
    kind,
    steps: steps.filter((step) => step.kind === kind),
  }));
}

/** Phases in which a node is done from its first step to its last. */
export function isByNode({ id }: Pick<Phase, "id">): boolean {
  return id === "roll" || id === "workers";
}

function runsOfKind<S extends AnyStep>(steps: readonly S[]): readonly Omit<StepGroup<S>, "phase">[] {
  const runs: { readonly kind: S["kind"]; readonly steps: S[] }[] = [];
  for (const step of steps) {
    const last = runs.at(-1);
    if (last?.kind === step.kind) last.steps.push(step);
    else runs.push({ kind: step.kind, steps: [step] });
  }
  return runs;
}

export function stepsOf<S extends AnyStep>({ nodes }: Phase<S>): readonly S[] {
  return nodes.flatMap(({ steps }) => steps);
}
