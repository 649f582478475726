// Renders the plan and the result of an address change or a kubelet migration.
import { distinct } from "../../../core/model/distinct.ts";
import { groupBy } from "../../../core/model/group-by.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import { isAddressNotice } from "../../../core/model/plan/address-notice.ts";
import type { Plan, Step } from "../../../core/model/plan/plan.ts";
import type { Reconfiguration } from "../../../core/model/plan/reconfiguration.ts";
import type { RollbackImpact } from "../../../core/model/run/rollback-impact.ts";
import type { RunId } from "../../../core/model/run/run-state.ts";
import { allSteps, listNodeSteps, listRestartSteps } from "../../../core/plan/common/steps.ts";
import { changeAddressCommand } from "../../commands/change-address.ts";
import { prepareForDisplay } from "../../display-data.ts";
import { safeData, safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messageForCode } from "../../message-for-code.ts";
import { type Messages, messagesFor } from "../../messages.ts";
import { type Tool, toolCommand } from "../../tool-command.ts";
import { filterRestartSteps, restartedProcessNames } from "./plan-summary.ts";
import { type PlanTextOptions, joinBlocks, noticePart, planTextContext, processLines } from "./plan-text.ts";

type AddressReconfiguration = Extract<Reconfiguration, { kind: "address" }>;

/** Renders the plan, with a trailing newline. Nodes with the same changes share an entry. */
export function renderReconfigurationPlan(
  original: Plan,
  change: Reconfiguration,
  options: PlanTextOptions,
): string {
  const context = planTextContext(original, options);
  const { plan, text, messages, paint, wrapped } = context;
  const words = messages.reconfiguration;
  const address = change.kind === "address" ? safeData(change) : null;
  const byNode = [...groupBy(listNodeSteps(plan), ({ node }) => node)]
    .map(([node, own]) => ({
      node,
      lines: describeNode(
        own.map(({ step }) => step),
        messages,
      ),
    }))
    .filter(({ lines }) => lines.length > 0);
  const notices = plan.notices.filter(
    ({ code }) => !["swap-window", "outage-order", "nodes-skipped", "bootstrap-not-needed"].includes(code),
  );
  return joinBlocks([
    [
      paint("bold", words.title[change.kind](plan.cluster)),
      ...(address ? describeAddresses(address, messages) : [words.oneByOne]),
    ],
    wrapped(
      [...groupBy(byNode, ({ lines }) => lines.join()).values()].flatMap((same) => [
        same.map(({ node }) => node).join(text.comma),
        ...(same[0]?.lines ?? []),
      ]),
    ),
    wrapped(explainOtherRestarts(plan, context.lang)),
    wrapped([...describeCluster(plan, messages), ...noticePart({ ...context, plan: { ...plan, notices } })]),
    wrapped(address ? describeLeftovers(address, messages) : []),
    describeSkipped(change, toolCommand(context.targetArgs), messages),
    [text.digest(plan.digest), ...(options.next === undefined ? [] : [words.apply(options.next)])],
  ]);
}

function describeAddresses(
  { moves, endpoint }: AddressReconfiguration,
  { reconfiguration: words, plan: { colon } }: Messages,
): readonly string[] {
  return [
    ...moves.map(
      ({ node, from, to, hasLeft }) => `  ${node}${colon}${from} -> ${to}${hasLeft ? words.hasLeft : ""}`,
    ),
    ...(endpoint ? [`  ${words.endpoint}${colon}${endpoint.from} -> ${endpoint.to}`] : []),
  ];
}

function listLine(
  label: string,
  values: readonly string[],
  { colon, comma }: Messages["plan"],
): readonly string[] {
  return values.length === 0 ? [] : [`${label}${colon}${distinct(values).join(comma)}`];
}

function describeNode(
  steps: readonly Step[],
  { reconfiguration: { labels }, plan: text }: Messages,
): readonly string[] {
  const certificates = steps
    .filter((step) => step.kind === "issue")
    .map(({ name, addSans, correction }) => {
      const changes = [
        ...addSans.map(({ value }) => `+${value}`),
        ...(correction?.withoutSans ?? []).map(({ value }) => `-${value}`),
      ];
      return changes.length === 0 ? name : `${name} (${changes.join(" ")})`;
    });
  const files = steps.flatMap((step) =>
    step.kind === "stage" && step.edit ? parseAddress(step.object).path : [],
  );
  const names = steps.flatMap(
    (step) => (step.kind === "await-kubelet" && !step.isForRollback && step.serving?.names) || [],
  );
  return [
    ...listLine(labels.certificates, certificates, text),
    ...listLine(labels.files, files, text),
    ...listLine(labels.restarts, restartedProcessNames(filterRestartSteps(steps), text), text),
    ...listLine(labels.names, names, text),
  ].map((line) => `  - ${line}`);
}

/** Gives the reasons for the restarts that no edit causes, such as that of a process with an outdated certificate. */
function explainOtherRestarts(plan: Plan, lang: Language): readonly string[] {
  const restarts = (plan.restarts ?? []).filter(
    (one) => one.action === "bounce" && one.reasons.every(({ code }) => code !== "settings-change"),
  );
  return processLines({ ...plan, restarts }, lang);
}

function describeCluster(plan: Plan, { reconfiguration: words, plan: text }: Messages): readonly string[] {
  const steps = allSteps(plan);
  const updates = steps.filter((step) => step.kind === "update-members");
  const configMaps = steps.filter((step) => step.kind === "edit-config");
  const pausesApi =
    configMaps[0]?.apis.length === 1 &&
    listRestartSteps(plan).some(
      ({ changedManifest, failsAfterRollback }) => changedManifest && !failsAfterRollback,
    );
  return [
    ...(updates.length > 0 ? [words.members] : []),
    ...(updates.some(({ redirects }) => redirects.length > 0) ? [words.redirects] : []),
    ...listLine(
      words.labels.objects,
      configMaps.map(({ object }) => `${object.namespace}/${object.name}`),
      text,
    ),
    ...(steps.some(({ kind }) => kind === "restart-proxy") ? [words.proxy] : []),
    ...(pausesApi ? [words.pause] : []),
  ];
}

function describeLeftovers(
  { moves, leftovers }: AddressReconfiguration,
  { reconfiguration: words, plan: text }: Messages,
): readonly string[] {
  const items = [
    ...[...groupBy(leftovers, ({ path }) => path)].map(
      ([path, own]) => path + text.onNodes(own.map(({ node }) => node).join(text.comma)),
    ),
    ...(moves.length > 0
      ? [words.outside.nodes, words.outside[moves.every(({ hasLeft }) => hasLeft) ? "plugin" : "pluginLater"]]
      : []),
    words.outside.clients,
  ];
  return [words.notChanged, ...items.map((item) => `  - ${item}`)];
}

/** Returns the command that completes whatever a run has left. */
export function repeatCommand(change: Reconfiguration, tool: Tool): string {
  return change.kind === "address"
    ? changeAddressCommand(safeData(change), tool)
    : tool("csr migrate-kubelets");
}

function describeSkipped(
  change: Reconfiguration,
  tool: Tool,
  { reconfiguration: words, plan: { comma } }: Messages,
): readonly string[] {
  return change.skippedNodes.length === 0
    ? []
    : [words.skipped(safeText(change.skippedNodes.join(comma)), repeatCommand(change, tool))];
}

export function describeReconfigurationResult(
  { change, notices }: Pick<Plan, "notices"> & { readonly change: Reconfiguration },
  run: RunId,
  tool: Tool,
  lang: Language,
): readonly string[] {
  const messages = messagesFor(lang);
  const {
    reconfiguration: words,
    plan: { comma },
  } = messages;
  const address = change.kind === "address" ? safeData(change) : null;
  const [kept, waiting] = [address?.keptNames.join(comma), address?.waitingKubelets?.join(comma)];
  const next = [
    ...(kept ? [words.keptNames(kept, repeatCommand(change, tool))] : []),
    ...(waiting ? [words.approveWaiting(waiting, tool("csr approve"))] : []),
  ];
  return [
    words.undo(tool(`rollback ${run}`)),
    words.done[change.kind](run),
    ...(address ? describeLeftovers(address, messages) : [words.approveRenewals(tool("csr approve"))]),
    ...notices
      .filter(isAddressNotice)
      .map((notice) => `  - ${messageForCode(prepareForDisplay(notice, lang), messages.plan.notices)}`),
    ...describeSkipped(change, tool, messages),
    ...next,
    ...(next.length === 0 || (address?.isRepeated === true && !waiting)
      ? [words.verify(tool("verify"))]
      : []),
  ];
}

export function previewReconfigurationRollback(
  change: Reconfiguration,
  { run, ended }: RollbackImpact,
  lang: Language,
): readonly string[] {
  const {
    reconfiguration: words,
    plan: { comma },
  } = messagesFor(lang);
  const old =
    change.kind === "address" ? [...change.moves, change.endpoint ?? []].flat().map(({ from }) => from) : [];
  return [
    words.restores(run),
    ...(old.length > 0 ? [words.needsOld(old.join(comma))] : []),
    ...(ended.length > 0 ? [words.restoresExpired(distinct(ended.map(({ name }) => name)).join(comma))] : []),
  ].map(safeText);
}
