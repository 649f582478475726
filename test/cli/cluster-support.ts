// The set-up that cluster.test.ts and cluster.integration.test.ts share.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCli } from "../support/cli.ts";
import { unpackFixtures } from "../support/fixtures.ts";

export const now = Date.UTC(2026, 10, 22, 16);

export interface Check {
  readonly kind: string;
  readonly perennial: {
    readonly cluster: string;
    readonly nodes: readonly string[];
    readonly worst: string;
    readonly exitCode: number;
  };
  readonly certificates: readonly Readonly<Record<string, unknown>>[];
  readonly findings: readonly {
    readonly code: string;
    readonly severity: string;
    readonly node: string;
    readonly params: Readonly<Record<string, unknown>>;
    readonly next: readonly string[];
  }[];
  readonly error?: { readonly code: string };
}

export function clusterFile(directory: string, file: string, lines: readonly string[]): string {
  const path = join(directory, file);
  const [name] = file.split(".");
  writeFileSync(
    path,
    ["apiVersion: perennial/v1", "kind: Cluster", `name: ${name}`, "nodes:", ...lines, ""].join("\n"),
  );
  return path;
}

export function controlPlaneNode(
  name: string,
  root = join(unpackFixtures(), "kubeadm-ha-expired", name),
): string {
  return `- {name: ${name}, root: ${root}}`;
}

export async function json(...args: readonly string[]): Promise<Check> {
  const { out } = await runCli([...args, "-o", "json"], { now });
  const data: Check = JSON.parse(out);
  return data;
}
