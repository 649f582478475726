// The set-up that diagnose-advice.test.ts and diagnose-advice.integration.test.ts share.
import { join } from "node:path";
import { runCli } from "../support/cli.ts";

export async function problems(root: string): Promise<readonly string[]> {
  const { out } = await runCli(["check", "--root", root, "-o", "json"]);
  const { findings } = JSON.parse(out) as {
    readonly findings: readonly { readonly code: string; readonly name: string; readonly severity: string }[];
  };
  return findings.filter(({ severity }) => severity !== "info").map(({ code, name }) => `${code} ${name}`);
}

export function pki(root: string, path: string): string {
  return join(root, "etc/kubernetes/pki", path);
}
