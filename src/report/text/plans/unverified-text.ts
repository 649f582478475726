// Renders the sentences that qualify the "Done" line of a run.
import type { Plan } from "../../../core/model/plan/plan.ts";
import { lacksWriteTest, listUnverifiedProcesses } from "../../../core/plan/common/unverified.ts";
import { cliMessages } from "../../cli-messages.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { namesOnNodes } from "../names-on-nodes.ts";

/** Returns what a successful run of `plan` has not verified, and why. */
export function describeUnverified(plan: Plan, lang: Language): readonly string[] {
  const { unverifiedProcesses, unverifiedWrite } = cliMessages(lang);
  const { check } = messagesFor(lang);
  const nodes = new Set(plan.phases.flatMap((phase) => phase.nodes.map(({ node }) => node)));
  const names = namesOnNodes(listUnverifiedProcesses(plan), [...nodes], {
    list: check.comma,
    on: check.onNodes,
  });
  return [
    ...(names === "" ? [] : [unverifiedProcesses(names)]),
    ...(lacksWriteTest(plan) ? [unverifiedWrite] : []),
  ];
}
