// The next step for the stored certificates, as a step of `diagnose`. It is decided in core/plan/next-step.ts, as for every other command.
import { replacesAuthority } from "../../model/owner.ts";
import type { Step } from "../../model/diagnosis.ts";
import type { AnyFinding } from "../../model/finding.ts";
import type { NextStep, Renewal } from "../../model/next-step.ts";
import { clockEvidence, isOnlyAsked } from "./clock-evidence.ts";
import type { NodeKnowledge } from "./knowledge.ts";

/** Returns null if the stored certificates need nothing. */
export function recoveryStep(node: NodeKnowledge): Step | null {
  if (node.isBusy === true) return { code: "run" };
  // Until the clock is right every date is a guess, and a renewal is refused.
  const clock = clockEvidence(node);
  if (clock.length > 0) return { code: isOnlyAsked(clock) ? "compare-clock" : "clock" };
  return node.next === undefined ? null : toStep(node.next);
}

/** `diagnose` ends with one command. For a step that needs explaining, that is `check`, which prints the step in full. */
function toStep(next: NextStep): Step | null {
  switch (next.code) {
    case "none":
    case "verify":
    case "diagnose":
    case "update-copies":
      return null;
    case "run-as-root":
      return { code: "as-root" };
    case "resume":
      return { code: "run" };
    case "renew":
      return renewalStep(next);
    case "request-signing":
      return { code: "request" };
    case "repair-files":
      return { code: "replace", repair: next };
    case "restore-lost-files":
      return next.files[0] === undefined ? null : { code: "find", path: next.files[0].path };
    case "use-control-plane":
      return next.isDue ? { code: "check" } : null;
    case "confirm-ca":
    case "resolve-refusals":
      return { code: "check" };
    case "resolve-finding":
      return findingStep(next.finding);
  }
}

function renewalStep(renewal: Renewal): Step {
  const { authorities, recreatedAuthorities, peers } = renewal;
  const members = peers !== undefined && "members" in peers ? peers.members : null;
  if (authorities.length > 0)
    return { code: "authority", authorities, renewal, ...(members !== null && { members }) };
  if (peers !== undefined) return { code: "init", members };
  const [authority] = recreatedAuthorities;
  return authority === undefined
    ? { code: "renew", slots: [], sans: renewal.addSans.map(({ value }) => value), renewal }
    : { code: "recreate", authority, renewal };
}

/** Returns null for a finding that does not stand in the way of what a log line calls for. */
function findingStep({ code, params }: AnyFinding): Step | null {
  if (code === "authority-renamed" || code === "authority-expired") return { code: "check" };
  const owner = "obstacle" in params && params.obstacle?.code === "owned" ? params.obstacle.owner : undefined;
  const way = owner?.ways.find(
    ({ for: purpose, on }) => ["all", "kubeconfig"].includes(purpose) && on === "node",
  );
  // `check` says what a new CA costs, or that no procedure is known.
  if (owner !== undefined && owner.ways.every(replacesAuthority)) return { code: "check" };
  return owner === undefined || way === undefined
    ? null
    : { code: "owner", title: owner.title, run: way.run, ...(way.for === "kubeconfig" && { isCopy: true }) };
}
