// Orders the steps of a repair so that every `caBundle` trusts what the pods serve at each moment (ADR 0033).
import { formatObjectName } from "../../model/cluster/api-object.ts";
import { backendServerName, formatBackend } from "../../model/cluster/in-cluster.ts";
import { distinct, distinctBy } from "../../model/distinct.ts";
import type { EditObjectStep, IssueServingStep, ObjectGuard, RepairStep } from "../../model/plan/repair.ts";
import type { PlannedEdit } from "./edits.ts";
import type { PlannedGroup } from "./plan-group.ts";
import { listWorkloads } from "./select-backends.ts";
import { dataPointer, toPem } from "./values.ts";

type OrderedGroup = PlannedGroup & { readonly keepsReadyPod: boolean };

export function orderSteps(
  groups: readonly OrderedGroup[],
  edits: readonly PlannedEdit[],
): readonly RepairStep[] {
  return [
    ...groups.flatMap(issueSteps),
    ...editSteps(edits, "suspend"),
    ...editSteps(edits, "add-ca"),
    ...editSteps(edits, "write-secret"),
    ...groups.flatMap(reloadSteps),
    ...editSteps(edits, "unsuspend"),
    ...editSteps(edits, "remove-ca"),
    ...groups.flatMap(verifySteps),
  ];
}

function issueSteps({ method, secret, diagnoses, issueStep }: PlannedGroup): readonly IssueServingStep[] {
  if (!("issuer" in method)) return [];
  const { object } = secret;
  const keyField = secret.keyField ?? secret.wrongKeyField;
  return [
    {
      kind: "issue-serving",
      id: issueStep,
      template: toPem([method.template.leaf]),
      dnsNames: distinct(diagnoses.map(({ backend }) => backendServerName(backend.address))),
      oldKey: keyField?.hasPrivateKey === true ? { secret: object.metadata.ref, key: keyField.key } : null,
      validitySeconds: method.validitySeconds,
      issuer: method.issuer,
    },
  ];
}

/** Returns one step for each object. Webhook configurations come first, because their webhooks may intercept the other writes. */
function editSteps(
  all: readonly PlannedEdit[],
  purpose: EditObjectStep["purpose"],
): readonly EditObjectStep[] {
  const edits = all
    .filter((edit) => edit.purpose === purpose)
    .toSorted((a, b) => Number(a.webhook === null) - Number(b.webhook === null));
  return distinctBy(edits, ({ object }) => object.uid).map(({ object: { ref, uid } }) => ({
    kind: "edit-object",
    id: `${purpose}/${formatObjectName(ref)}`,
    purpose,
    object: ref,
    uid,
    edits: distinctBy(
      edits.filter(({ object }) => object.uid === uid),
      ({ pointer }) => pointer,
    ).map(({ pointer, webhook, value, encoding }) => ({ pointer, webhook, value, encoding })),
  }));
}

function reloadSteps({ reloaded, secret, keepsReadyPod }: OrderedGroup): readonly RepairStep[] {
  const certificate = { secret: secret.object.metadata.ref, key: secret.certificateField.key };
  return reloaded.flatMap(({ backend }): readonly RepairStep[] => {
    const { address } = backend;
    if (address.kind !== "service") return [];
    const id = `reload/${formatBackend(address)}`;
    return [
      {
        kind: "reload-backend",
        id,
        address,
        certificate,
        workloads: listWorkloads(backend),
        ...(keepsReadyPod && { keepsReadyPod }),
      },
    ];
  });
}

function verifySteps({ diagnoses }: PlannedGroup): readonly RepairStep[] {
  return diagnoses.map(({ backend: { address, pods }, callers }) => ({
    kind: "verify-backend",
    id: `verify/${formatBackend(address)}`,
    address,
    callers: callers.map(({ caller }) => caller.ref),
    ...(pods.some(({ served }) => served.state === "served") && { wasProbed: true }),
  }));
}

/** Guards every field that is written, and each serving certificate, on which even a repair that writes no Secret depends. */
export function listGuards(
  groups: readonly PlannedGroup[],
  edits: readonly PlannedEdit[],
): readonly ObjectGuard[] {
  const fields = [
    ...edits,
    ...groups.map(({ secret: { object, certificateField } }) => ({
      object: object.metadata,
      pointer: dataPointer(certificateField.key),
      sha256: certificateField.sha256,
    })),
  ];
  return distinctBy(fields, ({ object }) => object.uid).map(({ object: { ref, uid } }) => ({
    object: ref,
    uid,
    fields: distinctBy(
      fields.filter(({ object }) => object.uid === uid),
      ({ pointer }) => pointer,
    ).map(({ pointer, sha256 }) => ({ pointer, sha256 })),
  }));
}
