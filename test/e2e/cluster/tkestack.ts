// TKEStack on a real kubeadm cluster: the typed interface to tkestack.sh. See README.md.
import { join } from "node:path";
import { type Cluster, type ClusterOptions, startCluster } from "./cluster.ts";
import { type CommandResult, requireSuccess, startCommand } from "./process.ts";

export interface TkeStackOptions extends ClusterOptions {
  /** Creates the cluster `cls-standalone`, whose ClusterCredential is in a separate global cluster. */
  readonly standalone?: boolean;
}

export interface TkeStackFacts {
  readonly passed: readonly string[];
  /** Each has the form `DESCRIPTION: REASON`. */
  readonly failed: readonly string[];
}

export interface TkeStack extends Cluster {
  /** The global cluster's kubeconfig for programs on this machine. Null unless the cluster is standalone. */
  readonly globalKubeconfig: string | null;
  /** Lets the copies in the API expire, and the nodes' certificates too unless `-copies` is given. */
  expire(...flags: readonly ("-soon" | "-ca" | "-reboot" | "-copies")[]): Promise<void>;
  /** Lets the in-memory certificate of the running platform API pod expire. */
  expireLoopback(): Promise<void>;
  /** Updates the copies and restarts their pods with kubectl. */
  repairByHand(): Promise<void>;
  /** Runs `tkestack.sh prove`. The inherited `prove` verifies the rest of the cluster. */
  facts(): Promise<TkeStackFacts>;
}

/** Creates a TKEStack cluster, by default with a single node. See `startHosts` for its lifetime. */
export async function startTkeStack({
  standalone = false,
  ...options
}: TkeStackOptions = {}): Promise<TkeStack> {
  const cluster = await startCluster({
    masters: 1,
    workers: 0,
    ...options,
    addOn: standalone ? "tkestack-standalone" : "tkestack",
  });
  const script = join(import.meta.dirname, "tkestack.sh");
  const start = (...args: readonly string[]): Promise<CommandResult> =>
    startCommand([script, ...args], { env: { HA_DIR: cluster.directory } }).result;
  const run = async (...args: readonly string[]): Promise<void> =>
    void requireSuccess(`tkestack.sh ${args.join(" ")}`, await start(...args));

  try {
    await run("up", ...(standalone ? ["-standalone"] : []));
  } catch (error) {
    cluster.setReusable(false);
    await cluster.down();
    throw error;
  }
  return {
    ...cluster,
    globalKubeconfig: standalone ? join(cluster.directory, "global.kubeconfig") : null,
    expire: (...flags) => run("expire", ...flags),
    expireLoopback: () => run("expire", "-loopback"),
    repairByHand: () => run("by-hand"),
    facts: async () => parseFacts(await start("prove")),
  };
}

function parseFacts(result: CommandResult): TkeStackFacts {
  const find = (pattern: RegExp): string[] => [...result.out.matchAll(pattern)].map(([, fact = ""]) => fact);
  const failed = find(/^FALSE (.*)$/gm);
  // A failure without a false fact is an error of the script.
  if (failed.length === 0) requireSuccess("tkestack.sh prove", result);
  return { passed: find(/^ok +(.*)$/gm), failed };
}
