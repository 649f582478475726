// Objects of a Kubernetes API, and their fields.

export interface Resource {
  /** Empty for the core group. */
  readonly group: string;
  /** The plural name, such as `secrets`. */
  readonly resource: string;
}

export interface ObjectName extends Resource {
  /** null for a cluster-scoped object. */
  readonly namespace: string | null;
  readonly name: string;
}

/** Identifies a Kubernetes API object, and the API version that its field paths refer to. */
export interface ObjectRef extends ObjectName {
  readonly version: string;
}

/** The resource that a CustomResourceDefinition defines. */
export interface CustomResource extends Resource {
  readonly version: string;
  /**
   * False if no field in the resource's schema suggests a certificate. Such a resource is searched only if it is requested
   * by name.
   */
  readonly mayHoldCertificates: boolean;
}

/** Identifies a string field in a Kubernetes API object. */
export interface FieldRef {
  /** A JSON pointer (RFC 6901), such as `/data/tls.crt`. */
  readonly pointer: string;
  readonly encoding: "text" | "base64";
}

export const helmReleaseType = "helm.sh/release.v1";

/** The field selector that omits Helm releases. They are compressed, and often most of the bytes in a cluster's Secrets. */
export const withoutHelmReleases = `type!=${helmReleaseType}`;

/** A resource in which certificates are searched. */
export interface SearchedResource extends Resource {
  /** Makes the API server omit the objects that hold no readable certificate. */
  readonly fieldSelector?: string;
}

/** The built-in resources that can hold certificates. All of them are served as `v1`. */
export const certificateResources: readonly SearchedResource[] = [
  { group: "", resource: "secrets", fieldSelector: withoutHelmReleases },
  { group: "", resource: "configmaps" },
  { group: "admissionregistration.k8s.io", resource: "validatingwebhookconfigurations" },
  { group: "admissionregistration.k8s.io", resource: "mutatingwebhookconfigurations" },
  { group: "apiregistration.k8s.io", resource: "apiservices" },
  { group: "apiextensions.k8s.io", resource: "customresourcedefinitions" },
];

/** Formats a resource type as kubectl accepts it, such as `secrets` or `clustercredentials.platform.tkestack.io`. */
export function formatResource({ group, resource }: Resource): string {
  return group === "" ? resource : `${resource}.${group}`;
}

/** Returns `RESOURCE[.GROUP]/[NAMESPACE/]NAME`. */
export function formatObjectName(object: ObjectName): string {
  const { namespace, name } = object;
  return `${formatResource(object)}/${namespace === null ? "" : `${namespace}/`}${name}`;
}

export function isSameObject(a: ObjectName, b: ObjectName): boolean {
  return formatObjectName(a) === formatObjectName(b);
}

/** Short forms of the resources that can hold certificates or run pods. */
const aliases: ReadonlyMap<string, string> = new Map(
  [
    "secrets secret",
    "configmaps configmap cm",
    "pods pod",
    "deployments.apps deployments deployment deploy",
    "daemonsets.apps daemonsets daemonset ds",
    "statefulsets.apps statefulsets statefulset sts",
    "apiservices.apiregistration.k8s.io apiservices apiservice",
    "customresourcedefinitions.apiextensions.k8s.io customresourcedefinitions customresourcedefinition crd",
    "validatingwebhookconfigurations.admissionregistration.k8s.io validatingwebhookconfigurations validatingwebhookconfiguration",
    "mutatingwebhookconfigurations.admissionregistration.k8s.io mutatingwebhookconfigurations mutatingwebhookconfiguration",
  ].flatMap((line) => {
    const [full = "", ...short] = line.split(" ");
    return [full, ...short].map((name) => [name, full] as const);
  }),
);

export const objectExample = "secret/NAMESPACE/NAME, apiservice/NAME, RESOURCE.GROUP/[NAMESPACE/]NAME";

const objectName = /^([a-z][a-z0-9.-]*)\/(?:([a-z0-9][a-z0-9-]*)\/)?((?!\.\.?$)[\w.:@-]+)$/;

/**
 * Parses `RESOURCE[.GROUP]/[NAMESPACE/]NAME`. Returns null for any other text, and if a resource of the core API group has
 * no namespace.
 */
export function tryParseObjectName(text: string): ObjectName | null {
  const [, resourceText = "", namespace = null, name] = objectName.exec(text) ?? [];
  const full = aliases.get(resourceText) ?? (resourceText.includes(".") ? resourceText : null);
  if (name === undefined || full === null) return null;
  const [resource = "", ...group] = full.split(".");
  return group.length === 0 && namespace === null
    ? null
    : { group: group.join("."), resource, namespace, name };
}

/**
 * A field of a Kubernetes API object that may hold PEM. `value` is the string that the API server returned, and can
 * contain a private key.
 */
export interface Field extends FieldRef {
  readonly value: string;
}

/** An object that was read from a Kubernetes API. It may contain private keys, so it must never be written to disk or logged. */
export interface ApiObject {
  readonly ref: ObjectRef;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly fields: readonly Field[];
  readonly isImmutable: boolean;
  /** When the data of a Secret or ConfigMap last changed, if the API server has recorded it. ms since the epoch. */
  readonly writtenAt?: number | undefined;
  /** True if a Kubernetes controller keeps the CA certificates in this object up to date. */
  readonly isPublished: boolean;
  readonly owner: ObjectOwner | null;
  /** Set for a Secret whose label or field manager names a controller. */
  readonly operator?: string;
  /** Set for a Secret that cert-manager issues: the name of its Certificate. */
  readonly certManagerName?: string;
  /** Set for a CustomResourceDefinition. */
  readonly defines?: CustomResource;
}

/** A tool that manages a Kubernetes API object, such as Helm or Argo CD, and may therefore revert changes to the object. */
export interface ObjectOwner {
  readonly tool: "helm" | "argo-cd" | "flux" | "operator";
  readonly name: string;
}

/** Checks whether a controller or a GitOps tool would revert a change. Helm writes an object only during an upgrade. */
export function isReconciled({ owner, operator }: ApiObject): boolean {
  return operator !== undefined || (owner !== null && owner.tool !== "helm");
}

/** Returns the object with the `changed` fields replaced. The other fields keep their identity. */
export function withFields(object: ApiObject, changed: readonly Field[]): ApiObject {
  const fields = object.fields.map(
    (field) => changed.find(({ pointer }) => pointer === field.pointer) ?? field,
  );
  return { ...object, fields };
}
