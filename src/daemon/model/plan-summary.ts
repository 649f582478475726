// The stored summary of a plan: the facts that an approver needs, and the steps of each node for the progress table.
// Release 0.1 stored the same fields, so they keep their names.
import { listContentParts } from "../../core/codec/content.ts";
import { planCapabilities } from "../../core/model/cluster/profile-ref.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { PhaseId, Plan, Step } from "../../core/model/plan/plan.ts";
import type { Stage } from "../../core/model/plan/stage.ts";
import { clusterStateDirectory } from "../../core/model/run/state-paths.ts";
import { listDeferredPhases } from "../../core/plan/common/defer-certificates.ts";
import { allSteps, isAuthorityStep, issueSteps } from "../../core/plan/common/steps.ts";
import type { Language } from "../../report/language.ts";
import { messagesFor } from "../../report/messages.ts";
import { describePhase } from "../../report/steps.ts";
import { stagePlanLines } from "../../report/text/plans/stage-text.ts";
import type { ProposedOperation } from "./proposal.ts";

/** A column of the table of a run. */
export type RunColumn = "save" | "issue" | "stage" | "gate" | "swap" | "restart" | "prove";

export const columns: readonly RunColumn[] = ["save", "issue", "stage", "gate", "swap", "restart", "prove"];

export interface PlanSummary {
  /** Set unless the plan is a renewal. The fields that describe certificates and nodes are empty then. */
  readonly operation?: ProposedOperation;
  /** `sha256:…` */
  readonly digest: string;
  readonly madeAt: number;
  /** The `name` in the cluster file, which also names the state directories on the nodes. */
  readonly cluster: string;
  /** `outage` restarts all etcd members together. `alone` means a single node. */
  readonly order: "rolling" | "outage" | "alone";
  readonly nodes: readonly string[];
  readonly members: number;
  /** The number of leaf certificates that are issued. */
  readonly certificates: number;
  readonly authorities: readonly string[];
  /** Certificates that expire within this time are renewed. Absent in older summaries. */
  readonly withinMs?: number;
  /** Set if a user requested the renewal of all leaf certificates before they were due. */
  readonly isEarly?: true;
  /** The names of the processes that are restarted. */
  readonly restarts: readonly string[];
  readonly steps: readonly { readonly phase: PhaseId; readonly text: Readonly<Record<Language, string>> }[];
  readonly changes: readonly {
    readonly name: string;
    readonly nodes: readonly string[];
    readonly path: string;
    /** The expiry date of the old certificate. */
    readonly was: number | null;
  }[];
  /** The earliest expiry date of the certificates that are replaced. */
  readonly endsAt: number | null;
  /** True if the approver has to accept an outage of etcd, or the risk of `operation`. */
  readonly mustAllow: boolean;
  /** Set if the plan starts a static pod whose manifest was moved away, possibly on purpose. */
  readonly restoresManifest?: true;
  /** The step ids of each node and column. */
  readonly work: readonly {
    readonly node: string;
    readonly column: RunColumn;
    readonly ids: readonly string[];
  }[];
  /** All step ids in the order of the plan. Absent in older summaries. */
  readonly sequence?: readonly string[];
  /** The steps that a recovery runs to issue and stage certificates after the API is back. Absent in older summaries. */
  readonly deferred?: readonly string[];
  /** The endpoints that must serve a new certificate afterwards. */
  readonly proofs: readonly {
    readonly node: string;
    readonly subject: string;
    readonly slot: string;
    /** The serial number of the old certificate. */
    readonly was: string;
    /** The expiry date of the old certificate. Absent in older summaries. */
    readonly wasEnds?: number | null;
  }[];
  /** Absent if the plan has no stages in the cluster's API. */
  readonly api?: {
    /** The numbers of objects to update and workloads to restart, according to the preview. */
    readonly objects: number;
    readonly workloads: number;
    /** The lines of each stage: its heading, then its preview or its rule. */
    readonly stages: readonly Readonly<Record<Language, readonly string[]>>[];
  };
}

export function toRunColumn({ kind }: Pick<Step, "kind">): RunColumn {
  switch (kind) {
    case "snapshot":
    case "back-up":
    case "archive":
      return "save";
    case "issue":
    case "install":
    case "take":
    case "issue-serving":
      return "issue";
    case "stage":
      return "stage";
    case "gate":
    case "ready":
      return "gate";
    case "swap":
    case "remove":
    case "edit-object":
    case "approve-csr":
    case "edit-config":
    case "update-members":
      return "swap";
    case "bounce":
    case "reload-backend":
    case "drain":
    case "restart-proxy":
      return "restart";
    case "prove":
    case "prove-live":
    case "verify-backend":
    case "await-kubelet":
    case "forget":
      return "prove";
  }
}

export function summarizePlan(plan: Plan): PlanSummary {
  const steps = allSteps(plan);
  const issued = issueSteps(plan);
  const leaves = issued.filter((step) => !isAuthorityStep(step));
  const text = (lang: Language): readonly string[] => {
    const context = {
      before: `${clusterStateDirectory(plan.cluster)}/runs/RUN/before`,
      ...planCapabilities(plan),
    };
    return plan.phases.map((phase) => describePhase(phase, messagesFor(lang), context));
  };
  const [en, zh] = [text("en"), text("zh")];
  const expiries = issued.flatMap(({ old }) => old?.notAfter ?? []);
  return {
    digest: plan.digest,
    madeAt: Date.parse(plan.createdAt),
    cluster: plan.cluster,
    order: plan.nodes?.order ?? "alone",
    nodes: [...new Set(plan.phases.flatMap(({ nodes }) => nodes.map(({ node }) => node)))].toSorted(),
    members: plan.nodes?.members.length ?? 0,
    certificates: leaves.length,
    authorities: [...new Set(issued.filter(isAuthorityStep).map(({ name }) => name))],
    restarts: [...new Set(steps.flatMap((step) => (step.kind === "bounce" ? [step.consumer] : [])))],
    steps: plan.phases.map(({ id }, index) => ({
      phase: id,
      text: { en: en[index] ?? "", zh: zh[index] ?? "" },
    })),
    changes: listChanges(plan),
    endsAt: expiries.length === 0 ? null : expiries.reduce((a, b) => Math.min(a, b)),
    withinMs: plan.request.withinSeconds * 1000,
    mustAllow: plan.nodes?.acceptOutage === true,
    ...(plan.notices.some(({ code }) => code === "manifest-returned") && { restoresManifest: true }),
    work: groupStepsByNode(plan),
    sequence: steps.map(({ id }) => id),
    deferred: allSteps({ phases: listDeferredPhases(plan) }).map(({ id }) => id),
    proofs: listExpectedCertificates(plan),
    ...describeStages(plan),
  };
}

export function summarizeOperation(
  fields: Required<Pick<PlanSummary, "operation" | "digest" | "madeAt" | "cluster">>,
): PlanSummary {
  const lists = { nodes: [], authorities: [], restarts: [], steps: [], changes: [], work: [], proofs: [] };
  const mustAllow = fields.operation.risk !== null;
  return { ...fields, ...lists, order: "alone", members: 0, certificates: 0, endsAt: null, mustAllow };
}

function describeStages(plan: Plan): Pick<PlanSummary, "api"> {
  const { stages, preview = [] } = plan;
  if (stages === undefined) return {};
  const lines = (stage: Stage, lang: Language): readonly string[] =>
    stagePlanLines({ ...plan, stages: [stage] }, { lang, targetArgs: [] });
  return {
    api: {
      objects: preview.flatMap(({ copies }) => copies).filter(({ verdict }) => verdict === "update").length,
      workloads: preview.flatMap(({ workloads }) => workloads).filter(({ verdict }) => verdict === "restart")
        .length,
      stages: stages.map((stage) => ({ en: lines(stage, "en"), zh: lines(stage, "zh") })),
    },
  };
}

/** True if the plan changes nothing on the nodes. */
export function isApiOnly({ api, work }: PlanSummary): boolean {
  return api !== undefined && work.length === 0;
}

export function replacesCertificate(
  { changes }: PlanSummary,
  { name, node }: { readonly name: string; readonly node: string },
): boolean {
  return changes.some((change) => change.name === name && change.nodes.includes(node));
}

function listChanges(plan: Plan): PlanSummary["changes"] {
  const changes = new Map<string, { name: string; nodes: string[]; path: string; was: number | null }>();
  for (const { slot, name, old } of issueSteps(plan)) {
    const node = slot.includes("/") ? slot.slice(0, slot.indexOf("/")) : "";
    const stage = allSteps(plan).find(
      (step) =>
        step.kind === "stage" &&
        listContentParts(step.content).some((part) => part.slot === slot && part.kind === "certificate"),
    );
    const path = stage?.kind === "stage" ? parseAddress(stage.object).path : name;
    const existing = changes.get(`${name} ${path}`);
    if (existing === undefined)
      changes.set(`${name} ${path}`, { name, nodes: [node], path, was: old?.notAfter ?? null });
    else existing.nodes.push(node);
  }
  return [...changes.values()];
}

function groupStepsByNode({ phases }: Plan): PlanSummary["work"] {
  const work = new Map<string, { node: string; column: RunColumn; ids: string[] }>();
  for (const { nodes } of phases)
    for (const { node, steps } of nodes)
      for (const step of steps) {
        const column = toRunColumn(step);
        const existing = work.get(`${node} ${column}`);
        if (existing === undefined) work.set(`${node} ${column}`, { node, column, ids: [step.id] });
        else existing.ids.push(step.id);
      }
  return [...work.values()];
}

function listExpectedCertificates(plan: Plan): PlanSummary["proofs"] {
  const old = new Map(issueSteps(plan).map((step) => [step.slot, step.old]));
  return plan.phases
    .filter(({ id }) => id === "prove-live")
    .flatMap(({ nodes }) =>
      nodes.flatMap(({ node, steps }) =>
        steps.flatMap((step) =>
          step.kind !== "prove-live"
            ? []
            : step.demands.flatMap(({ id, slot }) => {
                const before = slot === null ? undefined : old.get(slot);
                if (before === undefined || slot === null) return [];
                const [was, wasEnds] = [before?.serialHex ?? "", before?.notAfter ?? null];
                return [{ node, subject: id, slot, was, wasEnds }];
              }),
        ),
      ),
    );
}
