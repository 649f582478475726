// Finds every value in a cluster's API that holds PEM or a kubeconfig: Secrets, ConfigMaps, and the CA bundles of webhooks,
// aggregated APIs and conversion webhooks.
import { decodeField } from "../../core/codec/object-field.ts";
import {
  type ApiObject,
  certificateResources,
  formatObjectName,
  type SearchedResource,
} from "../../core/model/cluster/api-object.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { Reason } from "../../core/model/reason.ts";
import type { KubeClient } from "./client/client.ts";
import { toApiObject } from "./object-fields.ts";

/** TKEStack stores its clusters' credentials in a resource of its own. */
const resources: readonly SearchedResource[] = [
  ...certificateResources,
  { group: "platform.tkestack.io", resource: "clustercredentials" },
];

export interface PemValue {
  /** The value's location: `secrets/NAMESPACE/NAME/data.KEY`, `apiservices/NAME/spec.caBundle`. */
  readonly where: string;
  readonly bytes: Uint8Array;
  /** Set if a Kubernetes controller keeps the object up to date, as with service account tokens and each namespace's CA. */
  readonly isKept?: true;
}

export interface PemValues {
  readonly values: readonly PemValue[];
  /** Kinds that the caller may not list, and why. */
  readonly unread: readonly { readonly kind: string; readonly reason: Reason }[];
}

/**
 * Lists the values that contain PEM data or a kubeconfig in the cluster's Secrets, ConfigMaps and CA bundle fields. Skips
 * resource types that the cluster does not have.
 */
export async function pemValues(client: KubeClient): Promise<PemValues> {
  const values: PemValue[] = [];
  const unread: { readonly kind: string; readonly reason: Reason }[] = [];
  for (const { group, resource: kind, ...selection } of resources) {
    const path = group === "" ? `/api/v1/${kind}` : `/apis/${group}/v1/${kind}`;
    const resource = { group, version: "v1", resource: kind };
    try {
      for await (const page of client.pages(path, selection))
        values.push(...page.flatMap((item) => valuesIn(toApiObject(resource, item))));
    } catch (error) {
      if (!isAppError(error, "api-refused")) throw error;
      if (error.params.status !== 404) unread.push({ kind, reason: toFailureReason(error) });
    }
  }
  return { values, unread };
}

function valuesIn({ ref, fields, isPublished }: ApiObject): readonly PemValue[] {
  const object = formatObjectName({ ...ref, group: "" });
  return fields.map((field) => {
    const names = field.pointer
      .split("/")
      .slice(1)
      .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));
    return {
      where: `${object}/${names.join(".")}`,
      bytes: decodeField(field),
      ...(isPublished && { isKept: true }),
    };
  });
}
