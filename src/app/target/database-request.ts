// Turns the login in a node's properties file into a connection request: the servers, the credentials and the CA.
import { readFile } from "node:fs/promises";
import { posix } from "node:path";
import { type DatabaseLogin, parseMysqlSocket } from "../../core/formats/database-access.ts";
import { withVerification } from "../../core/formats/jdbc-url.ts";
import { fileAddress } from "../../core/model/address.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import { encodePem, parsePem } from "../../core/pki/pem.ts";
import type { DatabaseRequest, DatabaseServer } from "../../drivers/sql/connect.ts";
import { SqlError } from "../../drivers/sql/database.ts";
import { errnoOf } from "../../drivers/system/errno.ts";
import type { Store } from "../../engine/ports/store.ts";

export interface LoginSource {
  readonly files: Store;
  readonly node: string;
  /** Path of the properties file on the node. */
  readonly path: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

export async function buildDatabaseRequest(
  login: DatabaseLogin,
  source: LoginSource,
): Promise<Omit<DatabaseRequest, "dial" | "database">> {
  const { environment } = source;
  const caFile = environment["PERENNIAL_DATABASE_CA"] ?? "";
  return {
    product: login.product,
    servers: await listServers(login, source),
    user: environment["PERENNIAL_DATABASE_USER"] ?? login.user,
    password: environment["PERENNIAL_DATABASE_PASSWORD"] ?? login.password,
    tlsMode: caFile === "" ? login.tlsMode : withVerification(login.tlsMode),
    readCa: () => (caFile === "" ? readCaOfUrl(login, source) : readLocalCa(caFile)),
  };
}

const loopback = new Set(["localhost", "127.0.0.1", "::1"]);

/**
 * Returns the database servers to try. The Unix socket in the `my.cnf` next to the properties file is used for the first MySQL
 * server that has a loopback address.
 */
async function listServers(login: DatabaseLogin, source: LoginSource): Promise<readonly DatabaseServer[]> {
  const local = login.product === "mysql" ? login.hosts.find(({ host }) => loopback.has(host)) : undefined;
  const options = local && (await readOnNode(source, "my.cnf"));
  const socket = options ? parseMysqlSocket(options) : null;
  return login.hosts.map((each) => {
    const { host, port } = each;
    return {
      host,
      target:
        each === local && socket !== null
          ? { kind: "unix", path: socket }
          : { kind: "tcp", host: host === "localhost" ? "127.0.0.1" : host, port },
      // Retrieving the server's public key is safe on the loopback interface, where no attacker can replace it.
      allowsPublicKeyRetrieval: login.allowsPublicKeyRetrieval || loopback.has(host),
    };
  });
}

async function readOnNode({ files, node, path }: LoginSource, name: string): Promise<Uint8Array | null> {
  const found = await files.read(fileAddress(node, posix.resolve(posix.dirname(path), name)));
  return found.state === "present" ? found.bytes : null;
}

/** Returns the CA that the JDBC URL names. Null selects the public CAs, which are safe only with host name verification. */
async function readCaOfUrl({ ca, tlsMode }: DatabaseLogin, source: LoginSource): Promise<string | null> {
  if (ca === null && tlsMode === "verify-full") return null;
  if (ca === null || ca.form === "trust-store")
    throw new SqlError("refused", "", makeReason("jdbc-ca-missing"));
  if (ca.form === "inline") return ca.pem;
  const bytes = await readOnNode(source, ca.path);
  if (bytes === null) throw unreadableCa(ca.path, "ENOENT");
  return toPem(bytes);
}

async function readLocalCa(path: string): Promise<string> {
  const bytes = await readFile(path).catch((error: unknown) => {
    throw unreadableCa(path, errnoOf(error) ?? "EIO");
  });
  return toPem(bytes);
}

function unreadableCa(path: string, code: string): SqlError {
  return new SqlError(
    "refused",
    code,
    makeReason("database-ca-unreadable", { path, cause: foreignText(code) }),
  );
}

/**
 * Converts a CA file to PEM, because Java also accepts DER. The result is never empty, because TLS libraries would then trust the
 * public CAs.
 */
function toPem(bytes: Uint8Array): string {
  return Buffer.from(parsePem(bytes).blocks.length > 0 ? bytes : encodePem("CERTIFICATE", bytes)).toString();
}
