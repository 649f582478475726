// Chooses the next step for nodes that have moved. Their processes cannot restart, so it precedes every renewal. Pure.
import type { NextStep } from "../../model/checks/next-step.ts";
import type { MoveAdvice } from "../../model/cluster/moved-node.ts";
import { distinct } from "../../model/distinct.ts";
import { isDueAuthority, type Situation, resolve } from "./situation.ts";

/** Returns null if no node has moved, or if an expired CA cannot be renewed without its key. */
export function moveStep(situation: Situation): NextStep | null {
  const { facts, findings } = situation;
  if (facts === null || !findings.some(({ code }) => code === "node-address-lost")) return null;
  const lost = facts.inventory.nodes.flatMap(({ node, lostAddresses = [] }) =>
    lostAddresses.map((one) => ({ node, ...one })),
  );
  // SSH knows the host keys only under the old addresses.
  const unverified = resolve(
    findings.find(
      ({ code, params }) => code === "node-unreachable" && params.error.code.startsWith("host-key-"),
    ),
  );
  if (unverified) return unverified;
  const unread = findUnread(situation);
  const due = findings.filter(isDueAuthority);
  const expired = due.filter(({ code }) => code === "authority-expired");
  const withKey = distinct(due.flatMap(({ name, params }) => (params.key === undefined ? [] : name)));
  if (unread === null && expired.some(({ name }) => !withKey.includes(name))) return null;
  return { code: "change-address", lost, authorities: expired.length > 0 ? withKey : [], unread };
}

function findUnread({ facts, findings, hasClusterFile, peers }: Situation): MoveAdvice["unread"] {
  if (!hasClusterFile && facts?.inventory.nodes[0]?.isWorker === true) return "control-plane";
  const unreachable = findings.filter(({ code }) => code === "node-unreachable");
  if (peers !== null || unreachable.some(({ severity }) => severity === "critical")) return "peers";
  return unreachable.length > 0 ? "workers" : null;
}
