// From the JDBC URL in a node's file to a value in a real MariaDB, MySQL and PostgreSQL: TLS modes, several hosts, first logins.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Duplex, PassThrough } from "node:stream";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { withDatabases } from "../../src/app/target/with-databases.ts";
import { addressAt } from "../../src/core/model/address.ts";
import { isAppError } from "../../src/core/model/errors.ts";
import { openFileStore } from "../../src/drivers/files/store.ts";
import { type Dial, dialThrough } from "../../src/drivers/network/dial.ts";
import type { DatabaseProduct } from "../../src/drivers/sql/database.ts";
import { openLocalHost } from "../../src/drivers/ssh/local-host.ts";
import { certificatePem, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { bytesOf, sha256, staging } from "../contract/store-contract.ts";
import { type DatabaseServer, type ServerOptions, startDatabase } from "../support/databases.ts";
import { freshFolder } from "../support/fixtures.ts";
import { freePorts } from "../support/free-ports.ts";
import { years } from "../support/machine-time.ts";
import { needs } from "../support/prerequisites.ts";

const address = addressAt({ node: "manager" }, "/db.properties!/shop/info/name=a/value");

interface Setup {
  /** More files of the node, by name. */
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Every host name of the URL leads to 127.0.0.1, through a stream that is no socket, as over SSH. `sent` is what the server received. */
function openStore(url: string, { files = {}, environment = {} }: Setup = {}) {
  const root = freshFolder();
  const login = `db.url=${url}\ndb.user=manager\ndb.password=secret-1\n`;
  for (const [name, content] of Object.entries({ ...files, "db.properties": login }))
    writeFileSync(join(root, name), content);
  const sent: Buffer[] = [];
  const local = dialThrough(openLocalHost({ name: "manager" }));
  const dial: Dial = async (target, signal) => {
    const socket = await local(target.kind === "tcp" ? { ...target, host: "127.0.0.1" } : target, signal);
    const writable = new PassThrough().on("data", (chunk: Buffer) => void sent.push(chunk));
    writable.once("close", () => socket.destroy()).pipe(socket);
    // @ts-expect-error -- @types/node omits the documented pair of Node.js streams.
    return Duplex.from({ readable: socket, writable });
  };
  const options = { node: "manager", environment, dial, canConnect: true, isOneOfMany: false };
  return { store: withDatabases(openFileStore({ root, node: "manager" }), options), sent };
}

/** Returns `VALUE over TLS`, `VALUE in plain text`, or `error: REASON`. */
async function read(url: string, setup?: Setup): Promise<string> {
  const { store, sent } = openStore(url, setup);
  try {
    const found = await store.read(address);
    const value = found.state === "present" ? Buffer.from(found.bytes).toString() : "nothing";
    return `${value} ${Buffer.concat(sent).includes("SELECT") ? "in plain text" : "over TLS"}`;
  } catch (error) {
    if (!isAppError(error, "store-unreadable")) throw error;
    expect(JSON.stringify(error.params)).not.toContain("secret-1");
    return `error: ${String(error.params.reason)}`;
  } finally {
    store.close();
  }
}

async function administer(server: DatabaseServer, ...statements: readonly string[]): Promise<void> {
  const database = await server.connect("shop");
  for (const statement of statements) await database.run(statement);
  database.close();
}

async function startWithValue(
  product: DatabaseProduct,
  value: string,
  options: ServerOptions,
): Promise<DatabaseServer> {
  const server = await startDatabase(product, options);
  await administer(
    server,
    "CREATE TABLE info (name VARCHAR(9) PRIMARY KEY, value TEXT)",
    `INSERT INTO info VALUES ('a', '${value}')`,
    ...(product === "mysql"
      ? ["CREATE USER manager@localhost IDENTIFIED BY 'secret-1'", "GRANT ALL ON shop.* TO manager@localhost"]
      : ["CREATE ROLE manager LOGIN SUPERUSER"]),
  );
  return server;
}

const servers = [
  {
    title: "MariaDB",
    program: "mariadbd",
    product: "mysql",
    scheme: "mariadb",
    modes: [
      "sslMode=disable",
      "sslMode=PREFERRED",
      "sslMode=trust",
      "sslMode=verify-ca",
      "sslMode=verify-full",
    ],
    caOption: "serverSslCert",
    readOnly: "SET GLOBAL read_only = ON",
  },
  {
    title: "PostgreSQL",
    program: "postgres",
    product: "postgresql",
    scheme: "postgresql",
    modes: [
      "sslmode=disable",
      "sslmode=prefer",
      "sslmode=require",
      "sslmode=verify-ca",
      "sslmode=verify-full",
    ],
    caOption: "sslrootcert",
    readOnly: "ALTER ROLE manager SET default_transaction_read_only = on",
  },
] as const;

for (const { title, program, product, scheme, modes, caOption, readOnly } of servers)
  describe(title, needs(program), () => {
    const [disable, prefer, required, verifyCa, verifyFull] = modes;
    const made = {} as { tls: DatabaseServer; plain: DatabaseServer; files: Record<string, Uint8Array> };
    const url = (server: DatabaseServer, query: string, host = "db.example"): string =>
      `jdbc:${scheme}://${host}:${server.port}/shop?${query}`;

    beforeAll(async () => {
      made.tls = await startWithValue(product, "one", {});
      made.plain = await startWithValue(product, "two", { hasTls: false });
      const other = certificatePem(await makeAuthority("other", "ECDSA-P256", years));
      made.files = { "ca.crt": made.tls.ca, "other.crt": other, "empty.crt": new Uint8Array() };
    });
    afterAll(() => Promise.all([made.tls.stop(), made.plain.stop()]));

    it("falls back to plain text only in the preferred mode", async () => {
      expect(await read(url(made.tls, disable))).toBe("one in plain text");
      expect(await read(url(made.tls, prefer))).toBe("one over TLS");
      expect(await read(url(made.plain, prefer))).toBe("two in plain text");
      expect(await read(url(made.tls, required))).toBe("one over TLS");
      for (const query of [required, verifyFull, `${prefer}&${caOption}=/ca.crt`])
        expect(await read(url(made.plain, query), made)).toMatch(
          /^error: failed to establish TLS.*not support/,
        );
    });

    it("verifies the chain against the CA of the URL, whatever the mode", async () => {
      for (const mode of [prefer, required, verifyCa, verifyFull]) {
        expect(await read(url(made.tls, `${mode}&${caOption}=/ca.crt`), made)).toBe("one over TLS");
        for (const file of ["/other.crt", "/empty.crt"])
          expect(await read(url(made.tls, `${mode}&${caOption}=${file}`), made)).toMatch(
            /^error: .*certificate/,
          );
      }
      const inline = encodeURIComponent(Buffer.from(made.tls.ca).toString());
      expect(await read(url(made.tls, `${verifyCa}&${caOption}=${inline}`))).toBe("one over TLS");
    });

    it("verifies the host name or address only in the strictest mode", async () => {
      const readAt = (host: string, mode: string) =>
        read(url(made.tls, `${mode}&${caOption}=ca.crt`, host), made);
      for (const host of ["localhost", "db.example", "192.0.2.1"])
        expect(await readAt(host, verifyFull)).toBe("one over TLS");
      for (const host of ["other.example", "192.0.2.2"]) {
        expect(await readAt(host, verifyFull)).toMatch(/^error: .*does not match/);
        expect(await readAt(host, verifyCa)).toBe("one over TLS");
      }
    });

    it("does not connect unverified when the CA is missing", async () => {
      expect(await read(url(made.tls, verifyFull))).toMatch(/^error: .*certificate/);
      for (const query of [verifyCa, `${verifyFull}&trustCertificateKeyStoreUrl=file:/a.jks`])
        expect(await read(url(made.tls, query))).toMatch(/^error: .*set PERENNIAL_DATABASE_CA$/);
      expect(await read(url(made.tls, `${verifyCa}&${caOption}=/none.crt`))).toBe(
        "error: failed to read the database's CA file /none.crt: ENOENT",
      );
    });

    it("verifies against PERENNIAL_DATABASE_CA, whatever the URL says", async () => {
      const file = join(freshFolder(), "ca.crt");
      const setup = { ...made, environment: { PERENNIAL_DATABASE_CA: file } };
      writeFileSync(file, made.tls.ca);
      for (const query of [disable, verifyFull, `${verifyCa}&${caOption}=/other.crt`])
        expect(await read(url(made.tls, query), setup)).toBe("one over TLS");
      writeFileSync(file, made.files["other.crt"] ?? "");
      expect(await read(url(made.tls, prefer), setup)).toMatch(/^error: .*certificate/);
    });

    it("uses the first host that is up and writable", async () => {
      const [down = 0] = await freePorts(1);
      const readFrom = (...ports: readonly number[]) =>
        read(`jdbc:${scheme}://${ports.map((port) => `db.example:${port}`).join(",")}/shop?${disable}`);
      expect(await readFrom(down, made.plain.port, made.tls.port)).toBe("two in plain text");
      await administer(made.plain, readOnly);
      expect(await readFrom(down, made.plain.port, made.tls.port)).toBe("one in plain text");
      expect(await readFrom(down, made.plain.port)).toBe(
        `error: db.example:${down}: ECONNREFUSED; db.example:${made.plain.port}: read-only`,
      );
    });

    if (product === "postgresql")
      it("tries the other kind of connection when pg_hba.conf rejects the first", async () => {
        const acceptOnly = (type: string) => {
          writeFileSync(
            join(made.tls.socket, "../data/pg_hba.conf"),
            `local all all trust\n${type} all all all trust\n`,
          );
          return administer(made.tls, "SELECT pg_reload_conf()::text");
        };
        await acceptOnly("hostssl");
        await expect.poll(() => read(url(made.tls, "sslmode=allow"))).toBe("one over TLS");
        await acceptOnly("hostnossl");
        await expect.poll(() => read(url(made.tls, prefer))).toBe("one in plain text");
        expect(await read(url(made.tls, required))).toMatch(/^error: no pg_hba.conf entry/);
      });
  });

describe("MySQL 8.4", needs("mysqld"), () => {
  const made = {} as { server: DatabaseServer };
  const url = (query: string, host = "db.example"): string =>
    `jdbc:mysql://${host}:${made.server.port}/shop?${query}`;

  /** FLUSH PRIVILEGES empties the login cache of caching_sha2_password. */
  async function readAsFirstLogin(...args: Parameters<typeof read>): Promise<string> {
    await administer(made.server, "FLUSH PRIVILEGES");
    return read(...args);
  }

  beforeAll(async () => {
    made.server = await startWithValue("mysql", "one", { isOracleMysql: true });
  });
  afterAll(() => made.server.stop());

  it("accepts a first login over the socket, over TLS and on loopback", async () => {
    const files = { "my.cnf": `socket=${made.server.socket}\n` };
    expect(await readAsFirstLogin("jdbc:mysql://localhost:1/shop", { files })).toBe("one in plain text");
    expect(await readAsFirstLogin(url(""))).toBe("one over TLS");
    expect(await readAsFirstLogin(url("useSSL=false", "localhost"))).toBe("one in plain text");
  });

  it("requests the server's RSA key over the network only if the URL allows it", async () => {
    expect(await readAsFirstLogin(url("useSSL=false"))).toMatch(/^error: .*allowPublicKeyRetrieval=true/);
    expect(await readAsFirstLogin(url("useSSL=false&allowPublicKeyRetrieval=true"))).toBe(
      "one in plain text",
    );
  });

  it("is verified with sslMode and with the legacy options", async () => {
    const file = join(freshFolder(), "ca.crt");
    const setup = { environment: { PERENNIAL_DATABASE_CA: file } };
    writeFileSync(file, made.server.ca);
    expect(await read(url("sslMode=VERIFY_IDENTITY"), setup)).toBe("one over TLS");
    expect(await read(url("sslMode=VERIFY_IDENTITY", "192.0.2.2"), setup)).toMatch(
      /^error: .*does not match/,
    );
    expect(await read(url("useSSL=true&verifyServerCertificate=true"))).toMatch(/set PERENNIAL_DATABASE_CA$/);
  });

  it("stages and commits a value with sql_require_primary_key", async () => {
    await administer(made.server, "SET GLOBAL sql_require_primary_key = ON");
    const { store } = openStore(url(""));
    const staged = await store.stage(address, bytesOf("new"), staging(sha256("one")));
    expect(await store.commit(staged, { fence: async () => {} })).toBe("written");
    store.close();
    expect(await read(url(""))).toBe("new over TLS");
  });
});
