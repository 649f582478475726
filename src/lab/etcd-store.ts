// The fake API server's etcd client. Like the real one, it rereads its client certificate for every new connection, but reads the
// CA only once (k8s.io/apiserver/pkg/storage/storagebackend/factory/etcd3.go, etcd's pkg/transport).
import { readFileSync } from "node:fs";
import { isAppError } from "../core/model/errors.ts";
import { type GrpcConnection, openGrpc } from "../drivers/network/grpc.ts";
import { decodeMessage, encodeMessage, type ProtoField } from "../drivers/network/protobuf.ts";
import { type Flags, requireFlag } from "./flags.ts";

export interface EtcdStore {
  get(key: string): Promise<string | null>;
  put(key: string, value: string): Promise<void>;
  /** Deletes a key. Returns false if it did not exist. */
  delete(key: string): Promise<boolean>;
  /** Performs a read that requires a quorum. */
  ping(): Promise<void>;
  /** Returns the values of all keys below `prefix/`. */
  list(prefix: string): Promise<readonly string[]>;
}

const deadlineMs = 5000;

/** Opens an etcd client that verifies the server's chain, name and dates, as Go does. */
export function openStore(flags: Flags): EtcdStore {
  const { hostname, port } = new URL(requireFlag(flags, "etcd-servers").split(",")[0] ?? "");
  const host = hostname.replace(/^\[|\]$/g, "");
  const caPem = readFileSync(requireFlag(flags, "etcd-cafile"));
  const held: { connection: GrpcConnection | null } = { connection: null };

  function connect(): GrpcConnection {
    return openGrpc(
      {
        kind: "tls",
        host,
        port: Number(port),
        caPem,
        certificatePem: readFileSync(requireFlag(flags, "etcd-certfile")),
        keyPem: readFileSync(requireFlag(flags, "etcd-keyfile")),
      },
      { deadlineMs },
    );
  }

  async function call(method: string, fields: readonly ProtoField[]): Promise<Uint8Array> {
    held.connection ??= connect();
    const { connection } = held;
    try {
      return await connection.unary(`/etcdserverpb.KV/${method}`, encodeMessage(fields));
    } catch (error) {
      if (isAppError(error, "endpoint-unreachable")) {
        connection.close();
        if (held.connection === connection) held.connection = null;
      }
      throw error;
    }
  }

  return {
    // Field 2 of RangeResponse is `kvs`, and field 5 of KeyValue is `value`.
    get: async (key) => {
      const [found] = decodeMessage(await call("Range", [[1, "bytes", key]])).messages(2);
      return found ? found.text(5) : null;
    },
    put: async (key, value) => {
      await call("Put", [
        [1, "bytes", key],
        [2, "bytes", value],
      ]);
    },
    // Field 2 of DeleteRangeResponse is `deleted`.
    delete: async (key) => decodeMessage(await call("DeleteRange", [[1, "bytes", key]])).int(2) > 0n,
    // `0` is the character after `/`, so this range covers all keys below the prefix.
    list: async (prefix) => {
      const reply = await call("Range", [
        [1, "bytes", `${prefix}/`],
        [2, "bytes", `${prefix}0`],
      ]);
      return decodeMessage(reply)
        .messages(2)
        .map((found) => found.text(5));
    },
    ping: async () => {
      await call("Range", [
        [1, "bytes", "health"],
        [9, "varint", true],
      ]);
    },
  };
}
