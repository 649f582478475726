// `verify`, the daemon and `plan --runbook` on a lab with a real API server and controller-manager whose objects hold outdated copies.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, readlinkSync, realpathSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findCopies } from "../../src/app/queries/copies.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { machineClock } from "../../src/daemon/clock.ts";
import { openClusterDirectory } from "../../src/daemon/cluster-directory.ts";
import { realCommands } from "../../src/daemon/commands/real-commands.ts";
import { type Daemon, startDaemon } from "../../src/daemon/daemon.ts";
import { createLocalEngine } from "../../src/daemon/jobs/local-engine.ts";
import { defaultSettings } from "../../src/daemon/model/settings.ts";
import { openSqlite } from "../../src/daemon/store/sqlite.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { readLab } from "../../src/lab/lab-file.ts";
import { findLabProcesses } from "../../src/lab/processes.ts";
import { en } from "../../src/report/catalog/en.ts";
import { serveEn } from "../../src/report/catalog/serve/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { finding } from "../report/check-samples.ts";
import { anyText, messagePattern } from "../support/catalog-patterns.ts";
import { builtCli, runCli, spawnCli } from "../support/cli.ts";
import { pki } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { nodeSession } from "../support/sessions.ts";
import { storedPair } from "../support/staged-node.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

const dir = join(mkdtempSync(join(tmpdir(), "oc-")), "l");
const root = join(dir, "m1");
const onNode = ["--root", root, "--probe"];
const core = "/api/v1/namespaces/default";
const client = "etcd/healthcheck-client";
const clusterInfo = "/api/v1/namespaces/kube-public/configmaps";
const patience = { timeout: 120_000, interval: 500 };
const made = {} as { kube: KubeClient; old: Json; kubelet: Promise<void> };
const stopping = new AbortController();

interface Verified {
  readonly findings: readonly { code: string; severity: string; name: string; message: string }[];
  readonly proofs: readonly { kind: string }[];
  readonly nextStep: { readonly actions: readonly { readonly command: string }[] };
}

const lab = (...words: readonly string[]) =>
  spawnCli(["lab", ...words, "--dir", dir], { KUBEBUILDER_ASSETS: programPath("kubernetes") });

async function verify() {
  const result = await runCli(["verify", "--read-only", "-o", "json", ...onNode]);
  const { findings, proofs, nextStep } = JSON.parse(result.out) as Verified;
  return {
    result,
    findings: findings.filter(({ code, name }) => /^api-cop|old-ca$/.test(code) || name === "ca-copies"),
    proof: proofs.find(({ kind }) => kind === "copies"),
    next: nextStep.actions.map(({ command }) => command.replace(` ${onNode.join(" ")}`, "")),
  };
}

async function renewNodes(...words: readonly string[]): Promise<string> {
  const result = await runCli(["renew", ...words, "--copies", "none", "--yes", ...onNode]);
  expect(result.code, result.err).toBe(0);
  return result.out;
}

function createSecret(name: string, data: Json, metadata: Json = {}): Promise<unknown> {
  return made.kube.create(`${core}/secrets`, { metadata: { name, ...metadata }, data });
}

async function dataOf(name: string): Promise<unknown> {
  return (await made.kube.get(`${core}/secrets/${name}`))?.["data"];
}

/** The lab runs no pods, so this reports each new one as Ready. */
async function reportPodsReady(): Promise<void> {
  while (!stopping.signal.aborted) {
    await markReady().catch(() => "the API server is restarting");
    await sleep(300);
  }
}

async function markReady(): Promise<void> {
  for (const { metadata, status } of (await made.kube.list(`${core}/pods`)).items) {
    if (objectOrEmpty(status)["phase"] === "Running") continue;
    const state = { running: { startedAt: new Date().toISOString() } };
    await made.kube.patch(`${core}/pods/${stringOrEmpty(objectOrEmpty(metadata)["name"])}/status`, {
      status: {
        phase: "Running",
        conditions: [{ type: "Ready", status: "True" }],
        containerStatuses: [{ name: "main", ready: true, state }],
      },
    });
  }
}

async function podNames(): Promise<readonly string[]> {
  const { items } = await made.kube.list(`${core}/pods`);
  return items.map(({ metadata }) => stringOrEmpty(objectOrEmpty(metadata)["name"]));
}

/** The wrapper logs each command, and adds `--probe` because the lab's node is a directory. */
async function serve(
  settings: string,
): Promise<{ readonly service: Daemon; readonly commands: () => string }> {
  const [directory, state] = [freshFolder(), freshFolder()];
  const log = join(state, "commands");
  const head = "apiVersion: perennial/v1\nkind: Cluster\nname: lab\n";
  writeFileSync(join(directory, "lab.yaml"), `${head}nodes:\n- {name: m1, root: ${root}}\n${settings}\n`);
  const files = openClusterDirectory(directory, []);
  // A scan worker gets its arguments in messages.
  const wrapper = join(state, "start.cjs");
  writeFileSync(
    wrapper,
    `const extend = (args, first) => {
      require("node:fs").appendFileSync(${JSON.stringify(log)}, args.slice(first).join(" ") + "\\n");
      args.push("--probe", "--state-dir", ${JSON.stringify(join(state, "tool"))});
    };
    if (process.send) process.on("message", ({ args }) => extend(args, 0));
    else extend(process.argv, 2);
    require(${JSON.stringify(builtCli())});`,
  );
  const service = await startDaemon({
    hasRole: () => true,
    source: {
      directory,
      list: async () => (await files.list()).map((file) => ({ ...file, isLive: true })),
    },
    commands: realCommands({
      tool: { program: process.execPath, args: [wrapper] },
      stateDirectory: state,
    }),
    clock: machineClock,
    random: () => 0,
    openSql: openSqlite(":memory:"),
    engine: createLocalEngine(),
    replica: null,
    stateDirectory: null,
    settings: defaultSettings,
    log: () => {},
  });
  return { service, commands: () => readFileSync(log, "utf8") };
}

describe("outdated copies in a real API", { ...needs("lab", "kubernetes"), timeout: 600_000 }, () => {
  beforeAll(async () => {
    expect(await lab("up", "--pace", "0.1", "--key-algorithm", "ECDSA-P256")).toMatchObject({ code: 0 });
    const kubeconfig = join(root, "etc/kubernetes/admin.conf");
    made.kube = await openKubeClient({ environment: {}, context: null, kubeconfig });
    // The lab's controller-manager has no service accounts for its controllers.
    await made.kube.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {
      metadata: { name: "controllers" },
      roleRef: { kind: "ClusterRole", name: "cluster-admin" },
      subjects: [{ kind: "User", name: "system:kube-controller-manager" }],
    });
    made.old = storedPair(root, client);
    made.kubelet = reportPodsReady();
  }, 900_000);

  afterAll(async () => {
    stopping.abort();
    await lab("down");
    await made.kubelet;
    made.kube.close();
  });

  it("are served by the real binaries, and the lab reports them as healthy", async () => {
    const programs = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];
    const running = findLabProcesses(readLab(dir)).filter(({ name }) => programs.includes(name));
    expect(running.map(({ pid }) => readlinkSync(`/proc/${pid}/exe`)).toSorted()).toEqual(
      programs.map((name) => realpathSync(join(programPath("kubernetes"), name))),
    );
    expect(await lab("status")).toMatchObject({ code: 0 });
  });

  it("are not reported while they equal the files", async () => {
    const annotations = { "meta.helm.sh/release-name": "monitoring" };
    await createSecret("chart", made.old, {
      annotations,
      labels: { "app.kubernetes.io/managed-by": "Helm" },
    });
    await createSecret("named", made.old);
    await createSecret("public", { "tls.crt": made.old["tls.crt"] });
    expect(await verify()).toMatchObject({ findings: [], proof: { outcome: "proved" } });
  });

  it("are found by `copies` without a kubeconfig option", async () => {
    const request = { names: ["etcd-healthcheck-client"], at: Date.now(), cluster: null };
    const { holdings, apiSkipped } = await findCopies(
      nodeSession(root, { live: { runtime: null } }),
      request,
    );
    expect(apiSkipped).toBeUndefined();
    expect(holdings.map(({ where }) => where)).toContain("secrets/default/named/data.tls.key");
  });

  it("are findings after a renewal, and lead to the command that updates them", async () => {
    await renewNodes("etcd-healthcheck-client");
    expect(await verify()).toMatchObject({
      result: { code: 3 },
      findings: [
        {
          name: "secrets/default/chart",
          severity: "warning",
          message: expect.stringContaining("Helm release"),
        },
        { name: "secrets/default/named", severity: "warning" },
        { name: "secrets/default/public", severity: "info" },
      ],
      proof: { outcome: "failed", evidence: { objects: 2, workloads: 0 } },
      next: ["perennial renew --copies all"],
    });
  });

  it("are updated by the daemon only if the cluster file names them, and only after an approval", async () => {
    const { service, commands } = await serve(
      "copies: [secret/default/named, secret/default/absent]\nupkeep: {renew: alone}",
    );
    const admin = { user: "wei", role: "admin" } as const;
    try {
      await expect.poll(() => service.plans("en"), patience).toHaveLength(1);
      const id = service.plans("en")[0]!.id;
      expect(await service.plan(id, "en")).toMatchObject({
        state: "waiting",
        title: serveEn.plan.update(1, 0),
        api: serveEn.plan.apiStays,
        stages: [{ lines: expect.arrayContaining([expect.stringContaining("secrets/default/named")]) }],
      });
      expect((await service.plan(id, "zh"))?.stages[0]?.title).toBe(zh.stages.heading.copies);
      const findings = JSON.stringify(service.cluster("lab", "en")?.findings);
      expect(findings).toContain(en.actions["name-api-copies"]);

      await service.approve(id, { start: "now", ticket: "", allowed: false }, admin);
      await expect.poll(() => service.cluster("lab", "en")?.row.standing, patience).toBe("well");
      expect(service.runs("en")).toMatchObject([{ state: "succeeded", isIncomplete: true }]);
      expect((await service.run(service.runs("en")[0]!.id, "en"))?.next.join("\n")).toContain(
        `secrets/default/absent: ${reasonText(makeReason("not-found"), "en")}`,
      );
      expect(await dataOf("named")).toEqual(storedPair(root, client));
      expect(await dataOf("chart")).toEqual(made.old);
      expect(commands().match(/^\w+/gm)).toEqual(["verify", "plan", "apply", "verify"]);
      expect(commands()).not.toContain("--cop");
    } finally {
      await service.close();
    }
  });

  it("are listed by a runbook that has nothing to do on the node", async () => {
    const words = ["plan", "--runbook", "--copies", "all", "--detailed-exitcode", ...onNode];
    const { code, out } = await runCli(words);
    expect(code).toBe(3);
    expect(out).toMatch(messagePattern(`${en.stages.copies.update}\n${anyText}- secrets/default/chart`));
    expect(out).toContain(`perennial renew --copies all ${onNode.join(" ")}\n`);
  });

  it("are updated by the advised command", async () => {
    await typeAdvice("finding api-copy-outdated: perennial renew", (await verify()).result);
    expect(await dataOf("chart")).toEqual(storedPair(root, client));
    expect(await verify()).toMatchObject({
      findings: [{ severity: "info" }],
      proof: { outcome: "proved" },
    });
  });

  it("are recognized by their issuer with only a kubeconfig, and reissued by the advised command", async () => {
    await createSecret("unmounted", made.old);
    const kubeconfig = join(root, "etc/kubernetes/admin.conf");
    const check = await runCli(["check", "--kubeconfig", kubeconfig, "--within", "400d", "-o", "json"]);
    await typeAdvice("finding stored-certificate-expiring: perennial renew", check, {
      only: /unmounted/,
      shell: (command) => localShell()(`${command} ${onNode.join(" ")}`),
    });
    // Without the nodes, a copy looks like a certificate that exists only in a Secret. Reissuing renews both.
    const data = objectOrEmpty(await dataOf("unmounted"));
    const decode = (key: string): Buffer => Buffer.from(stringOrEmpty(data[key]), "base64");
    const read = (name: string): X509Certificate =>
      new X509Certificate(Buffer.from(storedPair(root, name)["tls.crt"], "base64"));
    const leaf = new X509Certificate(decode("tls.crt"));
    expect(data["tls.key"]).not.toBe(made.old["tls.key"]);
    expect(leaf.checkPrivateKey(createPrivateKey(decode("tls.key")))).toBe(true);
    expect(leaf.verify(read("etcd/ca").publicKey)).toBe(true);
    expect(leaf.subject).toBe(read(client).subject);
    expect(Date.parse(leaf.validTo)).toBeGreaterThanOrEqual(Date.parse(read(client).validTo));
    await made.kube.remove(`${core}/secrets/unmounted`);
  });

  it("have a bounded number of findings, and the advised command lists the rest", async () => {
    const names = Array.from({ length: 24 }, (_, index) => `tenant-${index}`);
    for (const name of names) await createSecret(name, { "tls.crt": made.old["tls.crt"] });
    const { result, findings } = await verify();
    expect(findings).toHaveLength(21);
    const listed = await typeAdvice("finding api-copies-omitted: perennial plan", result);
    expect(listed.match(/"no-key"/g)).toHaveLength(25);
    for (const name of [...names, "public"]) await made.kube.remove(`${core}/secrets/${name}`);
  });

  it("of a renewed CA are resolved by the advised commands", async () => {
    const authority = (): string => readFileSync(pki(root, "ca.crt"), "base64");
    await made.kube.create(clusterInfo, {
      metadata: { name: "cluster-info" },
      data: { kubeconfig: `clusters:\n- cluster:\n    certificate-authority-data: ${authority()}\n` },
    });
    const labels = { app: "shop" };
    const containers = [{ name: "main", image: "x", volumeMounts: [{ name: "ca", mountPath: "/ca" }] }];
    const volumes = [{ name: "ca", configMap: { name: "kube-root-ca.crt" } }];
    await made.kube.create("/apis/apps/v1/namespaces/default/deployments", {
      metadata: { name: "shop" },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers, volumes } },
      },
    });
    await expect.poll(podNames, patience).toHaveLength(1);
    expect(await renewNodes("--ca", "ca")).toContain(`affected pods: perennial renew ${onNode.join(" ")}\n`);
    await expect
      .poll(async () => (await verify()).findings.map(({ code }) => code), patience)
      .toEqual(["cluster-info-old-ca", "pods-old-ca"]);
    const { result, next } = await verify();
    expect(next).toEqual(["perennial renew --restart-workloads"]);

    const runbook = await runCli(["plan", "--runbook", "--restart-workloads", ...onNode]);
    const commands = runbook.out.match(/^kubectl .*/gm) ?? [];
    expect(commands).toEqual([
      expect.stringContaining("cluster-info"),
      expect.stringMatching(/-n default rollout restart deployments\/shop$/),
    ]);
    const PATH = programPath("kubernetes") + delimiter + process.env["PATH"];
    const outdated = (await made.kube.get(`${clusterInfo}/cluster-info`))?.["data"];
    expect(await localShell({ environment: { PATH } })(commands[0]!)).toMatchObject({ code: 0 });
    expect((await verify()).findings).toMatchObject([{ code: "pods-old-ca" }]);
    await made.kube.patch(`${clusterInfo}/cluster-info`, { data: outdated });

    await typeAdvice("finding cluster-info-old-ca: perennial renew", result);
    expect((await verify()).findings).toMatchObject([{ code: "pods-old-ca" }]);
    await typeAdvice("finding pods-old-ca: perennial renew", result);
    expect(await verify()).toMatchObject({ findings: [], proof: { outcome: "proved" } });
  });

  it("in the memory of an API server pod are replaced by the advised restart", async () => {
    const backend = { namespace: "default", kind: "deployment", name: "shop", hasEmptyDir: false } as const;
    const due = finding("api-backend-expiring", { backend, notAfter: 0 });
    const { next } = renderFinding(due, { at: Date.now(), nodes: ["m1"], root, targetArgs: onNode }, "en");
    const [before] = await podNames();
    expect(before).toMatch(/^shop-/);
    const answer = { code: 3, out: JSON.stringify({ findings: [{ code: due.code, next }] }), err: "" };
    await typeAdvice("finding api-backend-expiring: perennial renew", answer);
    expect(await podNames()).not.toContain(before);
  });
});
