// Probe timeouts on a running node: a hung process gets a shorter timeout if all its certificates have expired.
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { makeControlPlane } from "../../src/lab/control-plane.ts";
import { kubeadmDefaultPorts } from "../../src/lab/lab-node.ts";
import { runCli } from "../support/cli.ts";
import { neverMs, setDeadlines } from "../support/deadlines.ts";

const issuedAt = Date.UTC(2025, 0, 1);
const day = 86_400_000;

/** Runs a command on a node whose API server accepts connections but never responds. Returns how many it has accepted. */
async function countProbes(command: string, validitySeconds: number): Promise<number> {
  const directory = join(mkdtempSync(join(tmpdir(), "look-")), "m1");
  let connections = 0;
  const server = createServer((socket) => {
    connections++;
    socket.on("error", () => {}).resume();
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  // Nothing listens on this port.
  const ports = {
    ...kubeadmDefaultPorts,
    etcd: 9,
    etcdMetrics: 9,
    kubelet: 9,
    kubeletHealth: 9,
    scheduler: 9,
    controllerManager: 9,
  };
  const address = "127.0.0.1";
  await makeControlPlane({
    directory,
    issuedAt,
    validitySeconds,
    keySpec: "ECDSA-P256",
    address,
    endpoint: address,
    ports: { ...ports, apiServer: port },
  });
  await runCli([command, "--root", directory, "--probe"], { now: issuedAt + day });
  return connections;
}

function shortenOtherDeadlines(): void {
  setDeadlines({
    min: neverMs,
    localClock: 50,
    handshake: 50,
    apiOptional: 50,
    apiReady: 50,
    apiRequest: 50,
    apiWriteCheck: 50,
  });
}

it("gives a process with expired certificates the normal timeout in verify, which reports the result", async () => {
  shortenOtherDeadlines();
  setDeadlines({ probe: 200, expiredProbe: neverMs });
  expect(await countProbes("verify", 3600)).toBeGreaterThan(0);
});

it("uses a shorter timeout for a process whose certificates have all expired", async () => {
  shortenOtherDeadlines();
  setDeadlines({ probe: 200, expiredProbe: neverMs });
  expect(await countProbes("plan", 300 * 86_400)).toBeGreaterThan(0);
  setDeadlines({ probe: neverMs, expiredProbe: 200 });
  expect(await countProbes("plan", 3600)).toBeGreaterThan(0);
});
