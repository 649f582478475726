// The unfinished operations of a fixture, and the queries whose output is recorded for each.
import { mountPoint } from "./namespaces.ts";
import { type Command, onNode } from "./running-node.ts";
import { answersTo, listMetrics, type Surface } from "./surface.ts";

/** The namespace of the copies that the API stage updates. */
export const monitoring = "monitoring";

/** The options that select each operation's cluster. */
export const targets = {
  repair: ["--kubeconfig", `${mountPoint}/m1/etc/kubernetes/admin.conf`],
  stage: onNode,
  rotation: onNode,
} as const;

export type Operation = keyof typeof targets;

export async function recordOperationSurface(
  operation: Operation,
  run: Command,
): Promise<Omit<Surface, "commands">> {
  const target = targets[operation];
  const stored = target.filter((arg) => arg !== "--probe");
  const json = ["-o", "json"];
  const questions = {
    check: ["check", ...stored, ...json],
    "runs list": ["runs", "list", ...stored, ...json],
    "runs show": ["runs", "show", ...stored, ...json],
    "runs report": ["runs", "report", ...stored],
    ...(operation === "rotation" && { "rotate status": ["rotate", "status", ...target, ...json] }),
  };
  const metrics = operation === "repair" ? (await run(["check", ...stored, "-o", "prometheus"])).out : "";
  return { answers: await answersTo(questions, run), names: listMetrics(metrics) };
}
