// Runs the advice for findings about webhooks, aggregated APIs and CSRs against a real API server without kubelets.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { suspensionAnnotation } from "../../src/core/model/plan/repair.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { type CliResult, runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { makeCsr } from "../support/kubelet-csrs.ts";
import { day, now, valid } from "../support/machine-time.ts";
import { needs } from "../support/prerequisites.ts";
import {
  base64,
  createKubeletCsr,
  createNode,
  createWebhook,
  podSpec,
  signingRequests,
  webhookConfigurations,
} from "../support/repair-objects.ts";
import { localShell, type Shell, typeAdvice } from "../support/type-advice.ts";

const made = {} as {
  server: RealApiServer;
  kube: KubeClient;
  shell: Shell;
  environment: Record<string, string>;
};

function report(...args: readonly string[]): Promise<CliResult> {
  return runCli([...args, "--kubeconfig", made.server.kubeconfig, "-o", "json"], made);
}

function findingsOf({ out }: CliResult) {
  return (
    JSON.parse(out) as { findings: readonly { code: string; actions: readonly { command?: string }[] }[] }
  ).findings;
}

describe("the advice about the inside of a cluster", needs("api-server", "kubectl"), () => {
  beforeAll(async () => {
    made.server = await startApiServer();
    made.kube = await openKubeClient({ environment: {}, context: null, kubeconfig: made.server.kubeconfig });
    made.environment = { XDG_STATE_HOME: freshFolder(), KUBECONFIG: made.server.kubeconfig };
    made.shell = localShell({ environment: made.environment });
  });
  afterAll(async () => {
    made.kube.close();
    await made.server.stop();
  });

  it("names a repair that renew accepts, with --suspend-webhooks where it is needed", async () => {
    await createWebhook(made.kube, "policy");
    await createWebhook(made.kube, "guard", { resource: "secrets" });
    const commands = findingsOf(await report("check", "-n", "policy", "-n", "guard"))
      .filter(({ code }) => code === "backend-certificate-expired")
      .map(({ actions }) => actions.at(-1)?.command ?? "");
    const options = `--kubeconfig ${made.server.kubeconfig}`;
    expect(commands).toEqual([
      `perennial repair webhook/guard ${options} --suspend-webhooks`,
      `perennial repair webhook/policy ${options}`,
    ]);
    for (const command of commands)
      expect(await made.shell(`${command} --dry-run`)).toMatchObject({ code: 0, err: "" });
  });

  it("leads from a webhook's error in a log to its repair", async () => {
    await createWebhook(made.kube, "logged");
    const input = Buffer.from(
      'failed calling webhook "logged.example.com": Post "https://logged.logged.svc:443/": x509: certificate signed by unknown authority',
    );
    const answer = await runCli(["diagnose", "-", "--root", freshFolder(), "-o", "json"], { input });
    const shell: Shell = (command) =>
      made.shell(`${command.replace("~/.kube/config", made.server.kubeconfig)} -n logged`);
    expect(await typeAdvice("step check-backends: perennial check", answer, { shell })).toContain(
      "perennial repair webhook/logged",
    );
    const ofApi = await runCli(["diagnose", "-", "--root", freshFolder(), "-o", "json"], {
      input: Buffer.from(
        "v1beta1.metrics.k8s.io failed with: failing or missing response from https://10.0.1.7:8443/apis: x509: certificate signed by unknown authority",
      ),
    });
    expect(await typeAdvice("step api-services: perennial check", ofApi, { shell })).toContain(
      "perennial repair",
    );
  });

  it("shows the workload without Ready pods, the configuration without a Service, and the clock", async () => {
    await createWebhook(made.kube, "early", { validity: { notBefore: now + day, notAfter: now + 99 * day } });
    await createWebhook(made.kube, "gone", { validity: valid, without: ["service"] });
    const result = await report("check", "-n", "early", "-n", "gone");
    const shown = await typeAdvice("finding backend-unavailable: kubectl", result, made);
    expect(shown).toMatch(/^Name: +early$/m);
    expect(shown).toContain("name: gone.example.com");
    expect(await typeAdvice("finding backend-certificate-not-yet-valid: kubectl", result, made)).toMatch(
      /^NODE +CLOCK$/m,
    );
  });

  it("reports a required Secret that does not exist, but not an optional one or one without PEM", async () => {
    await createWebhook(made.kube, "lost", { without: ["secret"] });
    await made.kube.create("/api/v1/namespaces/lost/secrets", { metadata: { name: "token" } });
    const volumes = [
      { name: "tls", secret: { secretName: "lost" } },
      { name: "token", secret: { secretName: "token" } },
      { name: "extra", secret: { secretName: "extra", optional: true } },
    ];
    await made.kube.patch("/apis/apps/v1/namespaces/lost/deployments/lost", {
      spec: { template: { spec: { volumes } } },
    });
    const result = await report("check", "-n", "lost");
    expect(result.out).toContain("because the Secret lost does not exist");
    const refused = await runCli(["renew", "webhook/lost", "--kubeconfig", made.server.kubeconfig], made);
    expect(refused.err).toContain("the Secret lost does not exist");
    expect(refused.err).not.toContain("rollout restart");

    await made.kube.create("/api/v1/namespaces/lost/secrets", { metadata: { name: "lost" } });
    const shown = await typeAdvice("finding backend-secret-missing: perennial verify", result, made);
    expect(shown).not.toContain("the Secret lost");
  });

  it("suspends and restores both configurations of a deadlock that renew refuses", async () => {
    await createWebhook(made.kube, "stuck", { resource: "pods", without: ["secret"] });
    const paths = [webhookConfigurations, webhookConfigurations.replace("validating", "mutating")] as const;
    const read = (path: string) =>
      made.kube.get(`${path}/stuck`) as Promise<{ webhooks: readonly { failurePolicy: string }[] }>;
    await made.kube.create(paths[1], {
      metadata: { name: "stuck" },
      webhooks: (await read(paths[0])).webhooks,
    });
    const policies = () =>
      Promise.all(paths.map(async (path) => (await read(path)).webhooks[0]?.failurePolicy));
    const result = await report("check", "-n", "stuck");
    const refused = await runCli(["renew", "webhook/stuck", "--kubeconfig", made.server.kubeconfig], made);
    const commands = findingsOf(result)
      .find(({ code }) => code === "backend-deadlocked")!
      .actions.flatMap(({ command = "" }) => (command.startsWith("kubectl") ? command : []));
    for (const command of commands) expect(refused.err).toContain(command);

    const type = async (pattern: RegExp) => {
      for (const command of commands.filter((one) => pattern.test(one)))
        expect(await made.shell(command)).toMatchObject({ code: 0, err: "" });
    };
    await type(/"Ignore"|rollout restart/);
    expect(await policies()).toEqual(["Ignore", "Ignore"]);
    await type(/"Fail"/);
    expect(await policies()).toEqual(["Fail", "Fail"]);
  });

  it("restores the failure policy of a suspended webhook", async () => {
    await createWebhook(made.kube, "open", { validity: valid });
    const path = `${webhookConfigurations}/open`;
    const { webhooks } = (await made.kube.get(path)) as { webhooks: readonly object[] };
    // The mark of a configuration with many entries is longer than the other annotations that are read.
    const mark = JSON.stringify({ run: "r1", webhooks: ["open.example.com", "x".repeat(400)] });
    await made.kube.patch(path, {
      metadata: { annotations: { [suspensionAnnotation]: mark } },
      webhooks: [{ ...webhooks[0], failurePolicy: "Ignore" }],
    });
    await typeAdvice("finding webhook-suspended: kubectl", await report("check", "-n", "open"), made);
    const restored = await made.kube.get(path);
    expect(restored).toMatchObject({ webhooks: [{ failurePolicy: "Fail" }] });
    expect(restored).not.toHaveProperty(["metadata", "annotations", suspensionAnnotation]);
  });

  it("denies an impersonating CSR, and shows a stuck client CSR", async () => {
    await made.shell(
      "kubectl create clusterrolebinding csrs --clusterrole system:node-bootstrapper --group system:nodes",
    );
    await createNode(made.kube, "n1");
    await createKubeletCsr(made.shell, "evil", { node: "n1", names: ["n1", "kubernetes.default.svc"] });
    await made.kube.create(signingRequests, {
      metadata: { name: "client" },
      spec: {
        request: base64(makeCsr("n1", []).request),
        signerName: "kubernetes.io/kube-apiserver-client-kubelet",
        usages: ["digital signature", "client auth"],
      },
    });
    expect(findingsOf(await report("check")).filter(({ code }) => code.startsWith("kubelet-"))).toEqual([]);

    const later = await report("check", "--at", new Date(Date.now() + 3_600_000).toISOString());
    await typeAdvice("finding kubelet-csr-rejected: kubectl", later, made);
    expect(await made.kube.get(`${signingRequests}/evil`)).toMatchObject({
      status: { conditions: [{ type: "Denied" }] },
    });
    expect(await typeAdvice("finding kubelet-client-csr-pending: kubectl", later, made)).toContain("Pending");
  });

  // An unavailable APIService breaks kubectl's discovery, so this test comes last.
  it("reads the log of an aggregated API whose requests fail", async () => {
    await createWebhook(made.kube, "api", { validity: valid });
    const pods = "/api/v1/namespaces/api/pods";
    await made.kube.create(pods, { metadata: { name: "api", labels: { app: "api" } }, spec: podSpec("api") });
    await made.kube.patch(`${pods}/api/status`, {
      status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
    });
    const services = "/apis/apiregistration.k8s.io/v1/apiservices";
    await made.kube.create(services, {
      metadata: { name: "v1.example.com" },
      spec: {
        group: "example.com",
        version: "v1",
        groupPriorityMinimum: 1,
        versionPriority: 1,
        insecureSkipTLSVerify: true,
        service: { namespace: "api", name: "api" },
      },
    });
    await expect
      .poll(async () => JSON.stringify(await made.kube.get(`${services}/v1.example.com`)))
      .toContain('"Available"');
    await typeAdvice("finding backend-call-failed: kubectl", await report("verify", "-n", "api"), made);
  });
});
