// The search accounts for the cluster's files that no profile lists and no process names (ADR 0047).
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { chmodSync, cpSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { certificatePem, keyPem, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, controlPlane, day, findingsOf, pki, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { expiredCopyOfCa, expiredIntermediate, tokenKubeconfig } from "../support/found-files.ts";
import {
  addAgentContainer,
  changesOf,
  clusterWith,
  expired,
  expiredClient,
  kubeconfigFor,
  planBy,
  put,
  putPair,
  workerOf,
} from "../support/unlisted-leaves.ts";

const anchor = "usr/local/share/ca-certificates/etcd-ca.crt";
const bundle = "etc/ssl/certs/ca-certificates.crt";
const subPathMount =
  "/var/lib/kubelet/pods/0f8fad5b-d9cb-469f-a165-70867728950e/volume-subpaths/data/agent/0";
const read = (root: string, path: string): string => readFileSync(join(root, path), "utf8");
const cli = (...words: readonly string[]) => runCli(words, { now: Date.now() });

async function listProblems(root: string): Promise<readonly string[]> {
  return (await findingsOf(root, Date.now()))
    .filter(({ severity }) => severity !== "info")
    .map(({ code, name, params }) => `${"fault" in params ? JSON.stringify(params.fault) : code} ${name}`);
}

describe("a certificate that a cluster CA signed", () => {
  it("is reported wherever it is configured, and renewed only by name", async () => {
    const root = await controlPlane();
    const pair = await expiredClient(authorityIn(root, "ca"));
    const pems = ["data/agent/a.crt", "etc/flannel/ssl/b.crt", "opt/app/conf/c.crt"];
    const kubeconfigs = ["etc/ci/deploy.yaml", "home/bob/.kube/staging"];
    for (const path of pems) putPair(root, [path, path.replace(".crt", ".key")], pair);
    for (const path of kubeconfigs) put(root, path, kubeconfigFor(root, pair));
    addAgentContainer(root, { namespace: "ops", pod: "agent", source: "/data/agent" });
    const names = [...pems, ...kubeconfigs].toSorted();

    expect(await listProblems(root)).toEqual(names.map((name) => `certificate-expired ${name}`));
    const changed = Object.keys(changesOf(await planBy("--all", "--root", root)));
    expect(changed).toContain("m1/apiserver");
    expect(names.filter((name) => changed.includes(`m1/${name}`))).toEqual([]);
    expect(await cli("renew", ...names, "--root", root, "--yes")).toMatchObject({ code: 0 });
    expect(await listProblems(root)).toEqual([]);
  });

  it("is found by its content, whatever the file's name", async () => {
    const root = await controlPlane();
    const pair = await expiredClient(authorityIn(root, "ca"));
    const pem = Buffer.from(certificatePem(pair)).toString();
    const stored = ["etc/a/clientcert", "etc/b/client.txt", "etc/c/kube.cfg", "opt/d/kubeconfig.json"];
    for (const path of stored) put(root, path, path.includes("kube") ? kubeconfigFor(root, pair) : pem);
    put(root, "etc/e/agent.yml", `tls:\n  cert: |\n${pem.replaceAll(/^/gm, "    ")}`);
    put(root, "etc/f/agent.json", JSON.stringify({ ca: expiredCopyOfCa(root) }));
    put(root, "etc/g/example.yml", pem.replaceAll(/^/gm, "# "));
    put(root, "etc/h/agent.json", JSON.stringify({ ca: read(root, "etc/kubernetes/pki/ca.crt") }));

    expect((await listProblems(root)).toSorted()).toEqual([
      ...stored.map((name) => `certificate-expired ${name}`),
      "found-certificate-due etc/e/agent.yml",
      "found-certificate-due etc/f/agent.json",
    ]);
  });

  it("is named as not covered by the recommended renewal if it is a user's", async () => {
    const root = await controlPlane();
    const pair = await expiredClient(authorityIn(root, "ca"), { notAfter: today - day });
    put(root, "home/bob/.kube/config", kubeconfigFor(root, pair));

    expect((await runCli(["--root", root], { now: today + 500 * day })).out).toMatch(
      /^Not covered by the recommended renewal: m1\/home\/bob\/.kube\/config$/m,
    );
  });

  it.each([
    "home/bob/.kube/config",
    "home/bob/.kube/staging",
    "data/home/bob/.kube/config",
    "etc/kubernetes/erin.conf",
    "root/erin",
  ])("is still checked after %s was renewed, but has to be named again", async (path) => {
    const root = await controlPlane();
    const text = kubeconfigFor(root, await expiredClient(authorityIn(root, "ca")));
    put(root, path, text);
    expect(await cli("renew", path, "--root", root, "--yes")).toMatchObject({ code: 0 });
    put(root, path, text);

    expect(await listProblems(root)).toEqual([`certificate-expired ${path}`]);
    expect(Object.keys(changesOf(await planBy("--all", "--root", root)))).not.toContain(`m1/${path}`);
  });

  it("stays in later renewals only if it cannot be a user's", async () => {
    const root = await controlPlane();
    const [user, agent] = ["etc/kubernetes/pki/carol.crt", "etc/agent/etcd.crt"];
    const expire = async (): Promise<void> => {
      for (const [path, ca] of [
        [user, "ca"],
        [agent, "etcd/ca"],
      ] as const)
        putPair(root, [path, path.replace(".crt", ".key")], await expiredClient(authorityIn(root, ca)));
    };
    await expire();
    expect((await cli("check", "--root", root)).out).toContain(`Next: perennial renew m1/${agent} --root`);
    expect(await cli("renew", user, agent, "--root", root, "--yes")).toMatchObject({ code: 0 });
    await expire();

    expect(await cli("renew", "--root", root, "--yes")).toMatchObject({
      code: 3,
      err: expect.stringContaining("client no longer needs access"),
    });
    expect(await listProblems(root)).toEqual([`certificate-expired ${user}`]);
  });

  it("is found in the home of a system account, and in kube-router's directory", async () => {
    const root = await controlPlane();
    const paths = ["var/lib/jenkins/.kube/config", "var/lib/kube-router/kubeconfig"];
    put(
      root,
      "etc/passwd",
      "jenkins:x:990:990::/var/lib/jenkins:/bin/false\nbin:x:2:2::/bin:\na:x:3:3::/etc/passwd:\n",
    );
    symlinkSync("etc", join(root, "bin"));
    for (const path of paths)
      put(root, path, kubeconfigFor(root, await expiredClient(authorityIn(root, "ca"))));
    expect(await listProblems(root)).toEqual(paths.map((path) => `certificate-expired ${path}`));
    const { out } = await cli("check", "--verbose", "--root", root);
    expect(out).toContain("not the whole disk");
    expect(out).not.toContain("Not checked");
  });

  it("is reported even if Perennial cannot renew or read it", async () => {
    const root = await controlPlane();
    const ca = authorityIn(root, "ca");
    const sub = await expiredIntermediate(ca);
    const other = await makeAuthority("Example CA", "ECDSA-P256", expired);
    writeFileSync(pki(root, "java.cer"), (await expiredClient(ca)).certificateDer);
    writeFileSync(pki(root, "other.cer"), (await expiredClient(other)).certificateDer);
    put(root, "etc/kubernetes/pki/sub.crt", certificatePem(sub));
    put(root, "etc/kubernetes/pki/team.crt", certificatePem(await expiredClient(sub)));
    for (const path of ["etc/kubernetes/pki/a.p12", "etc/tomcat/b.jks"]) put(root, path, "0");
    expect((await findingsOf(root, Date.now())).filter(({ name }) => name.startsWith("etc/"))).toMatchObject([
      { severity: "warning", params: { path: "/etc/kubernetes/pki/java.cer", kind: "der" } },
      { severity: "warning", params: { kind: "intermediate" } },
      { severity: "warning", params: { kind: "of-intermediate" } },
      { severity: "info", params: { path: "/etc/kubernetes/pki/a.p12", limit: "keystore" } },
    ]);
  });

  it.each([
    ["etc/ssl/certs/registry.crt", "etc/ssl/private/registry.key"],
    ["etc/pki/tls/certs/metrics.pem", "etc/pki/tls/private/metrics-key.pem"],
  ] as const)("is renewed at %s with its key in a directory named private", async (path, key) => {
    const root = await controlPlane();
    putPair(root, [path, key], await expiredClient(authorityIn(root, "etcd/ca")));
    const before = read(root, key);
    expect((await cli("--root", root)).out).toContain(`Next: perennial renew m1/${path} --root`);
    expect(await cli("renew", path, "--root", root, "--yes")).toMatchObject({ code: 0 });
    expect([read(root, key) === before, await listProblems(root)]).toEqual([false, []]);
  });

  it("is renewed if a unit's configuration directory names it", async () => {
    const root = await controlPlane();
    const pair = ["var/lib/telegraf/c.crt", "var/lib/telegraf/c.key"] as const;
    putPair(root, pair, await expiredClient(authorityIn(root, "etcd/ca")));
    put(root, "etc/telegraf/telegraf.d/etcd.conf", `tls_cert = "/${pair[0]}"\n`);
    const start = "/usr/bin/telegraf -config-directory /etc/telegraf/telegraf.d";
    put(root, "etc/systemd/system/telegraf.service", `[Service]\nExecStart=${start}\n`);
    expect(changesOf(await planBy("--root", root))).toEqual({ [`m1/${pair[0]}`]: "renew" });
  });

  it("is renewed if haproxy loads its directory, but not because another setting names that", async () => {
    const root = await controlPlane();
    const pair = await expiredClient(authorityIn(root, "etcd/ca"));
    for (const path of ["etc/edge/certs/a.pem", "etc/edge/single", "etc/edge/spare/b.pem"])
      put(root, path, Buffer.concat([certificatePem(pair), keyPem(pair)]));
    const settings = "crt-base /etc/edge/spare\n bind :443 ssl crt /etc/edge/certs/ crt /etc/edge/single\n";
    put(root, "etc/edge/edge.cfg", settings);
    put(
      root,
      "etc/systemd/system/edge.service",
      "[Service]\nExecStart=/sbin/haproxy -f /etc/edge/edge.cfg\n",
    );

    expect(changesOf(await planBy("--root", root))).toEqual({
      "m1/etc/edge/certs/a.pem": "renew",
      "m1/etc/edge/single": "renew",
    });
    expect((await cli("check", "--root", root)).out).not.toContain("Not checked");
  });

  it("is renewed for a cron job, unless it is in a user's home", async () => {
    const root = await controlPlane();
    const [own, ...ofUsers] = ["etc/backup/kubeconfig", "home/erin/.kube/config", "home/erin/kubeconfig"];
    const text = kubeconfigFor(root, await expiredClient(authorityIn(root, "ca")));
    for (const [index, path] of [own, ...ofUsers].entries()) {
      put(root, path, text);
      put(root, `etc/cron.d/job${index}`, `0 3 * * * erin kubectl --kubeconfig /${path} get pods\n`);
    }

    expect(await cli("renew", "--root", root, "--yes")).toMatchObject({ code: 3 });

    expect(await listProblems(root)).toEqual(ofUsers.map((path) => `certificate-expired ${path}`));
  });

  it("is reported if it is missing, and a kubeconfig expects it among the cluster's files", async () => {
    const root = await controlPlane();
    const referTo = (path: string): string =>
      tokenKubeconfig(read(root, "etc/kubernetes/pki/ca.crt")).replace(
        "token: example",
        `client-certificate: ${path}`,
      );
    put(root, "etc/logger/kubeconfig", referTo("/etc/kubernetes/pki/gone.crt"));
    put(root, "etc/kubernetes/relative.kubeconfig", referTo("pki/gone.crt"));
    put(root, "etc/agent/kubeconfig", referTo("/only/in/container.crt"));

    expect((await listProblems(root)).toSorted()).toEqual([
      '"reference" etc/kubernetes/relative.kubeconfig',
      '"reference" etc/logger/kubeconfig',
    ]);
  });

  it("may be in a keystore next to any of the cluster's certificates", async () => {
    const root = await controlPlane();
    const pair = await expiredClient(authorityIn(root, "ca"));
    put(root, "etc/java/client.cer", pair.certificateDer);
    putPair(root, ["etc/kafka/client.crt", "etc/kafka/client.key"], pair);
    for (const name of ["java", "kafka", "tomcat"]) put(root, `etc/${name}/client.p12`, "0");

    const gaps = (await findingsOf(root, Date.now())).filter(({ code }) => code === "search-incomplete");

    expect(gaps.map(({ name }) => name)).toEqual(["etc/java/client.p12", "etc/kafka/client.p12"]);
  });

  it("is counted once in a plan that skips it while its CA is renewed", async () => {
    const root = await controlPlane();
    const readCounts = async (): Promise<readonly string[]> =>
      /(-?\d+) unchanged(?:, (\d+) skipped)?/
        .exec((await cli("plan", "--ca", "ca", "--root", root)).out)
        ?.slice(1) ?? [];
    const [unchanged] = await readCounts();
    put(root, "home/bob/.kube/config", kubeconfigFor(root, await expiredClient(authorityIn(root, "ca"))));
    expect(await readCounts()).toEqual([unchanged, "1"]);
  });

  it("may be outside the search, which a healthy result says", async () => {
    const root = await controlPlane();
    await cli("renew", "--all", "--root", root, "--yes");
    for (const command of [[], ["check"]]) {
      const { code, out } = await cli(...command, "--root", root);
      expect([code, out]).toEqual([0, expect.stringContaining("not the whole disk")]);
    }
  });

  it.each(["/agent", "/agent/kubeconfig"])(
    "is only reported if a pod mounts %s with subPath",
    async (subPath) => {
      const root = await controlPlane();
      put(root, "data/agent/kubeconfig", kubeconfigFor(root, await expiredClient(authorityIn(root, "ca"))));
      addAgentContainer(root, { namespace: "ops", pod: "agent", source: subPathMount });
      put(
        root,
        "proc/1/mountinfo",
        `2 1 8:2 / /data rw - ext4 x rw\n3 1 8:2 ${subPath} ${subPathMount} rw - ext4 x rw\n`,
      );
      expect(await listProblems(root)).toEqual(["certificate-expired data/agent/kubeconfig"]);
      expect(Object.keys(changesOf(await planBy("--all", "--root", root)))).not.toContain(
        "m1/data/agent/kubeconfig",
      );
    },
  );

  it("may be missed if the subPath mounts cannot be resolved, and the check says so", async () => {
    const root = await controlPlane();
    addAgentContainer(root, { namespace: "ops", pod: "agent", source: subPathMount });
    put(root, "proc/1/mountinfo/not-a-file", "");
    const findings = await findingsOf(root, Date.now());
    expect(findings.filter(({ code }) => code === "search-incomplete")).toMatchObject([
      { params: { path: "/proc/1/mountinfo", limit: "unreadable" } },
    ]);
  });

  it("is reported if it follows its CA in a file", async () => {
    const root = await controlPlane();
    const leaf = certificatePem(await expiredClient(authorityIn(root, "ca")));
    put(root, "etc/envoy/chain.pem", Buffer.concat([readFileSync(pki(root, "ca.crt")), leaf]));
    expect(await listProblems(root)).toEqual(["found-certificate-due etc/envoy/chain.pem"]);
  });

  it("stays in the next step if keys are also readable by other users", async () => {
    const root = await controlPlane();
    chmodSync(pki(root, "apiserver.key"), 0o644);
    put(root, "etc/users/alice.crt", certificatePem(await expiredClient(authorityIn(root, "ca"))));
    const { out } = await cli("check", "--root", root, "-o", "json");
    expect(JSON.parse(out).nextStep.actions).toMatchObject([
      { command: expect.stringMatching(/^chmod 0600 /) },
      { code: "reissue-without-key", params: { path: join(root, "etc/users/alice.crt") } },
    ]);
  });

  it("has a next step even without its key", async () => {
    const root = await controlPlane();
    put(root, "etc/users/alice.crt", certificatePem(await expiredClient(authorityIn(root, "ca"))));
    const { out } = await cli("check", "--root", root, "-o", "json");
    expect(JSON.parse(out)).toMatchObject({ nextStep: { code: "resolve-finding" } });
    expect(await listProblems(root)).toEqual(["certificate-expired etc/users/alice.crt"]);
  });
});

it("reports broken files only next to the cluster's certificates", async () => {
  const root = await controlPlane();
  const valid = { notAfter: today + 300 * day };
  const former = await expiredClient(await makeAuthority("kubernetes", "ECDSA-P256", expired), valid);
  put(root, "etc/agent/client.pem", certificatePem(await expiredClient(authorityIn(root, "ca"), valid)));
  for (const directory of ["etc/agent", "etc/nginx"]) {
    put(root, `${directory}/client-key.pem`, "");
    put(root, `${directory}/ca.pem`, "");
    put(root, `${directory}/cut.crt`, certificatePem(former).slice(0, 200));
    put(root, `${directory}/former.crt`, certificatePem(former));
    symlinkSync("gone", join(root, directory, "link.crt"));
  }
  put(root, "etc/plugin/ca.pem", read(root, "etc/kubernetes/pki/ca.crt"));
  put(root, "etc/plugin/client.pem", "");
  expect(await listProblems(root)).toEqual([
    '"damaged" etc/agent/ca.pem',
    '"key" etc/agent/client.pem',
    '"damaged" etc/agent/cut.crt',
    '"other-issuer" etc/agent/former.crt',
    '"damaged" etc/agent/link.crt',
    '"damaged" etc/plugin/client.pem',
  ]);
});

it("neither reports nor changes unrelated certificates and backups", async () => {
  const root = await controlPlane();
  const worker = await workerOf(root);
  const otherCluster = await makeAuthority("kubernetes", "ECDSA-P256", expired);
  const web = await expiredClient(await makeAuthority("Example CA", "ECDSA-P256", expired));
  const backups = ["etc/kubernetes.bak", "etc/kubernetes_backup", "opt/before-upgrade"];
  for (const path of backups) cpSync(pki(root, ""), join(root, path, "pki"), { recursive: true });
  const old = await expiredClient(authorityIn(root, "ca"));
  put(root, "etc/kubernetes/admin-old.conf", kubeconfigFor(root, old));
  put(root, "etc/kubernetes/pki2024/apiserver.crt", certificatePem(old));
  for (const node of [root, worker]) {
    putPair(node, ["etc/kubernetes/pki/web.crt", "etc/kubernetes/pki/web.key"], web);
    put(node, "root/.kube/other", kubeconfigFor(root, await expiredClient(otherCluster), otherCluster));
    put(node, anchor, certificatePem(otherCluster));
    expect(await listProblems(node)).toEqual([]);
  }
  const plan = JSON.stringify(await planBy("--all", "--ca", "ca", "--root", root));
  expect(plan).toContain("m1/swap/etc/kubernetes/pki/ca.crt");
  expect([...backups, anchor].filter((path) => plan.includes(path))).toEqual([]);
});

describe("a copy of a CA", () => {
  it("is listed, renewed and rolled back with the CA, also on a worker that lacks that CA", async () => {
    const root = await controlPlane();
    const worker = await workerOf(root);
    const target = clusterWith(root, worker);
    const before = read(root, "etc/kubernetes/pki/etcd/ca.crt");
    const other = read(root, "etc/kubernetes/pki/front-proxy-ca.crt");
    for (const path of [anchor, bundle]) put(worker, path, before);
    put(root, "etc/agent/trust.pem", other + before);
    put(root, "opt/tools/signer.key", read(root, "etc/kubernetes/pki/etcd/ca.key"));
    const listed = (await cli("copies", "etcd-ca", ...target)).out;
    for (const path of [anchor, "etc/agent/trust.pem", "opt/tools/signer.key"])
      expect(listed).toContain(path);

    const { code, out } = await cli("renew", "--ca", "etcd-ca", "--yes", ...target);

    const after = read(root, "etc/kubernetes/pki/etcd/ca.crt");
    expect([code, after === before]).toEqual([0, false]);
    expect([read(worker, anchor), read(root, "etc/agent/trust.pem")]).toEqual([after, other + after]);
    expect(read(worker, bundle)).toBe(before);
    expect(out).toContain("no process was found that reads m1/etc/agent/trust.pem");
    expect(await cli("rollback", "last", "--yes", ...target)).toMatchObject({ code: 0 });
    expect(read(worker, anchor)).toBe(before);
  });

  it("is restored from the node's CA if it is empty, and other nodes have it at that path", async () => {
    const root = await controlPlane();
    const worker = await workerOf(root);
    const target = clusterWith(root, worker);
    const [path, ca] = ["etc/agent/ca.pem", read(root, "etc/kubernetes/pki/ca.crt")];
    const pair = await expiredClient(authorityIn(root, "ca"), { notAfter: today + 300 * day });
    putPair(worker, ["etc/agent/a.crt", "etc/agent/a.key"], pair);
    put(root, path, ca);
    put(worker, path, "");

    const { nextStep } = JSON.parse((await cli("check", "-o", "json", ...target)).out);

    expect(nextStep.actions).toMatchObject([{ code: "restore-ca-copy", runOn: { node: "w1" } }]);
    execFileSync("sh", ["-c", nextStep.actions[0].command.replaceAll(" /", ` ${worker}/`)]);
    expect(read(worker, path)).toBe(ca);
    expect(await cli("check", ...target)).toMatchObject({ code: 0 });
  });

  it("in DER format is converted again, not reissued", async () => {
    const root = await controlPlane();
    put(root, "etc/java/ca.der", new X509Certificate(expiredCopyOfCa(root)).raw);
    expect((await cli("check", "--root", root)).out).toContain(
      `openssl x509 -in CA -outform der -out ${root}/etc/java/ca.der`,
    );
  });

  it("is reported when it is outdated, with advice for its kind of file", async () => {
    const root = await controlPlane();
    const [old, current] = [expiredCopyOfCa(root), read(root, "etc/kubernetes/pki/ca.crt")];
    put(root, anchor, current);
    put(root, bundle, old.repeat(20));
    put(root, "etc/a/both.pem", old + current);
    put(root, "etc/a/ca.pem", old);
    put(root, "etc/a/mixed.pem", old + read(root, "etc/kubernetes/pki/etcd/ca.crt"));
    for (const path of ["etc/a/token.conf", "etc/cni/net.d/calico-kubeconfig"])
      put(root, path, tokenKubeconfig(old));

    const updates = (await findingsOf(root)).flatMap(({ code, severity, name, params }) =>
      code === "ca-copy-outdated" ? `${severity} ${name} ${params.update.code}` : [],
    );

    expect(updates).toEqual([
      "warning etc/a/ca.pem copy",
      "warning etc/a/mixed.pem edit",
      "warning etc/a/token.conf embed",
      "warning etc/cni/net.d/calico-kubeconfig restart-plugin",
      `warning ${bundle} regenerate`,
    ]);
    expect((await cli("--root", root)).out).toContain(`chroot ${root} update-ca-certificates`);
  });
});

it("reports the files that a read-only distribution does not renew", async () => {
  const [source, root] = [await controlPlane(), freshFolder()];
  const ca = read(source, "etc/kubernetes/pki/ca.crt");
  for (const name of ["server", "client"]) put(root, `var/lib/rancher/k3s/server/tls/${name}-ca.crt`, ca);
  put(root, "etc/agent/current.crt", ca);
  put(root, "etc/agent/outdated.crt", expiredCopyOfCa(source));
  put(root, "etc/agent/client.crt", certificatePem(await expiredClient(authorityIn(source, "ca"))));
  put(root, "etc/agent/other.crt", certificatePem(await expiredClient(authorityIn(source, "etcd/ca"))));
  expect(await listProblems(root)).toEqual([
    "certificate-expired etc/agent/client.crt",
    "certificate-expired etc/agent/outdated.crt",
  ]);
});

it("says that it has reached a limit, without an alert", async () => {
  const root = await controlPlane();
  put(root, `etc/${"d/".repeat(8)}a.crt`, "");
  expect(await cli("check", "--root", root)).toMatchObject({
    code: 0,
    out: expect.stringContaining("Not checked: /etc"),
  });
});

it("refers to the Secret for the files that calico-node writes", async () => {
  const root = await controlPlane();
  const stem = "etc/cni/net.d/calico-tls/etcd";
  putPair(root, [`${stem}-cert`, `${stem}-key`], await expiredClient(authorityIn(root, "etcd/ca")));
  put(root, `${stem}-ca`, read(root, "etc/kubernetes/pki/etcd/ca.crt"));
  expect(await listProblems(root)).toEqual([`found-certificate-due ${stem}-cert`]);
  expect((await cli("--root", root)).out).toContain("calico-etcd-secrets");
  expect((await cli("renew", "--ca", "etcd-ca", "--yes", "--root", root)).out).toContain(
    `stays in m1/${stem}-ca`,
  );
});

it.each(
  ["certificate-authority-data: ", "client-certificate-data: ", "client-key-data: "].flatMap(
    (field) =>
      [
        [field, 40],
        [field, 41],
      ] as const,
  ),
)("only warns about an unused kubeconfig that ends after %s%i bytes", async (field, bytes) => {
  const root = await controlPlane();
  const text = kubeconfigFor(root, await expiredClient(authorityIn(root, "ca")));
  const paths = ["etc/kubernetes/cut.conf", "root/.kube/cut.conf"];
  for (const path of paths) put(root, path, text.slice(0, text.indexOf(field) + field.length + bytes));
  expect(await listProblems(root)).toEqual(paths.map((path) => `"damaged" ${path}`));

  put(root, "etc/systemd/system/a.service", `[Service]\nExecStart=/bin/a --kubeconfig=/${paths[0]}\n`);
  expect(await listProblems(root)).not.toContain(`"damaged" ${paths[0]}`);
});
