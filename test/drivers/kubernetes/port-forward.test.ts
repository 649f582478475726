// Port forwarding against a fake kubelet. real-api-server.test.ts adds a real API server in between.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { Duplex } from "node:stream";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { attachWebSocket } from "../../../src/drivers/kubernetes/client/websocket.ts";
import { makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { errorOf } from "../../support/errors.ts";
import { forwardPort } from "../../support/fake-kubelet.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { freePorts } from "../../support/free-ports.ts";
import { kubeconfigText } from "../../support/kubeconfig-text.ts";
import { valid, years } from "../../support/machine-time.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";

const made = {} as { kube: KubeClient; port: number; inner: ReturnType<typeof createServer> };
const sockets: Socket[] = [];

/** Uses a server that responds with `status` to requests that it does not forward. */
async function clientOf(status: number, onUpgrade?: typeof forwardPort): Promise<KubeClient> {
  const authority = await makeAuthority("kubernetes", "ECDSA-P256", years);
  const answer = { kind: "Status", reason: "NotFound", message: 'pods "web" not found' };
  const { port } = await https(
    await servingPair(authority, valid),
    (_, response) => void response.writeHead(status).end(JSON.stringify(answer)),
    onUpgrade ? { onUpgrade } : {},
  );
  const kubeconfig = join(freshFolder(), "config");
  writeFileSync(kubeconfig, kubeconfigText({ authority, port }));
  return openKubeClient({ environment: {}, kubeconfig, context: null });
}

beforeAll(async () => {
  made.kube = await clientOf(500, forwardPort);
  made.inner = createServer((socket) => {
    sockets.push(socket);
    socket.on("error", () => {});
    socket.pipe(socket);
  });
  [made.port] = (await freePorts(1)) as readonly [number];
  made.inner.listen(made.port, "127.0.0.1");
  await once(made.inner, "listening");
});

afterAll(async () => {
  made.kube.close();
  for (const socket of sockets) socket.destroy();
  made.inner.close();
  await closeServers();
});

const connect = (port: number, signal = AbortSignal.timeout(60_000)): Promise<Duplex> =>
  made.kube.connect({ namespace: "shop", name: "web", port }, signal);

describe("a port inside a pod", () => {
  it("transfers data of any size in both directions", async () => {
    const stream = await connect(made.port);
    const sent = Buffer.alloc(300_000, "0123456789abcdef-");
    stream.write(sent.subarray(0, 1));
    stream.write(sent.subarray(1));
    const chunks: Buffer[] = [];
    let size = 0;
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      size += chunk.length;
      if (size >= sent.length) break;
    }
    expect(Buffer.concat(chunks).equals(sent)).toBe(true);
  });

  it("closes when the process in the pod closes the connection", async () => {
    const stream = await connect(made.port);
    stream.write("x");
    await once(stream, "data");
    sockets.at(-1)?.end();
    stream.resume();
    await once(stream, "end");
  });

  it("fails if the connection is interrupted", async () => {
    const connections: Duplex[] = [];
    const kube = await clientOf(500, (request, socket) => {
      connections.push(socket);
      forwardPort(request, socket);
    });
    const pod = { namespace: "shop", name: "web", port: made.port };
    const stream = await kube.connect(pod, AbortSignal.timeout(60_000));
    stream.write("x");
    await once(stream, "data");
    connections[0]?.destroy();
    expect(await errorOf(once(stream, "end"))).toMatchObject({
      code: "endpoint-unreachable",
      params: { reason: "closed" },
    });
    kube.close();
  });

  it("fails the stream if nothing is listening", async () => {
    const [port = 0] = await freePorts(1);
    const stream = await connect(port);
    stream.resume();
    expect(await errorOf(once(stream, "data"))).toMatchObject({
      code: "endpoint-unreachable",
      params: { endpoint: `pod shop/web:${port}`, reason: "refused" },
    });
  });

  it("is refused if the pod does not exist", async () => {
    const kube = await clientOf(404);
    const pod = { namespace: "shop", name: "web", port: 1 };
    expect(await errorOf(kube.connect(pod, AbortSignal.timeout(60_000)))).toMatchObject({
      code: "api-refused",
      params: { verb: "get", path: "/api/v1/namespaces/shop/pods/web/portforward", status: 404 },
    });
    kube.close();
  });

  it("is closed by the caller's signal", async () => {
    const end = new AbortController();
    const stream = await connect(made.port, end.signal);
    const closed = once(stream, "close");
    end.abort(new Error("enough"));
    await expect(closed).rejects.toThrow("enough");
  });
});

describe("WebSocket messages", () => {
  /** Builds an unmasked frame. Data frames use the longest length encoding, which control frames may not use. */
  const frame = (opcode: number, isLast: boolean, payload: Uint8Array): Buffer => {
    const long = Buffer.alloc(9, 127);
    long.writeBigUInt64BE(BigInt(payload.length), 1);
    const length = opcode < 8 ? long : Buffer.of(payload.length);
    return Buffer.concat([Buffer.of((isLast ? 0x80 : 0) | opcode), length, payload]);
  };

  /** Attaches a client to a socket on which the test emits the server's bytes. */
  function attach() {
    const [found, written]: [string[], Buffer[]] = [[], []];
    const socket = new Duplex({
      read() {},
      write(chunk: Buffer, _, done) {
        written.push(chunk);
        done();
      },
    });
    const ended = new Promise<Error | undefined>((onEnd) => {
      attachWebSocket(socket, { onMessage: (payload) => void found.push(payload.toString("hex")), onEnd });
    });
    return { socket, found, written, ended };
  }

  it("include pings, which are answered with a masked pong", () => {
    const { socket, written } = attach();
    socket.emit("data", frame(9, true, Buffer.of(7)));
    const pong = Buffer.concat(written);
    expect([pong[0], pong[1], pong[2]! ^ pong[6]!]).toEqual([0x8a, 0x81, 7]);
  });

  it("are reassembled regardless of frame and chunk boundaries", async () => {
    const parts = fc.array(fc.uint8Array({ maxLength: 40 }), { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.property(fc.array(parts, { maxLength: 5 }), fc.integer({ min: 1, max: 30 }), (messages, step) => {
        const bytes = Buffer.concat(
          messages.flatMap((each) =>
            each.flatMap((part, index) => [
              frame(index === 0 ? 2 : 0, index === each.length - 1, part),
              frame(9, true, Buffer.of(index)),
            ]),
          ),
        );
        const { socket, found } = attach();
        for (let at = 0; at < bytes.length; at += step) socket.emit("data", bytes.subarray(at, at + step));
        expect(found).toEqual(messages.map((each) => Buffer.concat(each).toString("hex")));
      }),
    );
  });

  it.each([
    ["a masked frame", [0x82, 0x80]],
    ["a continuation of nothing", [0x80, 0]],
  ])("are rejected for %s", async (_, bytes) => {
    const { socket, ended } = attach();
    socket.emit("data", Buffer.from(bytes));
    expect((await ended)?.message).toMatch(/WebSocket/);
  });
});
