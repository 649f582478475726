// Runs of a release on a TOS manager renew a CA and rows of its database. They still open, resume and roll back on a real MariaDB.
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type DatabaseServer, startDatabase } from "../support/databases.ts";
import { copyOf } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { snapshotTree } from "../support/tree.ts";
import { openOnlyRun, runIn } from "./run-tool.ts";
import { dumpDatabase, loadDatabase, managerOptions, managerSettings } from "./tos.ts";
import { releasesSince, unpackRelease } from "./unpack-released.ts";

function filesIn(root: string): Record<string, string> {
  return snapshotTree(root, ["var/lib/perennial", `${managerSettings}/my.cnf`]);
}

describe("a TOS run", needs("root", "mariadbd"), () => {
  let server: DatabaseServer;
  beforeAll(async () => {
    server = await startDatabase("mysql");
  });
  afterAll(() => server.stop());

  describe.each(releasesSince("4b34227"))("of %s", (release) => {
    let tos = "";
    beforeAll(() => {
      tos = join(unpackRelease(release, "tos"), "tos");
    });

    /** Loads the database of a state, and returns a copy of the manager's files. */
    async function load(name: string): Promise<string> {
      const root = copyOf(join(tos, name));
      await loadDatabase(
        server,
        root,
        JSON.parse(readFileSync(join(tos, `${name}.json`), "utf8")) as string[],
      );
      return root;
    }

    it.each([
      ["finished", "succeeded"],
      ["killed", "running-or-crashed"],
    ])("%s: is shown, and rolled back to the old files and rows", async (name, state) => {
      const before = { files: filesIn(await load("before")), database: await dumpDatabase(server) };
      const root = await load(name);
      expect(await dumpDatabase(server)).not.toEqual(before.database);
      expect(await openOnlyRun(root, ["--root", "/proc/self/cwd"])).toBe(state);
      await runIn(root, "rollback", "--yes", "--break-lock", ...managerOptions);
      expect({ files: filesIn(root), database: await dumpDatabase(server) }).toEqual(before);
    });

    it("killed: is resumed, after which files and rows hold the same valid certificates", async () => {
      const root = await load("killed");
      await runIn(root, "resume", "--break-lock", ...managerOptions);
      const database = await server.connect("transwarp_manager");
      try {
        for (const name of ["etcd-ca.pem", "etcd.pem"]) {
          const { rows } = await database.run(`SELECT value FROM manager_info WHERE \`key\` = '${name}'`);
          const row = new X509Certificate(rows[0]![0]!);
          expect(row.raw).toEqual(new X509Certificate(readFileSync(join(root, "srv/kubernetes", name))).raw);
          expect(Date.parse(row.validTo)).toBeGreaterThan(Date.now());
        }
      } finally {
        database.close();
      }
    });
  });
});
