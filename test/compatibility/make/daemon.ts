// Writes daemon/, daemon-postgresql/ and http/ of the fixture: cluster files, their nodes, the daemon's state, and its HTTP surface.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { connectToDaemon, type DaemonClient, startNow } from "../../support/daemon-client.ts";
import { startDatabase } from "../../support/databases.ts";
import { type Listed, recordHttpSurface } from "../http-surface.ts";
import { databaseUrl, dumpPostgresql } from "../postgresql.ts";
import { copy, environment, type Release, write } from "./release.ts";

export async function makeDaemon(release: Release): Promise<void> {
  await makeState(release, "daemon");

  const server = await startDatabase("postgresql");
  try {
    write(release, "daemon-postgresql/database.url", databaseUrl(server));
    await makeState(release, "daemon-postgresql");
    write(release, "daemon-postgresql/database.sql", dumpPostgresql(server));
    rmSync(join(release.directory, "daemon-postgresql/database.url"));
  } finally {
    await server.stop();
  }

  addClusters(release, "http", { names: ["one", "two"], upkeep: "" });
  copy(release, "http", "scratch");
  await withDaemon(release, "scratch", async (api) =>
    write(release, "http/surface.json", await recordHttpSurface(api)),
  );
  rmSync(join(release.directory, "scratch"), { recursive: true });
}

async function makeState(release: Release, base: string): Promise<void> {
  const day = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"][(new Date().getUTCDay() + 3) % 7];
  const upkeep = `upkeep: {windows: [{days: [${day}], from: "02:00", to: "05:00", zone: UTC}]}\n`;
  addClusters(release, base, { names: ["waiting", "scheduled", "rejected", "renewed"], upkeep });
  await withDaemon(release, base, async (api) => {
    const planOf = async (cluster: string): Promise<string> =>
      (await api.waitForItem<Listed>("/api/plans", (plan) => plan.cluster === cluster)).id;
    const plans = {
      waiting: await planOf("waiting"),
      scheduled: await planOf("scheduled"),
      rejected: await planOf("rejected"),
      renewed: await planOf("renewed"),
    };
    const { starts } = await api.get<{ starts: readonly { id: string }[] }>(`/api/plans/${plans.scheduled}`);
    await api.post(`/api/plans/${plans.scheduled}/approve`, {
      ...startNow,
      start: starts[1]?.id,
      ticket: "CHG-2",
    });
    await api.post(`/api/plans/${plans.rejected}/reject`, { reason: "not this week" });
    await api.post(`/api/plans/${plans.renewed}/approve`, { ...startNow, ticket: "CHG-1" });
    const { id } = await api.waitForItem<Listed>("/api/runs", ({ state }) => state === "succeeded");
    await api.waitUntil<{ row: { standing: string } }>(
      "/api/clusters/renewed",
      ({ row }) => row.standing === "well",
    );
    const { entries } = await api.get<{ entries: readonly object[] }>("/api/history");
    write(release, `${base}/expected.json`, { now: Date.now(), plans, run: id, history: entries });
  });
}

/** Gives every cluster its own admin.conf: 4b34227 confuses clusters with equal files. */
function addClusters(
  release: Release,
  base: string,
  { names, upkeep }: { readonly names: readonly string[]; readonly upkeep: string },
): void {
  for (const name of names) {
    const cwd = `${base}/nodes/${name}`;
    copy(release, "one/before", cwd);
    appendFileSync(join(release.directory, cwd, "etc/kubernetes/admin.conf"), `# ${name}\n`);
    const nodes = `nodes: [{name: m1, root: ../nodes/${name}}]\n`;
    write(
      release,
      `${base}/clusters/${name}.yaml`,
      `apiVersion: perennial/v1\nkind: Cluster\nname: ${name}\n${nodes}${upkeep}`,
    );
  }
}

/** The runs of a daemon keep their journals below /var/lib/perennial. A mount namespace redirects that into the fixture. */
async function withDaemon(
  release: Release,
  base: string,
  action: (api: DaemonClient) => Promise<void>,
): Promise<void> {
  const cwd = join(release.directory, base);
  mkdirSync(join(cwd, "journals"));
  const script = `mount -t tmpfs tmpfs /var/lib && mkdir -p /var/lib/perennial/clusters &&
    mount --bind journals /var/lib/perennial/clusters && exec "$@"`;
  const serve = [
    release.executable,
    "serve",
    "/proc/self/cwd/clusters",
    "--state-dir",
    "state",
    "--listen",
    "127.0.0.1:0",
    ...(existsSync(join(cwd, "database.url")) ? ["--database", "database.url"] : []),
  ];
  const child = spawn("unshare", ["--mount", "sh", "-c", script, "sh", ...serve], {
    cwd,
    env: environment,
    stdio: ["ignore", "pipe", "ignore"],
  });
  const exited = once(child, "exit");
  try {
    const [line] = await Promise.race([once(child.stdout, "data"), exited]);
    await action(await connectToDaemon(/http:\/\/[\d.:]+/.exec(String(line))?.[0] ?? ""));
  } finally {
    child.kill();
    await exited;
  }
}
