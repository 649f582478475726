// Starting a server whose port another process takes first.
import { once } from "node:events";
import { createServer } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { withFreePorts } from "./free-ports.ts";

it("starts a server again with another port if its port is taken", async () => {
  const other = createServer();
  onTestFinished(() => void other.close());
  const port = await withFreePorts(1, async ([given]) => {
    if (other.listening) return given;
    await once(other.listen(given, "127.0.0.1"), "listening");
    throw new Error("exit code 1");
  });
  expect(other.address()).not.toMatchObject({ port });
});

it.each([
  ["bind: address already in use", 5],
  ["unknown flag", 1],
])("reports the failure '%s' after %i attempts", async (message, attempts) => {
  const start = vi.fn<() => Promise<void>>().mockRejectedValue(new Error(message));
  await expect(withFreePorts(1, start)).rejects.toThrow(message);
  expect(start).toHaveBeenCalledTimes(attempts);
});
