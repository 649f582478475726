// Renders the table of replaced certificates, with one row each, in the order in which the engine replaces the files.
import { slotsOfContent } from "../../../core/codec/content.ts";
import { localPart } from "../../../core/model/address.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { CertificateStep } from "../../../core/model/plan/certificate-step.ts";
import type { Decision, RenewReason } from "../../../core/model/plan/decision.ts";
import type { Plan, StageStep, Step } from "../../../core/model/plan/plan.ts";
import { allSteps, isAuthorityStep } from "../../../core/plan/common/steps.ts";
import { withoutStore } from "../../file-address.ts";
import { messageForCode } from "../../message-for-code.ts";
import type { Messages } from "../../messages.ts";
import { groupAcrossNodes, type NodeValue, withoutNode } from "../group-across-nodes.ts";
import { dropColumnsToFit, formatTable } from "../table.ts";

export interface PlanTable {
  /** Header and rows, each ended by a newline. Empty if nothing is written. */
  readonly table: string;
  /** True if at least one row applies to all nodes of a cluster, and therefore shows no node name. */
  readonly hasRowOfAllNodes: boolean;
}

/** Lays out the table of a plan's certificates for a terminal of `width` columns. `plan` must already be escaped for display. */
export function planTable(plan: Plan, text: Messages["plan"], width?: number): PlanTable {
  const rows = rowsOf(plan);
  if (rows.length === 0) return { table: "", hasRowOfAllNodes: false };
  const base = commonDirectory(rows.flatMap(({ paths }) => paths));
  const { name, expires, key, reason, files } = text.columns;
  const header = [name, expires, key, reason, base === "/" ? files : text.filesBelow(files, base)];
  const merged = alikeRows(
    plan,
    rows.map((row) => ({
      node: row.node,
      value: [
        rowName(row, plan),
        row.issue?.old ? text.day(row.issue.old.notAfter) : "-",
        keyOf(row, plan, text),
        reasonOf(row, plan, text),
        compact(row.paths, base),
      ],
    })),
    text.comma,
  );
  const [whole, form] = [[header, ...merged.map(({ cells }) => cells)], { minWidth: 0, padding: 2 }];
  // A narrow terminal drops the key column first, then the expiry column.
  const table = formatTable(
    width === undefined ? whole : dropColumnsToFit(whole, [2, 1], { width, ...form }),
    form,
  );
  return { table, hasRowOfAllNodes: merged.some(({ isOfAllNodes }) => isOfAllNodes) };
}

/** One row of a plan's table: a certificate that the plan replaces on one node. `name` and `reason` have no node prefix. */
export interface ReplacedCertificate {
  readonly name: string;
  /** The expiry date of the current certificate. Null for a copy or a missing certificate. */
  readonly notAfter: number | null;
  readonly reason: string;
}

/**
 * Lists the certificates that a plan replaces, in the order in which their files are replaced. The strings in `plan` must already
 * be escaped for display.
 */
export function listReplacedCertificates(
  plan: Plan,
  text: Messages["plan"],
): readonly NodeValue<ReplacedCertificate>[] {
  return rowsOf(plan).map((row) => ({
    node: row.node,
    value: {
      name: withoutNode(rowName(row, plan), row.node),
      notAfter: row.issue?.old?.notAfter ?? null,
      reason: withoutNode(reasonOf(row, plan, text), row.node),
    },
  }));
}

function rowName(row: Row, plan: Plan): string {
  return row.decisions.map(({ slot }) => shortSlot(slot, plan)).join(" ") || authorityOf(row, plan);
}

/** Merges rows that are equal on several nodes. A name without a node means all nodes, as it does for `renew`. */
function alikeRows(
  plan: Plan,
  rows: readonly NodeValue<readonly string[]>[],
  comma: string,
): readonly { readonly cells: readonly string[]; readonly isOfAllNodes: boolean }[] {
  const all = listPlanNodeNames(plan);
  if (all.length < 2) return rows.map(({ value }) => ({ cells: value, isOfAllNodes: false }));
  const bare = ({ node, value }: NodeValue<readonly string[]>): readonly string[] =>
    value.map((cell) => withoutNode(cell, node));
  return groupAcrossNodes(rows, (row) => JSON.stringify(bare(row))).map(({ nodes, value }) => {
    if (nodes.length < 2) return { cells: value, isOfAllNodes: false };
    const [name = "", ...others] = bare({ node: nodes[0] ?? "", value });
    const isOfAllNodes = nodes.length === all.length;
    return { cells: [isOfAllNodes ? name : `${name} (${nodes.join(comma)})`, ...others], isOfAllNodes };
  });
}

/** Returns the names of the nodes that occur in a plan. */
export function listPlanNodeNames(plan: Plan): readonly string[] {
  const ofSteps = plan.phases.flatMap((phase) => phase.nodes.map(({ node }) => node));
  const ofSlots = plan.decisions.map(({ slot }) => slot.slice(0, slot.indexOf("/")));
  return [...new Set([...ofSteps, ...ofSlots])].filter((node) => node !== "");
}

/** Returns the ID of a certificate location, such as `m1/apiserver`, without the node prefix if the plan has only one node. */
export function shortSlot(slot: string, plan: Plan): string {
  const [node, ...others] = listPlanNodeNames(plan);
  return others.length === 0 && node !== undefined && slot.startsWith(`${node}/`)
    ? slot.slice(node.length + 1)
    : slot;
}

/** Formats an address for display, without its node if the plan has only one node. */
export function shortAddress(address: string, plan: Plan): string {
  return listPlanNodeNames(plan).length === 1 ? localPart(address) : withoutStore(address);
}

interface Row {
  readonly node: string;
  readonly decisions: readonly Decision[];
  readonly issue: CertificateStep | undefined;
  /** The files, in the order in which they are replaced. */
  readonly paths: readonly string[];
}

function isCertificateStep(step: Step): step is CertificateStep {
  return step.kind === "issue" || step.kind === "install";
}

/** Returns one row per certificate with all its files, ordered by the certificate's first swap. */
function rowsOf(plan: Plan): readonly Row[] {
  const steps = allSteps(plan);
  const rows = new Map<string, Omit<Row, "paths"> & { readonly paths: string[] }>();
  for (const swap of steps.filter((step) => step.kind === "swap")) {
    const stage = steps.find(
      (step): step is StageStep => step.kind === "stage" && step.object === swap.object,
    );
    const decisions = decisionsOf(plan, swap.object, stage);
    const [first] = decisions;
    const stagedSlot = stage === undefined ? undefined : slotsOfContent(stage.content)[0];
    const id = first?.slot ?? stagedSlot ?? swap.object;
    const row = rows.get(id) ?? {
      node: parseAddress(swap.object).node,
      decisions: [...decisions],
      issue: steps.find((step): step is CertificateStep => isCertificateStep(step) && step.slot === id),
      paths: [],
    };
    row.paths.push(parseAddress(swap.object).path);
    rows.set(id, row);
  }
  return [...rows.values()];
}

/** Returns the decisions that cause `object` to be written. The decision for a copy is identified by the file's path. */
function decisionsOf(plan: Plan, object: string, stage: StageStep | undefined): readonly Decision[] {
  if (stage === undefined) return [];
  const { content } = stage;
  const { node, path } = parseAddress(object);
  if (content.form !== "kubeconfig") {
    const [own] = slotsOfContent(content);
    const copy = own?.startsWith(`${node}/`) === false ? findCopyOnNode(plan, own, node) : undefined;
    return copy ? [copy] : plan.decisions.filter(({ slot }) => slot === own);
  }
  const follows = plan.decisions.filter(
    ({ slot, action }) => action === "follow" && slot.replace(/#.*$/, "") === `${node}${path}`,
  );
  const own = plan.decisions.filter(
    ({ slot, action }) =>
      action === "renew" && isInside(plan, slot, object) && content.users.some((user) => user.slot === slot),
  );
  return [...own, ...follows];
}

/** Returns the decision to update the node's copy of another node's certificate. */
function findCopyOnNode(plan: Plan, original: string, node: string): Decision | undefined {
  return plan.decisions.find(
    ({ slot, action, reasons }) =>
      action === "follow" &&
      slot.startsWith(`${node}/`) &&
      reasons.some((reason) => reason.code === "follows" && reason.original === original),
  );
}

function isInside(plan: Plan, slot: string, object: string): boolean {
  return allSteps(plan).some(
    (step) => isCertificateStep(step) && step.slot === slot && targetObject(step) === object,
  );
}

function targetObject(step: CertificateStep): string | null {
  const recreatedObject = step.kind === "issue" ? step.recreates?.object : undefined;
  return recreatedObject ?? (step.template.form === "kubeconfig" ? step.template.file : null);
}

/** Returns the cell for the key column. For a copy, it names the source certificate, whose key the copy receives. */
function keyOf({ issue, decisions }: Row, plan: Plan, text: Messages["plan"]): string {
  if (issue === undefined) {
    const originals = decisions.flatMap(({ action, reasons }) =>
      action === "keep" ? [] : reasons.flatMap((one) => (one.code === "follows" ? [one.original] : [])),
    );
    return [...new Set(originals)].map((slot) => shortSlot(slot, plan)).join(text.comma) || "-";
  }
  return issue.key.mode === "keep" ? text.keptKey : issue.key.algorithm;
}

/** Returns the name for a row without a decision: a CA that a step issues, or one that is restored from another file. */
function authorityOf({ issue, node, paths }: Row, plan: Plan): string {
  if (issue) return shortSlot(issue.slot, plan);
  return shortSlot(`${node}/${paths.map((path) => path.slice(path.lastIndexOf("/") + 1)).join(" ")}`, plan);
}

function reasonOf(row: Row, plan: Plan, text: Messages["plan"]): string {
  if (row.decisions.length === 0 && isTrustAlone(row, plan)) return text.trustCorrected;
  if (row.decisions.length === 0 && row.issue && isAuthorityStep(row.issue)) return text.sameKey;
  if (row.decisions.length === 0) return row.issue ? text.madeAnew : restored(row, plan, text);
  const reasons = row.decisions.flatMap(({ action, reasons: all }) => (action === "keep" ? [] : all));
  const words = reasons.map((reason) => shortReason(reason, text));
  return [...new Set(words)].join(text.joiner) || "-";
}

/** Checks whether the row is a kubeconfig in which only the trusted CA changes. */
function isTrustAlone({ paths }: Row, plan: Plan): boolean {
  return allSteps(plan).some(
    (step) =>
      step.kind === "stage" &&
      step.content.form === "kubeconfig" &&
      step.content.clusters !== undefined &&
      paths.includes(parseAddress(step.object).path),
  );
}

/** Returns the reason for a restored file. Its source is given in a notice, because a path would widen the column. */
function restored({ paths }: Row, plan: Plan, text: Messages["plan"]): string {
  const isCopy = allSteps(plan).some(
    (step) =>
      step.kind === "stage" && step.content.form === "copy" && paths.includes(parseAddress(step.object).path),
  );
  return isCopy ? text.restored : "-";
}

/** Returns a reason without dates, which have their own column. */
function shortReason(reason: RenewReason, text: Messages["plan"]): string {
  const { code } = reason;
  if (code === "missing") return text.short.missing;
  if (code === "truncated" && reason.from === null) return text.short.truncated;
  return code === "expired" || code === "expiring" || code === "follows" || code === "signed"
    ? text.short[code]
    : messageForCode(reason, text.renewReasons);
}

/** Returns the deepest directory that contains all paths. If that is `/`, it tries one that contains most of them. */
function commonDirectory(paths: readonly string[]): string {
  const candidates = ancestorDirectories(paths[0] ?? "/");
  const containsMostPaths = (directory: string): boolean =>
    paths.filter((path) => path.startsWith(directory)).length * 2 > paths.length;
  const best = candidates.findLast((directory) => paths.every((path) => path.startsWith(directory)));
  if (best !== undefined && best !== "/") return best;
  // Copies outside it, such as `/root/.kube/config`, are shown with their full path.
  return (
    candidates.find((directory) => directory.split("/").length > 3 && containsMostPaths(directory)) ?? "/"
  );
}

/** Returns the ancestors of a path: `/`, `/etc/`, `/etc/kubernetes/`. */
function ancestorDirectories(path: string): readonly string[] {
  const names = path.split("/").slice(1, -1);
  return ["/", ...names.map((_, index) => `/${names.slice(0, index + 1).join("/")}/`)];
}

/** Shortens paths relative to `base`, using brace expansion for a pair: `pki/apiserver.{key,crt}`. */
function compact(paths: readonly string[], base: string): string {
  const short = paths.map((path) => (path.startsWith(base) && base !== "/" ? path.slice(base.length) : path));
  const stems = new Set(short.map((path) => path.replace(/\.[^./]*$/, "")));
  const [stem] = stems;
  if (stems.size !== 1 || stem === undefined || short.length < 2) return short.join(" ");
  return `${stem}.{${short.map((path) => path.slice(stem.length + 1)).join(",")}}`;
}
