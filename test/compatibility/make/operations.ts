// Writes repair/, stage/ and rotation/ of the fixture. Each is the directory of a lab with one node, and has an unfinished operation.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { makeControlPlane } from "../../../src/lab/control-plane.ts";
import { freePorts } from "../../../src/lab/free-ports.ts";
import { readLab, writeLab } from "../../../src/lab/lab-file.ts";
import { startApiServer } from "../../support/api-server.ts";
import { programPath } from "../../support/prerequisites.ts";
import { createWebhook } from "../../support/repair-objects.ts";
import { startControllers } from "../../support/rotation-controllers.ts";
import { dumpObjects, loadObjects } from "../api-objects.ts";
import { relayToApi } from "../api-relay.ts";
import { type Namespaces, openNamespaces } from "../namespaces.ts";
import { monitoring, type Operation, recordOperationSurface, targets } from "../operations.ts";
import {
  type Command,
  commandIn,
  outputOf,
  readPki,
  startNode,
  transientPaths,
  waitForNode,
} from "../running-node.ts";
import { startWebhookBackend, webhook } from "../webhook-backend.ts";
import { copy, longLivedKubeadmConfig, longLivedLab, type Release, write } from "./release.ts";

interface Recording {
  readonly directory: string;
  readonly namespaces: Namespaces;
  readonly program: string;
  readonly run: Command;
  readonly save: (name: string, content: unknown) => void;
  /** Registers a clean-up. They run in reverse order. */
  readonly defer: (action: () => unknown) => void;
}

export async function makeOperations(release: Release): Promise<void> {
  await record(release, "repair", interruptRepair);
  await record(release, "stage", interruptStage);
  await record(release, "rotation", pauseRotation);
}

async function record(
  release: Release,
  operation: Operation,
  action: (recording: Recording) => Promise<void>,
): Promise<void> {
  const directory = join(release.directory, operation);
  // The stage needs a real API server, and this process creates its objects.
  const isReal = operation === "stage";
  await makeLab(directory, isReal ? programPath("kubernetes") : null);
  copy(release, `${operation}/m1`, `${operation}/before`);
  const namespaces = await openNamespaces(directory, { sharesNetwork: isReal });
  const program = join(dirname(release.executable), "../dist/loader.cjs");
  const run = commandIn(namespaces, program);
  const save = (name: string, content: unknown): void => write(release, `${operation}/${name}.json`, content);
  const deferred: (() => unknown)[] = [() => namespaces.close()];
  try {
    await action({ directory, namespaces, program, run, save, defer: (one) => void deferred.unshift(one) });
    save("surface", await recordOperationSurface(operation, run));
  } finally {
    for (const cleanUp of deferred) await cleanUp();
  }
  writeLab({ ...readLab(directory), assets: null });
  for (const path of transientPaths.filter((one) => one !== "proc"))
    rmSync(join(directory, "m1", path), { recursive: true, force: true });
  execFileSync("find", [join(directory, "m1/proc"), "-mindepth", "1", "!", "-name", "stat", "-delete"]);
}

/** Writes the files of a lab whose certificates, including renewed ones, stay valid for the lifetime of the fixture. */
async function makeLab(directory: string, assets: string | null): Promise<void> {
  const [root, ports] = [join(directory, "m1"), await freePorts()];
  await makeControlPlane({
    directory: root,
    node: "m1",
    address: "127.0.0.1",
    endpoint: "127.0.0.1",
    ports,
    runtime: "cri",
    ...longLivedLab,
  });
  writeFileSync(join(root, "etc/kubernetes/kubeadm-config.yaml"), longLivedKubeadmConfig);
  // The simulated controllers roll out the Deployments, as they do in the tests.
  const manifest = join(root, "etc/kubernetes/manifests/kube-controller-manager.yaml");
  const flags = "- kube-controller-manager\n    - --controllers=serviceaccount\n";
  if (assets !== null)
    writeFileSync(manifest, readFileSync(manifest, "utf8").replace("- kube-controller-manager\n", flags));
  mkdirSync(join(root, "proc"));
  symlinkSync("/proc/stat", join(root, "proc/stat"));
  // An archive keeps whole seconds only.
  execFileSync("find", [root, "-exec", "touch", "-h", "-d", "2025-01-01T00:00:00Z", "{}", "+"]);
  writeLab({ directory, id: "", pace: 0.1, runtime: "cri", assets, hosts: [{ name: "m1", ports }] });
}

/** A webhook that intercepts Secrets is suspended and has the new CA and the new Secret. Its old CA is still trusted. */
async function interruptRepair({ directory, namespaces, run, save, defer }: Recording): Promise<void> {
  const api = await startApiServer();
  defer(() => api.stop());
  const client = await openKubeClient({ environment: {}, kubeconfig: api.kubeconfig, context: null });
  defer(() => client.close());
  defer(await relayToApi(directory, namespaces, api));
  const backend = await startWebhookBackend(client, {
    cert: readPki(directory, "apiserver.crt"),
    key: readPki(directory, "apiserver.key"),
  });
  defer(() => backend.close());
  await createWebhook(client, webhook, { resource: "secrets", caDays: 36_500 });
  await client.patch(`/apis/apps/v1/namespaces/${webhook}/deployments/${webhook}`, {
    spec: { template: { spec: { nodeName: "m1" } } },
  });
  await rollOut(client, webhook);
  await loadObjects({ api, client }, webhook, backend.route(await dumpObjects(client, webhook)));
  save("objects-before", await dumpObjects(client, webhook));
  const renew = ["renew", `webhook/${webhook}`, "--suspend-webhooks", "--validity", "90y", "--yes"];
  outputOf(await run([...renew, ...targets.repair], { PERENNIAL_FAILPOINT: "object.after-write:2" }), -1);
  save("objects", await dumpObjects(client, webhook));
}

/** admin.conf is renewed. One of its two copies is updated, and their Deployment is not restarted yet. */
async function interruptStage({
  directory,
  namespaces,
  program,
  run,
  save,
  defer,
}: Recording): Promise<void> {
  defer(startNode(directory, namespaces, program));
  await waitForNode(run);
  const kubeconfig = join(directory, "m1/etc/kubernetes/admin.conf");
  const client = await openKubeClient({ environment: {}, kubeconfig, context: null });
  defer(() => client.close());
  const data = { config: readFileSync(kubeconfig, "base64") };
  const secrets = ["first", "second"];
  const core = `/api/v1/namespaces/${monitoring}`;
  await client.create("/api/v1/namespaces", { metadata: { name: monitoring } });
  for (const name of secrets) await client.create(`${core}/secrets`, { metadata: { name }, data });
  while ((await client.get(`${core}/serviceaccounts/default`)) === null) await sleep(200);
  const labels = { app: "prometheus" };
  const spec = {
    nodeName: "m1",
    automountServiceAccountToken: false,
    volumes: secrets.map((name) => ({ name, secret: { secretName: name } })),
    containers: [
      { name: "main", image: "app", volumeMounts: secrets.map((name) => ({ name, mountPath: `/${name}` })) },
    ],
  };
  await client.create(`/apis/apps/v1/namespaces/${monitoring}/deployments`, {
    metadata: { name: labels.app },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  });
  await rollOut(client, monitoring);
  save("objects-before", await dumpObjects(client, monitoring));
  const copies = secrets.flatMap((name) => ["--copy", `secret/${monitoring}/${name}`]);
  const renew = [
    "renew",
    "admin.conf",
    ...copies,
    "--restart",
    `deployment/${monitoring}/prometheus`,
    "--yes",
  ];
  outputOf(await run([...renew, ...targets.stage], { PERENNIAL_FAILPOINT: "object.after-write:1" }), -1);
  save("objects", await dumpObjects(client, monitoring));
}

/** All keys are rotated up to the pause. */
async function pauseRotation({ directory, namespaces, program, run, defer }: Recording): Promise<void> {
  defer(startNode(directory, namespaces, program));
  await waitForNode(run);
  outputOf(await run(["rotate", "all", "--yes", ...targets.rotation]));
}

/** Waits until the Deployment in the namespace has a running pod. */
async function rollOut(client: KubeClient, namespace: string): Promise<void> {
  const stop = startControllers(client, { rootCa: "", tokenKey: null });
  while ((await client.list(`/api/v1/namespaces/${namespace}/pods`)).items.length === 0) await sleep(100);
  await stop();
}
