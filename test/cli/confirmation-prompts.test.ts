// Confirmation prompts before a change, and the messages when there is no terminal.
import { appendFileSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";
import { expiredMaster, on, renewal, runsOf, wholeTree } from "../support/operator.ts";

describe("without a terminal", () => {
  it("repeats the whole command with --yes, and shows how to read the plan", async () => {
    const root = expiredMaster();
    const before = wholeTree(root);
    const plan = join(mkdtempSync(join(tmpdir(), "asked-")), "my plan.json");
    expect(await on(root, "plan", "--keep-key", "--out", plan)).toMatchObject({ code: 0 });
    const applied = await runCli(["apply", plan, "--root", root]);
    expect(applied).toMatchObject({ code: 2 });
    expect(applied.out).toMatch(catalogPattern(en.plan.title));
    expect(applied.err).toBe(
      `error: ${en.errors["confirmation-needed"]({ command: "apply", look: "", typed: "" })}\n` +
        `hint: ${en.actions["read-output"]}\nhint: ${en.actions.confirm}: perennial apply '${plan}' --root ${root} --yes\n`,
    );
    const renewed = await runCli(["renew", "apiserver", "-o", "json", "--root", root]);
    expect(renewed.err).toContain(
      `${en.actions.preview}: perennial plan --root ${root}\nhint: ${en.actions.confirm}: perennial renew apiserver -o json --root ${root} --yes`,
    );
    expect(wholeTree(root)).toEqual(before);
  });

  it("a rollback names the run that it would undo", async () => {
    const root = expiredMaster();
    expect(await on(root, ...renewal)).toMatchObject({ code: 0 });
    const [run] = await runsOf(root);
    const prompted = await runCli(["rollback", "--root", root]);
    expect(prompted).toMatchObject({ code: 2, out: "" });
    expect(prompted.err).toContain(
      `hint: ${en.actions.preview}: perennial runs show ${run?.run} --root ${root}\nhint: ${en.actions.confirm}: perennial rollback --root ${root} --yes`,
    );
    expect((await runsOf(root)).map(({ state }) => state)).toEqual(["succeeded"]);
  });

  it("a rollback to expired certificates lists what would break, and needs a specific confirmation", async () => {
    const root = expiredMaster();
    expect(await on(root, ...renewal)).toMatchObject({ code: 0 });
    const after = wholeTree(root);
    const dead = regex`${en.rollback.dead}\n +m1: kube-apiserver\n`;
    const silent = await runCli(["rollback", "--root", root]);
    expect(silent.err).toMatch(
      regex`^error: ${catalogPattern(en.errors["confirmation-needed"], { command: "rollback" })}\nhint: ${catalogPattern(en.rollback.ended)}`,
    );
    const declined = await runCli(["rollback", "--root", root], { answer: "yes" });
    expect(declined).toMatchObject({ code: 4 });
    expect(declined.out).toMatch(dead);
    expect(declined.err).toContain(en.actions["repeat-to-confirm"]({ word: "expired" }));
    expect(wholeTree(root)).toEqual(after);
    const undone = await runCli(["rollback", "--root", root], { answer: "expired" });
    expect(undone).toMatchObject({ code: 0 });
    expect(undone.out).toMatch(catalogPattern(cliEn.rolledBack, undefined, null));
  });
});

describe("runs prune", () => {
  const prune = ["runs", "prune", "--keep", "0", "--older-than", "0d"] as const;

  it("lists the runs to delete and prompts, because they can no longer be rolled back", async () => {
    const root = expiredMaster();
    expect(await on(root, ...renewal)).toMatchObject({ code: 0 });
    const [run] = await runsOf(root);
    const args = [...prune, "--root", root];
    const before = wholeTree(root);
    const silent = await runCli(args);
    expect(silent).toMatchObject({ code: 2 });
    expect(silent.out).toContain(run?.run ?? "?");
    expect(silent.err).toContain(`perennial ${args.join(" ")} --yes`);
    expect(await runCli(args, { answer: "no" })).toMatchObject({ code: 4 });
    expect(wholeTree(root)).toEqual(before);
    const prompted = await runCli(args, { answer: "yes" });
    expect(prompted).toMatchObject({ code: 0 });
    expect(prompted.err).toMatch(regex`^${cliEn.ask.prune(1)}`);
    expect(await runsOf(root)).toEqual([]);
  });
});

describe("a node without runs", () => {
  it.each([["resume", "last"], ["rollback"], ["runs", "show"], ["runs", "report"]])(
    "reports that there are no runs for %s",
    async (...args) => {
      const result = await on(expiredMaster(), ...args);
      expect(result).toMatchObject({ code: 1, out: "" });
      expect(result.err).toMatch(
        regex`^error: ${catalogPattern(en.errors["run-unknown"], { run: "last" })}\nhint: `,
      );
    },
  );

  it("resumes the newest run once there is one", async () => {
    const root = expiredMaster();
    expect(await on(root, ...renewal)).toMatchObject({ code: 0 });
    const result = await on(root, "resume", "last");
    expect(result).toMatchObject({ code: 4 });
    expect(result.err).toMatch(catalogPattern(en.errors["run-not-open"], { state: "succeeded" }));
  });
});

it("advises to repeat a renewal whose files changed during the prompt, and that succeeds", async () => {
  const root = expiredMaster();
  const args = ["renew", "--root", root];
  const onPrompt = (): void => appendFileSync(join(root, "etc/kubernetes/pki/apiserver.crt"), "\n");
  const stale = await runCli(args, { answer: "yes", onPrompt });
  expect(stale).toMatchObject({ code: 4 });
  expect(stale.err).toContain(en.errors["plan-stale"]({ differences: [] }));
  expect(stale.err.trimEnd().split("\n").at(-1)).toBe(`hint: ${en.actions["repeat-to-plan"]}`);
  expect(await runCli(args, { answer: "yes" })).toMatchObject({ code: 0 });
});

describe("a stale saved plan", () => {
  it("lists at most ten files and no hashes, and reports if it was already applied", async () => {
    const root = expiredMaster();
    const plan = join(mkdtempSync(join(tmpdir(), "asked-")), "plan.json");
    expect(await on(root, "plan", "--keep-key", "--out", plan)).toMatchObject({ code: 0 });
    expect(await on(root, "renew", "--yes", "--key-algorithm", "ECDSA-P256")).toMatchObject({ code: 0 });
    const stale = await on(root, "apply", plan, "--yes");
    expect(stale).toMatchObject({ code: 4 });
    const lines = stale.err.split("\n");
    expect(lines[0]).toBe(`error: ${en.errors["plan-stale"]({ differences: [] })}`);
    expect(lines.slice(1, 11)).toEqual(
      Array.from({ length: 10 }, () => expect.stringMatching(/^  m1:\/\S+: \S/)),
    );
    expect(lines[11]).toMatch(/^  and \d+ more$/);
    expect(stale.err).not.toMatch(/[0-9a-f]{64}/);

    const next = join(mkdtempSync(join(tmpdir(), "asked-")), "plan.json");
    expect(await on(root, "plan", "--all", "--out", next)).toMatchObject({ code: 0 });
    expect(await on(root, "apply", next, "--yes")).toMatchObject({ code: 0 });
    const [run] = await runsOf(root);
    const again = await on(root, "apply", next, "--yes");
    expect(again).toMatchObject({ code: 4 });
    expect(again.err).toMatch(
      regex`^error: ${catalogPattern(en.errors["plan-done"], { run: String(run?.run) })}\nhint: `,
    );
  });
});

describe("Ctrl-C", () => {
  it("before a run reports that nothing was changed, and offers no rollback", async () => {
    const root = expiredMaster();
    const interrupted = await runCli(["renew", "--yes", "--root", root], {
      signal: AbortSignal.abort("SIGINT"),
    });
    expect(interrupted).toMatchObject({ code: 130 });
    expect(interrupted.err).toMatch(
      regex`${en.errors.interrupted({ signal: "SIGINT" })}\nhint: ${en.actions["no-node-changed"]}\n$`,
    );
    expect(interrupted.err).not.toMatch(/resume|rollback/);
  });

  it("during a run prints the resume and rollback commands once each", async () => {
    const root = expiredMaster();
    const controller = new AbortController();
    const interrupted = await runCli([...renewal, "--root", root], {
      signal: controller.signal,
      onOut: (text) => text.startsWith("[renew] run ") && controller.abort("SIGINT"),
    });
    expect([6, 130]).toContain(interrupted.code);
    for (const advised of ["perennial resume", "perennial rollback"])
      expect(interrupted.err.split(advised).length - 1).toBe(interrupted.code === 6 ? 1 : 0);
  });
});

describe("a plan created with --root and applied without it", () => {
  it("is applied to the original root, and reports that", async () => {
    const root = expiredMaster();
    const plan = join(mkdtempSync(join(tmpdir(), "asked-")), "plan.json");
    expect(await on(root, "plan", "--keep-key", "--out", plan)).toMatchObject({ code: 0 });
    const applied = await runCli(["apply", plan, "--yes"]);
    expect(applied).toMatchObject({ code: 0 });
    expect(applied.err).toBe(`hint: ${cliEn.planRoot(root)}\n`);
    expect((await runsOf(root)).map(({ state }) => state)).toEqual(["succeeded"]);
  });
});

it("declining on one of several control-plane nodes advises renewing all of them", async () => {
  const root = fixture("kubeadm-ha-expired/m3");
  const { err } = await runCli(["renew", "--root", root], { answer: "no" });
  expect(err.split("\n").at(-2)).toBe(
    `hint: ${en.actions["begin-with-init"]}: perennial init --root ${root}`,
  );
});
