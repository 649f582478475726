// The structure of a plan that has a repair. This file is bundled separately, so that other plans do not load the schema library.
import * as v from "valibot";
import { stopFirstMethods } from "../../model/cluster/workload.ts";

/** Returns the path of the first field that is missing, unknown or invalid; null if there is none. */
export function findInvalidField(plan: unknown): string | null {
  const [issue] = v.safeParse(buildSchema(), plan, { abortEarly: true }).issues ?? [];
  return issue === undefined ? null : (v.getDotPath(issue) ?? "repair");
}

/** Names become parts of API paths and of paths in the run's directory. */
function buildSchema(): v.GenericSchema {
  const name = v.pipe(v.string(), v.regex(/^(?!\.\.?$)[^\s/%?#\\]+$/));
  const seconds = v.pipe(v.number(), v.safeInteger(), v.minValue(1));
  const ref = v.strictObject({
    group: v.union([v.literal(""), name]),
    version: name,
    resource: name,
    namespace: v.nullable(name),
    name,
  });
  const keyRef = v.strictObject({ secret: ref, key: name });
  const service = v.strictObject({ kind: v.literal("service"), namespace: name, name, port: v.number() });
  const address = v.union([
    service,
    v.strictObject({ kind: v.literal("url"), host: v.string(), port: v.number() }),
  ]);
  const caller = v.strictObject({
    kind: v.picklist(["validating", "mutating", "conversion", "apiservice"]),
    object: ref,
    webhook: v.nullable(v.string()),
  });
  const part = v.union([
    v.strictObject({ text: v.string() }),
    v.strictObject({ step: v.string(), output: v.picklist(["certificate", "key", "ca"]) }),
  ]);
  const [id, uid] = [v.string(), v.string()];
  const step = v.variant("kind", [
    v.strictObject({
      kind: v.literal("issue-serving"),
      id,
      template: v.string(),
      dnsNames: v.array(v.string()),
      oldKey: v.nullable(keyRef),
      validitySeconds: seconds,
      issuer: v.variant("kind", [
        v.strictObject({
          kind: v.literal("existing"),
          certificate: v.string(),
          key: keyRef,
          renewalSeconds: v.nullable(seconds),
        }),
        v.strictObject({ kind: v.literal("new"), commonName: v.string(), validitySeconds: seconds }),
      ]),
    }),
    v.strictObject({
      kind: v.literal("edit-object"),
      id,
      purpose: v.picklist(["suspend", "add-ca", "write-secret", "unsuspend", "remove-ca"]),
      object: ref,
      uid,
      edits: v.array(
        v.strictObject({
          pointer: v.string(),
          webhook: v.nullable(v.string()),
          value: v.array(part),
          encoding: v.picklist(["text", "base64"]),
        }),
      ),
    }),
    v.strictObject({
      kind: v.literal("reload-backend"),
      id,
      address: service,
      certificate: keyRef,
      keepsReadyPod: v.optional(v.literal(true)),
      workloads: v.array(
        v.strictObject({
          kind: v.picklist(["deployment", "daemonset", "statefulset"]),
          namespace: name,
          name,
          hasEmptyDir: v.boolean(),
          isScratchOnly: v.optional(v.literal(true)),
          hasEphemeralData: v.optional(v.literal(true)),
          stopsFirst: v.optional(v.picklist(stopFirstMethods)),
          isOnDelete: v.optional(v.literal(true)),
          isStoragePlugin: v.optional(v.literal(true)),
          usesHostNetwork: v.optional(v.literal(true)),
        }),
      ),
    }),
    v.strictObject({
      kind: v.literal("verify-backend"),
      id,
      address,
      callers: v.array(caller),
      wasProbed: v.optional(v.literal(true)),
    }),
    v.strictObject({
      kind: v.literal("approve-csr"),
      id,
      name,
      uid,
      node: v.string(),
      names: v.array(v.string()),
      identity: v.optional(
        v.strictObject({ confirmedNames: v.array(v.string()), isControlPlane: v.boolean() }),
      ),
    }),
  ]);
  const field = v.strictObject({ pointer: v.string(), sha256: v.nullable(v.string()) });
  return v.object({
    guards: v.strictTuple([]),
    stages: v.optional(v.never()),
    phases: v.array(
      v.strictObject({
        id: v.literal("repair"),
        nodes: v.array(v.strictObject({ node: name, steps: v.array(step) })),
      }),
    ),
    repair: v.object({
      place: v.variant("id", [
        v.object({
          id: v.literal("cluster"),
          servers: v.array(v.object({ node: v.string(), kubeconfig: v.string() })),
        }),
        v.object({
          id: v.literal("global"),
          kubeconfig: v.nullable(v.string()),
          context: v.nullable(v.string()),
        }),
      ]),
      server: v.string(),
      targets: v.array(v.object({ kind: v.string() })),
      guards: v.array(v.strictObject({ object: ref, uid, fields: v.array(field) })),
      backends: v.array(
        v.object({
          address,
          callers: v.array(v.object({ caller })),
          secret: v.nullable(ref),
          replacedSecret: v.optional(ref),
          suspended: v.array(caller),
          adoptedCa: v.optional(v.object({ subject: v.string(), sha256: v.string(), secret: ref })),
        }),
      ),
      isUnattended: v.optional(v.literal(true)),
      skippedCsrs: v.array(v.object({ name: v.string() })),
    }),
  });
}
