// `copies` finds a certificate, its key and other certificates for that key, wherever they are stored.
import { describe, expect, it } from "vitest";
import { inspect } from "../../src/core/checks/inspect/inspect.ts";
import { objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { pemValues } from "../../src/drivers/kubernetes/pem-values.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, today } from "../support/control-plane.ts";
import { memoryCluster, refusal } from "../support/memory-cluster.ts";

describe("copies", () => {
  it("lists every file and kubeconfig of a node that contains its CA, and the CA's key", async () => {
    const root = await controlPlane();
    const args = ["copies", "ca", "--root", root, "-o", "json"];
    const { code, out } = await runCli(args, { now: today });
    const { holdings } = JSON.parse(out) as { holdings: { where: string; holds: string }[] };
    const held = holdings.map(({ where, holds }) => `${holds} ${where}`);
    expect(code).toBe(0);
    expect(held).toContain("certificate /etc/kubernetes/pki/ca.crt");
    expect(held).toContain("private-key /etc/kubernetes/pki/ca.key");
    expect(held).toContain("certificate /etc/kubernetes/admin.conf clusters/kubernetes");
    expect(held.some((line) => line.includes("front-proxy"))).toBe(false);
  });

  it("lists the known names if the given name is unknown", async () => {
    const root = await controlPlane();
    const { code, err } = await runCli(["copies", "nope", "--root", root], { now: today });
    expect([code, err.includes("apiserver")]).toEqual([2, true]);
  });

  it("reads values of any kind in a cluster, and reports the kinds that it may not list", async () => {
    const cluster = memoryCluster();
    const pem = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n".repeat(2);
    const base64 = Buffer.from(pem).toString("base64");
    const put = (path: string, object: object): void => {
      const name = path.slice(path.lastIndexOf("/") + 1);
      cluster.objects.set(path, { metadata: { name, namespace: "shop" }, ...object });
    };
    put("/api/v1/secrets/tls", { data: { "tls.crt": base64, other: "YQ==" } });
    put("/api/v1/configmaps/kube-root-ca.crt", { data: { "ca.crt": pem } });
    const webhooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    put(`${webhooks}/gate`, { webhooks: [{ clientConfig: { caBundle: base64 } }] });
    cluster.fail = (_, path) => {
      if (path.endsWith("/apiservices")) throw refusal(403, path);
    };
    const { values, unread } = await pemValues(cluster.client);
    expect(values.map(({ where, isKept }) => [where, isKept === true])).toEqual([
      ["secrets/shop/tls/data.tls.crt", false],
      ["configmaps/shop/kube-root-ca.crt/data.ca.crt", true],
      ["validatingwebhookconfigurations/shop/gate/webhooks.0.clientConfig.caBundle", false],
    ]);
    expect(unread.map(({ kind }) => kind)).toEqual(["apiservices"]);
    expect(objectOrEmpty(inspect(values[0]!.bytes))["form"]).toBe("pem");
  });
});
