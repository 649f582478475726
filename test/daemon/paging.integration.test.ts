// Counts the pages for an expired cluster, with two real replicas, Prometheus and Alertmanager.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { runCli } from "../support/cli.ts";
import { type DatabaseServer, startDatabase } from "../support/databases.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { freePorts } from "../support/free-ports.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { createReplicaSet, createSharedDatabase, waitFor } from "../support/replicas.ts";
import { closeServers } from "../support/tls-server.ts";
import { startReceiver, type WebhookAlert } from "./receivers.ts";

/** Fires after all rules about clusters have had their time, and only if both replicas are scraped. */
const lastRule = `      - { alert: Last, expr: "count(perennial_build_info) == 2", for: 80m }\n`;

/** Shortens each minute of `for` to 100 ms, which keeps the order in which the alerts fire. */
function accelerate(rules: string): string {
  return rules.replace(
    /for: (\d+)([mh])/g,
    (_, count: string, unit: string) => `for: ${Number(count) * (unit === "h" ? 6_000 : 100)}ms`,
  );
}

async function startServer(
  name: "prometheus" | "prometheus-alertmanager",
  config: object,
  flags: readonly string[],
): Promise<string> {
  const cwd = freshFolder();
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  writeFileSync(join(cwd, "config.yaml"), JSON.stringify(config));
  const args = [
    "--config.file=config.yaml",
    `--web.listen-address=${address}`,
    "--log.level=error",
    ...flags,
  ];
  const child = spawn(programPath(name), args, { cwd, stdio: ["ignore", "ignore", "inherit"] });
  const exited = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  await expect.poll(async () => (await fetch(`http://${address}/-/ready`)).ok, { interval: 200 }).toBe(true);
  return address;
}

/** Returns the notifications about the cluster from an Alertmanager that neither groups nor inhibits. */
async function collectPages(form: string, targets: readonly string[]): Promise<readonly WebhookAlert[]> {
  const pager = await startReceiver();
  const routing = {
    route: { receiver: "pager", group_by: ["..."], group_wait: "0s" },
    receivers: [{ name: "pager", webhook_configs: [{ url: readFileSync(pager.urlFile, "utf8").trim() }] }],
  };
  const alertmanager = await startServer("prometheus-alertmanager", routing, [
    "--cluster.listen-address=",
    "--storage.path=data",
  ]);
  const rules = join(freshFolder(), "rules.yaml");
  writeFileSync(rules, accelerate((await runCli(["serve", "--print-rules", form])).out + lastRule));
  const config = {
    global: { scrape_interval: "2s", evaluation_interval: "500ms" },
    rule_files: [rules],
    alerting: { alertmanagers: [{ static_configs: [{ targets: [alertmanager] }] }] },
    scrape_configs: [{ job_name: "perennial", static_configs: [{ targets }] }],
  };
  await startServer("prometheus", config, ["--storage.tsdb.path=data"]);
  const listPages = () => pager.accepted.flatMap(({ alerts }) => alerts);
  await waitFor(() => listPages().some(({ labels }) => labels["alertname"] === "Last"));
  return listPages().filter(({ labels }) => labels["cluster"] === "prod");
}

describe(
  "an expired cluster on two replicas",
  needs("postgres", "prometheus", "prometheus-alertmanager"),
  () => {
    const { start, killAll } = createReplicaSet();
    let database: DatabaseServer;
    let targets: readonly string[];
    let file: string;

    beforeAll(async () => {
      const directory = freshFolder();
      const nodes = ["m1", "m2", "m3"].map((name) => ({ name, root: fixture(`kubeadm-ha-expired/${name}`) }));
      file = join(directory, "prod.yaml");
      writeFileSync(
        file,
        JSON.stringify({ apiVersion: "perennial/v1", kind: "Cluster", name: "prod", nodes }),
      );
      database = await startDatabase("postgresql", { hasTls: false });
      const args = await createSharedDatabase(database, "paging");
      targets = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
      for (const target of targets) {
        await start({ directory, args: [...args, "--listen", target] });
        await waitFor(async () =>
          (await (await fetch(`http://${target}/metrics`)).text()).includes(
            "perennial_plan_latest_start_timestamp_seconds{",
          ),
        );
      }
    });
    afterAll(async () => {
      await Promise.all([killAll(), closeServers()]);
      await database.stop();
    });

    it("pages once with the per-cluster rules", async () => {
      expect(await collectPages("per-cluster", targets)).toMatchObject([
        {
          labels: { alertname: "PerennialClusterDown", severity: "critical" },
          annotations: { description: `To see the cause, run:\nperennial verify -f ${file}` },
        },
      ]);
    });

    it("pages for each certificate and replica with the released rules", async () => {
      const pages = await collectPages("prometheus", targets);
      const expired = pages.filter(({ labels }) => labels["alertname"] === "CertificateExpiration");
      expect(new Set(expired.map(({ labels }) => labels["instance"]))).toEqual(new Set(targets));
      expect(expired.length).toBeGreaterThanOrEqual(60);
    });
  },
);
