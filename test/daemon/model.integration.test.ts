// Applies the random histories of model.test.ts to replicas that share a real PostgreSQL database.
import { readFileSync } from "node:fs";
import { afterAll, it, beforeAll, describe, onTestFinished } from "vitest";
import { type DatabaseServer, startDatabase } from "../support/databases.ts";
import { needs } from "../support/prerequisites.ts";
import { createSharedDatabase } from "../support/replicas.ts";
import { closeServers } from "../support/tls-server.ts";
import { seeds, createWorld, runHistory } from "./model-support.ts";
import { sharePostgresql } from "./shared-database.ts";

afterAll(closeServers);

describe("with PostgreSQL", needs("postgres"), () => {
  let server: DatabaseServer;
  beforeAll(async () => void (server = await startDatabase("postgresql", { hasTls: false })));
  afterAll(() => server.stop());

  it.each(seeds.filter((seed) => seed % 8 === 1))("keeps its guarantees for seed %i", async (seed) => {
    const [, urlFile] = await createSharedDatabase(server, `seed_${seed}`);
    const database = await sharePostgresql(readFileSync(urlFile!, "utf8"));
    onTestFinished(database.close);
    await runHistory(await createWorld(seed, database));
  });
});
