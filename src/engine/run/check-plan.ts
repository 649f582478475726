// Validates a plan. Rejects a plan that was edited by hand, or whose steps use an object whose expected state is not recorded in
// the plan.
import { replacesKey, slotsOfContent } from "../../core/codec/content.ts";
import { AppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { RestartStep } from "../../core/model/plan/live-step.ts";
import type { ArchiveStep, Plan } from "../../core/model/plan/plan.ts";
import { type Reason, makeReason } from "../../core/model/reason.ts";
import { listSources } from "../../core/plan/common/defer-certificates.ts";
import { isIntact } from "../../core/plan/common/digest.ts";
import {
  allSteps,
  archiveSteps,
  forgetSteps,
  installSteps,
  liveSources,
  objectsOfTemplate,
  listInstallSources,
  removeSteps,
  stageSteps,
  swapSteps,
  listRestartSteps,
  nodesOfSteps,
} from "../../core/plan/common/steps.ts";
import { findRepairDefect } from "../../core/plan/repair/validate-repair.ts";
import { isKnownKind } from "../steps/handlers.ts";

/**
 * Checks that a renewal plan has not been modified, and that it has steps for every certificate that it lists for renewal.
 * @throws AppError `plan-invalid` with the location in the plan; `refused` if the plan records a reason not to proceed
 */
export function checkPlan(plan: Plan): void {
  checkSteps(plan);
  checkDecided(plan);
}

/**
 * Validates a plan like {@link checkPlan}, but does not check that every listed renewal has steps. Used for runs that have already
 * started, which must always be able to finish.
 */
export function checkSteps(plan: Plan): void {
  if (plan.format !== "perennial/plan/v1") throw invalid("format", makeReason("format-unknown"));
  if (!isIntact(plan)) throw invalid("digest", makeReason("digest-mismatch"));
  if (plan.refusals.length > 0) throw new AppError("refused", { refusals: plan.refusals });
  const defect = findRepairDefect(plan);
  if (defect !== null) throw invalid(defect.path, defect.reason);
  checkKinds(plan);
  checkIds(plan);
  checkGuarded(plan);
  checkWritten(plan);
  checkRemoved(plan);
}

/** Checks that every decision has a step: operators approve the decisions, but the steps are what runs. */
function checkDecided(plan: Plan): void {
  const proved = new Set(allSteps(plan).flatMap((step) => (step.kind === "prove" ? [step.slot] : [])));
  const unproved = plan.decisions.find(({ action, slot }) => action !== "keep" && !proved.has(slot));
  if (unproved) throw invalid(unproved.slot, makeReason("decision-lacks-step", { kind: "prove" }));
  const [restartSteps, nodes] = [listRestartSteps(plan), nodesOfSteps(plan)];
  for (const { action, consumer, node } of plan.restarts ?? []) {
    const isOwn = (step: RestartStep): boolean =>
      step.consumer === consumer && (node === undefined || nodes.get(step.id) === node);
    if (action !== "keep" && !restartSteps.some(isOwn))
      throw invalid(
        node === undefined ? consumer : `${node}/${consumer}`,
        makeReason("decision-lacks-step", { kind: "bounce" }),
      );
  }
}

function checkKinds(plan: Plan): void {
  const unknown = allSteps(plan).find(({ kind }) => !isKnownKind(kind));
  if (unknown !== undefined) throw invalid(unknown.id, makeReason("step-unsupported"));
}

function checkIds(plan: Plan): void {
  const ids = allSteps(plan).map(({ id }) => id);
  const lastIndex = new Map(ids.map((id, index) => [id, index]));
  const twice = ids.find((id, index) => lastIndex.get(id) !== index);
  if (twice !== undefined) throw invalid(twice, makeReason("step-id-repeated"));
}

function checkGuarded(plan: Plan): void {
  const guarded = new Set(plan.guards.map(({ address }) => address));
  const used = [
    ...allSteps(plan).flatMap(listSources),
    ...installSteps(plan).flatMap((step) => [
      step.authorityCertificate,
      ...objectsOfTemplate(step.template),
      ...listInstallSources(step),
    ]),
    ...removeSteps(plan).map(({ object }) => object),
    ...allSteps(plan).flatMap(liveSources),
  ];
  const missing = used.find((address) => !guarded.has(address));
  if (missing !== undefined) throw invalid(missing, makeReason("guard-missing"));
}

/** Checks that every swap has a stage and a backup step, and that some step provides each slot of the staged content. */
function checkWritten(plan: Plan): void {
  const steps = allSteps(plan);
  // Every step with a slot provides that slot's certificate and key, except the step kinds that run after the swap.
  const issued = new Set(
    steps.flatMap((step) =>
      "slot" in step && step.kind !== "prove" && step.kind !== "forget" ? [step.slot] : [],
    ),
  );
  for (const { object, content } of stageSteps(plan)) {
    checkPath(object);
    const lacking = slotsOfContent(content).find((slot) => !issued.has(slot));
    if (lacking !== undefined) throw invalid(object, makeReason("issue-step-missing", { name: lacking }));
  }
  for (const { file } of forgetSteps(plan)) checkPending(plan, file);
  for (const step of archiveSteps(plan)) {
    checkArchive(step);
    if (plan.nodes !== undefined) checkLeaving(plan, step);
  }
  for (const { object } of swapSteps(plan)) {
    for (const kind of ["stage", "back-up"] as const) {
      const exists = steps.some((step) => step.kind === kind && step.object === object);
      if (!exists) throw invalid(object, makeReason("swap-lacks-step", { kind }));
    }
  }
}

/** Checks that every file that a `remove` step deletes has a backup step. */
function checkRemoved(plan: Plan): void {
  for (const { object } of removeSteps(plan)) {
    checkPath(object);
    if (!allSteps(plan).some((step) => step.kind === "back-up" && step.object === object))
      throw invalid(object, makeReason("removal-lacks-step", { kind: "back-up" }));
  }
}

/** Checks that a file to be removed is a pending key that the same plan installs. */
function checkPending(plan: Plan, file: string): void {
  checkPath(file);
  const { store, path } = parseAddress(file);
  const isInstalled = installSteps(plan).some(({ key }) => key.mode === "pending" && key.file === file);
  if (store !== "pending" || !isInstalled || !/^\/pending\/[^/]+\/[^/]+\.key$/.test(path))
    throw invalid(file, makeReason("csr-key-not-in-plan"));
}

/** Checks that the archive has an absolute directory, a plain file name and at least one recipient. */
function checkArchive({ id, directory, name, recipients }: ArchiveStep): void {
  const isPlain = directory.startsWith("/") && (name === null || /^(?!\.{1,2}$)[^/]+$/.test(name));
  if (!isPlain) throw invalid(id, makeReason("path-not-normalized"));
  if (recipients.length === 0) throw invalid(id, makeReason("field-missing", { field: "recipients" }));
}

/** Checks that a multi-node archive lists every node whose keys it contains. Only those were approved to leave their node. */
function checkLeaving(plan: Plan, { id, cluster }: ArchiveStep): void {
  if (cluster === undefined) throw invalid(id, makeReason("field-missing", { field: "cluster" }));
  const present = new Set(
    plan.guards.flatMap(({ address, presence }) => (presence === "present" ? [address] : [])),
  );
  for (const { object, content } of stageSteps(plan)) {
    const { node } = parseAddress(object);
    if (present.has(object) && replacesKey(content) && !cluster.keysOf.includes(node))
      throw invalid(id, makeReason("field-missing", { field: node }));
  }
}

/** Checks that the path is absolute and normalized, because it becomes a path inside the run's directory. */
function checkPath(object: string): void {
  const { path } = parseAddress(object);
  const segments = path.split("/").slice(1);
  if (path.startsWith("/") && !segments.some((segment) => ["", ".", ".."].includes(segment))) return;
  throw invalid(object, makeReason("path-not-normalized"));
}

function invalid(path: string, reason: Reason): AppError<"plan-invalid"> {
  return new AppError("plan-invalid", { path, reason });
}
