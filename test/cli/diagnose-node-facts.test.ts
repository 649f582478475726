// `diagnose` weighs each cause against the node's files, and its next command makes progress in the node's state.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parseKubeletConfig } from "../../src/core/formats/kubelet-config.ts";
import { makeAuthority } from "../../src/lab/lab-issuer.ts";
import { runCli } from "../support/cli.ts";
import {
  apiserverLeaf,
  authorityIn,
  controlPlane,
  day,
  edit,
  replacePair,
  today,
} from "../support/control-plane.ts";
import { causes, diagnosed } from "../support/diagnosis.ts";
import {
  newAuthority,
  newLeaf,
  pairFiles,
  pemOf,
  problemsOf,
  diagnosing,
  shellWithFakes,
  validity,
} from "../support/installations.ts";
import { treeOf } from "../support/owned-node.ts";
import { typeAdvice } from "../support/type-advice.ts";

/** Later than the creation of every tree, so that a log line from just before it is not obsolete. */
const now = Date.now() + day;
const manifest = "etc/kubernetes/manifests/kube-apiserver.yaml";

async function textOf(root: string, log: string): Promise<string> {
  return (await runCli(["diagnose", "-", "--root", root], { input: Buffer.from(log), now })).out;
}

describe("Unauthorized, although the stored credentials are valid", () => {
  const loggedAt = `${new Date(now - 1000).toISOString().slice(0, 19)}+0000`;

  it.each([
    ["apiserver-kubelet-client", "likely", "error: unable to upgrade connection: Unauthorized"],
    [
      "scheduler.conf",
      "likely",
      `${loggedAt} m1 kube-scheduler[12]: error retrieving resource lock kube-system/kube-scheduler: Unauthorized`,
    ],
  ])("advises a restart and no renewal of %s", async (name, certainty, log) => {
    const root = await controlPlane();

    const answer = await diagnosed(root, log, now);

    expect(causes(answer)).toEqual([`renewed-not-loaded ${certainty}`]);
    expect(answer.diagnoses[0]?.certificates.map((one) => one.name)).toEqual([name]);
    expect(answer.next.code).toBe("restart");
    expect(await textOf(root, log)).not.toMatch(/probably expired|Reissue|another CA/);
  });

  it("still confirms an expired file", async () => {
    const root = await controlPlane();
    const request = {
      ...validity,
      notAfter: today - day,
      commonName: "kube-apiserver-kubelet-client",
      usages: ["clientAuth"],
      sans: [],
    } as const;
    await replacePair(root, "apiserver-kubelet-client", { ...request, authority: authorityIn(root, "ca") });

    const answer = await diagnosed(root, "error: unable to upgrade connection: Unauthorized");

    expect(causes(answer)).toContain("credentials-refused confirmed");
    expect(answer.next.code).toBe("renew");
  });

  it("suggests neither expiry nor another CA for kubectl", async () => {
    const text = await textOf(
      await controlPlane(),
      "error: You must be logged in to the server (Unauthorized)",
    );

    expect(text).toContain("kubectl probably reads another kubeconfig");
    expect(text).not.toMatch(/probably expired|another CA/);
  });
});

describe("metrics-server rejects a kubelet's certificate", () => {
  const line =
    'E1228 04:51:44.607078 1 scraper.go:140] "Failed to scrape node" err="Get \\"https://192.0.2.11:10250/metrics/resource\\": x509: cannot validate certificate for 192.0.2.11 because it doesn\'t contain any IP SANs" node="m1"';
  const header = "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n";

  async function nodeWith(config: string): Promise<{ root: string; path: string }> {
    const root = await controlPlane();
    const ca = await newAuthority("m1-ca@1");
    const leaf = await newLeaf(ca, {
      commonName: "m1@1",
      usages: ["serverAuth"],
      sans: [{ kind: "dns", value: "m1" }],
    });
    for (const [file, text] of Object.entries(pairFiles("var/lib/kubelet/pki/kubelet", leaf)))
      writeFileSync(join(root, file), text, { mode: 0o600 });
    const path = join(root, "var/lib/kubelet/config.yaml");
    writeFileSync(path, config);
    return { root, path };
  }

  it("advises the migration on a control-plane node", async () => {
    const { root } = await nodeWith(header);

    expect((await diagnosed(root, line)).next.command).toContain("csr migrate-kubelets -f cluster.yaml");
  });

  it.each(["rotateCertificates: true", "rotateCertificates: true\nserverTLSBootstrap: false\n"])(
    "without admin.conf, enables serverTLSBootstrap first, and then lists the CSRs: %j",
    async (settings) => {
      const { root, path } = await nodeWith(header + settings);
      rmSync(join(root, "etc/kubernetes/admin.conf"));
      const { next } = await diagnosed(root, line);
      expect(next.code).toBe("enable-serving-requests");
      expect(await textOf(root, line)).toContain("--kubelet-insecure-tls");

      const calls = await typeAdvice("step enable-serving-requests: sed", diagnosing(root, line), {
        shell: shellWithFakes(),
      });
      expect(calls).toBe("systemctl restart kubelet");

      expect(parseKubeletConfig(readFileSync(path))).toEqual({
        rotateCertificates: true,
        serverTLSBootstrap: true,
      });
      expect((await diagnosed(root, line)).next.code).toBe("requests");
    },
  );

  it("does not append a line to a JSON configuration", async () => {
    const { root, path } = await nodeWith('{"kind": "KubeletConfiguration", "rotateCertificates": true}');
    rmSync(join(root, "etc/kubernetes/admin.conf"));

    expect((await diagnosed(root, line)).next.command).toBe(`\${EDITOR:-vi} ${path}`);
  });

  it("rules out a self-signed certificate if the cluster's CA signed the stored one", async () => {
    const { root } = await nodeWith(`${header}rotateCertificates: true\n`);
    const leaf = await newLeaf(authorityIn(root, "ca"), {
      commonName: "m1",
      usages: ["serverAuth"],
      sans: [{ kind: "ip", value: "192.0.2.11" }],
    });
    for (const [file, text] of Object.entries(pairFiles("var/lib/kubelet/pki/kubelet", leaf)))
      writeFileSync(join(root, file), text);

    expect(causes(await diagnosed(root, line))).toEqual(["renewed-not-loaded possible"]);
  });
});

describe("no route to an API server", () => {
  const line =
    'error retrieving resource lock kube-system/kube-scheduler: Get "https://192.0.2.11:6443/apis/coordination.k8s.io/v1": dial tcp 192.0.2.11:6443: connect: no route to host';

  it("names the node's previous address, and replaces it in the kubeconfigs", async () => {
    const root = await controlPlane();
    for (const file of [manifest, "etc/kubernetes/manifests/etcd.yaml"])
      edit(root, file, "192.0.2.11", "192.0.2.12");
    const sans = apiserverLeaf.sans!.map((san) => ({
      ...san,
      value: san.value.replace("192.0.2.11", "192.0.2.12"),
    }));
    await replacePair(root, "apiserver", { ...apiserverLeaf, sans, authority: authorityIn(root, "ca") });

    const answer = await diagnosed(root, line);

    expect(causes(answer)[0]).toBe("server-moved confirmed 192.0.2.11");
    expect(
      answer.diagnoses.flatMap(({ certificates }) => certificates.map(({ name }) => name)),
    ).not.toContain("apiserver");
    expect(answer.next.message).toContain("kube-scheduler");
    await typeAdvice("step replace-server: sed", diagnosing(root, line), { shell: shellWithFakes() });
    expect(readFileSync(join(root, "etc/kubernetes/scheduler.conf"), "utf8")).toContain(
      "https://192.0.2.12:6443",
    );
    expect((await problemsOf(root)).map(({ code }) => code)).not.toContain("server-has-moved");
  });

  it("is no certificate problem if the address is current", async () => {
    expect((await diagnosed(await controlPlane(), line)).diagnoses).toEqual([]);
  });
});

describe("kubeadm join is rejected with Unauthorized", () => {
  const line =
    "error execution phase preflight: couldn't validate the identity of the API Server: Unauthorized";
  const configuration = "/etc/kubernetes/pki/authentication.yaml";

  async function nodeWith(flag: string, anonymous = ""): Promise<string> {
    const root = await controlPlane();
    edit(root, manifest, "    - kube-apiserver\n", `    - kube-apiserver\n    - ${flag}\n`);
    writeFileSync(join(root, configuration), `kind: AuthenticationConfiguration\nanonymous: ${anonymous}\n`);
    return root;
  }

  it.each([
    ["--anonymous-auth=false", "", "--anonymous-auth"],
    [`--authentication-config=${configuration}`, "{enabled: false}", "anonymous.enabled"],
    [
      `--authentication-config=${configuration}`,
      "{enabled: true, conditions: [{path: /livez}]}",
      "anonymous.conditions",
    ],
  ])("names the setting: %s %s", async (flag, anonymous, field) => {
    const answer = await diagnosed(await nodeWith(flag, anonymous), line);

    expect(causes(answer)).toEqual(["join-refused confirmed anonymous"]);
    expect(answer.diagnoses[0]?.evidence[0]?.message).toContain(`${field} in /etc/kubernetes/`);
    expect(answer.next.code).toBe("discovery-file");
  });

  it("looks at the other nodes if this API server allows the request", async () => {
    const conditions =
      "{enabled: true, conditions: [{path: /api/v1/namespaces/kube-public/configmaps/cluster-info}]}";

    const answer = await diagnosed(
      await nodeWith(`--authentication-config=${configuration}`, conditions),
      line,
    );

    expect([causes(answer), answer.next.code]).toEqual([["join-refused possible anonymous"], "other-host"]);
  });
});

it.each([
  "Unable to connect to the server: x509: certificate has expired or is not yet valid",
  "Unable to connect to the server: x509: certificate has expired or is not yet valid: current time 2026-12-20T10:00:00Z is after 2026-12-01T00:00:00Z",
])("gives one verdict for an RKE node whose CA has expired: %s", async (line) => {
  const dates = { ...validity, notAfter: today - day };
  const ca = await makeAuthority("kube-ca", "ECDSA-P256", dates);
  const server = await newLeaf(ca, { commonName: "kube-apiserver", usages: ["serverAuth"], ...dates });
  const root = treeOf({
    "etc/kubernetes/ssl/kube-ca.pem": pemOf(ca),
    "etc/kubernetes/ssl/kube-apiserver.pem": pemOf(server),
  });

  const { diagnoses } = await diagnosed(root, line);

  expect(diagnoses.map(({ cause, certainty }) => `${cause} ${certainty}`)).toEqual([
    "certificate-expired confirmed",
  ]);
  expect(diagnoses[0]?.evidence.map(({ code }) => code)).toContain("log");
});
