// Opens sessions on file trees, as the command line does.
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openLocalPlace } from "../../src/app/target/local-place.ts";
import type { Place } from "../../src/app/target/place.ts";
import { openNode, type Target, type TargetOptions } from "../../src/app/target/target.ts";
import type { Cluster, ClusterNode, NodeRole } from "../../src/core/model/cluster/cluster.ts";
import { defaultRenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";

const options: TargetOptions = {
  environment: {},
  allowLinksTo: [],
  live: null,
  choice: { id: null, params: {} },
  stateDirectory: null,
  isMachineClock: false,
};

/** Opens a session on a single node, whose runs are stored below its own root. */
export function nodeSession(root: string, change: Partial<TargetOptions> = {}): Target {
  return openNode(root, { ...options, ...change });
}

/** Opens a session with trees as the nodes of a cluster, and the operator's state in a fresh directory. */
export function clusterSession(
  nodes: readonly { readonly name: string; readonly root: string; readonly roles?: readonly NodeRole[] }[],
  change: Partial<Pick<Target, "environment">> & { readonly name?: string } = {},
): Target {
  const { environment = {}, name = "prod" } = change;
  const described = nodes.map(({ name: node, root, roles = ["control-plane", "etcd"] }): ClusterNode => ({
    name: node,
    address: null,
    roles,
    reach: { kind: "root", root },
  }));
  const stateDirectory = join(mkdtempSync(join(tmpdir(), "perennial-operator-")), "state");
  const places = described.map((node, index) =>
    openLocalPlace({ ...options, environment, node, root: nodes[index]?.root ?? "" }),
  );
  const cluster: Cluster = {
    name,
    profile: null,
    params: {},
    nodes: described,
    upkeep: defaultRenewalPolicy,
  };
  return { ...options, kind: "cluster", cluster, places, stateDirectory, environment };
}

/** Returns a place that treats a tree as the root of a remote machine. `change` receives that place and returns overrides. */
export function fakeRemotePlace(
  name: string,
  root: string,
  change: (place: Place) => Partial<Place> = () => ({}),
): Place {
  const reach = { kind: "ssh", user: "ops", port: null, identityFile: null, jump: null } as const;
  const node: ClusterNode = {
    name,
    address: null,
    roles: ["control-plane", "etcd"],
    reach: { ...reach, sshConfig: null, sudo: true, host: name },
  };
  const { isLocal: _, ...near } = openLocalPlace({ ...options, node, root });
  const place = { ...near, root: "/", isRemote: true } as const;
  return { ...place, ...change(place) };
}

/** Marks the session's places as live nodes, although no process runs in a tree. */
export function asDialled(session: Target): Target {
  return { ...session, places: session.places.map((place) => ({ ...place, canConnect: true })) };
}
