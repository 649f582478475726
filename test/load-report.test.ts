// The rules by which the end-to-end tests evaluate a run under load.
import { describe, expect, it } from "vitest";
import {
  findViolations,
  type LoadEvent,
  type LoadLimits,
  summarizeLoad,
  type Write,
} from "./e2e/cluster/load-report.ts";

function write(at: number, fields: Partial<Write> = {}): Write {
  const { writer = "kept-connection" } = fields;
  return { type: "write", writer, name: `${writer}-${at}`, started: at - 10, at, retries: 0, ...fields };
}

const stop = (host: string, at: number): LoadEvent => ({ type: "stopped", host, at });
const ready = (host: string, at: number): LoadEvent => ({ type: "ready", host, at });
const term = (number: number, at: number): LoadEvent => ({ type: "term", term: number, at });
const fail = (at: number, fields: Partial<Write> = {}): Write => write(at, { error: "EOF", ...fields });

const observed = [ready("m1", 0), term(2, 0)];
const steady = ["kept-connection", "new-connections"].flatMap((writer) =>
  Array.from({ length: 21 }, (_, second) => write(second * 1000, { writer })),
);
const stored = new Set(steady.map(({ name }) => name));

function listBrokenRules(events: readonly LoadEvent[], limits?: LoadLimits): readonly string[] {
  return findViolations(summarizeLoad([...observed, ...events], stored), limits).map(({ rule }) => rule);
}

describe("the evaluation of a run under load", () => {
  const stopped = stop("m1", 5000);

  it.each<[string, readonly LoadEvent[]]>([
    ["servers that stop one after the other", [stopped, ready("m1", 9000), stop("m2", 9100)]],
    ["two closed connections at a stop", [fail(4950), stopped, fail(5100)]],
    ["a server error at an election", [term(3, 5000), fail(5100, { status: 500 })]],
  ])("accepts %s", (_, events) => {
    expect(listBrokenRules([...steady, ...events])).toEqual([]);
  });

  it.each<[string, string, readonly LoadEvent[]]>([
    ["an acknowledged object that is missing", "lost-write", [write(5500)]],
    [
      "a stop before the last server is ready",
      "stopped-together",
      [stopped, stop("m2", 8900), ready("m1", 9000)],
    ],
    ["a failure long before a stop", "unexplained-failure", [fail(3500), stopped]],
    ["a failure long after a stop", "unexplained-failure", [stopped, fail(7500)]],
    ["a failure when the first term is read", "unexplained-failure", [fail(100)]],
    ["a failure when a member catches up", "unexplained-failure", [term(3, 1000), term(3, 9000), fail(9100)]],
    ["a third failure at one stop", "too-many-failures", [stopped, fail(5100), fail(5300), fail(5500)]],
    ["status 401 at a stop", "rejected", [stopped, fail(5100, { status: 401 })]],
    ["status 403 at a stop", "rejected", [stopped, fail(5100, { status: 403 })]],
    [
      "an untrusted server at a stop",
      "rejected",
      [stopped, fail(5100, { error: "x509: certificate has expired" })],
    ],
    [
      "a TLS alert at a stop",
      "rejected",
      [stopped, fail(5100, { error: "remote error: tls: bad certificate" })],
    ],
    ["an outage that lasts until the end", "long-gap", [stop("m1", 22_000), fail(22_100)]],
  ])("reports %s as %s", (_, rule, events) => {
    expect(listBrokenRules([...steady, ...events])).toEqual([rule]);
  });

  it("reports a long gap without a failed write", () => {
    expect(listBrokenRules(steady.toSpliced(5, 2))).toEqual(["long-gap"]);
  });

  it("reports a writer that wrote nothing", () => {
    expect(listBrokenRules(steady.slice(0, 21))).toEqual(["no-writes"]);
  });

  it("can forbid every failure", () => {
    expect(listBrokenRules([...steady, stopped, fail(5100)], { maxFailures: 0 })).toEqual([
      "too-many-failures",
    ]);
  });

  it.each(observed)("gives no result if the only observation is $type", (event) => {
    expect(() => summarizeLoad([event, ...steady], stored)).toThrow("failed to observe");
  });
});
