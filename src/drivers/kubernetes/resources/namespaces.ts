// Parses namespaces.
import type { INamespace } from "kubernetes-models/v1/Namespace";
import * as s from "./schema.ts";

export const parseNamespace = s.parser<INamespace>()(
  s.object({ metadata: s.metadata, status: s.object({ phase: s.text }) }),
);
