// Lists what a plan changes or disrupts, and the precautions that it omits. A more careful plan has a subset of the entries.
import type { RestartStep } from "../../src/core/model/plan/live-step.ts";
import type { Plan, Step } from "../../src/core/model/plan/plan.ts";
import { stopsApiServer } from "../../src/core/plan/common/api-routing.ts";
import { allSteps } from "../../src/core/plan/common/steps.ts";

const when = (isTrue: boolean, risk: string): readonly string[] => (isTrue ? [risk] : []);

export function listRisks(plan: Plan): readonly string[] {
  const steps = allSteps(plan);
  const restarts = steps.filter((step) => step.kind === "bounce");
  const lacks = (kind: Step["kind"]): boolean =>
    restarts.length > 0 && steps.every((step) => step.kind !== kind);
  return [
    ...when(plan.nodes?.order === "outage", "outage order"),
    ...when(lacks("snapshot"), "no snapshot"),
    ...when(lacks("gate"), "no gate"),
    ...when(restarts.some(stopsApiServer) && plan.nodes?.routing === undefined, "endpoints ignored"),
    ...steps.flatMap(listStepRisks),
    ...restarts.flatMap((step, index) => listRestartRisks(step, restarts.slice(index + 1))),
    ...(plan.restarts ?? []).flatMap(({ node, consumer, action }) =>
      when(plan.rotation !== undefined && action === "keep", `${node}/${consumer} keeps the old keys`),
    ),
    ...when(
      plan.reconfiguration?.kind === "address" && plan.reconfiguration.keptNames.length === 0,
      "old names removed",
    ),
    ...(plan.preview ?? []).flatMap(({ copies, workloads }) =>
      [...copies.map(({ object }) => object), ...workloads.map(({ workload }) => workload)].map(
        ({ name }) => `changes ${name}`,
      ),
    ),
  ];
}

function listStepRisks(step: Step): readonly string[] {
  if (step.kind === "gate") return when(step.demand !== "stable", `${step.id} is weak`);
  if (step.kind === "snapshot") return when(step.isCopy === true, "cold copy");
  if (["prove", "prove-live", "ready", "back-up", "drain"].includes(step.kind)) return [];
  // The kubelet's certificate file is named after the kubeconfig that refers to it, if that can be read.
  if (step.kind === "issue") return [step.id.replace("/kubelet-client", "/kubelet.conf")];
  // Any node can send a request to the API.
  return ["apis" in step ? step.id.replace(/^m\d/, "") : step.id];
}

function listRestartRisks(step: RestartStep, later: readonly RestartStep[]): readonly string[] {
  const { id, consumer } = step;
  const isAlways = step.when === "always";
  return [
    ...when(isAlways, `${id} always`),
    ...when(step.health.form === "none", `${id} without a health check`),
    ...when(step.isOutOfService === true, `${id} without a grace period`),
    ...when(isAlways && consumer === "etcd" && step.drains === undefined, `${id} without a drain`),
    ...when(
      consumer === "kubelet" && later.some((one) => one.id === id.replace("kubelet", "etcd")),
      `${id} before etcd`,
    ),
  ];
}
