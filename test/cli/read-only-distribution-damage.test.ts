// Damaged files, kubeconfig copies and expired CAs on nodes whose certificates this tool does not write.
import { execFileSync } from "node:child_process";
import { describe, expect, it } from "vitest";
import { certificatePem, keyPem, makeAuthority, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { day, findingsOf, today } from "../support/control-plane.ts";
import { diagnosed } from "../support/diagnosis.ts";
import { expired, issuePem, k3sTls, treeOf } from "../support/owned-node.ts";

const valid = { notBefore: today - 370 * day, notAfter: today + 300 * day };
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

/** Returns the code, path and advised procedures of each critical finding. */
async function critical(root: string) {
  return (await findingsOf(root))
    .filter(({ severity }) => severity === "critical")
    .map(({ code, address, unwritten }) => [
      code,
      address.path,
      ...(unwritten?.code === "owned" ? unwritten.owner.ways.map(({ run }) => run.join(" && ")) : []),
    ]);
}

describe("a damaged file", () => {
  const ssl = "etc/kubernetes/ssl";
  it.each([
    ["kube-node.pem", "", "file-truncated"],
    ["kube-node.pem", "no such certificate\n".repeat(20), "certificate-broken"],
    ["kube-node-key.pem", "", "file-truncated"],
  ])("of RKE is critical: %s (%#)", async (name, content, code) => {
    const [certificate, key] = await issuePem();
    const files = {
      [`${ssl}/kube-ca.pem`]: text(certificatePem(await makeAuthority("kube-ca", "ECDSA-P256", valid))),
      [`${ssl}/kube-node.pem`]: certificate,
      [`${ssl}/kube-node-key.pem`]: key,
    };
    expect(await critical(treeOf(files))).toEqual([]);
    expect(await critical(treeOf({ ...files, [`${ssl}/${name}`]: content }))).toEqual([
      [code, `/${ssl}/${name}`, "rke cert rotate --config cluster.yml"],
    ]);
  });

  it("of a CA does not lead to a new CA", async () => {
    const root = treeOf({ [`${ssl}/kube-ca.pem`]: "" });
    expect(await critical(root)).toEqual([["file-truncated", `/${ssl}/kube-ca.pem`]]);
  });

  it("of a kubelet that a wrapper starts explains the kubelet's error", async () => {
    const root = treeOf({
      [`${ssl}/node.pem`]: "",
      [`${ssl}/node-key.pem`]: "",
      "etc/systemd/system/kubelet.service": `[Service]\nExecStart=/opt/bin/kubelet-wrapper --tls-cert-file=/${ssl}/node.pem --tls-private-key-file=/${ssl}/node-key.pem\n`,
    });
    const { diagnoses } = await diagnosed(root, "tls: failed to parse certificate PEM data");
    const unusable = diagnoses.find(({ cause }) => cause === "file-unusable");
    expect(unusable).toMatchObject({ certainty: "confirmed", certificates: [{ path: `/${ssl}/node.pem` }] });
    expect(unusable?.evidence.map(({ code }) => code)).toContain("log");
  });
});

describe("an expired kubeconfig in a home directory of a k3s server", () => {
  const copy = "home/ops/.kube/config";
  async function server({ user = "system:admin", isOfOtherCluster = false } = {}): Promise<string> {
    const authority = await makeAuthority("client-ca", "ECDSA-P256", valid);
    const kubeconfig = async (issuer: typeof authority, request: object): Promise<string> => {
      const admin = { commonName: "system:admin", usages: ["clientAuth"], sans: [] } as const;
      const pair = await makeLeaf(issuer, "ECDSA-P256", { ...admin, ...valid, ...request });
      return `apiVersion: v1\nkind: Config\nusers:\n- name: default\n  user:\n    client-certificate-data: ${base64(certificatePem(pair))}\n    client-key-data: ${base64(keyPem(pair))}\n`;
    };
    const issuer = isOfOtherCluster ? await makeAuthority("client-ca", "ECDSA-P256", valid) : authority;
    return treeOf({
      [`${k3sTls}/client-ca.crt`]: text(certificatePem(authority)),
      "etc/rancher/k3s/k3s.yaml": await kubeconfig(authority, {}),
      [copy]: await kubeconfig(issuer, { ...expired, commonName: user }),
    });
  }

  it("is repaired by the advised copy", async () => {
    const root = await server();
    const command = `cp -p /${copy} /${copy}.old && cp /etc/rancher/k3s/k3s.yaml /${copy}`;
    expect(await critical(root)).toEqual([["certificate-expired", `/${copy}`, command]]);
    const { next } = await diagnosed(root, "error: You must be logged in to the server (Unauthorized)");
    expect(next.command).toBe(command.replaceAll(" /", ` ${root}/`));
    execFileSync("sh", ["-c", next.command!]);
    expect(await critical(root)).toEqual([]);
  });

  it("is not replaced with the administrator's if it is another user's", async () => {
    expect(await critical(await server({ user: "viewer" }))).toEqual([["certificate-expired", `/${copy}`]]);
  });

  it("is ignored if it belongs to another cluster", async () => {
    expect(await critical(await server({ isOfOtherCluster: true }))).toEqual([]);
  });
});

describe("an expired CA", () => {
  async function node(directory: string, leafDates: object, caName = "ca.crt"): Promise<string> {
    const authority = await makeAuthority("cluster-ca", "ECDSA-P256", { ...valid, ...expired });
    const sans = [{ kind: "dns", value: "kubernetes" }] as const;
    const request = { commonName: "api", usages: ["serverAuth"], sans, ...valid, ...leafDates } as const;
    return treeOf({
      [`${directory}/${caName}`]: text(certificatePem(authority)),
      [`${directory}/server.crt`]: text(certificatePem(await makeLeaf(authority, "ECDSA-P256", request))),
    });
  }
  const certs = "var/snap/microk8s/current/certs";

  it.each([
    [certs, ["microk8s refresh-certs -e ca.crt"]],
    [k3sTls, []],
  ])("in %s and its certificates do not get the procedure for leaves", async (directory, procedures) => {
    expect(await critical(await node(directory, expired))).toEqual(
      ["ca", "server"].map((name) => ["certificate-expired", `/${directory}/${name}.crt`, ...procedures]),
    );
  });

  it.each([
    [
      k3sTls,
      "server-ca.crt",
      regex`${catalogPattern(en.actions["owner-procedure"], { purpose: "rotate-authority", machineWith: null, order: null, since: undefined })}.* && k3s certificate rotate-ca --path=/var/lib/rancher/k3s/server/rotate-ca(?:\n|$)`,
    ],
    [
      "var/lib/rancher/rke2/server/tls",
      "client-ca.crt",
      /PRODUCT=rke2 bash .* && rke2 certificate rotate-ca /,
    ],
    [
      "var/lib/k0s/pki",
      "ca.crt",
      multilineRegex`${catalogPattern(en.actions["owner-procedure"], { purpose: "regenerate-authority", machineWith: null, order: null, since: undefined })}.* && mv /var/lib/k0s/pki/ca\.crt .*; systemctl start k0scontroller$`,
    ],
    ["etc/kubernetes/ssl", "kube-ca.pem", /rke cert rotate --rotate-ca --config cluster\.yml$/m],
  ])("in %s/%s gets the distribution's documented procedure", async (directory, name, procedure) => {
    const root = await node(directory, expired, name);
    const { code, out } = await runCli(["--root", root]);
    expect(code).toBe(3);
    expect(out.replaceAll(root, "")).toMatch(procedure);
    expect(out).not.toContain("systemctl restart");
  });

  it("is not ruled out by a valid certificate that it has signed", async () => {
    const line = "Unable to connect to the server: x509: certificate has expired or is not yet valid";
    const { diagnoses } = await diagnosed(await node(certs, {}), line);
    expect(diagnoses).toMatchObject([
      { certainty: "confirmed", certificates: [{ name: `${certs}/ca.crt` }] },
    ]);
  });
});
