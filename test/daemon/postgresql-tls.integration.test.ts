// The TLS parameters of the daemon's database URL, against a real PostgreSQL with a private CA.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { createPgBossEngine } from "../../src/daemon/jobs/pg-boss-engine.ts";
import { openPostgresql } from "../../src/daemon/store/postgresql.ts";
import { type DatabaseServer, startDatabase } from "../support/databases.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";

async function readEncryption(url: string): Promise<unknown> {
  const connection = await openPostgresql(url)();
  onTestFinished(connection.close);
  return connection.all("SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()");
}

describe("the database URL", needs("postgres"), () => {
  let server: DatabaseServer;
  let ca: string;
  const toUrl = (query: string): string => `postgres://postgres@localhost:${server.port}/shop?${query}`;

  beforeAll(async () => {
    server = await startDatabase("postgresql");
    ca = join(freshFolder(), "ca.crt");
    writeFileSync(ca, server.ca);
  });
  afterAll(() => server.stop());

  // pg warns only once in a process, so this test comes first.
  it("trusts sslrootcert for the state and the jobs, and prints no warning into the log", async () => {
    const warn = vi.spyOn(process, "emitWarning");
    onTestFinished(() => warn.mockRestore());
    const url = toUrl(`sslmode=require&sslrootcert=${ca}`);
    expect(await readEncryption(url)).toEqual([{ ssl: true }]);
    const engine = createPgBossEngine(url, () => {});
    onTestFinished(engine.close);
    const handled: string[] = [];
    await engine.open("scan", { concurrency: 1, handle: async (key) => void handled.push(key) }).send(["a"]);
    await expect.poll(() => handled).toEqual(["a"]);
    expect(warn).not.toHaveBeenCalled();
  });

  it.each(["prefer", "require", "verify-ca", "verify-full"])(
    "rejects an unknown CA with sslmode=%s, and names the remedy",
    async (mode) => {
      await expect(readEncryption(toUrl(`sslmode=${mode}`))).rejects.toThrow("add sslrootcert=");
    },
  );

  it.each([
    ["sslmode=require&uselibpqcompat=true", true],
    ["sslmode=disable", false],
    ["", false],
  ])("connects without a CA with %j", async (query, ssl) => {
    expect(await readEncryption(toUrl(query))).toEqual([{ ssl }]);
  });
});
