// A renewal does not copy the mistake that it is advised for. Each tree has one mistake, and the tests cover
// the findings, the plan and the result.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { certificatesIn } from "../../src/core/checks/observe.ts";
import { parseKubeconfig } from "../../src/core/formats/kubeconfig.ts";
import { encodeSequence } from "../../src/core/pki/der.ts";
import { encodeExtension, extendedKeyUsages, subjectAltNames } from "../../src/core/pki/extensions.ts";
import { formatName, parseName } from "../../src/core/pki/names.ts";
import { kubeconfigText } from "../../src/lab/kubeconfig-text.ts";
import { certificatePem, keyPem, type LabPair, makeAuthority, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern } from "../support/catalog-patterns.ts";
import { type CliResult, runCli } from "../support/cli.ts";
import {
  authorityIn,
  certificateIn,
  controlPlane,
  day,
  edit,
  pki,
  replacePair,
} from "../support/control-plane.ts";
import { plant, utcTime } from "../support/hostile.ts";

const now = Math.floor(Date.now() / 1000) * 1000;
const issuedAt = now - 10 * day;
const year = { notBefore: issuedAt, notAfter: issuedAt + 365 * day };
const kubernetes = "etc/kubernetes";

const tree = (kubelet: "linked" | "embedded" = "linked"): Promise<string> =>
  controlPlane({ issuedAt, kubelet });

async function runOn(root: string, ...args: readonly string[]): Promise<CliResult> {
  return runCli([...args, "--root", root]);
}

/** Returns one slot's findings of severity warning or higher. */
async function codesOf(root: string, name: string): Promise<readonly string[]> {
  const { out } = await runOn(root, "check", "-o", "json");
  const { findings } = JSON.parse(out) as {
    readonly findings: readonly { readonly code: string; readonly severity: string; readonly name: string }[];
  };
  return findings
    .filter((finding) => finding.severity !== "info" && finding.name === name)
    .map(({ code }) => code);
}

/** Checks the plan, renews, and asserts that the finding is gone and that no new one appeared. */
async function renewed(root: string, name: string): Promise<string> {
  const { out } = await runOn(root, "plan", name);
  const { code, err } = await runOn(root, "renew", name, "--yes");
  expect({ code, err }).toEqual({ code: 0, err: "" });
  expect(await codesOf(root, name)).toEqual([]);
  return out;
}

const subjectOf = (path: string): string => formatName(parseName(certificateIn(path).subjectDer));

/** Replaces a kubeconfig's client certificate with one that the tree's CA signed. */
async function putIdentity(
  root: string,
  file: string,
  request: { readonly commonName: string; readonly organizations: readonly string[] },
): Promise<void> {
  const ca = authorityIn(root, "ca");
  const leaf = await makeLeaf(ca, "ECDSA-P256", { ...year, usages: ["clientAuth"], ...request });
  writeFileSync(join(root, kubernetes, file), kubeconfigOf(ca, leaf, "https://lb.example.internal:6443"));
}

function kubeconfigOf(authority: LabPair, leaf: LabPair, server: string): string {
  return kubeconfigText({
    user: "default-auth",
    server,
    authorityPem: certificatePem(authority),
    credential: { certificatePem: certificatePem(leaf), keyPem: keyPem(leaf) },
  });
}

/** A correction that changes nothing. */
const uncorrected = { subject: undefined, addedUsages: [], anew: undefined, withoutSans: [] };

describe("a manually created certificate", () => {
  it("of version 1 for a client is accepted by etcd, and its replacement has what the role needs", async () => {
    const root = await tree();
    plant(root, "apiserver-etcd-client", { version: 1 }, "etcd/ca");
    const { out } = await runOn(root, "check");
    expect(out).toMatch(catalogPattern(en.findings["usage-missing"], { params: { isUnlimited: true } }));
    expect(out).not.toMatch(
      catalogPattern(en.findings["usage-missing"], { params: { isUnlimited: undefined } }),
    );
    const plan = await renewed(root, "apiserver-etcd-client");
    expect(plan).toMatch(
      catalogPattern(en.plan.notices.corrected, {
        slot: "apiserver-etcd-client",
        correction: { ...uncorrected, addedUsages: ["clientAuth"], anew: "old-version" },
      }),
    );
    const leaf = certificateIn(pki(root, "apiserver-etcd-client.crt"));
    expect([leaf.version, extendedKeyUsages(leaf)?.usages]).toEqual([3, ["clientAuth"]]);
  });

  it("with only server usage is due automatically if client usage is needed, because peers reject it", async () => {
    const root = await tree();
    const authority = authorityIn(root, "etcd/ca");
    const sans = [
      { kind: "dns", value: "m1" },
      { kind: "ip", value: "127.0.0.1" },
      { kind: "ip", value: "192.0.2.11" },
    ] as const;
    await replacePair(root, "etcd/peer", {
      ...year,
      authority,
      commonName: "m1",
      usages: ["serverAuth", "1.2.3.4"],
      sans,
    });
    expect(await codesOf(root, "etcd-peer")).toContain("usage-missing");
    expect((await runOn(root, "renew", "--yes")).code).toBe(0);
    const { usages } = extendedKeyUsages(certificateIn(pki(root, "etcd/peer.crt")))!;
    expect(usages).toEqual(["serverAuth", "1.2.3.4", "clientAuth"]);
    // Anything unneeded is kept, and still reported.
    expect(await codesOf(root, "etcd-peer")).toEqual(["usage-unexpected"]);
  });

  it("loses the critical flag on an access address, which newer versions of Go reject", async () => {
    const root = await tree();
    const add = [encodeExtension("1.3.6.1.5.5.7.1.1", true, encodeSequence())];
    plant(root, "apiserver", {
      add,
      notAfter: utcTime("300101000000Z"),
      notBefore: utcTime("260101000000Z"),
    });
    expect(await codesOf(root, "apiserver")).toEqual(["certificate-anomaly"]);
    await renewed(root, "apiserver");
  });
});

describe("a wrong identity", () => {
  it("the administrator's in kubelet.conf is replaced with the node's, and the plan reports it", async () => {
    const root = await tree("embedded");
    await putIdentity(root, "kubelet.conf", {
      commonName: "kubernetes-admin",
      organizations: ["system:masters"],
    });
    const plan = await renewed(root, "kubelet.conf");
    expect(plan).toMatch(
      catalogPattern(en.plan.notices.corrected, {
        slot: "kubelet.conf",
        correction: {
          ...uncorrected,
          subject: {
            from: "CN=kubernetes-admin, O=system:masters",
            commonName: "system:node:m1",
            organizations: ["system:nodes"],
            unit: undefined,
          },
        },
      }),
    );
    expect(subjectOf(join(root, kubernetes, "kubelet.conf"))).toBe("CN=system:node:m1, O=system:nodes");
  });

  it("corrects another node's identity in kubelet.conf, and the node's own without its group", async () => {
    for (const [commonName, organizations] of [
      ["system:node:m2", ["system:nodes"]],
      ["system:node:m1", []],
    ] as const) {
      const root = await tree("embedded");
      await putIdentity(root, "kubelet.conf", { commonName, organizations });
      await renewed(root, "kubelet.conf");
      expect(subjectOf(join(root, kubernetes, "kubelet.conf"))).toBe("CN=system:node:m1, O=system:nodes");
    }
  });

  it("another host's in etcd's files is replaced with this host's name and addresses", async () => {
    const root = await tree();
    const authority = authorityIn(root, "etcd/ca");
    const names = ["m2", "localhost", "etcd.example.internal"].map(
      (value) => ({ kind: "dns", value }) as const,
    );
    const addresses = ["192.0.2.12", "127.0.0.1"].map((value) => ({ kind: "ip", value }) as const);
    const usages = ["serverAuth", "clientAuth"];
    await replacePair(root, "etcd/server", {
      ...year,
      authority,
      commonName: "m2",
      usages,
      sans: [...names, ...addresses],
    });
    const plan = await renewed(root, "etcd-server");
    expect(plan).toMatch(
      catalogPattern(en.plan.notices.corrected, {
        correction: {
          ...uncorrected,
          subject: { organizations: [], unit: undefined },
          withoutSans: [{ value: "m2" }, { value: "192.0.2.12" }],
        },
      }),
    );
    const found = subjectAltNames(certificateIn(pki(root, "etcd/server.crt"))).map(({ value }) => value);
    expect(found.toSorted()).toEqual(
      ["127.0.0.1", "192.0.2.11", "::1", "etcd.example.internal", "localhost", "m1"].toSorted(),
    );
  });

  it("an unknown name is kept, because it may be intentional", async () => {
    const root = await tree();
    await putIdentity(root, "admin.conf", { commonName: "alice", organizations: ["system:masters"] });
    expect((await runOn(root, "check")).out).toMatch(catalogPattern(en.actions["keep-name"]));
    expect((await runOn(root, "renew", "admin.conf", "--yes")).code).toBe(0);
    expect(subjectOf(join(root, kubernetes, "admin.conf"))).toBe("CN=alice, O=system:masters");
  });

  it("super-admin's in admin.conf is kept, because it gives access if a role binding is missing", async () => {
    const root = await tree();
    const identity = { commonName: "kubernetes-super-admin", organizations: ["system:masters"] };
    await putIdentity(root, "admin.conf", identity);
    expect((await runOn(root, "renew", "admin.conf", "--yes")).code).toBe(0);
    expect(subjectOf(join(root, kubernetes, "admin.conf"))).toBe(
      "CN=kubernetes-super-admin, O=system:masters",
    );
  });
});

// https://github.com/kubernetes/kubernetes/issues/118944
describe("another CA in a kubeconfig", () => {
  const trustedBy = (root: string, file: string): readonly string[] =>
    parseKubeconfig(readFileSync(join(root, kubernetes, file))).clusters.flatMap(({ authority }) =>
      authority.form === "embedded" ? certificatesIn(authority.pem).map(({ serialHex }) => serialHex) : [],
    );

  it.each([
    ["kubelet.conf", "linked"],
    ["kubelet.conf", "embedded"],
    ["admin.conf", "linked"],
  ] as const)(
    "%s (kubelet %s) is reported, and corrected by a renewal without names",
    async (file, kubelet) => {
      const root = await tree(kubelet);
      const foreignCa = await makeAuthority("kubernetes", "ECDSA-P256", year);
      const own = certificatePem(authorityIn(root, "ca"));
      const [from, to] = [own, certificatePem(foreignCa)].map((pem) => Buffer.from(pem).toString("base64"));
      edit(root, `${kubernetes}/${file}`, from!, to!);
      expect(await codesOf(root, file)).toEqual(["kubeconfig-authority-differs"]);
      expect((await runOn(root, "renew", "--yes")).code).toBe(0);
      expect(await codesOf(root, file)).toEqual([]);
      expect(trustedBy(root, file)).toEqual([certificateIn(pki(root, "ca.crt")).serialHex]);
      const undone = await runOn(root, "rollback", "last", "--yes");
      expect(undone.code).toBe(0);
      expect(readFileSync(join(root, kubernetes, file), "utf8")).toContain(to);
    },
  );
});

// https://github.com/kubernetes/kubernetes/issues/87763
describe("several clusters in admin.conf", () => {
  it("renews this cluster's user whatever the current context is, and ignores the other cluster's host", async () => {
    const root = await controlPlane({ issuedAt: now - 400 * day });
    const path = join(root, kubernetes, "admin.conf");
    const text = readFileSync(path, "utf8")
      .replace("clusters:\n", "clusters:\n- name: shop\n  cluster: {server: 'https://shop.example.com'}\n")
      .replace("contexts:\n", "contexts:\n- name: shop\n  context: {cluster: shop, user: shop}\n")
      .replace("users:\n", "users:\n- name: shop\n  user: {token: abc}\n")
      .replace(/current-context: .*/, "current-context: shop");
    writeFileSync(path, text);
    expect(await codesOf(root, "admin.conf")).toEqual(["certificate-expired"]);
    expect((await runOn(root, "renew", "--yes")).code).toBe(0);
    expect(await codesOf(root, "admin.conf")).toEqual([]);
    expect(await codesOf(root, "apiserver")).toEqual([]);
    expect(readFileSync(path, "utf8")).toContain("current-context: shop\n");
  });
});

// https://github.com/labring/sealos/issues/4312
describe("certificates that are valid for a century", () => {
  it("the plan reports that they will expire sooner, and how to keep their lifetime", async () => {
    const seconds = 99 * 365 * 86_400;
    const root = await controlPlane({ issuedAt, validitySeconds: seconds, caValiditySeconds: seconds });
    const { out } = await runOn(root, "plan", "apiserver", "front-proxy-client");
    expect(out).toMatch(
      catalogPattern(en.plan.notices["ends-earlier"], { slots: ["apiserver", "front-proxy-client"] }),
    );
    const refused = await runOn(root, "plan", "apiserver", "--validity", "99y");
    expect(refused.code).toBe(4);
    const [, longest = ""] = /--validity (\d+d)/.exec(refused.err) ?? [];
    const good = await runOn(root, "plan", "apiserver", "--validity", longest);
    expect(good.code).toBe(0);
    expect(good.out).toMatch(catalogPattern(en.plan.notices["ends-earlier"]));
  });
});
