// `diagnose` identifies the certificate that a log is about, and its advice reaches every node that needs it.
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { readPrivateKey } from "../../src/core/pki/keys.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, controlPlane, edit } from "../support/control-plane.ts";
import { controlPlaneNodes, damagedCluster, makeTrees } from "../support/damaged-cluster.ts";
import { type Answer, causes, diagnosed, follow } from "../support/diagnosis.ts";
import { kubeconfigOf, newAuthority, newLeaf, pairFiles } from "../support/installations.ts";
import { makeKubeaszCluster } from "../support/kubeasz-cluster.ts";
import { issueCertificatePem, k3sTls, treeOf } from "../support/owned-node.ts";
import { expiredClient, kubeconfigFor, put, putPair } from "../support/unlisted-leaves.ts";

const kubectl = "Unable to connect to the server: x509:";
const untrusted = "certificate signed by unknown authority";

function readCertificate(...path: readonly string[]): X509Certificate {
  return new X509Certificate(readFileSync(join(...path)));
}

async function followClusterAdvice(target: readonly string[], log: string): Promise<void> {
  const { out } = await runCli(["diagnose", "-", ...target, "-o", "json"], { input: Buffer.from(log) });
  const { nodes } = JSON.parse(out) as { readonly nodes: readonly Answer[] };
  const { next } = nodes.find((one) => causes(one).length > 0)!;
  expect(next.command).toMatch(/^perennial renew /);
  await follow(next.command!);
}

describe("a kubelet's CA-signed certificate lacks the requested name", () => {
  it("leads from any node to a renewal that adds the name", async () => {
    const { directory, m1, w1 } = await makeKubeaszCluster();
    const target = ["-f", join(directory, "cluster.yaml"), "--state-dir", join(directory, "state")];
    await follow(`perennial renew ${target.join(" ")}`);
    const line =
      "error dialing backend: x509: certificate is not valid for any names, but wanted to match w1";

    expect((await diagnosed(m1, line)).next.code).toBe("other-host");
    expect(causes(await diagnosed(await controlPlane(), line))).toEqual([
      "service-certificate likely w1:10250",
    ]);
    const onWorker = await diagnosed(w1, line);
    expect(causes(onWorker)).toEqual(["wrong-name confirmed w1"]);
    expect(onWorker.next.command).toContain("renew w1/kubelet-server --add-san w1/kubelet-server=w1 -f");

    await followClusterAdvice(target, line);

    const matches = [m1, w1].map((root) =>
      readCertificate(root, "etc/kubernetes/ssl/kubelet.pem").checkHost("w1"),
    );
    expect(matches).toEqual([undefined, "w1"]);
  });

  it.each([
    ["has no extended key usage", true, "confirmed"],
    ["was not read", false, "possible"],
  ])("ignores the API server's names if the kubelet's certificate %s", async (_, isStored, certainty) => {
    const certs = "var/snap/microk8s/current/certs";
    const ca = await newAuthority();
    const server = await newLeaf(ca, {
      commonName: "server",
      usages: ["serverAuth"],
      sans: [
        { kind: "dns", value: "kubernetes" },
        { kind: "ip", value: "192.0.2.9" },
      ],
    });
    const kubelet = await newLeaf(ca, {
      commonName: "system:node:m1",
      usages: [],
      sans: [{ kind: "ip", value: "192.0.2.8" }],
    });
    const root = treeOf({
      ...pairFiles(`${certs}/ca`, ca),
      ...pairFiles(`${certs}/server`, server),
      ...(isStored && pairFiles(`${certs}/kubelet`, kubelet)),
    });

    const answer = await diagnosed(
      root,
      'Get "https://192.0.2.9:10250/pods": x509: certificate is valid for 192.0.2.8, not 192.0.2.9',
    );

    expect(causes(answer)).toEqual([`wrong-name ${certainty} 192.0.2.9`]);
    expect(answer.next.command?.includes("IP:192.0.2.8,IP:192.0.2.9")).toBe(isStored);
  });
});

it("adds a name of the API on every control-plane node", async () => {
  const { folder, target } = damagedCluster(await makeTrees(), controlPlaneNodes, []);
  const name = "api.shop.example";
  const served = (node: string) => readCertificate(folder, node, "etc/kubernetes/pki/apiserver.crt");
  const errorFrom = (node: string): string =>
    `${kubectl} certificate is valid for ${served(node)
      .subjectAltName!.match(/(?<=DNS:)[^,]+/g)!
      .join(", ")}, not ${name}`;
  const m2 = join(folder, "m2");
  const onAllNodes = `renew apiserver --add-san ${name} -f cluster.yaml`;
  expect((await diagnosed(m2, errorFrom("m2"))).next.message).toContain("repeat this on each one");

  edit(
    m2,
    "etc/kubernetes/manifests/etcd.yaml",
    "--initial-cluster=",
    "--initial-cluster=m1=https://192.0.2.11:2380,",
  );
  expect((await diagnosed(m2, errorFrom("m2"))).next.command).toContain(onAllNodes);

  await follow(`perennial renew apiserver --add-san ${name} --root ${m2}`);
  expect((await diagnosed(m2, errorFrom("m3"))).next.command).toContain(onAllNodes);

  await followClusterAdvice(target, errorFrom("m3"));
  expect(controlPlaneNodes.map((node) => served(node).checkHost(name))).toEqual([name, name, name]);
});

it.each([
  ['x509: cannot parse dnsName "api.shop.example."', "Remove the name's trailing dot"],
  ["x509: SAN dNSName is malformed", "Correct or remove the name"],
  ["asn1: syntax error: sequence truncated", "Go cannot use the API server's serving certificate"],
])("explains the parse error %s", async (error, expected) => {
  const line = `Get "https://10.96.0.1:443/api/v1/pods": tls: failed to parse certificate from server: ${error}`;

  const { out } = await runCli(["diagnose", "-", "--root", await controlPlane()], {
    input: Buffer.from(line),
  });

  expect(out).toContain(expected);
  expect(out).not.toMatch(/no reason|Delete the pod/);
});

it.each([
  "certificate has expired or is not yet valid: current time 2025-03-02T08:00:00Z is after 2025-03-01T00:00:00Z",
  untrusted,
  "certificate is valid for db-1, not db",
  "unknown error",
])("attributes kine's error to the database: %s", async (error) => {
  const root = treeOf({ [`${k3sTls}/serving-kube-apiserver.crt`]: await issueCertificatePem() });

  const answer = await diagnosed(root, `Mar 02 08:00:00 m1 k3s[7]: building kine: x509: ${error}`);

  expect(causes(answer)).toEqual(["service-certificate likely datastore"]);
  expect(answer.next.message).toContain("--datastore-cafile");
});

describe("kubectl fails with a manifest URL", () => {
  const command = "$ kubectl create -f https://files.example/app.yaml";
  const ofUrl = "service-certificate likely files.example:443";
  const ofApi = "unknown-authority possible";

  it.each([
    [`${kubectl} ${untrusted}`, [ofUrl, ofApi]],
    [`${kubectl} certificate is valid for proxy.example, not files.example`, [ofUrl]],
    [
      `${kubectl} ${untrusted} (while trying to verify candidate authority certificate "kubernetes")`,
      [ofApi],
    ],
    [`$ kubectl get pods\n${kubectl} ${untrusted}`, [ofApi]],
  ])("attributes %j", async (output, expected) => {
    expect(causes(await diagnosed(await controlPlane(), `${command}\n${output}`))).toEqual(expected);
  });

  it("keeps a cause that the files confirm", async () => {
    const files = ["crt", "key"].map((suffix) => `etc/kubernetes/pki/apiserver.${suffix}`);
    const { folder } = damagedCluster(await makeTrees(), ["m1"], [{ node: "m1", files, how: "foreign" }]);

    const answer = await diagnosed(join(folder, "m1"), `${command}\n${kubectl} ${untrusted}`);

    expect(causes(answer)).toEqual(["unknown-authority confirmed"]);
  });
});

describe("a user's kubeconfig has expired", () => {
  it("is not blamed for another program's error, and the next step renews only what it names", async () => {
    const root = await controlPlane();
    await follow(`perennial renew --all --root ${root}`);
    const pair = await expiredClient(authorityIn(root, "ca"));
    put(root, "home/alice/.kube/config", kubeconfigFor(root, pair));
    putPair(root, ["etc/agent/a.crt", "etc/agent/a.key"], await expiredClient(authorityIn(root, "etcd/ca")));
    const line =
      'Jan 04 04:47:00 m1 kube-proxy[812]: E0104 04:47:00.000000 812 reflector.go:205] "Failed to watch" err="failed to list *v1.Node: Unauthorized"';

    const { diagnoses, next } = await diagnosed(root, line);

    const refused = diagnoses.filter(({ cause }) => cause === "credentials-refused");
    expect(refused).toHaveLength(1);
    expect(refused[0]?.certificates.map(({ name }) => name)).not.toContain("home/alice/.kube/config");
    expect(next.command).toContain("renew m1/etc/agent/a.crt");
    expect(next.message).toContain("the named certificates");
  });

  it.each([
    ["kube-proxy", []],
    ["kubectl", ["home/alice/.kube/config"]],
  ])("explains the error of %s with %j where kube-proxy is a unit", async (program, names) => {
    const { directory, m1 } = await makeKubeaszCluster();
    await follow(`perennial renew -f ${directory}/cluster.yaml --state-dir ${directory}/state`);
    const read = (name: string) => readFileSync(join(m1, "etc/kubernetes/ssl", name));
    const ca = {
      certificateDer: new X509Certificate(read("ca.pem")).raw,
      key: readPrivateKey(read("ca-key.pem")),
    };
    put(m1, "home/alice/.kube/config", kubeconfigOf(ca, await expiredClient(ca)));

    const { diagnoses } = await diagnosed(
      m1,
      `Jan 04 04:47:00 m1 ${program}[812]: failed to list *v1.Node: Unauthorized`,
    );

    const refused = diagnoses.filter(({ cause }) => cause === "credentials-refused");
    expect(refused.flatMap(({ certificates }) => certificates.map(({ name }) => name))).toEqual(names);
  });
});
