// A profile file for a control plane in the Secrets of a real API server.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { dumpMesh, loadMesh, meshOptions, nameOf, withRollouts } from "../compatibility/hosted-mesh.ts";
import { unpackRelease } from "../compatibility/unpack-released.ts";
import { startApiServer } from "../support/api-server.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";

it(
  "refuses a key rotation, renews through a cluster file, and rolls back with the built-in parent after the file is deleted",
  { ...needs("api-server"), timeout: 180_000 },
  async () => {
    const api = await startApiServer();
    onTestFinished(() => api.stop());
    const client = await openKubeClient({ environment: {}, kubeconfig: api.kubeconfig, context: null });
    onTestFinished(() => client.close());
    const mesh = join(unpackRelease("4b34227", "hosted-mesh"), "hosted-mesh/before.json");
    await loadMesh(client, JSON.parse(readFileSync(mesh, "utf8")));
    const secrets = async () =>
      (await dumpMesh(client)).secrets.flatMap((one) =>
        nameOf(one).startsWith("perennial-") ? [] : [one["data"]],
      );
    const run = (...args: readonly string[]) => withRollouts(client, () => runCli([...args, "--yes"]));
    const [before, directory] = [await secrets(), freshFolder()];
    const file = join(directory, "mesh.yaml");
    writeFileSync(join(directory, "mine.yaml"), "id: mine\nextends: hosted-mesh\n");
    const head = "apiVersion: perennial/v1\nkind: Cluster\nname: mesh\nprofile: mine.yaml";
    writeFileSync(file, `${head}\nkubeconfig: ${api.kubeconfig}\n`);

    expect(await run("rotate", "all", "-f", file)).toMatchObject({
      code: 4,
      err: expect.stringContaining("the profile mine does not support key rotation"),
    });
    expect(await secrets()).toEqual(before);
    expect(await run("renew", "front-proxy-client", "-f", file)).toMatchObject({ code: 0 });
    expect(await secrets()).not.toEqual(before);
    rmSync(join(directory, "mine.yaml"));
    const parent = [...meshOptions, "--kubeconfig", api.kubeconfig];
    expect(await run("rollback", "last", ...parent)).toMatchObject({ code: 0 });
    expect(await secrets()).toEqual(before);
  },
);
