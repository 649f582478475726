// Stores the database of a TOS manager as SQL statements and loads it into a real MariaDB. Used to write the fixture and to test it.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { DatabaseServer } from "../support/databases.ts";

/** The database is only contacted with `--probe`. The manager runs no process that would be probed. */
export const managerOptions = ["--root", "/proc/self/cwd", "--probe"];

export const managerSettings = "etc/transwarp-manager/master";

/** Replaces the database, and points the manager in `root` at the server. */
export async function loadDatabase(
  server: DatabaseServer,
  root: string,
  statements: readonly string[],
): Promise<void> {
  const database = await server.connect("mysql");
  try {
    for (const statement of [
      "CREATE OR REPLACE DATABASE transwarp_manager",
      "CREATE OR REPLACE USER manager@localhost IDENTIFIED BY 'fixture'",
      "GRANT ALL ON transwarp_manager.* TO manager@localhost",
      "USE transwarp_manager",
      ...statements,
    ])
      await database.run(statement);
  } finally {
    database.close();
  }
  mkdirSync(join(root, managerSettings), { recursive: true });
  writeFileSync(join(root, managerSettings, "my.cnf"), `[client]\nsocket=${server.socket}\n`);
}

/** Dumps every table, because a run keeps the old rows in a separate table. */
export async function dumpDatabase(server: DatabaseServer): Promise<readonly string[]> {
  const database = await server.connect("transwarp_manager");
  const query = async (sql: string) =>
    (await database.run(sql)).rows.map((row) => row.map((cell) => cell && Buffer.from(cell)));
  try {
    const statements: string[] = [];
    for (const [name] of await query("SHOW TABLES")) {
      const table = `\`${String(name)}\``;
      statements.push(String((await query(`SHOW CREATE TABLE ${table}`))[0]?.[1]));
      for (const row of await query(`SELECT * FROM ${table} ORDER BY 1`))
        statements.push(`INSERT INTO ${table} VALUES (${row.map(quote).join(", ")})`);
    }
    return statements;
  } finally {
    database.close();
  }
}

function quote(cell: Buffer | null): string {
  return cell === null ? "NULL" : `FROM_BASE64('${cell.toString("base64")}')`;
}
