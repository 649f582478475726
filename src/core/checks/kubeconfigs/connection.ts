// Checks whether the entry of a kubeconfig selects the API server, and whether the two accept each other's certificates. Pure.
import { isLoopback, tryParseEndpoint } from "../../formats/hosts.ts";
import { formatAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { extendedKeyUsages } from "../../pki/extensions.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { findOriginalSlot } from "../certificates/originals.ts";
import type { Facts, KubeconfigEntry, SlotFacts } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { hasServerName } from "../in-cluster/tls-fault.ts";
import { hasOwnServer, isSignedByCluster, listServers, listTrustedCas } from "./relation.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** The entry verifies the API server under the name `host`, which its certificate lacks. */
    "kubeconfig-wrong-server-name": { readonly path: string; readonly host: string };
    "kubeconfig-settings-conflict": {
      readonly path: string;
      readonly setting: string;
      readonly other: string;
    };
    "kubeconfig-without-tls": { readonly path: string };
    "kubeconfig-without-client-auth": { readonly path: string };
    /** The client certificate is from `authority`, a CA of this cluster that does not authenticate users. */
    "kubeconfig-wrong-signer": { readonly path: string; readonly authority: string };
  }
}

/** Checks for a finding of {@link checkConnection}. */
export function isConnectionFinding({ code }: AnyFinding): boolean {
  return [
    "context-missing",
    "kubeconfig-settings-conflict",
    "kubeconfig-without-tls",
    "kubeconfig-without-client-auth",
    "kubeconfig-wrong-server-name",
    "kubeconfig-wrong-signer",
  ].includes(code);
}

/** Checks a user's entry for this cluster. */
export function checkConnection(facts: Facts, entry: KubeconfigEntry): readonly AnyFinding[] {
  const { file } = entry;
  const { path } = file;
  const stored = facts.slots.get(entry.slot ?? "");
  const wholeFile = { id: formatAddress(file), node: file.node, name: path };
  if (lacksContext(facts, entry)) {
    // If the file has several entries, only its owner knows which one to select.
    const context = entry.isAlone ? (entry.contexts[0] ?? "") : "";
    const params = { path, context, isOptional: true } as const;
    return [createFindingFactory(wholeFile, file)("context-missing", "warning", params)];
  }
  const report = createFindingFactory(stored?.slot ?? wholeFile, file);
  if (entry.conflict !== undefined) {
    const [setting, other] = entry.conflict;
    return [report("kubeconfig-settings-conflict", "warning", { path, setting, other })];
  }
  if (!reachesApiServer(facts, entry))
    return reachesApiServer(facts, withHttps(entry))
      ? [report("kubeconfig-without-tls", "warning", { path })]
      : [];
  const host = findMissingName(facts, entry);
  // If the cluster's own kubeconfigs use that name, the fault is in the API server's certificate.
  if (host !== null && !listServers(facts).some((one) => one.host === host))
    return [report("kubeconfig-wrong-server-name", "warning", { path, host })];
  // The API server also tries a token, and a renewal corrects a copy.
  if (stored === undefined || entry.hasOtherCredential || findOriginalSlot(facts, stored)) return [];
  const authority = findOtherSigner(facts, stored);
  if (authority !== null) return [report("kubeconfig-wrong-signer", "warning", { path, authority })];
  return lacksClientAuth(stored) ? [report("kubeconfig-without-client-auth", "warning", { path })] : [];
}

/** Checks whether `current-context` names a context that no kubeconfig in the directory has. `KUBECONFIG` may merge them. */
function lacksContext({ kubeconfigs = [] }: Facts, entry: KubeconfigEntry): boolean {
  const { currentContext } = entry;
  if (currentContext === null || entry.hasCurrentContext) return false;
  return !kubeconfigs.some(
    (one) => getDirectory(one) === getDirectory(entry) && one.contexts.includes(currentContext),
  );
}

function withHttps(entry: KubeconfigEntry): KubeconfigEntry {
  const { cluster } = entry;
  return cluster?.server
    ? { ...entry, cluster: { ...cluster, server: cluster.server.replace(/^http:/i, "https:") } }
    : entry;
}

function getDirectory({ file }: KubeconfigEntry): string {
  return formatAddress(file).replace(/[^/]*$/, "");
}

/** Checks for a server of the cluster's own kubeconfigs or, on a control-plane node, for their common port on loopback. */
export function reachesApiServer(facts: Facts, entry: KubeconfigEntry): boolean {
  if (hasOwnServer(facts, entry)) return true;
  const server = tryParseEndpoint(entry.cluster?.server ?? "");
  if (server === null || !isLoopback(server.host)) return false;
  const ports = new Set(listServers(facts).map(({ port }) => port));
  return facts.slots.has(`${entry.file.node}/apiserver`) && ports.size === 1 && ports.has(server.port);
}

/** Returns the name that the entry verifies, if the certificate of the node's API server lacks it. */
export function findMissingName({ slots }: Facts, entry: KubeconfigEntry): string | null {
  const name = entry.serverName ?? tryParseEndpoint(entry.cluster?.server ?? "")?.host;
  const serving = slots.get(`${entry.file.node}/apiserver`)?.certificate;
  if (name === undefined || serving?.state !== "present" || listTrustedCas(entry).length === 0) return null;
  return hasServerName(serving.value.leaf, name) ? null : name;
}

/** Checks the extended key usages. A certificate without the extension allows any usage. */
export function lacksClientAuth({ certificate }: SlotFacts): boolean {
  const usages =
    certificate.state === "present" ? extendedKeyUsages(certificate.value.leaf)?.usages : undefined;
  return usages !== undefined && !usages.includes("clientAuth") && !usages.includes("any");
}

function findOtherSigner(facts: Facts, stored: SlotFacts): string | null {
  if (stored.certificate.state !== "present" || isSignedByCluster(facts, stored)) return null;
  if (facts.authorities.get(`${stored.slot.node}/ca`)?.certificate.state !== "present") return null;
  const { leaf } = stored.certificate.value;
  const signer = [...facts.authorities.values()].find(
    ({ slot, signing }) => slot.name !== "ca" && signing !== null && isSignedBy(leaf, signing),
  );
  return signer?.slot.name ?? null;
}
