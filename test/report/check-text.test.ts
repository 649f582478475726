// The text output of `check`: kubeadm's tables byte for byte, and the additional parts in both languages.
import { describe, expect, it } from "vitest";
import { displayWidth } from "../../src/core/model/display-width.ts";
import { en } from "../../src/report/catalog/en.ts";
import { renderCheck } from "../../src/report/text/checks/check-text.ts";
import { authorityRow, certificateRow, finding, validAt, validCheck } from "./check-samples.ts";

const plain = { lang: "en", wide: false, color: false } as const;
const day = 86_400_000;

/** What kubeadm 1.20.2 printed for the fixture kubeadm-valid, with `ca` in the kubeconfig rows as since 1.24. */
const kubeadmText = `\
CERTIFICATE                EXPIRES                  RESIDUAL TIME   CERTIFICATE AUTHORITY   EXTERNALLY MANAGED
admin.conf                 Nov 22, 2027 15:35 UTC   364d            ca                      no${"      "}
apiserver                  Nov 22, 2027 15:35 UTC   364d            ca                      no${"      "}
apiserver-etcd-client      Nov 22, 2027 15:35 UTC   364d            etcd-ca                 no${"      "}
apiserver-kubelet-client   Nov 22, 2027 15:35 UTC   364d            ca                      no${"      "}
controller-manager.conf    Nov 22, 2027 15:35 UTC   364d            ca                      no${"      "}
etcd-healthcheck-client    Nov 22, 2027 15:35 UTC   364d            etcd-ca                 no${"      "}
etcd-peer                  Nov 22, 2027 15:35 UTC   364d            etcd-ca                 no${"      "}
etcd-server                Nov 22, 2027 15:35 UTC   364d            etcd-ca                 no${"      "}
front-proxy-client         Nov 22, 2027 15:35 UTC   364d            front-proxy-ca          no${"      "}
scheduler.conf             Nov 22, 2027 15:35 UTC   364d            ca                      no${"      "}

CERTIFICATE AUTHORITY   EXPIRES                  RESIDUAL TIME   EXTERNALLY MANAGED
ca                      Nov 19, 2036 15:35 UTC   9y              no${"      "}
etcd-ca                 Nov 19, 2036 15:35 UTC   9y              no${"      "}
front-proxy-ca          Nov 19, 2036 15:35 UTC   9y              no${"      "}
`;

describe("check as text", () => {
  it("prints kubeadm's two tables byte for byte, then the scope and the result", () => {
    expect(renderCheck(validCheck(), plain)).toBe(
      `${kubeadmText}\n${en.check.searched}\n${en.check.allWell(10, 3, "m1", validAt)}${en.check.firstEnd("admin.conf", Date.parse("2027-11-22T15:35Z"), "364d")}\n`,
    );
  });

  it("has Chinese headers, dates and text in Chinese, with English only in names", async () => {
    const text = renderCheck(validCheck(), { ...plain, lang: "zh" });
    await expect(text).toMatchFileSnapshot("golden/check-sample-valid.zh.txt");
    expect(text).not.toMatch(/EXPIRES|RESIDUAL|Nov|<invalid>/);
  });

  it("marks missing, unreadable, broken and expired rows", () => {
    const gone = { notBefore: null, notAfter: null } as const;
    const text = renderCheck(
      validCheck({
        certificates: [
          certificateRow("apiserver", "ca", { notAfter: validAt - day }),
          certificateRow("etcd-peer", "etcd-ca", { state: "missing", ...gone }),
          certificateRow("etcd-server", "etcd-ca", { state: "unreadable", ...gone }),
          certificateRow("admin.conf", "ca", { state: "broken", ...gone, externallyManaged: true }),
        ],
        authorities: [
          authorityRow("ca", { externallyManaged: true }),
          authorityRow("etcd-ca", { state: "missing", ...gone }),
        ],
      }),
      plain,
    );
    const lines = text.split("\n");
    expect(lines[1]).toBe(
      `apiserver                  Nov 21, 2026 16:00 UTC   <invalid>       ca                      no${" ".repeat(6)}`,
    );
    expect(lines[2]).toBe(`!MISSING! etcd-peer${" ".repeat(92 - 19)}`);
    expect(lines[3]?.trimEnd()).toBe("!UNREADABLE! etcd-server");
    expect(lines[4]?.trimEnd()).toBe("!BROKEN! admin.conf");
    expect(lines[7]?.endsWith("yes     ")).toBe(true);
    expect(lines[8]?.trimEnd()).toBe("!MISSING! etcd-ca");
  });

  const ill = validCheck({
    certificates: [
      certificateRow("apiserver", "ca", { notAfter: validAt - 2 * day }),
      certificateRow("root/.kube/config", "ca", {
        isKubeadm: false,
        management: "copy",
        subject: "CN=apiserver",
        path: "/root/.kube/config",
      }),
      certificateRow("kubelet.conf", "ca", {
        isKubeadm: false,
        management: "kubelet",
        path: "/etc/kubernetes/kubelet.conf",
      }),
    ],
    findings: [
      finding(
        "mode-too-open",
        { path: "/a", mode: "0644", atMost: "0600" },
        { severity: "warning", name: "admin.conf" },
      ),
      finding("certificate-expired", { notAfter: validAt - 2 * day }),
    ],
    worst: "critical",
  });

  it("lists copies in a third table and findings worst first", async () => {
    const text = renderCheck(ill, plain);
    await expect(text).toMatchFileSnapshot("golden/check-sample-findings.en.txt");
  });

  it("translates its own text into Chinese, with aligned columns", async () => {
    const text = renderCheck(ill, { ...plain, lang: "zh" });
    await expect(text).toMatchFileSnapshot("golden/check-sample-findings.zh.txt");
  });

  it("adds columns when wide, uses colour only on request, and wraps only sentences", async () => {
    expect(renderCheck(ill, { ...plain, wide: true }).split("\n")[0]).toMatch(
      /EXTERNALLY MANAGED +NODE +SERIAL +PATH +KEY +SANS +ORIGIN$/,
    );
    expect(renderCheck(ill, plain)).not.toContain("\u001b");
    expect(renderCheck(ill, { ...plain, color: true })).toContain("\u001b[1m\u001b[31mCRITICAL");
    await expect(renderCheck(ill, { ...plain, width: 50 })).toMatchFileSnapshot(
      "golden/check-sample-narrow.en.txt",
    );
  });

  it("groups equivalent certificates of several nodes into one row on a narrow terminal", () => {
    const nodes = ["m1", "m2", "m3"];
    const certificates = nodes.flatMap((node) =>
      validCheck().certificates.map((row) => ({ ...row, node, slot: `${node}/${row.name}` })),
    );
    const [first, ...others] = certificates;
    const late = { ...first, notAfter: validAt - 1 } as typeof first & object;
    const result = validCheck({ nodes, certificates: [late, ...others], authorities: [] });
    const rows =
      renderCheck(result, { ...plain, width: 80 })
        .split("\n\n")[0]
        ?.split("\n") ?? [];
    for (const row of rows) expect(displayWidth(row.trimEnd())).toBeLessThanOrEqual(80);
    expect(rows).toHaveLength(1 + 10 + 1);
    expect(rows.filter((row) => row.startsWith("admin.conf "))).toEqual([
      expect.stringMatching(/ 0s +m1$/),
      expect.stringMatching(/m2, m3$/),
    ]);
    expect(rows).toContainEqual(expect.stringMatching(/^apiserver .* m1, m2, m3$/));
    const piped = renderCheck(result, plain).split("\n\n")[0]?.split("\n") ?? [];
    expect(piped).toHaveLength(1 + 30);
    expect(piped[0]).toMatch(/EXTERNALLY MANAGED/);
  });

  it("escapes malicious names everywhere, and distinguishes nodes", () => {
    const name = "evil\u001b[2J\n\u202e";
    const text = renderCheck(
      validCheck({
        nodes: ["m1", name],
        certificates: [
          certificateRow(name, name, { isKubeadm: false, node: name, sans: [name], serialHex: name }),
        ],
        findings: [finding("run-unfinished", { run: name }, { name })],
      }),
      { ...plain, wide: true },
    );
    expect(text).not.toMatch(/[\u001b\u202e]/);
    expect(text).toContain("2 nodes");
  });
});
