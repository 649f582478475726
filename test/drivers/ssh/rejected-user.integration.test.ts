// Connections from a host whose firewall rejects the login user, but not root.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import { AppError } from "../../../src/core/model/errors.ts";
import { foreignText } from "../../../src/core/model/reason.ts";
import { generateMarkerToken, openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import { openFrameShell } from "../../../src/drivers/ssh/open-frame-shell.ts";
import { withRelay } from "../../../src/drivers/ssh/relay.ts";
import { failureOf } from "../../support/failures.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { hideInterpreters } from "../../support/interpreters.ts";
import { needs, programPath } from "../../support/prerequisites.ts";

async function startHost(interpreters: Record<string, string>) {
  const bin = hideInterpreters(freshFolder(), interpreters);
  const local = openLocalHost({ name: "m2" });
  const detail = foreignText("Connection refused");
  const streams = withRelay({
    name: "m2",
    usesSudo: true,
    sh: (script, options) => local.sh(`PATH=${bin}:$PATH\n${script}`, options),
    forward: () =>
      Promise.reject(new AppError("endpoint-unreachable", { endpoint: "", reason: "refused", detail })),
    openShell: async () => ({
      directory: freshFolder(),
      shell: await openFrameShell({
        markerToken: generateMarkerToken(),
        start: (code) => spawn("sh", ["-c", `PATH=${bin}:$PATH\n${code}`], { detached: true }),
        timeoutMs: 60_000,
        sudo: null,
      }),
    }),
  });
  const server = createServer((socket) => socket.end("hello"));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(async () => {
    server.close();
    await streams.close();
    await local.close();
  });
  const connect = (port: number, host = "127.0.0.1") => streams.connect({ kind: "tcp", host, port });
  return { connect, port: (server.address() as AddressInfo).port };
}

describe("a connection that is rejected for the login user", () => {
  it("is repeated as root", needs("perl"), async () => {
    const { connect, port } = await startHost({ perl: programPath("perl") });
    expect(await text(await connect(port))).toBe("hello");
    expect(await failureOf(connect(1))).toMatchObject({ reason: "refused" });
  });

  it("shows a closed port if the relay is forbidden, without starting it for each probe", async () => {
    const perl = join(freshFolder(), "perl");
    writeFileSync(perl, `#!/bin/sh\n[ -z "$3" ] || echo denied | tee -a ${perl}.log >&2\n`, { mode: 0o755 });
    const { connect, port } = await startHost({ perl });
    expect(await failureOf(connect(1))).toMatchObject({ reason: "refused" });
    expect(await failureOf(connect(1))).toMatchObject({ reason: "refused" });
    expect(readFileSync(`${perl}.log`, "utf8")).toBe("denied\n");
    expect(await failureOf(connect(port))).toMatchObject({ reason: "not-forwarded" });
  });

  it("is no evidence against a listening process if there is no interpreter", async () => {
    const { connect, port } = await startHost({});
    expect(await failureOf(connect(port))).toMatchObject({ reason: "not-forwarded" });
    expect(await failureOf(connect(1))).toMatchObject({ reason: "refused" });
    expect(await failureOf(connect(port, "other.invalid"))).toMatchObject({ reason: "refused" });
  });
});
