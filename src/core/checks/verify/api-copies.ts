// Converts the search for outdated copies in the cluster's API into findings and verification results. Pure.
import { fileAddress } from "../../model/address.ts";
import type { AnyFinding, Severity } from "../../model/checks/finding.ts";
import type { VerificationResult } from "../../model/checks/verification.ts";
import { formatObjectName, type ObjectOwner } from "../../model/cluster/api-object.ts";
import type { BrokenTrust } from "../../model/cluster/pod-trust.ts";
import { groupByRestartOrder, type Workload } from "../../model/cluster/workload.ts";
import { formatWorkload } from "../../model/cluster/workload.ts";
import type { DueLeaf, StaleCopy, StaleWorkload, Survey } from "../../model/plan/stage.ts";
import { createFindingFactory } from "../finding-factory.ts";
import type { QuerySource } from "./sweep-findings.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** A platform's aggregated API server, whose in-memory certificate is due. */
    "api-backend-expiring": { readonly backend: Workload; readonly notAfter: number };
    /** `object` is in the form that `--copy` accepts. `managedBy` may revert an update. */
    "api-copy-outdated": Pick<StaleCopy, "sources" | "notAfter" | "hasKey" | "verdict"> & {
      readonly object: string;
      readonly managedBy: ObjectOwner | null;
    };
    /**
     * An API object holds a leaf certificate that is due for renewal and that no run replaces. `others` counts further such
     * certificates, which have no separate finding.
     */
    "api-leaf-expiring": Omit<DueLeaf, "object" | "isNamed" | "owner"> & {
      readonly object: string;
      readonly namespace: string | null;
      readonly managedBy: ObjectOwner | null;
      readonly others: number;
    };
    "pod-trust-broken": BrokenTrust;
    /** Further objects with this verdict, which have no finding of their own. */
    "api-copies-omitted": Pick<StaleCopy, "verdict"> & { readonly count: number };
    /** `notAfter` is when the old certificate expires. `caPath` is the file with the current one. */
    "cluster-info-old-ca": Required<QuerySource> & { readonly notAfter: number; readonly caPath: string };
    /**
     * Pods still use the old CA certificate. `notAfter` is null if no copy of that certificate is left. A restart helps only
     * if `isPublished` is true, which means that pods can load the new certificate.
     */
    "pods-old-ca": Required<QuerySource> & {
      readonly pods: number;
      readonly workloads: readonly Workload[];
      readonly notAfter: number | null;
      readonly isPublished: boolean;
      /** Set if a rotation of the cluster CA is open. */
      readonly isRotating?: true;
    };
  }
}

/**
 * The maximum number of findings in each category for Kubernetes API objects that a run does not update. The number is limited
 * because any tenant can create such objects.
 */
export const maxCopyFindings = 20;

const clusterInfo = "configmaps/kube-public/cluster-info";

export interface SearchContext {
  /** The node whose kubeconfig is advised for kubectl. */
  readonly node: string;
  readonly path: string;
  /** The cluster CA on that node. */
  readonly ca: { readonly name: string; readonly path: string };
  /** The time of the check, in ms since the epoch. */
  readonly at: number;
}

export function copyFindings(surveys: readonly Survey[], context: SearchContext): readonly AnyFinding[] {
  const copies = splitKeyless(surveys.flatMap((survey) => survey.copies)).filter(
    (one) => !isClusterInfo(one, context),
  );
  const verdicts = [...new Set(copies.map(({ verdict }) => verdict))];
  return [
    ...verdicts.flatMap((verdict) =>
      staleFindings(
        copies.filter((one) => one.verdict === verdict),
        context,
      ),
    ),
    ...dueLeafFindings(
      surveys.flatMap(({ dueLeaves = [] }) => dueLeaves),
      context,
    ),
    ...surveys.flatMap(({ workloads }) => workloads).flatMap((one) => loopbackFindings(one, context)),
  ];
}

/**
 * Splits the entry of each Kubernetes API object in which only some outdated certificates can be replaced. A second entry,
 * with the verdict `no-key`, lists the certificates that cannot be replaced because the object lacks their private key.
 */
export function splitKeyless(copies: readonly StaleCopy[]): readonly StaleCopy[] {
  return copies.flatMap(({ keyless, ...copy }): readonly StaleCopy[] =>
    keyless === undefined ? [copy] : [copy, { ...copy, ...keyless, hasKey: false, verdict: "no-key" }],
  );
}

/** Returns the findings about the `cluster-info` ConfigMap and the pods that still hold the previous certificate of the cluster CA. */
export function oldCaFindings(surveys: readonly Survey[], context: SearchContext): readonly AnyFinding[] {
  const { node, path, ca, at } = context;
  const copies = surveys.flatMap((survey) => survey.copies);
  const holders = surveys.flatMap(({ workloads }) => workloads).filter(({ holdsOldCa }) => holdsOldCa);
  const info = copies.find((one) => isClusterInfo(one, context));
  const unpublished = copies.filter((one) => isUnpublished(one, ca.name));
  const findings: AnyFinding[] = [];
  if (info !== undefined) {
    const params = { notAfter: info.notAfter, caPath: ca.path, path, askedOn: node };
    findings.push(
      findingFactoryFor(node, "cluster-info")("cluster-info-old-ca", severityAt(info.notAfter, at), params),
    );
  }
  if (holders.length > 0) {
    const notAfter = (unpublished[0] ?? info)?.notAfter ?? null;
    const lateNamespaces = new Set(unpublished.map(({ object }) => object.namespace));
    findings.push(
      findingFactoryFor(node, "pods")("pods-old-ca", severityAt(notAfter, at), {
        pods: holders.reduce((sum, { oldCaPods = 1 }) => sum + oldCaPods, 0),
        workloads: sortWorkloads(holders),
        notAfter,
        isPublished: holders.every(({ workload }) => !lateNamespaces.has(workload.namespace)),
        path,
        askedOn: node,
      }),
    );
  }
  return findings;
}

/** Reports the pods that cannot connect, unless the finding about an outdated object or the old cluster CA already covers them. */
export function brokenTrustFindings(
  broken: readonly BrokenTrust[],
  surveys: readonly Survey[],
  { node, at }: SearchContext,
): readonly AnyFinding[] {
  const expired = new Set(
    surveys
      .flatMap(({ copies, dueLeaves = [] }) => [...copies, ...dueLeaves])
      .flatMap(({ object, notAfter }) => (notAfter < at ? formatObjectName(object) : [])),
  );
  const holders = new Set(
    surveys
      .flatMap(({ workloads }) => workloads)
      .flatMap(({ workload, holdsOldCa }) => (holdsOldCa ? formatWorkload(workload) : [])),
  );
  return broken
    .filter(
      ({ object, writer, workloads }) =>
        !expired.has(object) &&
        !(writer === "kubernetes" && workloads.every((one) => holders.has(formatWorkload(one)))),
    )
    .slice(0, maxCopyFindings)
    .map((one) => findingFactoryFor(node, one.object)("pod-trust-broken", "critical", one));
}

export function uncheckedFindings(
  surveys: readonly Survey[],
  { node, path }: SearchContext,
): readonly AnyFinding[] {
  return surveys
    .flatMap(({ unchecked }) => unchecked)
    .map(({ what: resource, reason }) =>
      findingFactoryFor(node, "ca-copies")("sweep-incomplete", "warning", {
        what: "ca-copies",
        resource,
        reason,
        path,
      }),
    );
}

/**
 * Converts the result of a search for outdated copies in the Kubernetes API to a verification result. An incomplete search that
 * found nothing is reported as skipped.
 */
export function copyProof(
  { stage, copies, workloads, unchecked }: Survey,
  broken: readonly BrokenTrust[] = [],
): VerificationResult {
  const affected = [...workloads.map(({ workload }) => workload), ...broken.flatMap((one) => one.workloads)];
  const proof = { kind: "copies", subject: stage } as const;
  const evidence = {
    code: "outdated",
    objects: copies.filter(({ verdict }) => verdict !== "no-key").length,
    workloads: new Set(affected.map(formatWorkload)).size,
  } as const;
  if (evidence.objects + evidence.workloads > 0) return { ...proof, outcome: "failed", evidence };
  const [gap] = unchecked;
  if (gap === undefined) return { ...proof, outcome: "proved", evidence };
  return { ...proof, outcome: "skipped", evidence: { code: "reason", reason: gap.reason } };
}

/**
 * Returns the findings for copies with the same verdict. Copies of private keys come first, because a tenant cannot forge them.
 */
function staleFindings(copies: readonly StaleCopy[], { node, at }: SearchContext): readonly AnyFinding[] {
  const severity = ({ verdict, notAfter }: StaleCopy): Severity =>
    verdict === "no-key" ? "info" : severityAt(notAfter, at);
  const sorted = copies.toSorted((a, b) => Number(b.hasKey) - Number(a.hasKey) || a.notAfter - b.notAfter);
  const omitted = sorted[0]?.verdict === "update" ? [] : sorted.slice(maxCopyFindings);
  const [earliest] = omitted.toSorted((a, b) => a.notAfter - b.notAfter);
  const listed = sorted.slice(0, sorted.length - omitted.length).map((copy) => {
    const { sources, notAfter, hasKey, owner: managedBy, verdict } = copy;
    const object = formatObjectName(copy.object);
    const params = { object, sources, notAfter, hasKey, managedBy, verdict };
    return findingFactoryFor(node, object)("api-copy-outdated", severity(copy), params);
  });
  if (earliest === undefined) return listed;
  const params = { count: omitted.length, verdict: earliest.verdict };
  return [...listed, findingFactoryFor(node, "copies")("api-copies-omitted", severity(earliest), params)];
}

/**
 * `leaves` are ordered by urgency. A certificate that is stored without its key is only informational, because any tenant
 * can store a public certificate.
 */
function dueLeafFindings(leaves: readonly DueLeaf[], { node, at }: SearchContext): readonly AnyFinding[] {
  return leaves
    .slice(0, maxCopyFindings)
    .map(({ object: ref, owner: managedBy, isNamed: _isNamed, ...leaf }, index) => {
      const object = formatObjectName(ref);
      const others = index === maxCopyFindings - 1 ? leaves.length - maxCopyFindings : 0;
      const params = { ...leaf, object, namespace: ref.namespace, managedBy, others };
      return findingFactoryFor(node, object)(
        "api-leaf-expiring",
        leaf.hasKey ? severityAt(leaf.notAfter, at) : "info",
        params,
      );
    });
}

function loopbackFindings(
  { workload, loopbackNotAfter: notAfter }: StaleWorkload,
  { node, at }: SearchContext,
): readonly AnyFinding[] {
  if (notAfter === undefined) return [];
  const report = findingFactoryFor(node, `${workload.namespace}/${workload.name}`);
  return [report("api-backend-expiring", severityAt(notAfter, at), { backend: workload, notAfter })];
}

function isClusterInfo({ object, sources }: StaleCopy, { ca }: SearchContext): boolean {
  return formatObjectName(object) === clusterInfo && sources.includes(ca.name);
}

/**
 * Checks whether an object in which Kubernetes publishes a CA, such as the `kube-root-ca.crt` ConfigMap, still holds the
 * old CA certificate. New pods would then load the old certificate.
 */
export function isUnpublished({ verdict, sources, object }: StaleCopy, authority: string): boolean {
  const isMounted = object.name !== "extension-apiserver-authentication";
  return verdict === "published" && isMounted && sources.includes(authority);
}

function severityAt(notAfter: number | null, at: number): Severity {
  return notAfter !== null && notAfter < at ? "critical" : "warning";
}

/** Lists the workloads in the order in which a run restarts them. */
function sortWorkloads(all: readonly StaleWorkload[]): readonly Workload[] {
  const key = ({ workload: { namespace, kind, name } }: StaleWorkload): string =>
    `${namespace} ${kind} ${name}`;
  const sorted = all.toSorted((a, b) => (key(a) < key(b) ? -1 : 1));
  return groupByRestartOrder(sorted).flatMap((group) => group.map(({ workload }) => workload));
}

function findingFactoryFor(node: string, name: string): ReturnType<typeof createFindingFactory> {
  return createFindingFactory({ id: `${node}/${name}`, node, name }, fileAddress(node, ""));
}
