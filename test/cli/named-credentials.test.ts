// A credential of the cluster is found wherever it is stored, and a second pod of a component's program is an ordinary consumer.
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { nodeLogs } from "../../src/drivers/discovery/logs/logs.ts";
import { makeAuthority } from "../../src/lab/lab-issuer.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { multilineRegex, regex } from "../support/catalog-patterns.ts";
import { authorityIn, controlPlane, linesOf } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { on } from "../support/operator.ts";
import {
  addSelfSignedKubelet,
  changesOf,
  clusterWith,
  expired,
  expiredClient,
  planBy,
  put,
  putPair,
  workerOf,
} from "../support/unlisted-leaves.ts";
import {
  kubeconfig,
  pair,
  manifests,
  nodeWithCredentials,
  putPod,
  putUnit,
} from "./named-credentials-support.ts";

describe("a credential outside the directories of Kubernetes", () => {
  it("is found if a kubeconfig refers to it by its path in the container", async () => {
    const root = await nodeWithCredentials();
    const text = readFileSync(join(root, kubeconfig), "utf8")
      .replace(/client-certificate-data: .*/, "client-certificate: /in/client.crt")
      .replace(/client-key-data: .*/, "client-key: /in/client.key");
    put(root, kubeconfig, text);
    putPod(root, "args: [--kubeconfig=/in/watch.conf]");
    expect(changesOf(await planBy("--root", root))).toEqual({ [`m1/${pair[0]}`]: "renew" });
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
