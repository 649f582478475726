// Prints the reminder that API objects still contain the old cluster CA certificate, after a run that did not update them.
import { planCapabilities } from "../../core/model/cluster/profile-ref.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { afterCaRenewalEn } from "../../report/catalog/runs/en.ts";
import { afterCaRenewalZh } from "../../report/catalog/runs/zh.ts";
import { runningTool } from "../../report/commands/stages.ts";
import { formatTimestamp } from "../../report/time.ts";
import { type NodeOptions, nodeArguments } from "../options/options.ts";
import type { Io } from "../terminal/io.ts";
import type { PrintNext } from "./next-step-last.ts";

/**
 * Prints a reminder that Kubernetes API objects still contain the old CA certificate, with the command to run next.
 * Prints nothing if the plan did not renew the cluster CA.
 */
export function reportOldCaCopies(
  plan: Plan,
  options: NodeOptions & { readonly output: string },
  io: Io,
  printNext: PrintNext = (text) => io.out(text),
): void {
  const notice = plan.notices.find((one) => one.code === "authority-in-api");
  if (notice === undefined) return;
  const { authority, notAfter } = notice;
  const hasExpired = notAfter < io.now();
  // A run on a hosted control plane cannot update these objects, so suggest `verify` to list them.
  const { storesObjects } = planCapabilities(plan);
  const command = runningTool(nodeArguments(options))(storesObjects ? "verify" : "renew");
  const messages = io.lang === "zh" && options.output !== "json" ? afterCaRenewalZh : afterCaRenewalEn;
  const message = messages.summary(notAfter, hasExpired);
  if (options.output !== "json")
    return printNext(`\n${message}\n${storesObjects ? messages.verify(command) : messages.renew(command)}\n`);
  const line = {
    type: "follow-up",
    code: notice.code,
    authority,
    notAfter: formatTimestamp(notAfter),
    hasExpired,
    message,
    next: [{ node: null, command }],
  };
  io.out(`${JSON.stringify(line)}\n`);
}
