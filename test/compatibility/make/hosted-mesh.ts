// Writes hosted-mesh/ of the fixture: the objects of a mesh before a run, after one, and after two that were killed.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { startApiServer } from "../../support/api-server.ts";
import { dumpMesh, loadMesh, type MeshObjects, meshOptions, withRollouts } from "../hosted-mesh.ts";
import { longLived, type Release, run, write } from "./release.ts";

export async function makeHostedMesh(release: Release): Promise<void> {
  const before = expiredMesh(join(release.directory, "one/before/etc/kubernetes"));
  const api = await startApiServer();
  const client = await openKubeClient({ environment: {}, kubeconfig: api.kubeconfig, context: null });
  try {
    await loadMesh(client, before);
    write(release, "hosted-mesh/before.json", await dumpMesh(client));
    const renew = ["renew", "--yes", ...longLived, ...meshOptions, "--kubeconfig", api.kubeconfig];
    for (const [name, killAt] of [
      ["finished", undefined],
      ["killed-while-writing", "run.after-swap:1"],
      ["killed-while-restarting", "run.after-bounce-intent:1"],
    ] as const) {
      await loadMesh(client, before);
      await withRollouts(client, () => run(release, renew, { killAt }));
      write(release, `hosted-mesh/${name}.json`, await dumpMesh(client));
    }
  } finally {
    client.close();
    await api.stop();
  }
}

/** The hosted API server is scaled to zero, because no kubelet runs it. Its client istiod has one pod. */
function expiredMesh(kubernetes: string): MeshObjects {
  const secret = (name: string, files: Readonly<Record<string, string>>) => ({
    metadata: { name },
    data: Object.fromEntries(Object.entries(files).map(([key, path]) => [key, readFileSync(path, "base64")])),
  });
  const filesIn = (path: string): Readonly<Record<string, string>> =>
    Object.fromEntries(
      readdirSync(join(kubernetes, path))
        .filter((name) => name !== "etcd")
        .map((name) => [name, join(kubernetes, path, name)]),
    );
  const kubeconfig = join(kubernetes, "admin.conf");
  return {
    secrets: [
      secret("demo-kube-certs", filesIn("pki")),
      secret("demo-etcd-certs", filesIn("pki/etcd")),
      secret("demo-apiserver-admin-kubeconfig", { config: kubeconfig }),
    ],
    configmaps: [
      { metadata: { name: "remote-kube-api-server" }, data: { demo: readFileSync(kubeconfig, "utf8") } },
    ],
    deployments: [
      deployment("demo-hosted-apiserver", {
        replicas: 0,
        program: "kube-apiserver",
        secrets: ["demo-kube-certs", "demo-etcd-certs"],
      }),
      deployment("istiod-demo-hosted", {
        replicas: 1,
        program: "pilot-discovery",
        secrets: ["demo-apiserver-admin-kubeconfig"],
      }),
    ],
  };
}

interface Workload {
  readonly replicas: number;
  readonly program: string;
  readonly secrets: readonly string[];
}

function deployment(name: string, { replicas, program, secrets }: Workload) {
  const labels = { app: name };
  const volumeMounts = secrets.map((secret) => ({ name: secret, mountPath: `/certs/${secret}` }));
  const spec = {
    volumes: secrets.map((secretName) => ({ name: secretName, secret: { secretName } })),
    containers: [{ name: "main", image: "main", command: [program], volumeMounts }],
  };
  return {
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}
