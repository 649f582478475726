// What a person types about one process, with the programs that come with whatever runs it: a node with docker or containerd may have no crictl.
import { parseObjectPath } from "../../../core/model/address.ts";
import type { Container, Supervised } from "../../../core/model/live.ts";
import type { Refusal } from "../../../core/model/refusal.ts";
import { shellQuote } from "../../shell.ts";
import { rootWord } from "../../tool-command.ts";
import type { Tool } from "../../tool-command.ts";

type Process = Supervised & { readonly consumer: string };
type Runtime = Pick<Container, "through">;

/** Prints the end of its newest log, dead or alive. */
export function logCommand({ consumer, unit, workload, container }: Process, tool: Tool): string {
  const { object } = parseObjectPath(workload ?? "");
  if (object?.namespace != null)
    return `kubectl -n ${shellQuote(object.namespace)} logs ${shellQuote(`${object.resource}/${object.name}`)} --all-containers --tail=50`;
  if (container === undefined && (unit !== undefined || consumer === "kubelet"))
    return journalEnd([unit ?? consumer], tool);
  const called = shellQuote(container?.name ?? consumer);
  // docker may write to the journal; every other runtime writes the files that the kubelet names.
  return container !== undefined && programOf(container) === "docker"
    ? `docker logs --tail 50 $(docker ps -lq -f label=io.kubernetes.container.name=${called})`
    : `tail -n 50 "$(ls -t ${rootWord(tool)}/var/log/pods/kube-system_*/${called}/*.log | head -n 1)"`;
}

function journalOf(units: readonly string[], tool: Tool): string {
  const root = rootWord(tool) === "" ? [] : [`--root ${rootWord(tool)}`];
  return ["journalctl", ...root, ...units.map((unit) => `-u ${shellQuote(unit)}`)].join(" ");
}

/** Without the pager, which cuts long lines where the cause stands. */
export function journalEnd(units: readonly string[], tool: Tool, lines = 50): string {
  return `${journalOf(units, tool)} -n ${lines} --no-pager`;
}

/** The newest lines of the kubelet that have the word. */
export function kubeletSays(word: string, tool: Tool): string {
  return `${journalOf(["kubelet"], tool)} | grep -i ${shellQuote(word)} | tail -n 20`;
}

/** Typed on the node itself. */
export function diagnoseJournal(unit: string): string {
  return `journalctl -u ${shellQuote(unit)} -n 200 --no-pager | perennial diagnose -`;
}

/** The file of a unit; on the running node with its drop-ins. */
export function unitText(path: string, tool: Tool): string {
  return rootWord(tool) === ""
    ? `systemctl --no-pager cat ${shellQuote(path.replace(/^.*\//, ""))}`
    : `cat ${shellQuote(path)}`;
}

/** The unit in `systemd etcd.service`; null where something else was asked. */
export function unitAsked(through: string): string | null {
  return /^systemd (\S+)$/.exec(through)?.[1] ?? null;
}

/** The journal of what stops a process: its own unit's, or the container runtime's. */
export function stopperLog(through: string, tool: Tool): string {
  const unit = unitAsked(through);
  return journalEnd(unit === null ? ["containerd", "docker", "crio"] : [unit], tool, 100);
}

/** Without --all a unit that was stopped is not listed. */
export const runtimeStates = "systemctl --no-pager list-units --all 'containerd*' 'docker*' 'crio*'";

/** Ends a process so that it stays away; null for one that runs neither in a container nor as a unit. */
export function keepStopped({
  container,
  through,
}: NonNullable<Refusal<"snapshot-impossible">["process"]>): string | null {
  if (container !== undefined) return `systemctl stop kubelet && ${stopCommand(container)}`;
  const unit = unitAsked(through);
  return unit === null ? null : `systemctl stop ${shellQuote(unit)}`;
}

/** Ends the running containers of a pod that no runtime was asked about. `socket` is the one that the kubelet dials; `only` selects one container. */
export function stopPodCommand(
  pod: string,
  socket: string,
  only?: { readonly namespace: string; readonly container: string },
): string {
  const runtime = { through: `cri ${socket}` };
  const client = clientOf(runtime);
  const labels = Object.entries({
    "io.kubernetes.pod.name": pod,
    ...(only && {
      "io.kubernetes.pod.namespace": only.namespace,
      "io.kubernetes.container.name": only.container,
    }),
  });
  const options = (option: string): string =>
    labels.map(([name, value]) => `${option}${shellQuote(`${name}=${value}`)}`).join(" ");
  const filter = shellQuote(
    [...labels, ["io.cri-containerd.kind", "container"]]
      .map(([name, value]) => `labels."${name}"==${value}`)
      .join(","),
  );
  return {
    docker: `docker stop $(docker ps -q ${options("-f label=")} -f label=io.kubernetes.docker.type=container)`,
    // Containers that have exited are listed as well, and have no task.
    ctr: `${client} tasks ls -q | grep -Fx "$(${client} containers ls -q ${filter})" | xargs -n 1 ${client} tasks kill`,
    // Without a time it kills at once.
    crictl: `${client} stop -t 60 $(${client} ps -q ${options("--label ")})`,
  }[programOf(runtime)];
}

/** Ends a running container; the kubelet starts the next one. */
export function stopCommand(container: Container): string {
  const verb = { docker: "stop -t 60", ctr: "tasks kill", crictl: "stop -t 60" }[programOf(container)];
  return `${clientOf(container)} ${verb} ${idOf(container)}`;
}

/** What stands before a program that is to run inside of it. Only docker can set a variable there. */
export function insideCommand(container: Container, variable: string): string {
  const verbs = { docker: `exec -e ${variable}`, ctr: "tasks exec --exec-id by-hand", crictl: "exec" };
  return `${clientOf(container)} ${verbs[programOf(container)]} ${idOf(container)}`;
}

/** kubectl with a kubeconfig of the node; with `server` it asks that API server and no load balancer. */
export function kubectlAs({ path, server }: { readonly path?: string; readonly server?: string }): string {
  const words = [
    ...(path === undefined ? [] : ["--kubeconfig", path]),
    // Every API server has this name, and not every one that of its loopback address.
    ...(server === undefined ? [] : ["--server", server, "--tls-server-name", "kubernetes"]),
  ];
  return ["kubectl", ...words.map(shellQuote)].join(" ");
}

function socketOf({ through }: Runtime): string {
  return through.replace(/^\S+ ?(?:unix:\/\/)?/, "");
}

/** By the program that was asked, or the name of the CRI's socket: dockershim.sock, cri-dockerd.sock, containerd.sock. */
function programOf(container: Runtime): "docker" | "ctr" | "crictl" {
  const asked = container.through.replace(/ .*\//, " ");
  if (asked.includes("docker")) return "docker";
  return /^(?:ctr|nerdctl) |containerd/.test(asked) ? "ctr" : "crictl";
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
