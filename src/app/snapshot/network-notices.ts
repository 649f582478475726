// Finds what would break when the operator removes the old addresses. A failed read is reported, and never blocks the change.
import { toFailureReason } from "../../core/model/error-reason.ts";
import { isAppError, orError } from "../../core/model/errors.ts";
import type { AddressNotice } from "../../core/model/plan/address-notice.ts";
import type { NodeMove } from "../../core/model/plan/reconfiguration.ts";
import { listOldHosts } from "../../core/plan/reconfigure/address-names.ts";
import type { ReconfigurationInput } from "../../core/plan/reconfigure/input.ts";
import { listPluginNotices } from "../../core/plan/reconfigure/network-plugin.ts";
import type { ResolvedChange } from "../../core/plan/reconfigure/resolve-change.ts";
import { readNetworkPlugin } from "../../drivers/kubernetes/in-cluster/read-network-plugin.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { queryApi } from "./settings.ts";
import type { SnapshotWithFacts } from "./snapshot.ts";

export async function readNetworkNotices(
  snapshot: SnapshotWithFacts,
  input: ReconfigurationInput,
  change: ResolvedChange,
): Promise<readonly AddressNotice[]> {
  const [secondaries, plugin] = await Promise.all([
    inParallel(change.moves, maxConcurrentNodes, (move) => checkSecondary(snapshot, move)),
    checkPlugin(snapshot, input, change),
  ]);
  return [...secondaries.flat(), ...plugin];
}

async function checkSecondary(
  { nodes }: SnapshotWithFacts,
  { hasLeft, ...move }: NodeMove,
): Promise<readonly AddressNotice[]> {
  const network = nodes.find(({ name }) => name === move.node)?.live?.port.network;
  if (hasLeft || move.from.includes(":") || network === undefined) return [];
  const found = await orError(network.losesBothAddresses(move));
  if (found === false) return [];
  return [
    { code: "secondary-address", ...move, ...(isAppError(found) && { reason: toFailureReason(found) }) },
  ];
}

async function checkPlugin(
  snapshot: SnapshotWithFacts,
  input: ReconfigurationInput,
  change: ResolvedChange,
): Promise<readonly AddressNotice[]> {
  const plugin = input.names && (await orError(queryApi(snapshot, readNetworkPlugin)));
  if (plugin === null) return [{ code: "plugin-unknown" }];
  if (isAppError(plugin)) return [{ code: "plugin-unknown", reason: toFailureReason(plugin) }];
  return listPluginNotices(
    plugin,
    listOldHosts(input, change),
    change.moves.map(({ node }) => node),
  );
}
