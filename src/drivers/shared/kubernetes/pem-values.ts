// Every value in a cluster's API that holds PEM or a kubeconfig: Secrets, ConfigMaps, and the CA bundles of webhooks, aggregated APIs and conversions.
import { isAppError } from "../../../core/model/errors.ts";
import { type Json, isObject, objectOf, textOf } from "../../../core/model/foreign-json.ts";
import { wordsOf } from "../../../core/model/error-reason.ts";
import type { ReasonOrText } from "../../../core/model/reason.ts";
import type { KubeClient } from "./client.ts";

const collections = [
  "/api/v1/secrets",
  "/api/v1/configmaps",
  "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
  "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
  "/apis/apiregistration.k8s.io/v1/apiservices",
  "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
  // TKEStack keeps its clusters' credentials there.
  "/apis/platform.tkestack.io/v1/clustercredentials",
];

export interface PemValue {
  /** `secrets/NAMESPACE/NAME/data.KEY`, `apiservices/NAME/spec.caBundle`. */
  readonly where: string;
  readonly bytes: Uint8Array;
  /** Of an object that a controller of Kubernetes keeps up to date: service accounts' tokens, the CA in every namespace. */
  readonly isKept?: true;
}

export interface PemValues {
  readonly values: readonly PemValue[];
  /** Kinds that the caller may not list, and why. */
  readonly unread: readonly { readonly kind: string; readonly reason: ReasonOrText }[];
}

/** A kind that the cluster does not have holds nothing. */
export async function pemValues(client: KubeClient): Promise<PemValues> {
  const values: PemValue[] = [];
  const unread: { readonly kind: string; readonly reason: ReasonOrText }[] = [];
  for (const path of collections) {
    const kind = path.slice(path.lastIndexOf("/") + 1);
    try {
      const { items } = await client.list(path);
      for (const item of items) {
        const { namespace, name } = objectOf(item["metadata"]);
        const at = [kind, textOf(namespace), textOf(name)].filter((part) => part !== "").join("/");
        const { metadata: _, ...rest } = item;
        const isKept = item["type"] === "kubernetes.io/service-account-token" || name === "kube-root-ca.crt";
        const found = valuesIn(rest, `${at}/`);
        values.push(...(isKept ? found.map((one) => ({ ...one, isKept: true as const })) : found));
      }
    } catch (error) {
      if (!isAppError(error, "api-refused")) throw error;
      if (error.params.status !== 404) unread.push({ kind, reason: wordsOf(error) });
    }
  }
  return { values, unread };
}

function valuesIn(value: unknown, where: string): readonly PemValue[] {
  if (typeof value === "string") {
    const bytes = heldIn(value);
    return bytes === null ? [] : [{ where, bytes }];
  }
  const entries: readonly (readonly [string, unknown])[] = Array.isArray(value)
    ? value.map((one, index) => [String(index), one] as const)
    : isObject(value)
      ? Object.entries(value satisfies Json)
      : [];
  return entries.flatMap(([name, one]) =>
    valuesIn(one, where.endsWith("/") ? where + name : `${where}.${name}`),
  );
}

const marks = ["-----BEGIN ", "certificate-authority-data", "client-certificate-data"];

/** Secrets and bundles are base64, values of ConfigMaps are text. */
function heldIn(text: string): Uint8Array | null {
  if (marks.some((mark) => text.includes(mark))) return Buffer.from(text);
  if (text.length < 64 || !/^[A-Za-z0-9+/\s]+=*\s*$/.test(text)) return null;
  const bytes = Buffer.from(text, "base64");
  return marks.some((mark) => bytes.includes(mark)) ? bytes : null;
}
