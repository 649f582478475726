// The objects of an in-memory Kubernetes API, each with a version that every write increments.
import { readPointer } from "../../src/core/codec/json-fields.ts";
import { formatObjectName, type ObjectRef } from "../../src/core/model/cluster/api-object.ts";
import type { Json } from "../../src/core/model/untrusted-json.ts";

export class MemoryObjects {
  private readonly objects = new Map<string, { readonly ref: ObjectRef; readonly object: Json }>();
  private version = 1;

  put(ref: ObjectRef, content: Json): void {
    const metadata = {
      name: ref.name,
      ...(ref.namespace !== null && { namespace: ref.namespace }),
      uid: `uid-${ref.resource}-${ref.name}`,
      resourceVersion: String(this.version++),
    };
    this.objects.set(formatObjectName(ref), { ref, object: { metadata, ...content } });
  }

  get(ref: ObjectRef): Json | null {
    return structuredClone(this.objects.get(formatObjectName(ref))?.object ?? null);
  }

  value(ref: ObjectRef, pointer: string): string | null {
    return readPointer(this.get(ref) ?? {}, pointer);
  }

  /** Applies a JSON patch as the API server does. */
  patch(ref: ObjectRef, patch: readonly Json[]): void {
    const object = this.get(ref)!;
    for (const { op, path, value } of [
      ...patch,
      { op: "add", path: "/metadata/resourceVersion", value: String(this.version++) },
    ]) {
      const names = String(path)
        .split("/")
        .slice(1)
        .map((name) => name.replaceAll("~1", "/"));
      const last = names.pop()!;
      const parent = names.reduce(
        (found, name) => found[name] as Record<string, unknown>,
        object as Record<string, unknown>,
      );
      if ((op === "test" && parent[last] !== value) || (op === "remove" && !(last in parent)))
        throw new Error(`invalid patch at ${String(path)}`);
      if (op === "remove") delete parent[last];
      else parent[last] = structuredClone(value);
    }
    this.objects.set(formatObjectName(ref), { ref, object });
  }

  list(resource: string): readonly ObjectRef[] {
    return [...this.objects.values()].flatMap(({ ref }) => (ref.resource === resource ? [ref] : []));
  }

  /** Returns the content and the annotations of the objects, by name. */
  contents(
    refs: readonly ObjectRef[] = [...this.objects.values()].map(({ ref }) => ref),
  ): Record<string, Json> {
    return Object.fromEntries(
      refs.map((ref) => {
        const { metadata, ...content } = this.get(ref)!;
        return [formatObjectName(ref), { ...content, annotations: (metadata as Json)["annotations"] ?? {} }];
      }),
    );
  }
}
