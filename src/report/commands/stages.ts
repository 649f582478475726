// Builds the commands that update API objects and restart workloads after a script, a runbook or a files-only run.
import { isNamedWorkload } from "../../core/checks/restart/select-restart.ts";
import { formatObjectName, type ObjectName } from "../../core/model/cluster/api-object.ts";
import { formatWorkload, workloadObject } from "../../core/model/cluster/workload.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { isAuthorityStep, issueSteps, swapSteps } from "../../core/plan/common/steps.ts";
import { belowRoot } from "../below-root.ts";
import { flags } from "../flags.ts";
import { shellQuote } from "../shell.ts";
import { type Tool, toolCommand } from "../tool-command.ts";
import { kubectlAs } from "./processes.ts";

/**
 * Returns a builder of Perennial commands for the running cluster. `targetArgs` holds the arguments that selected the nodes. If those
 * arguments have `--root` without `--probe`, they select only a copy of a node's files, so the commands omit them.
 */
export function runningTool(targetArgs: readonly string[]): Tool {
  const tool = toolCommand(targetArgs.filter((word) => word !== flags.noProbe));
  return tool.isCluster || tool.isProbe || tool.root === "/" ? tool : toolCommand([]);
}

/**
 * Returns the `renew` options that select the same Kubernetes API objects and workloads as `plan`.
 * Options that select certificates are not included.
 */
export function stageOptions({ request }: Plan): readonly string[] {
  const { copies, namedCopies = [], restartsWorkloads, namedWorkloads = [] } = request;
  const each = (flag: string, names: readonly ObjectName[]): readonly string[] =>
    names.map((name) => `${flag} ${shellQuote(formatObjectName(name))}`);
  return [
    ...(copies === "all" ? [`${flags.copies} all`] : []),
    ...each(flags.copy, namedCopies),
    ...(restartsWorkloads === true ? [flags.restartWorkloads] : []),
    ...each(flags.restart, namedWorkloads),
  ];
}

/**
 * Returns the `renew` command that updates the plan's Kubernetes API objects and restarts its workloads. The command names each
 * workload that must be restarted because it uses an expiring certificate. It does not use `--within` to select them, because
 * that could renew the nodes' certificates again.
 */
export function stageCommand(plan: Plan, tool: Tool): string {
  const due = (plan.preview ?? [])
    .flatMap(({ workloads }) => workloads)
    .filter(({ hasOldLoopback, verdict }) => hasOldLoopback && verdict === "restart")
    .map(({ workload }) => `${flags.restart} ${shellQuote(formatWorkload(workload))}`);
  return tool(["renew", ...stageOptions(plan), ...due].join(" "));
}

export interface ManualCommands {
  readonly clusterInfo: string | null;
  readonly restarts: readonly string[];
  /** The selected workloads that `restarts` leaves out, because their old pods must be gone before new ones start. */
  readonly stoppedFirst: readonly string[];
  /**
   * The command that lists the workloads that may need a restart. Set if the cluster CA is renewed and pods could not be listed.
   */
  readonly listWorkloads: string | null;
}

/**
 * Returns the kubectl commands that an operator runs on a control-plane node to update the plan's Kubernetes API objects and
 * restart its workloads manually.
 */
export function manualStageCommands(plan: Plan): ManualCommands {
  const { preview = [], request } = plan;
  const authority = plan.notices.find((one) => one.code === "authority-in-api")?.authority;
  const files = findFiles(plan, authority);
  const survey = preview.find(({ stage }) => stage === "copies");
  const isSearched = survey?.isReached === true && survey.unchecked.length === 0;
  const hasClusterInfo = survey?.copies.some(
    ({ object }) => object.namespace === "kube-public" && object.name === "cluster-info",
  );
  const selected = (survey?.workloads ?? [])
    .filter(({ verdict }) => verdict === "restart")
    .map(({ workload }) => workloadObject(workload));
  const stoppedFirst = (survey?.workloads ?? []).flatMap(({ workload, verdict }) =>
    workload.stopsFirst && (verdict === "restart" || isNamedWorkload(workload, request.namedWorkloads ?? []))
      ? workload
      : [],
  );
  const rolledOut = [...selected, ...(request.namedWorkloads ?? [])].filter(
    (name) => !stoppedFirst.some((one) => isNamedWorkload(one, [name])),
  );
  const isCaUnsearched = authority !== undefined && !isSearched;
  const scope =
    request.restartsWorkloads === true
      ? "daemonsets,deployments,statefulsets -A"
      : "daemonsets,deployments -n kube-system";
  return {
    clusterInfo: hasClusterInfo === true || isCaUnsearched ? updateClusterInfo(files) : null,
    restarts: restartCommands(files.path, rolledOut),
    stoppedFirst: stoppedFirst.map(formatWorkload),
    listWorkloads: isCaUnsearched ? `kubectl --kubeconfig ${shellQuote(files.path)} get ${scope}` : null,
  };
}

/** Returns admin.conf and the CA file that the plan writes, or else kubeadm's defaults. */
function findFiles(
  plan: Plan,
  authority: string | undefined,
): { readonly path: string; readonly caPath: string } {
  const step = issueSteps(plan).find((one) => isAuthorityStep(one) && one.name === authority);
  const admin = swapSteps(plan)
    .map(({ object }) => parseAddress(object).path)
    .find((path) => path.endsWith("/admin.conf"));
  const caPath =
    step === undefined ? "/etc/kubernetes/pki/ca.crt" : parseAddress(step.authorityCertificate).path;
  // Without a preview, the root is a copy of the node's files.
  const root = plan.preview === undefined ? "/" : plan.root;
  return { path: belowRoot(root, admin ?? "/etc/kubernetes/admin.conf"), caPath: belowRoot(root, caPath) };
}

/**
 * Returns the command that writes the CA certificate at `caPath` into the cluster-info ConfigMap. `path` is an admin kubeconfig.
 * The controller-manager signs the ConfigMap again automatically.
 */
function updateClusterInfo({ path, caPath }: { readonly path: string; readonly caPath: string }): string {
  const kubectl = kubectlAs({ path });
  const replace = `s|\\(certificate-authority-data: \\)[A-Za-z0-9+/=]*|\\1$(base64 -w0 ${shellQuote(caPath)})|`;
  return `${kubectl} -n kube-public get configmap cluster-info -o yaml | sed "${replace}" | ${kubectl} replace -f -`;
}

/**
 * Returns the kubectl commands that restart `workloads`, grouped by namespace. `path` is the kubeconfig to use.
 * kube-system comes first, because other pods reach the API server through kube-proxy.
 */
function restartCommands(path: string, workloads: readonly ObjectName[]): readonly string[] {
  const namespaces = new Set(["kube-system", ...workloads.map(({ namespace }) => namespace ?? "")]);
  return [...namespaces].flatMap((namespace) => {
    const command = (verb: string, isPod: boolean): readonly string[] => {
      const names = workloads
        .filter((one) => one.namespace === namespace && (one.resource === "pods") === isPod)
        .map(({ resource, name }) => shellQuote(`${resource}/${name}`));
      if (names.length === 0) return [];
      return [`${kubectlAs({ path })} -n ${shellQuote(namespace)} ${verb} ${[...new Set(names)].join(" ")}`];
    };
    return [...command("rollout restart", false), ...command("delete", true)];
  });
}
