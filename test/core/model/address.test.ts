// The kind of an address depends on its location, and its released spelling is preserved.
import { describe, expect, it } from "vitest";
import {
  addressAt,
  decodeAddress,
  encodeAddress,
  formatAddress,
  formatRowPath,
} from "../../../src/core/model/address.ts";

const node = { node: "m1" };
const hosted = { node: "demo", storesObjects: true } as const;

describe("the kind of an address", () => {
  it("depends on the location, not on the form of the path", () => {
    const path = "/mesh/secrets/certs/tls.crt";
    expect(addressAt(node, path).kind).toBe("file");
    expect(addressAt(hosted, path)).toMatchObject({
      kind: "object",
      object: { group: "", resource: "secrets", namespace: "mesh", name: "certs" },
      field: "tls.crt",
    });
  });

  it("is a whole object for a workload", () => {
    expect(addressAt(hosted, "/mesh/deployments/web")).toMatchObject({
      object: { group: "apps", resource: "deployments", namespace: "mesh", name: "web" },
      field: null,
    });
  });

  it.each([
    "",
    "/etc/ssl/ca.crt",
    "/mesh/secrets",
    "/mesh/secrets/../x",
    "/mesh/deployments/web/x",
    "/a/secrets/b/c/d",
  ])("names no object for the path %j", (path) => {
    expect(addressAt(hosted, path)).toMatchObject({ kind: "object", object: null, field: null });
  });

  it("is a database row below the file with the connection settings", () => {
    const row = { database: "shop", table: "info", keyColumn: "key", key: "a/b=c%", column: "value" };
    expect(formatRowPath(row)).toBe("/shop/info/key=a%2fb%3dc%25/value");
    const address = addressAt(node, `/etc/db.properties!${formatRowPath(row)}`);
    expect(address).toMatchObject({ kind: "row", file: "/etc/db.properties", row });
    expect(decodeAddress(formatAddress(address))).toEqual(address);
    expect(addressAt(node, "/etc/db.properties!/shop")).toMatchObject({ kind: "row", row: null });
  });

  it("is a file for the operator's own files, in any location", () => {
    expect(decodeAddress("answer::/home/signed!/a.crt").kind).toBe("file");
    expect(decodeAddress("answer:demo:/mesh/secrets/certs/tls.crt", hosted).kind).toBe("file");
  });
});

it.each([
  [node, "/etc/kubernetes/admin.conf"],
  [node, "/etc/db.properties!/shop/info/key=a/value"],
  [hosted, "/mesh/secrets/certs/tls.crt"],
])("keeps the released text and JSON of %j %s", (place, path) => {
  const address = addressAt(place, path);
  expect(formatAddress(address)).toBe(`file:${place.node}:${path}`);
  expect(encodeAddress(address)).toStrictEqual({ store: "file", node: place.node, path });
});
