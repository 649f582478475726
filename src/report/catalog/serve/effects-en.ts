// English: the effect of a problem on its cluster, with which a row of the overview begins.
import type { CallEffect } from "../../../core/model/cluster/in-cluster.ts";
import { localTime } from "../../local-time.ts";
import { rejectsNewPods } from "./cluster-status.ts";

const day = (at: number, now: number): string => localTime(now, "en").day(at);

function requests(effect: CallEffect): string {
  if (effect.code === "api-unavailable") return `The API ${effect.groupVersion} is unavailable.`;
  if (effect.code === "conversion-fails")
    return `Some versions of ${effect.resource} cannot be read or written.`;
  if (effect.code === "none") return "No requests are affected.";
  const { resources, isPartial } = effect;
  const cause = "because a webhook is failing";
  if (rejectsNewPods(effect))
    return `Pods cannot be created${isPartial ? " if they match a failing webhook" : `, ${cause}`}.`;
  const [first = "*", ...others] = resources;
  const targets = first === "*" ? "" : ` for ${first}${others.length > 0 ? " and other resources" : ""}`;
  return `Some requests${targets} are rejected, ${cause}.`;
}

export const effectsEn = {
  down: "The control plane is down.",
  failing: "The control plane is failing.",
  requests,
  failsWithoutRenewal: (at: number, now: number) =>
    `Without a renewal, the control plane starts to fail on ${day(at, now)}.`,
  clientsFailWithoutRenewal: (at: number, now: number) =>
    `Without a renewal, some connections start to fail on ${day(at, now)}.`,
  failsWithoutRestart: (at: number, now: number) =>
    `Without a restart, some connections start to fail on ${day(at, now)}.`,
  mayFail: "Some clients or components may fail to connect.",
  nodesAffected: "Pods on some nodes may not start or be reachable.",
  blocked: "No renewal or repair can start.",
  kubeletCalls: "Logs, exec and metrics may fail on some nodes.",
  webhookSkipped: "Requests are admitted without a webhook's checks.",
  backendAtRisk: "Calls to a webhook or an aggregated API may fail.",
  workloadsMayFail: "Some workloads or clients may fail to connect.",
  partlyChecked: "Partly checked: an expired certificate may go unnoticed.",
  nodesUnknown: (count: number) => `The state of ${count === 1 ? "1 node" : `${count} nodes`} is unknown.`,
  unknown: "The state of the cluster is unknown.",
  noPlan: "No plan could be created.",
};
