// Decides whose certificate a symptom concerns, from the program and host that wrote the line and from the addresses and ports in it.
import type { Attribution } from "../../model/checks/attribution.ts";
import type { Symptom } from "../../model/checks/diagnosis.ts";
import { sharedCapabilities } from "../../model/cluster/capabilities.ts";
import { isRefusal } from "./certificate-rejections.ts";
import { listsNamesOfOwnKubelet, listsNamesOfOwnServer } from "./evaluate-names.ts";
import {
  type NodeKnowledge,
  storedLeaf,
  slotCertificatePath,
  findSlotByPath,
  slotsNamed,
} from "./knowledge.ts";
import { isLocalTarget, isThisNode, leadsToOwnApiServer } from "./node-addresses.ts";
import { isDistribution, isOwnProgram } from "./programs.ts";

const own = { owner: "node" } as const;
const unknown = { owner: "unknown" } as const;

/** Ports that are never behind a load balancer, so the address identifies the node. */
const nodePorts: ReadonlySet<number | undefined> = new Set([2379, 2380, 4001, 10250, 10257, 10259]);

const k3sPorts: ReadonlySet<number | undefined> = new Set([6444, 9345]);

/** Decides which node, host, program or service a symptom concerns. */
export function attribute(symptom: Symptom, node: NodeKnowledge): Attribution {
  const { code, params } = symptom;
  if (params.service !== undefined && isRefusal(code)) return { owner: "service" };
  // The pods of a hosted control plane have no stable addresses or host names.
  if (sharedCapabilities(node.facts.inventory.nodes).runsWorkloads || isIdentified(symptom, node)) return own;
  if (code === "loopback-expired" && symptom.component !== "kube-apiserver") return own;
  const writer = attributeWriter(symptom, node);
  const server = findServer(symptom);
  const isOnLoggingHost = server !== undefined && writer.owner === "host" && isLocalTarget(server);
  if (server !== undefined && !isOnLoggingHost) return attributeServer({ symptom, server, writer }, node);
  if (writer.owner === "host") return writer;
  // If an aggregated API server rejects a client, the certificate may be the API server's front-proxy certificate.
  if (writer.owner === "program" && params.side === "client") return attributePeer(symptom, node) ?? unknown;
  if (writer.owner === "program") return attributeInProgram(symptom, writer.program);
  const named = attributePeer(symptom, node) ?? attributePath(symptom, writer, node);
  return named ?? (lacksOtherEnd(symptom) ? unknown : writer);
}

/**
 * Determines from a log line alone, without data from the node, whether an error concerns another host or program. Returns null
 * if the line does not show that.
 */
export function attributeLineAlone(symptom: Symptom): Extract<Attribution, { readonly role: string }> | null {
  const { code, component, params } = symptom;
  const { side, peer, service } = params;
  const server = findServer(symptom);
  if (service !== undefined || (server !== undefined && !isLocalTarget(server))) return null;
  if (side === "client" && peer !== undefined && !isLocalTarget(peer) && code !== "wrong-name")
    return { owner: "host", host: peer, role: "client" };
  if (component !== null && !isOwnProgram(component, null) && side !== "client" && server === undefined) {
    const inProgram = attributeInProgram(symptom, component);
    if (inProgram.owner === "program") return inProgram;
  }
  return null;
}

/**
 * Checks whether a line does not identify the other end of the connection. The API server and k3s have many clients and connect
 * to etcd, kubelets and webhooks, so their name alone is not enough.
 */
function lacksOtherEnd({ code, component, params: { side, peer, path } }: Symptom): boolean {
  if (!isRefusal(code) || path !== undefined) return false;
  return side === "client"
    ? peer === undefined
    : side === undefined && (component === "kube-apiserver" || isDistribution(component ?? ""));
}

/** Checks whether the line contains the serial number or the exact expiry date of a stored certificate. */
function isIdentified({ params: { serialHex, notAfter } }: Symptom, { facts }: NodeKnowledge): boolean {
  return [...facts.slots.values()].some((slot) => {
    const leaf = storedLeaf(slot);
    if (leaf === null) return false;
    return serialHex === undefined
      ? leaf.notAfter === notAfter
      : leaf.serialHex.replace(/^0+/, "") === serialHex;
  });
}

function attributeWriter({ host, component }: Symptom, node: NodeKnowledge): Attribution {
  // Logs found on the node belong to it, even if it had another name when they were written.
  if (host !== undefined && node.areLogsRead !== true && isThisNode(host, node) === false)
    return { owner: "host", host, role: "writer" };
  if (component === null) return unknown;
  return isOwnProgram(component, node) ? own : { owner: "program", program: component, role: "holder" };
}

/** Returns the host whose serving certificate or listener the line is about. */
function findServer({ code, params: { side, target, wanted, isCut } }: Symptom): string | undefined {
  if (code === "connection-refused" || code === "deadline-exceeded") return target;
  if (!isRefusal(code) || (side !== undefined && side !== "dialled")) return undefined;
  return target ?? (isCut === true || wanted === "" ? undefined : wanted);
}

interface Connection {
  readonly symptom: Symptom;
  readonly server: string;
  readonly writer: Attribution;
}

function attributeServer({ symptom, server, writer }: Connection, node: NodeKnowledge): Attribution {
  const { code, params } = symptom;
  // Rancher runs a k3s of its own in a container, on nodes of any distribution.
  if (
    k3sPorts.has(params.port) &&
    isLocalTarget(server) &&
    node.facts.inventory.nodes[0]?.owner === undefined
  )
    return unknown;
  const isLocal = nodePorts.has(params.port)
    ? listsNamesOfOwnKubelet(symptom, node) || isThisNode(server, node)
    : leadsToOwnApiServer(server, node) ||
      listsNamesOfOwnServer(symptom, node) ||
      (params.port === undefined && isThisNode(server, node));
  if (isLocal === null) return unknown;
  // Clients often reach an API server at an address that the node does not know. If the line lists no SANs, it may be about this
  // node's API server.
  const isUnnamed = code === "wrong-name" && (params.names ?? []).length === 0 && !nodePorts.has(params.port);
  if (!isLocal && isUnnamed && slotsNamed(node, ["apiserver"]).length > 0) return unknown;
  if (!isLocal) return { owner: "host", host: server, role: "server" };
  if (code !== "unknown-authority" && code !== "refused") return own;
  // The trusted CAs are configured on the client.
  return writer.owner === "host" || writer.owner === "program" ? { ...writer, role: "verifier" } : writer;
}

function attributeInProgram({ code, params }: Symptom, program: string | null): Attribution {
  if (params.side === "own" || (code === "unauthorized" && params.token === undefined))
    return { owner: "program", program, role: "client" };
  const isAboutItsFiles = ["refused-by-peer", "key-mismatch", "file-missing", "file-broken"].includes(code);
  return isRefusal(code) || isAboutItsFiles ? { owner: "program", program, role: "holder" } : unknown;
}

/** Attributes a line that a server logged about a client at another address. */
function attributePeer({ code, component, params }: Symptom, node: NodeKnowledge): Attribution | null {
  const { side, peer } = params;
  if (peer === undefined || (side !== "client" && side !== "served")) return null;
  const isLocal = isThisNode(peer, node);
  if (isLocal !== false) return isLocal === null ? unknown : null;
  if (side === "client") return { owner: "host", host: peer, role: "client" };
  // If a client reports an expired certificate, the problem is the server's certificate and not the client.
  return component === null || code === "expired" ? null : { owner: "host", host: peer, role: "verifier" };
}

/** Attributes a line from an unknown program by the file that it names. */
function attributePath(
  { params: { path } }: Symptom,
  writer: Attribution,
  node: NodeKnowledge,
): Attribution | null {
  if (path === undefined || path === "" || writer.owner !== "unknown") return null;
  const directory = path.slice(0, path.lastIndexOf("/") + 1);
  const isOwn =
    findSlotByPath(node, path) !== null ||
    /^\/(?:etc\/(?:kubernetes|etcd|ssl\/etcd)|var\/lib\/kubelet\/pki)\//.test(path) ||
    [...node.facts.slots.values()].some(
      (slot) => slotCertificatePath(slot).replace(/[^/]*$/, "") === directory,
    );
  return isOwn ? own : { owner: "program", program: null, role: "holder" };
}
