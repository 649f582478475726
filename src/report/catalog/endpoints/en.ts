// English: the availability of the API and of workloads during restarts.
import type { EndpointProblem, InterruptionCause } from "../../../core/model/cluster/api-endpoint.ts";
import type { EndpointNotice } from "../../../core/model/plan/notice.ts";
import type { MessagesOf, Worded } from "../types.ts";

const causes: Readonly<Record<InterruptionCause, string>> = {
  "single-server": "this plan has no other API server, and moves no virtual IP",
  "node-address":
    "the address is on that node, and neither a kube-vip static pod nor keepalived was found for it; a load balancer or a virtual IP avoids this",
  "no-standby":
    "no other control-plane node stands by for this virtual IP; check kube-vip or keepalived there",
  routed: "kube-vip announces this address as a route, which Perennial cannot withdraw",
  "used-for-ssh":
    "the cluster file reaches that node through the virtual IP, so it cannot be moved; use the node's own address there",
  "keepalived-uncontrolled":
    "only keepalived's own health check can move this virtual IP; Perennial moves it if keepalived is a systemd unit, or a static pod with nopreempt and state BACKUP on every node",
  "changed-since-run":
    "this virtual IP was unknown to the run or changed after the run, so the rollback may fail to move it",
  "manual-run": "a script or runbook does not move the virtual IP; move it before each restart",
};

const maxNames = 8;

function listSome(names: readonly string[]): string {
  const more = names.length - maxNames;
  return `${names.slice(0, maxNames).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

export const endpointNotices: MessagesOf<EndpointNotice> = {
  "api-endpoint": ({ endpoint, kind }) =>
    ({
      "kube-vip": `the API endpoint ${endpoint} is a virtual IP of kube-vip: it is moved to another node before its API server or kube-vip stops, and clients reconnect`,
      keepalived: `the API endpoint ${endpoint} is a virtual IP of keepalived: keepalived is stopped on its node before the API server, and started again; all its addresses move, and clients reconnect`,
      "load-balancer": `the API endpoint ${endpoint} is a load balancer: it is checked after each API server restart`,
      "local-proxy": `the API endpoint ${endpoint} is a proxy on each node: a temporary iptables rule keeps other hosts away from a restarting API server until it is ready, and one proxy is checked afterwards`,
      unknown: `failed to find out where the API endpoint ${endpoint} leads, so it may be unavailable while an API server restarts; check that the nodes resolve it and have the ip command`,
    })[kind],
  "api-interrupted": ({ endpoint, nodes, because }) =>
    `the API${endpoint === null ? " of this node" : ` at ${endpoint}`} is unavailable while kube-apiserver restarts on ${nodes.join(", ")}: ${causes[because]}`,
  "endpoints-unknown": ({ reason }) =>
    `failed to check how clients reach the API, so it may be unavailable while an API server restarts (${reason})`,
  "load-balancer-settings": ({ pauseSeconds, commands, isByHand }) =>
    `for each API server restart, ${isByHand ? "you must" : "Perennial will"} ${[
      ...(commands ? [`run \`${commands.remove}\` before it and \`${commands.add}\` after it`] : []),
      ...(pauseSeconds > 0 ? [`pause for ${pauseSeconds} s before the next node`] : []),
    ].join(", and ")}`,
  "only-endpoints": ({ names }) =>
    `these Services have ready endpoints on only one node, and may be briefly unavailable when its kubelet restarts: ${listSome(names)}`,
  "budget-exceeded": ({ names }) =>
    `a kubelet restart may briefly mark more pods unready than these disruption budgets allow: ${listSome(names)}`,
  "kubelet-risks-unknown": ({ reason }) =>
    `failed to check whether the kubelet restarts interrupt a Service or exceed a disruption budget (${reason})`,
};

export const endpointWords = {
  summary: (nodes: string) =>
    `API:       interrupted while kube-apiserver restarts on ${nodes}; see the note`,
  moved: (address: string, from: string, to: string) => `virtual IP ${address} moved from ${from} to ${to}`,
  removed: (node: string) => `${node} removed from the load balancer`,
  added: (node: string) => `${node} added to the load balancer`,
  verified: (endpoint: string, node: string) => `API endpoint ${endpoint} works after the restart on ${node}`,
  warning: (text: string) => `warning: ${text}`,
  problem: ({ problem, node, subject, reason }: Worded<EndpointProblem>): string =>
    ({
      "not-moved": `no node with a healthy API server took over the virtual IP ${subject}, so restarts on ${node} interrupt the API`,
      "not-healthy": `${subject} on ${node} has not passed its health check, so it was not put back behind the API endpoint`,
      unreachable: `failed to reach the API endpoint ${subject} from the nodes`,
      "backend-unused": `no test connection to ${subject} reached the restarted API server on ${node}`,
      "only-backend": `all test connections to ${subject} reached ${node}; unless the endpoint fails over, the restart interrupts the API`,
      "command-failed": `${subject} of the cluster file failed for ${node}`,
      "not-started": `${subject} may still be stopped on ${node}; when its API server is healthy, resume the run, or run there: systemctl start ${subject}`,
      "not-added": `${node} may still be out of the load balancer; when its API server is healthy, resume the run, or run ${subject} yourself`,
    })[problem] + (reason === "" ? "" : ` (${reason})`),
};
