// Runs of a release over a hosted mesh keep their journal in Secrets. They still open, resume and roll back on a real API server.
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { needs } from "../support/prerequisites.ts";
import { dumpMesh, loadMesh, type MeshObjects, meshOptions, nameOf, withRollouts } from "./hosted-mesh.ts";
import { openOnlyRun, runIn } from "./run-tool.ts";
import { releasesSince, unpackRelease } from "./unpack-released.ts";

/** Returns the data of the mesh's own Secrets and ConfigMaps by name. */
function dataIn({ secrets, configmaps }: MeshObjects) {
  const own = [...secrets, ...configmaps].filter((object) => !nameOf(object).startsWith("perennial-"));
  return Object.fromEntries(own.map((object) => [nameOf(object), objectOrEmpty(object["data"])]));
}

describe("a hosted-mesh run", needs("api-server"), () => {
  let api: RealApiServer;
  let client: KubeClient;
  beforeAll(async () => {
    api = await startApiServer();
    client = await openKubeClient({ environment: {}, kubeconfig: api.kubeconfig, context: null });
  });
  afterAll(async () => {
    client.close();
    await api.stop();
  });

  describe.each(releasesSince("4b34227"))("of %s", (release) => {
    let released = "";
    beforeAll(() => {
      released = unpackRelease(release, "hosted-mesh");
    });

    const stored = (name: string): MeshObjects =>
      JSON.parse(readFileSync(join(released, `hosted-mesh/${name}.json`), "utf8")) as MeshObjects;
    const options = (): readonly string[] => [...meshOptions, "--kubeconfig", api.kubeconfig];
    // The lock holder ran on another machine, so its death cannot be detected here.
    const run = (...args: readonly string[]): Promise<string> =>
      withRollouts(client, () => runIn(released, ...args, "--break-lock", ...options()));

    it.each([
      ["finished", "succeeded"],
      ["killed-while-writing", "running-or-crashed"],
      ["killed-while-restarting", "running-or-crashed"],
    ])("%s: is shown, and rolled back to the old values", async (name, state) => {
      await loadMesh(client, stored(name));
      expect(dataIn(stored(name))).not.toEqual(dataIn(stored("before")));
      expect(await openOnlyRun(released, options())).toBe(state);
      await run("rollback", "--yes");
      expect(dataIn(await dumpMesh(client))).toEqual(dataIn(stored("before")));
    });

    it.each(["killed-while-writing", "killed-while-restarting"])("%s: is resumed", async (name) => {
      await loadMesh(client, stored(name));
      await run("resume");
      expect(await openOnlyRun(released, options())).toBe("succeeded");
      const mesh = await dumpMesh(client);
      const data = dataIn(mesh);
      const decode = (secret: string, key: string): Buffer =>
        Buffer.from(stringOrEmpty(data[secret]?.[key]), "base64");
      for (const pem of [decode("demo-kube-certs", "apiserver.crt"), decode("demo-etcd-certs", "server.crt")])
        expect(Date.parse(new X509Certificate(pem).validTo)).toBeGreaterThan(Date.now());
      const kubeconfig = decode("demo-apiserver-admin-kubeconfig", "config").toString();
      expect(data["remote-kube-api-server"]).toEqual({ demo: kubeconfig });
      expect(JSON.stringify(mesh.deployments.find((one) => nameOf(one).startsWith("istiod")))).toContain(
        "restartedAt",
      );
    });
  });
});
