// A credential that a pod or unit names is renewed, and bin/perennial-collect finds it too.
import { spawnSync } from "node:child_process";
import { join, resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { listRestartSteps } from "../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { runCli } from "../support/cli.ts";
import { certificateIn } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { on } from "../support/operator.ts";
import { renewRequest } from "../support/renew-request.ts";
import { changesOf, planBy, put } from "../support/unlisted-leaves.ts";
import { kubeconfig, pair, nodeWithCredentials, putPod, putUnit } from "./named-credentials-support.ts";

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
});
