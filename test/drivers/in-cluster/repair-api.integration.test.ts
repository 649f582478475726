// The port of a repair against a real kube-apiserver. The test plays the ReplicaSet controller and the kubelet.
import { readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { readPointer } from "../../../src/core/codec/json-fields.ts";
import type { ObjectRef } from "../../../src/core/model/cluster/api-object.ts";
import type { CallerRef } from "../../../src/core/model/cluster/in-cluster.ts";
import { retiringLabel } from "../../../src/core/model/plan/repair.ts";
import type { Json } from "../../../src/core/model/untrusted-json.ts";
import { withReconnectMark, withoutReconnectMarks } from "../../../src/core/plan/repair/caller-bundle.ts";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { openClusterApi } from "../../../src/drivers/kubernetes/cluster-api.ts";
import { callerResources } from "../../../src/drivers/kubernetes/in-cluster/parse-callers.ts";
import { collectionPath, objectPath } from "../../../src/drivers/kubernetes/objects.ts";
import { changeBundles } from "../../../src/drivers/kubernetes/reconnect-mark.ts";
import { parsePod } from "../../../src/drivers/kubernetes/resources/pods.ts";
import { type Failpoint, handoverFailpoints } from "../../../src/engine/failpoints.ts";
import type { ClusterApi, RestartRequest } from "../../../src/engine/ports/cluster-api.ts";
import { certificatePem, type LabPair, makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { type RealApiServer, startApiServer } from "../../support/api-server.ts";
import { errorOf } from "../../support/errors.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { now, valid, years } from "../../support/machine-time.ts";
import { needs } from "../../support/prerequisites.ts";
import { base64 } from "../../support/repair-objects.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";

const made = {} as { server: RealApiServer; kube: KubeClient; ca: LabPair; port: number };
const bundlePointer = "/webhooks/0/clientConfig/caBundle";
const sockets = new Set<Socket>();

/** Denies everything on the path `/deny`, and quotes the object as some policy engines do. */
async function admit(request: IncomingMessage, response: ServerResponse): Promise<void> {
  sockets.add(request.socket);
  const { request: review, ...type } = JSON.parse(await text(request)) as {
    request: { uid: string; object: Json };
  };
  const allowed = request.url?.startsWith("/deny") !== true;
  const status = { message: `not allowed: ${JSON.stringify(review.object["data"])}` };
  response.setHeader("content-type", "application/json");
  response.end(JSON.stringify({ ...type, response: { uid: review.uid, allowed, status } }));
}

interface Simulation {
  readonly client?: KubeClient;
  /** Called instead of waiting. */
  readonly onSleep?: () => Promise<unknown>;
  readonly onHit?: (point: Failpoint) => Promise<void>;
}

function open({ client = made.kube, onSleep, onHit }: Simulation = {}): ClusterApi {
  let elapsed = 0;
  const sleep = async (ms: number): Promise<void> => {
    // Polls count for more than their interval, so that timeouts need few requests.
    elapsed += ms === 250 ? 10_000 : ms;
    await onSleep?.();
  };
  return openClusterApi(client, {
    retriesAdmission: true,
    timer: { elapsedMs: () => elapsed, sleep },
    clock: { now: () => now, elapsedMs: () => elapsed },
    failpoints: { hit: (point) => onHit?.(point) },
    kubectl: [],
  });
}

/** Creates a namespace, and a webhook for its ConfigMaps. */
async function createWebhook(
  name: string,
  { path = "/allow", ca = made.ca, ...fields }: Json & { path?: string; ca?: LabPair } = {},
): Promise<CallerRef> {
  const object = { ...callerResources.validating, namespace: null, name };
  await made.kube.create("/api/v1/namespaces", { metadata: { name } });
  const webhook = {
    name: `${name}.example.com`,
    admissionReviewVersions: ["v1"],
    sideEffects: "None",
    clientConfig: { url: `https://127.0.0.1:${made.port}${path}`, caBundle: base64(certificatePem(ca)) },
    namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } },
    rules: rulesFor("configmaps"),
    ...fields,
  };
  await made.kube.create(collectionPath(object), { metadata: { name }, webhooks: [webhook] });
  return { kind: "validating", object, webhook: webhook.name };
}

function rulesFor(resource: string, operation = "CREATE", group = ""): readonly Json[] {
  return [{ operations: [operation], apiGroups: [group], apiVersions: ["*"], resources: [resource] }];
}

async function createSecret(namespace: string): Promise<ObjectRef> {
  const ref = { group: "", version: "v1", resource: "secrets", namespace, name: "tls" };
  await made.kube.create(collectionPath(ref), { metadata: { name: ref.name }, data: { key: base64("old") } });
  return ref;
}

/** Waits until the API server uses a webhook that rejects a Secret's updates. */
async function untilRejected(ref: ObjectRef): Promise<void> {
  await expect
    .poll(() =>
      made.kube.patch(objectPath(ref), {}, { dryRun: true }).then(
        () => false,
        () => true,
      ),
    )
    .toBe(true);
}

/** Waits until the API server has called the test's server for a caller. */
async function untilCalled(caller: CallerRef): Promise<void> {
  sockets.clear();
  await expect
    .poll(() =>
      open()
        .call(caller)
        .then(() => sockets.size),
    )
    .toBeGreaterThan(0);
}

const setKey = (value: string): readonly Json[] => [{ op: "add", path: "/data/key", value: base64(value) }];

describe("the port of a repair", needs("api-server"), () => {
  beforeAll(async () => {
    made.server = await startApiServer();
    made.kube = await openKubeClient({ environment: {}, context: null, kubeconfig: made.server.kubeconfig });
    made.ca = await makeAuthority("webhook-ca", "ECDSA-P256", years);
    made.port = (
      await https(await servingPair(made.ca, valid), (request, response) => void admit(request, response))
    ).port;
  });

  afterAll(async () => {
    made.kube.close();
    await made.server.stop();
    await closeServers();
  });

  describe("writes", () => {
    it("only to the version that it has read", async () => {
      const [api, ref] = [open(), await createSecret("default")];
      const first = (await api.read(ref))!.resourceVersion;
      expect(await api.write(ref, first, setKey("new"))).toBe(true);
      expect(await api.write(ref, first, setKey("late"))).toBe(false);
      expect(await api.write(ref, first, [{ op: "test", path: "/data/key", value: base64("old") }])).toBe(
        false,
      );
      expect(readPointer((await api.readJson(ref))!, "/data/key")).toBe(base64("new"));
    });

    it("without quoting a key that a webhook quotes", async () => {
      await createWebhook("quotes", { path: "/deny", rules: rulesFor("secrets", "UPDATE") });
      const [api, ref] = [open(), await createSecret("quotes")];
      await untilRejected(ref);
      const key = "secret material ".repeat(8);
      const { message } = await errorOf(api.write(ref, (await api.read(ref))!.resourceVersion, setKey(key)));
      expect(message).toContain("denied the request");
      expect(message).not.toContain(base64(key).slice(0, 20));
    });

    it("again until the API server has seen that a webhook is suspended", async () => {
      const ca = await makeAuthority("other", "ECDSA-P256", years);
      const { object } = await createWebhook("blocks", { ca, rules: rulesFor("secrets", "UPDATE") });
      const ref = await createSecret("blocks");
      await untilRejected(ref);
      const onSleep = () =>
        made.kube.patch(objectPath(object), [
          { op: "add", path: "/webhooks/0/failurePolicy", value: "Ignore" },
        ]);
      const api = open({ onSleep });
      expect(await api.write(ref, (await api.read(ref))!.resourceVersion, setKey("new"))).toBe(true);
    });

    it("only after it has checked the user's permissions", async () => {
      const client = await openKubeClient({
        environment: {},
        context: null,
        kubeconfig: made.server.strangerKubeconfig,
      });
      const action = { verb: "patch", group: "", resource: "secrets", namespace: "default", name: "tls" };
      await open().requireAccess([action]);
      const { params } = await errorOf(open({ client }).requireAccess([action]));
      client.close();
      expect(params).toMatchObject({
        status: 403,
        verb: "patch",
        path: "/api/v1/namespaces/default/secrets/tls",
      });
    });
  });

  describe("sends a test request that", () => {
    it.each([
      ["allowed", {}, "succeeded"],
      ["denied", { path: "/deny", failurePolicy: "Ignore" }, "succeeded"],
      ["ignorable", { failurePolicy: "Ignore" }, "not-sent"],
      ["conditional", { matchConditions: [{ name: "all", expression: "true" }] }, "not-sent"],
      [
        "labelled",
        {
          rules: rulesFor("pods"),
          objectSelector: { matchExpressions: [{ key: "inject", operator: "In", values: ["yes"] }] },
        },
        "succeeded",
      ],
      ["wildcard", { rules: rulesFor("*", "*", "*") }, "succeeded"],
      ["updated", { rules: rulesFor("namespaces", "UPDATE") }, "succeeded"],
    ])("reaches the webhook %s, and stores nothing", async (name, fields, state) => {
      const caller = await createWebhook(name, fields);
      await untilCalled(caller);
      expect(await open().call(caller)).toEqual({ state });
      for (const resource of ["configmaps", "pods", "secrets"])
        expect((await made.kube.list(`/api/v1/namespaces/${name}/${resource}`)).items).toEqual([]);
    });

    it("fails if the caBundle is wrong", async () => {
      const caller = await createWebhook("untrusted", {
        ca: await makeAuthority("other", "ECDSA-P256", years),
      });
      await expect
        .poll(() => open().call(caller))
        .toEqual({
          state: "failed",
          message: expect.objectContaining({ text: expect.stringContaining("x509") }),
        });
    });

    it("proves nothing if no safe request matches", async () => {
      expect(
        await open().call(await createWebhook("deletes", { rules: rulesFor("pods", "DELETE") })),
      ).toEqual({ state: "not-sent" });
    });
  });

  it("makes the API server reconnect with a mark that reads do not show", async () => {
    const caller = await createWebhook("marked");
    const countSockets = (): Promise<number> =>
      open()
        .call(caller)
        .then(() => sockets.size);
    await untilCalled(caller);
    expect([await countSockets(), await countSockets()]).toEqual([1, 1]);
    await changeBundles(made.kube, [caller], (bundle) => withReconnectMark(bundle, now));
    await expect.poll(countSockets).toBe(2);
    expect(readPointer(withoutReconnectMarks((await open().readJson(caller.object))!), bundlePointer)).toBe(
      base64(certificatePem(made.ca)),
    );
  });

  describe("hands over", () => {
    const labels = { app: "hook", "pod-template-hash": "1" };
    const spec = { containers: [{ name: "server", image: "hook" }] };
    const clients: KubeClient[] = [];
    afterEach(() => clients.splice(0).forEach((client) => client.close()));

    /** Creates a Deployment with one Ready pod named `old`, and its Service. */
    async function createBackend(namespace: string, deployment: Json = {}) {
      const { kube } = made;
      const caller = await createWebhook(namespace);
      const pods = `/api/v1/namespaces/${namespace}/pods`;
      const metadata = { name: "hook" };
      const selector = { app: "hook" };
      await kube.create(`/api/v1/namespaces/${namespace}/services`, {
        metadata,
        spec: { selector, ports: [{ port: 443 }] },
      });
      const template = { metadata: { labels: selector }, spec };
      const deployments = `/apis/apps/v1/namespaces/${namespace}/deployments`;
      await kube.create(deployments, {
        metadata,
        spec: { selector: { matchLabels: selector }, template, ...deployment },
      });
      const createPod = async (name: string, status: string): Promise<Json> => {
        await kube.create(pods, { metadata: { name, labels }, spec });
        return kube.patch(`${pods}/${name}/status`, { status: { conditions: [{ type: "Ready", status }] } });
      };
      const request = {
        workload: { kind: "deployment", namespace, name: "hook", hasEmptyDir: false },
        pods: [parsePod(await createPod("old", "True")).uid],
        markedAt: now,
        backend: {
          services: ["hook"],
          callers: [caller],
          keepsReadyPod: false,
          onStart: () => {},
          signal: undefined,
        },
      } satisfies RestartRequest;
      return {
        request,
        /** Creates a pod if the ReplicaSet has none. */
        reconcile: async (ready = "True"): Promise<void> => {
          if ((await kube.list(pods, { labelSelector: "pod-template-hash=1" })).items.length === 0)
            await createPod("new", ready);
        },
        isRolledOut: async () =>
          JSON.stringify(await kube.get(`${deployments}/hook`)).includes("restartedAt"),
        /** Describes each pod by its labels, and whether the bundle is marked. */
        observe: async (): Promise<readonly string[]> => {
          const bundle = readPointer((await kube.get(objectPath(caller.object)))!, bundlePointer);
          const { items } = await kube.list(pods);
          return [
            ...items
              .map(parsePod)
              .map((pod) =>
                [pod.name, ...(pod.isReady ? [] : ["unready"]), ...Object.keys(pod.labels)].join(" "),
              ),
            ...(bundle === base64(certificatePem(made.ca)) ? [] : ["marked"]),
          ];
        },
      };
    }

    const managed = (name: string): string => `${name} app pod-template-hash`;

    it("in an order that always leaves a pod for the API server", async () => {
      const { request, reconcile, observe, isRolledOut } = await createBackend("ordered");
      const seen: (readonly string[])[] = [];
      expect(
        await open({ onSleep: reconcile, onHit: async () => void seen.push(await observe()) }).restart(
          request,
        ),
      ).toBeNull();
      expect([...seen, await observe()]).toEqual([
        [`old app ${retiringLabel}`],
        [managed("new"), `old ${retiringLabel}`],
        [managed("new"), `old ${retiringLabel}`, "marked"],
        [managed("new"), "marked"],
        [managed("new")],
      ]);
      expect(await isRolledOut()).toBe(false);
    });

    it.each(handoverFailpoints)("to the end after a crash at %s", async (point) => {
      const { request, reconcile, observe } = await createBackend(point.replace(".", "-"));
      // A process that never continues runs no cleanup, like one that was killed.
      await new Promise<void>((crashed, failed) => {
        const onHit = (hit: Failpoint): Promise<void> =>
          hit === point ? new Promise(() => crashed()) : Promise.resolve();
        open({ onSleep: reconcile, onHit }).restart(request).catch(failed);
      });
      expect(await open({ onSleep: reconcile }).restart({ ...request, pods: [] })).toBeNull();
      expect(await observe()).toEqual([managed("new")]);
    });

    it("and lists a retiring pod, which it does not probe", async () => {
      const namespace = "listed";
      await createBackend(namespace);
      await made.kube.patch(`/api/v1/namespaces/${namespace}/pods/old`, {
        metadata: { labels: { [retiringLabel]: "hook" } },
      });
      const address = { kind: "service", namespace, name: "hook", port: 443 } as const;
      expect(await open().listBackendPods(address)).toEqual([{ namespace, name: "old" }]);
      expect(await open().probePods(address)).toEqual([]);
    });

    it("to a pod that needs minutes to start", async () => {
      const { request, reconcile, observe } = await createBackend("slow");
      let polls = 0;
      const onSleep = async (): Promise<void> => {
        await reconcile("False");
        await made.kube.patch("/api/v1/namespaces/slow/pods/new/status", {
          status: {
            conditions: [{ type: "Ready", status: ++polls > 30 ? "True" : "False" }],
            containerStatuses: [{ name: "server", state: { running: {} } }],
          },
        });
      };
      expect(await open({ onSleep }).restart(request)).toBeNull();
      expect(await observe()).toEqual([managed("new")]);
    });

    it("only to Ready pods, and otherwise gives the old pod back", async () => {
      const { request, reconcile, observe } = await createBackend("unready");
      expect(String(await open({ onSleep: () => reconcile("False") }).restart(request))).toBe(
        "0 of 1 pods are Ready",
      );
      expect(await observe()).toEqual([managed("new unready"), managed("old")]);
    });

    it("back to the old pod if the new one fails under its first requests", async () => {
      const { request, reconcile, observe } = await createBackend("fails-later");
      const status = { conditions: [{ type: "Ready", status: "False" }] };
      const onHit = async (point: Failpoint): Promise<void> => {
        if (point === "handover.after-mark")
          await made.kube.patch("/api/v1/namespaces/fails-later/pods/new/status", { status });
      };
      expect(String(await open({ onSleep: reconcile, onHit }).restart(request))).toBe(
        "0 of 1 pods are Ready",
      );
      expect(await observe()).toEqual([managed("new unready"), managed("old")]);
    });

    it("not to the pods of another Deployment with the same labels", async () => {
      const { request, observe } = await createBackend("sibling");
      const pods = "/api/v1/namespaces/sibling/pods";
      const owner = {
        apiVersion: "apps/v1",
        kind: "ReplicaSet",
        name: "other-1",
        uid: "1",
        controller: true,
      };
      await made.kube.create(pods, { metadata: { name: "other", labels, ownerReferences: [owner] }, spec });
      await made.kube.patch(`${pods}/other/status`, {
        status: { conditions: [{ type: "Ready", status: "True" }] },
      });
      await open().restart(request);
      expect(await observe()).toEqual([managed("old"), managed("other")]);
    });

    it("not while the old pod is the only endpoint", async () => {
      const { request, reconcile, observe } = await createBackend("no-endpoint");
      await made.kube.create("/apis/discovery.k8s.io/v1/namespaces/no-endpoint/endpointslices", {
        metadata: { name: "hook", labels: { "kubernetes.io/service-name": "hook" } },
        addressType: "IPv4",
        endpoints: [{ addresses: ["192.0.2.1"], targetRef: { uid: request.pods[0] } }],
      });
      expect(String(await open({ onSleep: reconcile }).restart(request))).toContain(
        "did not become endpoints",
      );
      expect(await observe()).toEqual([managed("new"), managed("old")]);
    });

    it("or fails, if a rollout would stop the last Ready pod of a webhook for its own pods", async () => {
      const strategy = { rollingUpdate: { maxUnavailable: 1 } };
      const { request, observe, isRolledOut } = await createBackend("last-pod", { strategy });
      expect(
        String(await open().restart({ ...request, backend: { ...request.backend, keepsReadyPod: true } })),
      ).toContain("would reject them");
      expect([await observe(), await isRolledOut()]).toEqual([[managed("old")], false]);
    });

    it("back to the old pod on request after a crash", async () => {
      const { request, reconcile, observe } = await createBackend("reinstated");
      await new Promise<void>((crashed, failed) => {
        const onHit = (hit: Failpoint): Promise<void> =>
          hit === "handover.after-mark" ? new Promise(() => crashed()) : Promise.resolve();
        open({ onSleep: reconcile, onHit }).restart(request).catch(failed);
      });
      await open().reinstate({ ...request, ...request.backend });
      expect(await observe()).toEqual([managed("new"), managed("old")]);
    });

    it("not after a signal, which gives the old pod back", async () => {
      const { request, observe } = await createBackend("signalled");
      const controller = new AbortController();
      const restart = open({ onSleep: async () => controller.abort("SIGINT") }).restart({
        ...request,
        backend: { ...request.backend, signal: controller.signal },
      });
      await expect(restart).rejects.toBe("SIGINT");
      expect(await observe()).toEqual([managed("old")]);
    });

    it.each([
      ["no new pod appears", "no-room", {}],
      ["its strategy forbids two pods", "recreate", { strategy: { type: "Recreate" } }],
    ])("by a rollout if %s", async (_, namespace, deployment) => {
      const { request, observe, isRolledOut } = await createBackend(namespace, deployment);
      expect(await open().restart(request)).toEqual("its controller has not started the rollout");
      expect([await observe(), await isRolledOut()]).toEqual([[managed("old")], true]);
    });

    it("by a rollout if the user may not delete pods", async () => {
      const { request, observe, isRolledOut } = await createBackend("limited");
      const rbac = "/apis/rbac.authorization.k8s.io/v1";
      const metadata = { name: "limited" };
      await made.kube.create(`${rbac}/clusterroles`, {
        metadata,
        rules: [{ apiGroups: ["*"], resources: ["*"], verbs: ["get", "list", "patch"] }],
      });
      await made.kube.create(`${rbac}/clusterrolebindings`, {
        metadata,
        roleRef: { kind: "ClusterRole", ...metadata },
        subjects: [{ kind: "User", ...metadata }],
      });
      const config = JSON.parse(readFileSync(made.server.kubeconfig, "utf8")) as { users: [{ user: Json }] };
      Object.assign(config.users[0].user, { as: "limited" });
      const kubeconfig = join(freshFolder(), "config");
      writeFileSync(kubeconfig, JSON.stringify(config));
      const client = await openKubeClient({ environment: {}, context: null, kubeconfig });
      clients.push(client);
      await expect
        .poll(() => client.isAllowed({ verb: "patch", group: "", resource: "pods", namespace: "limited" }))
        .toBe(true);
      const hits: Failpoint[] = [];
      await open({ client, onHit: async (point) => void hits.push(point) }).restart(request);
      expect([hits, await observe(), await isRolledOut()]).toEqual([[], [managed("old")], true]);
    });

    it("nothing if no pod is stale, but starts a rollout if there is no pod", async () => {
      const { request, isRolledOut } = await createBackend("empty");
      expect([await open().restart({ ...request, pods: [] }), await isRolledOut()]).toEqual([null, false]);
      await made.kube.remove("/api/v1/namespaces/empty/pods/old");
      await open().restart({ ...request, pods: [] });
      expect(await isRolledOut()).toBe(true);
    });
  });
});
