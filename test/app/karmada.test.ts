// Karmada in an in-memory cluster: one key pair is stored in four Secrets, and its key also signs tokens.
import { X509Certificate } from "node:crypto";
import { describe, expect, it } from "vitest";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { openApiPlace } from "../../src/app/target/api-place.ts";
import { openPlace, type Target } from "../../src/app/target/target.ts";
import { parseKubeconfig } from "../../src/core/formats/kubeconfig.ts";
import { objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { encodePem, parsePem } from "../../src/core/pki/pem.ts";
import { type MemoryCluster, memoryCluster } from "../support/memory-cluster.ts";
import { renewRequest } from "../support/renew-request.ts";
import { planFor } from "../support/snapshots.ts";
import { keyPem, kubeconfig, newAuthority, newLeaf } from "../support/tiny-cluster.ts";

const secrets = "/api/v1/namespaces/karmada-system/secrets";
const pki = "/etc/karmada/pki";

/** Older versions have one CA for everything but the front proxy. */
function karmada({ hasEtcdAuthority = true } = {}): MemoryCluster {
  const cluster = memoryCluster();
  const [ca, frontProxy] = [newAuthority("karmada"), newAuthority("front-proxy-ca", 3)];
  const etcdCa = hasEtcdAuthority ? newAuthority("etcd-ca", 2) : ca;
  const admin = newLeaf("system:admin", ca, 12);
  const pairs = {
    ca,
    ...(hasEtcdAuthority ? { "etcd-ca": etcdCa } : {}),
    "front-proxy-ca": frontProxy,
    karmada: admin,
    apiserver: newLeaf("karmada-apiserver", ca, 13),
    "front-proxy-client": newLeaf("front-proxy-client", frontProxy, 14),
    "etcd-client": newLeaf("karmada-etcd-client", etcdCa, 15),
    "etcd-server": newLeaf("karmada-etcd-server", etcdCa, 16),
  };
  const put = (name: string, values: Readonly<Record<string, Uint8Array>>): void => {
    const data = Object.entries(values).map(([key, bytes]) => [key, Buffer.from(bytes).toString("base64")]);
    cluster.objects.set(`${secrets}/${name}`, {
      metadata: { name, resourceVersion: "0" },
      data: Object.fromEntries(data),
    });
  };
  const certificate = encodePem("CERTIFICATE", admin.der);
  const all = Object.entries(pairs).flatMap(([name, { der, key }]) => [
    [`${name}.crt`, encodePem("CERTIFICATE", der)] as const,
    [`${name}.key`, keyPem(key)] as const,
  ]);
  put("karmada-cert", Object.fromEntries(all));
  put("karmada-webhook-cert", { "tls.crt": certificate, "tls.key": keyPem(admin.key) });
  put("karmada-scheduler-config", { "karmada.config": kubeconfig(admin.der, admin.key) });
  cluster.objects.set("/apis/apps/v1/namespaces/karmada-system/deployments/karmada-apiserver", {
    spec: {
      template: {
        spec: {
          volumes: [{ name: "certs", secret: { secretName: "karmada-cert" } }],
          containers: [
            {
              name: "karmada-apiserver",
              image: "kube-apiserver:v1.31.3",
              command: [
                "kube-apiserver",
                `--tls-cert-file=${pki}/apiserver.crt`,
                `--tls-private-key-file=${pki}/apiserver.key`,
                `--client-ca-file=${pki}/ca.crt`,
                `--service-account-key-file=${pki}/karmada.key`,
                `--service-account-signing-key-file=${pki}/karmada.key`,
              ],
              volumeMounts: [{ name: "certs", mountPath: pki }],
            },
          ],
        },
      },
    },
  });
  return cluster;
}

function open({ client }: MemoryCluster): Target {
  const place = openApiPlace({ client, namespace: "karmada-system", name: "karmada", live: null });
  return openPlace(place, {
    environment: {},
    allowLinksTo: [],
    choice: { id: "karmada", params: {} },
    stateDirectory: null,
    isMachineClock: false,
  });
}

function valueIn({ objects }: MemoryCluster, name: string, key: string): Buffer {
  return Buffer.from(String(objectOrEmpty(objects.get(`${secrets}/${name}`)?.["data"])[key]), "base64");
}

describe("the karmada profile", () => {
  it("renews expired certificates, updates every copy, and keeps the token-signing key", async () => {
    const cluster = karmada();
    const [key, old] = ["karmada.key", "karmada.crt"].map((name) => valueIn(cluster, "karmada-cert", name));
    const plan = await planFor(open(cluster), { request: renewRequest, at: Date.now() });
    const { outcome } = await applyPlan(open(cluster), plan, {});
    expect(outcome).toBe("succeeded");
    const renewed = valueIn(cluster, "karmada-cert", "karmada.crt");
    expect(renewed).not.toEqual(old);
    expect(valueIn(cluster, "karmada-cert", "karmada.key")).toEqual(key);
    expect(valueIn(cluster, "karmada-webhook-cert", "tls.crt")).toEqual(renewed);
    const login = parseKubeconfig(valueIn(cluster, "karmada-scheduler-config", "karmada.config"));
    const [held] = login.users.flatMap(({ certificate }) =>
      certificate?.form === "embedded" ? parsePem(certificate.pem).blocks : [],
    );
    expect(held?.der).toEqual(parsePem(renewed).blocks[0]?.der);
  });

  it("updates a copy that was reverted after a renewal, and leaves its original unchanged", async () => {
    const cluster = karmada();
    const renew = async (): Promise<string> => {
      const plan = await planFor(open(cluster), { request: renewRequest, at: Date.now() });
      return (await applyPlan(open(cluster), plan, {})).outcome;
    };
    const old = structuredClone(cluster.objects.get(`${secrets}/karmada-webhook-cert`)!);
    await renew();
    const renewed = valueIn(cluster, "karmada-cert", "karmada.crt");
    cluster.objects.set(`${secrets}/karmada-webhook-cert`, old);
    expect(await renew()).toBe("succeeded");
    expect(valueIn(cluster, "karmada-cert", "karmada.crt")).toEqual(renewed);
    expect(valueIn(cluster, "karmada-webhook-cert", "tls.crt")).toEqual(renewed);
  });

  it("renews etcd's certificates with their issuing CA if etcd has no dedicated CA", async () => {
    const cluster = karmada({ hasEtcdAuthority: false });
    const plan = await planFor(open(cluster), { request: renewRequest, at: Date.now() });
    expect((await applyPlan(open(cluster), plan, {})).outcome).toBe("succeeded");
    const [server, ca] = ["etcd-server.crt", "ca.crt"].map(
      (name) => new X509Certificate(valueIn(cluster, "karmada-cert", name)),
    );
    expect(server!.verify(ca!.publicKey)).toBe(true);
    expect(Date.parse(server!.validTo)).toBeGreaterThan(Date.now());
  });
});
