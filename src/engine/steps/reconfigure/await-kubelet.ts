// Step kind `await-kubelet`: approves the CSR that a reconfigured kubelet submits, and verifies the kubelet as its clients would.
import { chainsToAnchor } from "../../../core/checks/certificates/issuer-checks.ts";
import type { CsrReview } from "../../../core/checks/in-cluster/diagnosis.ts";
import { reviewKubeletCsrs } from "../../../core/checks/in-cluster/review-csrs.ts";
import { certificatesIn } from "../../../core/checks/observe.ts";
import type { NodeName } from "../../../core/model/address.ts";
import { registeredNodeFromJson } from "../../../core/model/cluster/registered-node.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import type { AwaitKubeletStep, RequestedServing } from "../../../core/model/plan/reconfiguration.ts";
import { type Reason, makeReason } from "../../../core/model/reason.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { subjectAltNames } from "../../../core/pki/extensions.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import { csrRef, readCsrState } from "../../../core/plan/repair/csr-state.ts";
import { type RunContext, livePortsForNode, nodeOf } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";
import { nothingToUndo } from "../step-handler.ts";
import { awaitCondition, defineReconfigurationStep, finishRollback, runConnected } from "./define-step.ts";

export const awaitKubeletHandler = defineReconfigurationStep<AwaitKubeletStep>(awaitKubelet, {
  prepareUndo: async (context, steps) => ({
    ...(await nothingToUndo()),
    afterRestore: finishRollback(context, steps, awaitKubelet),
  }),
});

async function awaitKubelet(context: RunContext, step: AwaitKubeletStep): Promise<void> {
  await runConnected(context, step, (connected) =>
    awaitCondition(context, step, () => advance(connected, step)),
  );
  context.emit({ type: "reconfigured", what: "kubelet", name: nodeOf(context, step.id) });
}

/** Approves a CSR if that is the next thing needed. Returns what is still missing, or null. */
async function advance(context: RunContext, step: AwaitKubeletStep): Promise<Reason | null> {
  const [api, node] = [currentApi(context), nodeOf(context, step.id)];
  const object = await api.readJson({
    group: "",
    version: "v1",
    resource: "nodes",
    namespace: null,
    name: node,
  });
  const address = object && registeredNodeFromJson(object).address;
  if (address === null) return makeReason("node-unknown", { node });
  if (step.formerAddresses.includes(address))
    return makeReason("address-still-reported", { node, name: address });
  if (step.serving === null || (await isServing(context, node, step.serving, address)))
    return api.checkKubelet(node);
  return (
    (await approveRequest(context, step, step.serving)) ?? makeReason("serving-certificate-awaited", { node })
  );
}

/** Checks that the kubelet presents a valid certificate from the cluster CA for its address. */
async function isServing(
  context: RunContext,
  node: NodeName,
  serving: RequestedServing,
  address: string,
): Promise<boolean> {
  const served = await livePortsForNode(context, node).probes.served(serving.endpoint, context.signal);
  if (served.state !== "served" || isExpired(served, context.ports.clock.now())) return false;
  const [leaf, ...chain] = await readCertificates(context, serving.certificate);
  return (
    leaf !== undefined &&
    sha256Hex(leaf.der) === served.certificateSha256 &&
    subjectAltNames(leaf).some(({ value }) => value === address) &&
    chainsToAnchor(leaf, chain, await readCertificates(context, serving.authority))
  );
}

async function readCertificates({ ports }: RunContext, address: string): Promise<readonly Certificate[]> {
  const found = await ports.store.read(parseAddress(address));
  if (found.state === "absent") return [];
  try {
    return certificatesIn(found.bytes);
  } finally {
    found.bytes.fill(0);
  }
}

/** Approves the node's pending CSR, if it has one. Returns the reason if that must not be approved. */
async function approveRequest(
  context: RunContext,
  step: AwaitKubeletStep,
  { names, identity }: RequestedServing,
): Promise<Reason | null> {
  const [api, node] = [currentApi(context), nodeOf(context, step.id)];
  const facts = await api.readCsrs();
  const isControlPlane = step.apis.some((server) => server.node === node);
  const identities = new Map([[node, identity ?? { confirmedNames: [], isControlPlane }]]);
  const own = reviewKubeletCsrs({ ...facts, identities }).filter((review) => review.node === node);
  // A kubelet may request the address in its Node object before it updates that. Unless denied, it then waits for 15 minutes.
  for (const review of own)
    if (
      review.objection?.code === "name-not-of-node" &&
      review.names.some((name) => step.formerAddresses.includes(name))
    )
      await decide(context, step, review, "Denied");
  const accepted = own.find(
    (review) => review.objection === null && review.names.every((name) => names.includes(name)),
  );
  if (accepted === undefined) {
    const newest = own.toSorted((a, b) => b.createdAt - a.createdAt)[0];
    return newest
      ? makeReason("csr-names-refused", { name: newest.name, names: newest.names.join(", ") })
      : null;
  }
  if (await decide(context, step, accepted, "Approved"))
    await context.ports.failpoints.hit("kubelet.after-approval");
  return null;
}

/** Returns false if the CSR is no longer pending. */
async function decide(
  context: RunContext,
  step: AwaitKubeletStep,
  review: CsrReview,
  decision: "Approved" | "Denied",
): Promise<boolean> {
  const api = currentApi(context);
  const csr = await api.readJson(csrRef(review));
  if (csr === null || readCsrState(review, csr) !== "pending") return false;
  await context.journal.append({ type: "intent", step: step.id });
  await context.lock.fence();
  if (!(await api.decideCsr(csr, decision))) return false;
  context.emit({
    type: "reconfigured",
    what: decision === "Approved" ? "csr" : "stale-csr",
    name: review.name,
  });
  return true;
}
