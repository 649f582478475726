// Builds commands that inspect or stop a process. They use the runtime's own client, because a node with Docker or containerd may
// have no crictl.
import { parseObjectPath } from "../../core/model/address.ts";
import type { RestartTarget } from "../../core/model/checks/diagnosis.ts";
import type { Container, SupervisorRef } from "../../core/model/cluster/live.ts";
import type { Refusal } from "../../core/model/plan/refusal.ts";
import { shellQuote } from "../shell.ts";
import { quotedRootPrefix, remoteTool } from "../tool-command.ts";
import type { Tool } from "../tool-command.ts";

type Process = SupervisorRef & { readonly consumer: string };
type Runtime = Pick<Container, "through">;

/** Returns the command that prints the last lines of a process's newest log, even if the process has exited. */
export function logCommand({ consumer, unit, workload, container }: Process, tool: Tool): string {
  const { object } = parseObjectPath(workload ?? "");
  if (object?.namespace != null)
    return `kubectl -n ${shellQuote(object.namespace)} logs ${shellQuote(`${object.resource}/${object.name}`)} --all-containers --tail=50`;
  if (container === undefined && (unit !== undefined || consumer === "kubelet"))
    return journalTailCommand([unit ?? consumer], tool);
  const called = shellQuote(container?.name ?? consumer);
  // Docker may log to the systemd journal. Every other runtime writes the files that the kubelet specifies.
  return container !== undefined && programOf(container) === "docker"
    ? `docker logs --tail 50 $(docker ps -lq -f label=io.kubernetes.container.name=${called})`
    : `tail -n 50 "$(ls -t ${quotedRootPrefix(tool)}/var/log/pods/kube-system_*/${called}/*.log | head -n 1)"`;
}

function journalOf(units: readonly string[], tool: Tool): string {
  const root = quotedRootPrefix(tool) === "" ? [] : [`--root ${quotedRootPrefix(tool)}`];
  return ["journalctl", ...root, ...units.map((unit) => `-u ${shellQuote(unit)}`)].join(" ");
}

/** Returns the command that prints the last journal lines of systemd units. It disables the pager, which truncates long lines. */
export function journalTailCommand(units: readonly string[], tool: Tool, lines = 50): string {
  return `${journalOf(units, tool)} -n ${lines} --no-pager`;
}

/** Returns the command that prints the kubelet's newest log lines that contain `word`. */
export function grepKubeletLogCommand(word: string, tool: Tool): string {
  return `${journalOf(["kubelet"], tool)} | grep -i ${shellQuote(word)} | tail -n 20`;
}

/** Returns the command that pipes a unit's journal into `perennial diagnose`. It has to run on the node itself. */
export function diagnoseJournal(unit: string): string {
  return `journalctl -u ${shellQuote(unit)} -n 200 --no-pager | ${remoteTool("diagnose -")}`;
}

/** Returns the command that prints a systemd unit file. On a live node, the output includes the unit's drop-ins. */
export function showUnitCommand(path: string, tool: Tool): string {
  return quotedRootPrefix(tool) === ""
    ? `systemctl --no-pager cat ${shellQuote(path.replace(/^.*\//, ""))}`
    : `cat ${shellQuote(path)}`;
}

/** Returns the unit in a supervisor description such as `systemd etcd.service`, or null for another supervisor. */
export function parseSystemdUnit(through: string): string | null {
  return /^systemd (\S+)$/.exec(through)?.[1] ?? null;
}

/**
 * Returns the command that prints the journal of the systemd unit in `through`, such as `systemd etcd.service`.
 * If `through` names no unit, the command prints the journal of the container runtimes.
 */
export function supervisorLogCommand(through: string, tool: Tool): string {
  const unit = parseSystemdUnit(through);
  return journalTailCommand(unit === null ? ["containerd", "docker", "crio"] : [unit], tool, 100);
}

/** The command that lists the units of the container runtimes. `--all` includes stopped units. */
export const listRuntimeUnitsCommand =
  "systemctl --no-pager list-units --all 'containerd*' 'docker*' 'crio*'";

/**
 * Returns the command that stops a process and prevents its restart, or null if the process is neither a container nor a systemd
 * unit.
 */
export function keepStoppedCommand({
  container,
  through,
}: NonNullable<Refusal<"snapshot-impossible">["process"]>): string | null {
  if (container !== undefined)
    return `systemctl stop kubelet && ${stopCommand(container)} || systemctl start kubelet`;
  const unit = parseSystemdUnit(through);
  return unit === null ? null : `systemctl stop ${shellQuote(unit)}`;
}

/**
 * Returns the command that stops a pod's running containers when their IDs are unknown. `socket` is the kubelet's CRI socket, and
 * `only` selects one container.
 */
export function stopPodCommand(
  pod: string,
  socket: string,
  only?: { readonly namespace: string; readonly container: string },
): string {
  return stopLabelledCommand(socket, {
    "io.kubernetes.pod.name": pod,
    ...(only && {
      "io.kubernetes.pod.namespace": only.namespace,
      "io.kubernetes.container.name": only.container,
    }),
  });
}

/** Returns the command that restarts components. The kubelet starts a static pod's container again after it is stopped. */
export function restartComponentsCommand(targets: readonly RestartTarget[]): string {
  const commands = targets.map((target) =>
    target.kind === "static-pod"
      ? stopLabelledCommand(target.socket, {
          "io.kubernetes.pod.namespace": "kube-system",
          "io.kubernetes.container.name": target.name,
        })
      : `${target.kind === "unit" ? "systemctl" : "docker"} restart ${shellQuote(target.name)}`,
  );
  return [...new Set(commands)].join("; ");
}

/** Appends the restarts that make an edit take effect. With `--root`, they would restart the processes of the wrong machine. */
export function withRestarts(edit: string, targets: readonly RestartTarget[], { root }: Tool): string {
  return targets.length === 0 || root !== "/" ? edit : `${edit} && { ${restartComponentsCommand(targets)}; }`;
}

function stopLabelledCommand(socket: string, selector: Readonly<Record<string, string>>): string {
  const runtime = { through: `cri ${socket}` };
  const client = clientOf(runtime);
  const labels = Object.entries(selector);
  const options = (option: string): string =>
    labels.map(([name, value]) => `${option}${shellQuote(`${name}=${value}`)}`).join(" ");
  const filter = shellQuote(
    [...labels, ["io.cri-containerd.kind", "container"]]
      .map(([name, value]) => `labels."${name}"==${value}`)
      .join(","),
  );
  return {
    docker: `docker stop $(docker ps -q ${options("-f label=")} -f label=io.kubernetes.docker.type=container)`,
    // `containers ls` also lists exited containers, which have no task to kill.
    ctr: `${client} tasks ls -q | grep -Fx "$(${client} containers ls -q ${filter})" | xargs -n 1 ${client} tasks kill`,
    // Without a timeout, crictl kills the container immediately.
    crictl: `${client} stop -t 60 $(${client} ps -q ${options("--label ")})`,
  }[programOf(runtime)];
}

/** Returns the command that stops a running container. The kubelet then starts a new one. */
export function stopCommand(container: Container): string {
  const verb = { docker: "stop -t 60", ctr: "tasks kill", crictl: "stop -t 60" }[programOf(container)];
  return `${clientOf(container)} ${verb} ${idOf(container)}`;
}

/**
 * Returns the command prefix that runs a program inside a container. `variable` (`NAME=VALUE`) is set in the program's
 * environment only if the runtime is Docker.
 */
export function containerExecPrefix(container: Container, variable: string): string {
  const verbs = { docker: `exec -e ${variable}`, ctr: "tasks exec --exec-id by-hand", crictl: "exec" };
  return `${clientOf(container)} ${verbs[programOf(container)]} ${idOf(container)}`;
}

/**
 * Returns `kubectl` with a kubeconfig of the node. With `server`, it connects to that API server, bypassing any load balancer.
 */
export function kubectlAs({ path, server }: { readonly path?: string; readonly server?: string }): string {
  const words = [
    ...(path === undefined ? [] : ["--kubeconfig", path]),
    // Every API server certificate includes this name, but not every one includes the loopback address.
    ...(server === undefined ? [] : ["--server", server, "--tls-server-name", "kubernetes"]),
  ];
  return ["kubectl", ...words.map(shellQuote)].join(" ");
}

function socketOf({ through }: Runtime): string {
  return through.replace(/^\S+ ?(?:unix:\/\/)?/, "");
}

/** Chooses the client by the program that was queried, or by the socket: dockershim.sock, cri-dockerd.sock, containerd.sock. */
function programOf(container: Runtime): "docker" | "ctr" | "crictl" {
  const queriedClient = container.through.replace(/ .*\//, " ");
  if (queriedClient.includes("docker")) return "docker";
  return /^(?:ctr|nerdctl) |containerd/.test(queriedClient) ? "ctr" : "crictl";
}

function clientOf(container: Runtime): string {
  const socket = socketOf(container);
  return {
    docker: "docker",
    ctr: `ctr -a ${shellQuote(socket)} -n k8s.io`,
    crictl: `crictl -r ${shellQuote(`unix://${socket}`)}`,
  }[programOf(container)];
}

function idOf({ id, name }: Container): string {
  return shellQuote(id ?? name);
}
