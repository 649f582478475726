// Discovers all control-plane processes on a node: static pods, systemd units, containers, snaps and plain processes.
import type { ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { ProcessDefinition } from "../context.ts";
import { selectClusterProcesses } from "../files/cluster-clients.ts";
import { withConfiguredLeaves } from "../files/configured-leaves.ts";
import type { KubeletSettings } from "../files/kubelet-files.ts";
import {
  type FoundCommand,
  type UnresolvedCommand,
  readSnapCommands,
  readContainerCommands,
  listPodCommands,
  readProcessCommands,
  readUnitCommands,
} from "./commands.ts";
import { commandsOfCron } from "./cron-jobs.ts";
import { commandsOfOthers } from "./other-processes.ts";
import { resolveProcessFiles } from "./processes.ts";

export interface ProcessSources {
  /** All static pods, including those that the profile does not list. */
  readonly pods: readonly ProcessDefinition[];
  /** The kubelet's settings; null if no kubelet is expected. */
  readonly kubelet: KubeletSettings | null;
  /** Directories that contain one argument file per process. */
  readonly argumentDirectories: readonly string[];
}

/** The directories in which Kubernetes snaps keep their argument files. */
export const snapArguments: readonly string[] = [
  "/var/snap/k8s/common/args",
  "/var/snap/microk8s/current/args",
];

/**
 * Returns the node's processes with the files that they reference. If a component has a static pod, a systemd unit or container
 * for the same component is ignored as a leftover. Other programs are included if they use a certificate or kubeconfig of the
 * cluster. The command line of a systemd service is read from its unit files or, if they cannot be resolved, from the running
 * process.
 */
export async function discoverAllProcesses(
  view: NodeView,
  sources: ProcessSources,
): Promise<readonly ConfiguredProcess[]> {
  const pods = sources.pods
    .filter(({ unit }) => unit === undefined)
    .flatMap(({ pod, manifest, unlistedName }) => listPodCommands(pod, manifest, unlistedName));
  const [units, containers, running, ...args] = await Promise.all([
    readUnitCommands(view),
    readContainerCommands(view),
    readProcessCommands(view),
    ...sources.argumentDirectories.map((directory) => readSnapCommands(view, directory)),
  ]);
  const inPods = new Set(pods.map(({ component }) => component).filter((component) => component !== null));
  const unitNames = new Set(units.found.map(({ name }) => name));
  const plain = running.filter(({ unit }) => unit === null || !unitNames.has(unit));
  const elsewhere = [...units.found, ...containers, ...args.flat(), ...plain].filter(
    ({ component }) => component === null || !inPods.has(component),
  );
  const hasKubelet = elsewhere.some(({ component }) => component === "kubelet");
  const kubelet = sources.kubelet === null || hasKubelet ? [] : [kubeletCommand(sources.kubelet)];
  const commands = [...pods, ...elsewhere, ...kubelet];
  const processes = await selectClusterProcesses(view, await resolveProcessFiles(view, commands));
  const [jobs, others] = await Promise.all([commandsOfCron(view), commandsOfOthers(view)]);
  return [
    ...(await withConfiguredLeaves(view, processes, [...commands, ...jobs, ...others])),
    ...units.unclear
      .filter(({ component, name }) => !inPods.has(component) && !plain.some(({ unit }) => unit === name))
      .map((one) => unclearProcess(view.node, one)),
  ];
}

/** Checks whether a Kubernetes component other than etcd runs outside static pods. */
export async function runsControlPlane(view: NodeView): Promise<boolean> {
  const [{ found }, containers, running] = await Promise.all([
    readUnitCommands(view),
    readContainerCommands(view),
    readProcessCommands(view),
  ]);
  return [...found, ...containers, ...running].some(
    ({ component }) => component !== null && component !== "etcd",
  );
}

/** Checks whether a systemd unit runs the API server, controller manager or scheduler. */
export async function runsApiServer(view: NodeView): Promise<boolean> {
  const masters = new Set<unknown>(["kube-apiserver", "kube-controller-manager", "kube-scheduler"]);
  return (await readUnitCommands(view)).found.some(({ component }) => masters.has(component));
}

function kubeletCommand({ flags, flagsSource, hasConfig, source }: KubeletSettings): FoundCommand {
  // Add --config only if the file exists. kubeadm's drop-in passes the default path.
  const usual = hasConfig ? [["config", source] as const] : [];
  const args = [...new Map([...usual, ...flags])].map(([name, value]) => `--${name}=${value}`);
  return {
    name: "kubelet",
    component: "kubelet",
    runBy: "unit",
    source: flagsSource,
    words: args,
    environment: new Map(),
    sources: new Map(),
    onNode: (path) => path,
  };
}

function unclearProcess(
  node: string,
  { name, component, path, reason }: UnresolvedCommand,
): ConfiguredProcess {
  const unread = [{ path, source: path, field: "ExecStart", reason }];
  return { node, name, component, runBy: "unit", source: path, files: [], unread };
}
