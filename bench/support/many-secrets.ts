// Fills an API server with Secrets, most of which are TLS Secrets as cert-manager writes them.
import { randomBytes } from "node:crypto";
import { inParallel } from "../../src/app/in-parallel.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { certificatePem, keyPem, makeAuthority, makeKey, signLeaf } from "../../src/lab/lab-issuer.ts";
import { base64 } from "../../test/support/kubeconfig-text.ts";
import { day, now } from "../../test/support/machine-time.ts";

export const secretCount = 5000;
export const tlsSecretCount = 4500;
const namespaceCount = 50;
/** Generating a key for each Secret would take many minutes. The check does not cache anything by key. */
const keyCount = 10;

export const hostName = (number: number): string => `app-${number}.example.com`;

export async function createManySecrets(client: KubeClient): Promise<void> {
  const ca = await makeAuthority("example-ca", "RSA-2048", {
    notBefore: now - day,
    notAfter: now + 3650 * day,
  });
  const keys = await Promise.all(Array.from({ length: keyCount }, () => makeKey("RSA-2048")));
  const tlsData = (number: number): object => {
    const key = keys[number % keyCount];
    if (key === undefined) throw new TypeError("there are no keys");
    const certificateDer = signLeaf(ca, key, {
      notBefore: now - day,
      notAfter: now + (60 + (number % 300)) * day,
      commonName: hostName(number),
      usages: ["serverAuth"],
      sans: [{ kind: "dns", value: hostName(number) }],
    });
    return {
      "tls.crt": base64(certificatePem({ certificateDer })),
      "tls.key": base64(keyPem({ key })),
      "ca.crt": base64(certificatePem(ca)),
    };
  };
  const create = (path: string, object: Record<string, unknown>) =>
    client.create(path, object, { deadlineMs: 60_000 });
  for (let number = 0; number < namespaceCount; number++)
    await create("/api/v1/namespaces", { metadata: { name: `team-${number}` } });
  await inParallel([...Array.from({ length: secretCount }).keys()], 32, async (number) => {
    const [namespace, name] = [`namespaces/team-${number % namespaceCount}`, `app-${number}`];
    const isTls = number < tlsSecretCount;
    await create(
      `/api/v1/${namespace}/secrets`,
      isTls
        ? {
            metadata: { name, annotations: { "cert-manager.io/certificate-name": name } },
            type: "kubernetes.io/tls",
            data: tlsData(number),
          }
        : { metadata: { name }, data: { value: base64(randomBytes(2048)) } },
    );
    if (isTls && number % 2 === 0)
      await create(`/apis/networking.k8s.io/v1/${namespace}/ingresses`, {
        metadata: { name },
        spec: { tls: [{ secretName: name }], rules: [{ host: hostName(number) }] },
      });
  });
}
