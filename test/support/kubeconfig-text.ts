// Builds a kubeconfig with one user, as JSON, which is also valid YAML.
import { certificatePem, keyPem, type LabPair } from "../../src/lab/lab-issuer.ts";

export interface KubeconfigRequest {
  readonly authority: LabPair;
  readonly port: number;
  readonly name?: string;
  readonly pair?: LabPair;
  /** Fields that override those of the cluster entry. `user` and `context` do the same for their entries. */
  readonly cluster?: object;
  readonly user?: object;
  readonly context?: object;
}

export const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

export function kubeconfigText({
  authority,
  port,
  name = "admin",
  pair,
  ...more
}: KubeconfigRequest): string {
  const own = pair && {
    "client-certificate-data": base64(certificatePem(pair)),
    "client-key-data": base64(keyPem(pair)),
  };
  const cluster = {
    server: `https://127.0.0.1:${port}`,
    "certificate-authority-data": base64(certificatePem(authority)),
  };
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": name,
    contexts: [{ name, context: { cluster: name, user: name, ...more.context } }],
    clusters: [{ name, cluster: { ...cluster, ...more.cluster } }],
    users: [{ name, user: { ...own, ...more.user } }],
  });
}
