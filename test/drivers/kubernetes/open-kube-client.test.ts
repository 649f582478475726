// The Kubernetes client against fake API servers.
import { chmodSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { connect } from "node:net";
import { join } from "node:path";
import { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { AppError } from "../../../src/core/model/errors.ts";
import { type RequestJson, listObjects } from "../../../src/drivers/kubernetes/client/api-list.ts";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { createKubeSession } from "../../../src/drivers/kubernetes/client/session.ts";
import type { Dial } from "../../../src/drivers/network/dial.ts";
import { certificatePem, type LabPair, makeAuthority, makeLeaf } from "../../../src/lab/lab-issuer.ts";
import { errorOf } from "../../support/errors.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { freePorts } from "../../support/free-ports.ts";
import { kubeconfigText } from "../../support/kubeconfig-text.ts";
import { expired, valid, years } from "../../support/machine-time.ts";
import { closeServers, https, servingPair, silent } from "../../support/tls-server.ts";

const made = {} as { authority: LabPair; server: LabPair; admin: LabPair };
const open: KubeClient[] = [];
const things = "/api/v1/things";

beforeAll(async () => {
  made.authority = await makeAuthority("kubernetes", "ECDSA-P256", years);
  made.server = await servingPair(made.authority, valid);
  made.admin = await makeLeaf(made.authority, "ECDSA-P256", {
    ...valid,
    commonName: "admin",
    usages: ["clientAuth"],
  });
});

afterEach(async () => {
  for (const kube of open.splice(0)) kube.close();
  await closeServers();
});

afterAll(closeServers);

interface Entries {
  readonly user?: object;
  readonly cluster?: object;
}

/** The kubeconfig is in its own directory, which its relative paths resolve against. */
async function clientFor(
  port: number,
  entries: Entries = {},
  directory = freshFolder(),
): Promise<KubeClient> {
  const kubeconfig = join(directory, "config");
  writeFileSync(
    kubeconfig,
    kubeconfigText({ authority: made.authority, port, pair: made.admin, ...entries }),
  );
  const environment = { PATH: process.env["PATH"] };
  const kube = await openKubeClient({ environment, kubeconfig, context: null });
  open.push(kube);
  return kube;
}

async function clientOf(
  answer: RequestListener,
  entries: Entries = {},
  directory?: string,
): Promise<KubeClient> {
  const options = {
    requestCert: true,
    rejectUnauthorized: false,
    ca: [Buffer.from(certificatePem(made.authority))],
  };
  const { port } = await https(made.server, answer, options);
  return clientFor(port, entries, directory);
}

function say(
  response: ServerResponse,
  object: object,
  status = 200,
  headers: Record<string, string> = {},
): void {
  response.writeHead(status, { "content-type": "application/json", ...headers }).end(JSON.stringify(object));
}

const status = (code: number, reason: string, message = "") => ({ kind: "Status", code, reason, message });
const queryOf = ({ url = "" }: IncomingMessage): URLSearchParams => new URL(url, "https://x").searchParams;

describe("authentication", () => {
  it("presents the kubeconfig's certificate, on one connection for all requests", async () => {
    const seen = new Set<string>();
    const kube = await clientOf((request, response) => {
      const socket = request.socket as TLSSocket;
      seen.add(`${String(socket.getPeerCertificate().subject.CN)} ${socket.remotePort}`);
      say(response, {});
    });
    for (let round = 0; round < 3; round++) await kube.get(things);
    expect([...seen]).toEqual([expect.stringMatching(/^admin \d+$/)]);
  });

  it("sends the current content of the token file", async () => {
    const tokens: string[] = [];
    const directory = freshFolder();
    writeFileSync(join(directory, "token"), "one\n");
    const user = { tokenFile: "token", token: "other" };
    const kube = await clientOf(
      (request, response) => {
        tokens.push(request.headers.authorization ?? "");
        say(response, {});
      },
      { user },
      directory,
    );
    await kube.get(things);
    writeFileSync(join(directory, "token"), "two\n");
    await kube.get(things);
    expect(tokens).toEqual(["Bearer one", "Bearer two"]);
  });

  it("sends a username and password", async () => {
    const kube = await clientOf(
      (request, response) => say(response, { login: request.headers.authorization }),
      {
        user: { username: "me", password: "päss" },
      },
    );
    expect(await kube.get(things)).toEqual({ login: `Basic ${Buffer.from("me:päss").toString("base64")}` });
  });

  it("reports the file and kubeconfig entry if a credential file is missing", async () => {
    const directory = freshFolder();
    const kube = await clientFor(1, { user: { tokenFile: "none/token" } }, directory);
    expect(await errorOf(kube.get(things))).toMatchObject({
      code: "kubeconfig-unusable",
      params: {
        path: join(directory, "config"),
        entry: "users/admin",
        fault: "file-unreadable",
        detail: `${join(directory, "none/token")}: ENOENT`,
      },
    });
  });
});

describe("a credential plugin", () => {
  const apiVersion = "client.authentication.k8s.io/v1";

  /** A plugin that returns the tokens t1, t2, … and records its input. */
  async function withPlugin(lines: string, answer: RequestListener): Promise<readonly [KubeClient, string]> {
    const directory = freshFolder();
    const script = `#!/bin/sh
cd "$(dirname "$0")"; echo "$KUBERNETES_EXEC_INFO" >> told; n=$(wc -l < told)
${lines}
`;
    writeFileSync(join(directory, "plugin"), script);
    chmodSync(join(directory, "plugin"), 0o755);
    const exec = { apiVersion, command: "./plugin", args: ["SECRET-ARG"], env: [{ name: "END", value: "" }] };
    return [
      await clientOf(
        answer,
        { user: { "client-key-data": "", exec: { ...exec, provideClusterInfo: true } } },
        directory,
      ),
      directory,
    ];
  }

  const print = (more = ""): string =>
    `printf '{"apiVersion":"${apiVersion}","kind":"ExecCredential","status":{"token":"t%s"${more}}}' "$n"`;
  const echo: RequestListener = (request, response) =>
    say(response, { login: request.headers.authorization });

  it("runs once, non-interactively, for concurrent requests", async () => {
    const [kube, directory] = await withPlugin(print(), echo);
    const answers = await Promise.all([kube.get(things), kube.get(things)]);
    const logins = [...answers, await kube.get(things)].map((answer) => answer?.["login"]);
    expect(logins).toEqual(["Bearer t1", "Bearer t1", "Bearer t1"]);
    const [reported, ...more] = readFileSync(join(directory, "told"), "utf8").trim().split("\n");
    expect(JSON.parse(reported ?? "")).toMatchObject({
      kind: "ExecCredential",
      apiVersion,
      spec: { interactive: false, cluster: { server: expect.stringMatching(/^https:/) as string } },
    });
    expect(more).toEqual([]);
  });

  it("runs again if its credential has expired or is rejected", async () => {
    const past = new Date(expired.notAfter).toISOString();
    const [expiring] = await withPlugin(print(`,"expirationTimestamp":"${past}"`), echo);
    expect([await expiring.get(things), await expiring.get(things)]).toEqual([
      { login: "Bearer t1" },
      { login: "Bearer t2" },
    ]);
    const [refused] = await withPlugin(print(), (request, response) => {
      const login = request.headers.authorization;
      say(response, { login }, login === "Bearer t1" ? 401 : 200);
    });
    expect(await refused.get(things)).toEqual({ login: "Bearer t2" });
  });

  it("runs once for all clients of a session, and once more if the server rejects them all", async () => {
    const [, directory] = await withPlugin(print(), (request, response) => {
      const login = request.headers.authorization;
      say(response, { login }, login === "Bearer t1" ? 401 : 200);
    });
    const options = {
      environment: { PATH: process.env["PATH"] },
      kubeconfig: join(directory, "config"),
      context: null,
      session: createKubeSession(null),
    };
    const clients = await Promise.all([1, 2, 3].map(() => openKubeClient(options)));
    open.push(...clients);
    const answers = await Promise.all(clients.map((kube) => kube.get(things)));
    expect(answers.map((answer) => answer?.["login"])).toEqual(["Bearer t2", "Bearer t2", "Bearer t2"]);
  });

  it("is ended after a minute if the command is unattended", async () => {
    const [kube, directory] = await withPlugin("exec tail -f /dev/null", echo);
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const error = errorOf(kube.get(things));
    await vi.waitUntil(() => existsSync(join(directory, "told")), { timeout: 60_000, interval: 20 });
    vi.advanceTimersByTime(60_000);
    expect(await error).toMatchObject({
      params: { fault: "plugin-failed", detail: "./plugin: no answer in time" },
    });
  });

  it.each([
    ["fails", "echo 'log in first' >&2; exit 1", "plugin-failed", "./plugin: log in first"],
    ["gives nothing", "echo '{}'", "plugin-answer", "./plugin"],
  ])("that %s is reported without its arguments", async (_, lines, fault, detail) => {
    const [kube] = await withPlugin(lines, echo);
    const error = await errorOf(kube.get(things));
    expect(error).toMatchObject({
      code: "kubeconfig-unusable",
      params: { entry: "users/admin", fault, detail },
    });
    expect(error.message).not.toContain("SECRET-ARG");
  });
});

describe("a response", () => {
  it.each([429, 503])("with status %i and Retry-After is retried", async (code) => {
    let requested = 0;
    const kube = await clientOf((_, response) => {
      if (++requested === 1) say(response, status(code, "TooManyRequests"), code, { "retry-after": "0" });
      else say(response, { asked: requested });
    });
    expect(await kube.get(things)).toEqual({ asked: 2 });
  });

  it("is not awaited if it would arrive after the deadline", async () => {
    const kube = await clientOf((_, response) =>
      say(response, status(503, "ServiceUnavailable", "starting"), 503, { "retry-after": "60" }),
    );
    expect(await errorOf(kube.get(things))).toMatchObject({
      code: "api-refused",
      params: { verb: "get", path: things, status: 503, reason: "ServiceUnavailable", message: "starting" },
    });
  });

  it("that never arrives causes a timeout, or the caller's error on abort", async () => {
    const { port } = await silent();
    const kube = await clientFor(port);
    expect(await errorOf(kube.get(things, { deadlineMs: 50 }))).toMatchObject({
      code: "endpoint-unreachable",
      params: { endpoint: `https://127.0.0.1:${port}`, reason: "timeout" },
    });
    const end = new AbortController();
    const requested = kube.get(things, { signal: end.signal });
    end.abort(new Error("enough"));
    await expect(requested).rejects.toThrow("enough");
  });

  it("is abandoned if it is too large", async () => {
    const kube = await clientOf((_, response) => void response.end("x".repeat(100)));
    expect(await errorOf(kube.text(things, { limitBytes: 99 }))).toMatchObject({
      code: "api-answer-too-large",
      params: { path: things, limitBytes: 99 },
    });
    expect(await kube.text(things, { limitBytes: 100 })).toHaveLength(100);
  });

  it("from a server that is not a Kubernetes API is an error", async () => {
    const kube = await clientOf((_, response) => void response.end("<html>Log in, please</html>"));
    expect(await errorOf(kube.get(things))).toMatchObject({
      code: "api-refused",
      params: { status: 200, message: "" },
    });
  });

  it("reports an expired server certificate or an absent server", async () => {
    const old = await servingPair(made.authority, expired);
    const { port } = await https(old, (_, response) => void response.end());
    const [free = 0] = await freePorts(1);
    const reasons = [port, free].map(
      async (each) => (await errorOf((await clientFor(each)).get(things))).params,
    );
    expect(await Promise.all(reasons)).toMatchObject([{ reason: "server-expired" }, { reason: "refused" }]);
  });
});

describe("a path with a query", () => {
  it("keeps the query next to the client's parameters, and omits it from errors", async () => {
    const urls: string[] = [];
    const kube = await clientOf((request, response) => {
      urls.push(request.url ?? "");
      if (urls.length < 3) say(response, { items: [] });
      else say(response, status(500, "InternalError"), 500);
    });
    await kube.text(`${things}/a/log?tailLines=5`);
    await kube.list(`${things}?a=b`);
    expect(await errorOf(kube.text(`${things}/a/log?tailLines=5`))).toMatchObject({
      params: { path: `${things}/a/log` },
    });
    expect(urls.slice(0, 2)).toEqual([`${things}/a/log?tailLines=5`, `${things}?a=b&limit=250`]);
  });
});

describe("a custom transport", () => {
  it("carries all requests on one stream, which need not be a socket", async () => {
    const { port } = await https(made.server, (_, response) => say(response, { port }));
    const dialled: unknown[] = [];
    const dial: Dial = async (target) => {
      dialled.push(target);
      const socket = connect(port, "127.0.0.1");
      // @ts-expect-error -- @types/node omits the documented pair of Node.js streams.
      return Duplex.from({ readable: socket, writable: socket });
    };
    const kubeconfig = join(freshFolder(), "config");
    writeFileSync(kubeconfig, kubeconfigText({ authority: made.authority, port: 6443 }));
    const kube = await openKubeClient({ environment: {}, kubeconfig, context: null, dial });
    open.push(kube);
    expect([await kube.get(things), await kube.get(things)]).toEqual([{ port }, { port }]);
    expect(dialled).toEqual([{ kind: "tcp", host: "127.0.0.1", port: 6443 }]);
  });
});

describe("the server name", () => {
  it("comes from tls-server-name, and is verified unless the kubeconfig disables verification", async () => {
    const answer: RequestListener = (_, response) => say(response, {});
    const named = await clientOf(answer, { cluster: { "tls-server-name": "kubernetes" } });
    expect(await errorOf(named.get(things))).toMatchObject({ params: { reason: "server-name" } });
    const unverified = { "insecure-skip-tls-verify": true, "certificate-authority-data": "" };
    expect(await (await clientOf(answer, { cluster: unverified })).get(things)).toEqual({});
  });

  it("does not prevent the reuse of a connection", async () => {
    const sockets = new Set<unknown>();
    const answer: RequestListener = ({ socket }, response) => {
      sockets.add(socket);
      say(response, {});
    };
    const kube = await clientOf(answer, { cluster: { "tls-server-name": "127.0.0.1" } });
    for (let count = 0; count < 3; count += 1) await kube.get(things);
    expect(sockets.size).toBe(1);
  });
});

describe("a list", () => {
  /** Three items, one per page. The first request for the second page fails as expired. */
  function pages(requested: string[], isExpiring: boolean): RequestListener {
    return (request, response) => {
      const query = queryOf(request);
      const [limit, next] = [query.get("limit"), Number(query.get("continue") ?? 0)];
      requested.push(`${limit} ${next}`);
      const names = limit === null ? ["a", "b", "c"] : [["a", "b", "c"][next]];
      if (isExpiring && next === 1) say(response, status(410, "Expired"), 410);
      else {
        const more = limit === null || next === 2 ? {} : { continue: String(next + 1) };
        say(response, {
          kind: "ThingList",
          metadata: { resourceVersion: "7", ...more },
          items: names.map((name) => ({ name })),
        });
      }
    };
  }

  it.each([
    ["has every page", false, ["1 0", "1 1", "1 2"]],
    ["is requested without pagination when a page has expired", true, ["1 0", "1 1", "null 0"]],
  ])("%s", async (_, isExpiring, expected) => {
    const requested: string[] = [];
    const kube = await clientOf(pages(requested, isExpiring));
    const { items, resourceVersion } = await kube.list(things, { pageSize: 1 });
    expect([items.map((item) => item["name"]), resourceVersion, requested]).toEqual([
      ["a", "b", "c"],
      "7",
      expected,
    ]);
  });

  it("uses smaller pages if a page is too large", async () => {
    const limits: unknown[] = [];
    const ask: RequestJson = async ({ query }) => {
      limits.push(query?.["limit"]);
      if (Number(query?.["limit"]) > 10)
        throw new AppError("api-answer-too-large", { server: "", path: things, limitBytes: 1, kubectl: [] });
      return { kind: "ThingList", items: [{ name: "a" }] };
    };
    expect((await listObjects(ask, things, {})).items).toMatchObject([{ kind: "Thing", name: "a" }]);
    expect(limits).toEqual(["250", "32", "4"]);
  });
});
