// Parses CustomResourceDefinitions.
import type { ICustomResourceDefinition } from "kubernetes-models/apiextensions.k8s.io/v1/CustomResourceDefinition";
import { clientConfig } from "./client-config.ts";
import * as s from "./schema.ts";

export const parseDefinition = s.parser<ICustomResourceDefinition>()(
  s.object({
    metadata: s.managedMetadata,
    spec: s.object({
      group: s.text,
      names: s.object({ plural: s.text }),
      preserveUnknownFields: s.flag,
      versions: s.list(
        s.object({
          name: s.text,
          served: s.flag,
          storage: s.flag,
          schema: s.object({ openAPIV3Schema: s.json }),
        }),
      ),
      conversion: s.object({ strategy: s.text, webhook: s.object({ clientConfig }) }),
    }),
    status: s.object({ storedVersions: s.texts }),
  }),
);
export type Definition = ReturnType<typeof parseDefinition>;
