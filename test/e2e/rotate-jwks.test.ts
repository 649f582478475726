// A system outside the cluster verifies service account tokens with a static copy of the cluster's JWKS.
import { createPublicKey, verify, type webcrypto } from "node:crypto";
import { describe, expect, it, vi } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { perennial, readAdvice, tryPerennial } from "./cluster/workstation.ts";

const jwksUri = "https://keys.invalid/jwks";

async function acceptsNewToken(cluster: Cluster, jwks: string): Promise<boolean> {
  const token = await cluster.kubectl(["create", "token", "default"]);
  const [header, payload, signature = ""] = token.trim().split(".");
  return (JSON.parse(jwks) as { keys: webcrypto.JsonWebKey[] }).keys.some((key) =>
    verify(
      "sha256",
      Buffer.from(`${header}.${payload}`),
      createPublicKey({ key, format: "jwk" }),
      Buffer.from(signature, "base64url"),
    ),
  );
}

describe("a rotation of sa", needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  it("signs with the new key only after the operator has published it", async () => {
    const cluster = await getCluster({ leavesChange: true });
    const get = (path: string): Promise<string> => cluster.kubectl(["get", "--raw", path]);
    const original = await get("/openid/v1/jwks");
    await cluster.exec(
      "m1",
      `sed -i 's#^    - kube-apiserver$#&\\n    - --service-account-jwks-uri=${jwksUri}#' /etc/kubernetes/manifests/kube-apiserver.yaml`,
    );
    await vi.waitFor(
      async () => {
        expect(await get("/.well-known/openid-configuration")).toContain(jwksUri);
        await get("/readyz");
      },
      { timeout: 120_000, interval: 2000 },
    );
    await cluster.mark();

    const { code, err } = await tryPerennial(cluster, "rotate sa --yes");

    expect(code, err).toBe(4);
    expect(await acceptsNewToken(cluster, original)).toBe(true);
    const published = await cluster.exec("m1", /kubectl get .*/.exec(err)?.[0] ?? "false");
    await perennial(cluster, `${readAdvice(err)} --yes`);
    expect(await acceptsNewToken(cluster, published)).toBe(true);
    expect(await acceptsNewToken(cluster, original)).toBe(false);

    await perennial(cluster, "rotate finish --restart-workloads --yes");

    // After four restarts of the only API server, its clients back off, which can delay the first new pod by over a minute.
    await vi.waitFor(() => cluster.prove({ only: "new Deployment" }), { timeout: 150_000 });
    await cluster.prove({ rolled: ["sa"] });
    expect(await acceptsNewToken(cluster, published)).toBe(true);
  });
});
