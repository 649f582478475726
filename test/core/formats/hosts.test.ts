// Which hosts count as the loopback interface, and for which hosts the SANs of a certificate are valid.
import { expect, it } from "vitest";
import { coversHost, isLoopback } from "../../../src/core/formats/hosts.ts";

it("recognizes a loopback host by its address, not by its first characters", () => {
  const local = ["localhost", "127.0.0.1", "127.8.9.10", "::1", "0:0:0:0:0:0:0:1"];
  const others = ["127.example.com", "127.0.0.256", "::10", "0.0.0.0", "localhost.example", ""];
  expect([...local, ...others].filter(isLoopback)).toEqual(local);
});

it("matches a host with a SAN in any spelling, and with a wildcard for one label of a name", () => {
  const names = ["api.example", "*.nodes.example", "fd00::1", "*.0.0.1", "*"];
  const covered = ["API.example", "m1.nodes.example", "fd00:0::1", "[fd00::1]"];
  const others = ["nodes.example", "a.m1.nodes.example", "10.0.0.1", "fd00::10", "m1"];
  expect([...covered, ...others].filter((host) => coversHost(names, host))).toEqual(covered);
});
