// Parses validating and mutating webhook configurations.
import type { IMutatingWebhookConfiguration } from "kubernetes-models/admissionregistration.k8s.io/v1/MutatingWebhookConfiguration";
import type { IValidatingWebhookConfiguration } from "kubernetes-models/admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration";
import { clientConfig } from "./client-config.ts";
import * as s from "./schema.ts";

const webhook = s.object({
  name: s.text,
  clientConfig,
  failurePolicy: s.text,
  sideEffects: s.text,
  rules: s.list(
    s.object({
      operations: s.texts,
      apiGroups: s.texts,
      apiVersions: s.texts,
      resources: s.texts,
      scope: s.text,
    }),
  ),
  namespaceSelector: s.labelSelector,
  objectSelector: s.labelSelector,
  matchConditions: s.list(s.present),
});
export type Webhook = s.Parsed<typeof webhook>;

export const parseWebhookConfiguration = s.parser<
  IValidatingWebhookConfiguration | IMutatingWebhookConfiguration
>()(s.object({ metadata: s.managedMetadata, webhooks: s.list(webhook) }));
