import { once } from "node:events";
import { get } from "node:https";
import { connect } from "node:net";
import { describe, expect, it } from "vitest";

// Linux routes no packet from this address to another machine, even if the guard is broken.
const localAddress = "127.0.0.1";

describe("the hosts of fixtures", () => {
  it.each([
    ["TCP", () => connect({ host: "192.0.2.11", port: 6443, localAddress })],
    ["HTTPS", () => get("https://192.0.2.11:6443", { localAddress })],
  ])("are not contacted over %s", async (_, open) => {
    const [error] = await once(open(), "error");
    expect(error).toMatchObject({
      code: "ENETUNREACH",
      message: expect.stringContaining("blocked in tests"),
    });
  });
});
