// Creates webhooks and kubelet CSRs in a real API server for the tests of the repair commands.
import { expect } from "vitest";
import { type Json, objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { createRequest } from "../../src/core/pki/csr.ts";
import { encodeSubjectAltNames } from "../../src/core/pki/extensions.ts";
import { encodeName } from "../../src/core/pki/names.ts";
import { encodePem } from "../../src/core/pki/pem.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import {
  certificatePem,
  keyPem,
  makeAuthority,
  makeKey,
  makeLeaf,
  type Validity,
} from "../../src/lab/lab-issuer.ts";
import { day, expired, now } from "./machine-time.ts";
import type { Shell } from "./type-advice.ts";

export const webhookConfigurations = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
export const signingRequests = "/apis/certificates.k8s.io/v1/certificatesigningrequests";

export const base64 = (value: Uint8Array | string): string => Buffer.from(value).toString("base64");

export interface WebhookOptions {
  /** The validity of the serving certificate. By default, it has expired. */
  readonly validity?: Validity;
  /** The days until its CA expires. */
  readonly caDays?: number;
  /** The resource whose writes the webhook intercepts. */
  readonly resource?: string;
  /** The namespaces in which it does so. The default is its own. */
  readonly namespaces?: readonly string[];
  /** More top-level fields and metadata for the Secret. */
  readonly secret?: Json;
  /** The parts that are not created. */
  readonly without?: readonly ("secret" | "service" | "deployment")[];
}

export function podSpec(name: string): Json {
  return {
    containers: [{ name: "server", image: "webhook", volumeMounts: [{ name: "tls", mountPath: "/tls" }] }],
    volumes: [{ name: "tls", secret: { secretName: name } }],
  };
}

/** Creates a namespace, Secret, Service, Deployment and fail-closed webhook configuration, all with the same name. */
export async function createWebhook(
  kube: KubeClient,
  name: string,
  options: WebhookOptions = {},
): Promise<void> {
  const {
    validity = expired,
    caDays = 900,
    resource = "configmaps",
    namespaces = [name],
    secret = {},
    without = [],
  } = options;
  const authority = await makeAuthority(`${name}-ca`, "ECDSA-P256", {
    notBefore: now - 9 * day,
    notAfter: now + caDays * day,
  });
  const host = `${name}.${name}.svc`;
  const pair = await makeLeaf(authority, "ECDSA-P256", {
    ...validity,
    commonName: host,
    usages: ["serverAuth"],
    sans: [{ kind: "dns", value: host }],
  });
  const metadata = { name };
  const labels = { app: name };
  await kube.create("/api/v1/namespaces", { metadata });
  if (!without.includes("secret"))
    await kube.create(`/api/v1/namespaces/${name}/secrets`, {
      ...secret,
      metadata: { name, ...objectOrEmpty(secret["metadata"]) },
      data: { "tls.crt": base64(certificatePem(pair)), "tls.key": base64(keyPem(pair)) },
    });
  if (!without.includes("service"))
    await kube.create(`/api/v1/namespaces/${name}/services`, {
      metadata,
      spec: { selector: labels, ports: [{ port: 443, targetPort: 8443 }] },
    });
  if (!without.includes("deployment"))
    await kube.create(`/apis/apps/v1/namespaces/${name}/deployments`, {
      metadata,
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec(name) } },
    });
  const selected = { key: "kubernetes.io/metadata.name", operator: "In", values: namespaces };
  await kube.create(webhookConfigurations, {
    metadata,
    webhooks: [
      {
        name: `${name}.example.com`,
        admissionReviewVersions: ["v1"],
        sideEffects: "None",
        timeoutSeconds: 1,
        clientConfig: { service: { namespace: name, name }, caBundle: base64(certificatePem(authority)) },
        namespaceSelector: { matchExpressions: [selected] },
        rules: [
          { operations: ["CREATE", "UPDATE"], apiGroups: [""], apiVersions: ["v1"], resources: [resource] },
        ],
      },
    ],
  });
}

/** Registers a node whose only address is its name. */
export async function createNode(kube: KubeClient, name: string): Promise<void> {
  await kube.create("/api/v1/nodes", {
    metadata: { name },
    status: { addresses: [{ type: "Hostname", address: name }] },
  });
}

/** Submits a serving CSR as the kubelet of `node`. The group `system:nodes` must be allowed to create CSRs. */
export async function createKubeletCsr(
  shell: Shell,
  name: string,
  { node, names = [node] }: { readonly node: string; readonly names?: readonly string[] },
): Promise<void> {
  const user = `system:node:${node}`;
  const der = createRequest({
    subjectDer: encodeName([
      { type: "O", value: "system:nodes" },
      { type: "CN", value: user },
    ]),
    extensionsDer: [encodeSubjectAltNames(names.map((value) => ({ kind: "dns", value })))],
    key: await makeKey("ECDSA-P256"),
  });
  const csr = {
    apiVersion: "certificates.k8s.io/v1",
    kind: "CertificateSigningRequest",
    metadata: { name },
    spec: {
      request: base64(encodePem("CERTIFICATE REQUEST", der)),
      signerName: "kubernetes.io/kubelet-serving",
      usages: ["digital signature", "server auth"],
    },
  };
  const { code, err } = await shell(
    `echo '${JSON.stringify(csr)}' | kubectl create --validate=false --as ${user} --as-group system:nodes -f -`,
  );
  expect(code, err).toBe(0);
}
