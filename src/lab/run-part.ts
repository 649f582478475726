// `perennial lab run ROLE`: runs one component of a lab. Other lab processes start it.
import { AppError, messageOf } from "../core/model/errors.ts";
import { runApiServer } from "./api-server.ts";
import { runBalancer } from "./balancer.ts";
import { runConsole } from "./consoles.ts";
import { runKubelet } from "./kubelet.ts";
import { runLeader } from "./leader.ts";
import { hostNamed, readLab, rootOf, socketOf } from "./places.ts";
import { type Member, runFounder } from "./rehearsal/found-etcd.ts";
import { runRuntime } from "./runtime.ts";

export interface PartOptions {
  /** Absolute. */
  readonly directory: string;
  readonly host: string;
  /** The component's own arguments. */
  readonly words: readonly string[];
}

/** Runs a component and returns the exit code. A server keeps the process alive afterwards. */
export async function runPart(role: string, options: PartOptions): Promise<number> {
  if (role === "founder") return found(options.words);
  if (role === "crictl" || role === "docker") {
    const lab = readLab(options.directory);
    const host = hostNamed(lab, options.host);
    return runConsole(role, options.words, { root: rootOf(lab, host), socket: socketOf(lab, host) });
  }
  await startPart(role, options);
  return 0;
}

/** Bootstraps etcd. Returns 1, with etcd's last log line on standard error, if the members do not form a cluster. */
async function found([members = "[]"]: readonly string[]): Promise<number> {
  try {
    await runFounder(JSON.parse(members) as readonly Member[]);
    return 0;
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n`);
    return 1;
  }
}

async function startPart(role: string, options: PartOptions): Promise<void> {
  const lab = readLab(options.directory);
  if (role === "balancer") return runBalancer(lab);
  const host = hostNamed(lab, options.host);
  switch (role) {
    case "runtime":
      return runRuntime(lab, host);
    case "kubelet":
      return runKubelet(lab, host);
    case "kube-apiserver":
      return runApiServer(lab, options.words);
    case "kube-controller-manager":
    case "kube-scheduler":
      return runLeader(lab, host, { name: role, words: options.words });
    default:
      throw new AppError("name-unknown", { name: role, known: ["runtime", "kubelet", "crictl", "docker"] });
  }
}
