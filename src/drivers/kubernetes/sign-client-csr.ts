// Has the controller-manager sign a client certificate through the CertificateSigningRequest API.
import { encodeBase64 } from "../../core/formats/base64.ts";
import { AppError } from "../../core/model/errors.ts";
import { poll } from "../../engine/ports/poll.ts";
import { systemTimer } from "../system/system-timer.ts";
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
  const { last } = await poll(async () => parseCsr((await client.get(path, { signal })) ?? {}).status, {
    waitingFor: { kind: "signature", subject: name },
    timer: systemTimer,
    signal,
    timeoutMs: signingMs,
    intervalMs: pollMs,
    until: ({ certificate, conditions }) =>
      certificate !== "" || conditions.some(({ type }) => type === "Failed"),
  });
  if (last.certificate !== "") return Buffer.from(last.certificate, "base64");
  throw new AppError("access-refused", { why: "not-signed", name });
}
