// `--process`: the operator's own commands for a process go from the CLI into the plan, and from a saved plan
// to a real process.
import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { anyCount, anyText, catalogPattern, reasonPattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { freePorts } from "../support/free-ports.ts";
import { expiredMaster } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { snapshotTree } from "../support/tree.ts";
import { typeAdvice } from "../support/type-advice.ts";

/**
 * Simulates an unsupervised kubelet: a real process that serves a certificate and that only these commands
 * control.
 */
interface Scene {
  readonly root: string;
  readonly pid: string;
  readonly words: readonly string[];
}

let scene: Scene;

/** A node on which only the kubelet can be probed, so that no other port of this machine is contacted. */
beforeEach(async () => {
  const root = expiredMaster();
  rmSync(join(root, "etc/kubernetes/manifests"), { recursive: true });
  mkdirSync(join(root, "etc/kubernetes/manifests"));
  mkdirSync(join(root, "proc"));
  symlinkSync("/proc/stat", join(root, "proc/stat"));
  const [port] = await freePorts(1);
  const config = join(root, "var/lib/kubelet/config.yaml");
  const kept = existsSync(config)
    ? readFileSync(config, "utf8").replace(/^(?:port|healthz\w+):.*\n/gm, "")
    : "";
  mkdirSync(join(root, "var/lib/kubelet"), { recursive: true });
  const base = kept === "" ? "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n" : kept;
  writeFileSync(
    config,
    `${base}address: 127.0.0.1\nport: ${port}\nhealthzPort: 0\n`.replace(/^address: 0.*\n/m, ""),
  );
  const directory = freshFolder();
  const [certificate, key, pid] = ["c.crt", "c.key", "pid"].map((name) => join(directory, name));
  const subject = ["-subj", "/CN=m1", "-days", "30", "-keyout", key ?? "", "-out", certificate ?? ""];
  execFileSync(
    "openssl",
    ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", ...subject],
    {
      stdio: "ignore",
    },
  );
  const alive = `grep -q '^State:.[^ZX]' "/proc/$(cat '${pid}' 2>/dev/null)/status" 2>/dev/null`;
  const start = `openssl s_server -quiet -accept 127.0.0.1:${port} -cert '${certificate}' -key '${key}' & echo $! >'${pid}'`;
  const args = [
    "--process",
    `kubelet.start=${start}`,
    "--process",
    `kubelet.stop=kill "$(cat '${pid}')"; while ${alive}; do sleep 0.05; done`,
    "--process",
    `kubelet.status=if ${alive}; then cat '${pid}'; else exit 3; fi`,
  ];
  scene = { root, pid: pid ?? "", words: args };
});

afterEach(() => {
  if (!existsSync(scene.pid)) return;
  try {
    process.kill(Number(readFileSync(scene.pid, "utf8")), "SIGKILL");
  } catch {
    // The process has already exited, as expected.
  }
});

const on = (...args: readonly string[]) => runCli([...args, "--root", scene.root, "--probe"]);

describe("a stopped kubelet that no unit starts", needs("openssl"), () => {
  it("is refused before anything is written, with the next step in both languages", async () => {
    const { code, err } = await on("renew", "admin.conf", "--yes");
    expect(code).toBe(4);
    expect(err).toMatch(catalogPattern(en.refusals["process-not-startable"], { because: "not-known" }));
    expect(err).toContain("--process kubelet.start=COMMAND");
    expect(err).toContain("renew --no-probe");
    const chinese = await runCli(["plan", "--root", scene.root, "--probe"], { lang: "zh" });
    expect([chinese.code, chinese.err]).toEqual([
      4,
      expect.stringContaining("--process kubelet.start=COMMAND"),
    ]);
    expect(existsSync(join(scene.root, "var/lib/perennial/runs"))).toBe(false);
    const output = await typeAdvice("refusal process-not-startable: perennial renew", () =>
      on("renew", "--yes"),
    );
    expect(output).toMatch(catalogPattern(cliEn.done, { issued: anyCount }, undefined, { isLive: false }));
  });

  it("is started by the saved plan's own commands, and again by its rollback", async () => {
    const file = join(freshFolder(), "p.json");
    const names = ["admin.conf", "--key-algorithm", "ECDSA-P256"];
    const planned = await on("plan", ...names, ...scene.words, "--out", file);
    expect([planned.code, planned.err.includes("error")]).toEqual([0, false]);
    expect(planned.out).toContain(`    ${en.live.commands.start("openssl s_server")}`);
    expect(planned.out).toContain(`    ${en.live.commands.stop("kill")}`);
    expect(planned.out).toContain(`    ${en.live.commands.status("if grep")}`);
    const plan = JSON.parse(readFileSync(file, "utf8")) as Plan;
    expect(existsSync(scene.pid)).toBe(false);
    const applied = await on("apply", file, "--approved", plan.digest, "--yes");
    expect([applied.code, applied.err]).toEqual([0, ""]);
    const first = readFileSync(scene.pid, "utf8");
    const undone = await on("rollback", "--yes");
    expect([undone.code, undone.err]).toEqual([0, ""]);
    expect(readFileSync(scene.pid, "utf8")).not.toBe(first);
    // A different command gives a different plan.
    const longer = scene.words.map((word) => word.replace("-quiet", "-quiet -brief"));
    await on("plan", ...names, ...longer, "--out", file);
    expect((JSON.parse(readFileSync(file, "utf8")) as Plan).digest).not.toBe(plan.digest);
  });

  it("is started from the record of an earlier run, which the plan shows; without it a saved plan is refused too", async () => {
    const directory = join(scene.root, "var/lib/perennial/processes");
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const record = join(directory, "launch-kubelet.json");
    const launch = {
      executable: "/bin/true",
      argv: ["kubelet", "--config=/etc/k.yaml"],
      cwd: "/",
      environment: {},
    };
    writeFileSync(record, JSON.stringify({ ...launch, uid: 0, gid: 0, stdout: null, stderr: null }), {
      mode: 0o600,
    });
    const file = join(freshFolder(), "p.json");
    const planned = await on("plan", "admin.conf", "--out", file);
    expect(planned.code).toBe(0);
    expect(planned.out).toMatch(
      catalogPattern(en.plan.notices["process-from-record"], {
        consumer: "kubelet",
        command: `kubelet --config=/etc/k.yaml`,
      }),
    );
    for (const name of readdirSync(directory)) rmSync(join(directory, name), { recursive: true });
    const before = snapshotTree(scene.root);
    const applied = await on("apply", file, "--yes");
    expect([applied.code, applied.err]).toEqual([
      4,
      expect.stringContaining("--process kubelet.start=COMMAND"),
    ]);
    expect(snapshotTree(scene.root)).toEqual(before);
  });

  it("has the operator's commands in the runbook, and no script", async () => {
    const { out } = await on("plan", ...scene.words, "--runbook");
    expect(out).toContain("sh -c 'openssl s_server -quiet");
    expect(out).not.toContain("systemctl");
    expect((await on("plan", ...scene.words, "--script")).err).toMatch(
      catalogPattern(en.errors["script-unsupported"], { steps: [`${anyText}/bounce/kubelet`] }),
    );
    const script = () => on("plan", ...scene.words, "--script");
    expect(await typeAdvice("error script-unsupported: perennial plan", script)).toMatch(/^#!/);
    const shell = (command: string) => runCli([...command.split(" ").slice(1), ...scene.words, "--yes"]);
    await typeAdvice("error script-unsupported: perennial renew", script, { shell });
  });
});

describe("--process", needs("openssl"), () => {
  it("is a usage error if it is not NAME.stop|start|status=COMMAND or is given twice", async () => {
    for (const args of [
      ["kubelet=true"],
      ["kubelet.restart=true"],
      ["kubelet.stop="],
      ["kubelet.stop=a\nb"],
      ["kubelet.stop=a", "kubelet.stop=b"],
      ["__proto__.stop=a"],
    ]) {
      const { code, err } = await on("plan", ...args.flatMap((word) => ["--process", word]));
      expect([code, err], args.join()).toEqual([2, expect.stringContaining("NAME.start=COMMAND")]);
    }
  });

  it("must name a process of this node, and requires a running node", async () => {
    const misspelled = await on("plan", "--process", "kublet.stop=true");
    expect([misspelled.code, misspelled.err]).toEqual([
      2,
      expect.stringMatching(reasonPattern("expect-process", { known: "kubelet" })),
    ]);
    const files = await runCli(["plan", "--root", scene.root, "--process", "kubelet.stop=true"]);
    expect([files.code, files.err]).toEqual([
      2,
      expect.stringMatching(reasonPattern("process-flag-needs-probe")),
    ]);
  });
});
