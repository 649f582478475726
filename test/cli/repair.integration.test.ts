// The repair commands against a real API server without kubelets: plans, refusals and their advice, and the approval of CSRs.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { reportRun } from "../../src/cli/operation/run-output.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import { parsePlan } from "../../src/core/plan/common/parse-plan.ts";
import { listRepairSteps } from "../../src/core/plan/repair/to-plan.ts";
import { createRunProcesses } from "../../src/daemon/commands/run-processes.ts";
import { toPlanArguments } from "../../src/daemon/policy/renewal.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { certificatePem, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { saveAndDeleteCommand } from "../../src/report/commands/kubectl-in-cluster.ts";
import { recreateAsMutable } from "../../src/report/commands/kubectl-object.ts";
import { renderRepairPlan } from "../../src/report/text/plans/repair-plan-text.ts";
import { repairResultLines } from "../../src/report/text/runs/repair-run-text.ts";
import { toolCommand } from "../../src/report/tool-command.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { builtCli, type CliOptions, type CliResult, runCli, spawnCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { day, now, years } from "../support/machine-time.ts";
import { needs } from "../support/prerequisites.ts";
import {
  base64,
  createKubeletCsr,
  createNode,
  createWebhook,
  podSpec,
  signingRequests,
  webhookConfigurations,
} from "../support/repair-objects.ts";
import { localShell, type Shell, typeAdvice } from "../support/type-advice.ts";

const made = {} as {
  server: RealApiServer;
  kube: KubeClient;
  shell: Shell;
  environment: Record<string, string>;
};
const words = en.repair;

function cli(args: readonly string[], options: CliOptions = {}): Promise<CliResult> {
  return runCli([...args, "--kubeconfig", made.server.kubeconfig], {
    environment: made.environment,
    ...options,
  });
}

/** Runs a command in a process that kills itself at a failpoint. */
async function crash(failpoint: string, args: readonly string[]): Promise<void> {
  const environment = { ...made.environment, PERENNIAL_FAILPOINT: failpoint };
  const { signal, out, err } = await spawnCli([...args, "--kubeconfig", made.server.kubeconfig], environment);
  expect(signal, out + err).toBe("SIGKILL");
}

async function editWebhook(name: string, field: string, value: unknown): Promise<void> {
  const patch = JSON.stringify([{ op: "replace", path: `/webhooks/0/${field}`, value }]);
  const { code, err } = await made.shell(
    `kubectl patch validatingwebhookconfiguration/${name} --type=json -p '${patch}'`,
  );
  expect(code, err).toBe(0);
}

function lastLine(text: string): string {
  return text.trimEnd().split("\n").at(-1) ?? "";
}

async function savePlan(...args: readonly string[]) {
  const path = join(freshFolder(), "plan.json");
  const result = await cli(["plan", ...args, "--out", path]);
  expect(result.code, result.err).toBe(0);
  return { ...result, path, plan: parsePlan(path, readFileSync(path)) };
}

/** Returns the codes of the refusals with which `renew` exits. */
async function refusalsOf(...args: readonly string[]): Promise<readonly string[]> {
  const { code, out, err } = await cli(["renew", ...args, "-o", "json"]);
  expect(code, err).toBe(4);
  const { params } = JSON.parse(out) as { params: { refusals: readonly { code: string }[] } };
  return params.refusals.map((refusal) => refusal.code);
}

/** Applies a saved plan exactly as the daemon does, and returns the error code. */
async function applyAsDaemon({
  path,
  plan,
}: {
  readonly path: string;
  readonly plan: Plan;
}): Promise<unknown> {
  const directory = freshFolder();
  const file = join(directory, "cluster.yaml");
  writeFileSync(
    file,
    `apiVersion: perennial/v1\nkind: Cluster\nname: test\nkubeconfig: ${made.server.kubeconfig}\n`,
  );
  const tool = { program: process.execPath, args: [builtCli(), "--state-dir", freshFolder()] };
  const order = { key: "run", cluster: "test", path: file, run: null, by: "admin", ticket: "", window: null };
  await createRunProcesses({ tool, directory }).start(
    { ...order, what: "apply", plan: plan.digest.replace("sha256:", ""), startedAt: now },
    readFileSync(path, "utf8"),
  );
  const events = (): string => readFileSync(join(directory, "run/events.jsonl"), "utf8");
  await expect.poll(events, { timeout: 30_000 }).toMatch(/\n/);
  return (JSON.parse(events().split("\n")[0] ?? "") as { code?: string }).code;
}

describe("the repair commands", needs("api-server", "kubectl"), () => {
  beforeAll(async () => {
    made.server = await startApiServer();
    made.kube = await openKubeClient({ environment: {}, context: null, kubeconfig: made.server.kubeconfig });
    made.environment = { XDG_STATE_HOME: freshFolder(), KUBECONFIG: made.server.kubeconfig };
    made.shell = localShell({ environment: made.environment });
    const helm = { "meta.helm.sh/release-name": "chart", "meta.helm.sh/release-namespace": "policy" };
    const metadata = { annotations: helm, labels: { "app.kubernetes.io/managed-by": "Helm" } };
    await createWebhook(made.kube, "policy", { secret: { metadata } });
    await createWebhook(made.kube, "guard", { resource: "secrets" });
  });
  afterAll(async () => {
    made.kube.close();
    await made.server.stop();
  });

  describe("the plan for a webhook", () => {
    it("states the problem, its effect, the steps and the installer, and ends with the command that runs it", async () => {
      const { code, out } = await cli(["plan", "webhook/policy"]);
      expect(code).toBe(0);
      for (const part of [
        "validating webhook policy: the serving certificate expired on",
        "requests for configmaps are rejected",
        words.plan.methods["new-ca"],
        words.plan.edits["write-secret"]("secret/policy/policy"),
        words.plan.edits["add-ca"]("validatingwebhookconfiguration/policy"),
        words.plan.reload("deployment/policy/policy"),
        `${words.plan.warning}Helm`,
      ])
        expect(out).toContain(part);
      expect(lastLine(out)).toBe(
        words.plan.next(`perennial repair webhook/policy --kubeconfig ${made.server.kubeconfig}`),
      );
      expect((await cli(["repair", "webhook/policy", "--dry-run"])).out).toBe(out);
      expect((await cli(["plan", "webhook/policy"], { lang: "zh" })).out).toContain(
        zh.repair.plan.methods["new-ca"],
      );
    });

    it("is saved with the requested validity and without a private key", async () => {
      const { plan, path } = await savePlan("webhook/policy", "--validity", "45d");
      expect(listRepairSteps(plan)[0]).toMatchObject({ kind: "issue-serving", validitySeconds: 45 * 86_400 });
      expect(readFileSync(path, "utf8")).not.toMatch(
        /PRIVATE KEY|UFJJVkFURSBLRVk|BSSVZBVEUgS0VZ|QUklWQVRFIEtFW/,
      );
      const { out } = await cli(["plan", "webhook/policy", "--validity", "45d", "-o", "json"]);
      expect(JSON.parse(out)).toMatchObject({ repair: { backends: [{ method: "new-ca" }] } });
    });

    it("refuses a validity that would be due at once, unless --within is shorter", async () => {
      const refused = await cli(["plan", "webhook/policy", "--validity", "12m"]);
      expect(refused).toMatchObject({ code: 4, err: expect.stringContaining("--validity 1y") });
      const { plan } = await savePlan("webhook/policy", "--validity", "12h", "--within", "4h");
      expect(listRepairSteps(plan)[0]).toMatchObject({ validitySeconds: 12 * 3600 });
    });

    it("lists one restart for two Services of one Deployment", async () => {
      const { plan } = await savePlan("webhook/policy");
      const steps = listRepairSteps(plan).flatMap((step): readonly (typeof step)[] =>
        step.kind === "reload-backend" ? [step, { ...step, id: "reload/second" }] : [step],
      );
      const twice = { ...plan, phases: [{ id: "repair", nodes: [{ node: "local", steps }] }] } as const;
      const text = renderRepairPlan(twice, plan.repair!, { lang: "en", color: false });
      expect(text.split(words.plan.reload("deployment/policy/policy"))).toHaveLength(2);
    });

    it("is not run without confirmation", async () => {
      const before = await made.kube.get(`${webhookConfigurations}/policy`);
      expect((await cli(["repair", "webhook/policy"])).code).toBe(2);
      expect((await cli(["repair", "webhook/policy"], { answer: "no" })).code).toBe(4);
      expect(await made.kube.get(`${webhookConfigurations}/policy`)).toEqual(before);
    });
  });

  describe("a webhook that blocks its own repair", () => {
    it("is not suspended by --yes, and the last line repeats the command with the flag", async () => {
      expect(await refusalsOf("webhook/guard", "--yes")).toEqual(["blocks-itself"]);
      const { err } = await cli(["repair", "webhook/guard", "--yes"]);
      expect(lastLine(err)).toContain(
        `perennial repair webhook/guard --yes --kubeconfig ${made.server.kubeconfig} --suspend-webhooks`,
      );
      const shown = await typeAdvice(
        "error repair-refused: perennial plan",
        () => cli(["plan", "webhook/guard"]),
        made,
      );
      expect(shown).toContain(words.plan.suspended("validating webhook guard"));
    });

    it("needs the flag again when the saved plan is applied, so the daemon cannot apply it", async () => {
      const saved = await savePlan("webhook/guard", "--suspend-webhooks");
      expect(lastLine(saved.err)).toContain(
        `--approved ${saved.plan.digest} --suspend-webhooks --kubeconfig`,
      );
      const { code, err } = await cli(["apply", saved.path, "--yes"]);
      expect(code).toBe(4);
      expect(lastLine(err)).toMatch(/perennial apply .* --suspend-webhooks$/);
      expect(await applyAsDaemon(saved)).toBe("repair-refused");
    });

    it("cannot be named in a plan of the daemon", () => {
      expect(toPlanArguments({ authorities: ["webhook/guard"] })).toEqual(["--ca", "webhook/guard"]);
    });
  });

  describe("an interrupted repair", () => {
    it("is reported by check and runs, blocks other runs, and is rolled back after a preview", async () => {
      const read = async () => (await made.kube.get(`${webhookConfigurations}/guard`))?.["webhooks"];
      const before = await read();
      await crash("object.after-write", ["repair", "webhook/guard", "--suspend-webhooks", "--yes"]);
      expect(await read()).toMatchObject([{ failurePolicy: "Ignore" }]);

      const listed = JSON.parse((await cli(["runs", "-o", "json"])).out) as readonly { run: string }[];
      const run = listed[0]?.run ?? "";
      expect(listed).toMatchObject([{ state: "running-or-crashed" }]);
      expect((await cli(["runs", "show"])).out).toContain(
        `perennial resume --kubeconfig ${made.server.kubeconfig}`,
      );
      expect((await cli(["runs", "report"])).out).toContain("validatingwebhookconfigurations");
      expect((await cli(["repair", "webhook/policy", "--yes"])).code).toBe(6);
      expect((await cli(["check"])).out).toContain("a webhook may still be suspended");
      const preview = await cli(["rollback"], { answer: "no" });
      expect(preview.code).toBe(4);
      expect(preview.out).toContain(
        `${words.rollback.restores(run)}\n  validatingwebhookconfiguration/guard\n`,
      );

      const shown = await typeAdvice(
        "finding run-unfinished: perennial rollback",
        await cli(["check", "-o", "json"]),
        made,
      );
      expect(shown).toContain(words.result.rolledBack(run));
      expect(await read()).toEqual(before);
      expect((await cli(["check", "-o", "json"])).out).not.toContain("run-unfinished");
    });

    it("ends with check when it is closed", async () => {
      await crash("object.after-write", ["repair", "webhook/guard", "--suspend-webhooks", "--yes"]);
      const { out } = await cli(["runs", "close", "last", "--yes"]);
      expect(lastLine(out)).toBe(
        words.result.verify(`perennial check --kubeconfig ${made.server.kubeconfig}`),
      );
    });

    it.each(["rolled-back", "abandoned"] as const)(
      "ends with check, and not resume, when it was %s",
      async (outcome) => {
        const { plan } = await savePlan("webhook/policy");
        const error = new AppError("step-failed", {
          step: "verify",
          reason: makeReason("immutable", { name: "secrets/a" }),
        });
        const printed: string[] = [];
        const io = { lang: "en", err: (text: string) => void printed.push(text) };
        const result = { run: "r", outcome, error, leftAlone: [] };
        const options = { output: "table", root: "/", set: [], kubeconfig: "/k" };
        reportRun(result as never, { plan, options, io: io as never });
        expect(printed.join("")).not.toContain("perennial resume");
        expect(lastLine(printed.join(""))).toBe(
          `hint: ${words.result.verify("perennial check --kubeconfig /k")}`,
        );
      },
    );
  });

  describe("the advice for a refusal", () => {
    it("suggests similar names, or lists the targets", async () => {
      for (const name of ["polcy", "pol"]) {
        const shown = await typeAdvice(
          "error repair-refused: perennial plan",
          () => cli(["plan", `webhook/${name}`]),
          made,
        );
        expect(shown).toContain("policy.policy.svc:443");
      }
      const listed = await typeAdvice(
        "error repair-refused: perennial verify",
        () => cli(["repair", "crd/none"]),
        made,
      );
      expect(listed).toContain("webhook/policy");
    });

    it("keeps the command and its options for a similar name, but not --yes", async () => {
      const { err } = await cli(["repair", "webhooks/polcy", "--yes", "--validity", "45d"]);
      expect(lastLine(err)).toContain(": perennial repair webhook/policy --validity 45d --kubeconfig");
    });

    it("moves the workload to a mutable copy of an immutable Secret", async () => {
      await createWebhook(made.kube, "frozen", { secret: { immutable: true } });
      const read = () => made.kube.get("/api/v1/namespaces/frozen/secrets/frozen");
      const before = await read();
      expect(await refusalsOf("webhook/frozen")).toEqual(["secret-immutable"]);
      const editor = "sed -i 's/secretName: frozen$/secretName: frozen-mutable/'";
      const shown = await typeAdvice(
        "error repair-refused: kubectl, perennial plan",
        () => cli(["plan", "webhook/frozen"]),
        // No controller completes a rollout here.
        {
          shell: localShell({ environment: { ...made.environment, KUBE_EDITOR: editor } }),
          only: /^(?!.* rollout status )/,
        },
      );
      expect(shown).toContain(words.plan.edits["write-secret"]("secret/frozen/frozen-mutable"));
      expect(await read()).toEqual(before);

      const { plan } = await savePlan("webhook/frozen");
      const lines = repairResultLines(plan, { run: "r", lang: "en", tool: toolCommand([]) });
      const command = saveAndDeleteCommand(toolCommand([]), "frozen", ["secret/frozen"]);
      expect(lines.at(-2)).toBe(words.result.secretLeft("frozen/frozen", command));
      expect((await localShell({ environment: made.environment })(command)).code).toBe(0);
      expect(await read()).toBeNull();
    });

    it("recreates an immutable object only if admission allows it, and saves it first", async () => {
      await createWebhook(made.kube, "sealed", { secret: { immutable: true }, resource: "secrets" });
      await editWebhook("sealed", "clientConfig", { url: "https://127.0.0.1:1" });
      const object = { resource: "secrets", namespace: "sealed", name: "sealed" };
      const read = () => made.kube.get("/api/v1/namespaces/sealed/secrets/sealed");
      const before = await read();
      const shell = localShell({ environment: made.environment });
      const exitOf = async (command: string) => (await shell(command)).code;
      // The API server loads webhook configurations asynchronously.
      await expect
        .poll(() => exitOf("kubectl -n sealed create secret generic x --dry-run=server"), { timeout: 30_000 })
        .toBe(1);
      const recreate = recreateAsMutable(object, toolCommand([]));
      expect(await exitOf(recreate)).toBe(1);
      expect(await read()).toEqual(before);

      await made.kube.remove(`${webhookConfigurations}/sealed`);
      await expect.poll(() => exitOf(recreate), { timeout: 30_000 }).toBe(0);
      expect(await read()).not.toHaveProperty("immutable");
      expect((await shell("stat -c %a backup.yaml.*")).out).toBe("600\n");
    });

    it("deletes a Secret only after it has saved a copy that restores it", async () => {
      const shell = localShell({ environment: made.environment });
      await shell("kubectl create secret generic doomed --from-literal a=b");
      const command = saveAndDeleteCommand(toolCommand([]), "default", ["secret/doomed"]);
      expect((await shell(`cd /proc && ${command}`)).code).not.toBe(0);
      expect((await shell(command)).code).toBe(0);
      expect((await shell("stat -c %a backup.yaml.* && kubectl create -f backup.yaml.*")).out).toBe(
        "600\nsecret/doomed created\n",
      );
    });

    it("does not call another webhook's rejection the target's own", async () => {
      await createWebhook(made.kube, "left", { resource: "secrets", namespaces: ["none"] });
      await createWebhook(made.kube, "right", { resource: "secrets", namespaces: ["left"] });
      await editWebhook("left", "namespaceSelector/matchExpressions/0/values", ["right"]);
      const { err } = await cli(["repair", "webhook/left"]);
      expect(err).toContain("this repair (validating webhook right)");
      expect(lastLine(err)).toMatch(/--suspend-webhooks$/);
    });

    it("names the webhook that has to be repaired first", async () => {
      await createWebhook(made.kube, "victim");
      await createWebhook(made.kube, "blocker", { resource: "secrets", namespaces: ["victim"] });
      expect(await refusalsOf("webhook/victim", "--suspend-webhooks")).toEqual(["blocked-by-other"]);
      const shell: Shell = (command) => made.shell(`${command} --dry-run`);
      const typing = { shell, only: /webhook\/blocker/ };
      const shown = await typeAdvice(
        "error repair-refused: perennial repair",
        () => cli(["plan", "webhook/victim"]),
        typing,
      );
      expect(shown).toContain("blocker.blocker.svc:443");
    });

    it("names the procedure of a controller", async () => {
      const annotations = { "cert-manager.io/certificate-name": "serving" };
      await createWebhook(made.kube, "managed", { secret: { metadata: { annotations } } });
      expect(await refusalsOf("webhook/managed")).toEqual(["owned"]);
      expect((await cli(["repair", "webhook/managed"])).err).toMatch(/cert-manager manages .*cmctl .*renew/s);
      expect((await cli(["repair", "webhook/managed"])).err).toContain(
        en.actions["cert-manager-uninstalled"],
      );
      await made.shell("kubectl -n managed annotate secret/managed cert-manager.io/certificate-name-");
      expect((await cli(["plan", "webhook/managed"])).code).toBe(0);
    });

    it.each([
      ["service-missing", { without: ["service"] }],
      ["secret-unknown", { without: ["secret"] }],
      ["bare-pod", { without: ["deployment"] }],
    ] as const)("runs kubectl for %s", async (code, options) => {
      await createWebhook(made.kube, code, options);
      if (code === "secret-unknown")
        await made.kube.create(`/api/v1/namespaces/${code}/secrets`, { metadata: { name: code } });
      if (code === "bare-pod")
        await made.kube.create(`/api/v1/namespaces/${code}/pods`, {
          metadata: { name: code, labels: { app: code } },
          spec: podSpec(code),
        });
      expect(await refusalsOf(`webhook/${code}`)).toEqual([code]);
      await typeAdvice("error repair-refused: kubectl", () => cli(["renew", `webhook/${code}`]), made);
    });

    it("compares the clocks if a certificate is not valid yet", async () => {
      await createWebhook(made.kube, "early", {
        validity: { notBefore: now + day, notAfter: now + 90 * day },
      });
      expect(await refusalsOf("webhook/early")).toEqual(["clock-behind"]);
      await typeAdvice("error repair-refused: date", () => cli(["repair", "webhook/early"]), made);
    });

    it("lists the permissions of a user who cannot read the webhooks", async () => {
      const args = ["repair", "webhook/policy", "--kubeconfig", made.server.strangerKubeconfig];
      const shown = await typeAdvice("error repair-refused: kubectl", () => runCli(args, made), made);
      expect(shown).toContain("selfsubjectaccessreviews");
    });

    it("asks for a kubeconfig if only files are available", async () => {
      const root = await controlPlane();
      const typing = { ...made, fill: { FILE: made.server.kubeconfig } };
      const refused = () => runCli(["repair", "webhook/policy", "--root", root]);
      expect(await typeAdvice("error repair-needs-api: perennial plan", refused, typing)).toContain(
        "policy.policy.svc",
      );
    });
  });

  describe("kubelet CSRs", () => {
    /** The names of the CSRs that have this condition. */
    async function csrsThatAre(type: string): Promise<readonly string[]> {
      const { items } = await made.kube.list(signingRequests);
      const csrs = items as readonly {
        metadata: { name: string };
        status: { conditions?: { type: string }[] };
      }[];
      return csrs.flatMap(({ metadata, status }) =>
        status.conditions?.some((one) => one.type === type) ? metadata.name : [],
      );
    }

    const signed = new Set<string>();

    /** Runs `action` while approved CSRs get a certificate, as from the controller manager. */
    async function withSigner<T>(action: () => Promise<T>): Promise<T> {
      const certificate = base64(certificatePem(await makeAuthority("issued", "ECDSA-P256", years)));
      const running = action();
      const state = { isDone: false };
      const done = running.finally(() => (state.isDone = true));
      done.catch(() => {});
      while (!state.isDone)
        for (const name of (await csrsThatAre("Approved")).filter((one) => !signed.has(one))) {
          await made.kube.patch(`${signingRequests}/${name}/status`, { status: { certificate } });
          signed.add(name);
        }
      return done;
    }

    beforeAll(async () => {
      await made.shell(
        "kubectl create clusterrolebinding csrs --clusterrole system:node-bootstrapper --group system:nodes",
      );
      for (const node of ["n1", "n2", "n3"]) await createNode(made.kube, node);
    });

    it("need nothing if none is pending, but --yes is refused even then", async () => {
      const { code, out } = await cli(["renew", "kubelet-csrs"]);
      expect({ code, last: lastLine(out) }).toEqual({ code: 0, last: words.plan.nothingPending });
      const refused = await cli(["renew", "kubelet-csrs", "--yes"]);
      expect(refused.code).toBe(4);
      expect(refused.err).toContain(en.errors["approval-needed"]({ isYes: true, typed: "" }));
    });

    it("are listed with their names, and approved at the prompt unless they impersonate", async () => {
      await createKubeletCsr(made.shell, "good", { node: "n1" });
      await createKubeletCsr(made.shell, "evil", { node: "n2", names: ["n2", "n1"] });
      expect((await cli(["renew", "kubelet-csrs"])).code).toBe(4);
      expect(await csrsThatAre("Approved")).toEqual([]);
      const refused = () => cli(["csr", "approve", "-y"]);
      const shown = await withSigner(() => typeAdvice("error approval-needed: perennial csr", refused, made));
      expect(shown).toMatch(/^ {2}good +n1 +n1$/m);
      expect(shown).toContain(
        `evil: ${words.terms.objection({ code: "name-of-other-node", name: "n1", node: "n1" })}`,
      );
      expect(await csrsThatAre("Approved")).toEqual(["good"]);
      const again = await cli(["renew", "kubelet-csrs"]);
      expect({ code: again.code, last: lastLine(again.out) }).toEqual({
        code: 3,
        last: words.plan.nothingApproved,
      });
    });

    it("are refused by name, with the commands that show and deny them", async () => {
      expect(await refusalsOf("csr/evil")).toEqual(["csr-rejected"]);
      await typeAdvice("error repair-refused: kubectl", () => cli(["renew", "csr/evil"]), made);
      expect(await csrsThatAre("Denied")).toEqual(["evil"]);
    });

    it("are finished by resume after a crash, and stay approved after a rollback", async () => {
      await createKubeletCsr(made.shell, "crashed", { node: "n2" });
      const { path, plan } = await savePlan("csr/crashed");
      await crash("repair.after-approval", ["apply", path, "--approved", plan.digest]);
      const resumed = await withSigner(() => cli(["resume"]));
      expect(resumed.code, resumed.err).toBe(0);
      expect(resumed.out).toContain(words.progress.approved("crashed", "n2"));
      const { code, out } = await cli(["rollback", "--yes"]);
      expect(code).toBe(0);
      expect(out).toContain(words.rollback.keepsApprovals("crashed"));
      expect(await made.kube.remove(`${signingRequests}/crashed`)).toBe(true);
    });

    it("are approved without a terminal only by the digest of a saved plan, and never by the daemon", async () => {
      await createKubeletCsr(made.shell, "saved", { node: "n3" });
      const path = join(freshFolder(), "plan.json");
      const shell = localShell({ environment: made.environment });
      const typing = { shell: (command: string) => shell(command.replace("csr-plan.json", path)) };
      await typeAdvice("error approval-needed: perennial plan", () => cli(["renew", "csr/saved"]), typing);
      const plan = parsePlan(path, readFileSync(path));
      expect((await cli(["apply", path, "--yes"])).code).toBe(4);
      expect(await applyAsDaemon({ path, plan })).toBe("approval-needed");
      expect(await csrsThatAre("Approved")).toEqual(["good"]);
      const withoutTerminal: Shell = (command) => runCli(command.split(" ").slice(1), made);
      await withSigner(() =>
        typeAdvice("error approval-needed: perennial apply", () => cli(["apply", path]), {
          shell: withoutTerminal,
        }),
      );
      expect(await csrsThatAre("Approved")).toEqual(["good", "saved"]);
    });
  });

  it("restarts an OnDelete workload only with --restart", async () => {
    const { kube } = made;
    const pods = "/api/v1/namespaces/store/pods";
    const labels = { app: "store" };
    const spec = podSpec("store");
    await createWebhook(kube, "store", { without: ["deployment"] });
    await kube.create("/api/v1/namespaces/store/serviceaccounts", { metadata: { name: "default" } });
    await kube.create("/apis/apps/v1/namespaces/store/statefulsets", {
      metadata: { name: "store" },
      spec: {
        selector: { matchLabels: labels },
        updateStrategy: { type: "OnDelete" },
        template: { metadata: { labels }, spec },
      },
    });
    const ownerReferences = [
      { apiVersion: "apps/v1", kind: "StatefulSet", name: "store", uid: "1", controller: true },
    ];
    const pod = { metadata: { name: "store-0", labels, ownerReferences }, spec };
    await kube.create(pods, pod);

    const refused = await cli(["repair", "webhook/store", "--yes"]);
    expect(refused.code, refused.err).toBe(4);
    expect(refused.err).toContain("--restart statefulset/store/store");

    const replacePod = async (): Promise<void> => {
      await expect.poll(() => kube.get(`${pods}/store-0`), { timeout: 45_000, interval: 500 }).toBeNull();
      await kube.create(pods, pod);
      await kube.patch(`${pods}/store-0/status`, {
        status: { conditions: [{ type: "Ready", status: "True" }] },
      });
    };
    // Without a kubelet, the webhook cannot be verified after the restart.
    await Promise.all([
      crash("repair.after-restart", [
        "repair",
        "webhook/store",
        "--restart",
        "statefulset/store/store",
        "--yes",
      ]),
      replacePod(),
    ]);
    expect((await cli(["runs", "close", "last", "--yes"])).code).toBe(0);
  });
});
