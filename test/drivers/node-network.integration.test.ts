// The probe of an old address tells a closed port from one that could not be examined.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { openNodeNetwork } from "../../src/drivers/network/node-network.ts";
import { openLocalHost } from "../../src/drivers/ssh/local-host.ts";

it("reports a listener without a certificate as unknown, and a closed port as absent", async () => {
  const host = openLocalHost({ name: "m1" });
  onTestFinished(() => host.close());
  // The firewall of this machine is not read.
  const network = openNodeNetwork({ ...host, sh: () => host.sh("true") });
  const server = createServer((socket) => socket.once("data", () => socket.destroy())).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const endpoint = { scheme: "https", host: "127.0.0.1", port, serverName: null } as const;

  expect(await network.probe(endpoint)).toMatchObject({ state: "unknown" });
  await once(server.close(), "close");
  expect(await network.probe(endpoint)).toEqual({ state: "absent" });
});
