// Objects of a cluster as paths of one tree: `/NAMESPACE/secrets/NAME/KEY`, `/NAMESPACE/deployments/NAME`. A path is an address of a place, never
// a file of this machine.

/** What holds values by key. */
export const holders = ["secrets", "configmaps"] as const;
/** What starts pods from a template. */
export const workloads = ["deployments", "statefulsets", "daemonsets"] as const;

export type HolderKind = (typeof holders)[number];
export type WorkloadKind = (typeof workloads)[number];

export interface ObjectPath {
  readonly namespace: string;
  readonly kind: HolderKind | WorkloadKind;
  readonly name: string;
  /** null for the object as a whole. */
  readonly key: string | null;
}

/** A name as the API takes it: no slash, and never `.` or `..`. */
const segment = /^(?!\.{1,2}$)[-._a-zA-Z0-9]{1,253}$/;

/** null for a path that no object has. */
export function objectAt(path: string): ObjectPath | null {
  const [root, namespace = "", kind = "", name = "", key, ...more] = path.split("/");
  const isNamed = [namespace, name, ...(key === undefined ? [] : [key])].every((each) => segment.test(each));
  if (root !== "" || more.length > 0 || !isNamed) return null;
  if (isHolder(kind)) return { namespace, kind, name, key: key ?? null };
  return isWorkload(kind) && key === undefined ? { namespace, kind, name, key: null } : null;
}

export function isHolder(kind: string): kind is HolderKind {
  return (holders as readonly string[]).includes(kind);
}

export function isWorkload(kind: string): kind is WorkloadKind {
  return (workloads as readonly string[]).includes(kind);
}

/** Where the API has all objects of a kind. */
export function collectionOf({ namespace, kind }: Pick<ObjectPath, "namespace" | "kind">): string {
  return `${isHolder(kind) ? "/api/v1" : "/apis/apps/v1"}/namespaces/${namespace}/${kind}`;
}

export function resourceOf(object: Pick<ObjectPath, "namespace" | "kind" | "name">): string {
  return `${collectionOf(object)}/${object.name}`;
}

export function pathOf({ namespace, kind, name }: Omit<ObjectPath, "key">, key?: string): string {
  return `/${namespace}/${kind}/${name}${key === undefined ? "" : `/${key}`}`;
}
