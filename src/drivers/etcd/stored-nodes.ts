// Reads Kubernetes Node objects from etcd's database, to list the nodes while the API is down.
import {
  type RegisteredNode,
  registeredNode,
  registeredNodeFromJson,
} from "../../core/model/cluster/registered-node.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";
import { tryParseJsonBytes, objectOrEmpty } from "../../core/model/untrusted-json.ts";
import { decodeMessage, type ProtoMessage } from "../network/protobuf.ts";
import { queryBolt, type ReadRange } from "./bolt-reader.ts";

/** The API server stores nodes under `PREFIX/minions/NAME`. */
const nodesDirectory = "/minions/";
/** The key is the first field of an entry, so a prefix of this length shows whether the entry is a Node. */
const keyPrefixBytes = 256;
/** A revision has 17 bytes; one more marks a deletion (etcd, mvcc/kvstore.go). */
const tombstoneKeyBytes = 18;
const protobufMagic = "k8s\0";

/**
 * Returns up to `limit` Node objects from etcd's database file, or null if the database cannot be read. Objects that are
 * encrypted at rest are not included.
 */
export function readStoredNodes(
  read: ReadRange,
  limit = Number.POSITIVE_INFINITY,
): Promise<readonly RegisteredNode[] | null> {
  return queryBolt(read, async (file) => {
    const newest = new Map<string, RegisteredNode | null>();
    let count = 0;
    // The bucket is ordered by revision, so the first entry seen for a key is its current state.
    for await (const { key: revision, value } of file.entries("key")) {
      if (!value.subarray(0, keyPrefixBytes).includes(nodesDirectory)) continue;
      const entry = attempt(() => decodeMessage(value));
      if (isAppError(entry) || newest.has(entry.text(1))) continue;
      const node = revision.length === tombstoneKeyBytes ? null : attempt(() => decodeNode(entry.bytes(5)));
      newest.set(entry.text(1), isAppError(node) ? null : node);
      if (node !== null && !isAppError(node)) count += 1;
      if (count >= limit) break;
    }
    return [...newest.values()].filter((node) => node !== null);
  });
}

/** Field numbers: runtime.Unknown, core/v1 Node and meta/v1 ObjectMeta in Kubernetes' generated.proto files. */
function decodeNode(stored: Uint8Array): RegisteredNode | null {
  if (Buffer.from(stored.subarray(0, protobufMagic.length)).toString("latin1") !== protobufMagic) {
    const object = objectOrEmpty(tryParseJsonBytes(stored));
    return object["kind"] === "Node" ? registeredNodeFromJson(object) : null;
  }
  const envelope = decodeMessage(stored.subarray(protobufMagic.length));
  if (envelope.message(1)?.text(2) !== "Node") return null;
  const node = envelope.message(2);
  const metadata = node?.message(1);
  const pair = (message: ProtoMessage): readonly [string, string] => [message.text(1), message.text(2)];
  return registeredNode({
    name: metadata?.text(1) ?? "",
    labels: new Map(metadata?.messages(11).map(pair)),
    addresses: node?.message(3)?.messages(5).map(pair) ?? [],
  });
}
