// Finds the container runtimes that may be on a node, in the order in which they are tried.
import { join } from "node:path";
import { distinct } from "../../core/model/distinct.ts";
import { type Reason, makeReason } from "../../core/model/reason.ts";
import type { Dial } from "../network/dial.ts";
import { commandLineRuntime, type CommandLineName } from "./command-line-runtimes.ts";
import type { RunCommand } from "./commands.ts";
import { criRuntime } from "./cri-runtime.ts";
import { runtimeNames, type PodRuntime, type RuntimeName } from "./pod-runtime.ts";

/** The CRI sockets to try if the kubelet does not specify one. */
const defaultCriSockets: readonly string[] = [
  "/run/containerd/containerd.sock",
  "/var/run/dockershim.sock",
  "/run/cri-dockerd.sock",
  "/var/run/crio/crio.sock",
];

interface SocketChoice {
  readonly root: string;
  /** The kubelet's `containerRuntimeEndpoint`, as `unix:///...` or a bare path; null if unset. */
  readonly endpoint: string | null;
  /** Overrides for the default sockets of the CRI, docker and containerd (nerdctl, ctr). */
  readonly sockets: RuntimeSockets;
}

export interface PodRuntimesOptions extends SocketChoice {
  /** The only runtime to consider; null for all. */
  readonly only: RuntimeName | null;
  readonly run: RunCommand;
  /** Returns the path of a program, or null if it is not installed. */
  readonly find: (name: string) => string | null;
  readonly pollMs: number;
  readonly isSocket: (path: string) => boolean;
  /** Opens a connection to a socket. Defaults to connecting on this machine. */
  readonly dial?: Dial;
}

export interface RuntimeSockets {
  readonly cri?: readonly string[];
  readonly docker?: string;
  readonly containerd?: string;
}

export interface PodRuntimes {
  readonly candidates: readonly PodRuntime[];
  /** The runtimes that are unavailable and why, for error messages. */
  readonly absent: readonly Reason[];
}

/**
 * Returns clients for the node's container runtimes, without connecting. If the socket in the kubelet's configuration exists, only
 * that runtime is used. Another runtime on the machine may run pods with the same names for a different cluster, and those must
 * not be stopped.
 */
export function findPodRuntimes(options: PodRuntimesOptions): PodRuntimes {
  const { find, run, pollMs } = options;
  const socketsOf = findSockets(options);
  const absent: Reason[] = [];
  const candidates = runtimeNames
    .filter((name) => options.only === null || options.only === name)
    .flatMap((name): PodRuntime[] => {
      const found = socketsOf[name];
      if (found.length === 0)
        absent.push(
          makeReason("with-subject", { subject: name, cause: makeReason("runtime-socket-missing") }),
        );
      if (name === "cri") return found.map((socket) => criRuntime(socket, options.dial));
      const program = find(name);
      if (program === null) {
        absent.push(
          makeReason("with-subject", { subject: name, cause: makeReason("runtime-not-installed") }),
        );
        return [];
      }
      return found.map((socket) => commandLine(name, program, socket));
    });
  return { candidates, absent };

  function commandLine(name: CommandLineName, program: string, socket: string): PodRuntime {
    return commandLineRuntime(name, { program, socket, run, pollMs });
  }
}

/** Returns all paths at which a container runtime socket may exist, as seen by programs on the host. */
export function possibleSockets({ root, ...request }: SocketChoice): readonly string[] {
  const { told, cri, containerd, docker } = pathsIn({ root, ...request });
  return distinct([...told, ...cri, containerd, docker]);
}

function pathsIn({ root, endpoint, sockets }: SocketChoice) {
  const inRoot = (path: string): string => (root === "/" ? path : join(root, path));
  return {
    told: (endpoint === null ? [] : socketsIn(endpoint)).map(inRoot),
    cri: sockets.cri ?? defaultCriSockets.map(inRoot),
    containerd: sockets.containerd ?? inRoot("/run/containerd/containerd.sock"),
    docker: sockets.docker ?? inRoot("/var/run/docker.sock"),
  };
}

function findSockets({ isSocket, ...request }: PodRuntimesOptions): Record<RuntimeName, readonly string[]> {
  const paths = pathsIn(request);
  const { containerd, docker } = paths;
  const configured = paths.told.filter(isSocket);
  const isConfigured = configured.length > 0;
  const cri = isConfigured ? configured : distinct(paths.cri).filter(isSocket);
  // containerd serves its native API on its CRI socket. dockershim and cri-dockerd are front ends for docker.
  const ofContainerd = isConfigured
    ? cri.filter((path) => /containerd/.test(path))
    : [containerd].filter(isSocket);
  const isDockers = !isConfigured || cri.some((path) => /docker/.test(path));
  return {
    cri,
    crictl: cri,
    docker: isDockers ? [docker].filter(isSocket) : [],
    nerdctl: ofContainerd,
    ctr: ofContainerd,
  };
}

/** Returns the Unix socket path of an endpoint, if any. Control-plane nodes do not use Windows pipes or TCP. */
function socketsIn(endpoint: string): readonly string[] {
  const path = endpoint.replace(/^unix:(\/\/)?/, "");
  return path.startsWith("/") ? [path] : [];
}
