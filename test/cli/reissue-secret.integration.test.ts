// `renew secret/NAMESPACE/NAME` and `verify` on one node with a real etcd, API server and controller-manager.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { certificatePem, keyPem, type LabPair, makeAuthority, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { runCli, spawnCli } from "../support/cli.ts";
import { authorityIn, day, pki, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { years } from "../support/machine-time.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { isExhaustive } from "../support/release-tier.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

const dir = join(mkdtempSync(join(tmpdir(), "rs-")), "l");
const root = join(dir, "m1");
const kubeconfig = join(root, "etc/kubernetes/admin.conf");
const onNode = ["--root", root, "--probe"];
const core = "/api/v1/namespaces/default";
const reader = "secret/default/reader";
const made = {} as { kube: KubeClient; kubelet: Promise<void> };
const stopping = new AbortController();
const base64 = (bytes: Uint8Array | string): string => Buffer.from(bytes).toString("base64");
const lab = (...words: readonly string[]) =>
  spawnCli(["lab", ...words, "--dir", dir], { KUBEBUILDER_ASSETS: programPath("kubernetes") });

async function perennial(args: readonly string[], target = onNode): Promise<string> {
  const { code, out, err } = await runCli([...args, ...target]);
  expect(code, out + err).toBe(0);
  return out;
}

async function clientData(
  days: number,
  ca: LabPair = authorityIn(root, "etcd/ca"),
  commonName = "reader",
): Promise<Json> {
  const pair = await makeLeaf(ca, "ECDSA-P256", {
    commonName,
    usages: ["clientAuth"],
    notBefore: today - 300 * day,
    notAfter: today + days * day,
  });
  return {
    "etcd-ca": base64(certificatePem(ca)),
    "etcd-cert": base64(certificatePem(pair)),
    "etcd-key": base64(keyPem(pair)),
    password: base64("untouched"),
  };
}

async function dataOf(name = "reader"): Promise<Json> {
  return objectOrEmpty((await made.kube.get(`${core}/secrets/${name}`))?.["data"]);
}

async function store(data: Json): Promise<Json> {
  await made.kube.patch(`${core}/secrets/reader`, { data });
  return data;
}

async function expectReissued(name = "reader"): Promise<void> {
  const data = await dataOf(name);
  const decode = (key: string): Buffer => Buffer.from(stringOrEmpty(data[key]), "base64");
  const leaf = new X509Certificate(decode("etcd-cert"));
  expect(leaf.subject).toBe("CN=reader");
  expect(leaf.verify(new X509Certificate(readFileSync(pki(root, "etcd/ca.crt"))).publicKey)).toBe(true);
  expect(leaf.checkPrivateKey(createPrivateKey(decode("etcd-key")))).toBe(true);
  expect(Date.parse(leaf.validTo)).toBeGreaterThan(today + 364 * day);
  expect(decode("password").toString()).toBe("untouched");
}

async function podNames(): Promise<readonly string[]> {
  const { items } = await made.kube.list(`${core}/pods`);
  return items.map(({ metadata }) => stringOrEmpty(objectOrEmpty(metadata)["name"]));
}

function markRunning(pod: string, since = Date.now()): Promise<unknown> {
  const state = { running: { startedAt: new Date(since).toISOString() } };
  return made.kube.patch(`${core}/pods/${pod}/status`, {
    status: {
      phase: "Running",
      conditions: [{ type: "Ready", status: "True" }],
      containerStatuses: [{ name: "main", ready: true, state }],
    },
  });
}

/** The lab runs no pods, so this reports each new one as Ready. */
async function reportPodsReady(): Promise<void> {
  const seen = new Set<string>();
  while (!stopping.signal.aborted) {
    for (const pod of await podNames().catch(() => []))
      if (!seen.has(pod))
        await markRunning(pod).then(
          () => seen.add(pod),
          () => "the API server is restarting",
        );
    await sleep(300);
  }
}

async function verify() {
  const result = await runCli(["verify", "--read-only", "-o", "json", ...onNode]);
  const { findings, proofs, nextStep } = JSON.parse(result.out) as {
    readonly findings: readonly { readonly code: string; readonly name: string }[];
    readonly proofs: readonly { readonly kind: string; readonly outcome: string }[];
    readonly nextStep: { readonly actions: readonly { readonly command?: string }[] };
  };
  return {
    result,
    codes: findings.flatMap(({ code, name }) => (name === "secrets/default/reader" ? code : [])),
    outcome: proofs.find(({ kind }) => kind === "copies")?.outcome,
    next: nextStep.actions.at(-1)?.command?.replace(` ${onNode.join(" ")}`, ""),
  };
}

const healthy = { codes: [], outcome: "proved" };

describe("a certificate that exists only in a Secret", needs("lab", "kubernetes", "kubectl"), () => {
  beforeAll(async () => {
    expect(await lab("up", "--pace", "0.1", "--key-algorithm", "ECDSA-P256")).toMatchObject({ code: 0 });
    made.kube = await openKubeClient({ environment: {}, context: null, kubeconfig });
    made.kubelet = reportPodsReady();
    // The lab's controller-manager has no service accounts for its controllers.
    await made.kube.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {
      metadata: { name: "controllers" },
      roleRef: { kind: "ClusterRole", name: "cluster-admin" },
      subjects: [{ kind: "User", name: "system:kube-controller-manager" }],
    });
    await made.kube.create(`${core}/secrets`, { metadata: { name: "reader" }, data: await clientData(-1) });
    const labels = { app: "reader" };
    const containers = [{ name: "main", image: "x", volumeMounts: [{ name: "tls", mountPath: "/tls" }] }];
    const volumes = [{ name: "tls", secret: { secretName: "reader" } }];
    await made.kube.create("/apis/apps/v1/namespaces/default/deployments", {
      metadata: { name: "reader" },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers, volumes } },
      },
    });
    while ((await podNames()).length === 0) await sleep(500);
  });

  afterAll(async () => {
    stopping.abort();
    await lab("down");
    await made.kubelet;
    made.kube.close();
  });

  it("fails verify once it has expired, and is reissued by the advised command", async () => {
    const [old, [pod], server] = [
      await dataOf(),
      await podNames(),
      readFileSync(pki(root, "etcd/server.crt")),
    ];
    expect(await verify()).toMatchObject({
      codes: ["api-leaf-expiring"],
      outcome: "failed",
      next: `perennial renew ${reader}`,
    });
    expect(await perennial(["plan", reader])).toMatch(/CN=reader.*deployment\/default\/reader/s);
    expect(await dataOf()).toEqual(old);

    const output = await perennial(["renew", reader, "--yes"]);

    await expectReissued();
    expect(await podNames()).not.toContain(pod);
    expect(readFileSync(pki(root, "etcd/server.crt"))).toEqual(server);
    const key = stringOrEmpty((await dataOf())["etcd-key"]);
    const state = readdirSync(join(root, "var/lib/perennial"), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name), "utf8"));
    expect(output + state.join("")).not.toContain(key);
    expect(await verify()).toMatchObject(healthy);
  });

  it("fails verify while a pod still runs with the expired certificate", async () => {
    await markRunning((await podNames())[0]!, today - day);
    const found = await verify();
    expect(found).toMatchObject({
      codes: ["pod-trust-broken"],
      outcome: "failed",
      next: "perennial renew --restart deployment/default/reader",
    });
    await typeAdvice("finding pod-trust-broken: perennial renew", found.result);
    expect(await verify()).toMatchObject(healthy);
  });

  it.each(["object.before-write", "object.after-write"])(
    "is resumed and rolled back with a cluster file after SIGKILL at %s",
    async (failpoint) => {
      const file = join(dir, "cluster.yaml");
      writeFileSync(
        file,
        `apiVersion: perennial/v1\nkind: Cluster\nname: lab\nnodes:\n- {name: m1, root: ${root}}\n`,
      );
      const target = ["-f", file, "--probe", "--state-dir", join(dir, "operator")];
      const [old, [pod]] = [await store(await clientData(100)), await podNames()];
      expect(
        await spawnCli(["renew", reader, "--yes", ...target], { PERENNIAL_FAILPOINT: failpoint }),
      ).toMatchObject({ signal: "SIGKILL" });

      await perennial(["resume", "--yes"], target);
      await expectReissued();
      const [restarted] = await podNames();
      expect(restarted).not.toBe(pod);

      await perennial(["rollback", "last", "--yes"], target);
      expect(await dataOf()).toEqual(old);
      expect(await podNames()).not.toContain(restarted);
    },
  );

  it("is left to the controller that wrote it, and otherwise check advises reissuing it", async () => {
    const advice = async () => {
      const { out } = await runCli(["check", "--kubeconfig", kubeconfig, "-o", "json"]);
      const { findings } = JSON.parse(out) as {
        readonly findings: readonly {
          readonly name: string;
          readonly actions: readonly { readonly code: string }[];
        }[];
      };
      return findings.find(({ name }) => name === "secrets/default/reader")?.actions.map(({ code }) => code);
    };
    await made.kube.patch(`${core}/secrets/reader?fieldManager=acme-operator`, {
      data: await clientData(5),
    });
    expect(await advice()).toEqual(["renew-through-operator", "release-from-operator"]);
    expect(await runCli(["plan", reader, ...onNode])).toMatchObject({ code: 4 });
    await made.kube.patch(`${core}/secrets/reader`, { metadata: { managedFields: [{}] } });
    expect(await advice()).toEqual(["reissue-secret"]);
  });

  it("signs no identity that the approved plan did not show", async () => {
    const plan = join(freshFolder(), "plan.json");
    await perennial(["plan", reader, "--out", plan]);
    const swapped = await store(await clientData(100, undefined, "root"));
    expect(await runCli(["apply", plan, "--yes", ...onNode])).toMatchObject({ code: 3 });
    expect(await dataOf()).toEqual(swapped);
  });

  it("is refused with the cause", async () => {
    const data = await store(await clientData(100));
    const expectRefused = async (why: string, ...args: readonly string[]): Promise<void> => {
      const { code, out, err } = await runCli(["renew", ...args, "--yes", "-o", "json", ...onNode]);
      expect({ code, output: out + err }).toEqual({
        code: 4,
        output: expect.stringContaining(`"why":"${why}"`),
      });
    };
    const annotations = { "cert-manager.io/certificate-name": "web" };
    for (const secret of [
      { metadata: { name: "managed", annotations }, data },
      { metadata: { name: "no-key" }, data: { "tls.crt": data["etcd-cert"] } },
      {
        metadata: { name: "not-signed" },
        data: await clientData(100, await makeAuthority("etcd-ca", "ECDSA-P256", years)),
      },
    ]) {
      const { name } = secret.metadata;
      await made.kube.create(`${core}/secrets`, secret);
      await expectRefused(name, reader, `secret/default/${name}`);
      await made.kube.remove(`${core}/secrets/${name}`);
    }
    await expectRefused("unread", "secret/default/missing");
    await expectRefused("no-node", reader, "--copies", "none");
    await expectRefused("outlives-ca", reader, "--validity", "9000d");
    renameSync(pki(root, "etcd/ca.key"), join(dir, "ca.key"));
    await expectRefused("no-ca-key", reader).finally(() =>
      renameSync(join(dir, "ca.key"), pki(root, "etcd/ca.key")),
    );
    expect(await dataOf()).toEqual(data);
  });

  it("is reissued in an immutable Secret by the advised commands", async () => {
    await made.kube.create(`${core}/secrets`, {
      metadata: { name: "fixed" },
      immutable: true,
      data: await clientData(5),
    });
    const refused = await runCli(["renew", "secret/default/fixed", "--yes", "-o", "json", ...onNode]);
    await typeAdvice("error reissue-refused: kubectl, perennial renew", refused, {
      shell: localShell({ environment: { KUBECONFIG: kubeconfig } }),
    });
    await expectReissued("fixed");
    await made.kube.remove(`${core}/secrets/fixed`);
  });

  if (isExhaustive)
    it("moves to the new CA during the pause of a rotation, and after its end", async () => {
      const old = await dataOf();
      await perennial(["rotate", "etcd-ca", "--yes"]);
      const { "etcd-ca": bundle } = await dataOf();
      await store(old);
      expect(await verify()).toMatchObject(healthy);
      await store({ "etcd-ca": bundle });
      await perennial(["renew", reader, "--yes"]);
      await expectReissued();
      await perennial(["rotate", "finish", "--yes"]);
      expect(await verify()).toMatchObject(healthy);

      for (const [data, next] of [
        [old, `perennial renew ${reader}`],
        [{ "etcd-ca": old["etcd-ca"] }, "perennial renew --copy secrets/default/reader"],
      ] as const) {
        await store(data);
        const found = await verify();
        expect(found).toMatchObject({ codes: ["pod-trust-broken"], outcome: "failed", next });
        await typeAdvice("finding pod-trust-broken: perennial renew", found.result);
        await expectReissued();
        expect(await verify()).toMatchObject(healthy);
      }
    });
});
