// The runbook lists every step once, and its commands work as described on a real tree.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  mkdtempSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
  mkdirSync,
  existsSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { allSteps } from "../../src/core/plan/common/steps.ts";
import { openStateDirectory } from "../../src/drivers/files/state-directory.ts";
import { systemProcesses } from "../../src/drivers/system/processes.ts";
import { acquireLock, type LockPorts } from "../../src/engine/lock/lock.ts";
import { stepsByKind } from "../../src/engine/run/phases.ts";
import { certificatePem, keyPem } from "../../src/lab/lab-issuer.ts";
import { manualStagesEn } from "../../src/report/catalog/manual-steps/en.ts";
import { renderRunbook } from "../../src/report/runbook/plan-runbook.ts";
import { backUpCommands } from "../../src/report/runbook/runbook-files.ts";
import { runCli } from "../support/cli.ts";
import { withIntermediate } from "../support/company-pki.ts";
import { certificatesIn, controlPlane, day, pki as below } from "../support/control-plane.ts";
import { fixture } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { quickPrograms } from "../support/quick-programs.ts";
import { renewRequest } from "../support/renew-request.ts";
import { nodeSession } from "../support/sessions.ts";
import { planFor } from "../support/snapshots.ts";
import { snapshotTree } from "../support/tree.ts";
import { expiredAuthority, fullPlan, objects, samplePlan } from "./plan-samples.ts";
import { hostile } from "./samples.ts";

const now = Date.UTC(2026, 10, 22, 16);

const work = mkdtempSync(join(tmpdir(), "perennial-runbook-"));
afterAll(() => rmSync(work, { recursive: true, force: true }));

const programs = quickPrograms();

function sh(script: string, cwd = work): string {
  return execFileSync("sh", ["-c", `exec 2>&1\n${script}`], {
    cwd,
    encoding: "utf8",
    env: { ...process.env, PATH: programs.path, HOME: work },
  });
}

/** A small control plane made by openssl: CA, apiserver pair, admin.conf with embedded data. */
function makeTree(root: string): void {
  const pki = join(root, "etc/kubernetes/pki");
  mkdirSync(pki, { recursive: true });
  writeFileSync(
    join(pki, "ext"),
    "keyUsage=critical,digitalSignature,keyEncipherment\nextendedKeyUsage=serverAuth\nsubjectAltName=DNS:m1,IP:10.96.0.1,IP:::1\n",
  );
  sh(
    `openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt -subj /CN=kubernetes -days 3650
openssl req -newkey rsa:2048 -nodes -keyout apiserver.key -out a.csr -subj /CN=kube-apiserver
openssl x509 -req -in a.csr -CA ca.crt -CAkey ca.key -set_serial 7 -days 1 -extfile ext -out apiserver.crt
openssl req -newkey rsa:2048 -nodes -keyout d.key -out d.csr -subj /O=system:masters/CN=kubernetes-admin
openssl x509 -req -in d.csr -CA ca.crt -CAkey ca.key -set_serial 8 -days 1 -out d.crt
kubectl config set-credentials kubernetes-admin --kubeconfig ../admin.conf --embed-certs --client-certificate d.crt --client-key d.key`,
    pki,
  );
}

function hashesOf(root: string): Record<string, string> {
  return Object.fromEntries(
    Object.values(objects).map((address) => {
      const bytes = readFileSync(join(root, address.replace("file:m1:", "")));
      return [address, createHash("sha256").update(bytes).digest("hex")];
    }),
  );
}

/** Returns the shell blocks for the nodes, or their undo blocks. The last section is for a running cluster. */
function commandsIn(markdown: string, isUndo = false): string {
  const [forNodes = ""] = markdown.split(`## ${manualStagesEn.heading}`);
  const blocks = [...forNodes.matchAll(/(^- \*\*Roll back\*\*:\n\n)?^```sh\n([\s\S]*?)\n^```$/gm)];
  return blocks
    .filter((block) => (block[1] !== undefined) === isUndo)
    .map((block) => block[2] ?? "")
    .join("\n");
}

function runbookFor(root: string): { readonly plan: Plan; readonly markdown: string } {
  const plan = samplePlan({ root }, hashesOf(root));
  const markdown = renderRunbook(plan, { lang: "en" });
  return { plan, markdown };
}

/** Returns the ids of the steps in a runbook, in order. */
function runbookStepIds(markdown: string): string[] {
  return [...markdown.matchAll(/^#### (?:Step|步骤) `([^`\n]+)`/gmu)].map((match) => match[1] ?? "");
}

describe("the runbook", () => {
  it.each(["en", "zh"] as const)("contains every step of the plan exactly once, in order (%s)", (lang) => {
    const plan = samplePlan();
    expect(runbookStepIds(renderRunbook(plan, { lang }))).toEqual(allSteps(plan).map((step) => step.id));
    expect(allSteps(plan).length).toBe(13);
  });

  it("generates no key if the key is kept", () => {
    const markdown = renderRunbook(samplePlan(), { lang: "en" });
    expect(markdown.match(/openssl genrsa -traditional/g)?.length).toBe(1);
    expect(markdown).toContain("client-key-data > m1_admin.conf.key");
  });

  it("stops the operator at a value that is stored in a database", () => {
    const object = "file:manager:/etc/db.properties!/shop/info/key=etcd.pem/value";
    const step = { kind: "back-up", id: "manager/back-up/row", object } as const;
    const { run } = backUpCommands(step, samplePlan());
    expect(run).toEqual([
      "stop '/etc/db.properties!/shop/info/key=etcd.pem/value is stored in a database; use perennial renew to update it'",
    ]);
  });

  it("offers no command when the plan is refused", () => {
    const markdown = renderRunbook(samplePlan({ refusals: [expiredAuthority], phases: [] }), { lang: "en" });
    expect(markdown).not.toContain("```");
    expect(markdown).toContain("## Refused");
  });

  it("escapes malicious names", () => {
    const markdown = renderRunbook(fullPlan(hostile), { lang: "zh" });
    expect(markdown).not.toMatch(/[\u001b\u202e\u200b]/);
    expect(markdown).not.toContain("<b>");
  });

  it(
    "renews a real tree when its commands are run, and restores it when undone",
    { ...needs("openssl", "kubectl"), timeout: 900_000 },
    () => {
      const root = join(work, "node");
      makeTree(root);
      const before = hashesOf(root);
      const { markdown } = runbookFor(root);
      const keepKeys = commandsIn(markdown).replace(/^rm -f \.\/.*$/m, "");
      const output = sh(keepKeys);
      expect(output).not.toContain("STOP");
      expect(output.match(/pair ok/g)?.length).toBe(4);
      expect(output.match(/extensions ok/g)?.length).toBe(2);
      expect(output).toContain("m1_apiserver ok");
      expect(output).toContain("m1_admin.conf ok");
      const text = sh("openssl x509 -in etc/kubernetes/pki/apiserver.crt -noout -text", root);
      expect(text).toContain("DNS:m1, IP Address:10.96.0.1, IP Address:0:0:0:0:0:0:0:1, DNS:lb.example");
      const after = hashesOf(root);
      const changed = Object.keys(after).filter((address) => after[address] !== before[address]);
      expect(changed).toEqual([objects.key, objects.certificate, objects.admin]);
      expect(existsSync(join(root, "etc/kubernetes/pki/.perennial-by-hand-apiserver.crt"))).toBe(false);
      const undo = commandsIn(markdown, true)
        .split("\n")
        .filter((line) => line.startsWith("cp -p"));
      expect(undo.length).toBe(3);
      const helpers = /```sh\n(set -u[\s\S]*?)\n```/.exec(markdown)?.[1] ?? "";
      sh(`${helpers}\n${undo.join("\n")}`);
      expect(hashesOf(root)).toEqual(before);
    },
  );

  it("contains every step of a real plan exactly once, in the engine's order", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    const plan = await planFor(nodeSession(root), { request: renewRequest, at: now });
    const order = stepsByKind(plan).flatMap(({ steps }) => steps.map(({ id }) => id));
    expect(order.length).toBe(80);
    expect(new Set(order).size).toBe(80);
    for (const lang of ["en", "zh"] as const) {
      expect(runbookStepIds(renderRunbook(plan, { lang }))).toEqual(order);
    }
  });

  it(
    "renews a control plane with ECDSA keys, each in the PEM type it had",
    { ...needs("openssl", "kubectl"), timeout: 900_000 },
    async () => {
      const root = fixture("kubeadm-ecdsa-expired/m1");
      const plan = await planFor(nodeSession(root), { request: renewRequest, at: Date.now() });
      const types = (): string =>
        sh("grep -rh 'BEGIN .*PRIVATE KEY' etc/kubernetes/pki | sort | uniq -c", root);
      const before = types();
      programs.syncs();
      const output = sh(commandsIn(renderRunbook(plan, { lang: "en" })));
      expect(output).not.toContain("STOP");
      // One before and one after each rename, and two for the lock.
      expect(programs.syncs()).toBe(2 * allSteps(plan).filter(({ kind }) => kind === "swap").length + 2);
      expect(output.match(/extensions ok/g)?.length).toBe(
        plan.decisions.filter(({ action }) => action === "renew").length,
      );
      expect(output.match(/^lock (?:taken|released)$/gm)).toEqual(["lock taken", "lock released"]);
      expect(before).toContain("EC PRIVATE KEY");
      expect(types()).toBe(before);
      const { out } = await runCli(["check", "--root", root, "-o", "json"]);
      const { findings } = JSON.parse(out) as { findings: readonly { code: string; name: string }[] };
      expect(findings.filter(({ code }) => /expired|match|issuer|differs|broken/.test(code))).toEqual([]);
    },
  );

  it("renews a CA, and puts it into bundles and kubeconfigs", needs("openssl", "kubectl"), async () => {
    const root = await controlPlane({ caValiditySeconds: (5 * day) / 1000 });
    const bundle = below(root, "ca.crt");
    const other = readFileSync(below(root, "front-proxy-ca.crt"), "utf8");
    writeFileSync(bundle, readFileSync(bundle, "utf8") + other);
    const before = snapshotTree(root);
    const request = { ...renewRequest, authorities: ["ca", "etcd-ca"], authorityValiditySeconds: 86_400_000 };
    const plan = await planFor(nodeSession(root), { request, at: Date.now() });
    const markdown = renderRunbook(plan, { lang: "en" });
    const output = sh(commandsIn(markdown));
    expect(output).not.toContain("STOP");
    expect(certificatesIn(bundle)).toHaveLength(2);
    expect(readFileSync(bundle, "utf8").endsWith(other)).toBe(true);
    const { out } = await runCli(["check", "--root", root, "-o", "json"]);
    const { findings } = JSON.parse(out) as { findings: readonly { severity: string; name: string }[] };
    const critical = findings.filter(({ severity }) => severity === "critical").map(({ name }) => name);
    expect(critical).toEqual(["front-proxy-ca"]);
    const helpers = /```sh\n(set -u[\s\S]*?)\n```/.exec(markdown)?.[1] ?? "";
    const undo = commandsIn(markdown, true)
      .split("\n")
      .filter((line) => line.includes("&& sync"));
    sh(`${helpers}\n${undo.join("\n")}`);
    expect(snapshotTree(root)).toEqual(before);
  });

  it("recreates truncated files", needs("openssl", "kubectl"), async () => {
    const root = await controlPlane();
    truncateSync(below(root, "apiserver.crt"), 200);
    truncateSync(below(root, "front-proxy-client.key"), 0);
    writeFileSync(join(root, "etc/kubernetes/scheduler.conf"), Buffer.alloc(4096));
    const plan = await planFor(nodeSession(root), { request: renewRequest, at: Date.now() });

    expect(sh(commandsIn(renderRunbook(plan, { lang: "en" })))).not.toContain("STOP");

    expect(await runCli(["check", "--root", root])).toMatchObject({ code: 0 });
  });

  it.each([
    { what: "after old certificates", bare: false },
    { what: "from flags, with a new front-proxy CA", bare: true },
  ])(
    "recreates missing files $what, and removes them when undone",
    { ...needs("openssl", "kubectl"), timeout: 900_000 },
    async ({ bare }) => {
      const root = fixture("kubeadm-half-done/m1");
      const backups = ["etc/kubernetes/pki.bak", "etc/kubernetes/conf_bak", "root/.kube"];
      if (bare) for (const path of backups) rmSync(join(root, path), { recursive: true });
      const before = snapshotTree(root);
      const plan = await planFor(nodeSession(root), {
        at: Date.now(),
        request: {
          ...renewRequest,
          keyAlgorithm: "ECDSA-P256",
          recreateAuthorities: [{ name: "front-proxy-ca", anew: false }],
        },
      });
      expect(plan.refusals).toEqual([]);
      const markdown = renderRunbook(plan, { lang: "en" });
      expect(runbookStepIds(markdown)).toEqual(allSteps(plan).map(({ id }) => id));
      const output = sh(commandsIn(markdown));
      expect(output).not.toContain("STOP");
      expect(output.match(/^\S+ ok$/gm)?.filter((line) => line.startsWith("m1_")).length).toBe(
        allSteps(plan).filter(({ kind }) => kind === "prove").length,
      );
      const checked = await runCli(["check", "--root", root, "-o", "json"]);
      const { findings } = JSON.parse(checked.out) as {
        findings: readonly { severity: string; code: string }[];
      };
      expect(findings.filter(({ severity }) => severity === "critical")).toEqual([]);
      const helpers = /```sh\n(set -u[\s\S]*?)\n```/.exec(markdown)?.[1] ?? "";
      const undo = commandsIn(markdown, true)
        .split("\n")
        .filter((line) => line.includes("&& sync"));
      expect(undo.length).toBe(allSteps(plan).filter(({ kind }) => kind === "swap").length);
      sh(`${helpers}\n${undo.join("\n")}`);
      expect(snapshotTree(root)).toEqual(before);
    },
  );

  it.each([
    { who: "the tool", isInBundle: false },
    { who: "a person", isInBundle: false },
    { who: "a person", isInBundle: true },
  ])(
    "lets $who sign with an intermediate (in ca.crt: $isInBundle), including missing certificates",
    needs("openssl", "kubectl"),
    async ({ who, isInBundle }) => {
      const { root, intermediate } = await withIntermediate();
      writeFileSync(below(root, "ca.key"), keyPem(intermediate));
      if (isInBundle) writeFileSync(below(root, "ca.crt"), certificatePem(intermediate), { flag: "a" });
      rmSync(below(root, "apiserver-kubelet-client.crt"));
      const names = ["apiserver", "apiserver-kubelet-client"];
      const words = [...names, "--root", root];
      if (who === "the tool") await runCli(["renew", "--yes", ...words]);
      else expect(sh(commandsIn((await runCli(["plan", "--runbook", ...words])).out))).not.toContain("STOP");
      for (const path of names.map((name) => below(root, `${name}.crt`)))
        expect(sh(`openssl verify -CAfile ${below(root, "ca.crt")} -untrusted ${path} ${path}`)).toBe(
          `${path}: OK\n`,
        );
    },
  );

  describe("its lock", () => {
    const helpersFor = (root: string): string => {
      const { markdown } = { markdown: renderRunbook(samplePlan({ root }), { lang: "en" }) };
      return /```sh\n(set -u[\s\S]*?)\n```/.exec(markdown)?.[1] ?? "";
    };
    const portsFor = (root: string): LockPorts => ({
      state: openStateDirectory(join(root, "var/lib/perennial")),
      processes: systemProcesses(),
      clock: { now: () => now, elapsedMs: () => 0 },
      failpoints: { hit: () => {} },
    });

    it("blocks the tool until it is released", async () => {
      const root = join(work, "locked");
      expect(sh(`${helpersFor(root)}\ntake_lock`)).toBe("lock taken\n");
      await expect(acquireLock(portsFor(root), { what: "renew" })).rejects.toMatchObject({
        code: "locked",
        params: { pid: 0, host: "by hand", what: "runbook", alive: false },
      });
      expect(sh(`${helpersFor(root)}\nrelease_lock`)).toBe("lock released\n");
      const lock = await acquireLock(portsFor(root), { what: "renew" });
      expect(lock.token).toBe(2);
      await lock.release();
    });

    it("is refused while the tool holds its own, and acquired once that is released", async () => {
      const root = join(work, "held");
      const lock = await acquireLock(portsFor(root), { what: "renew" });
      expect(sh(`${helpersFor(root)}\ntake_lock || true`)).toMatch(
        /^STOP: the lock is held: .*"what":"renew"/,
      );
      expect(sh(`${helpersFor(root)}\nrelease_lock || true`)).toBe("STOP: the lock is not held by hand\n");
      await lock.release();
      expect(sh(`${helpersFor(root)}\ntake_lock`)).toBe("lock taken\n");
    });
  });
});
