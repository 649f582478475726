// Has the controller-manager sign a client certificate through the CertificateSigningRequest API.
import { setTimeout as sleep } from "node:timers/promises";
import { encodeBase64 } from "../../core/formats/base64.ts";
import { AppError } from "../../core/model/errors.ts";
import type { KubeClient } from "./client/client.ts";
import { parseCsr, withCondition } from "./resources/csrs.ts";

const collection = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
const signingMs = 60_000;
const pollMs = 200;

export interface ClientCsr {
  readonly requestPem: Uint8Array;
  readonly validitySeconds: number;
  readonly signal: AbortSignal;
}

/** Creates and approves a CSR, and returns the certificate as PEM. @throws AppError `access-refused`, and the client's errors */
export async function signClientCsr(
  client: KubeClient,
  { requestPem, validitySeconds, signal }: ClientCsr,
): Promise<Uint8Array> {
  const spec = {
    signerName: "kubernetes.io/kube-apiserver-client",
    usages: ["client auth"],
    expirationSeconds: validitySeconds,
    request: encodeBase64(requestPem),
  };
  const created = await client.create(
    collection,
    { metadata: { generateName: "perennial-user-" }, spec },
    { signal },
  );
  const { name } = parseCsr(created).metadata;
  const path = `${collection}/${name}`;
  const approval = {
    type: "Approved",
    status: "True",
    reason: "PerennialIssue",
    message: "An operator issued a kubeconfig with Perennial.",
  };
  await client.replace(`${path}/approval`, withCondition(created, approval), { signal });
  for (const endsAt = performance.now() + signingMs; performance.now() < endsAt;) {
    const { certificate, conditions } = parseCsr((await client.get(path, { signal })) ?? {}).status;
    if (certificate !== "") return Buffer.from(certificate, "base64");
    if (conditions.some(({ type }) => type === "Failed")) break;
    await sleep(pollMs);
  }
  throw new AppError("access-refused", { why: "not-signed", name });
}
