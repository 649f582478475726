// Lists the callers of each backend, and the certificates in their bundles, in its Secret and on its pods. Pure.
import type { CallerRow, InClusterCertificateRow } from "../../model/checks/in-cluster-result.ts";
import { formatObjectName } from "../../model/cluster/api-object.ts";
import { formatWorkload } from "../../model/cluster/workload.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { UncheckedItem } from "../../model/plan/stage.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { isSignedBy } from "../../pki/verify.ts";
import {
  callersInScope,
  findOutage,
  isVerified,
  listMissingSecrets,
  needsOperator,
} from "./backend-state.ts";
import { certificateRow } from "./certificate-row.ts";
import type { BackendDiagnosis, CallerDiagnosis } from "./diagnosis.ts";
import { severityOfEffects } from "./effects.ts";
import type { InClusterFacts } from "./facts.ts";
import { isSameCertificate, servedLeaf } from "./serving-secret.ts";

export function callerRows(diagnosis: BackendDiagnosis, facts: InClusterFacts): readonly CallerRow[] {
  const { backend, owner, secret } = diagnosis;
  return callersInScope(diagnosis).map((one) => {
    const { caller, effect, problem, firstToExpire } = one;
    const expiredAt = problem?.fault.code === "expired" ? problem.fault.notAfter : null;
    const isDue =
      expiredAt !== null || (firstToExpire !== null && needsOperator(diagnosis, firstToExpire, facts));
    return {
      caller: caller.ref,
      backend: backend.address,
      status: findStatus(one, diagnosis),
      effect,
      fault: problem?.fault ?? null,
      notAfter: expiredAt ?? firstToExpire?.certificate.notAfter ?? findRejectedExpiry(one, diagnosis),
      alarm: isVerified(one, diagnosis) && isDue,
      owner,
      secret: secret?.object.metadata.ref ?? null,
      pods: backend.pods.length,
      podsChecked: backend.pods.filter(({ served }) => served.state === "served").length,
    };
  });
}

/** Returns the earliest expiry date among the serving certificates that a caller rejects; null if none was read. */
function findRejectedExpiry(
  { problem }: CallerDiagnosis,
  { backend, secret }: BackendDiagnosis,
): number | null {
  if (problem === null) return null;
  const served = backend.pods
    .filter(({ name }) => problem.pods.includes(name))
    .flatMap((pod) => servedLeaf(pod)?.notAfter ?? []);
  return served.length > 0 ? Math.min(...served) : (secret?.leaf.notAfter ?? null);
}

function findStatus(
  { caller, effect, problem }: CallerDiagnosis,
  { backend }: BackendDiagnosis,
): CallerRow["status"] {
  const { call } = caller;
  if (problem?.isLatent === false && backend.state !== "missing") return "failing";
  const working = problem !== null || listMissingSecrets(backend).length > 0 ? "at-risk" : "healthy";
  if (call.state === "succeeded") return working;
  // An outage that blocks no request is only a note, so it must not raise an alert either.
  if (findOutage(backend) !== null)
    return severityOfEffects([effect], true) === "critical" ? "failing" : "unavailable";
  if (call.state === "failed") return "failing";
  // A valid Secret is not enough, because a pod may not have loaded it.
  const states = new Set(backend.pods.filter(({ isReady }) => isReady).map(({ served }) => served.state));
  return states.has("served") && !states.has("failed") ? working : "unknown";
}

/**
 * Lists the Ready pods that did not complete a handshake. Only a response without TLS is a warning, because a working server that
 * listens only on its pod's IP address refuses port-forwards.
 */
export function listFailedProbes(diagnoses: readonly BackendDiagnosis[]): readonly UncheckedItem[] {
  const items = diagnoses.flatMap((diagnosis) => {
    const isCalled = callersInScope(diagnosis).some(({ effect }) => effect.code !== "none");
    return diagnosis.backend.pods.flatMap(({ name, workload, isReady, served }): readonly UncheckedItem[] => {
      if (!isReady || served.state !== "failed") return [];
      const isRequired = isCalled && served.isPlaintext === true;
      return [
        {
          what: `pods/${workload.namespace}/${name}`,
          reason: served.reason,
          ...(isRequired && { isRequired }),
        },
      ];
    });
  });
  return distinctBy(items, ({ what, isRequired }) => `${what} ${isRequired}`);
}

export function backendCertificateRows(
  diagnoses: readonly BackendDiagnosis[],
  facts: InClusterFacts,
): readonly InClusterCertificateRow[] {
  const rows = diagnoses.flatMap((one) => [
    ...bundleRows(one, facts),
    ...secretRows(one, facts),
    ...podRows(one, facts),
  ]);
  const key = ({ location, sha256 }: InClusterCertificateRow): string => JSON.stringify([location, sha256]);
  // The entries of a configuration usually repeat one bundle. It matters if any of them depends on it.
  const alarms = new Set(rows.filter(({ alarm }) => alarm).map(key));
  return distinctBy(
    rows.filter((row) => row.alarm || !alarms.has(key(row))),
    key,
  );
}

function bundleRows(diagnosis: BackendDiagnosis, facts: InClusterFacts): readonly InClusterCertificateRow[] {
  const { backend, secret, owner } = diagnosis;
  const chains = [
    ...(secret === null ? [] : [[secret.leaf, ...secret.intermediates]]),
    ...backend.pods.flatMap(({ served }) => (served.state === "served" ? [served.chain] : [])),
  ];
  return callersInScope(diagnosis).flatMap((one) => {
    const { ref, bundle } = one.caller;
    const anchors = isVerified(one, diagnosis) ? findAnchors(bundle.certificates, chains) : [];
    return bundle.certificates.map((certificate) =>
      certificateRow(certificate, {
        location: { kind: "ca-bundle", object: ref.object },
        owner,
        users: [formatObjectName(ref.object)],
        alarm:
          anchors.includes(certificate) && needsOperator(diagnosis, { certificate, isStale: false }, facts),
      }),
    );
  });
}

/** Returns the longest-lived certificate of a bundle that each chain leads to. Without a chain, any of them may be in use. */
function findAnchors(
  bundle: readonly Certificate[],
  chains: readonly (readonly Certificate[])[],
): readonly Certificate[] {
  const byExpiry = bundle.toSorted((a, b) => b.notAfter - a.notAfter);
  if (chains.length === 0) return byExpiry.slice(0, 1);
  return chains.flatMap(
    (chain) =>
      byExpiry.find((ca) => chain.some((one) => isSameCertificate(one, ca) || isSignedBy(one, ca))) ?? [],
  );
}

/** The API server takes the CA from the `caBundle`, so only the serving chain in the Secret raises an alarm. */
function secretRows(diagnosis: BackendDiagnosis, facts: InClusterFacts): readonly InClusterCertificateRow[] {
  const { secret, owner } = diagnosis;
  if (secret === null) return [];
  const { metadata, fields } = secret.object;
  const users = facts.users.get(formatObjectName(metadata.ref)) ?? (facts.hasAllUsers ? [] : null);
  const chain = [secret.leaf, ...secret.intermediates.filter((one) => !isSignedBy(one, one))];
  const needed = callersInScope(diagnosis).some((one) => isVerified(one, diagnosis)) ? chain : [];
  return fields.flatMap((field) =>
    field.certificates.map((certificate) =>
      certificateRow(certificate, {
        location: { kind: "object", object: metadata.ref, key: field.key },
        owner,
        users,
        alarm:
          field === secret.certificateField &&
          needed.includes(certificate) &&
          needsOperator(diagnosis, { certificate, isStale: false }, facts),
      }),
    ),
  );
}

function podRows(diagnosis: BackendDiagnosis, facts: InClusterFacts): readonly InClusterCertificateRow[] {
  const { backend, owner, stalePods } = diagnosis;
  const isUsed = callersInScope(diagnosis).some((one) => isVerified(one, diagnosis));
  return backend.pods.flatMap((pod) => {
    const certificate = servedLeaf(pod);
    if (certificate === undefined) return [];
    return certificateRow(certificate, {
      location: { kind: "pod", namespace: pod.workload.namespace, name: pod.name, port: pod.port },
      owner,
      users: [formatWorkload(pod.workload)],
      alarm: isUsed && needsOperator(diagnosis, { certificate, isStale: stalePods.includes(pod) }, facts),
    });
  });
}
