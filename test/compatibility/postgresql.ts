// Dumps and restores the daemon's PostgreSQL database, including the job queue. Used to write the fixture and to test it.
import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import type { DatabaseServer } from "../support/databases.ts";
import { programPath } from "../support/prerequisites.ts";

export function databaseUrl({ port }: DatabaseServer, database = "shop"): string {
  return `postgres://postgres@127.0.0.1:${port}/${database}`;
}

function runClient(name: string, args: readonly string[], input = ""): string {
  return execFileSync(join(dirname(programPath("postgres")), name), args, {
    input,
    encoding: "utf8",
    maxBuffer: 2 ** 26,
  });
}

export function dumpPostgresql(server: DatabaseServer): string {
  // Only recent versions of psql know these commands.
  return runClient("pg_dump", ["--no-owner", databaseUrl(server)]).replaceAll(
    /^\\(?:un)?restrict .*\n/gm,
    "",
  );
}

/** Restores a dump into a new database, and returns its URL. */
export function restorePostgresql(server: DatabaseServer, dump: string): string {
  const name = `restored_${crypto.randomUUID().slice(0, 8)}`;
  const script = `CREATE DATABASE ${name};\n\\connect ${name}\n${dump}`;
  runClient("psql", ["--no-psqlrc", "--set=ON_ERROR_STOP=1", databaseUrl(server)], script);
  return databaseUrl(server, name);
}
