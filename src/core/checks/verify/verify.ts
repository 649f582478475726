// Finds problems with the running processes of a node. Stored files are covered by `check`. Pure.
import { type Address, addressAt } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { RunningState } from "../../model/checks/verification.ts";
import {
  hostPort,
  type ProcessSlot,
  type ServedFacts,
  type ServingEndpoint,
  type SupervisorRef,
} from "../../model/cluster/live.ts";
import type { Owner } from "../../model/cluster/owner.ts";
import type { EtcdClient } from "../../model/cluster/quorum.ts";
import { isExpired } from "../../model/pki/validity.ts";
import { type Reason, foreignText, noReason } from "../../model/reason.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import {
  kubeletVerification,
  isWithheldOnExpiry,
  kubeletServerName,
} from "../certificates/kubelet-serving.ts";
import { type Facts, isSlotExpired } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { findConsumerKind } from "../nodes/consumers.ts";
import { findReloadSupport } from "../restart/reloads.ts";
import { checkStaleProcess, describeSupervisor } from "./stale-process.ts";
import { sweepFindings } from "./sweep-findings.ts";
import { listUnknownHealth } from "./unknown-health.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** `path` is the file with the certificate that should be served. */
    "served-differs": {
      readonly endpoint: string;
      readonly consumer: string;
      readonly serialHex: string;
      readonly notAfter: number;
      readonly storedSerialHex: string;
      readonly path: string;
      /** The expiry date of the stored certificate. Set if an older certificate was restored on disk. */
      readonly storedNotAfter?: number;
      /** The process reloads its files automatically, within about a minute. */
      readonly reloads?: true;
    };
    /** `storedNotAfter` is null if the process generates its own certificate. */
    "served-expired": {
      readonly endpoint: string;
      readonly consumer: string;
      readonly serialHex: string;
      readonly notAfter: number;
      readonly storedNotAfter: number | null;
      /** The tool that renews the certificate instead of Perennial. */
      readonly owner?: Owner;
    };
    "endpoint-unreachable": SupervisorRef & {
      readonly endpoint: string;
      readonly consumer: string;
      readonly reason: Reason;
    };
    /** `detail` says why the process is unhealthy; it is empty in the other states. */
    "process-down": SupervisorRef & {
      readonly consumer: string;
      readonly state: "exited" | "absent" | "off" | "unwell";
      readonly detail: Reason;
      /** Set for a failed unit that no profile lists, which `renew` does not start. */
      readonly hasFailed?: true;
    };
    /** It is unknown whether the process is running. */
    "process-unseen": { readonly consumer: string; readonly through: string; readonly reason?: Reason };
    /** `detail` is the reason, the alarm type or etcd's own message. It is empty for `no-leader`. */
    "etcd-unwell": SupervisorRef & {
      readonly problem: "no-read" | "alarm" | "no-leader" | "errors" | "no-status";
      readonly client?: EtcdClient;
      readonly detail: Reason;
    };
    /** `path` is the kubeconfig that was used, `server` the URL of the API server that was asked. */
    "api-not-writable": { readonly reason: Reason; readonly path?: string; readonly server?: string };
  }
}

/** Returns all findings about a running node: first for each process, then for etcd, the API and the rest of the cluster. */
export function verify(facts: Facts, running: RunningState): readonly AnyFinding[] {
  const { node, processes } = running.live.inventory;
  const report = reporter(facts, node);
  return [
    ...listUnknownHealth(running).map(({ consumer, reason, isSilent }) =>
      report(consumer, "")("health-unknown", "warning", { consumer, reason, ...(isSilent && { isSilent }) }),
    ),
    ...processes.flatMap((component) => [
      ...processFindings(facts, running, component),
      ...component.endpoints.flatMap((endpoint) => servedFindings(facts, running, { component, endpoint })),
      ...checkStaleProcess(facts, running, component, report(component.consumer, component.manifest ?? "")),
    ]),
    ...etcdFindings(running, report("etcd", "")),
    ...(running.write.state === "bad"
      ? [
          report("kube-apiserver", "")("api-not-writable", "critical", {
            reason: running.write.reason,
            ...running.admin,
          }),
        ]
      : []),
    ...sweepFindings(running.sweep, { node, at: facts.at, live: [running.live] }),
  ];
}

/**
 * Returns the stored certificate that an endpoint should present. Returns null if the process generates its own certificate or
 * the stored certificate is unreadable.
 */
export function storedFor(facts: Facts, { slot }: ServingEndpoint): Certificate | null {
  const stored = slot === null ? undefined : facts.slots.get(slot)?.certificate;
  return stored?.state === "present" ? stored.value.leaf : null;
}

/** Checks whether a listener serves exactly the stored certificate. */
export function isStored(
  stored: Certificate,
  served: Extract<ServedFacts, { readonly state: "served" }>,
): boolean {
  return sha256Hex(stored.der) === served.certificateSha256;
}

type Report = ReturnType<typeof createFindingFactory>;

function addressIn({ inventory }: Facts, node: string, path: string): Address {
  return addressAt(inventory.nodes.find((one) => one.node === node) ?? { node }, path);
}

/** Returns a factory for findings about a process. `path` is its manifest, if it has one. */
function reporter(facts: Facts, node: string): (name: string, path: string) => Report {
  return (name, path) =>
    createFindingFactory({ id: `${node}/${name}`, node, name }, addressIn(facts, node, path));
}

function processFindings(facts: Facts, { live }: RunningState, process: ProcessSlot): readonly AnyFinding[] {
  const { consumer, manifest, node, endpoints, isOther } = process;
  const report = reporter(facts, node)(consumer, manifest ?? "");
  const runBy = describeSupervisor(live, consumer);
  const seen = live.processes.get(consumer);
  // A process that the profile does not list may be stopped on purpose, unless systemd reports a failure.
  if (isOther === true)
    return seen?.hasFailed === true
      ? [
          report("process-down", "warning", {
            consumer,
            state: "exited",
            detail: noReason,
            hasFailed: true,
            ...runBy,
          }),
        ]
      : [];
  if (seen === undefined || seen.state === "unknown") {
    // A process whose listener could not be probed either already has a finding.
    if (endpoints.some(({ id }) => live.served.get(id)?.state === "unknown")) return [];
    // A process that listens is running. Only its start time is unknown.
    const isListening = endpoints.some(({ id }) => live.served.get(id)?.state === "served");
    return [
      report("process-unseen", isListening ? "info" : "warning", {
        consumer,
        through: seen?.through ?? "",
        ...(seen?.healthFailure && { reason: seen.healthFailure.reason }),
      }),
    ];
  }
  if (seen.state === "off") {
    const severity = findConsumerKind(consumer) === undefined ? "warning" : "critical";
    return [report("process-down", severity, { consumer, state: "off", detail: noReason })];
  }
  if (seen.state !== "running")
    return [report("process-down", "critical", { consumer, state: seen.state, detail: noReason, ...runBy })];
  if (seen.healthFailure?.state !== "bad") return [];
  return [
    report("process-down", "critical", {
      consumer,
      state: "unwell",
      detail: seen.healthFailure.reason,
      ...runBy,
    }),
  ];
}

function servedFindings(
  facts: Facts,
  { live }: RunningState,
  { component, endpoint }: { readonly component: ProcessSlot; readonly endpoint: ServingEndpoint },
): readonly AnyFinding[] {
  const { id, consumer, slot } = endpoint;
  const { node } = live.inventory;
  const served = live.served.get(id);
  if (served === undefined) return [];
  const stored = storedFor(facts, endpoint);
  const path = pathOf(facts, endpoint);
  const report = createFindingFactory(
    { id: slot ?? `${node}/${consumer}`, node, name: consumer },
    addressIn(facts, node, path),
  );
  const where = shownEndpoint(endpoint);
  if (served.state === "unknown") return [];
  if (served.state === "bad") {
    const state = live.processes.get(consumer)?.state;
    // A process that is down already has a finding.
    if (state === "absent" || state === "exited" || state === "off") return [];
    // So has the expired certificate without which a kubelet fails every handshake.
    const own = facts.slots.get(slot ?? `${node}/${kubeletServerName}`)?.slot;
    if (consumer === "kubelet" && own && isWithheldOnExpiry(own) && isSlotExpired(facts, own.id)) return [];
    const { reason } = served;
    return [
      report("endpoint-unreachable", "critical", {
        endpoint: where,
        consumer,
        reason,
        ...describeSupervisor(live, consumer),
      }),
    ];
  }
  const { serialHex, notAfter } = served;
  if (isExpired(served, facts.at)) {
    const isSelfGenerated = slot === null && endpoint.endpoint.serverName === null;
    const storedNotAfter = stored?.notAfter ?? null;
    // No client verifies the certificate that a process generates for its own metrics endpoint.
    const isUnverified = consumer === "kubelet" && kubeletVerification(facts.inventory) === "unverified";
    return [
      report("served-expired", isSelfGenerated || isUnverified ? "warning" : "critical", {
        endpoint: where,
        consumer,
        serialHex,
        notAfter,
        storedNotAfter,
        ...ownerOf(facts, node),
      }),
    ];
  }
  if (stored === null || isStored(stored, served)) return [];
  const storedSerialHex = stored.serialHex;
  return [
    report("served-differs", "warning", {
      endpoint: where,
      consumer,
      serialHex,
      notAfter,
      storedSerialHex,
      path,
      storedNotAfter: stored.notAfter,
      ...(findReloadSupport(component) === null ? {} : { reloads: true }),
    }),
  ];
}

function ownerOf(facts: Facts, node: string): { readonly owner?: Owner } {
  const { owner } = facts.inventory.nodes.find((one) => one.node === node) ?? {};
  return owner === undefined ? {} : { owner };
}

function pathOf(facts: Facts, { slot }: ServingEndpoint): string {
  const holder = slot === null ? undefined : facts.slots.get(slot)?.slot.holder;
  if (holder === undefined) return "";
  return holder.form === "pem" ? holder.certificate.path : holder.file.path;
}

/** Formats an endpoint, such as `127.0.0.1:6443`, followed by the TLS server name (SNI) in parentheses, if there is one. */
export function shownEndpoint({ endpoint }: ServingEndpoint): string {
  return `${hostPort(endpoint)}${endpoint.serverName === null ? "" : ` (${endpoint.serverName})`}`;
}

function etcdFindings({ etcd, live, client }: RunningState, report: Report): readonly AnyFinding[] {
  const runBy = { ...describeSupervisor(live, "etcd"), ...(client && { client }) };
  if (etcd.state === "skipped" || etcd.state === "unknown") return [];
  if (etcd.state === "bad")
    return [report("etcd-unwell", "critical", { problem: "no-status", detail: etcd.reason, ...runBy })];
  const { hasLeader, alarms, errors, readFailure } = etcd.value;
  return [
    ...(hasLeader
      ? []
      : [report("etcd-unwell", "critical", { problem: "no-leader", detail: noReason, ...runBy })]),
    ...(readFailure?.state !== "bad"
      ? []
      : [report("etcd-unwell", "critical", { problem: "no-read", detail: readFailure.reason, ...runBy })]),
    ...alarms.map(({ kind, member }) =>
      report("etcd-unwell", "critical", {
        problem: "alarm",
        detail: foreignText(`${kind} ${member}`),
        ...runBy,
      }),
    ),
    ...errors.map((detail) =>
      report("etcd-unwell", "warning", { problem: "errors", detail: foreignText(detail), ...runBy }),
    ),
  ];
}
