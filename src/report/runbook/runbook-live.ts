// Builds the runbook commands for a running node: the etcd snapshot, restarts, health checks and verification of listeners.
import { formatEndpointUrl } from "../../core/model/cluster/live.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type {
  RestartStep,
  VerifyLiveStep,
  ReadyStep,
  ServedExpectation,
  SnapshotStep,
} from "../../core/model/plan/live-step.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { shellQuote } from "../shell.ts";
import type { StepCommands } from "./runbook-paths.ts";

export function snapshotCommands({ access, dataDirectory, walDirectory }: SnapshotStep): StepCommands {
  const [first] = access.endpoints;
  const path = (address: string): string => shellQuote(parseAddress(address).path);
  const client = access.client;
  const identity = client === null ? "" : ` --cert ${path(client.certificate)} --key ${path(client.key)}`;
  const wal = walDirectory ? ` && cp -a ${shellQuote(`${walDirectory}/.`)} etcd-data/member/wal` : "";
  const files = `cp -a ${shellQuote(dataDirectory ?? "")} etcd-data${wal}`;
  const copy =
    dataDirectory === null
      ? "stop 'no snapshot'"
      : `${wal === "" ? files : `{ ${files}; }`} # only when etcd is stopped`;
  return {
    run: [
      "# this fails if the client certificate has expired: first issue a new one from etcd's CA, or copy the files of the stopped member",
      `ETCDCTL_API=3 etcdctl --endpoints ${shellQuote(first ? formatEndpointUrl(first) : "")} --cacert ${path(access.authorityCertificate)}${identity} snapshot save etcd-snapshot.db && echo "snapshot ok" || ${copy}`,
    ],
    undo: ["# nothing to undo"],
  };
}

export function restartStepCommands(step: RestartStep): StepCommands {
  const restart = restartCommands(step);
  const only =
    step.when === "if-needed"
      ? [`# only when the serial below is still the old one after ${step.reloadSeconds} s`]
      : [];
  return { run: [...only, ...restart, ...healthCheckCommands(step)], undo: restart };
}

/**
 * Returns the argument that identifies the process of a restart step to the shell function `containers` in a runbook or script.
 */
export function containerSelector({ consumer, pod }: RestartStep): string {
  if (pod?.namespace !== undefined) return `@${pod.namespace}_${pod.name}_${pod.container}`;
  return pod === undefined ? consumer : `@${pod.name}`;
}

/** Returns the restart commands. If the operator has customized only the stop or the start, the other uses the default. */
function restartCommands(step: RestartStep): readonly string[] {
  const { consumer, unit, graceSeconds, commands } = step;
  const name = shellQuote(containerSelector(step));
  const service = unit === undefined ? null : shellQuote(unit);
  const ofSystemd = consumer === "kubelet" ? "kubelet" : service;
  if (commands?.stop === undefined && commands?.start === undefined) {
    return ofSystemd === null
      ? [`bounce ${name} ${graceSeconds}`]
      : [`systemctl restart ${ofSystemd} && systemctl is-active ${ofSystemd}`];
  }
  const own = (line: string): string => `sh -c ${shellQuote(line)}`;
  const stop = ofSystemd === null ? `end ${name} ${graceSeconds}` : `systemctl stop ${ofSystemd}`;
  const start = ofSystemd === null ? [] : [`systemctl start ${ofSystemd}`];
  return [
    commands.stop === undefined ? stop : own(commands.stop),
    ...(commands.start === undefined ? start : [own(commands.start)]),
  ];
}

function healthCheckCommands({ health, demands }: RestartStep): readonly string[] {
  if (health.form !== "http") return demands.map(servedCommand);
  const { endpoint, path } = health;
  return [
    `curl -sfk --max-time 5 ${shellQuote(`${formatEndpointUrl(endpoint)}${path}`)} >/dev/null && echo healthy || stop "not healthy yet"`,
  ];
}

/** Returns the commands that query the health of every etcd member. The operator has to compare the leaders and terms. */
export function gateCommands({ nodes }: Plan): StepCommands {
  const [first] = nodes?.members ?? [];
  if (!first) return { run: ["# etcd is external"], undo: ["# nothing to undo"] };
  const { access } = first;
  const endpoints = (nodes?.members ?? [])
    .flatMap((member) => member.access.endpoints.slice(-1))
    .map(formatEndpointUrl);
  const path = (address: string): string => shellQuote(parseAddress(address).path);
  const identity = access.client
    ? ` --cert ${path(access.client.certificate)} --key ${path(access.client.key)}`
    : "";
  const etcdctl = `ETCDCTL_API=3 etcdctl --endpoints ${shellQuote(endpoints.join(","))} --cacert ${path(access.authorityCertificate)}${identity}`;
  return {
    run: [`${etcdctl} endpoint health`, `${etcdctl} endpoint status -w table`, `${etcdctl} alarm list`],
    undo: ["# nothing to undo"],
  };
}

/**
 * Returns the commands that check whether nodes are ready. They also show the leases, because a node's condition may predate the
 * outage. A running kubelet renews its lease every 10 s (Kubernetes 1.14 and later).
 */
export function readyCommands({ id, of, apis }: ReadyStep): StepCommands {
  const [first] = apis;
  if (!first) return { run: ["# no API server to query"], undo: ["# nothing to undo"] };
  const node = of === "node" ? ` ${shellQuote(id.slice(0, id.indexOf("/")))}` : "";
  const kubectl = `kubectl --kubeconfig ${shellQuote(parseAddress(first.kubeconfig).path)}`;
  return {
    run: [
      `${kubectl} get node${node}`,
      `${kubectl} -n kube-node-lease get lease${node} -o custom-columns=NODE:.metadata.name,RENEWED:.spec.renewTime; date -u`,
    ],
    undo: ["# nothing to undo"],
  };
}

export function verifyLiveCommands({ demands, api }: VerifyLiveStep): StepCommands {
  const kubeconfig = api === null ? null : shellQuote(parseAddress(api.kubeconfig).path);
  return {
    run: [
      ...demands.map(servedCommand),
      ...(kubeconfig === null ? [] : [`kubectl --kubeconfig ${kubeconfig} get --raw /readyz`]),
    ],
    undo: ["# nothing to undo"],
  };
}

/** Returns the command that shows the served certificate, to compare with the serial numbers from the previous phase. */
function servedCommand({ endpoint, id }: ServedExpectation): string {
  const name = endpoint.serverName === null ? "" : ` ${shellQuote(endpoint.serverName)}`;
  return `served ${shellQuote(endpoint.host)} ${endpoint.port}${name} # ${id.replace(/[^\w./:@-]/g, "_")}`;
}
