// Log lines as pasted from terminals, pagers and localized journals.
import { describe, expect, it } from "vitest";
import { parseLine } from "../../../../src/core/checks/diagnose/log-lines.ts";
import { createLogReader } from "../../../../src/core/checks/diagnose/log-reader.ts";
import { parseMonthAndDay } from "../../../../src/core/checks/diagnose/log-times.ts";
import { recogniseLine } from "../../../../src/core/checks/diagnose/symptoms.ts";
import { createTally } from "../../../../src/core/checks/diagnose/tally.ts";

const message = "x509: certificate has expired or is not yet valid";
const localTime = ({ month, day, clock }: { month: number; day: number; clock: string }): number =>
  Date.parse(`2026-${String(month).padStart(2, "0")}-${String(day).padStart(2, "0")}T${clock}Z`);

function symptoms(text: string) {
  const tally = createTally(recogniseLine);
  const reader = createLogReader({ source: "-", component: null }, tally);
  // Chunks that end at arbitrary positions.
  for (let from = 0; from < text.length; from += 50) reader.push(text.slice(from, from + 50));
  reader.end();
  return tally.symptoms();
}

/** Wraps the text like a terminal of the given width. */
function wrapped(text: string, columns: number): string {
  return text.replace(new RegExp(`.{${columns}}`, "g"), "$&\n");
}

describe("a line of the journal", () => {
  it.each([
    ["Dec 18", 12],
    ["12月 18", 12],
    ["12월 18", 12],
    ["déc. 18", 12],
    ["18 déc.", 12],
    ["18. Dez", 12],
    ["Mär  8", 3],
    ["8 août", 8],
    ["июн 18", 6],
  ])("is read with its date in any language: %s", (date, month) => {
    const line = parseLine(`${date} 10:22:10 m1 kubelet[846]: ${message}`, 1, {
      source: "-",
      component: null,
      localTime,
    });
    expect(parseMonthAndDay(date)?.month).toBe(month);
    expect(line).toMatchObject({ component: "kubelet", message, isYearGuessed: true });
    expect(line?.at).toBe(localTime({ month, day: date.includes("18") ? 18 : 8, clock: "10:22:10" }));
  });

  it.each([
    ["short-full", `Fri 2026-12-18 10:22:10 CST m1 kubelet[846]: ${message}`, "kubelet"],
    ["short-monotonic", `[ 1234.567890] m1 kubelet[846]: ${message}`, "kubelet"],
    [
      "json",
      JSON.stringify({
        MESSAGE: message,
        SYSLOG_IDENTIFIER: "kubelet",
        __REALTIME_TIMESTAMP: "1797560530000000",
      }),
      "kubelet",
    ],
    [
      "json with unprintable characters",
      JSON.stringify({
        MESSAGE: [...Buffer.from(`\u001b[31m${message}`)],
        _SYSTEMD_UNIT: "kubelet.service",
      }),
      "kubelet",
    ],
    ["json-pretty", `\t"MESSAGE" : "${message}",`, null],
    ["verbose", `    MESSAGE=${message}`, null],
    ["in colours", `\u001b[0;1;31mDec 18 10:22:10 m1 kubelet[846]: ${message}\u001b[0m`, "kubelet"],
    ["containerd's own", `time="2026-12-18T10:22:10.1+08:00" level=error msg="${message}"`, null],
    [
      "of kubectl --prefix",
      `[pod/kube-apiserver-m1/kube-apiserver] E1218 10:22:10.000001       1 a.go:1] ${message}`,
      "kube-apiserver",
    ],
    [
      "of the JSON format of klog",
      JSON.stringify({ ts: 1797560530123.4, v: 0, msg: "failed", err: message }),
      null,
    ],
  ])("is parsed as %s", (_, raw, component) => {
    const line = parseLine(raw, 1, { source: "-", component: null });
    expect(line?.component).toBe(component);
    expect(line && recogniseLine(line)?.code).toBe("expired");
  });
});

describe("a line that a terminal wrapped", () => {
  const long =
    'E1218 17:34:05.877039   15599 reflector.go:138] factory.go:134: failed to list *v1.Node: Get "https://api.corp.example.org:6443/api/v1/nodes?limit=500": x509: certificate is valid for kubernetes, kubernetes.default, kubernetes.default.svc, lb.example.internal, m1, not api.corp.example.org';

  it.each([80, 100, 120])("is rejoined (%i columns)", (columns) => {
    expect(symptoms(`$ journalctl\n${wrapped(long, columns)}\n$ `)).toMatchObject([
      { code: "wrong-name", params: { wanted: "api.corp.example.org", port: 6443 } },
    ]);
  });

  it("reports no name when part of it may be missing", () => {
    const cut = long.slice(0, -"mple.org".length);
    const [symptom] = symptoms(`${cut}\nmple.org\n`);
    expect(symptom).toMatchObject({ params: { wanted: "api.corp.exa", isCut: true } });
  });

  it("is recognized when the break is inside the error message", () => {
    const text = `E1218 17:34:05.877039   15599 a.go:1] Get "https://192.0.2.11:6443/api/v1/nodes": x509: certificate has exp\nired or is not yet valid\n`;
    expect(symptoms(text)).toMatchObject([{ code: "expired", params: { port: 6443 } }]);
  });

  it("is not mixed up with the next message", () => {
    const lines = Array.from(
      { length: 4 },
      (_, index) => `remote error: tls: bad certificate from the peer at 192.0.2.${index + 1}`,
    );
    expect(symptoms(lines.join("\n"))).toMatchObject([{ code: "refused-by-peer", count: 4 }]);
    const two = `x509: certificate is valid for a.example, b.example, c.example, not d.example\nError: something else\n`;
    expect(symptoms(two)[0]?.params).toEqual({
      names: ["a.example", "b.example", "c.example"],
      wanted: "d.example",
    });
  });
});

describe("a truncated line", () => {
  it("is not confused with a line of a stack trace", () => {
    expect(symptoms("Dec 25 05:51:30 m1 kube-apiserver[71]: crypto/tls.(*Conn).readRecord(...)")).toEqual([]);
  });

  it.each([
    "Dec 18 17:33:58 m1 kubelet[5785]: E1218 17:33:58.436269    5785 bootstrap.go:265] part of the existing bootstrap cl...00 UTC",
    "Dec 18 17:33:58 m1 kubelet[5785]: E1218 17:33:58.436269    5785 bootstrap.go:265] part of the existing bootstrap cl…00 UTC",
    "Dec 18 17:33:58 m1 kubelet[5785]: E1218 17:33:58.436269    5785 bootstrap.go:265] part of the existing bootstrap client cert>",
  ])("is reported as truncated: %s", (line) => {
    expect(symptoms(line)).toMatchObject([{ code: "shortened", params: { subject: "kubelet" } }]);
  });

  it("never yields a partial name", () => {
    const line =
      "Dec 18 17:33:58 m1 kubelet[5785]: x509: certificate is valid for kubernetes, m1, not api.corp.exa>";
    expect(symptoms(line)).toMatchObject([{ code: "wrong-name", params: { isCut: true } }]);
  });

  it("is not confused with a progress message that ends in an ellipsis", () => {
    expect(symptoms("Dec 18 17:33:58 m1 kubelet[5785]: Waiting for caches to sync...")).toEqual([]);
  });
});

it.each([
  ["8443", "connect: connection refused", "connection-refused"],
  ["10250", "connect: connection refused", "connection-refused"],
  ["6443", "i/o timeout", "unreachable"],
])("does not take an aggregated API on port %s for a component", (port, cause, code) => {
  const error = `dial tcp 10.244.1.7:${port}: ${cause}`;
  const aggregated = `v1beta1.metrics.k8s.io failed with: failing or missing response from https://10.244.1.7:${port}/apis`;

  expect(symptoms(`${error}\n`)).toMatchObject([{ code }]);
  expect(symptoms(`${aggregated}: ${error}\n`)).toEqual([]);
});
