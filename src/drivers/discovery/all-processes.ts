// Discovery of every process of a control plane on a node, by whatever means it runs.
import type { NamingProcess } from "../../core/model/processes.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import {
  type FoundCommand,
  type UnclearCommand,
  commandsOfArguments,
  commandsOfContainers,
  commandsOfPod,
  commandsOfProcesses,
  commandsOfUnits,
} from "./commands.ts";
import { selectClusterProcesses } from "./cluster-clients.ts";
import { withConfiguredLeaves } from "./configured-leaves.ts";
import type { Started } from "./context.ts";
import type { KubeletSettings } from "./kubelet-files.ts";
import { namingProcesses } from "./processes.ts";

export interface Sources {
  /** Static pods, the profile's and others. */
  readonly pods: readonly Started[];
  /** null where no kubelet is expected. */
  readonly kubelet: KubeletSettings | null;
  /** Folders with a file of arguments for each process. */
  readonly argumentFolders: readonly string[];
}

/** Where snaps of Kubernetes keep the arguments of their processes. */
export const snapArguments: readonly string[] = [
  "/var/snap/k8s/common/args",
  "/var/snap/microk8s/current/args",
];

/**
 * A unit or container of what a static pod runs is one that was left behind. Other programs count if they use a file of the cluster.
 * What runs in a unit is told by the unit, and by itself where the unit does not say it.
 */
export async function allProcesses(view: NodeView, sources: Sources): Promise<readonly NamingProcess[]> {
  const pods = sources.pods
    .filter(({ unit }) => unit === undefined)
    .flatMap(({ pod, manifest, unlistedName }) => commandsOfPod(pod, manifest, unlistedName));
  const [units, containers, running, ...args] = await Promise.all([
    commandsOfUnits(view),
    commandsOfContainers(view),
    commandsOfProcesses(view),
    ...sources.argumentFolders.map((folder) => commandsOfArguments(view, folder)),
  ]);
  const inPods = new Set(pods.map(({ component }) => component).filter((component) => component !== null));
  const told = new Set(units.found.map(({ name }) => name));
  const plain = running.filter(({ unit }) => unit === null || !told.has(unit));
  const elsewhere = [...units.found, ...containers, ...args.flat(), ...plain].filter(
    ({ component }) => component === null || !inPods.has(component),
  );
  const hasKubelet = elsewhere.some(({ component }) => component === "kubelet");
  const kubelet = sources.kubelet === null || hasKubelet ? [] : [kubeletCommand(sources.kubelet)];
  const commands = [...pods, ...elsewhere, ...kubelet];
  const processes = await selectClusterProcesses(view, await namingProcesses(view, commands));
  return [
    ...(await withConfiguredLeaves(view, processes, commands)),
    ...units.unclear
      .filter(({ component, name }) => !inPods.has(component) && !plain.some(({ unit }) => unit === name))
      .map((one) => unclearProcess(view.node, one)),
  ];
}

/** Whether a control plane, or a part of one, runs here by other means than static pods. */
export async function runsControlPlane(view: NodeView): Promise<boolean> {
  const [{ found }, containers, running] = await Promise.all([
    commandsOfUnits(view),
    commandsOfContainers(view),
    commandsOfProcesses(view),
  ]);
  return [...found, ...containers, ...running].some(
    ({ component }) => component !== null && component !== "etcd",
  );
}

/** Whether systemd runs the API server, or what only stands beside one. */
export async function runsApiServer(view: NodeView): Promise<boolean> {
  const masters = new Set<unknown>(["kube-apiserver", "kube-controller-manager", "kube-scheduler"]);
  return (await commandsOfUnits(view)).found.some(({ component }) => masters.has(component));
}

function kubeletCommand({ flags, flagsSource, hasConfig, source }: KubeletSettings): FoundCommand {
  // What is not there was not given: kubeadm's drop-in names the usual file.
  const usual = hasConfig ? [["config", source] as const] : [];
  const words = [...new Map([...usual, ...flags])].map(([name, value]) => `--${name}=${value}`);
  return {
    name: "kubelet",
    component: "kubelet",
    runBy: "unit",
    source: flagsSource,
    words,
    environment: new Map(),
    sources: new Map(),
    onNode: (path) => path,
  };
}

function unclearProcess(node: string, { name, component, path, reason }: UnclearCommand): NamingProcess {
  const unread = [{ path, source: path, field: "ExecStart", reason }];
  return { node, name, component, runBy: "unit", source: path, files: [], unread };
}
