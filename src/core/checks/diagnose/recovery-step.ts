// Converts the recommended next step for the stored certificates (core/plan/next-step/next-step.ts) into a step that `diagnose` can display.
import type { DiagnosisStep, Diagnosis } from "../../model/checks/diagnosis.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { NextStep, Renewal } from "../../model/checks/next-step.ts";
import { replacesAuthority } from "../../model/cluster/owner.ts";
import { isReplaceable, isWrongKubeconfig } from "../kubeconfigs/user-kubeconfigs.ts";
import { clockEvidence, isOnlyActivityGap } from "./clock-evidence.ts";
import type { NodeKnowledge } from "./knowledge.ts";

/** Returns the recommended step that repairs the stored certificates, or null if they need no repair. */
export function recoveryStep(node: NodeKnowledge): DiagnosisStep | null {
  if (node.isBusy === true) return { code: "run" };
  // Until the clock is correct, no date is reliable and a renewal is refused.
  const clock = clockEvidence(node);
  if (clock.length > 0) return { code: isOnlyActivityGap(clock) ? "compare-clock" : "clock" };
  return node.next === undefined ? null : toStep(node.next);
}

/** Returns the findings that the next step resolves with their own advice, instead of a renewal. */
function listAdvised({ next }: NodeKnowledge): readonly AnyFinding[] {
  return next?.code === "resolve-finding" ? [next.finding] : (next?.fixes ?? []);
}

/** Returns the next step of `check` if it is about one of the certificates or precedes their repair, otherwise null. */
export function stepForCertificates(
  certificates: Diagnosis["certificates"],
  node: NodeKnowledge,
): DiagnosisStep | null {
  const advised = listAdvised(node);
  const isListed = ({ slot }: AnyFinding): boolean =>
    slot !== null && certificates.some((one) => one.slot === slot);
  if (!advised.some(isListed))
    return node.findings.some((one) => one.severity !== "info" && isListed(one))
      ? stepForOtherProblems(node)
      : null;
  const [only, ...others] = advised;
  return only &&
    others.length === 0 &&
    isWrongKubeconfig(only) &&
    isReplaceable(only.params) &&
    !only.params.isLinked
    ? { code: "kubeconfig", from: only.params.original, to: only.params.path }
    : { code: "next-step" };
}

/** Returns the next step of `check` for problems on this node that cause no failure, or null if there are none. */
export function stepForOtherProblems(node: NodeKnowledge): DiagnosisStep | null {
  if (node.findings.every(({ severity }) => severity === "info")) return null;
  return recoveryStep(node) ?? (listAdvised(node).length > 0 ? { code: "next-step" } : null);
}

/** Maps a next step to the single command that `diagnose` advises. A complex step maps to `check`, which prints it in full. */
function toStep(next: NextStep): DiagnosisStep | null {
  if (next.code !== "fix-files" && next.fixes !== undefined) return { code: "next-step" };
  switch (next.code) {
    case "none":
    case "verify":
    case "diagnose":
    case "update-copies":
    case "fix-files":
      return null;
    case "run-as-root":
      return { code: "as-root" };
    case "resume":
      return { code: "run" };
    case "change-address":
      return next;
    case "renew":
      return next.thenUpdatesCopies ? { code: "next-step" } : renewalStep(next);
    case "request-signing":
      return { code: (next.slots ?? next.replaced) === undefined ? "request" : "next-step" };
    case "repair-files":
      return { code: "replace", repair: next };
    case "restore-lost-files":
      if (next.isDisputed) return { code: "next-step" };
      return next.files[0] === undefined ? null : { code: "find", path: next.files[0].path };
    case "use-control-plane":
      return next.isDue ? { code: "check" } : null;
    case "confirm-ca":
    case "confirm-clock":
    case "restore-certificates":
    case "resolve-refusals":
      return { code: "check" };
    case "resolve-finding":
      return findingStep(next.finding);
  }
}

function renewalStep(renewal: Renewal): DiagnosisStep {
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

/** Returns the step for a finding, or null if the finding does not take priority over the step that a log line suggests. */
function findingStep({ code, params }: AnyFinding): DiagnosisStep | null {
  if (code === "authority-renamed" || code === "authority-expired") return { code: "check" };
  const owner = "obstacle" in params && params.obstacle?.code === "owned" ? params.obstacle.owner : undefined;
  const procedure = owner?.ways.find(
    ({ for: purpose, on }) =>
      ["all", "kubeconfig", "copy-from-server", "etcd-down", "sign"].includes(purpose) && on === "node",
  );
  // `check` explains the consequences of a new CA, or reports that no procedure is known.
  if (owner !== undefined && owner.ways.every(replacesAuthority)) return { code: "check" };
  return owner === undefined || procedure === undefined
    ? null
    : {
        code: "owner",
        title: owner.title,
        run: procedure.run,
        ...(procedure.earlier && { since: procedure.since }),
        ...(procedure.signs && { signs: procedure.signs }),
        ...(procedure.for === "kubeconfig" && { isCopy: true }),
        ...(procedure.for === "copy-from-server" && { isCopy: true, isFromServer: true }),
        ...(procedure.for === "etcd-down" && { isOnAllServers: true }),
      };
}
