// Which etcd members have the latest writes while none is healthy.
import { expect, it } from "vitest";
import { markNewestMembers } from "../../src/app/snapshot/probes/newest-members.ts";
import { bad } from "../../src/core/model/observation.ts";
import { foreignText } from "../../src/core/model/reason.ts";

it.each<[string, Record<string, (bigint | null)[]>, string[]]>([
  ["omits a member that stopped earlier", { m1: [5n, 5n], m2: [9n], m3: [9n] }, ["m2", "m3"]],
  ["includes a member that catches up", { m1: [5n, 12n], m2: [9n] }, ["m1", "m2"]],
  ["omits an unreadable database", { m1: [null], m2: [9n] }, ["m2"]],
  ["prefers none if all are unreadable", { m1: [null], m2: [null] }, []],
])("%s", async (_, reads, expected) => {
  const answer = { unreachable: bad(foreignText("ECONNREFUSED")) };
  const marked = await markNewestMembers(
    Object.keys(reads).map((node) => ({ node, answer })),
    async (node) => reads[node]?.shift() ?? null,
  );
  expect(marked.flatMap(({ node, hasNewestData }) => (hasNewestData ? node : []))).toEqual(expected);
});
