// Which hosts count as the loopback interface.
import { expect, it } from "vitest";
import { isLoopback } from "../../../src/core/formats/hosts.ts";

it("recognizes a loopback host by its address, not by its first characters", () => {
  const local = ["localhost", "127.0.0.1", "127.8.9.10", "::1", "0:0:0:0:0:0:0:1"];
  const others = ["127.example.com", "127.0.0.256", "::10", "0.0.0.0", "localhost.example", ""];
  expect([...local, ...others].filter(isLoopback)).toEqual(local);
});
