// Parses the Gateways of the Gateway API and of Istio.
import * as s from "./schema.ts";

const certificateRefs = s.list(
  s.object({ group: s.text, kind: s.textOr("Secret"), namespace: s.text, name: s.text }),
);

export const parseGateway = s.customParser(
  s.object({
    metadata: s.objectName,
    spec: s.object({ listeners: s.list(s.object({ tls: s.object({ certificateRefs }) })) }),
  }),
);

export const parseIstioGateway = s.customParser(
  s.object({
    metadata: s.objectName,
    spec: s.object({
      selector: s.textMap,
      servers: s.list(s.object({ tls: s.object({ credentialName: s.text, credentialNames: s.texts }) })),
    }),
  }),
);
export type IstioGateway = ReturnType<typeof parseIstioGateway>;
