// A worker's etcd client certificate is renewed by the CA that signed it, wherever the worker keeps its copy of that CA.
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { planWithoutUnwritable } from "../../src/app/operations/renew/plan.ts";
import { preflightFiles } from "../../src/app/operations/run/file-preflight.ts";
import { mergeFacts } from "../../src/core/checks/merge-facts.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { isSignedBy } from "../../src/core/pki/verify.ts";
import { allSteps, listRestartSteps } from "../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { openFileStore } from "../../src/drivers/files/store.ts";
import { keyPem, type LabPair, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { en } from "../../src/report/catalog/en.ts";
import { adviseError } from "../../src/report/catalog/errors/advice.ts";
import { toolCommand } from "../../src/report/tool-command.ts";
import { multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, certificateIn, controlPlane, day, pki, today } from "../support/control-plane.ts";
import { fakeLiveScan, withProcess } from "../support/live-facts.ts";
import { on } from "../support/operator.ts";
import { renewRequest } from "../support/renew-request.ts";
import { snapshotTree } from "../support/tree.ts";
import {
  changesOf,
  clusterWith,
  expired,
  expiredClient,
  kubeconfigFor,
  planBy,
  put,
  putPair,
  workerOf,
} from "../support/unlisted-leaves.ts";

const pair = ["opt/net/tls/client.pem", "opt/net/tls/client-key.pem"] as const;
const caCopy = "opt/net/tls/ca.pem";
const [certificate, key] = pair.map((path) => `/${path}`);

interface Layout {
  readonly unit: string;
  readonly start: string;
  readonly variables?: readonly string[];
  readonly hasCaCopy?: true;
}

const flags = `-etcd-cafile=/${caCopy} -etcd-certfile=${certificate} -etcd-keyfile=${key}`;
const flannel: Layout = { unit: "flanneld.service", start: `/usr/bin/flanneld ${flags}`, hasCaCopy: true };
const layouts: Readonly<Record<string, Layout>> = {
  "flannel's flags, with the CA at an unknown path": flannel,
  "flannel's options in an environment file": {
    ...flannel,
    start: "/usr/bin/flanneld $FLANNEL_OPTIONS",
    variables: [`FLANNEL_OPTIONS="${flags}"`],
  },
  "flannel's variables, without a copy of the CA": {
    unit: "flanneld.service",
    start: "/usr/bin/flanneld",
    variables: [`FLANNELD_ETCD_CERTFILE=${certificate}`, `FLANNELD_ETCD_KEYFILE=${key}`],
  },
  "calico-node's environment file": {
    unit: "calico-node.service",
    start: "/usr/local/bin/calico-node -felix",
    variables: [`ETCD_CA_CERT_FILE=/${caCopy}`, `ETCD_CERT_FILE=${certificate}`, `ETCD_KEY_FILE=${key}`],
    hasCaCopy: true,
  },
  "the variables of calico-node's container": {
    unit: "calico-node.service",
    start:
      "/usr/bin/docker run -e ETCD_CERT_FILE=/tls/client.pem --env=ETCD_KEY_FILE=/tls/client-key.pem -v /opt/net/tls:/tls:ro calico/node",
  },
};

async function setUp({ unit, start, variables = [], hasCaCopy }: Layout, signer?: LabPair) {
  const controlPlaneNode = await controlPlane({ kubelet: "embedded" });
  const worker = await workerOf(controlPlaneNode);
  putPair(worker, pair, await expiredClient(signer ?? authorityIn(controlPlaneNode, "etcd/ca")));
  if (hasCaCopy) put(worker, caCopy, readFileSync(pki(controlPlaneNode, "etcd/ca.crt")));
  put(worker, "etc/default/net", `${variables.join("\n")}\n`);
  put(
    worker,
    `etc/systemd/system/${unit}`,
    `[Service]\nEnvironmentFile=/etc/default/net\nExecStart=${start}\n`,
  );
  return { master: controlPlaneNode, worker, words: clusterWith(controlPlaneNode, worker) };
}

describe.each(Object.entries(layouts))("a worker's expired etcd client, named by %s", (_, layout) => {
  it("is renewed with -f, gets no other file, and is restored by a rollback", async () => {
    const { master: controlPlaneNode, worker, words: args } = await setUp(layout);
    const before = snapshotTree(worker);
    expect(changesOf(await planBy(...args))).toEqual({ [`w1/${pair[0]}`]: "renew" });
    expect(await runCli(["renew", "--yes", ...args])).toMatchObject({ code: 0 });
    const renewed = certificateIn(join(worker, pair[0]));
    expect(isSignedBy(renewed, certificateIn(pki(controlPlaneNode, "etcd/ca.crt")))).toBe(true);
    expect(Math.round((renewed.notAfter - Date.now()) / day)).toBe(400);
    expect(Object.keys(snapshotTree(worker))).toEqual(Object.keys(before));
    expect(await runCli(["check", ...args])).toMatchObject({ code: 0 });
    expect(await on(worker, "check")).toMatchObject({ code: 0 });
    await runCli(["rollback", "last", "--yes", ...args]);
    expect(snapshotTree(worker)).toEqual(before);
  });

  it("has its unit restarted", async () => {
    const { master: controlPlaneNode, worker } = await setUp(layout);
    const nodes = [
      await fakeLiveScan(controlPlaneNode, today, "m1"),
      await fakeLiveScan(worker, today, "w1"),
    ];
    const many = {
      live: nodes.map(({ live }) => live),
      takesSnapshot: false,
      members: [],
      acceptOutage: false,
      unreachable: [],
      skipsUnreachable: false,
    };
    const facts = mergeFacts(
      "prod",
      nodes.map((node) => node.facts),
    );
    const plan = buildPlan(facts, renewRequest, { toolVersion: "1", root: "/", clusterInput: many });
    expect(listRestartSteps(plan)).toMatchObject([{ id: expect.stringMatching(/^w1\//), unit: layout.unit }]);
  });
});

describe("a worker's expired etcd client that cannot be renewed as usual", () => {
  const frame = { toolVersion: "1", root: "/" };
  const many = {
    takesSnapshot: false,
    members: [],
    acceptOutage: false,
    unreachable: [],
    skipsUnreachable: false,
  };

  async function readNodes() {
    const { master: controlPlaneNode, worker } = await setUp(flannel);
    const [m1, w1] = [
      await fakeLiveScan(controlPlaneNode, today, "m1"),
      await fakeLiveScan(worker, today, "w1"),
    ];
    return { worker, w1, facts: mergeFacts("prod", [m1.facts, w1.facts]) };
  }

  it("names its failed unit instead of starting it", async () => {
    const { w1, facts } = await readNodes();
    const { live } = withProcess(w1, { consumer: flannel.unit, state: "absent", hasFailed: true });
    const plan = buildPlan(facts, renewRequest, { ...frame, clusterInput: { ...many, live: [live] } });
    expect(listRestartSteps(plan)).toEqual([]);
    expect(plan.notices).toContainEqual({ code: "unit-failed", node: "w1", unit: flannel.unit });
  });

  it.each([false, true])(
    "waits for its node only if the kubelet can start (damaged: %s)",
    async (isDamaged) => {
      const { master: controlPlaneNode, worker } = await setUp(flannel);
      if (isDamaged)
        put(
          worker,
          "etc/kubernetes/kubelet.conf",
          kubeconfigFor(
            controlPlaneNode,
            await expiredClient(await makeAuthority("kubernetes", "ECDSA-P256", expired)),
          ),
        );
      const [m1, w1] = [
        await fakeLiveScan(controlPlaneNode, today, "m1"),
        await fakeLiveScan(worker, today, "w1"),
      ];
      const clusterInput = { ...many, live: [m1.live, w1.live], workers: ["w1"] };
      const plan = buildPlan(mergeFacts("prod", [m1.facts, w1.facts]), renewRequest, {
        ...frame,
        clusterInput,
      });
      expect(listRestartSteps(plan).map(({ consumer }) => consumer)).toEqual([flannel.unit]);
      expect(allSteps(plan).some(({ id }) => id === "w1/ready")).toBe(!isDamaged);
    },
  );

  it("has the directories of its certificate and its key named in one error", async () => {
    const { facts } = await readNodes();
    const plan = buildPlan(facts, renewRequest, { ...frame, clusterInput: { ...many, live: [] } });
    const owned = (path: string) => ({ path, uid: "999", mode: "700" });
    const preflight = async ({ path }: { readonly path: string }) =>
      new AppError("store-write-failed", {
        address: path,
        operation: "open-directory",
        cause: foreignText("x"),
        unsafeDirectories: [owned("/tls"), owned(path === key ? "/tls/private" : "/tls/certs")],
      });
    await expect(preflightFiles(plan, new Map([["w1", { preflight }]]))).rejects.toMatchObject({
      params: { isBefore: true, unsafeDirectories: ["/tls", "/tls/private", "/tls/certs"].map(owned) },
    });
  });

  it("is left out if its directory is unsafe, unless it is the only one due", async () => {
    const { worker, facts } = await readNodes();
    const unsafeDirectories = [{ path: join(worker, "opt/net/tls"), uid: "65534", mode: "750" }];
    const params = {
      address: `file:w1:${certificate}`,
      operation: "open-directory",
      cause: foreignText("x"),
      unsafeDirectories,
    };
    const error = new AppError("store-write-failed", { ...params, isBefore: true });
    const store = openFileStore({ root: worker, node: "w1", allowLinksTo: [] });
    const stores = new Map([["w1", { ...store, preflight: async () => error }]]);
    const unwritable: AppError[] = [];
    const planFor = async (all: boolean) =>
      changesOf(
        await planWithoutUnwritable(
          facts,
          stores,
          {
            build: (from) =>
              buildPlan(from, { ...renewRequest, all }, { ...frame, clusterInput: { ...many, live: [] } }),
            addStages: async (plan) => plan,
          },
          (errors) => unwritable.push(...errors),
        ),
      );

    expect(await planFor(true)).toMatchObject({ "m1/apiserver": "renew" });
    expect(unwritable).toMatchObject([{ params: { unsafeDirectories } }]);
    expect(Object.keys(await planFor(true))).not.toContain(`w1/${pair[0]}`);
    expect(await planFor(false)).toEqual({ [`w1/${pair[0]}`]: "renew" });
    expect(adviseError(error, toolCommand(["-f", "cluster.yaml"]))).toMatchObject([
      { code: "take-directory", runOn: { node: "w1" } },
      { code: "repeat-once-writable" },
      { code: "return-directory", command: expect.stringMatching(/^chmod 750 \S+ && chown 65534 \S+$/) },
    ]);
    store.close();
  });
});

describe("a worker's expired etcd client whose CA only the control plane knows", () => {
  it("leads from the worker alone to the renewal with a cluster file", async () => {
    const { worker } = await setUp(flannel);
    const { code, out } = await on(worker, "check", "-o", "json");
    expect(code).toBe(3);
    expect(JSON.parse(out)).toMatchObject({ nextStep: { code: "use-control-plane" } });
    expect((await on(worker, "check")).out).toContain("perennial renew -f cluster.yaml");
    expect((await on(worker)).out).toMatch(
      multilineRegex`^${en.nextStep.onControlPlane(`perennial init${en.nextStep.joiner}perennial renew -f cluster.yaml`)}$`,
    );
    expect(await on(worker, "renew", "--yes")).toMatchObject({
      code: 3,
      err: expect.stringMatching(
        regex`perennial check.*\nhint: ${en.nextStep.onControlPlane(`perennial init${en.nextStep.joiner}perennial renew -f cluster.yaml`)}\n`,
      ),
    });
  });

  it.each([false, true])("follows a renewal of that CA (worker listed first: %s)", async (isWorkerFirst) => {
    const { master: controlPlaneNode, worker } = await setUp(flannel);
    const args = clusterWith(controlPlaneNode, worker, { isWorkerFirst });
    expect(await runCli(["renew", "--ca", "etcd-ca", "--yes", ...args])).toMatchObject({ code: 0 });
    const authority = certificateIn(pki(controlPlaneNode, "etcd/ca.crt"));
    expect(certificateIn(join(worker, caCopy)).der).toEqual(authority.der);
    expect(isSignedBy(certificateIn(join(worker, pair[0])), authority)).toBe(true);
    expect(await runCli(["check", ...args])).toMatchObject({ code: 0 });
  });

  it("is left out with exit code 3 if another CA of the same name signed it", async () => {
    const { worker, words: args } = await setUp(
      flannel,
      await makeAuthority("etcd-ca", "ECDSA-P256", expired),
    );
    const before = snapshotTree(worker);
    expect(await runCli(["renew", "--yes", ...args])).toMatchObject({ code: 3 });
    expect(snapshotTree(worker)).toEqual(before);
    expect((await runCli(["check", ...args])).out).not.toContain(en.actions["signer-not-on-worker"]);
  });

  it("is not issued to a worker that has the certificate but not its key", async () => {
    const { master: controlPlaneNode, worker, words: args } = await setUp(flannel);
    put(worker, pair[1], keyPem(await expiredClient(authorityIn(controlPlaneNode, "ca"))));
    const before = snapshotTree(worker);
    expect(await runCli(["renew", "--yes", ...args])).toMatchObject({ code: 3 });
    expect(snapshotTree(worker)).toEqual(before);
  });

  it("is left out with exit code 3 if no node has the CA key", async () => {
    const { master: controlPlaneNode, words: args } = await setUp(flannel);
    rmSync(pki(controlPlaneNode, "etcd/ca.key"));
    expect(await runCli(["renew", "--yes", ...args])).toMatchObject({ code: 3 });
  });

  it.each([
    ["a network plugin's directory", ["etc/calico/certs/cert.crt", "etc/calico/certs/key.pem"]],
    [
      "kubeadm's paths",
      ["etc/kubernetes/pki/apiserver-etcd-client.crt", "etc/kubernetes/pki/apiserver-etcd-client.key"],
    ],
  ] as const)("is renewed in %s", async (_, paths) => {
    const controlPlaneNode = await controlPlane({ kubelet: "embedded" });
    const worker = await workerOf(controlPlaneNode);
    putPair(worker, paths, await expiredClient(authorityIn(controlPlaneNode, "etcd/ca")));
    expect(await runCli(["renew", "--yes", ...clusterWith(controlPlaneNode, worker)])).toMatchObject({
      code: 0,
    });
    expect(certificateIn(join(worker, paths[0])).notAfter).toBeGreaterThan(Date.now());
  });
});
