// Moves the certificates that etcd and the API do not need behind their recovery, so that an outage does not wait for those keys
// (ADR 0003). Pure.
import { isClient } from "../../checks/nodes/consumers.ts";
import { isAtLeast } from "../../checks/restart/reloads.ts";
import { slotsOfContent, sourcesOfContent } from "../../codec/content.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type { IssueStep } from "../../model/plan/certificate-step.ts";
import type { Phase, Plan, Step } from "../../model/plan/plan.ts";
import { allSteps, liveSources, objectsOfTemplate } from "./steps.ts";

/** Rearranges the phases of the outage order. All backups stay at the beginning. */
export function deferCertificates(phases: readonly Phase[], live: readonly LiveFacts[]): readonly Phase[] {
  const end = phases.findLastIndex((phase) => allSteps({ phases: [phase] }).some(isApiServerRestart)) + 1;
  const recovery = phases.slice(0, end);
  const steps = allSteps({ phases });
  const unneeded = new Set(live.flatMap((node) => listUnneeded(node, recovery)));
  const issues = steps
    .filter((step) => step.kind === "issue")
    .filter((step) => unneeded.has(step.slot) && step.key.mode === "generate" && isIndependent(step, steps));
  const slots = new Set(issues.map(({ slot }) => slot));
  const objects = new Set(issues.flatMap(({ template }) => objectsOfTemplate(template)));
  const isDeferred = (step: Step): boolean =>
    step.kind === "stage" || step.kind === "swap"
      ? objects.has(step.object)
      : (step.kind === "issue" || step.kind === "prove") && slots.has(step.slot);
  const first = selectSteps(recovery, (step) => !isDeferred(step));
  // A resumed run adopts all staged files in the first `stage` phase, so there must be one.
  if (issues.length === 0 || !first.some(({ id }) => id === "stage")) return phases;
  return [...first, ...selectSteps(recovery, isDeferred), ...phases.slice(end)];
}

/** Returns the phases that issue and stage certificates after the first restart. */
export function listDeferredPhases({ phases }: Pick<Plan, "phases">): readonly Phase[] {
  const first = phases.findIndex(({ id }) => id === "restart");
  return first < 0 ? [] : phases.slice(first).filter(({ id }) => id === "issue" || id === "stage");
}

/** Returns a plan without the phases of {@link listDeferredPhases}. */
export function omitDeferredPhases(plan: Plan): Plan {
  const deferred = listDeferredPhases(plan);
  return { ...plan, phases: plan.phases.filter((phase) => !deferred.includes(phase)) };
}

/** Returns the addresses that a step reads to issue a certificate or to compose a file. */
export function listSources(step: Step): readonly string[] {
  if (step.kind === "issue")
    return [step.authorityCertificate, step.authorityKey, ...objectsOfTemplate(step.template)];
  if (step.kind === "take") return objectsOfTemplate(step.template);
  return step.kind === "stage" ? [step.object, ...sourcesOfContent(step.content)] : [];
}

/** Returns the certificates of a control-plane node that only clients of etcd and the API use. */
function listUnneeded({ inventory }: LiveFacts, recovery: readonly Phase[]): readonly SlotId[] {
  const { node, processes, etcd } = inventory;
  const restarts = recovery
    .flatMap(({ nodes }) => nodes.find((one) => one.node === node)?.steps ?? [])
    .filter((step) => step.kind === "bounce");
  // A restarted kubelet starts all static pods, which then need no restart of their own if their files are new.
  if (!restarts.some(isApiServerRestart) || restarts.some(({ consumer }) => consumer === "kubelet"))
    return [];
  // Older etcd pods use this certificate in their liveness probe, and an etcd that does not reload would be older than its file.
  const version = processes.find(({ consumer }) => consumer === "etcd")?.version ?? null;
  const reloads = restarts.some(({ consumer, when }) => consumer === "etcd" && when === "if-needed");
  const healthCheck = reloads && isAtLeast(version, 3, 4) ? etcd?.client : null;
  const needed = new Set(
    processes
      .filter(({ consumer }) => !isClient(consumer))
      .flatMap(({ consumer, reads, endpoints }) => [
        ...reads.filter((slot) => consumer !== "etcd" || slot !== healthCheck),
        ...endpoints.map(({ slot }) => slot),
      ]),
  );
  return [...processes.flatMap(({ reads }) => reads), `${node}/super-admin.conf`].filter(
    (slot) => !needed.has(slot),
  );
}

/** Checks that a certificate has its files to itself, has no copies, and is made only from files that the plan does not change. */
function isIndependent(issue: IssueStep, steps: readonly Step[]): boolean {
  const objects = objectsOfTemplate(issue.template);
  const stages = steps.filter((step) => step.kind === "stage");
  const own = stages.filter(({ object }) => objects.includes(object));
  const sources = new Set([issue, ...own].flatMap(listSources));
  const isRelated = (step: Step): boolean =>
    [...listSources(step), ...liveSources(step)].some((address) => objects.includes(address)) ||
    (step.kind === "issue" && step.sameAs === issue.slot) ||
    (step.kind === "stage" &&
      (sources.has(step.object) || slotsOfContent(step.content).includes(issue.slot)));
  return (
    issue.sameAs === undefined &&
    own.every(({ content }) => slotsOfContent(content).join() === issue.slot) &&
    steps.every((step) => step === issue || own.some((one) => one === step) || !isRelated(step))
  );
}

function isApiServerRestart(step: Step): boolean {
  return step.kind === "bounce" && step.consumer === "kube-apiserver";
}

function selectSteps(phases: readonly Phase[], isKept: (step: Step) => boolean): readonly Phase[] {
  return phases.flatMap(({ id, nodes }) => {
    const kept = nodes
      .map(({ node, steps }) => ({ node, steps: steps.filter(isKept) }))
      .filter(({ steps }) => steps.length > 0);
    return kept.length === 0 ? [] : { id, nodes: kept };
  });
}
