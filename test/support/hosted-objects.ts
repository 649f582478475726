// Builders for the Kubernetes objects of a hosted control plane.
import type { Json } from "../../src/core/model/untrusted-json.ts";
import { certificatePem, keyPem, type LabPair, type Validity } from "../../src/lab/lab-issuer.ts";

export type Values = Readonly<Record<string, Uint8Array | string>>;

export interface KubeObject extends Json {
  readonly kind: string;
  readonly metadata: { readonly name: string };
}

/** The images of a real cluster. A cluster in memory runs none of them. */
export interface Images {
  readonly etcd: string;
  readonly apiServer: string;
  readonly controllerManager: string;
  readonly kubectl: string;
  /** A program that only waits. */
  readonly idle: string;
}

const day = 86_400_000;

/** Returns a one-year validity that expires this many days from now. */
export function expiringIn(days: number): Validity {
  const notAfter = Math.floor(Date.now() / 1000) * 1000 + days * day;
  return { notBefore: notAfter - 365 * day, notAfter };
}

const base64 = (value: Uint8Array | string): string => Buffer.from(value).toString("base64");

export function secret(name: string, values: Values): KubeObject {
  const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, base64(value)]));
  return { apiVersion: "v1", kind: "Secret", metadata: { name }, data };
}

/** Returns NAME.crt and NAME.key for each pair. */
export function pemFiles(pairs: Readonly<Record<string, LabPair>>): Values {
  return Object.fromEntries(
    Object.entries(pairs).flatMap(([name, pair]) => [
      [`${name}.crt`, certificatePem(pair)],
      [`${name}.key`, keyPem(pair)],
    ]),
  );
}

export function kubeconfig(server: string, authority: LabPair, user: LabPair): string {
  return `apiVersion: v1
kind: Config
clusters:
- cluster:
    certificate-authority-data: ${base64(certificatePem(authority))}
    server: ${server}
  name: hosted
contexts:
- context:
    cluster: hosted
    user: admin
  name: hosted
current-context: hosted
users:
- name: admin
  user:
    client-certificate-data: ${base64(certificatePem(user))}
    client-key-data: ${base64(keyPem(user))}
`;
}

export function service(name: string, clusterIP: string, selector: Json, port: number): KubeObject {
  const spec = { clusterIP, selector, ports: [{ port }], publishNotReadyAddresses: true };
  return { apiVersion: "v1", kind: "Service", metadata: { name }, spec };
}

/** Returns a workload whose pods have the label `app: NAME`. */
export function workload(kind: string, name: string, podSpec: Json, spec: Json = {}): KubeObject {
  const labels = { app: name };
  const template = {
    metadata: { labels },
    spec: { automountServiceAccountToken: false, terminationGracePeriodSeconds: 5, ...podSpec },
  };
  return {
    apiVersion: "apps/v1",
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template, ...spec },
  };
}

/** Returns the volumes and mounts for a map from mount paths to Secret names. */
export function mountSecrets(secrets: Readonly<Record<string, string>>) {
  const entries = Object.entries(secrets);
  return {
    volumes: entries.map(([, secretName], index) => ({ name: `secret-${index}`, secret: { secretName } })),
    volumeMounts: entries.map(([mountPath], index) => ({ name: `secret-${index}`, mountPath })),
  };
}

export function httpProbe(port: number, path: string, scheme = "HTTP"): Json {
  return { httpGet: { port, path, scheme }, periodSeconds: 2, timeoutSeconds: 5 };
}

/** A fake for a client of the hosted API. It reads its kubeconfig once, and is Ready while the API accepts that login. */
export function clientContainer(image: string, kubeconfigPath: string): Json {
  return {
    name: "client",
    image,
    command: ["kubectl", "proxy", `--kubeconfig=${kubeconfigPath}`, "--address=0.0.0.0", "--accept-hosts=.*"],
    readinessProbe: httpProbe(8001, "/api/v1/namespaces/default"),
  };
}
