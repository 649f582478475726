// Parses Ingresses.
import type { IIngress } from "kubernetes-models/networking.k8s.io/v1/Ingress";
import * as s from "./schema.ts";

export const parseIngress = s.parser<IIngress>()(
  s.object({ metadata: s.objectName, spec: s.object({ tls: s.list(s.object({ secretName: s.text })) }) }),
);
