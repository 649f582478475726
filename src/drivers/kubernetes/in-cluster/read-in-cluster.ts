// Reads the facts about the certificates inside a cluster through its API (ADR 0033). Every request is a read.
import type { InClusterFacts, Labels, Backend, StoredObject } from "../../../core/checks/in-cluster/facts.ts";
import { secretsIn } from "../../../core/checks/in-cluster/serving-secret.ts";
import {
  formatBackend,
  type InClusterScope,
  type CallerRef,
} from "../../../core/model/cluster/in-cluster.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { KubeClient } from "../client/client.ts";
import { metadataOnly } from "../pod-inputs.ts";
import { parseAnyObject } from "../resources/any-object.ts";
import { parseApiGroups } from "../resources/discovery.ts";
import { parseNamespace } from "../resources/namespaces.ts";
import { withApiReader, type ApiReader } from "./api-reader.ts";
import type { ScopedReader } from "./list-in-scope.ts";
import { callerResources, parseCallers, type ParsedCaller } from "./parse-callers.ts";
import { readBackends } from "./read-backends.ts";
import { noCsrs, readCsrs } from "./read-csrs.ts";
import { readClusterCa, readRenewalTimes, readStored } from "./read-stored.ts";
import {
  indexEndangered,
  indexUsers,
  type ParsedWorkload,
  readReferences,
  readWorkloads,
} from "./read-users.ts";
import { sendCalls } from "./send-calls.ts";

export interface ReadOptions {
  /** ms since the epoch. */
  readonly at: number;
  readonly scope: InClusterScope;
  /** Whether to connect to the pods of backends. */
  readonly probes: boolean;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Reads all facts except `connection`. Anything that is denied or fails is listed in `unchecked`. If the API cannot be queried at
 * all, the only item there is the server.
 * @throws AppError `value-invalid` for an invalid selector, `kubeconfig-unusable`; the signal's reason
 */
export async function readInCluster(client: KubeClient, options: ReadOptions): Promise<InClusterFacts> {
  const facts = await tryReadInCluster(client, options);
  if (!isAppError(facts)) return facts;
  return {
    ...emptyFacts(options),
    unchecked: [{ what: client.server, reason: toFailureReason(facts), isRequired: true }],
  };
}

/** Reads the facts as `readInCluster` does, but returns the error if the API cannot be queried at all. */
export async function tryReadInCluster(
  client: KubeClient,
  options: ReadOptions,
): Promise<InClusterFacts | AppError> {
  const { signal } = options;
  let groups: ScopedReader["groups"];
  try {
    groups = await readGroups(client, signal);
  } catch (error) {
    signal?.throwIfAborted();
    if (!isAppError(error) || isAppError(error, "kubeconfig-unusable")) throw error;
    return error;
  }
  const scope = { ...options.scope, namespaces: [...new Set(options.scope.namespaces)] };
  return withApiReader(client, signal, (reader) => readFacts({ ...reader, scope, groups }, options));
}

export function emptyFacts({ at, scope }: Pick<ReadOptions, "at" | "scope">): InClusterFacts {
  return {
    at,
    scope,
    connection: null,
    clusterCa: [],
    callers: [],
    backends: [],
    stored: [],
    users: new Map(),
    hasAllUsers: false,
    renewalTimes: new Map(),
    namespaceLabels: new Map(),
    csrs: noCsrs,
    unchecked: [],
  };
}

/** Reads the list of API groups. Every authenticated user may read it, so this also tests the connection and the credentials. */
async function readGroups(
  client: KubeClient,
  signal: AbortSignal | undefined,
): Promise<ScopedReader["groups"]> {
  const list = await client.get("/apis", signal && { signal });
  if (!Array.isArray(list?.["groups"]))
    throw new AppError("api-refused", {
      server: client.server,
      verb: "get",
      path: "/apis",
      status: list === null ? 404 : 200,
      reason: makeReason("not-api-server"),
      message: "",
      kubectl: [],
      credentials: null,
    });
  return new Map(
    parseApiGroups(list).groups.map(({ name, versions }) => [name, versions.map(({ version }) => version)]),
  );
}

async function readFacts(reader: ScopedReader, { at, scope, probes }: ReadOptions): Promise<InClusterFacts> {
  // Requests are sent in this order. The callers are first, because the Secrets and backends wait for them.
  const callers = readCallers(reader);
  const workloads = readWorkloads(reader);
  const [ofCallers, references, clusterCa, renewalTimes, csrs] = await Promise.all([
    callers.then((found) =>
      readForCallers(reader, found, { probes, workloads: workloads.then(({ items }) => items) }),
    ),
    readReferences(reader, workloads),
    readClusterCa(reader),
    readRenewalTimes(reader),
    readCsrs(reader),
  ]);
  return {
    at,
    scope,
    connection: null,
    ...ofCallers,
    clusterCa,
    users: indexUsers(references.items),
    endangered: indexEndangered((await workloads).items),
    hasAllUsers: references.isComplete,
    renewalTimes,
    csrs,
    unchecked: reader.unchecked(),
  };
}

async function readForCallers(
  reader: ScopedReader,
  parsed: Awaited<ReturnType<typeof readCallers>>,
  options: { readonly probes: boolean; readonly workloads: Promise<readonly ParsedWorkload[]> },
): Promise<Pick<InClusterFacts, "callers" | "backends" | "stored" | "namespaceLabels">> {
  const inScope = parsed.flatMap(({ caller }) => (caller.isInScope ? [caller.address] : []));
  const addresses = [...new Map(inScope.map((one) => [`${one.kind} ${formatBackend(one)}`, one])).values()];
  const namespaces = new Set(addresses.flatMap((one) => (one.kind === "service" ? [one.namespace] : [])));
  const [stored, found, callers, namespaceLabels] = await Promise.all([
    readStored(reader, namespaces),
    readBackends(reader, addresses, options),
    sendCalls(reader, parsed),
    readNamespaces(reader, namespaces),
  ]);
  const backends = await Promise.all(found.map((backend) => withMissingSecrets(reader, backend, stored)));
  return { callers, backends, stored, namespaceLabels };
}

/** Returns the labels of the backends' namespaces, and records each namespace of the scope that does not exist. */
async function readNamespaces(
  reader: ScopedReader,
  ofBackends: ReadonlySet<string>,
): Promise<ReadonlyMap<string, Labels>> {
  const { namespaces } = reader.scope;
  const entries = await Promise.all(
    [...new Set([...ofBackends, ...namespaces])].map(async (name) => {
      const ref = { group: "", version: "v1", resource: "namespaces", namespace: null, name };
      const found = await reader.get(ref, { isQuiet: !ofBackends.has(name) });
      if (found === null && namespaces.includes(name))
        reader.record({
          what: `namespaces/${name}`,
          reason: makeReason("namespace-missing"),
          isRequired: true,
          isMissing: true,
        });
      return found && ofBackends.has(name) ? [[name, parseNamespace(found).metadata.labels] as const] : [];
    }),
  );
  return new Map(entries.flat());
}

const kinds = ["validating", "mutating", "conversion", "apiservice"] as const;

/** The schema of a CustomResourceDefinition can have 1 MB, and a whole page is held in memory. */
const definitionsPerPage = 50;

/** Reads all callers, and marks those in the scope. */
async function readCallers(reader: ScopedReader): Promise<readonly ParsedCaller[]> {
  return (await Promise.all(kinds.map((kind) => readKind(reader, kind)))).flat();
}

async function readKind(reader: ScopedReader, kind: CallerRef["kind"]): Promise<readonly ParsedCaller[]> {
  const { namespaces, selector } = reader.scope;
  // A user who checks only some namespaces often has no cluster-wide permissions.
  const needsPermission = namespaces.length === 0 && (kind === "validating" || kind === "mutating");
  const query = { ...callerResources[kind], isRequired: true, needsPermission } as const;
  const [all, selected] = await Promise.all([
    reader.list({ ...query, ...(kind === "conversion" && { pageSize: definitionsPerPage }) }, (item) =>
      parseCallers(kind, item),
    ),
    selector === null
      ? null
      : reader.list(
          { ...query, labelSelector: selector, accept: metadataOnly },
          (item) => parseAnyObject(item).metadata.name,
        ),
  ]);
  const names = selected === null ? null : new Set(selected.items);
  return all.items.flat().map(({ caller, callPath }) => {
    const { address, ref } = caller;
    const isInNamespace =
      namespaces.length === 0 || (address.kind === "service" && namespaces.includes(address.namespace));
    return {
      caller: { ...caller, isInScope: isInNamespace && names?.has(ref.object.name) !== false },
      callPath,
    };
  });
}

/**
 * Finds the Secrets that the pods of a backend refer to, and that do not exist.
 * `stored` has only the Secrets with PEM, so each other name is looked up. A Secret that cannot be looked up is not missing.
 */
async function withMissingSecrets(
  reader: ApiReader,
  backend: Backend,
  stored: readonly StoredObject[],
): Promise<Backend> {
  const { address, workloads, pods } = backend;
  if (address.kind !== "service") return backend;
  const { namespace } = address;
  // A workload's new pods use its template, whatever its current pods refer to.
  const users = [
    ...workloads.filter(({ isScaledDown }) => isScaledDown !== true),
    ...pods.filter(({ workload }) => workload.kind === "pod"),
  ];
  const known = new Set(secretsIn(stored, namespace).map(({ metadata }) => metadata.ref.name));
  const names = distinct(users.flatMap(({ secrets }) => secrets)).filter((name) => !known.has(name));
  const results = await Promise.all(
    names.map(async (name) => {
      // The reader's role may list Secrets, but not get them.
      const query = { group: "", version: "v1", resource: "secrets", namespace, isQuiet: true };
      const { state, items } = await reader.list(
        { ...query, fieldSelector: `metadata.name=${name}` },
        () => true,
      );
      const isOptional = users.every(
        ({ secrets, optionalSecrets = [] }) => !secrets.includes(name) || optionalSecrets.includes(name),
      );
      return state === "listed" && items.length === 0 ? [{ name, isOptional }] : [];
    }),
  );
  const missingSecrets = results.flat();
  return missingSecrets.length === 0 ? backend : { ...backend, missingSecrets };
}
