// Two users operate a cluster with production workloads from the dashboard, in a real browser.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import { freePorts } from "../support/free-ports.ts";
import { needs } from "../support/prerequisites.ts";
import { button, confirmRollback, expectResult, openDashboard } from "../web/two-approvers.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { startCommand } from "./cluster/process.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { deployScenario } from "./cluster/webhooks.ts";

const rotation = ["front-proxy-ca", /--restart-workloads/];

function writeClusterFile({ directory }: Cluster): string {
  const clusters = freshFolder();
  const text = readFileSync(join(directory, "cluster.yaml"), "utf8");
  writeFileSync(join(clusters, "prod.yaml"), text.replace("ssh_config", join(directory, "ssh_config")));
  return clusters;
}

/** Writes a cluster file without nodes. Its kubeconfig reaches the API through a forwarded port. */
async function writeKubeconfigFile({ directory }: Cluster): Promise<string> {
  const [clusters, [port]] = [freshFolder(), await freePorts(1)];
  await new Promise<void>((onLine) => {
    const forward = ["-S", "none", "-L", `127.0.0.1:${port}:127.0.0.1:6443`];
    const tunnel = startCommand(
      ["ssh", "-F", join(directory, "ssh_config"), ...forward, "m1", "echo open; sleep 900"],
      { onLine: () => onLine() },
    );
    onTestFinished(async () => {
      await tunnel.stop();
    });
  });
  const kubeconfig = readFileSync(join(directory, "kubeconfig"), "utf8").replace(
    /( +)server: .*/,
    `$1server: https://127.0.0.1:${port}\n$1tls-server-name: kubernetes`,
  );
  writeFileSync(join(clusters, "admin.conf"), kubeconfig, { mode: 0o600 });
  writeFileSync(
    join(clusters, "prod.yaml"),
    "apiVersion: perennial/v1\nkind: Cluster\nname: prod\nkubeconfig: admin.conf\n",
  );
  return clusters;
}

async function plan(
  page: Page,
  operation: string,
  choices: readonly (string | RegExp)[] = [],
): Promise<void> {
  await page.goto("/clusters/prod");
  await page.getByRole("button", { name: operation }).click();
  for (const choice of choices) await page.getByLabel(choice, { exact: true }).check();
  const [response] = await Promise.all([
    page.waitForResponse("**/operations"),
    page.getByRole("button", { name: "Create plan" }).click(),
  ]);
  expect(response.status(), await response.text()).toBe(201);
  await page.getByText("Requested by planner").waitFor();
}

async function approve(page: Page, title: string, result = "completed and verified"): Promise<void> {
  await page.goto("/clusters/prod");
  await page.getByRole("link", { name: title }).click();
  await page.getByRole("button", { name: "Approve and start" }).click();
  await page.getByRole("link", { name: /View (?:progress|run)/ }).click();
  await expectResult(page, result);
}

describe("the dashboard on a production cluster", needs("cluster", "coredns", "chromium"), () => {
  const getCluster = useCluster(() => startCluster({ workers: 2, isProduction: true }));

  it("repairs a webhook and rotates front-proxy-ca without disturbing the workloads", async () => {
    const cluster = await getCluster();
    const webhook = await deployScenario(cluster, "expired");
    const { planner, approver } = await openDashboard(writeClusterFile(cluster));
    await cluster.mark();

    await planner.locator(".row.is-down").getByRole("button", { name: "Review and repair" }).click();
    await planner.getByText("Requested by planner").waitFor();
    await plan(planner, "Rotate keys", rotation);
    expect(await webhook.request()).toMatchObject({ failed: 1 });
    await approve(approver, `Repair ${webhook.target}`);
    expect(await webhook.request()).toMatchObject({ failed: 0 });
    await approve(approver, "Rotate front-proxy-ca", "has reached its pause");
    await approver.getByRole("heading", { name: "Dependants of the old keys" }).waitFor();
    await plan(planner, "Finish the rotation", [/--restart-workloads/]);
    await approve(approver, "Finish the key rotation");

    await cluster.prove({ rolled: ["front-proxy-ca"] });
  });

  it("rolls back a paused rotation", async () => {
    const cluster = await getCluster();
    const readCa = (): string =>
      readFileSync(cluster.path("m1", "/etc/kubernetes/pki/front-proxy-ca.crt"), "utf8");
    const before = readCa();
    const { planner, approver } = await openDashboard(writeClusterFile(cluster));
    await cluster.mark();

    await plan(planner, "Rotate keys", rotation);
    await approve(approver, "Rotate front-proxy-ca", "has reached its pause");
    expect(readCa()).not.toBe(before);
    await button(approver, "Roll back…").click();
    await confirmRollback(approver);

    expect(readCa()).toBe(before);
    await cluster.prove();
  });

  it("approves a CSR, and repairs and rolls back a webhook, with only a kubeconfig", async () => {
    const cluster = await getCluster();
    await cluster.exec("m3", "rm /var/lib/kubelet/pki/kubelet-server-*.pem && systemctl restart kubelet");
    const readLog = () => cluster.kubectl(["-n", "kube-system", "logs", "--tail=1", "etcd-m3"]);
    const webhook = await deployScenario(cluster, "expired");
    await expect.poll(() => cluster.kubectl(["get", "csr"]), { interval: 1000 }).toContain("Pending");
    await expect(readLog()).rejects.toThrow(/tls/);
    const { planner, approver } = await openDashboard(await writeKubeconfigFile(cluster));

    await plan(planner, "Approve kubelet CSRs");
    await approve(approver, "Approve the kubelets' CSRs");
    await expect.poll(readLog, { interval: 1000 }).toContain("level");
    await plan(planner, "Repair a webhook", [webhook.target]);
    await approve(approver, `Repair ${webhook.target}`);
    expect(await webhook.request()).toMatchObject({ failed: 0 });
    await button(approver, "Roll back…").click();
    await approver.getByLabel("I accept this risk").check();
    await confirmRollback(approver);
    expect(await webhook.request()).toMatchObject({ failed: 1 });
  });
});
