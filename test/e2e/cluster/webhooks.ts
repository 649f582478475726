// Webhooks and aggregated APIs on a real cluster: the typed interface to webhooks.sh. See README.md.
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { Cluster } from "./cluster.ts";
import { type CommandOptions, type CommandResult, requireSuccess, startCommand } from "./process.ts";

export type ScenarioKind =
  | "healthy"
  | "expiring"
  | "expiring-with-key"
  | "expired"
  | "expired-with-key"
  | "expired-ca"
  | "mismatched"
  | "stale-pod"
  | "replaced-secret"
  | "self-blocking"
  | "conversion"
  | "aggregated";

export interface ScenarioOptions {
  readonly replicas?: number;
  /** Makes the server read its certificate for every connection. */
  readonly reloads?: boolean;
  /** Replaces the caller that the scenario has by default. */
  readonly caller?: "self-blocking" | "conversion" | "aggregated";
}

export interface RequestReport {
  readonly requests: number;
  readonly failed: number;
  /** The first errors, with their times. */
  readonly errors: string;
}

export interface Scenario {
  /** The name of its namespace and of its webhook configurations, and the value of the label `scenario`. */
  readonly name: string;
  /** The argument of `renew` that repairs it. */
  readonly target: string;
  /** Sends one request that depends on the server. */
  request(): Promise<RequestReport>;
  /** Runs the action during a stream of such requests. */
  underLoad(action: () => Promise<unknown>): Promise<RequestReport>;
}

/** Deploys a scenario under a new name, and removes it when the current test has finished. */
export async function deployScenario(
  cluster: Cluster,
  kind: ScenarioKind,
  { replicas = 1, reloads = false, caller }: ScenarioOptions = {},
): Promise<Scenario> {
  const name = `${kind}-${randomBytes(2).toString("hex")}`;
  const start = (args: readonly string[], options: CommandOptions = {}) =>
    startCommand([join(import.meta.dirname, "webhooks.sh"), ...args], {
      ...options,
      env: { ...options.env, HA_DIR: cluster.directory },
    });

  onTestFinished(async () => {
    await start(["remove", name]).result;
  });
  const env = { REPLICAS: String(replicas), RELOAD: reloads ? "1" : "", CALLER: caller ?? "" };
  requireSuccess(`webhooks.sh deploy ${kind}`, await start(["deploy", kind, name], { env }).result);
  return {
    name,
    target: formatTarget(caller ?? kind, name),
    request: async () => parseReport(await start(["request", name]).result),
    underLoad: async (action) => {
      let onStart: () => void;
      const started = new Promise<void>((resolve) => (onStart = resolve));
      const stream = start(["request", name, "3600"], { onLine: () => onStart() });
      try {
        await Promise.race([started, stream.result]);
        await action();
      } finally {
        await stream.stop();
      }
      return parseReport(await stream.result);
    },
  };
}

function formatTarget(caller: ScenarioKind, name: string): string {
  if (caller === "conversion") return `crd/widgets.${name}.rig.example`;
  return caller === "aggregated" ? `apiservice/v1.${name}.rig.example` : `webhook/${name}`;
}

function parseReport({ out, err }: CommandResult): RequestReport {
  const [, requests, failed] = /^(\d+) requests, (\d+) failed$/m.exec(out) ?? [];
  if (requests === undefined) throw new Error(`webhooks.sh request did not report a result\n${out}${err}`);
  return { requests: Number(requests), failed: Number(failed), errors: err };
}
