// Every kubeconfig gets a verdict, and the overview, `check` and `diagnose` agree on the next step.
import { chmodSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import type { KubeconfigVerdict } from "../../src/core/model/checks/check.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, controlPlane, day, today } from "../support/control-plane.ts";
import { causes, diagnosed, follow } from "../support/diagnosis.ts";
import { freshFolder } from "../support/fixtures.ts";
import {
  diagnosing,
  kubeconfigOf,
  newAuthority,
  newLeaf,
  pairFiles,
  problemsOf,
  type ShownAction,
  shellWithFakes,
  unregisteredWorker,
} from "../support/installations.ts";
import { treeOf } from "../support/owned-node.ts";
import { makeUnitsMaster } from "../support/systemd-control-plane.ts";
import { typeAdvice } from "../support/type-advice.ts";
import { expiredClient, kubeconfigFor, workerOf } from "../support/unlisted-leaves.ts";

const ofRoot = "/root/.kube/config";
const ofDev = "/home/dev/.kube/config";
const kubeletConf = "/etc/kubernetes/kubelet.conf";
const dev = { commonName: "dev", organizations: ["developers"], usages: ["clientAuth"] } as const;
const createNode = () => controlPlane({ endpoint: "192.0.2.11" });
const read = (root: string, path: string): string => readFileSync(join(root, path), "utf8");

function put(root: string, path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text, { mode: 0o600 });
}

async function query(...args: readonly string[]) {
  return JSON.parse((await runCli([...args, "-o", "json"])).out) as {
    readonly kubeconfigs: readonly KubeconfigVerdict[];
    readonly nextStep: { readonly actions: readonly ShownAction[] };
  };
}

async function verdictOf(root: string, path: string) {
  return (await query("check", "--root", root)).kubeconfigs.find((one) => one.path === path);
}

/** Returns the next step's actions, after asserting that all three commands print its last command. */
async function agreedStep(root: string): Promise<readonly ShownAction[]> {
  const { nextStep } = await query("check", "--root", root);
  expect((await query("diagnose", "--root", root)).nextStep).toEqual(nextStep);
  for (const words of [[], ["check"], ["diagnose"]])
    expect((await runCli([...words, "--root", root])).out.split("\nNext").at(-1)).toContain(
      nextStep.actions.at(-1)?.command,
    );
  return nextStep.actions;
}

it.each([
  ["is truncated", (text: string) => text.slice(0, text.indexOf("certificate-authority-data") + 69)],
  ["has another key", (text: string, key: string) => text.replace(/client-key-data: .*/, key)],
])("blames only the owner if a user's kubeconfig %s", async (_, damage) => {
  const root = await createNode();
  const [key = ""] = /client-key-data: .*/.exec(read(root, "/etc/kubernetes/scheduler.conf")) ?? [];
  put(
    root,
    ofDev,
    damage(
      kubeconfigFor(
        root,
        await expiredClient(authorityIn(root, "ca"), { ...dev, notAfter: today + 300 * day }),
      ),
      key,
    ),
  );
  expect(await verdictOf(root, ofDev)).toMatchObject({ verdict: "fails" });
  expect((await query("check", "--root", root)).nextStep.actions.at(-1)).toMatchObject({
    code: "issue-user-kubeconfig",
  });
  const { out } = await runCli(["--root", root]);
  expect(out).toContain("commands fail for the user of the affected kubeconfig");
  expect(out).not.toMatch(/administrators are locked out|Recovery: renew/);
});

it("prints a worker's next step in diagnose too", async () => {
  const root = await createNode();
  const worker = await workerOf(root);
  const node = { commonName: "system:node:w1", organizations: ["system:nodes"] };
  put(worker, kubeletConf, kubeconfigFor(root, await expiredClient(authorityIn(root, "ca"), node)));
  expect(await agreedStep(worker)).toMatchObject([{}, { command: "perennial renew -f cluster.yaml" }]);
});

it("reports the user of each kubeconfig, and cannot judge a token", async () => {
  const root = await createNode();
  put(root, ofDev, kubeconfigOf(authorityIn(root, "ca"), "secret"));
  const { kubeconfigs } = await query("check", "--root", root);
  expect(kubeconfigs.filter(({ verdict }) => verdict !== "works")).toMatchObject([
    { path: ofDev, verdict: "unknown", user: null },
  ]);
  expect(kubeconfigs).toContainEqual(expect.objectContaining({ path: kubeletConf, user: "system:node:m1" }));
  expect(await problemsOf(root)).toEqual([]);
});

describe.each([ofDev, "/root/.kube/dev.conf"])("the verdict of %s", (path) => {
  const server = '192.0.2.11:6443"';
  const key = /client-key-data: .*/;
  it.each([
    ["fails", "kubeconfig-wrong-server-name", server, '127.0.0.1:6443"'],
    ["fails", "kubeconfig-wrong-server-name", server, `${server}, tls-server-name: other`],
    ["works", null, server, '127.0.0.1:6443", tls-server-name: kubernetes'],
    ["unknown", null, server, '192.0.2.11:8443"'],
    ["unknown", null, server, '127.0.0.1:8443"'],
    ["fails", "kubeconfig-without-tls", "https:", "http:"],
    ["fails", "kubeconfig-settings-conflict", server, `${server}, insecure-skip-tls-verify: true`],
    ["works", null, server, `${server}, insecure-skip-tls-verify: false`],
    ["fails", "kubeconfig-settings-conflict", /( +)client-key-data/, "$1client-key: ../dev.key\n$&"],
    ["unknown", null, server, `${server}, proxy-url: "http://proxy.example"`],
    ["unknown", null, /( +)client-key-data/, "$1as: other\n$&"],
    ["fails", "context-missing", "current-context: c", "current-context: gone"],
    ["unknown", null, "current-context: c", ""],
    ["unknown", null, /client-certificate-data: .*\n.*/, "token: secret"],
    ["fails", "key-missing", key, "client-key: /root/gone.key"],
    ["fails", "key-does-not-match", key, "client-key: /etc/kubernetes/pki/apiserver.key"],
    ["works", null, key, "client-key: ../dev.key"],
  ])("is %s (%s) if %s becomes %s", async (verdict, finding, from, to) => {
    const root = await createNode();
    const ca = authorityIn(root, "ca");
    const pair = await newLeaf(ca, dev);
    put(root, join(path, "../../dev.key"), pairFiles("/dev", pair)["/dev.key"]!);
    put(root, path, kubeconfigOf(ca, pair).replace(from, to));
    expect(await verdictOf(root, path)).toMatchObject({ verdict, finding });
    const { code, out } = await runCli(["--root", root]);
    expect(code).toBe(verdict === "fails" ? 3 : 0);
    expect(out.includes("private key /root/gone.key does not exist")).toBe(finding === "key-missing");
    if (verdict === "fails") await expectSameAdvice(root);
  });

  it.each([
    ["kubeconfig-without-client-auth", "ca", "serverAuth"],
    ["kubeconfig-wrong-signer", "etcd/ca", "clientAuth"],
  ] as const)("is fails (%s) for a certificate from %s with %s", async (finding, signer, usage) => {
    const root = await createNode();
    const pair = await newLeaf(authorityIn(root, signer), { ...dev, usages: [usage] });
    put(root, path, kubeconfigOf(authorityIn(root, "ca"), pair));
    expect(await verdictOf(root, path)).toMatchObject({ verdict: "fails", finding });
    await expectSameAdvice(root);
  });
});

it.each([
  ["unknown", ":6443", ":6444"],
  ["unknown", /certificate-authority-data: .*/, ""],
  ["fails", "https:", "http:"],
  ["fails", /client-key-data: .*/, ""],
])("lists a copy of admin.conf as %s if %s becomes %j", async (verdict, from, to) => {
  const root = await createNode();
  put(root, ofDev, read(root, "/etc/kubernetes/admin.conf").replace(from, to));
  const { out } = await runCli(["check", "--root", root]);
  expect(out).toMatch(new RegExp(`^${ofDev} +kubernetes-admin +${verdict}`, "m"));
  expect(out).not.toContain("does not exist");
});

async function expectSameAdvice(root: string): Promise<void> {
  const [, advice] = (await runCli(["check", "--root", root])).out.split("\nNext");
  expect((await runCli(["diagnose", "--root", root])).out).toContain(`\nNext${advice}`);
}

it("agrees on the next step if it is not about the first diagnosis", async () => {
  const root = await createNode();
  const ca = authorityIn(root, "ca");
  put(root, ofDev, kubeconfigOf(ca, await newLeaf(ca, { ...dev, notAfter: today - day })));
  const valid = kubeconfigOf(ca, await newLeaf(ca, dev));
  put(root, ofRoot, valid.replace(/client-key-data: .*/, "client-key: /root/gone.key"));
  await expectSameAdvice(root);
  const log = '"Unable to authenticate the request" err="invalid bearer token"';
  expect((await diagnosed(root, log)).next.code).toBe("next-step");
});

it("reports an impact once a certificate of unknown use has expired", async () => {
  const root = await createNode();
  const ca = authorityIn(root, "ca");
  put(root, ofDev, kubeconfigOf(ca, await newLeaf(ca, { ...dev, notAfter: today + 5 * day })));
  expect((await runCli(["--root", root])).out).toMatch(/no impact yet.*\n.*everything, for now/);
  const pair = await newLeaf(ca, { commonName: "addon", usages: ["serverAuth"], notAfter: today - day });
  for (const [path, text] of Object.entries(pairFiles("/etc/kubernetes/pki/addon", pair)))
    put(root, path, text);
  const impact = "any program that uses the affected files can fail";
  const { out } = await runCli(["--root", root]);
  expect(out).toContain(impact);
  expect(out).not.toMatch(/no impact yet|for now/);
  expect((await runCli(["diagnose", "--root", root])).out).not.toContain("for now");
  rmSync(join(root, ofDev));
  expect((await runCli(["diagnose", "--root", root])).out).toContain(impact);
});

// https://github.com/kubernetes/kubernetes/issues/94175
describe("a kubeconfig that authenticates as the node", () => {
  it.each(["copy", "symlink"])("is replaced without a change to kubelet.conf if it is a %s", async (kind) => {
    const root = await createNode();
    const before = read(root, kubeletConf);
    put(root, ofRoot, before);
    if (kind === "symlink") {
      rmSync(join(root, ofRoot));
      symlinkSync(`../..${kubeletConf}`, join(root, ofRoot));
    }
    const log =
      'Error from server (Forbidden): pods is forbidden: User "system:node:m1" cannot list resource "pods"';
    const answer = await diagnosed(root, log);
    expect(causes(answer)).toEqual(["kubeconfig-of-component confirmed system:node:m1"]);
    expect(answer.diagnoses[0]?.evidence.map(({ code }) => code)).toEqual(["finding", "log"]);
    expect(await agreedStep(root)).toMatchObject([{ command: answer.next.command }]);

    await typeAdvice(
      kind === "copy" ? "finding kubeconfig-of-component: cp" : "finding kubeconfig-of-component: mv",
      await runCli(["check", "--root", root, "-o", "json"]),
      { shell: shellWithFakes() },
    );

    expect(await verdictOf(root, ofRoot)).toMatchObject({ verdict: "works", user: "kubernetes-admin" });
    expect(read(root, kubeletConf)).toBe(before);
    expect(await problemsOf(root)).toEqual([]);
  });
});

it("asks whether a user keeps access before renewing a certificate that is not valid yet", async () => {
  const root = await createNode();
  const ca = authorityIn(root, "ca");
  put(root, ofDev, kubeconfigOf(ca, await newLeaf(ca, { ...dev, notBefore: today + 7 * day })));

  const { out } = await runCli(["check", "--root", root, "-o", "json"]);

  expect(JSON.parse(out).nextStep.actions).toMatchObject([
    { code: "confirm-clock" },
    { code: "await-start-date" },
    { code: "renew-user", params: { user: "dev" }, command: expect.stringContaining("--accept-clock") },
  ]);
});

// https://github.com/kubernetes/kubernetes/issues/39767
it.each(["embedded", "referenced"])("renews a user's %s certificate only when it is named", async (form) => {
  const root = await createNode();
  const ca = authorityIn(root, "ca");
  const pair = await newLeaf(ca, { ...dev, notAfter: today - day });
  if (form === "embedded") put(root, ofDev, kubeconfigOf(ca, pair));
  else putWithFiles(root, kubeconfigOf(ca, pair), pairFiles("/home/dev/dev", pair));
  const stored = form === "embedded" ? ofDev : "/home/dev/dev.crt";
  expect(await verdictOf(root, ofDev)).toMatchObject({ verdict: "fails", finding: "certificate-expired" });
  expect((await runCli(["--root", root])).out).not.toContain("administrators");
  const [action] = await agreedStep(root);
  expect(action?.code).toBe("renew-user");
  expect(await runCli(["renew", "--root", root, "--yes"])).toMatchObject({
    code: 3,
    err: expect.stringContaining(action!.command!),
  });

  await follow(action!.command!);

  expect(await verdictOf(root, ofDev)).toMatchObject({
    verdict: "works",
    user: "dev",
    groups: ["developers"],
  });
  const renewed = read(root, stored);
  expect((await runCli(["renew", "--all", "--root", root, "--yes"])).code).toBe(0);
  expect(read(root, stored)).toBe(renewed);
});

it.each(["embedded", "referenced"])(
  "is healthy after renewing a short-lived %s certificate",
  async (form) => {
    const root = await createNode();
    const ca = authorityIn(root, "ca");
    const pair = await newLeaf(ca, { ...dev, notBefore: today - 0.75 * day, notAfter: today + 0.25 * day });
    if (form === "embedded") put(root, ofDev, kubeconfigOf(ca, pair));
    else putWithFiles(root, kubeconfigOf(ca, pair), pairFiles("/home/dev/dev", pair));
    const [action] = await agreedStep(root);
    expect(action?.code).toBe("renew-user");

    await follow(action!.command!);

    const { code, out } = await runCli(["check", "--root", root, "-o", "json"]);
    expect(code).toBe(0);
    expect(JSON.parse(out).findings).toContainEqual(
      expect.objectContaining({ code: "certificate-expiring", severity: "info" }),
    );
    expect((await runCli(["renew", "--root", root, "--yes"])).code).toBe(0);
  },
);

it("refers to the expired CA instead of another issuer for a user's expired certificate", async () => {
  const root = await createNode();
  const ca = authorityIn(root, "ca");
  put(root, ofDev, kubeconfigOf(ca, await newLeaf(ca, { ...dev, notAfter: today - day })));
  put(root, "/opt/agent/kubeconfig", read(root, ofDev));

  const { out } = await runCli(["check", "--root", root, "-o", "json"], { now: today + 4000 * day });

  const { findings } = JSON.parse(out) as {
    findings: { code: string; slot: string; actions: ShownAction[] }[];
  };
  const expired = findings.filter(
    ({ code, slot }) => code === "certificate-expired" && /dev|agent/.test(slot),
  );
  expect(expired.map(({ actions }) => actions[0]?.code)).toEqual(["repair-ca-first", "repair-ca-first"]);
});

function putWithFiles(root: string, kubeconfig: string, files: Readonly<Record<string, string>>): void {
  const text = kubeconfig
    .replace(/client-certificate-data: .*/, "client-certificate: ../dev.crt")
    .replace(/client-key-data: .*/, "client-key: ../dev.key");
  for (const [path, content] of Object.entries({ ...files, [ofDev]: text })) put(root, path, content);
}

it.each(["192.0.2.99:6443", "192.0.2.11:40123"])("does not warn about kubeconfigs for %s", async (server) => {
  const root = await createNode();
  const ca = await newAuthority();
  const pair = await newLeaf(ca, { ...dev, notAfter: today - day });
  const text = kubeconfigOf(ca, pair).replace("192.0.2.11:6443", server);
  put(root, ofRoot, text.replace(/certificate-authority-data: [^}]*/, "insecure-skip-tls-verify: true"));
  chmodSync(join(root, ofRoot), 0o644);
  putWithFiles(root, text, pairFiles("/home/dev/dev", pair));
  put(root, "/home/new/.kube/config", "apiVersion: v1\nkind: Config\n");

  expect(await problemsOf(root)).toEqual([]);
  expect((await runCli(["check", "--root", root])).out.match(/config +dev +other cluster/g)).toHaveLength(2);
});

it("replaces root's kubeconfig of a previous cluster, but does not make a developer an administrator", async () => {
  const root = await createNode();
  const ca = await newAuthority();
  for (const path of [ofRoot, ofDev]) put(root, path, kubeconfigOf(ca, await newLeaf(ca, dev)));
  const answer = await diagnosed(
    root,
    "Unable to connect to the server: x509: certificate signed by unknown authority",
  );
  expect([answer.code, ...causes(answer)]).toEqual([3, "kubeconfig-of-other-cluster confirmed"]);
  expect(await agreedStep(root)).toMatchObject([{ command: answer.next.command }]);

  await follow(answer.next.command!);

  expect(await problemsOf(root)).toMatchObject([
    { name: ofDev.slice(1), actions: [{ code: "issue-user-kubeconfig" }] },
  ]);
});

it("advises a new token for a worker that has never registered", async () => {
  const actions = await agreedStep(await unregisteredWorker({ hasToken: true }));
  expect(actions.map(({ code }) => code)).toEqual(["create-bootstrap-token", "replace-bootstrap-token"]);
});

it("agrees on problems that cause no failure", async () => {
  const root = await createNode();
  chmodSync(join(root, "etc/kubernetes/admin.conf"), 0o644);
  chmodSync(join(root, "etc/kubernetes/pki/ca.crt"), 0o666);
  expect(await agreedStep(root)).toHaveLength(2);
  expect(await typeAdvice("step next-step: perennial check", diagnosing(root, ""))).toContain("chmod");
});

it("renews the admin kubeconfig that kubeasz installs on a worker, but no other copy there", async () => {
  const m1 = treeOf({});
  const ports = { api: 6443, client: 2379, peer: 2380 };
  await makeUnitsMaster({ root: m1, programs: "/opt/kube/bin", ports, notAfter: today - day, lifeDays: 365 });
  const ca = "/etc/kubernetes/ssl/ca.pem";
  const w1 = treeOf({
    "etc/hostname": "w1\n",
    [ca]: read(m1, ca),
    [ofRoot]: read(m1, ofRoot),
    [ofDev]: read(m1, ofRoot),
    "etc/systemd/system/kubelet.service": `[Service]\nExecStart=/opt/kube/bin/kubelet --client-ca-file=${ca}\n`,
  });
  const folder = freshFolder();
  const nodes = [
    { name: "m1", root: m1 },
    { name: "w1", root: w1, roles: ["worker"] },
  ];
  put(
    folder,
    "c.yaml",
    JSON.stringify({ apiVersion: "perennial/v1", kind: "Cluster", name: "c", profile: "kubeasz", nodes }),
  );
  const target = ["-f", join(folder, "c.yaml"), "--state-dir", join(folder, "state")];
  const onWorker = async () =>
    (await query("check", ...target)).kubeconfigs.flatMap(({ node, path, verdict }) =>
      node === "w1" ? `${path} ${verdict}` : [],
    );

  const { out } = await runCli(["renew", "--yes", ...target]);

  expect(out).not.toMatch(/no process was found.*\.kube/);
  expect(await onWorker()).toEqual([`${ofRoot} works`, `${ofDev} fails`]);
  await follow((await query("check", ...target)).nextStep.actions[0]!.command!);
  expect(await onWorker()).toEqual([`${ofRoot} works`, `${ofDev} works`]);
});
