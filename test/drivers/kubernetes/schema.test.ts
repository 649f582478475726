import type { IPod } from "kubernetes-models/v1/Pod";
import { expect, it } from "vitest";
import * as s from "../../../src/drivers/kubernetes/resources/schema.ts";

it("reads absent and malformed fields as their defaults, and keeps their neighbours", () => {
  const parse = s.parser<IPod>()(s.object({ metadata: s.metadata }));
  expect(parse(null).metadata).toMatchObject({ name: "", creationTimestamp: null, ownerReferences: [] });
  const metadata = { name: "web", uid: 7, creationTimestamp: "soon", labels: { prototype: "a", b: 1 } };
  expect(parse({ metadata }).metadata).toMatchObject({ name: "web", uid: "", creationTimestamp: null });
  expect(parse({ metadata }).metadata.labels).toEqual({ prototype: "a" });
});

const misspelled = s.object({ spec: s.object({ containers: s.list(s.object({ imagee: s.text })) }) });
// @ts-expect-error A field that the model lacks must not compile.
s.parser<IPod>()(misspelled);
