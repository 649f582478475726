// `inspect` on very large and deeply nested input.
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { spentMs } from "../core/formats/support.ts";
import { pki } from "../support/hostile.ts";
import { at, inspect, items } from "./inspect-support.ts";

describe("inspect", () => {
  it("reads and lists 10,000 certificates in bounded time", async () => {
    const crt = readFileSync(at(`${pki}/front-proxy-client.crt`));
    const input = Buffer.concat(Array.from({ length: 10_000 }, () => crt));
    const before = spentMs();
    expect(await items(["-"], { input })).toHaveLength(10_000);
    expect(spentMs() - before).toBeLessThan(60_000);
  });
});

describe("inspect of kubectl output", () => {
  it.each<readonly [string, string]>([
    [
      "aliases upon aliases",
      `kind: Secret\na: &a [x,x,x,x,x,x,x,x,x]\n${"bcdefghi".replaceAll(/./g, (name) => `${name}: &${name} [${`*${String.fromCharCode(name.charCodeAt(0) - 1)},`.repeat(9)}]\n`)}`,
    ],
    [
      "8 MB of values",
      `kind: Secret\ndata:\n${Array.from({ length: 80_000 }, (_, i) => `  k${i}: ${"QUFB".repeat(20)}\n`).join("")}`,
    ],
    [
      "a prototype",
      '{"kind":"Secret","data":{"__proto__":"QQ==","constructor":"QQ=="},"metadata":{"__proto__":{"name":"x"}}}',
    ],
    ["10,000 levels", `{"kind":"List","items":${"[".repeat(10_000)}`],
  ])("takes bounded time for %s, and finds nothing", async (_, input) => {
    const before = spentMs();
    expect((await inspect(["-"], { input: Buffer.from(input) })).code).toBe(3);
    expect(spentMs() - before).toBeLessThan(10_000);
  });
});
