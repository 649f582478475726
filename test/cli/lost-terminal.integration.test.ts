// A confirmed run survives the loss of its terminal, and the operator finds it again. The terminals, sshd and sudo are real.
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { closeSync, constants, existsSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { parseStat, readOrEmpty, sendSignal } from "../../src/drivers/system/processes.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { shellQuote } from "../../src/report/shell.ts";
import { builtCli, runCli, spawnCli, startCli, finished } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import {
  expectNoKeys,
  expiredMaster,
  heldAt,
  killedAt,
  on,
  pairsOfRenewal,
  renewal,
  runsOf,
  validPairs,
  wholeTree,
} from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { startSshd } from "../support/sshd.ts";
import { localShell } from "../support/type-advice.ts";

const unconfirmed = renewal.filter((word) => word !== "--yes");
const { follow, liveness } = en.runs;
const waitUntil = (isSo: () => unknown) => vi.waitUntil(isSo, { timeout: 60_000 });

type OpenTerminal = (line: string) => ChildProcessWithoutNullStreams;

const localTerminal: OpenTerminal = (line) =>
  spawn("script", ["-qec", `${line} & wait`, "/dev/null"], { env: { PATH: process.env["PATH"] ?? "" } });

/** Starts a command on a terminal. It waits after its run has replaced a file, until `letGo` is called. */
function startOnTerminal(words: readonly string[], open = localTerminal) {
  const folder = freshFolder();
  const [hold, status] = [join(folder, "hold"), join(folder, "status")];
  const command = [
    "env",
    "LANG=C",
    "TERM=xterm",
    `PERENNIAL_FAILPOINT=run.after-swap:1:hold=${hold}`,
    process.execPath,
    builtCli(),
    ...words,
  ];
  // The shell outlives the terminal to record the exit status. It passes on the SIGHUP that sudo sends only to its child.
  const script = `trap 'kill -HUP $!' HUP; "$@" </dev/tty & echo $! >${folder}/pid
    while wait $!; code=$?; kill -0 $!; do :; done 2>/dev/null; echo $code >${status}`;
  const terminal = open(["sh", "-c", script, "sh", ...command].map(shellQuote).join(" "));
  let seen = "";
  terminal.stdout.on("data", (chunk: Buffer) => (seen += chunk.toString()));
  const pid = (): number => Number(readFileSync(join(folder, "pid"), "utf8"));
  const hasExited = (): boolean => parseStat(readOrEmpty(`/proc/${pid()}/stat`))?.isZombie ?? true;
  onTestFinished(() => {
    terminal.kill("SIGKILL");
    if (!hasExited()) sendSignal(pid(), "SIGKILL");
  });
  return {
    seen: () => seen,
    async typeAt(prompt: string, keys: string) {
      await waitUntil(() => seen.includes(prompt));
      terminal.stdin.write(keys);
    },
    held: () => vi.waitFor(() => expect(existsSync(hold), seen).toBe(true), { timeout: 60_000 }),
    letGo: () => rmSync(hold),
    /** Ctrl-S blocks writes, like the full buffers of a dead connection. */
    async block() {
      terminal.stdin.write("\u0013");
      const file = openSync(
        `/proc/${pid()}/fd/1`,
        constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY,
      );
      await vi.waitFor(() => expect(() => writeFileSync(file, " ")).toThrow("EAGAIN"), { timeout: 60_000 });
      closeSync(file);
    },
    async hangUp() {
      terminal.kill("SIGKILL");
      // Field 7 of proc_pid_stat(5) is the controlling terminal.
      await waitUntil(() => hasExited() || /\) \w \d+ \d+ \d+ 0 /.test(readOrEmpty(`/proc/${pid()}/stat`)));
    },
    exitStatus: async () => Number(await waitUntil(() => readOrEmpty(status))),
  };
}

/** Returns the command that the last line advises. */
function lastCommand(text: string): string {
  return /perennial .*(?=\n$)/.exec(text)?.[0] ?? "";
}

it(
  "finishes a run under sudo after the SSH client is killed, and shows it at the next login",
  needs("ssh-passwords", "sudo"),
  async () => {
    const sshd = await startSshd();
    onTestFinished(() => sshd.stop());
    const sudoers = join(sshd.folder, "sudoers");
    writeFileSync(sudoers, "Defaults use_pty,!fqdn\nroot ALL=(ALL) NOPASSWD: ALL\n", { mode: 0o440 });
    const root = expiredMaster();
    const file = join(sshd.folder, "cluster.yaml");
    writeFileSync(
      file,
      `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes: [{name: m1, root: ${root}}]\n`,
    );
    // As on a node, where the cluster's state directory is below the node's.
    const onCluster = ["-f", file, "--state-dir", join(root, "var/lib/perennial/clusters/prod")];
    const command = startOnTerminal([...unconfirmed, ...onCluster], (line) => {
      const login = shellQuote(`mount --bind ${sudoers} /etc/sudoers && sudo ${line}`);
      return spawn("ssh", ["-tt", "-F", sshd.config, sshd.alias, `unshare -m sh -c ${login}`]);
    });
    await command.typeAt(cliEn.ask.apply, "yes\n");
    await command.held();
    await command.hangUp();

    const overview = await on(root);
    expect(overview).toMatchObject({
      code: 3,
      out: expect.stringMatching(/^Run \S+ on cluster prod is still running/),
    });
    expect((await on(root, "runs", "list")).out).toContain(overview.out);
    expect((await runCli(["runs", "list", ...onCluster])).out).toContain(`  ${liveness.running}  `);
    expect((await runCli(["runs", "show", ...onCluster])).out).not.toContain("resume");

    const onOut = vi.fn<() => void>().mockImplementationOnce(command.letGo);
    const followed = await localShell({ onOut })(lastCommand(overview.out));
    expect(followed.out).toMatch(/^\[renew\] run \S+ started\n[^\r]*\nDone: /);
    expect([followed.code, await command.exitStatus()]).toEqual([0, 0]);
    expect(validPairs(root)).toEqual(pairsOfRenewal);
    expectNoKeys(root, [followed]);

    expect((await on(root)).out).toContain(follow.missed(lastCommand(overview.out)));
    expect((await on(root, "runs", "follow")).out).toBe(followed.out);
  },
);

it("ends on a hangup before the confirmation, even if the answer lacks only its newline", async () => {
  const root = expiredMaster();
  const before = wholeTree(root);
  const command = startOnTerminal([...unconfirmed, "--root", root]);
  await command.typeAt(cliEn.ask.apply, "yes");
  await waitUntil(() => command.seen().endsWith("yes"));
  await command.hangUp();
  // The end of the input can arrive before the signal.
  expect([4, 129]).toContain(await command.exitStatus());
  expect(wholeTree(root)).toEqual(before);
});

it("declines a question that follows a run if the terminal is lost", async () => {
  const root = expiredMaster();
  await killedAt(root, "run.after-all-staged", ...renewal);
  const command = startOnTerminal(["renew", "--resume", "--root", root]);
  await command.held();
  command.letGo();
  await command.typeAt(cliEn.ask.apply, "yes");
  await waitUntil(() => command.seen().endsWith("yes"));
  await command.hangUp();
  await command.exitStatus();
  expect(await on(root, "runs", "follow")).toMatchObject({
    code: 4,
    err: expect.stringContaining(en.errors.declined({ command: "renew" })),
  });
  expect(validPairs(root)).toEqual(pairsOfRenewal);
});

it("finishes a run while the terminal accepts no output, and prints the rest later", async () => {
  const root = expiredMaster();
  const command = startOnTerminal([...renewal, "--root", root]);
  await command.held();
  await command.block();
  command.letGo();
  expect(await on(root, "runs", "follow")).toMatchObject({ code: 0 });
  expect(command.seen()).not.toContain("Done: ");
  await command.typeAt("", "\u0011");
  await waitUntil(() => command.seen().includes("Done: "));
  expect(await command.exitStatus()).toBe(0);
});

it("saves the output that a closed pipe does not take", async () => {
  const root = expiredMaster();
  const child = startCli([...renewal, "--root", root]);
  child.stdout?.destroy();
  expect(await finished(child)).toMatchObject({ code: 0 });
  const advice = lastCommand((await on(root, "runs", "list")).out);
  expect((await localShell()(advice)).out).toContain("Done: ");
});

it.each([
  [["resume"], "succeeded"],
  [["rollback", "--yes"], "rolled-back"],
])("%j survives SIGHUP from before it takes the lock", async (words, state) => {
  const root = expiredMaster();
  await killedAt(root, "run.between-pair", ...renewal);
  const held = await heldAt(root, "state.after-create:1", ...words);
  held.signal("SIGHUP");
  held.letGo();
  const { code, out } = await held.ended;
  expect(code).toBe(0);
  expect(await runsOf(root)).toMatchObject([{ state }]);
  expect(out).toContain((await on(root, "runs", "follow")).out || "some output");
});

it("leaves the run alone when following is interrupted, and advises resume when the run is killed", async () => {
  const root = expiredMaster();
  const held = await heldAt(root, "run.between-pair", ...renewal);
  const stopped = await runCli(["runs", "follow", "--root", root], { signal: AbortSignal.abort("SIGINT") });
  expect(stopped.code).toBe(130);
  const onOut = vi.fn<() => void>().mockImplementationOnce(() => held.signal("SIGKILL"));
  const killed = await localShell({ onOut })(lastCommand(stopped.err));
  expect(killed).toMatchObject({ code: 6, err: expect.stringContaining(follow.killed) });
  expect((await on(root, "runs", "list")).out).toContain(`  ${liveness.interrupted}  `);
  expect(await localShell()(lastCommand(killed.err))).toMatchObject({ code: 0 });
  expect(validPairs(root)).toEqual(pairsOfRenewal);
});

it("does not mention a run whose result the operator has seen", async () => {
  const root = expiredMaster();
  const none = await on(root, "runs", "follow");
  expect(none).toMatchObject({ code: 1, err: expect.stringContaining(follow.none) });
  await spawnCli([...renewal, "--root", root]);
  expect((await localShell()(lastCommand(none.err))).out).toMatch(/succeeded.*\n$/);
  expect((await on(root)).out).not.toContain("runs follow");
});
