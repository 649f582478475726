// A repair, an API stage and a rotation that a release left unfinished still open, resume and roll back. The tests use only the
// command line, a real API server and a lab, so that they hold for any implementation.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { builtCli } from "../support/cli.ts";
import { needs } from "../support/prerequisites.ts";
import { isExhaustive } from "../support/release-tier.ts";
import { startControllers } from "../support/rotation-controllers.ts";
import { snapshotTree } from "../support/tree.ts";
import { dumpObjects, loadObjects, type StoredObjects } from "./api-objects.ts";
import { relayToApi } from "./api-relay.ts";
import { openNamespaces } from "./namespaces.ts";
import { monitoring, type Operation, recordOperationSurface, targets } from "./operations.ts";
import { commandIn, outputOf, readPki, startNode, transientPaths, waitForNode } from "./running-node.ts";
import { brokenPromises } from "./surface.ts";
import { type ReleaseName, releasesSince, surfaceIn, unpackRelease } from "./unpack-released.ts";
import { startWebhookBackend, webhook } from "./webhook-backend.ts";

const releases = releasesSince("6ed9d155");

async function open(release: ReleaseName, operation: Operation) {
  const directory = join(unpackRelease(release, operation), operation);
  const namespaces = await openNamespaces(directory);
  onTestFinished(() => namespaces.close());
  const command = commandIn(namespaces, builtCli());
  const run = async (...args: readonly string[]) => outputOf(await command([...args, ...targets[operation]]));
  return {
    directory,
    namespaces,
    command,
    run,
    // The lock holder ran on another machine, so its death cannot be detected here.
    takeOver: (...args: readonly string[]) => run(...args, "--break-lock"),
    stored: (name: string) =>
      JSON.parse(readFileSync(join(directory, `${name}.json`), "utf8")) as StoredObjects,
    listStates: async (): Promise<readonly string[]> => {
      const target = targets[operation].filter((arg) => arg !== "--probe");
      const runs = JSON.parse(outputOf(await command(["runs", "list", "-o", "json", ...target]))) as {
        state: string;
      }[];
      return runs.map(({ state }) => state);
    },
    findBrokenPromises: async () =>
      brokenPromises(surfaceIn(directory), await recordOperationSurface(operation, command)),
  };
}

function filesIn(directory: string, name: "before" | "m1"): Record<string, string> {
  return snapshotTree(join(directory, name), [...transientPaths, "var/lib/perennial"]);
}

/** Returns what a rollback restores: the data of the Secrets, the webhooks, and the annotations of both. */
function contentOf(objects: StoredObjects): unknown {
  return Object.entries(objects)
    .filter(([key]) => /^(?:secrets|validating)/.test(key))
    .map(([key, { data, webhooks, metadata }]) => [
      key,
      data ?? webhooks,
      objectOrEmpty(metadata)["annotations"],
    ]);
}

function readSecret(objects: StoredObjects, name: string, key: string): Buffer {
  return Buffer.from(stringOrEmpty(objectOrEmpty(objects[`secrets/${name}`]?.["data"])[key]), "base64");
}

function readWebhook(objects: StoredObjects) {
  const configuration = objects[`validatingwebhookconfigurations/${webhook}`];
  const [entry] = (configuration?.["webhooks"] ?? []) as {
    failurePolicy: string;
    clientConfig: { caBundle: string };
  }[];
  return {
    policy: entry?.failurePolicy,
    cas: certificatesIn(Buffer.from(entry?.clientConfig.caBundle ?? "", "base64")),
  };
}

function certificatesIn(pem: Buffer): readonly X509Certificate[] {
  const blocks = pem.toString().match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}

describe("on a real API server", needs("api-server", "lab", "mounts", "ip"), () => {
  let api: RealApiServer;
  let client: KubeClient;
  let stopControllers: () => Promise<void>;
  beforeAll(async () => {
    api = await startApiServer();
    client = await openKubeClient({ environment: {}, kubeconfig: api.kubeconfig, context: null });
    stopControllers = startControllers(client, { rootCa: "", tokenKey: null });
  });
  afterAll(async () => {
    await stopControllers();
    client.close();
    await api.stop();
  });

  describe.each(releases)("an interrupted repair of %s", (release) => {
    async function openRepair() {
      const opened = await open(release, "repair");
      const { directory, namespaces, stored } = opened;
      onTestFinished(await relayToApi(directory, namespaces, api));
      const pair = { cert: readPki(directory, "apiserver.crt"), key: readPki(directory, "apiserver.key") };
      const backend = await startWebhookBackend(client, pair);
      onTestFinished(() => backend.close());
      await loadObjects({ api, client }, webhook, backend.route(stored("objects")));
      expect(readWebhook(await dumpObjects(client, webhook))).toMatchObject({
        policy: "Ignore",
        cas: { length: 2 },
      });
      return opened;
    }

    it("is reported as before, resumed with its stored certificate, and then rolled back", async () => {
      const { findBrokenPromises, takeOver, run, stored, listStates } = await openRepair();
      expect(await findBrokenPromises()).toEqual([]);
      await takeOver("resume");
      expect(await listStates()).toEqual(["succeeded"]);
      const objects = await dumpObjects(client, webhook);
      const served = readSecret(objects, `${webhook}/${webhook}`, "tls.crt");
      expect(served).toEqual(readSecret(stored("objects"), `${webhook}/${webhook}`, "tls.crt"));
      const { policy, cas } = readWebhook(objects);
      expect(policy).toBe("Fail");
      expect(cas.map(({ publicKey }) => new X509Certificate(served).verify(publicKey))).toEqual([true]);
      // The API server calls the webhook for this request.
      await client.create(
        `/api/v1/namespaces/${webhook}/secrets`,
        { metadata: { name: "test" } },
        { dryRun: true },
      );

      await run("rollback", "--yes");
      expect(contentOf(await dumpObjects(client, webhook))).toEqual(contentOf(stored("objects-before")));
    });

    it("is rolled back to the old Secret, CA and failure policy", async () => {
      const { takeOver, stored, listStates } = await openRepair();
      await takeOver("rollback", "--yes");
      expect(await listStates()).toEqual(["rolled-back"]);
      expect(contentOf(await dumpObjects(client, webhook))).toEqual(contentOf(stored("objects-before")));
    });
  });

  describe.each(releases)("an interrupted API stage of %s", (release) => {
    const listPods = (objects: StoredObjects) =>
      Object.keys(objects).filter((key) => key.startsWith("pods/"));
    const listCurrentCopies = (directory: string, objects: StoredObjects) =>
      ["first", "second"].filter((name) =>
        readSecret(objects, `${monitoring}/${name}`, "config").equals(
          readFileSync(join(directory, "m1/etc/kubernetes/admin.conf")),
        ),
      );

    async function openStage() {
      const opened = await open(release, "stage");
      const { directory, namespaces, stored } = opened;
      onTestFinished(await relayToApi(directory, namespaces, api));
      // A rollback waits for the node's processes. The relay has taken the port of the lab's own API server.
      onTestFinished(startNode(directory, namespaces, builtCli()));
      await loadObjects({ api, client }, monitoring, stored("objects"));
      expect(listCurrentCopies(directory, await dumpObjects(client, monitoring))).toHaveLength(1);
      return opened;
    }

    async function expectRestored({ directory, stored, listStates }: Awaited<ReturnType<typeof openStage>>) {
      expect(await listStates()).toEqual(["rolled-back"]);
      expect(filesIn(directory, "m1")).toEqual(filesIn(directory, "before"));
      expect(contentOf(await dumpObjects(client, monitoring))).toEqual(contentOf(stored("objects-before")));
    }

    it("is reported as before, resumed with the other copy and the restart, and then rolled back", async () => {
      const opened = await openStage();
      const { directory, findBrokenPromises, takeOver, run, stored, listStates } = opened;
      expect(await findBrokenPromises()).toEqual([]);
      const files = filesIn(directory, "m1");
      await takeOver("resume");
      expect(await listStates()).toEqual(["succeeded"]);
      expect(filesIn(directory, "m1")).toEqual(files);
      const resumed = await dumpObjects(client, monitoring);
      expect(listCurrentCopies(directory, resumed)).toEqual(["first", "second"]);
      expect(listPods(resumed)).toHaveLength(1);
      expect(listPods(resumed)).not.toEqual(listPods(stored("objects")));

      await run("rollback", "--yes");
      await expectRestored(opened);
      expect(listPods(await dumpObjects(client, monitoring))).not.toEqual(listPods(resumed));
    });

    it("is rolled back to the old files and Secrets", async () => {
      const opened = await openStage();
      await opened.takeOver("rollback", "--yes");
      await expectRestored(opened);
    });
  });
});

// A rotation is the slowest case, so only `npm run test:release` repeats it for every release.
const rotations = isExhaustive ? releases : releases.slice(0, 1);

describe.each(rotations)("a paused rotation of %s", needs("lab", "mounts", "ip"), (release) => {
  const cas = ["ca", "etcd/ca", "front-proxy-ca"];

  async function openRotation() {
    const opened = await open(release, "rotation");
    onTestFinished(startNode(opened.directory, opened.namespaces, builtCli()));
    await waitForNode(opened.command);
    const readStatus = async (): Promise<unknown> =>
      JSON.parse(await opened.run("rotate", "status", "-o", "json"));
    return { ...opened, readStatus };
  }

  it("is reported as before, and resumed until only its new keys are trusted", async () => {
    const { directory, findBrokenPromises, run, readStatus, listStates } = await openRotation();
    const readBundles = () =>
      cas.map((name) => certificatesIn(readPki(directory, `${name}.crt`)).map(String));
    const [paused, accountKey] = [readBundles(), readPki(directory, "sa.key")];
    expect(paused.map(({ length }) => length)).toEqual([2, 2, 2]);
    expect(await findBrokenPromises()).toEqual([]);
    expect(await readStatus()).toMatchObject({
      isPaused: true,
      nextStage: "distrust",
      keys: ["ca", "etcd-ca", "front-proxy-ca", "sa"],
    });

    await run("rotate", "finish", "--yes");
    expect(readBundles()).toEqual(paused.map(([signer]) => [signer]));
    for (const name of cas) {
      const key = createPrivateKey(readPki(directory, `${name}.key`));
      expect(new X509Certificate(readPki(directory, `${name}.crt`)).checkPrivateKey(key), name).toBe(true);
    }
    expect(readPki(directory, "sa.key")).toEqual(accountKey);
    expect(readPki(directory, "sa.pub").toString().match(/BEGIN/g)).toHaveLength(1);
    expect(Object.keys(filesIn(directory, "m1"))).toEqual(Object.keys(filesIn(directory, "before")));
    expect(new Set(await listStates())).toEqual(new Set(["succeeded"]));
    expect(await readStatus()).toMatchObject({ isOpen: false });
  });

  it("is rolled back through all its stages, byte for byte", async () => {
    const { directory, run, readStatus, listStates } = await openRotation();
    await run("rollback", "last", "--yes");
    expect(filesIn(directory, "m1")).toEqual(filesIn(directory, "before"));
    expect(new Set(await listStates())).toEqual(new Set(["rolled-back"]));
    expect(await readStatus()).toMatchObject({ isOpen: false });
  });
});

// Real servers use the real clock, so these tests would start to fail when a certificate expires.
it.each(releases)("the operations of %s have no certificate that expires before 2100", (release) => {
  const address = releasesSince("47e9bc97").includes(release) ? ["address"] : [];
  const released = unpackRelease(release, "repair", "stage", "rotation", ...address);
  const names = readdirSync(released, { recursive: true, encoding: "utf8" });
  const read = (name: string): Buffer => readFileSync(join(released, name));
  const repair = JSON.parse(read("repair/objects.json").toString()) as StoredObjects;
  const certificates = [
    ...names.filter((name) => /\.(?:crt|pem)$/.test(name)).flatMap((name) => certificatesIn(read(name))),
    ...names
      .filter((name) => name.endsWith(".conf"))
      .flatMap((name) => [
        ...read(name)
          .toString()
          .matchAll(/certificate-data: (\S+)/g),
      ])
      .flatMap(([, data = ""]) => certificatesIn(Buffer.from(data, "base64"))),
    ...certificatesIn(readSecret(repair, `${webhook}/${webhook}`, "tls.crt")),
    ...readWebhook(repair).cas,
  ];
  expect(certificates.length).toBeGreaterThan(50);
  const expiring = certificates.filter(({ validTo }) => Date.parse(validTo) < Date.UTC(2100, 0));
  expect(expiring.map(({ subject }) => subject)).toEqual([]);
});
