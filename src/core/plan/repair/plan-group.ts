// Plans the repair of the backends that share one serving Secret, or explains why it is refused.
import { listMissingSecrets } from "../../checks/in-cluster/backend-state.ts";
import type { BackendDiagnosis } from "../../checks/in-cluster/diagnosis.ts";
import type { InClusterFacts, StoredObject } from "../../checks/in-cluster/facts.ts";
import { listMounted, mayLoadUnknownPair } from "../../checks/in-cluster/replaced-secret.ts";
import { hasKey, secretsIn } from "../../checks/in-cluster/serving-secret.ts";
import { formatObjectName } from "../../model/cluster/api-object.ts";
import type { RepairTarget } from "../../model/cluster/in-cluster.ts";
import type { RepairRefusal } from "../../model/plan/repair.ts";
import { keyMatches } from "../../pki/verify.ts";
import { findSelfIntercepting } from "./blockers.ts";
import { chooseMethod, needsRestart } from "./choose-method.ts";
import { breaksOnRestart } from "./choose-template.ts";
import { type GroupRepair, planBundleEdits, type PlannedEdit, planSecretEdits } from "./edits.ts";
import { listWorkloads, refuseUnread } from "./select-backends.ts";

export interface PlannedGroup extends GroupRepair {
  readonly target: RepairTarget;
  readonly edits: readonly PlannedEdit[];
  /** The backends whose pods have to load the Secret. */
  readonly reloaded: readonly BackendDiagnosis[];
}

interface GroupInput {
  readonly target: RepairTarget;
  readonly facts: InClusterFacts;
  /** All backends of the cluster. */
  readonly all: readonly BackendDiagnosis[];
  readonly validitySeconds: number | null;
}

export function planGroup(diagnosis: BackendDiagnosis, input: GroupInput): PlannedGroup | RepairRefusal {
  const { target, facts, all, validitySeconds } = input;
  const { backend, secret } = diagnosis;
  const early = refuseEarly(diagnosis, target);
  if (early !== null) return early;
  if (secret === null || !hasKey(secret) || backend.state !== "found")
    return refuseWithoutSecret(diagnosis, input);

  const { object } = secret;
  const diagnoses = all.filter((one) => one.secret?.certificateField === secret.certificateField);
  const method = chooseMethod({ secret, diagnoses }, facts, validitySeconds);
  const issues = "issuer" in method;
  const reloaded = diagnoses.filter((one) => issues || needsRestart(one));
  const missing = reloaded.map((one) => refuseMissingSecret(one, target)).find((one) => one !== null);
  if (missing !== undefined) return missing;
  const owned = diagnoses.map((one) => refuseOwned(one, target)).find((one) => one !== null);
  if (owned !== undefined && method.name !== "restart") return owned;
  if (issues && object.isImmutable)
    return {
      target,
      code: "secret-immutable",
      secret: object.metadata.ref,
      workloads: diagnoses.flatMap((one) => listWorkloads(one.backend)),
      ...(diagnoses.some(breaksOnRestart) && { isLatent: true }),
    };

  const workload = reloaded.flatMap((one) => listWorkloads(one.backend)).find(({ kind }) => kind === "pod");
  if (workload !== undefined) return { target, code: "bare-pod", workload };
  const issueStep = `issue/${formatObjectName(object.metadata.ref)}/${secret.certificateField.key}`;
  const repair = { secret, diagnoses, method, issueStep };
  return {
    ...repair,
    target,
    reloaded,
    edits: [...planBundleEdits(repair, facts.at), ...planSecretEdits(repair)],
  };
}

function refuseEarly(
  { backend: { state, address }, callers }: BackendDiagnosis,
  target: RepairTarget,
): RepairRefusal | null {
  if (state === "missing") return { target, code: "service-missing", address };
  if (state === "external") return { target, code: "external-backend", address };
  for (const { problem } of callers)
    if (problem?.fault.code === "not-yet-valid")
      return { target, code: "clock-behind", notBefore: problem.fault.notBefore };
  return null;
}

function refuseOwned(diagnosis: BackendDiagnosis, target: RepairTarget): RepairRefusal | null {
  const { owner, backend, secret, callers } = diagnosis;
  if (owner?.role !== "controller") return null;
  return {
    target,
    code: "owned",
    owner,
    address: backend.address,
    secret: secret?.object.metadata.ref ?? null,
    workloads: listWorkloads(backend),
    callers: callers.map(({ caller }) => caller.ref),
    ...(breaksOnRestart(diagnosis) && { isLatent: true }),
  };
}

function refuseMissingSecret({ backend }: BackendDiagnosis, target: RepairTarget): RepairRefusal | null {
  const missing = listMissingSecrets(backend);
  return missing.length === 0 ? null : { target, code: "secret-missing", address: backend.address, missing };
}

/** Checks whether new pods might load a certificate that is not known to work. */
function mayLoadBadSecret(
  { backend, secret, callers }: BackendDiagnosis,
  secrets: readonly StoredObject[],
): boolean {
  if (secret === null) return mayLoadUnknownPair(backend, secrets);
  const keys = listMounted(backend, secrets).flatMap(({ fields }) =>
    fields.flatMap(({ publicKeys }) => publicKeys),
  );
  return (
    !keys.some((key) => keyMatches(secret.leaf, key)) ||
    callers.some(({ problem }) => problem !== null && problem.cause !== "stale-pod")
  );
}

function refuseWithoutSecret(diagnosis: BackendDiagnosis, { target, facts }: GroupInput): RepairRefusal {
  const { address, missingSecrets = [] } = diagnosis.backend;
  const namespace = address.kind === "service" ? address.namespace : "";
  // A server may need an optional Secret too.
  const canRestart =
    missingSecrets.length === 0 &&
    findSelfIntercepting(diagnosis, facts).length === 0 &&
    !mayLoadBadSecret(diagnosis, secretsIn(facts.stored, namespace));
  return (
    refuseMissingSecret(diagnosis, target) ??
    refuseOwned(diagnosis, target) ??
    refuseUnread(target, facts, ["secrets", "services", "pods"], namespace) ?? {
      target,
      code: "secret-unknown",
      address,
      workloads: canRestart ? listWorkloads(diagnosis.backend) : [],
    }
  );
}
