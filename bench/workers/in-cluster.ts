// Times `check --kubeconfig` on a real API server against `kubectl get secrets -A -o json`, and prints the result as JSON.
import { execFileSync, spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { startApiServer } from "../../test/support/api-server.ts";
import { runCommand } from "../support/commands.ts";
import { createManySecrets, secretCount, tlsSecretCount } from "../support/many-secrets.ts";
import { perennial } from "../support/paths.ts";
import { roundsFor, timeMs } from "../support/timing.ts";

export interface InClusterResult {
  readonly secrets: number;
  /** The number of TLS Secrets. */
  readonly certificates: number;
  /** The version of kubectl. */
  readonly kubectl: string;
  readonly checkMs: readonly number[];
  /** The times of the check with `-o json`. */
  readonly jsonMs: readonly number[];
  readonly baselineMs: readonly number[];
}

/** The certificates of the test server itself expire within days, which is a warning. */
const exitCodes = [0, 3];

/** Throws unless the check reports every TLS Secret, because an incomplete check would be faster. */
function assertComplete(check: readonly string[]): void {
  const { stdout, stderr } = spawnSync(perennial, [...check, "-o", "wide"], {
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  });
  const { size } = new Set(stdout.match(/app-\d+/g));
  if (size !== tlsSecretCount)
    throw new Error(`the check reported ${size} of ${tlsSecretCount} certificates\n${stderr}`);
}

function measure(kubeconfig: string): InClusterResult {
  const directory = dirname(kubeconfig);
  const check = ["check", "--kubeconfig", kubeconfig];
  const kubectl = [
    "--kubeconfig",
    kubeconfig,
    "--cache-dir",
    join(directory, "cache"),
    "get",
    "secrets",
    "-A",
    "-o",
    "json",
  ];
  const commands = [
    () => runCommand(perennial, check, { exitCodes }),
    () => runCommand("kubectl", kubectl),
    () => runCommand(perennial, [...check, "-o", "json"], { exitCodes }),
  ];
  assertComplete(check);
  // The first round fills the caches of both programs.
  const [, ...rounds] = Array.from({ length: roundsFor("IN_CLUSTER", 7) + 1 }, () =>
    commands.map((run) => timeMs(run)),
  );
  const column = (index: number): readonly number[] => rounds.map((times) => times[index] ?? Number.NaN);
  const version = execFileSync("kubectl", ["version", "--client"], { encoding: "utf8" });
  return {
    secrets: secretCount,
    certificates: tlsSecretCount,
    kubectl: /\d+\.\d+\.\d+/.exec(version)?.[0] ?? "unknown",
    checkMs: column(0),
    baselineMs: column(1),
    jsonMs: column(2),
  };
}

async function main(): Promise<InClusterResult> {
  const server = await startApiServer();
  const { kubeconfig } = server;
  try {
    const client = await openKubeClient({ environment: {}, context: null, kubeconfig });
    await createManySecrets(client).finally(() => client.close());
    return measure(kubeconfig);
  } finally {
    await server.stop();
    rmSync(dirname(kubeconfig), { recursive: true, force: true });
  }
}

void main().then((result) => console.log(JSON.stringify(result)));
