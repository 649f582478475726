// TKEStack nodes: what is detected, reported, left unchanged, and left to the operator.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { now, node, planOf } from "./tkestack-support.ts";

async function findingsOf(root: string, ...args: readonly string[]) {
  const { out } = await runCli(["check", "--root", root, "-o", "json", ...args], { now });
  return JSON.parse(out) as {
    readonly perennial: { readonly profile: string };
    readonly findings: readonly { readonly code: string; readonly params: object; readonly path?: string }[];
  };
}

describe("a TKEStack control-plane node", () => {
  it("is detected, along with the platform cluster that it belongs to", async () => {
    const { perennial, findings } = await findingsOf(node());
    expect(perennial.profile).toBe("tkestack");
    expect(findings.find(({ code }) => code === "platform-recognised")?.params).toEqual({
      platform: "tkestack",
      role: "global",
      cluster: { name: "global", source: "/etc/kubernetes/admin.conf" },
    });
    const standalone = await findingsOf(node({ cluster: "cls-7x2k9" }));
    expect(standalone.findings.find(({ code }) => code === "platform-recognised")?.params).toMatchObject({
      role: "standalone",
      cluster: { name: "cls-7x2k9" },
    });
  });

  it("keeps the platform's token-based kubeconfig unchanged, and reports that once", async () => {
    const root = node();
    const { findings } = await findingsOf(root);
    expect(findings.filter(({ code }) => code === "token-kubeconfig-left")).toMatchObject([
      { params: { path: "/root/.kube/config" } },
    ]);
    expect(findings.filter(({ code }) => code === "credential-without-certificate")).toEqual([]);
    const before = readFileSync(join(root, "root/.kube/config"));
    const { out } = await runCli(["renew", "--root", root, "--yes", "--key-algorithm", "ECDSA-P256"]);
    expect(out).toMatch(
      catalogPattern(en.plan.notices["token-kubeconfig-left"], {
        paths: ["/root/.kube/config"],
        platform: "tkestack",
      }),
    );
    expect(readFileSync(join(root, "root/.kube/config"))).toEqual(before);
  });

  it("is warned of the platform's own renewal", async () => {
    const { notices } = await planOf(node());
    expect(notices).toContainEqual({
      code: "platform-renews",
      platform: "tkestack",
      role: "global",
      cluster: "global",
    });
    const args = await runCli(["plan", "--root", node()], { now });
    expect(args.out).toContain("EnsureRenewCerts");
  });

  it("is detected as kubeadm if it has no TKEStack files, and --profile tkestack is refused", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    expect((await findingsOf(root)).perennial.profile).toBe("kubeadm");
    const { findings } = await findingsOf(root, "--profile", "tkestack");
    expect(findings.map(({ code }) => code)).toContain("platform-left-alone");
    const { code, err } = await runCli(["plan", "--root", root, "--profile", "tkestack"], { now });
    expect(code).toBe(4);
    expect(err).toMatch(catalogPattern(en.refusals["platform-not-here"]));
    expect(err).toContain(`perennial plan --profile kubeadm --root ${root}`);
  });

  it("is not changed if its files or the operator specify a platform older than 1.2.5", async () => {
    const old = node({ cluster: "global", isOld: true });
    const { code, err } = await runCli(["plan", "--root", old], { now });
    expect(code).toBe(4);
    expect(err).toMatch(
      catalogPattern(en.refusals["platform-too-old"], {
        version: null,
        path: "/etc/kubernetes/kubeadm-config.yaml",
      }),
    );
    expect(
      (await findingsOf(old)).findings.find((one) => one.code === "platform-left-alone")?.params,
    ).toEqual({
      platform: "tkestack",
      why: { code: "too-old", version: null, path: "/etc/kubernetes/kubeadm-config.yaml" },
    });
    expect((await planOf(old, "--set", "tkeVersion=1.3.0")).refusals).toEqual([]);
    expect((await planOf(node(), "--set", "tkeVersion=v1.2.4")).refusals).toMatchObject([
      { code: "platform-too-old", detail: "v1.2.4" },
    ]);
    expect((await planOf(old, "--profile", "kubeadm")).refusals).toEqual([]);
  });
});

describe("copies that only the API of TKEStack holds", () => {
  it("become ordered manual steps only if their original is renewed", needs("openssl"), async () => {
    const root = node();
    const { manual = [], digest } = await planOf(root);
    expect(manual).toEqual([
      {
        kind: "manual",
        id: "m1/manual/tke-certs",
        node: "m1",
        name: "tke-certs",
        source: "m1/apiserver-etcd-client",
        store: "config-map",
        namespace: "tke",
        object: "certs",
        certificate: "etcd.crt",
        key: "etcd.key",
        files: {
          certificate: "/etc/kubernetes/pki/apiserver-etcd-client.crt",
          key: "/etc/kubernetes/pki/apiserver-etcd-client.key",
        },
        oldSerialHex: serialOf(join(root, "etc/kubernetes/pki/apiserver-etcd-client.crt")),
        role: "global",
        cluster: "global",
      },
      expect.objectContaining({
        id: "m1/manual/cluster-credential",
        store: "cluster-credential",
        certificate: "etcdAPIClientCert",
        key: "etcdAPIClientKey",
      }),
    ]);
    expect((await planOf(root, "apiserver")).manual).toBeUndefined();
    const elsewhere = await planOf(node({ cluster: "cls-7x2k9" }));
    expect(elsewhere.manual?.map(({ name }) => name)).toEqual(["cluster-credential"]);
    // Manual steps are part of what is approved.
    const { manual: _, ...without } = await planOf(root);
    const { digestOfPlan } = await import("../../src/core/plan/common/digest.ts");
    expect(digestOfPlan(without)).not.toBe(digest);
  });

  it("are in the plan, the runbook, the script and the closing lines, in both languages", async () => {
    const root = node();
    for (const args of [[], ["--runbook"], ["--script"]]) {
      const { out } = await runCli(["plan", "--root", root, ...args], { now });
      expect(out).toContain("kubectl get -n tke cm certs -o yaml > certs.bak.yaml");
      expect(out.indexOf("certs.bak.yaml")).toBeLessThan(out.indexOf("kubectl replace -f new.json"));
      expect(out).toContain("clustercredentials.platform.tkestack.io");
    }
    const chinese = await runCli(["plan", "--root", root], { now, lang: "zh" });
    expect(chinese.out).toContain(
      "ConfigMap tke/certs 的 etcd.crt 与 etcd.key：m1/apiserver-etcd-client 的副本",
    );
    const renewed = await runCli(["renew", "--root", root, "--yes", "--key-algorithm", "ECDSA-P256"]);
    expect(renewed.code).toBe(0);
    expect(renewed.out).toMatch(
      catalogPattern(
        en.plan.manual.left,
        "ConfigMap tke/certs (etcd.crt, etcd.key), ClusterCredential (global) (etcdAPIClientCert, etcdAPIClientKey)",
      ),
    );
    const report = await runCli(["runs", "report", "last", "--root", root]);
    expect(report.out).toContain("kubectl get -n tke cm certs -o yaml > certs.bak.yaml");
  });
});

function serialOf(path: string): string {
  return execFileSync("openssl", ["x509", "-in", path, "-noout", "-serial"], { encoding: "utf8" })
    .trim()
    .replace("serial=", "")
    .toLowerCase();
}
