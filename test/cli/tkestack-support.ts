// The set-up that tkestack.test.ts and tkestack.integration.test.ts share.
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";
import { layTkestackOver, type TkestackOptions } from "../support/tkestack.ts";

export const now = Date.parse("2026-11-22T18:00:00Z");

export function node(options: TkestackOptions = { cluster: "global" }): string {
  const root = fixture("kubeadm-ha-expired/m1");
  layTkestackOver(root, options);
  return root;
}

export async function planOf(root: string, ...args: readonly string[]): Promise<Plan> {
  const { out } = await runCli(["plan", "--root", root, "-o", "json", ...args], { now });
  return JSON.parse(out) as Plan;
}
