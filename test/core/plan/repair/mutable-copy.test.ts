import { expect, it } from "vitest";
import type { InClusterFacts } from "../../../../src/core/checks/in-cluster/facts.ts";
import { findReplacedSecret } from "../../../../src/core/plan/repair/mutable-copy.ts";
import { makeFacts, makeSecret } from "../../../support/in-cluster-facts.ts";

const original = { ...makeSecret("tls", {}), isImmutable: true };
const copy = makeSecret("tls-mutable", {}).metadata.ref;

it("finds the unused immutable Secret that a copy has replaced", () => {
  expect(findReplacedSecret(copy, makeFacts({ stored: [original] }))).toBe(original.metadata.ref);
});

it.each<[string, Partial<InClusterFacts>]>([
  ["is mutable", { stored: [makeSecret("tls", {})] }],
  [
    "is in another namespace",
    { stored: [{ ...makeSecret("tls", {}, { namespace: "a" }), isImmutable: true }] },
  ],
  ["is still in use", { users: new Map([["secrets/shop/tls", ["deployment/shop/web"]]]) }],
  ["may have users that could not be listed", { hasAllUsers: false }],
])("ignores a Secret that %s", (_, changes) => {
  expect(findReplacedSecret(copy, makeFacts({ stored: [original], ...changes }))).toBeNull();
});
