// Notifications with several replicas on real PostgreSQL, and with a real process that is killed.
import { afterAll, expect, it } from "vitest";
import type { Daemon } from "../../src/daemon/daemon.ts";
import { startDatabase } from "../support/databases.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { createReplicaSet, writeDueCluster } from "../support/replicas.ts";
import { closeServers } from "../support/tls-server.ts";
import { configure, listAlerts, type ReceiverEntry, startReceiver, writeConfig } from "./receivers.ts";
import { startSimulatedReplica } from "./simulated-replica.ts";

afterAll(closeServers);

async function startReplica(url: string, ...receivers: readonly ReceiverEntry[]): Promise<Daemon> {
  return startSimulatedReplica(url, await configure(...receivers));
}

it(
  "sends each message once, through a replica that has the receiver (fault 26)",
  needs("postgres"),
  async ({ onTestFinished }) => {
    const server = await startDatabase("postgresql");
    const replicas: Daemon[] = [];
    onTestFinished(async () => {
      await Promise.all(replicas.map(({ close }) => close()));
      await server.stop();
    });
    const url = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
    const [shared, own] = [await startReceiver(), await startReceiver()];
    // The first request fails, so that both replicas find the messages pending.
    shared.reply = () => (shared.requests.length === 0 ? { status: 503 } : null);
    const sharedEntry = [shared, { name: "shared", kind: "alertmanager" }] as const;
    replicas.push(
      ...(await Promise.all([
        startReplica(url, sharedEntry),
        startReplica(url, sharedEntry, [own, { name: "own", kind: "alertmanager" }]),
      ])),
    );
    const isDelivered = async (): Promise<boolean> =>
      Math.min(shared.accepted.length, own.accepted.length) >= 2 &&
      (await replicas[0]!.store.database.read((sql) => sql.all("SELECT id FROM outbox"))).length === 0;
    await expect.poll(isDelivered, { timeout: 90_000, interval: 200 }).toBe(true);
    const expected = ["pay-prod firing critical", "tos-sh firing critical"];
    expect([shared, own].map((receiver) => listAlerts(receiver).toSorted())).toEqual([expected, expected]);
  },
);

it("delivers a pending message after kill -9 (fault 15)", async ({ onTestFinished }) => {
  const { start, killAll } = createReplicaSet();
  onTestFinished(async () => {
    await killAll();
  });
  const [hook, directory] = [await startReceiver(), freshFolder()];
  hook.reply = () => ({ status: 503 });
  await writeDueCluster(directory, "lab");
  const first = await start({ directory, args: ["--notify", writeConfig([hook, { kind: "alertmanager" }])] });
  await expect.poll(first.log).toContain("not-notified");
  await first.stop("SIGKILL");
  hook.reply = () => null;
  await start(first.options);
  await expect.poll(() => listAlerts(hook)).toEqual([expect.stringMatching(/^lab firing/)]);
});
