// Every reason has a Chinese translation, so that no English remains in a Chinese sentence.
import { describe, expect, it } from "vitest";
import type { Obstacle } from "../../src/core/model/checks/finding.ts";
import { decodeReason } from "../../src/core/model/decode-reason.ts";
import { toReasonWithLine, toFailureReason } from "../../src/core/model/error-reason.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { ReasonCode } from "../../src/core/model/reason-codes.ts";
import { foreignText, makeReason } from "../../src/core/model/reason.ts";
import type { CertificateAnomaly } from "../../src/core/pki/certificate.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { renderError } from "../../src/report/text/error-text.ts";
import { reasonCodes, sampleReason } from "../support/sample-reason.ts";
import { finding, validAt } from "./check-samples.ts";
import { owner } from "./samples.ts";

/** The same in every language: notations and names of programs. */
const notations: ReadonlySet<ReasonCode> = new Set([
  "expect-address",
  "expect-key-algorithm",
  "value-uri",
  "value-failpoint",
  "expect-failpoint",
  "expect-temporary-name",
  "expect-process-command",
  "flag-ipv6",
  "expect-object-name",
  "expect-workload-name",
  "expect-label-selector",
  "with-subject",
  "with-cause",
  "with-detail",
  "both",
]);

/** Terms and field names that a Chinese sentence keeps. */
const terms =
  /\b(?:jdbc:\w+|perennial\/rolling-update|allowPublicKeyRetrieval|as(?:-uid|-groups|-user-extra)?|ff|true|false|kind|Config|kubeconfig|name|port|command|image|data|metadata|spec|containers|KubeletConfiguration|Perl|Python|Recreate|Pod|Secret|kube-controller-manager|pods\/portforward|Kubernetes|perennial\/plan\/v1|id|uid|punycode|lb\.example|front-proxy-ca(?:=new)?|etcd-server|keep-key|copies all|copy|restart(?:-workloads)?|admin\.conf|known、all 或 none|verify|check|DIR|backup-to|backup-recipient|root|signed|cluster\.yaml|yaml|hosts|like|iproute2|sshd|process|no-probe|probe|root|openssl pkcs7|print_certs|inform|in|out|pem|UTCTime|GeneralizedTime|db8|base64|DEK-Info|cri|crictl|docker|nerdctl|ctr|openssl|AllowTcpForwarding|sh|requiretty|etcd|ssh|systemd|ExecStart|immutable|extends|profile|bbolt|WebSocket|shell|v1alpha2|kubelet|endpoint)\b/g;

describe("a reason in Chinese", () => {
  it.each(reasonCodes.filter((code) => !notations.has(code)))("%s", (code) => {
    const reason = sampleReason(code);
    const output = reasonText(reason, "zh");
    expect(output).toMatch(/[\u4e00-\u9fff]/);
    expect(output.replace(terms, "")).not.toMatch(/[a-z]{2,}/);
    for (const value of Object.values(reason.params)) expect(output).toContain(String(value));
    expect(output).not.toContain("{");
  });

  it("is translated when nested in another reason", () => {
    const nested = makeReason("certificate-at-line", {
      line: 3,
      cause: makeReason("at-byte", { cause: makeReason("der-length-truncated"), offset: 17 }),
    });
    const cases = [
      [nested, "der-length-truncated", /3.*17/],
      [makeReason("at-line", { cause: makeReason("bad-indent"), line: 9 }), "bad-indent", /9/],
      [makeReason("ca-key-state", { name: "etcd-ca", state: makeReason("broken") }), "broken", /etcd-ca/],
      [
        makeReason("with-subject", { subject: "ca", cause: makeReason("cannot-sign") }),
        "cannot-sign",
        /^ca：/,
      ],
    ] as const;
    for (const [outer, inner, data] of cases) {
      const text = reasonText(outer, "zh");
      expect(text).toContain(reasonText(makeReason(inner), "zh"));
      expect(text).toMatch(data);
      expect(text.replace(/^(?:etcd-)?ca/, "")).not.toMatch(/[a-z]/);
    }
  });

  it("leaves paths and unknown codes as they are", () => {
    for (const text of ["/etc/kubernetes/pki/ca.crt", "EUNKNOWN", "CN=kube-apiserver", ""])
      expect(reasonText(foreignText(text), "zh")).toBe(text);
  });

  it.each(["the volume is missing", "error 42", "etcdserver: the key is not there", "expired (twice)"])(
    "leaves another program's message as it is, although it looks like a template: %s",
    (message) => {
      expect(decodeReason(message).code).not.toBe("foreign-text");
      const refusal = new AppError("rpc-failed", {
        endpoint: "unix:///run/cri.sock",
        method: "Stop",
        status: 2,
        message: foreignText(message),
      });
      const error = new AppError("command-failed", { command: "crictl", reason: toFailureReason(refusal) });
      expect(renderError(error, "zh").error).toContain(message);
    },
  );

  it("marks foreign text that a parser's error carries", () => {
    expect(toReasonWithLine(new AppError("usage", { reason: foreignText("such an option") }))).toStrictEqual(
      makeReason("other-error", { cause: foreignText("such an option") }),
    );
    expect(toReasonWithLine(new AppError("key-unsupported", { algorithm: "X" }))).toEqual("key-unsupported");
  });

  it("appears in errors and findings, including actual and expected values", () => {
    const error = new AppError("value-invalid", {
      what: makeReason("value-duration"),
      value: "x",
      expected: makeReason("expect-duration"),
    });
    expect(renderError(error, "zh").error).toContain("30d、12h、8760h、1y");
    expect(renderError(error, "zh").error).not.toMatch(/[a-z]{2}/);
    const anomalies = {
      "serial-negative": 0,
      "serial-zero": 0,
      "serial-too-long": 0,
      "duplicate-extension": 0,
      "version-1": 0,
      "version-2": 0,
      "extensions-below-version-3": 0,
      "nul-in-name": 0,
      "name-string-invalid": 0,
      "validity-inverted": 0,
      "time-not-der": 0,
      "non-der-critical-false": 0,
      "critical-identifier": 0,
    } satisfies Record<CertificateAnomaly, 0>;
    for (const anomaly of Object.keys(anomalies)) {
      const one = finding("certificate-anomaly", { anomaly });
      expect(renderFinding(one, { at: validAt, nodes: ["m1"], root: "/" }, "zh").sentence).not.toContain(
        anomaly,
      );
    }
  });
});

describe("the advice when a renewal would be refused", () => {
  const obstacles: { readonly [C in Obstacle["code"]]: Extract<Obstacle, { readonly code: C }> } = {
    owned: { code: "owned", owner },
    observed: { code: "observed" },
    "kubelet-requests": { code: "kubelet-requests" },
    "no-original": { code: "no-original" },
    "no-authority": { code: "no-authority" },
    "original-unreadable": { code: "original-unreadable", original: "admin.conf" },
    "authority-elsewhere": { code: "authority-elsewhere", authority: "ca" },
    "kubelet-elsewhere": { code: "kubelet-elsewhere", authority: "ca", node: "m1" },
    "kubelet-bootstraps": { code: "kubelet-bootstraps", path: "/x", unit: "kubelet", isKubeadm: false },
    "authority-not-usable": { code: "authority-not-usable", authority: "ca" },
    "authority-recreatable": { code: "authority-recreatable", authority: "front-proxy-ca" },
    "node-not-joined": { code: "node-not-joined", node: "m1" },
    "not-read": { code: "not-read" },
    "key-encrypted": { code: "key-encrypted" },
  };

  it.each(Object.values(obstacles))(
    "$code: never advises the renewal by name, in either language",
    (obstacle) => {
      const one = finding("certificate-expired", { notAfter: validAt - 1000, obstacle });
      const context = { at: validAt, nodes: ["m1"], root: "/" };
      const [en, zh] = [renderFinding(one, context, "en").next, renderFinding(one, context, "zh").next];
      expect(en.length).toBeGreaterThan(0);
      expect(zh.length).toBe(en.length);
      for (const line of [...en, ...zh]) expect(line).not.toContain("perennial renew apiserver");
      for (const line of zh) expect(line).toMatch(/[\u4e00-\u9fff]/);
    },
  );
});
