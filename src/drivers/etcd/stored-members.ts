// Reads etcd's membership from its database. Unlike `--initial-cluster`, it includes members that joined later. Reading it needs
// no quorum.
import type { StoredMember } from "../../core/model/pki/inventory.ts";
import {
  arrayOrEmpty,
  tryParseJsonBytes,
  objectOrEmpty,
  stringOrEmpty,
} from "../../core/model/untrusted-json.ts";
import { BoltDamage, queryBolt, type ReadRange } from "./bolt-reader.ts";

/**
 * Returns the members listed in etcd's database file, ordered by URL. Returns null if the database cannot be read or lists no
 * members. Some versions, such as 3.5.16, never update an entry in this file, so a member that has moved keeps its first URL.
 */
export async function readStoredMembers(read: ReadRange): Promise<readonly StoredMember[] | null> {
  const members = await queryBolt(read, async (file) => {
    const removed = new Set<string>();
    for await (const { key } of file.entries("members_removed")) removed.add(parseId(key));
    // Before etcd 3.5 a restored snapshot keeps the members of its origin next to the new ones, usually under the same URLs.
    const byUrl = new Map<string, StoredMember>();
    for await (const { key, value } of file.entries("members")) {
      const member = parseMember(value);
      if (!removed.has(parseId(key)) && member !== null) byUrl.set(member.peerUrl, member);
    }
    return [...byUrl.values()];
  });
  if (members === null || members.length === 0) return null;
  return members.toSorted((one, other) => one.peerUrl.localeCompare(other.peerUrl, "en", { numeric: true }));
}

/** @throws BoltDamage if etcd has reused the page for another bucket */
function parseId(key: Buffer): string {
  const id = key.toString();
  if (!/^[\da-f]{1,16}$/.test(id)) throw new BoltDamage("a key is not a member ID");
  return id;
}

function parseMember(value: Uint8Array): StoredMember | null {
  const member = objectOrEmpty(tryParseJsonBytes(value));
  const peerUrl = stringOrEmpty(arrayOrEmpty(member["peerURLs"])[0]);
  if (!URL.canParse(peerUrl)) return null;
  return {
    name: stringOrEmpty(member["name"]),
    peerUrl,
    ...(member["isLearner"] === true && { isLearner: true }),
  };
}
