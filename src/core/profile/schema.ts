// The schema of profile.yaml. Loaded only to read a profile file.
import * as v from "valibot";
import type { ProfileSource } from "./extend.ts";
import { type DataFault, findRuleFaults } from "./profile-rules.ts";
import { kubeadmKubelet } from "./profile.ts";
import { toFault } from "./schema-faults.ts";

const text = v.pipe(v.string(), v.minLength(1));
const texts = v.array(text);
// For a regex or a union, the message is a list of examples. See `toFault`.
const path = v.pipe(text, v.regex(/^(\/|\{)/, "/etc/example | {parameter}/example"));
const positive = v.pipe(v.number(), v.integer(), v.minValue(1));
/** A name becomes part of step IDs, addresses and file names. */
const name = v.pipe(text, v.regex(/^[A-Za-z0-9][\w.-]*$/, "gateway | etcd-client | admin.conf"));
const organizations = v.array(texts);

const certificateFlags = v.strictObject({ of: text, certificate: text, key: v.optional(text) });

const writes = v.optional(v.array(v.strictObject({ before: v.optional(text), organizations: texts })));

const authority = v.strictObject({
  name,
  certificate: path,
  key: path,
  givenKey: v.optional(path),
  directories: v.optional(v.array(path)),
  renewed: v.optional(v.picklist(["when-due"])),
  part: v.optional(v.picklist(["etcd"])),
  recreate: v.optional(text),
  flags: v.optional(v.array(certificateFlags), []),
});

const certificate = v.strictObject({
  name,
  certificate: path,
  key: path,
  authority: text,
  part: v.optional(v.picklist(["etcd", "etcd-client"])),
  commonNames: v.optional(texts, []),
  organizations: v.optional(organizations, []),
  writes,
  usages: texts,
  names: v.optional(v.picklist(["apiserver", "etcd-peer", "etcd-server", "etcd-cluster"])),
  sans: v.optional(texts),
  validity: v.optional(v.picklist(["as-before"])),
  shared: v.optional(v.boolean()),
  signsTokens: v.optional(v.boolean()),
  optional: v.optional(v.boolean()),
  flags: v.optional(certificateFlags),
});

const kubeconfig = v.strictObject({
  name,
  path,
  otherPaths: v.optional(v.array(path)),
  authority: text,
  role: v.optional(v.picklist(["kubelet"])),
  optional: v.optional(v.boolean(), false),
  commonNames: v.optional(texts, []),
  organizations: v.optional(organizations, []),
  writes,
  flags: v.optional(certificateFlags),
});

const keyPair = v.strictObject({
  name,
  publicKey: path,
  privateKey: path,
  flags: v.optional(v.strictObject({ of: text, publicKey: text, privateKey: text })),
});

const apiCopy = v.strictObject({
  name: text,
  of: text,
  role: v.optional(v.picklist(["global"])),
  store: v.picklist(["config-map", "cluster-credential"]),
  namespace: v.nullable(text),
  object: v.nullable(text),
  certificate: text,
  key: text,
});

const copies = v.strictObject({
  of: texts,
  files: v.array(path),
  scan: v.array(path),
  search: v.optional(v.array(path)),
});

const consumer = v.strictObject({
  name,
  manifest: v.optional(path),
  movedManifest: v.optional(path),
  unit: v.optional(text),
  commands: v.optional(
    v.strictObject({ stop: v.optional(text), start: v.optional(text), status: v.optional(text) }),
  ),
  optional: v.optional(v.boolean()),
  reads: v.optional(texts, []),
  trusts: v.optional(texts),
  order: v.optional(positive),
  needs: v.optional(text),
  serves: v.optional(
    v.array(v.strictObject({ address: text, certificate: text, serverName: v.optional(text) })),
  ),
  health: v.optional(text),
  reload: v.optional(
    v.union([v.literal("never"), v.strictObject({ seconds: positive })], "never | { seconds: 10 }"),
  ),
  graceSeconds: v.optional(positive),
  timeoutSeconds: v.optional(positive),
});

const layout = v.strictObject({
  when: v.pipe(v.array(path), v.minLength(1)),
  authorities: v.optional(v.array(authority)),
  certificates: v.optional(v.array(certificate)),
  kubeconfigs: v.optional(v.array(kubeconfig)),
  copies: v.optional(copies),
  consumers: v.optional(v.array(consumer)),
});

const id = v.pipe(text, v.regex(/^[a-z][a-z0-9-]*$/, "my-cluster"));

const recognition = v.union(
  [
    v.pipe(v.array(path), v.minLength(1)),
    v.strictObject({
      any: v.optional(v.array(path)),
      all: v.optional(v.array(path)),
      none: v.optional(v.array(path)),
    }),
  ],
  "[/etc/example] | { any: [], all: [], none: [] }",
);

export const profileSchema = v.strictObject({
  id,
  title: text,
  params: v.record(text, text),
  recognise: v.optional(recognition, { any: [] }),
  preferWhen: v.optional(recognition),
  markerFiles: v.optional(v.array(path)),
  processes: v.optional(v.picklist(["units", "workloads"])),
  place: v.optional(v.strictObject({ namespace: text, name: text, found: path })),
  dependents: v.optional(v.picklist(["pods"])),
  distributorFiles: v.optional(v.array(path)),
  settings: v.optional(v.array(v.strictObject({ file: path, name: text, from: text, to: text }))),
  pods: v.optional(v.array(path)),
  platform: v.optional(v.picklist(["tkestack"])),
  externalCopies: v.optional(texts),
  apiCopies: v.optional(v.array(apiCopy)),
  authorities: v.array(authority),
  certificates: v.array(certificate),
  kubeconfigs: v.optional(v.array(kubeconfig), []),
  copies: v.optional(copies, { of: [], files: [], scan: [] }),
  kubeadmConfig: v.optional(path),
  backups: v.optional(
    v.strictObject({
      kubernetes: v.array(path),
      pki: v.array(path),
      kubeconfigs: v.array(path),
      kubelet: v.array(path),
      suffixes: texts,
    }),
  ),
  scan: v.optional(v.array(path), []),
  keyPairs: v.optional(v.array(keyPair), []),
  kubelet: v.optional(
    v.strictObject({
      configuration: path,
      flags: path,
      servingCertificate: path,
      servingKey: path,
      rotatedServing: path,
      rotatedClient: path,
      bootstrap: v.optional(path),
    }),
    kubeadmKubelet,
  ),
  consumers: v.array(consumer),
  layouts: v.optional(v.array(layout)),
});

const procedure = v.strictObject({
  for: v.picklist([
    "all",
    "sooner",
    "serving",
    "after-outage",
    "kubeconfig",
    "new-authority",
    "rotate-authority",
    "regenerate-authority",
    "rejoin",
    "api-down",
    "etcd-down",
  ]),
  on: text,
  run: v.pipe(texts, v.minLength(1)),
});

/** The renewal procedures of a distribution that manages its own certificates. */
const owner = v.strictObject({
  renews: v.picklist(["at-start", "while-running", "with-upgrade", "on-command", "by-hand"]),
  withinDays: v.optional(v.number()),
  unit: v.optional(text),
  names: v.optional(v.strictObject({ file: path, setting: text })),
  procedures: v.array(procedure),
  order: v.optional(v.picklist(["servers-first", "one-at-a-time"])),
  stale: texts,
});

export const ownedSchema = v.strictObject({
  id,
  title: text,
  recognise: recognition,
  certificateFiles: v.array(path),
  expects: v.optional(path),
  kubeconfig: v.optional(path),
  dataDirectory: v.optional(v.strictObject({ path, setIn: v.array(path) })),
  exceptions: v.optional(
    v.array(
      v.strictObject({
        paths: v.array(path),
        onlySelfSigned: v.optional(v.boolean()),
        procedures: v.array(procedure),
      }),
    ),
  ),
  embeddedEtcd: v.optional(v.strictObject({ recognise: recognition, procedures: v.array(procedure) })),
  arguments: v.optional(v.array(path)),
  manifests: v.optional(v.array(path)),
  owner,
  agents: v.optional(
    v.strictObject({
      recognise: recognition,
      owner,
      formerServer: v.optional(v.strictObject({ recognise: recognition, directory: path })),
    }),
  ),
});

/**
 * Validates a profile against the schema. The profile must already be merged with the profiles that it extends. Returns
 * the profile's data with all defaults applied, or the validation errors.
 */
export function checkProfile(
  whole: ProfileSource,
): { readonly definition: ProfileSource } | { readonly faults: readonly DataFault[] } {
  // `profile show` adds the digest.
  const { extends: _, digest: __, ...data } = whole;
  const schema = "owner" in data ? ownedSchema : profileSchema;
  const result = v.safeParse(schema, data);
  if (!result.success) return { faults: result.issues.map((issue) => toFault(issue, schema)) };
  const faults = "owner" in result.output ? [] : findRuleFaults(result.output);
  return faults.length > 0 ? { faults } : { definition: result.output };
}
