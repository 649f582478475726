// A credential of the cluster is found wherever it is stored, and a second pod of a component's program is an ordinary consumer.
import { spawnSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { listRestartSteps } from "../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { nodeLogs } from "../../src/drivers/discovery/logs/logs.ts";
import { makeAuthority } from "../../src/lab/lab-issuer.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, certificateIn, controlPlane, linesOf } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { on } from "../support/operator.ts";
import { renewRequest } from "../support/renew-request.ts";
import {
  addSelfSignedKubelet,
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

const kubeconfig = "opt/watch/watch.conf";
const pair = ["opt/watch/client.crt", "opt/watch/client.key"] as const;
const manifests = "etc/kubernetes/manifests";

/** Returns a control-plane node with an expired kubeconfig and an expired pair, which nothing names yet. */
async function nodeWithCredentials(): Promise<string> {
  const root = await controlPlane();
  put(root, kubeconfig, kubeconfigFor(root, await expiredClient(authorityIn(root, "ca"))));
  putPair(root, pair, await expiredClient(authorityIn(root, "etcd/ca")));
  put(root, "opt/watch/config.yaml", "clientConnection: {kubeconfig: /in/watch.conf}\n");
  put(root, "opt/watch/env", `KUBECONFIG=/${kubeconfig}\n`);
  return root;
}

function putPod(root: string, container: string, [inside, onNode] = ["/in", "/opt/watch"]): void {
  const text = `apiVersion: v1
kind: Pod
metadata: {name: watch, namespace: kube-system}
spec:
  containers:
  - name: kube-scheduler
    image: watch:1
    ${container}
    volumeMounts: [{name: c, mountPath: ${inside}}]
  volumes: [{name: c, hostPath: {path: ${onNode}}}]
`;
  put(root, `${manifests}/watch.yaml`, text);
}

function putUnit(root: string, settings: string): void {
  put(root, "etc/systemd/system/watch.service", `[Service]\n${settings}\n`);
}

async function restartsOn(root: string): Promise<readonly string[]> {
  const { facts, live } = await fakeLiveScan(root);
  const options = { toolVersion: "1", root: "/", live: { facts: live, takesSnapshot: false } };
  return listRestartSteps(buildPlan(facts, renewRequest, options)).map(({ consumer }) => consumer);
}

async function expiredInCollectedFacts(root: string): Promise<readonly string[]> {
  const script = resolve(import.meta.dirname, "../../bin/perennial-collect");
  const directory = freshFolder();
  put(
    directory,
    "facts",
    spawnSync("dash", [script], { env: { PATH: process.env["PATH"], ROOT: root } }).stdout,
  );
  const { out } = await runCli(["check", "-o", "json", "--facts", join(directory, "facts")]);
  const { findings } = JSON.parse(out) as { findings: { code: string; name: string }[] };
  return findings.filter(({ code }) => code === "certificate-expired").map(({ name }) => name);
}

async function expectRenewal(root: string, file: string, consumer: string): Promise<void> {
  expect(changesOf(await planBy("--root", root))).toEqual({ [`m1/${file}`]: "renew" });
  expect(await restartsOn(root)).toEqual([consumer]);
  expect(await expiredInCollectedFacts(root)).toEqual([file]);
  expect(await on(root, "renew", file, "--yes")).toMatchObject({ code: 0 });
  expect(certificateIn(join(root, file)).notAfter).toBeGreaterThan(Date.now());
}

describe("a credential outside the directories of Kubernetes", () => {
  it.each([
    ["command: [kubectl, proxy, --kubeconfig=/in/watch.conf]", kubeconfig],
    ["args: [--kubeconfig, /in/watch.conf]", kubeconfig],
    ["env: [{name: KUBECONFIG, value: /in/watch.conf}]", kubeconfig],
    ["command: [kube-scheduler, --config=/in/config.yaml]", kubeconfig],
    ["command: [watch, --cert, /in/client.crt, --key, /in/client.key]", pair[0]],
  ])("is renewed for a static pod with %s", async (container, file) => {
    const root = await nodeWithCredentials();
    putPod(root, container);
    await expectRenewal(root, file, "watch");
  });

  it("is renewed if it is mounted as a single file", async () => {
    const root = await nodeWithCredentials();
    putPod(root, "command: [kubectl, proxy, --kubeconfig=/config]", ["/config", `/${kubeconfig}`]);
    await expectRenewal(root, kubeconfig, "watch");
  });

  it("is found if a kubeconfig refers to it by its path in the container", async () => {
    const root = await nodeWithCredentials();
    const text = readFileSync(join(root, kubeconfig), "utf8")
      .replace(/client-certificate-data: .*/, "client-certificate: /in/client.crt")
      .replace(/client-key-data: .*/, "client-key: /in/client.key");
    put(root, kubeconfig, text);
    putPod(root, "args: [--kubeconfig=/in/watch.conf]");
    expect(changesOf(await planBy("--root", root))).toEqual({ [`m1/${pair[0]}`]: "renew" });
  });

  it.each([
    [`ExecStart=/bin/watch --kubeconfig /${kubeconfig}`, kubeconfig],
    [`Environment=KUBECONFIG=/opt/absent:/${kubeconfig}\nExecStart=/bin/watch`, kubeconfig],
    ["EnvironmentFile=/opt/watch/env\nExecStart=/bin/watch", kubeconfig],
    [`ExecStart=/bin/watch --cert /${pair[0]} --key /${pair[1]}`, pair[0]],
    [`Environment=TLS_CERT=/${pair[0]} TLS_KEY=/${pair[1]}\nExecStart=/bin/watch`, pair[0]],
  ])("is renewed for a unit with %j", async (settings, file) => {
    const root = await nodeWithCredentials();
    putUnit(root, settings);
    await expectRenewal(root, file, "watch.service");
  });

  it("is renewed on a worker that has no copy of its CA", async () => {
    const root = await controlPlane();
    const worker = await workerOf(root);
    putPair(worker, pair, await expiredClient(authorityIn(root, "etcd/ca")));
    putUnit(worker, `ExecStart=/bin/watch --cert=/${pair[0]} --key=/${pair[1]}`);
    expect(changesOf(await planBy(...clusterWith(root, worker)))).toEqual({ [`w1/${pair[0]}`]: "renew" });
  });

  it("is ignored if an unrelated CA signed it", async () => {
    const root = await controlPlane();
    putPair(root, pair, await expiredClient(await makeAuthority("company", "ECDSA-P256", expired)));
    putUnit(root, `ExecStart=/bin/web --cert=/${pair[0]} --key=/${pair[1]}`);
    expect(await linesOf(root, Date.now())).toEqual([]);
  });
});

describe("the first screen", () => {
  it("counts every expired certificate, and names the one that a renewal leaves out", async () => {
    const root = await controlPlane();
    await addSelfSignedKubelet(root);
    putPair(root, pair, await expiredClient(await makeAuthority("other-etcd", "ECDSA-P256", expired)));
    putUnit(root, `ExecStart=/bin/watch --cert=/${pair[0]} --key=/${pair[1]}`);
    const { out } = await on(root);
    expect(out).toMatch(regex`^${cliEn.bare.dead(2)} \(m1\)`);
    expect(out).toMatch(
      multilineRegex`^${diagnoseEn.recovery.renew(1, false)}\n${diagnoseEn.recovery.leftOut(["m1/opt/watch/client.crt"], 1)}$`,
    );
  });
});

describe("a second scheduler", () => {
  const command = "command: [kube-scheduler, --config=/in/config.yaml]";

  it("is not a copy, and the scheduler is selected by the name of its pod", async () => {
    const root = await nodeWithCredentials();
    putPod(root, command);
    expect((await on(root, "check", "-o", "json")).out).not.toContain("manifest-copied");
    expect((await fakeLiveScan(root)).live.inventory.processes).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ consumer: "kube-scheduler", pod: "kube-scheduler-m1" }),
        expect.objectContaining({ consumer: "watch", pod: "watch-m1", isOther: true }),
      ]),
    );
  });

  it("does not take the place of a missing scheduler", async () => {
    const root = await nodeWithCredentials();
    putPod(root, command);
    rmSync(join(root, manifests, "kube-scheduler.yaml"));
    const consumers = (await fakeLiveScan(root)).live.inventory.processes.map(({ consumer }) => consumer);
    expect(consumers).toContain("watch");
    expect(consumers).not.toContain("kube-scheduler");
  });

  it("is not a copy if only its namespace differs", async () => {
    const root = await controlPlane();
    const text = readFileSync(join(root, manifests, "kube-scheduler.yaml"), "utf8");
    put(root, `${manifests}/batch.yaml`, text.replace("namespace: kube-system", "namespace: batch"));
    expect(await linesOf(root, Date.now())).toEqual([]);
  });

  it("has its log attributed to its own pod", () => {
    const root = freshFolder();
    for (const pod of ["kube-scheduler-m1", "kube-scheduler-batch-m1"])
      put(root, `var/log/pods/kube-system_${pod}_${"a".repeat(32)}/kube-scheduler/0.log`, "line\n");
    const writers = [...nodeLogs(root)].map((log) => log.state === "read" && log.component);
    expect(writers).toEqual(["kube-scheduler", "kube-scheduler-batch-m1"]);
  });
});
