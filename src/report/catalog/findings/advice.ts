// Chooses the actions for a finding, or for several findings of one code.
import type { AnyFinding, FindingCode } from "../../../core/model/checks/finding.ts";
import type { FileRepair, Renewal } from "../../../core/model/checks/next-step.ts";
import { mergedRefusals } from "../../../core/model/plan/refusal.ts";
import { belowRoot } from "../../below-root.ts";
import { repairCommand } from "../../commands/repair.ts";
import { shellQuote } from "../../shell.ts";
import type { Tool } from "../../tool-command.ts";
import { type Action, distinctActions, locate, note, run, type RunOn, runOnNode } from "../action.ts";
import { apiCopiesAdvice } from "../api-copies/advice.ts";
import { backendsAdvice } from "../backends/advice.ts";
import { renewControlPlane } from "../common/advice.ts";
import { expiryAdvice } from "../expiry/advice.ts";
import { filesAdvice } from "../files/advice.ts";
import { foundFilesAdvice } from "../found-files/advice.ts";
import { adviseHosted } from "../hosted/advice.ts";
import { identityAdvice } from "../identity/advice.ts";
import { kubeconfigsAdvice } from "../kubeconfigs/advice.ts";
import { nodesAdvice } from "../nodes/advice.ts";
import { adviseObstacle } from "../obstacles/advice.ts";
import { openRunsAdvice } from "../open-runs/advice.ts";
import { platformAdvice } from "../platform/advice.ts";
import { processesAdvice } from "../processes/advice.ts";
import { adviseRefusal } from "../refusals/advice.ts";
import { storedCertificatesAdvice } from "../stored-certificates/advice.ts";
import type { FindingAdvisers, GroupAdvisers, Subject } from "../subject.ts";
import { mergeTables } from "../topic.ts";
import { unmanagedAdvice } from "../unmanaged/advice.ts";

/** The context for generating advice: which nodes were checked, and the options with which Perennial was called. */
export interface Scope {
  readonly nodes: readonly string[];
  readonly root: string;
  /** True if the processes are workloads of another cluster, so that no command can run on a node. */
  readonly runsWorkloads: boolean;
  readonly tool: Tool;
  /** Set if the next step renews all control-plane nodes together, instead of the one that was checked. */
  readonly clusterRenewal?: Renewal;
  /** Set if every renewal is refused until an external CA has signed the kubelets' certificates. */
  readonly blocksRenewal?: true;
  /** Set if every renewal is refused until an unfinished run has ended. */
  readonly hasOpenRun?: true;
  /** Set on a worker whose certificates are not valid yet. It has no CA key with which to renew them. */
  readonly isWorkerClockInDoubt?: true;
  /** The file repairs of the next step. */
  readonly repairs?: readonly FileRepair[];
}

const topics = [
  apiCopiesAdvice,
  backendsAdvice,
  expiryAdvice,
  filesAdvice,
  identityAdvice,
  kubeconfigsAdvice,
  nodesAdvice,
  openRunsAdvice,
  platformAdvice,
  processesAdvice,
  storedCertificatesAdvice,
  unmanagedAdvice,
  foundFilesAdvice,
] as const;

const advisers: FindingAdvisers = mergeTables(topics, "findings");
const groupAdvisers: GroupAdvisers = mergeTables(topics, "groups");

export function adviseFinding(finding: AnyFinding, scope: Scope): readonly Action[] {
  const subject = toSubject(finding, scope);
  return withKnownCopy(finish(adviseByCode(finding.code, subject), [finding], scope), finding, scope);
}

/** The ways to replace a file of which there is no copy. After the copy, some would remove the restored file. */
const withoutCopy: ReadonlySet<Action["code"]> = new Set([
  "move-damaged-aside",
  "then-recreate",
  "recreate-damaged",
  "restore-worker-pair",
  "investigate-worker",
]);

/** Replaces the search for a backup with the next step's command, if that restores the file from a copy that was found. */
function withKnownCopy(
  actions: readonly Action[],
  { node, address }: AnyFinding,
  { repairs = [], root }: Scope,
): readonly Action[] {
  const repair = repairs.find(
    (one) => "from" in one && one.file.node === node && one.file.path === address.path,
  );
  if (repair === undefined) return actions;
  return actions
    .filter(({ code }) => !withoutCopy.has(code))
    .map((action) =>
      action.code === "find-backup" ? run("restore-from-copy", repairCommand(repair, root)) : action,
    );
}

/** Returns combined advice for two or more findings with the same code, or null if each finding must be reported separately. */
export function adviseGroup(
  findings: readonly [AnyFinding, ...AnyFinding[]],
  scope: Scope,
): readonly Action[] | null {
  const subjects = findings.map((finding) => toSubject(finding, scope));
  const actions = adviseGroupByCode(findings[0].code, subjects, scope.tool);
  return actions === null ? null : finish(actions, findings, scope);
}

/**
 * Checks whether `renew` can be suggested for a finding. Returns false if Perennial never writes the certificate or would refuse
 * to renew it. The exception is a finding with an `obstacle` parameter, for which it returns true, because the finding's own
 * advice already explains how to remove the obstacle.
 */
export function isRenewable({ unwritten, refusals, params }: AnyFinding): boolean {
  return (unwritten === undefined && refusals === undefined) || "obstacle" in params;
}

function adviseByCode<C extends FindingCode>(code: C, subject: Subject<C>): readonly Action[] {
  return advisers[code](subject);
}

function adviseGroupByCode<C extends FindingCode>(
  code: C,
  subjects: readonly Subject<C>[],
  tool: Tool,
): readonly Action[] | null {
  return groupAdvisers[code]?.(subjects, tool) ?? null;
}

function finish(
  usual: readonly Action[],
  findings: readonly [AnyFinding, ...AnyFinding[]],
  scope: Scope,
): readonly Action[] {
  const [first] = findings;
  const actions = scope.runsWorkloads
    ? adviseHosted(first.code, toSubject(first, scope), usual)
    : (adviseDamagedReadOnly(findings, scope.tool) ?? usual);
  return distinctActions(
    locate(
      widenToCluster(withoutRefusedRenewals(actions, findings, scope), scope),
      placeOfFindings(findings, scope),
    ),
  );
}

const damageCodes: ReadonlySet<FindingCode> = new Set([
  "file-truncated",
  "certificate-broken",
  "key-broken",
] as const);

/**
 * Returns the advice for damaged files that Perennial never writes, and therefore has no backup of. Returns null for other
 * findings.
 */
function adviseDamagedReadOnly(findings: readonly AnyFinding[], tool: Tool): readonly Action[] | null {
  const obstacles = findings.flatMap(({ code, unwritten }) =>
    damageCodes.has(code) && unwritten?.code === "owned" ? unwritten : [],
  );
  if (obstacles.length < findings.length) return null;
  return [note("restore-or-reissue"), ...obstacles.flatMap((obstacle) => adviseObstacle(obstacle, tool))];
}

/** Replaces each suggested renewal that would be refused with the advice for that refusal. */
function withoutRefusedRenewals(
  actions: readonly Action[],
  findings: readonly AnyFinding[],
  { tool, blocksRenewal, hasOpenRun, isWorkerClockInDoubt }: Scope,
): readonly Action[] {
  if (isWorkerClockInDoubt && findings[0]?.code === "authority-not-yet-valid")
    return actions.filter(({ code }) => code !== "renew-ca-if-clock-right");
  if (hasOpenRun && findings.every(({ code }) => code !== "run-unfinished"))
    return actions.map((action) =>
      action.command?.includes(`${tool.program} renew`) === true ? note("finish-run-first") : action,
    );
  const others = actions.filter(({ code }) => code !== "renew");
  if (blocksRenewal && others.some(({ code }) => code === "write-requests")) return others;
  const refused = findings.flatMap(({ refusals = [] }) => refusals);
  // A worker's damaged pair needs the refusal's advice even if no renewal is suggested, as with an external CA.
  const isUnproven =
    findings.every(({ code }) => damageCodes.has(code)) &&
    refused.some(({ code }) => code === "identity-unproven");
  if (!isUnproven && !actions.some(({ isRenewal }) => isRenewal)) return actions;
  if (findings.some(isRenewable)) return actions;
  const replacements = [
    ...findings.flatMap(({ unwritten }) => (unwritten === undefined ? [] : adviseObstacle(unwritten, tool))),
    ...mergedRefusals(refused).flatMap((refusal) => adviseRefusal(refusal, tool, refused)),
  ];
  return [...actions.filter(({ isRenewal }) => isRenewal !== true), ...replacements];
}

/** Replaces suggestions to renew only this node, if the recommended next step is to renew all nodes. */
function widenToCluster(actions: readonly Action[], { tool, clusterRenewal }: Scope): readonly Action[] {
  if (clusterRenewal === undefined) return actions;
  return actions.map((action) =>
    ["renew", "recreate", "renew-ca"].includes(action.code)
      ? renewControlPlane(tool, clusterRenewal.authorities)
      : action,
  );
}

function placeOfFindings(findings: readonly AnyFinding[], { nodes }: Scope): RunOn {
  if (nodes.length < 2) return runOnNode(null);
  const [node = "", ...others] = new Set(
    findings.map(({ params, node: own }) => ("askedOn" in params ? params.askedOn : own)),
  );
  return others.length === 0 ? runOnNode(node) : { place: "each-node" };
}

/** Parameters that name files on which commands work. */
const fileParameters: ReadonlySet<string> = new Set([
  "caPath",
  "dated",
  "found",
  "original",
  "path",
  "socket",
]);

function toSubject(
  { address, name, node, params, slot, severity }: AnyFinding,
  { nodes, root, tool }: Scope,
): Subject {
  const { path, entry = "" } = address;
  const local = Object.entries(params).map(([key, value]: readonly [string, unknown]) => {
    const isFile = fileParameters.has(key) && typeof value === "string" && value.startsWith("/");
    return [key, isFile ? belowRoot(root, value) : value];
  });
  return {
    // The keys are unchanged, and each string is replaced by a string.
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    params: Object.fromEntries(local) as typeof params,
    name,
    node,
    path: belowRoot(root, path),
    pathOnNode: path,
    address,
    entry,
    severity,
    target: shellQuote(nodes.length > 1 && slot !== null ? slot : name),
    tool,
  };
}
