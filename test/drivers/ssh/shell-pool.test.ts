// The queue of a host whose login fails. test/contract/host-contract.ts covers working shells.
import { expect, it } from "vitest";
import { createShellPool } from "../../../src/drivers/ssh/shell-pool.ts";

it("fails all waiting scripts after one failed login, and tries again for a later script", async () => {
  let logins = 0;
  const pool = createShellPool({
    size: 2,
    open: () => Promise.reject(new Error(`login ${++logins}`)),
    isFull: () => false,
    terminate: () => Promise.resolve(true),
  });
  const options = { input: new Uint8Array(), timeoutMs: 1000, limitBytes: 0, signal: undefined };
  const run = () => pool.run(":", options).catch(String);

  expect(new Set(await Promise.all(Array.from({ length: 11 }, run)))).toEqual(new Set(["Error: login 1"]));
  expect(await run()).toBe("Error: login 2");
});
