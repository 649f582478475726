// Runs real database servers on dedicated sockets: MariaDB, MySQL and PostgreSQL.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { chownSync, mkdirSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import type { Dial } from "../../src/drivers/network/dial.ts";
import type { ConnectOptions, Database, DatabaseProduct } from "../../src/drivers/sql/database.ts";
import { connectMysql } from "../../src/drivers/sql/mysql.ts";
import { connectPostgresql } from "../../src/drivers/sql/postgresql.ts";
import { certificatePem, keyPem, makeAuthority, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { freshFolder } from "./fixtures.ts";
import { withFreePorts } from "./free-ports.ts";
import { programPath } from "./prerequisites.ts";
import { requireIntegrationTier } from "./tier.ts";

export interface DatabaseServer {
  readonly product: DatabaseProduct;
  readonly socket: string;
  /** The TCP port on 127.0.0.1. It offers TLS unless `hasTls` is false. */
  readonly port: number;
  /** The PEM certificate of the CA that signed the server certificate for `localhost`, `db.example` and 192.0.2.1. */
  readonly ca: Uint8Array;
  connect(database: string, more?: Partial<ConnectOptions>): Promise<Database>;
  stop(): Promise<void>;
  /** Starts a stopped server again, with its data. */
  restart(): Promise<void>;
}

const running = new Set<ChildProcess>();
process.once("exit", () => {
  for (const child of running) child.kill("SIGQUIT");
});

export const dialHere: Dial = async (target) => {
  const stream = target.kind === "unix" ? connect(target.path) : connect(target.port, target.host);
  await new Promise((done, fail) => stream.once("connect", done).once("error", fail));
  return stream;
};

const connectors = { mysql: connectMysql, postgresql: connectPostgresql };

export interface ServerOptions {
  /** For the product `mysql`; the default is MariaDB. */
  readonly isOracleMysql?: boolean;
  /** Default true. */
  readonly hasTls?: boolean;
}

export async function startDatabase(
  product: DatabaseProduct,
  options: ServerOptions = {},
): Promise<DatabaseServer> {
  requireIntegrationTier("starts a database");
  return withFreePorts(1, ([port = 0]) => startOnPort(product, port, options));
}

async function startOnPort(
  product: DatabaseProduct,
  port: number,
  { isOracleMysql = false, hasTls = true }: ServerOptions,
): Promise<DatabaseServer> {
  const directory = freshFolder();
  const ca = await writePair(directory);
  const start = product === "mysql" ? (isOracleMysql ? startMysql : startMariadb) : startPostgres;
  const { child: started, socket, user } = start(directory, port, hasTls);
  let child = started;
  running.add(child);
  const own = (database: string, more: Partial<ConnectOptions> = {}): Promise<Database> =>
    connectors[product]({
      product,
      target: { kind: "unix", path: socket },
      user,
      password: "",
      tls: null,
      dial: dialHere,
      database,
      ...more,
    });
  const first = product === "mysql" ? "mysql" : "postgres";
  const database = await untilItAnswers(() => own(first), child);
  await database.run("CREATE DATABASE shop");
  database.close();
  return {
    product,
    socket,
    port,
    ca,
    connect: own,
    restart: async () => {
      child = spawn(child.spawnfile, child.spawnargs.slice(1), { cwd: directory, stdio: "ignore" });
      running.add(child);
      (await untilItAnswers(() => own(first), child)).close();
    },
    stop: async () => {
      if (!running.has(child)) return;
      const gone = new Promise((done) => child.once("exit", done));
      // With SIGQUIT, PostgreSQL releases its shared memory. The others would shut down slowly.
      child.kill(product === "postgresql" ? "SIGQUIT" : "SIGKILL");
      await gone;
      running.delete(child);
    },
  };
}

/** Writes `server.crt` and `server.key`, and returns the CA certificate. */
async function writePair(directory: string): Promise<Uint8Array> {
  const validity = { notBefore: hourAgo(), notAfter: hourAgo() + 86_400_000 };
  const authority = await makeAuthority("databases", "ECDSA-P256", validity);
  const leaf = await makeLeaf(authority, "ECDSA-P256", {
    ...validity,
    commonName: "localhost",
    usages: ["serverAuth"],
    sans: [
      { kind: "dns", value: "localhost" },
      { kind: "dns", value: "db.example" },
      { kind: "ip", value: "192.0.2.1" },
    ],
  });
  writeFileSync(join(directory, "server.crt"), certificatePem(leaf));
  writeFileSync(join(directory, "server.key"), keyPem(leaf), { mode: 0o600 });
  return certificatePem(authority);
}

function hourAgo(): number {
  return Math.floor(Date.now() / 1000) * 1000 - 3_600_000;
}

async function untilItAnswers(query: () => Promise<Database>, child: ChildProcess): Promise<Database> {
  for (;;) {
    try {
      return await query();
    } catch (error) {
      if (child.exitCode !== null || child.signalCode !== null) throw error;
      await new Promise((done) => setTimeout(done, 50));
    }
  }
}

interface Started {
  readonly child: ChildProcess;
  readonly socket: string;
  readonly user: string;
}

function startMariadb(directory: string, port: number, hasTls: boolean): Started {
  const common = mysqlBaseFlags(directory);
  const install = [...common, "--auth-root-authentication-method=normal", "--skip-test-db"];
  execFileSync("mariadb-install-db", install, { stdio: ["ignore", "ignore", "pipe"] });
  const socket = join(directory, "sock");
  const child = spawn(
    programPath("mariadbd"),
    [
      ...common,
      `--socket=${socket}`,
      "--bind-address=127.0.0.1",
      `--port=${port}`,
      ...mysqlTlsFlags(directory, hasTls),
      "--character-set-server=utf8mb4",
    ],
    { stdio: "ignore" },
  );
  return { child, socket, user: "root" };
}

/** Returns the flags that must come first, both for the installation and for the server. */
function mysqlBaseFlags(directory: string): readonly string[] {
  return [
    "--no-defaults",
    ...(process.getuid?.() === 0 ? ["--user=root"] : []),
    `--datadir=${join(directory, "data")}`,
    // A starting MariaDB deletes all temporary tables in this directory, including those of other servers.
    `--tmpdir=${directory}`,
  ];
}

function mysqlTlsFlags(directory: string, hasTls: boolean): readonly string[] {
  return hasTls ? [`--ssl-cert=${directory}/server.crt`, `--ssl-key=${directory}/server.key`] : [];
}

function startMysql(directory: string, port: number, hasTls: boolean): Started {
  const program = programPath("mysqld");
  const socket = join(directory, "sock");
  const common = [
    ...mysqlBaseFlags(directory),
    `--basedir=${dirname(dirname(program))}`,
    "--innodb-redo-log-capacity=8M",
    "--innodb-doublewrite=OFF",
    "--performance-schema=OFF",
    "--skip-log-bin",
    "--auto-generate-certs=OFF",
  ];
  execFileSync(program, [...common, "--initialize-insecure"], { stdio: "ignore" });
  const listeners = [`--socket=${socket}`, "--bind-address=127.0.0.1", `--port=${port}`, "--mysqlx=OFF"];
  const child = spawn(program, [...common, ...listeners, ...mysqlTlsFlags(directory, hasTls)], {
    stdio: "ignore",
  });
  return { child, socket, user: "root" };
}

/** Starts PostgreSQL. It refuses to run as root, so root starts it as the user postgres. */
function startPostgres(directory: string, port: number, hasTls: boolean): Started {
  const bin = dirname(programPath("postgres"));
  const isRoot = process.getuid?.() === 0;
  const data = join(directory, "data");
  mkdirSync(data);
  const idOf = (flag: string): number => Number(execFileSync("id", [flag, "postgres"], { encoding: "utf8" }));
  if (isRoot)
    for (const path of [directory, data, join(directory, "server.key")])
      chownSync(path, idOf("-u"), idOf("-g"));
  const as = isRoot ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] : ["env"];
  const [program = "", ...words] = as;
  const options = { cwd: directory, stdio: "ignore" } as const;
  const setUp = ["-D", data, "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync"];
  execFileSync(program, [...words, join(bin, "initdb"), ...setUp], options);
  const tls = [
    "ssl=on",
    `ssl_cert_file=${directory}/server.crt`,
    `ssl_key_file=${directory}/server.key`,
  ].flatMap((one) => ["-c", one]);
  const flags = [
    "-D",
    data,
    "-k",
    directory,
    "-c",
    "listen_addresses=127.0.0.1",
    "-c",
    "fsync=off",
    "-p",
    `${port}`,
    ...(hasTls ? tls : []),
  ];
  const child = spawn(program, [...words, join(bin, "postgres"), ...flags], options);
  return { child, socket: join(directory, `.s.PGSQL.${port}`), user: "postgres" };
}
