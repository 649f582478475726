// Writes to API objects, where the server's response could reveal a key.
import { expect, it } from "vitest";
import { AppError } from "../../../src/core/model/errors.ts";
import { toApiObject } from "../../../src/drivers/kubernetes/object-fields.ts";
import { openObjects } from "../../../src/drivers/kubernetes/objects.ts";
import { keyPem, makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { years } from "../../support/machine-time.ts";
import { memoryCluster, refusal } from "../../support/memory-cluster.ts";

it.each<[string, (pem: Buffer) => string]>([
  ["PEM", (pem) => JSON.stringify(pem.toString())],
  ["base64", (pem) => `"${pem.toString("base64")}`],
  ["a Go byte slice", (pem) => `"[]byte{${[...pem].map((byte) => `0x${byte.toString(16)}`).join(", ")}}`],
  ["decimal bytes", (pem) => `"${[...pem].join(" ")}`],
])("removes a value that a rejection quotes as %s", async (_, quote) => {
  const pem = Buffer.from(keyPem(await makeAuthority("ca", "ECDSA-P256", years)));
  const cluster = memoryCluster();
  cluster.fail = (_verb, path) => {
    throw new AppError("api-refused", {
      ...refusal(422, path).params,
      message: `Invalid value: ${quote(pem)}`,
    });
  };
  const object = toApiObject(
    { group: "", version: "v1", resource: "secrets" },
    { metadata: { namespace: "a", name: "b" } },
  );

  await expect(openObjects(cluster.client, {}).write(object.ref, "1", [])).rejects.toMatchObject({
    params: { status: 422, message: 'Invalid value: "...' },
  });
});
