// Messages for incomplete kubeconfigs and for API server rejections, in both languages.
import { describe, expect, it } from "vitest";
import { AppError } from "../../src/core/model/errors.ts";
import type { KubeconfigFault } from "../../src/core/model/faults.ts";
import { foreignText, noReason } from "../../src/core/model/reason.ts";
import { en } from "../../src/report/catalog/en.ts";
import { formatError } from "../../src/report/text/error-text.ts";

const faults = {
  malformed: "empty",
  "no-context": "one, two",
  "context-unknown": "one, two",
  "cluster-unknown": "blue",
  "user-unknown": "me",
  "server-not-https": "ftp://localhost",
  "file-unreadable": "/k/ca.crt: ENOENT",
  "proxy-unsupported": "socks4://p",
  "auth-provider": "gcp",
  "plugin-version": "client.authentication.k8s.io/v1alpha1",
  "plugin-interactive": "login",
  "plugin-failed": "login: log in first",
  "plugin-answer": "login",
  "token-invalid": "",
  "oidc-expired": "",
  "oidc-failed": "https://idp: invalid_grant",
  "oidc-read-only": "EROFS",
} as const satisfies Readonly<Record<KubeconfigFault, string>>;

describe("a kubeconfig that cannot be used", () => {
  it.each(Object.entries(faults) as readonly [KubeconfigFault, string][])(
    "is reported with the entry and the problem: %s",
    (fault, detail) => {
      const error = new AppError("kubeconfig-unusable", {
        path: "/k/config",
        entry: "users/me",
        fault,
        detail: foreignText(detail),
      });
      const [english, chinese] = [formatError(error, "en"), formatError(error, "zh")];
      expect(english).toMatch(/^error: \/k\/config, users\/me: .{10,}\nhint: .{10,}\n$/);
      expect(chinese).toMatch(
        /^error: \/k\/config，users\/me：.*\p{Script=Han}.*\nhint: .*\p{Script=Han}.*\n$/u,
      );
      // The program's own text is translated into Chinese.
      for (const text of fault === "malformed" ? [english] : [english, chinese])
        expect(text).toContain(detail.split(/[:,]/)[0]);
    },
  );
});

describe("a request that an API server rejects", () => {
  const refused = (status: number, more: object = {}): AppError =>
    new AppError("api-refused", {
      server: "https://10.0.0.1:6443",
      verb: "list",
      path: "/api/v1/namespaces/shop/secrets",
      status,
      reason: noReason,
      message: "",
      kubectl: [],
      credentials: "/root/.kube/config",
      ...more,
    });

  it.each([
    [refused(401), "perennial inspect /root/.kube/config"],
    [refused(401, { credentials: null }), "pod"],
    [refused(403), "kubectl auth can-i list secrets -n shop"],
    [refused(404), "kubectl api-resources --api-group="],
    [refused(404, { verb: "create" }), "namespace"],
    [refused(409), en.actions["repeat-after-conflict"]],
    [refused(503), en.actions["query-health"]],
    [refused(422), en.actions["request-rejected"]],
  ])("is reported with a hint: %s", (error, help) => {
    const hint = (lang: "en" | "zh"): string | undefined => formatError(error, lang).split("\nhint: ")[1];
    expect(hint("en")).toContain(help);
    expect(hint("zh")).toMatch(/\p{Script=Han}/u);
    if (/^(?:kubectl|perennial) /.test(help)) expect(hint("zh")).toContain(help);
  });
});
