// Reads what a command needs to know about its target, once and in parallel (ADR 0035).
import type { Facts } from "../../core/checks/facts.ts";
import type { FileReader } from "../../engine/ports/store.ts";
import { allInOrder, inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { type Place, isThisMachine } from "../target/place.ts";
import { type Target, requireNodes, openTargetFiles } from "../target/target.ts";
import { withClockGaps } from "./clock-gaps.ts";
import { findCommonProfile, isGeneric } from "./common-profile.ts";
import type { FileCache } from "./file-cache.ts";
import { identifyNode } from "./gather.ts";
import { readIssuedUsers } from "./issued-users.ts";
import { listTemporaries } from "./leftover-files.ts";
import { withLostAddresses } from "./lost-addresses.ts";
import { openMainState, readRuns } from "./read-runs.ts";
import { readRunRecords } from "./run-records.ts";
import {
  type Needs,
  type NodeSnapshot,
  type Snapshot,
  orUnread,
  mergeNodes,
  type LiveState,
} from "./snapshot.ts";

/** Returns the state of a target. Unless `afterRead` is `keep`, no file contents stay in memory. @throws the errors of {@link withSnapshot} */
export function readSnapshot(target: Target, needs: Needs): Promise<Snapshot> {
  return withSnapshot(target, needs, async (snapshot) => snapshot);
}

/**
 * Reads a target and runs `use`, which can still access the contents of the files. They are zeroed afterwards.
 * @throws AppError `profiles-differ`, the error that prevents reading a single node, and the errors of `requireNodes`
 */
export async function withSnapshot<T>(
  target: Target,
  needs: Needs,
  use: (snapshot: Snapshot) => Promise<T>,
): Promise<T> {
  requireNodes(target);
  const { afterRead } = needs;
  const opened: FileCache[] = [];
  const ended = needs.live && new AbortController();
  try {
    const read = (place: Place, choice = target.choice) =>
      orUnread(target, needs, place, async () => {
        let files: FileCache | undefined;
        try {
          files = openTargetFiles(target, place, { keepsFiles: afterRead === "keep" });
          opened.push(files);
          return await readNode(target, needs, { place, files, choice });
        } finally {
          const isDone = afterRead === "close" || afterRead === "disconnect";
          if (isDone && target.kind === "cluster" && !isThisMachine(place)) files?.close();
        }
      });
    const disconnects = afterRead === "disconnect" && target.kind === "cluster";
    const detected = await inParallel(target.places, maxConcurrentNodes, async (place) => {
      const one = await read(place);
      // A generic node may have to be read again, with the profile of the others.
      if (disconnects && !("facts" in one && isGeneric(one.facts))) await place.close();
      return one;
    });
    const parts = detected.flatMap((one) => ("facts" in one ? one.facts : []));
    const results = await inParallel(detected, maxConcurrentNodes, async (one) => {
      if (!("facts" in one && isGeneric(one.facts))) return one;
      const id = findCommonProfile(one.facts, parts);
      const final = id === null ? one : await read(one.place, { ...target.choice, id });
      if (disconnects) await one.place.close();
      return final;
    });
    const merged = mergeNodes(target, needs, results);
    const { nodes } = merged;
    const state = openMainState(target, nodes);
    const stored: Snapshot = {
      ...nothingLive,
      ...merged,
      target,
      at: needs.at,
      runs: [],
      state,
      store: routeReads(nodes),
    };
    const [runs, snapshot] = await allInOrder([
      needs.runs === true ? readRuns(target, nodes, state) : [],
      ended ? import("./live.ts").then(({ readLive }) => readLive(stored, needs, ended.signal)) : stored,
    ]);
    const whole = { ...snapshot, runs };
    if (needs.oldBackups !== true || runs.length === 0) return await use(whole);
    const { readOldBackups } = await import("./old-backups.ts");
    return await use({ ...whole, oldBackups: await readOldBackups(whole) });
  } finally {
    ended?.abort();
    for (const files of opened) files.close();
  }
}

const nothingLive: LiveState = { live: [], members: [], outsideMembers: [] };

interface NodeSource extends Pick<Target, "choice"> {
  readonly place: Place;
  readonly files: FileCache;
}

async function readNode(
  target: Target,
  needs: Needs,
  { place, files, choice }: NodeSource,
): Promise<NodeSnapshot> {
  const readRecords = async () =>
    needs.runs === true ? readRunRecords(place, target.cluster?.name ?? null, needs.oldBackups) : null;
  // Over SSH, the records share the round trips of the files. If both fail, the error of the files is reported.
  const records = target.kind === "cluster" && place.isRemote === true ? readRecords() : undefined;
  records?.catch(() => {});
  const discovery = await identifyNode(place, choice, files);
  if (needs.requiresRenewable === true && discovery.readOnlyError)
    throw await (await import("./read-only-error.ts")).withProceduresOfNames(discovery, needs);
  const readFacts = async (): Promise<Facts> => {
    const found = await withLostAddresses(place, discovery.view, await discovery.readFacts(needs));
    needs.onFiles?.(found);
    return needs.clockGaps === true ? withClockGaps(target, place, found) : found;
  };
  const [facts, runs, issuedUsers] = await allInOrder([
    readFacts(),
    records ?? readRecords(),
    needs.issuedUsers === true ? readIssuedUsers(place) : [],
  ]);
  const temporaries =
    needs.runs === true && place.isLocal ? await listTemporaries(discovery.view, facts) : [];
  const name = facts.inventory.nodes[0]?.node ?? "";
  const node = { place, name, facts, runs, issuedUsers, temporaries, files, discovery, live: null };
  return needs.live ? (await import("./live.ts")).withProcesses(node, needs.live) : node;
}

function routeReads(nodes: readonly NodeSnapshot[]): FileReader {
  const byName = new Map(nodes.map(({ name, files }) => [name, files]));
  return {
    async read(address) {
      const files = byName.get(address.node) ?? (nodes.length === 1 ? nodes[0]?.files : undefined);
      if (files === undefined) throw new TypeError(`no node ${address.node}`);
      return files.read(address);
    },
  };
}
