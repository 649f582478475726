// The gRPC client against conforming and misbehaving servers.
import { once } from "node:events";
import { constants, type ServerHttp2Stream } from "node:http2";
import { createServer as createTcp, type AddressInfo } from "node:net";
import { join } from "node:path";
import { createServer as createTls, type TLSSocket } from "node:tls";
import { afterEach, describe, expect, it } from "vitest";
import {
  openGrpc,
  type GrpcConnection,
  type GrpcOptions,
  type GrpcTarget,
} from "../../../src/drivers/network/grpc.ts";
import { certificatePem, makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { faultOf } from "../../support/errors.ts";
import { pairOf, serverPair } from "../../support/etcd-server.ts";
import { freshFolder } from "../../support/fixtures.ts";
import {
  type FakeCall,
  type FakeServer,
  framed,
  reply,
  replyHeadersOnly,
  startFakeServer,
} from "../../support/h2-server.ts";
import { valid } from "../../support/machine-time.ts";

const method = "/test.Service/Call";
const nothing = new Uint8Array();
const cleanUp: (() => unknown)[] = [];

afterEach(async () => {
  for (const action of cleanUp.splice(0).reverse()) await action();
});

async function serve(
  answer: (call: FakeCall) => void,
  options: Partial<GrpcOptions> = {},
): Promise<{ readonly server: FakeServer; readonly grpc: GrpcConnection }> {
  const server = await startFakeServer(answer);
  const target = { kind: "plain", host: "127.0.0.1", port: server.port } as const;
  const grpc = openGrpc(target, { deadlineMs: 60_000, ...options });
  cleanUp.push(
    () => server.close(),
    () => grpc.close(),
  );
  return { server, grpc };
}

function deferred<T>(): { readonly promise: Promise<T>; readonly resolve: (value: T) => void } {
  const kept: { resolve?: (value: T) => void } = {};
  const promise = new Promise<T>((resolve) => {
    kept.resolve = resolve;
  });
  return { promise, resolve: (value) => kept.resolve?.(value) };
}

async function collect(messages: AsyncIterable<Uint8Array>): Promise<readonly string[]> {
  const texts: string[] = [];
  for await (const message of messages) texts.push(Buffer.from(message).toString());
  return texts;
}

describe("a call", () => {
  it("sends a gRPC request and returns the message", async () => {
    const { server, grpc } = await serve(({ stream }) => reply(stream, [framed("pong")]));
    expect(Buffer.from(await grpc.unary(method, Buffer.from("ping"))).toString()).toBe("pong");
    const { headers, request } = server.calls[0]!;
    expect(Buffer.from(request).toString()).toBe("ping");
    expect(headers).toMatchObject({
      ":method": "POST",
      ":path": method,
      ":scheme": "http",
      ":authority": `127.0.0.1:${server.port}`,
      "content-type": "application/grpc",
      te: "trailers",
      "grpc-timeout": "60000m",
    });
  });

  it("accepts an empty message", async () => {
    const { grpc } = await serve(({ stream }) => reply(stream, [framed("")]));
    expect(await grpc.unary(method, nothing)).toHaveLength(0);
  });

  it("uses one connection for many parallel calls", async () => {
    const { server, grpc } = await serve(({ stream, request }) => reply(stream, [framed(request)]));
    const words = ["a", "b", "c", "d"];
    const answers = await Promise.all(words.map((word) => grpc.unary(method, Buffer.from(word))));
    expect(answers.map((answer) => Buffer.from(answer).toString())).toEqual(words);
    expect(server.sessions).toHaveLength(1);
  });

  it("works over a Unix socket, with an :authority that grpc-go accepts", async () => {
    const path = join(freshFolder(), "s");
    const server = await startFakeServer(({ stream }) => reply(stream, [framed("pong")]), path);
    const grpc = openGrpc({ kind: "unix", path }, { deadlineMs: 60_000 });
    cleanUp.push(
      () => server.close(),
      () => grpc.close(),
    );
    await grpc.unary(method, nothing);
    expect(server.calls[0]!.headers[":authority"]).toBe("localhost");
    expect(grpc.endpoint).toBe(`unix://${path}`);
  });

  it("reads messages that are split across frames or share a frame", async () => {
    const all = Buffer.concat(["one", "", "three"].map((text) => framed(text)));
    const { grpc } = await serve(({ stream, request }) => {
      const at = request[0]!;
      reply(stream, [all.subarray(0, at), all.subarray(at)]);
    });
    for (let at = 0; at <= all.length; at += 1) {
      expect(await collect(grpc.serverStream(method, Uint8Array.of(at)))).toEqual(["one", "", "three"]);
    }
    const { grpc: slow } = await serve(({ stream }) =>
      reply(
        stream,
        [...all].map((byte) => Uint8Array.of(byte)),
      ),
    );
    expect(await collect(slow.serverStream(method, nothing))).toEqual(["one", "", "three"]);
  });

  it("sends no timeout header for a stream without a deadline", async () => {
    const { server, grpc } = await serve(({ stream }) => reply(stream, []));
    await collect(grpc.serverStream(method, nothing));
    await collect(grpc.serverStream(method, nothing, { deadlineMs: 1e9 }));
    expect(server.calls.map(({ headers }) => headers["grpc-timeout"])).toEqual([undefined, "1000000S"]);
  });
});

describe("an error status", () => {
  it("is read from a headers-only response, with its message percent-decoded", async () => {
    const { grpc } = await serve(({ stream }) =>
      replyHeadersOnly(stream, { "grpc-status": "5", "grpc-message": "no %E5%AE%B9%E5%99%A8 100%" }),
    );
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["rpc-failed", 5, "no 容器 100%"]);
  });

  it("is read from trailers after the stream has delivered its messages", async () => {
    const { grpc } = await serve(({ stream }) =>
      reply(stream, [framed("half")], { "grpc-status": "14", "grpc-message": "etcdserver: no leader" }),
    );
    const seen: string[] = [];
    const reading = (async () => {
      for await (const message of grpc.serverStream(method, nothing))
        seen.push(Buffer.from(message).toString());
    })();
    expect(await faultOf(reading)).toEqual(["rpc-failed", 14, "etcdserver: no leader"]);
    expect(seen).toEqual(["half"]);
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["rpc-failed", 14, "etcdserver: no leader"]);
  });

  it("is UNKNOWN if the status is not a number", async () => {
    const { grpc } = await serve(({ stream }) => replyHeadersOnly(stream, { "grpc-status": "so-so" }));
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["rpc-failed", 2, ""]);
  });

  it.each([
    ["REFUSED_STREAM", constants.NGHTTP2_REFUSED_STREAM, 14],
    ["CANCEL", constants.NGHTTP2_CANCEL, 1],
    ["ENHANCE_YOUR_CALM", constants.NGHTTP2_ENHANCE_YOUR_CALM, 8],
    ["INADEQUATE_SECURITY", constants.NGHTTP2_INADEQUATE_SECURITY, 7],
    ["INTERNAL_ERROR", constants.NGHTTP2_INTERNAL_ERROR, 13],
  ])("is derived from a stream reset with %s", async (_, code, status) => {
    const { grpc } = await serve(({ stream }) => stream.close(code));
    const message = `the server reset the stream with HTTP/2 code ${code}`;
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["rpc-failed", status, message]);
  });
});

describe("a malformed response", () => {
  const broken: readonly (readonly [string, (call: FakeCall) => void, readonly [number, string]])[] = [
    [
      "a compressed message",
      ({ stream }) => reply(stream, [framed("x", 1)]),
      [13, "a compressed message was not asked for"],
    ],
    [
      "a truncated message",
      ({ stream }) => reply(stream, [framed("xyz").subarray(0, 6)]),
      [13, "the answer ends inside a message"],
    ],
    ["no message", ({ stream }) => reply(stream, []), [13, "no message"]],
    [
      "two messages",
      ({ stream }) => reply(stream, [framed("a"), framed("b")]),
      [13, "more than one message"],
    ],
    ["no status", ({ stream }) => reply(stream, [framed("a")], {}), [2, "the answer ended without a status"]],
    [
      "a message beyond the limit",
      ({ stream }) => reply(stream, [framed(Buffer.alloc(101))]),
      [8, "a message of 101 bytes, more than 100"],
    ],
  ];

  it.each(broken)("with %s fails with rpc-failed", async (_, answer, [status, message]) => {
    const { grpc } = await serve(answer, { maxMessageBytes: 100 });
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["rpc-failed", status, message]);
  });

  it("is rejected by its declared size before the body arrives", async () => {
    const { grpc } = await serve(
      ({ stream }) => {
        stream.respond({ ":status": 200, "content-type": "application/grpc" });
        stream.write(Buffer.from("00ffffffff", "hex"));
      },
      { maxMessageBytes: 100 },
    );
    expect(await faultOf(grpc.unary(method, nothing))).toEqual([
      "rpc-failed",
      8,
      "a message of 4294967295 bytes, more than 100",
    ]);
  });

  it("from a web server is rejected as not gRPC", async () => {
    const page = await serve(({ stream }) => {
      stream.respond({ ":status": 404, "content-type": "text/html" });
      stream.end("<html>not here</html>");
    });
    expect(await faultOf(page.grpc.unary(method, nothing))).toEqual(["endpoint-unreachable", "not-grpc"]);
    const json = await serve(({ stream }) => {
      stream.respond({ ":status": 200, "content-type": "application/json" });
      stream.end("{}");
    });
    expect(await faultOf(json.grpc.unary(method, nothing))).toEqual(["endpoint-unreachable", "not-grpc"]);
  });
});

describe("a timeout or abort", () => {
  it("ends a call that gets no response, and notifies the server", async () => {
    const reset = deferred<number>();
    const { grpc } = await serve(({ stream }) => {
      stream.once("close", () => reset.resolve(stream.rstCode ?? -1));
    });
    expect(await faultOf(grpc.unary(method, nothing, { deadlineMs: 100 }))).toEqual([
      "rpc-failed",
      4,
      "no answer in time",
    ]);
    expect(await reset.promise).toBe(constants.NGHTTP2_CANCEL);
  });

  it("ends a stalled stream, but not one with a slow reader", async () => {
    const { grpc } = await serve(
      ({ stream, request }) => {
        if (request.length === 0) {
          reply(stream, [framed("a"), framed("b")]);
          return;
        }
        stream.respond({ ":status": 200, "content-type": "application/grpc" });
        stream.write(framed("a"));
      },
      { deadlineMs: 1000 },
    );
    const seen: string[] = [];
    for await (const message of grpc.serverStream(method, nothing)) {
      seen.push(Buffer.from(message).toString());
      await new Promise((resolve) => {
        setTimeout(resolve, 1200);
      });
    }
    expect(seen).toEqual(["a", "b"]);
    expect(await faultOf(collect(grpc.serverStream(method, Buffer.from("pause"))))).toEqual([
      "rpc-failed",
      4,
      "no answer in time",
    ]);
  });

  it("ends a connection attempt to a server that accepts but never responds", async () => {
    const server = createTcp((socket) => socket.on("error", () => undefined)).listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const grpc = openGrpc({ kind: "tls", host: "127.0.0.1", port }, { deadlineMs: 100 });
    cleanUp.push(
      () => server.close(),
      () => grpc.close(),
    );
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["endpoint-unreachable", "timeout"]);
  });

  it("takes effect before connecting, while connecting and while waiting", async () => {
    const { grpc } = await serve(() => undefined);
    const reason = new Error("changed my mind");
    expect(await faultOf(grpc.unary(method, nothing, { signal: AbortSignal.abort(reason) }))).toBe(reason);
    const connecting = new AbortController();
    const first = faultOf(grpc.unary(method, nothing, { signal: connecting.signal }));
    connecting.abort(reason);
    expect(await first).toBe(reason);
    const waiting = new AbortController();
    const { server, grpc: other } = await serve(() => waiting.abort(reason));
    expect(await faultOf(other.unary(method, nothing, { signal: waiting.signal }))).toBe(reason);
    expect(server.calls).toHaveLength(1);
  });

  it("of one caller does not affect a connection attempt shared with another", async () => {
    const { grpc } = await serve(({ stream }) => reply(stream, [framed("x")]));
    const impatient = new AbortController();
    const both = [grpc.unary(method, nothing, { signal: impatient.signal }), grpc.unary(method, nothing)];
    impatient.abort(new Error("gone"));
    const [first, second] = await Promise.allSettled(both);
    expect([first!.status, second!.status]).toEqual(["rejected", "fulfilled"]);
  });
});

describe("the connection", () => {
  it("is refused if nothing listens on the port or socket path", async () => {
    const { server, grpc } = await serve(() => undefined);
    await server.close();
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["endpoint-unreachable", "refused"]);
    const nowhere = openGrpc({ kind: "unix", path: join(freshFolder(), "none") }, { deadlineMs: 60_000 });
    expect(await faultOf(nowhere.unary(method, nothing))).toEqual(["endpoint-unreachable", "no-socket"]);
  });

  it("is reopened after it is lost during a call", async () => {
    const state = { lose: true };
    const { server, grpc } = await serve(({ stream }) => {
      if (state.lose) stream.session?.destroy();
      else reply(stream, [framed("x")]);
    });
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["endpoint-unreachable", "closed"]);
    state.lose = false;
    expect(await faultOf(grpc.unary(method, nothing))).toEqual({ resolved: Buffer.from("x") });
    expect(server.sessions).toHaveLength(2);
  });

  it("is reopened after GOAWAY, which lets the running call finish", async () => {
    const held: ServerHttp2Stream[] = [];
    const arrived = deferred<void>();
    const { server, grpc } = await serve(({ stream, request }) => {
      if (request.length === 0) {
        reply(stream, [framed("x")]);
        return;
      }
      held.push(stream);
      stream.session?.goaway(constants.NGHTTP2_NO_ERROR);
      arrived.resolve();
    });
    const running = grpc.unary(method, Buffer.from("hold me"));
    await arrived.promise;
    const usesAnother = async () => {
      await grpc.unary(method, nothing);
      return server.sessions.length;
    };
    await expect.poll(usesAnother).toBe(2);
    // The first connection closes while the second is in use, without affecting it.
    const ended = once(server.sessions[0]!, "close");
    reply(held[0]!, [framed("late")]);
    expect(Buffer.from(await running).toString()).toBe("late");
    await ended;
    for (let count = 0; count < 3; count += 1) expect(await usesAnother()).toBe(2);
  });

  it("is reported as closed after GOAWAY with an error", async () => {
    const { grpc } = await serve(({ stream }) => {
      stream.session?.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM, 0);
      stream.session?.destroy();
    });
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["endpoint-unreachable", "closed"]);
  });

  it("reports a server that uses another protocol", async () => {
    const server = createTcp((socket) => {
      socket.on("error", () => undefined);
      socket.end("HTTP/1.1 400 Bad Request\r\nconnection: close\r\n\r\n");
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const grpc = openGrpc({ kind: "plain", host: "127.0.0.1", port }, { deadlineMs: 60_000 });
    cleanUp.push(
      () => server.close(),
      () => grpc.close(),
    );
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["endpoint-unreachable", "not-http2"]);
  });

  it("ends running calls and rejects new ones once the client closes it", async () => {
    const { grpc } = await serve(() => grpc.close());
    expect(await faultOf(grpc.unary(method, nothing))).toEqual(["endpoint-unreachable", "closed"]);
    expect(await faultOf(grpc.unary(method, nothing))).toBeInstanceOf(TypeError);
  });

  it("applies backpressure while the reader is slow, and cancels when the reader stops", async () => {
    const sent = { bytes: 0 };
    const closed = deferred<number>();
    const { grpc } = await serve(({ stream }) => {
      stream.respond({ ":status": 200, "content-type": "application/grpc" });
      stream.once("close", () => closed.resolve(stream.rstCode ?? -1));
      const piece = framed(Buffer.alloc(64 * 1024));
      const more = () => {
        while (!stream.destroyed && sent.bytes < 2 ** 28) {
          sent.bytes += piece.length;
          if (!stream.write(piece)) return;
        }
      };
      stream.on("drain", more);
      more();
    });
    for await (const message of grpc.serverStream(method, nothing)) {
      expect(message).toHaveLength(64 * 1024);
      break;
    }
    expect(await closed.promise).toBe(constants.NGHTTP2_CANCEL);
    expect(sent.bytes).toBeLessThan(2 ** 23);
  });
});

describe("TLS", () => {
  /** Records the requested server name and every byte received after the handshake. */
  async function listen() {
    const authority = await makeAuthority("ca", "ECDSA-P256", valid);
    const pair = await serverPair(authority, valid);
    const seen = { names: [] as unknown[], bytes: 0, protocols: [] as unknown[] };
    const ended = deferred<void>();
    const server = createTls({
      cert: Buffer.from(pair.certificatePem),
      key: Buffer.from(pair.keyPem),
      ALPNProtocols: ["h2"],
    });
    server.on("secureConnection", (socket: TLSSocket & { readonly servername?: unknown }) => {
      seen.names.push(socket.servername);
      seen.protocols.push(socket.alpnProtocol);
      socket.on("error", () => undefined);
      socket.on("close", () => ended.resolve());
      socket.on("data", (chunk: Buffer) => {
        seen.bytes += chunk.length;
        socket.destroy();
      });
    });
    // The client may disconnect before the server has completed the handshake.
    server.on("tlsClientError", () => ended.resolve());
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    cleanUp.push(() => server.close());
    const { port } = server.address() as AddressInfo;
    const caPem = certificatePem(authority);
    return { port, caPem, pin: pair.spkiSha256, seen, ended: ended.promise, authority };
  }

  async function call(target: GrpcTarget): Promise<unknown> {
    const grpc = openGrpc(target, { deadlineMs: 60_000 });
    try {
      return await faultOf(grpc.unary(method, nothing));
    } finally {
      grpc.close();
    }
  }

  it("sends nothing to a server whose key is not the pinned one, even with a valid certificate", async () => {
    const { port, caPem, authority, seen, ended } = await listen();
    const pinnedSpkiSha256 = [pairOf(authority).spkiSha256];
    const target = { kind: "tls", host: "127.0.0.1", port, caPem, pinnedSpkiSha256 } as const;
    expect(await call(target)).toEqual(["endpoint-unreachable", "key-not-pinned"]);
    await ended;
    expect(seen.bytes).toBe(0);
  });

  it("trusts the pinned key without a CA and under any name", async () => {
    const { port, pin, seen, ended } = await listen();
    const target = {
      kind: "tls",
      host: "127.0.0.1",
      port,
      serverName: "other",
      pinnedSpkiSha256: [pin],
    } as const;
    expect(await call(target)).toEqual(["endpoint-unreachable", "closed"]);
    await ended;
    expect(seen.bytes).toBeGreaterThan(0);
    expect(seen.names).toEqual(["other"]);
  });

  it("sends SNI for names but not addresses, and rejects an unknown server without a pin or CA bundle", async () => {
    const { port, caPem, seen } = await listen();
    await call({ kind: "tls", host: "127.0.0.1", port, caPem });
    await call({ kind: "tls", host: "localhost", port, caPem });
    await call({ kind: "tls", host: "127.0.0.1", port, serverName: "localhost", caPem });
    expect(seen.names).toEqual([false, "localhost", "localhost"]);
    expect(seen.protocols).toEqual(["h2", "h2", "h2"]);
    const unknown = { kind: "tls", host: "127.0.0.1", port, pinnedSpkiSha256: [] } as const;
    expect(await call(unknown)).toEqual(["endpoint-unreachable", "server-untrusted"]);
  });
});
