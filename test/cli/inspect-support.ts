// The set-up that inspect.test.ts and inspect.integration.test.ts share.
import { join } from "node:path";
import { type CliOptions, type CliResult, runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";
import { expectClean, secretsOf, today } from "../support/hostile.ts";

export const root = fixture("kubeadm-valid/m1");
export const at = (path: string): string => join(root, path);
const secrets = secretsOf(root);

export async function inspect(args: readonly string[], options: CliOptions = {}): Promise<CliResult> {
  const result = await runCli(["inspect", ...args], { now: today, ...options });
  expectClean(result, secrets);
  return result;
}

interface Item {
  readonly kind: string;
  readonly where: string;
}

export async function items(args: readonly string[], options: CliOptions = {}): Promise<readonly string[]> {
  const { out } = await inspect([...args, "-o", "json"], options);
  const data = JSON.parse(out) as { readonly items: readonly Item[] };
  return data.items.map(({ kind, where }) => `${kind} ${where}`);
}
