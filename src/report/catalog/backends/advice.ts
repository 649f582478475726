// Advice for findings about webhooks, aggregated APIs and the kubelets' CSRs.
import type {
  AcceptedRepair,
  AffectedBackend,
  RejectedBackend,
  RepairableBackend,
} from "../../../core/model/checks/backend-findings.ts";
import type { FindingParams } from "../../../core/model/checks/finding.ts";
import { formatResource } from "../../../core/model/cluster/api-object.ts";
import { formatRepairTarget } from "../../../core/model/cluster/in-cluster.ts";
import { suspensionAnnotation } from "../../../core/model/plan/repair.ts";
import { failurePolicyPatch, patchCommand } from "../../commands/failure-policy.ts";
import { kubectlCommand } from "../../commands/kubectl-in-cluster.ts";
import { repairTargetsCommand } from "../../commands/repair-targets.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { remoteTool, type Tool } from "../../tool-command.ts";
import { type Action, note, onControlPlane, run, when } from "../action.ts";
import { ownerActions, ownerOutageActions } from "../owners/advice.ts";
import { adviseRepairRefusal } from "../repair-errors/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function repair({ target, suspended }: AcceptedRepair, tool: Tool): Action {
  const command = repairTargetsCommand([target], tool);
  if (suspended.length === 0) return run("backend-repair", command);
  const webhooks = suspended.flatMap(({ webhook }) => webhook ?? []);
  return run("backend-repair-suspending", `${command} ${flags.suspendWebhooks}`, { webhooks });
}

function adviseRepair(
  params: RepairableBackend & { readonly isLatent?: boolean },
  isCa: boolean,
  tool: Tool,
): readonly Action[] {
  const {
    backend: address,
    owner,
    secret,
    workloads,
    callers,
    cause,
    remedy,
    target,
    isLatent = false,
  } = params;
  const ofOwner =
    owner === null
      ? []
      : ownerActions({ owner, address, secret, workloads, callers, cause, isCa, isLatent }, tool);
  // For an installer, these actions only warn that it may write the old certificate again.
  const warnings = when(owner?.role === "installer" && cause !== "stale-pod", ...ofOwner);
  if (remedy?.code === "renew") return [...warnings, repair(remedy, tool)];
  if (remedy?.code === "blocked")
    return [
      note("backend-blocked", { names: [...new Set(remedy.webhooks.map(({ object }) => object.name))] }),
      ...remedy.first.map((one) => repair(one, tool)),
    ];
  const refusal = remedy?.refusal;
  // An owner's procedure may restart the pods.
  if (refusal?.code === "secret-missing") return adviseRepairRefusal(refusal, tool);
  // The planner is asked about a configuration, which can also call another product's backend.
  if (owner?.role === "controller" && ofOwner.length > 0) return ofOwner;
  if (refusal === undefined)
    return [run("backend-plan", tool(`plan ${shellQuote(formatRepairTarget(target))}`))];
  if (refusal.code === "external-backend") return [note("backend-external"), showCaller(params, tool)];
  return [...warnings, ...adviseRepairRefusal(refusal, tool)];
}

function showCaller({ callers: [caller] }: AffectedBackend, tool: Tool): Action {
  const args = caller === undefined ? [] : [formatResource(caller.object), caller.object.name];
  return run("backend-show-caller", kubectlCommand(tool, null, ["get", ...args, "-o", "yaml"]));
}

function adviseRejected({
  params,
  tool,
}: {
  readonly params: RejectedBackend;
  readonly tool: Tool;
}): readonly Action[] {
  return adviseRepair(params, "isCa" in params.fault && params.fault.isCa, tool);
}

/** Returns a command about the backend's first workload, or else one that shows the caller. */
function inspectBackend(params: AffectedBackend, verb: "logs" | "describe", tool: Tool): Action {
  const [workload] = params.workloads;
  if (workload === undefined) return showCaller(params, tool);
  const args = [
    verb,
    `${workload.kind}/${workload.name}`,
    ...(verb === "logs" ? ["--all-containers", "--tail=50"] : []),
  ];
  return run(
    verb === "logs" ? "backend-read-log" : "backend-describe",
    kubectlCommand(tool, workload.namespace, args),
  );
}

/** Each kubelet renews its Lease every 10 seconds, with the time of its own clock. */
function showClocks(tool: Tool): Action {
  const args = ["get", "leases", "-o", "custom-columns=NODE:.metadata.name,CLOCK:.spec.renewTime"];
  return run("backend-compare-clocks", kubectlCommand(tool, "kube-node-lease", args));
}

function restorePolicy({ object, webhooks }: FindingParams["webhook-suspended"], tool: Tool): Action {
  const patch = [
    ...failurePolicyPatch(webhooks, "Fail"),
    { op: "remove", path: `/metadata/annotations/${suspensionAnnotation.replace("/", "~1")}` },
  ];
  return run("suspended-restore", patchCommand(object, patch, tool));
}

export const backendsAdvice = {
  findings: {
    "backend-certificate-expired": adviseRejected,
    "backend-certificate-not-yet-valid": ({ tool }) => [showClocks(tool)],
    "backend-certificate-invalid": adviseRejected,
    "backend-bundle-mismatch": adviseRejected,
    "backend-certificate-expiring": ({ params, tool }) => adviseRepair(params, params.isCa, tool),
    "backend-pod-stale": ({ params, tool }) => adviseRepair(params, false, tool),
    "backend-call-failed": ({ params, tool }) => [
      ...when(
        // With a cluster file, that certificate has just been checked.
        params.certificate !== "unknown" && params.target.kind === "apiservice" && !tool.isCluster,
        onControlPlane(run("backend-front-proxy", remoteTool("verify"))),
      ),
      ...when(params.certificate === "unknown" && params.workloads.length > 0, note("backend-allow-probes")),
      inspectBackend(params, "logs", tool),
    ],
    "backend-unavailable": ({ params, tool }) => {
      if (params.why === "port-missing") return [note("backend-match-port"), showCaller(params, tool)];
      return params.why === "service-missing"
        ? [
            note(params.target.kind === "crd" ? "backend-reinstall" : "backend-reinstall-or-remove"),
            showCaller(params, tool),
          ]
        : [...ownerOutageActions(params, tool), inspectBackend(params, "describe", tool)];
    },
    "backend-deadlocked": ({ params, tool }) =>
      params.remedy?.code === "refused"
        ? adviseRepairRefusal(params.remedy.refusal, tool)
        : adviseRepair({ ...params, cause: "stale-pod" }, false, tool),
    "backend-secret-missing": ({ tool }) => [run("repair-restore-secret", tool("verify"))],
    "webhook-suspended": ({ params, tool }) => [
      restorePolicy(params, tool),
      run("suspended-resume", tool("resume")),
    ],
    "kubelet-csr-pending": ({ tool }) => [run("csrs-approve", tool("csr approve"))],
    "kubelet-csr-unconfirmed": ({ tool }) => [run("csrs-confirm", tool("csr approve"))],
    "kubelet-csr-rejected": ({ params: { csr, objection }, tool }) =>
      adviseRepairRefusal({ code: "csr-rejected", target: { kind: "csr", name: csr }, objection }, tool),
    "kubelet-client-csr-pending": ({ params, tool }) => [
      run("csr-client-inspect", kubectlCommand(tool, null, ["describe", "csr", params.csr])),
    ],
  },
} satisfies TopicAdvice;
