// Plans `csr migrate-kubelets`: one node after the other gets `serverTLSBootstrap` and a certificate from the cluster CA. Pure.
import type { Facts } from "../../checks/facts.ts";
import { createNameCheck } from "../../checks/in-cluster/csr-names.ts";
import { controllerManagerConsumer } from "../../checks/nodes/consumers.ts";
import { isAtLeast } from "../../checks/restart/reloads.ts";
import type { NodeName } from "../../model/address.ts";
import type { NodeIdentity } from "../../model/pki/kubelet-csr.ts";
import type { Plan } from "../../model/plan/plan.ts";
import type { AwaitKubeletStep } from "../../model/plan/reconfiguration.ts";
import { toClusterInput } from "../renew/build.ts";
import {
  type SettingsChange,
  buildConfigurePhase,
  buildEditConfigStep,
  completeReconfiguration,
  draftReconfiguration,
} from "./draft.ts";
import {
  type ConfiguredNode,
  type ReconfigurationInput,
  extendIdentity,
  findKubeletSetup,
  findProcess,
  listReportedNames,
  previewEdit,
  refuseReconfiguration,
  requireAllNodes,
} from "./input.ts";
import { planRequestedServing, withKubeletSteps, withoutKubeletListener } from "./kubelet-steps.ts";

const edit = { form: "server-tls-bootstrap" } as const;

/**
 * @param isReviewed whether an operator reads the plan before it is applied
 * @throws AppError `refused`, `reconfiguration-refused`
 */
export function planKubeletServing(input: ReconfigurationInput, isReviewed: boolean): Plan {
  const { facts, frame, otherNodes } = input;
  requireAllNodes(input);
  const nodes = input.nodes.filter((node) => findProcess(node, "kubelet") !== undefined);
  checkSigners(input);
  const reviewed = new Map(nodes.map((one) => [one.node, identify(input, one, true)]));
  checkNames({ ...input, identities: reviewed }, nodes, "name-refused");
  if (!isReviewed) {
    checkNames(input, nodes, "name-needs-review");
    for (const node of nodes) requireOwnNames(input, node);
  }
  const clusterInput = {
    ...toClusterInput(frame),
    takesSnapshot: false,
    batch: { form: "nodes", count: 1 },
  } as const;
  const { plan, apis } = draftReconfiguration(
    { ...input, frame: { ...frame, clusterInput } },
    nodes.flatMap((node) => planConfigChange(facts, node)),
    input.nodes.map(({ live }) => withoutKubeletListener(live)),
  );
  const steps = new Map(
    nodes.map((one): [NodeName, AwaitKubeletStep] => {
      const { node } = one;
      const serving = planRequestedServing(facts, one, {
        names: listReportedNames(input, node),
        identity: identify(input, one, isReviewed),
      });
      if (serving === null) throw refuseReconfiguration("not-kubeadm", node);
      return [
        node,
        { kind: "await-kubelet", id: `${node}/await-kubelet`, apis, formerAddresses: [], serving },
      ];
    }),
  );
  // Before 1.24, the ConfigMap's name includes the version.
  const version = nodes.flatMap((node) => findProcess(node, "kube-apiserver")?.version ?? [])[0] ?? null;
  const suffixes =
    version === null || isAtLeast(version, 1, 24)
      ? [""]
      : ["", `-${version.split(".").slice(0, 2).join(".")}`];
  const configMaps = suffixes.map((suffix) =>
    buildEditConfigStep(apis, `kube-system/kubelet-config${suffix}`, ["kubelet"], edit),
  );
  const phases = [...withKubeletSteps(plan, steps), ...buildConfigurePhase(configMaps)];
  return completeReconfiguration(plan, phases, { kind: "kubelet-serving", skippedNodes: otherNodes });
}

function planConfigChange(
  facts: Facts,
  { node, files, servingOverride }: ConfiguredNode,
): readonly SettingsChange[] {
  const { requestsServing, servingSource = "" } = findKubeletSetup(facts, node) ?? {};
  if (requestsServing === true) return [];
  if (servingOverride !== null) throw refuseReconfiguration("serving-configured", node, servingOverride);
  const file = files.find(({ object }) => object.address.path === servingSource);
  if (file === undefined || previewEdit(file, edit) === file.text)
    throw refuseReconfiguration("not-editable", node, servingSource);
  return [{ object: file.object, edit, consumers: ["kubelet"] }];
}

/** With an external CA, kubeadm turns off the signer of the controller-manager. */
function checkSigners({ facts }: ReconfigurationInput): void {
  const managers = facts.inventory.nodes.flatMap(({ consumers }) =>
    consumers.filter(({ name }) => name === controllerManagerConsumer),
  );
  if (managers.length === 0) throw refuseReconfiguration("no-control-plane");
  const unable = managers.find(({ signing }) => signing === undefined);
  if (unable) throw refuseReconfiguration("no-signer", unable.node);
}

/**
 * A self-signed certificate confirms nothing, and the cluster file has one address for a node. An operator who reads the plan
 * confirms the others with which a control-plane node is configured. Its interfaces do not count, because they may hold a virtual IP.
 */
function identify(
  input: ReconfigurationInput,
  { node, nodeIps, serverAddresses }: ConfiguredNode,
  isReviewed: boolean,
): NodeIdentity {
  return extendIdentity(input, node, ({ isControlPlane }) =>
    isReviewed && isControlPlane ? [...nodeIps, ...serverAddresses] : [],
  );
}

/** A kubelet requests the names in its Node object, so they can be reviewed before it gives up its present certificate. */
function checkNames(
  { names, identities }: ReconfigurationInput,
  nodes: readonly ConfiguredNode[],
  why: "name-refused" | "name-needs-review",
): void {
  if (names?.nodes == null || names.services === null) throw refuseReconfiguration("api-down");
  const checkName = createNameCheck({
    ...names,
    nodes: names.nodes,
    services: names.services,
    identities,
  });
  for (const { node } of nodes) {
    const registered = names.nodes.find(({ name }) => name === node);
    if (registered === undefined) throw refuseReconfiguration("not-registered", node);
    const refused = registered.addresses.find(({ address }) => checkName(registered, address) !== null);
    if (refused) throw refuseReconfiguration(why, node, refused.address);
  }
}

/** A kubelet writes its own Node object, so it could claim any name outside the cluster. */
function requireOwnNames(input: ReconfigurationInput, { node, heldAddresses }: ConfiguredNode): void {
  const other = listReportedNames(input, node).find((name) => name !== node && !heldAddresses.includes(name));
  if (other !== undefined) throw refuseReconfiguration("name-unconfirmed", node, other);
}
