// Plans `change-address`: moves nodes to new addresses, or the cluster to a new control-plane endpoint (ADR 0039). Pure.
import type { ApiAccess, RestartStep } from "../../model/plan/live-step.ts";
import type { AwaitKubeletStep, NodeMove } from "../../model/plan/reconfiguration.ts";
import type { Endpoint, LiveFacts } from "../../model/cluster/live.ts";
import { type NodeName, formatAddress } from "../../model/address.ts";
import type { Phase, Plan } from "../../model/plan/plan.ts";
import {
  type ReconfigurationDraft,
  type SettingsChange,
  buildConfigurePhase,
  buildEditConfigStep,
  completeReconfiguration,
  draftReconfiguration,
  mapNodeSteps,
} from "./draft.ts";
import { type ReconfigurationInput, findKubeletSetup, findProcess, refuseReconfiguration } from "./input.ts";
import type { ResolvedChange } from "./resolve-change.ts";
import { distinct } from "../../model/distinct.ts";
import {
  findRetiredHost,
  listSanValues,
  planSanChanges,
  requestSanChanges,
  withoutOldNames,
} from "./address-names.ts";
import { kubeletServerName } from "../../checks/certificates/kubelet-serving.ts";
import { listLeftovers, planAddressEdits, toReplacements } from "./address-files.ts";
import { makeReason } from "../../model/reason.ts";
import { orderAddressChange } from "./address-order.ts";
import { planRequestedServing, withKubeletSteps, withoutKubeletListener } from "./kubelet-steps.ts";
import { replaceHost } from "../../formats/hosts.ts";
import { replacedSlots } from "../copies/stages.ts";

/** @throws AppError `refused`, `reconfiguration-refused` */
export function planAddressChange(
  input: ReconfigurationInput,
  change: ResolvedChange,
  isOldEndpointGone: boolean,
): Plan {
  const edits = input.nodes.flatMap((node) => planAddressEdits(input, change, node));
  const sans = planSanChanges(input, change, isOldEndpointGone);
  // A repeated command finds these nodes already configured, and has only old names to remove.
  const pending = change.moves.filter(({ node }) => edits.some(({ object }) => object.address.node === node));
  const moved = {
    ...input,
    nodes: input.nodes.map((node) => ({ ...node, live: withNewAddresses(node.live, pending) })),
  };
  const live = moved.nodes.map((one) =>
    requestsServing(input, change, one.node) ? withoutKubeletListener(one.live) : one.live,
  );
  const { plan, apis } = draftReconfiguration(
    { ...input, request: requestSanChanges(input, sans) },
    edits,
    live,
  );
  const replaced = replacedSlots(plan);
  const unsigned = sans.find(({ slot, added }) => added.length > 0 && !replaced.has(slot.id));
  if (unsigned) throw refuseReconfiguration("not-signable", unsigned.slot.node, unsigned.slot.name);

  const adjusted = mapNodeSteps(plan.phases, (steps, node) =>
    steps.map((step) => {
      if (step.kind === "issue") return withoutOldNames(step, sans);
      return step.kind === "bounce" ? adjustRestart(step, node, { input, change, edits, pending }) : step;
    }),
  );
  const ordered = [
    ...orderAddressChange(moved, change, { ...plan, phases: adjusted }),
    ...planApiChanges(input, change, { apis, pending }),
  ];
  const forward = withKubeletSteps({ ...plan, phases: ordered }, planKubeletSteps(moved, change, apis));
  // After a rollback, a kubelet needs a certificate for its old address again.
  const returning = pending
    .filter(({ hasLeft }) => !hasLeft)
    .map((move) => ({ ...move, from: move.to, to: move.from }));
  const backward = [...planKubeletSteps(input, { ...change, moves: returning }, apis).values()].map(
    (step) => ({ ...step, id: `${step.id}/rollback`, isForRollback: true }) as const,
  );
  const phases = forward.toSpliced(
    forward.findIndex(({ id }) => id === "stage") + 1,
    0,
    ...buildConfigurePhase(backward),
  );

  const oldHosts = [...change.moves.map(({ from }) => from), findRetiredHost(input, change) ?? []].flat();
  return completeReconfiguration(plan, phases, {
    kind: "address",
    moves: change.moves,
    endpoint: change.endpoint,
    keptNames: distinct(sans.flatMap(({ kept }) => kept)),
    leftovers: listLeftovers(input.nodes, edits, oldHosts),
  });
}

function requestsServing(
  { facts }: ReconfigurationInput,
  { moves }: ResolvedChange,
  node: NodeName,
): boolean {
  return moves.some((move) => move.node === node) && findKubeletSetup(facts, node)?.requestsServing === true;
}

/** Returns a node's processes with the listeners that they have after the run. */
function withNewAddresses(live: LiveFacts, all: readonly NodeMove[]): LiveFacts {
  const { inventory } = live;
  const moves = all.filter(({ node }) => node === inventory.node);
  if (moves.length === 0) return live;
  const move = (endpoint: Endpoint): Endpoint => ({ ...endpoint, host: replaceHost(endpoint.host, moves) });
  const processes = inventory.processes.map(({ endpoints, health, ...process }) => ({
    ...process,
    endpoints: endpoints.map((one) => ({
      ...one,
      id: one.id.replace(`/${one.endpoint.host}:`, `/${move(one.endpoint).host}:`),
      endpoint: move(one.endpoint),
    })),
    health: health.form === "http" ? { ...health, endpoint: move(health.endpoint) } : health,
  }));
  const etcd = inventory.etcd && { ...inventory.etcd, clients: inventory.etcd.clients.map(move) };
  // An unhealthy kubelet is restarted first. One that dials a lost address would delay every static pod.
  const states = new Map(live.processes);
  const [kubelet, left] = [states.get("kubelet"), moves.find(({ hasLeft }) => hasLeft)];
  if (kubelet && left)
    states.set("kubelet", { ...kubelet, healthFailure: makeReason("address-gone", { name: left.from }) });
  return { ...live, processes: states, inventory: { ...inventory, processes, etcd } };
}

interface Drafted {
  readonly input: ReconfigurationInput;
  readonly change: ResolvedChange;
  readonly edits: readonly SettingsChange[];
  readonly pending: readonly NodeMove[];
}

function adjustRestart(
  step: RestartStep,
  node: NodeName,
  { input, change: { redirects }, edits, pending }: Drafted,
): RestartStep {
  const { consumer, drains: _, ...undrained } = step;
  const own = input.nodes.find((one) => one.node === node);
  const path = own && findProcess(own, consumer)?.manifest;
  const files = edits
    .filter(({ consumers }) => consumers.includes(consumer))
    .map(({ object }) => object.address)
    .filter((file) => file.node === node);
  const manifest = files.find((file) => file.path === path);
  const isStranded = pending.some((move) => move.hasLeft && (move.node === node || redirects.length > 0));
  return {
    ...(manifest
      ? { ...undrained, consumer, changedManifest: formatAddress(manifest), isRestartedByKubelet: true }
      : step),
    ...(files.some((file) => file.path.includes("/systemd/")) && { reloadsUnit: true }),
    ...(isStranded && consumer !== "kubelet" && { failsAfterRollback: true }),
    // etcd serves no client before it has a quorum.
    ...(consumer === "etcd" &&
      redirects.length > 0 && {
        demands: step.demands.filter(({ endpoint }) => redirects.some(({ port }) => port === endpoint.port)),
      }),
  };
}

function planKubeletSteps(
  input: ReconfigurationInput,
  change: ResolvedChange,
  apis: readonly ApiAccess[],
): ReadonlyMap<NodeName, AwaitKubeletStep> {
  const { facts } = input;
  return new Map(
    input.nodes.flatMap((one): readonly [NodeName, AwaitKubeletStep][] => {
      const { node } = one;
      const moves = change.moves.filter((move) => move.node === node);
      if (moves.length === 0) return [];
      const present = listSanValues(facts.slots.get(`${node}/${kubeletServerName}`));
      const names = [node, ...present.map((name) => replaceHost(name, moves)), ...moves.map(({ to }) => to)];
      const serving = requestsServing(input, change, node) ? planRequestedServing(facts, one, names) : null;
      return [
        [
          node,
          {
            kind: "await-kubelet",
            id: `${node}/await-kubelet`,
            apis,
            formerAddresses: moves.map(({ from }) => from),
            serving,
          },
        ],
      ];
    }),
  );
}

function planApiChanges(
  { nodes }: ReconfigurationInput,
  { serverMoves, endpoint }: ResolvedChange,
  { apis, pending }: Pick<ReconfigurationDraft & Drafted, "apis" | "pending">,
): readonly Phase[] {
  const edit = { form: "yaml", moves: toReplacements(serverMoves), endpoint } as const;
  const proxy = buildEditConfigStep(apis, "kube-system/kube-proxy", ["kubeconfig.conf", "config.conf"], edit);
  const configMaps = [
    buildEditConfigStep(apis, "kube-system/kubeadm-config", ["ClusterConfiguration", "ClusterStatus"], edit),
    buildEditConfigStep(apis, "kube-public/cluster-info", ["kubeconfig"], edit),
    proxy,
  ];
  return buildConfigurePhase([
    ...(serverMoves.length > 0 || endpoint !== null ? configMaps : []),
    {
      kind: "restart-proxy",
      id: `${apis[0]?.node}/restart-proxy`,
      apis,
      after: proxy.id,
      nodes: nodes.map(({ node }) => node),
      movedNodes: distinct(pending.map(({ node }) => node)),
    },
  ]);
}
