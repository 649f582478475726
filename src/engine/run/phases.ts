// Groups a plan's steps for execution. Phases run in sequence, with their nodes and steps in plan order.
import type { AnyStep, Phase, PhaseId, Plan, Step } from "../../core/model/plan/plan.ts";

export interface StepGroup<S extends AnyStep = Step> {
  readonly phase: PhaseId;
  readonly kind: S["kind"];
  readonly steps: readonly S[];
}

/** Returns all steps of a plan in execution order, grouped by {@link groupSteps}. */
export function stepsByKind({ phases }: Plan): readonly StepGroup[] {
  return phases.flatMap(groupSteps);
}

/**
 * Groups the steps of one phase of a plan by kind, such as `issue` or `swap`. If the phase is executed node by node, the order of
 * the steps is preserved: each group then holds only consecutive steps on one node.
 */
export function groupSteps<S extends AnyStep>(phase: Phase<S>): readonly StepGroup<S>[] {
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

/**
 * Returns true for the phases of a plan that are executed node by node: `roll` (control-plane nodes, one at a time) and `workers`
 * (worker nodes, in batches).
 */
export function isByNode({ id }: Pick<Phase, "id">): boolean {
  return id === "roll" || id === "workers";
}

/** Returns true for a phase whose steps depend on each other across kinds, and are therefore executed in plan order. */
export function isSequence({ id }: Pick<Phase, "id">): boolean {
  return id === "repair" || id === "configure";
}

/** Groups consecutive steps of the same kind. */
export function runsOfKind<S extends AnyStep>(steps: readonly S[]): readonly Omit<StepGroup<S>, "phase">[] {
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
