// Parses the Certificates of cert-manager.
import * as s from "./schema.ts";

export const parseCertManagerCertificate = s.customParser(
  s.object({
    metadata: s.objectName,
    spec: s.object({ secretName: s.text }),
    status: s.object({ renewalTime: s.time }),
  }),
);
