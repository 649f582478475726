// Runs the advice for a wrongly selected cluster, mesh or node against a real API server.
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { localShell, type Shell, typeAdvice } from "../support/type-advice.ts";

describe("advice for a wrong target", needs("api-server", "kubectl"), () => {
  let api: RealApiServer;
  let root: string;
  const shell: Shell = (command) => localShell({ environment: { KUBECONFIG: api.kubeconfig } })(command);
  const mesh = ["check", "--profile", "hosted-mesh"];

  beforeAll(async () => {
    [api, root] = await Promise.all([startApiServer(), controlPlane()]);
  });
  afterAll(() => api.stop());

  it("lists the contexts if there is no mesh, and checks each mesh if there are two", async () => {
    const invoke = () => runCli([...mesh, "--kubeconfig", api.kubeconfig]);
    expect(await typeAdvice("error place-unknown: kubectl", invoke)).toContain("*");
    await shell("kubectl create namespace istio-system");
    for (const name of ["a", "b"])
      await shell(
        `kubectl -n istio-system create secret generic ${name}-kube-certs --from-file ${pki(root, "")}`,
      );
    expect(await typeAdvice("error place-unknown: perennial check", invoke)).toContain("apiserver");
  });

  it("uses the admin kubeconfig of a control-plane node", async () => {
    copyFileSync(api.kubeconfig, join(root, "etc/kubernetes/admin.conf"));
    const invoke = () => runCli(mesh, { environment: { HOME: freshFolder() } });
    const onControlPlane: Shell = (command) =>
      localShell()(`${command.replace("=/", `=${root}/`)} && kubectl get namespaces`);
    expect(await typeAdvice("error kubeconfig-missing: export", invoke, { shell: onControlPlane })).toContain(
      "kube-system",
    );
  });

  it("shows the names of the nodes", async () => {
    await shell(`echo '{"apiVersion":"v1","kind":"Node","metadata":{"name":"m1"}}' | kubectl create -f -`);
    const file = join(freshFolder(), "prod.yaml");
    writeFileSync(
      file,
      `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes: [{name: m2, root: ${root}}]\n`,
    );
    const invoke = () => runCli(["plan", "-f", file, "--state-dir", freshFolder()]);
    expect(await typeAdvice("error node-is-another: kubectl", invoke, { shell })).toMatch(/^m1 /m);
  });
});
