// `lab status`: reports which components of a lab are running and healthy.
// INPUTS: /proc, the listeners of the lab
import { get as getPlain } from "node:http";
import { get as getTls } from "node:https";
import { type Reason, ReasonError, makeReason, toThrownReason } from "../core/model/reason.ts";
import { type Lab, type LabHost, hostRootDirectory } from "./lab-file.ts";
import { formatUrlHost, loopbackFor } from "./lab-node.ts";
import { type LabProcess, findLabProcesses } from "./processes.ts";

export interface LabComponentStatus {
  readonly name: string;
  /** The URL of its health endpoint. */
  readonly url: string;
  /** null if the component is not running. */
  readonly pid: number | null;
  /** Why it is unhealthy; null if it is healthy. */
  readonly ailment: Reason | null;
}

export interface HostStatus {
  readonly name: string;
  readonly root: string;
  readonly parts: readonly LabComponentStatus[];
}

export async function labStatus(lab: Lab): Promise<readonly HostStatus[]> {
  return Promise.all(lab.hosts.map((host) => readLabHostStatus(lab, host)));
}

export async function readLabHostStatus(lab: Lab, host: LabHost): Promise<HostStatus> {
  const running = findLabProcesses(lab).filter((one) => one.host === host.name);
  const { ports, address = "127.0.0.1" } = host;
  const near = formatUrlHost(loopbackFor(address));
  const kubelet = part(running, "kubelet", `http://${near}:${ports.kubeletHealth}/healthz`);
  if (host.role === "worker")
    return { name: host.name, root: hostRootDirectory(lab, host), parts: [await kubelet] };
  const isExpected = ({ name }: LabComponentStatus): boolean =>
    name === "kubelet" || (host.rehearsed?.programs.includes(name) ?? true);
  const parts = await Promise.all([
    kubelet,
    part(running, "etcd", `http://${near}:${ports.etcdMetrics}/health`),
    part(running, "kube-apiserver", `https://${formatUrlHost(address)}:${ports.apiServer}/readyz`),
    part(running, "kube-controller-manager", `https://127.0.0.1:${ports.controllerManager}/healthz`),
    part(running, "kube-scheduler", `https://127.0.0.1:${ports.scheduler}/healthz`),
  ]);
  return { name: host.name, root: hostRootDirectory(lab, host), parts: parts.filter(isExpected) };
}

/** Returns a component's status. Port 0 means that it has no unauthenticated health endpoint, so running counts as healthy. */
async function part(running: readonly LabProcess[], name: string, url: string): Promise<LabComponentStatus> {
  const pid = running.find((one) => one.name === name)?.pid ?? null;
  if (pid !== null && new URL(url).port === "0") return { name, url, pid, ailment: null };
  return {
    name,
    url,
    pid,
    ailment: pid === null ? makeReason("component-not-running") : await checkHealthUrl(url),
  };
}

function checkHealthUrl(url: string): Promise<Reason | null> {
  return new Promise((resolve) => {
    const options = { agent: false, timeout: 3000 };
    const answered = (response: { readonly statusCode?: number | undefined; resume(): unknown }): void => {
      response.resume();
      resolve(
        response.statusCode === 200
          ? null
          : makeReason("health-status-unexpected", { status: response.statusCode ?? 0 }),
      );
    };
    const request = url.startsWith("https:")
      ? getTls(url, { ...options, rejectUnauthorized: false }, answered)
      : getPlain(url, options, answered);
    request.once("timeout", () => request.destroy(new ReasonError(makeReason("timed-out"))));
    request.once("error", (error: NodeJS.ErrnoException) =>
      resolve(toThrownReason(error, error.code ?? error.message)),
    );
  });
}
