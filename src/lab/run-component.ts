// `perennial lab run ROLE`: runs one component of a lab. Other lab processes start it.
import { AppError, errorMessage } from "../core/model/errors.ts";
import { runApiServer } from "./api-server.ts";
import { runBalancer } from "./balancer.ts";
import { runKubelet } from "./kubelet.ts";
import { hostNamed, readLab, hostRootDirectory, runtimeSocketPath } from "./lab-file.ts";
import { runLeader } from "./leader.ts";
import { type Member, runEtcdBootstrap } from "./rehearsal/bootstrap-etcd.ts";
import { runRuntimeCli } from "./runtime-clis.ts";
import { runRuntime } from "./runtime.ts";

export interface LabComponentOptions {
  /** The absolute path of the lab's directory. */
  readonly directory: string;
  readonly host: string;
  /** The component's own arguments. */
  readonly args: readonly string[];
}

/** Runs a lab component and returns the exit code. If the component is a server, the process keeps running after this returns. */
export async function runLabComponent(role: string, options: LabComponentOptions): Promise<number> {
  if (role === "founder") return found(options.args);
  if (role === "crictl" || role === "docker") {
    const lab = readLab(options.directory);
    const host = hostNamed(lab, options.host);
    return runRuntimeCli(role, options.args, {
      root: hostRootDirectory(lab, host),
      socket: runtimeSocketPath(lab, host),
    });
  }
  await startPart(role, options);
  return 0;
}

/** Bootstraps etcd. Returns 1, with etcd's last log line on standard error, if the members do not form a cluster. */
async function found([members = "[]"]: readonly string[]): Promise<number> {
  try {
    await runEtcdBootstrap(JSON.parse(members) as readonly Member[]);
    return 0;
  } catch (error) {
    process.stderr.write(`${errorMessage(error)}\n`);
    return 1;
  }
}

async function startPart(role: string, options: LabComponentOptions): Promise<void> {
  const lab = readLab(options.directory);
  if (role === "balancer") return runBalancer(lab);
  const host = hostNamed(lab, options.host);
  switch (role) {
    case "runtime":
      return runRuntime(lab, host);
    case "kubelet":
      return runKubelet(lab, host);
    case "kube-apiserver":
      return runApiServer(lab, options.args);
    case "kube-controller-manager":
    case "kube-scheduler":
      return runLeader(lab, host, { name: role, args: options.args });
    default:
      throw new AppError("name-unknown", { name: role, known: ["runtime", "kubelet", "crictl", "docker"] });
  }
}
