// Parses the fields that the objects of all resources have.
import type { IObjectMeta } from "@kubernetes-models/apimachinery/apis/meta/v1/ObjectMeta";
import * as s from "./schema.ts";

interface AnyObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: IObjectMeta;
}

export const parseAnyObject = s.parser<AnyObject>()(
  s.object({ apiVersion: s.text, kind: s.text, metadata: s.metadata }),
);

export function readResourceVersion(item: unknown): string {
  return parseAnyObject(item).metadata.resourceVersion;
}
