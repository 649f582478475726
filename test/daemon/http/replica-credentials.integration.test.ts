// Sessions and API tokens on two replicas that share real PostgreSQL.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Daemon } from "../../../src/daemon/daemon.ts";
import { type DatabaseServer, startDatabase } from "../../support/databases.ts";
import { needs } from "../../support/prerequisites.ts";
import { startSimulatedReplica } from "../simulated-replica.ts";
import {
  basic,
  logIn,
  type RequestHeaders,
  startServer,
  type TestServer,
  users,
  writeWebConfig,
} from "./server.ts";

const getStatuses = (servers: readonly TestServer[], headers: RequestHeaders): Promise<number[]> =>
  Promise.all(servers.map(async ({ client }) => (await client(headers).get("/api/overview")).status));

describe("two replicas", needs("postgres"), () => {
  let database: DatabaseServer;
  let replicas: readonly Daemon[] = [];

  beforeAll(async () => {
    database = await startDatabase("postgresql");
    const url = `postgres://postgres@127.0.0.1:${database.port}/postgres`;
    replicas = await Promise.all([startSimulatedReplica(url), startSimulatedReplica(url)]);
  });
  afterAll(async () => {
    await Promise.all(replicas.map(({ close }) => close()));
    await database.stop();
  });

  const startServers = (): Promise<TestServer[]> =>
    Promise.all(replicas.map((service) => startServer({ service }, { webConfig: writeWebConfig(users) })));

  it("accept a session from either, and refuse it after a logout", async () => {
    const servers = await startServers();
    const [a, b] = [servers[0]!, servers[1]!];
    const [session, other] = [await logIn(a, "root"), await logIn(b, "root")];
    for (const headers of [session, other]) expect(await getStatuses(servers, headers)).toEqual([200, 200]);

    expect((await b.client(session).send("/api/session", undefined, "DELETE")).status).toBe(204);
    expect(await getStatuses([b], session)).toEqual([401]);
    await expect.poll(() => getStatuses(servers, session), { timeout: 10_000 }).toEqual([401, 401]);
    expect(await getStatuses(servers, other)).toEqual([200, 200]);
  });

  it("accept a token from either with its role, and refuse it after a revocation", async () => {
    const servers = await startServers();
    const [a, b] = [servers[0]!, servers[1]!];
    const createToken = async ({ client }: TestServer, name: string) => {
      const response = await client(basic("root")).send("/api/tokens", {
        name,
        role: "viewer",
        expiresInDays: 1,
      });
      const { id, token } = (await response.json()) as { id: string; token: string };
      return { id, headers: { authorization: `Bearer ${token}` } };
    };
    const [revoked, other] = [await createToken(a, "revoked"), await createToken(b, "other")];
    for (const { headers } of [revoked, other])
      expect(await getStatuses(servers, headers)).toEqual([200, 200]);
    expect(await b.client(revoked.headers).json("/api/session")).toMatchObject({ role: "viewer" });

    const root = b.client(basic("root"));
    expect((await root.send(`/api/tokens/${revoked.id}`, undefined, "DELETE")).status).toBe(204);
    expect(await getStatuses([b], revoked.headers)).toEqual([401]);
    await expect.poll(() => getStatuses(servers, revoked.headers), { timeout: 10_000 }).toEqual([401, 401]);
    expect(await getStatuses(servers, other.headers)).toEqual([200, 200]);
    expect(await a.client(basic("root")).json("/api/tokens")).toMatchObject([{ id: other.id }]);
  });
});
