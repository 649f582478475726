// Injects one failure after another into a lab of three control-plane nodes with IPv6 addresses. Each run is
// refused, or stops and can be resumed. Failures of etcd members are in member-faults.test.ts.
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import {
  appendFileSync,
  chmodSync,
  copyFileSync,
  existsSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { objectionsEn } from "../../src/report/catalog/phrases/en.ts";
import {
  anyText,
  anyValue,
  anyExcept,
  messagePattern,
  unreachablePattern,
} from "../support/catalog-patterns.ts";
import { type CliResult, runCli } from "../support/cli.ts";
import { FaultLab, masters } from "../support/fault-lab.ts";
import { needs } from "../support/prerequisites.ts";
import { isExhaustive } from "../support/release-tier.ts";
import { typeAdvice } from "../support/type-advice.ts";

const lab = new FaultLab("faults");
const long = { timeout: 900_000 };

const scheduler = "etc/kubernetes/scheduler.conf";
const client = "etc/kubernetes/pki/etcd/healthcheck-client";
const renewal = ["renew", "scheduler.conf", "--yes"] as const;

/** Overrides a program on a host, whose own programs come first in its PATH. */
function replaceProgram(host: string, name: string, script: string): () => void {
  const path = lab.path(host, `lab/sbin/${name}`);
  writeFileSync(path, `#!/bin/sh\n${script}\n`);
  chmodSync(path, 0o755);
  return () => rmSync(path);
}

/** Overrides a program on all hosts. This must precede the run, because a shell remembers where it has found a program. */
function replaceEverywhere(name: string, script: string): () => void {
  const repairs = masters.map((host) => replaceProgram(host, name, script));
  return () => {
    for (const repair of repairs) repair();
  };
}

describe("failures on three control-plane nodes", needs("lab-hosts"), () => {
  beforeAll(async () => {
    expect(await lab.up("--ipv6")).toMatchObject({ code: 0, err: "" });
  }, 900_000);
  afterAll(() => lab.down());
  // Keeps one test's failure from affecting the next.
  afterEach(async ({ task }) => {
    if (task.result?.state === "fail") await lab.heal();
  }, 900_000);

  it("the endpoint, the nodes, their certificates and their flags use IPv6 addresses", async () => {
    const { endpoint, hosts } = await lab.status();
    for (const address of [endpoint, ...hosts.map((host) => host.address)]) expect(address).toMatch(/^fd/);
    for (const { name, address } of hosts) {
      const peer = new X509Certificate(readFileSync(lab.path(name, "etc/kubernetes/pki/etcd/peer.crt")));
      expect(peer.subjectAltName?.toLowerCase()).toContain("ip address:fd");
      const manifest = lab.ssh(name, "cat /etc/kubernetes/manifests/etcd.yaml");
      expect(manifest).toContain(`--listen-peer-urls=https://[${address}]:2380`);
    }
  });

  it("refuses to start if one clock is ten minutes ahead, and names the node", long, async () => {
    const before = lab.files(scheduler);
    const repair = replaceProgram("m2", "date", 'exec /bin/date -d "+600 seconds" "$@"');
    const { code, err } = await lab.perennial(...renewal);
    repair();
    expect({ code, err }).toMatchObject({ code: 4, err: expect.stringContaining("m2") });
    expect(err).toMatch(/clock/);
    expect(lab.files(scheduler)).toEqual(before);
  });

  it(
    "reports a file that changed since the plan, with both hashes in JSON, and writes nothing",
    long,
    async () => {
      const plan = await lab.hurriedPlan({ gate: 30 }, "scheduler.conf");
      const path = lab.path("m2", scheduler);
      copyFileSync(path, `${path}.kept`);
      const planned = lab.hash("m2", scheduler);
      appendFileSync(path, "# a colleague was here\n");
      const before = lab.files(scheduler);
      const { code, err } = await lab.perennial("apply", plan, "--yes");
      expect(code).toBe(4);
      expect(err).toContain(
        en.errors["plan-stale"]({ differences: [anyExcept({ address: `m2:/${scheduler}`, what: "bytes" })] }),
      );
      const data = await lab.perennial("apply", plan, "--yes", "-o", "json");
      const found = before[`m2/${scheduler}`] ?? "";
      expect(data.out).toContain(`"what":"bytes","planned":"${planned}","found":"${found}"`);
      expect(lab.files(scheduler)).toEqual(before);
      execFileSync("mv", [`${path}.kept`, path]);
    },
  );

  it("checks all nodes before it starts, and detects one whose files cannot be written", long, async () => {
    const before = lab.files(scheduler);
    const directory = "/etc/kubernetes";
    lab.ssh("m3", `mount --bind ${directory} ${directory} && mount -o remount,bind,ro ${directory}`);
    const readOnly = await lab.perennial(...renewal);
    lab.ssh("m3", `umount ${directory}`);
    expect(readOnly.code).not.toBe(0);
    expect(readOnly.err).toMatch(/m3.*(EROFS|read-only)/is);
    const repair = replaceProgram("m3", "sudo", "echo 'root is not in the sudoers file.' >&2; exit 1");
    const file = join(lab.dir, "sudo.yaml");
    const text = readFileSync(lab.file, "utf8");
    writeFileSync(file, text.replace(/(name: m3[\s\S]*?\n      user: root\n)/, "$1      sudo: true\n"));
    const noSudo = await lab.on(file, renewal);
    repair();
    expect(noSudo.code).toBe(4);
    expect(noSudo.err).toMatch(
      messagePattern(en.errors["sudo-refused"](anyExcept({ host: "m3", reason: "not-allowed" }))),
    );
    expect(lab.files(scheduler)).toEqual(before);
  });

  it(
    "reports a colleague's active run; once killed, it is closed from a node's copy and cannot continue",
    long,
    async () => {
      const before = lab.files(scheduler);
      const colleague = await lab.heldAt("run.after-all-staged:1", renewal, lab.otherState);
      const kept = await lab.perennial(...renewal);
      expect(kept.code).toBe(5);
      expect(kept.err).toMatch(/lock.*renew by .* since/s);
      colleague.kill();
      await colleague.ended;
      const refused = await lab.perennial(...renewal);
      expect(refused.code).toBe(6);
      expect(refused.err).toMatch(messagePattern(en.errors["run-unfinished"](anyExcept({}))));
      expect(refused.err).toContain("perennial resume");
      expect(lab.files(scheduler)).toEqual(before);
      expect(await lab.perennial("rollback", "last", "--yes")).toMatchObject({ code: 0, err: "" });
      expect(await lab.perennial(...renewal)).toMatchObject({ code: 0, err: "" });
      const ours = lab.files(scheduler);
      const woken = await lab.on(lab.file, ["resume"], {}, lab.otherState);
      expect(lab.files(scheduler)).toEqual(ours);
      expect({ code: woken.code, err: woken.err }).toEqual({ code: 0, err: "" });
    },
  );

  it("refuses an unreachable node, or skips it and reports that", long, async () => {
    const [, second] = await lab.order();
    const before = lab.files(scheduler);
    lab.link(second, "down");
    const refused = await lab.perennial(...renewal);
    const skipped = await lab.perennial(...renewal, "--skip-unreachable");
    lab.link(second, "up");
    expect(refused.code).toBe(4);
    expect(refused.err).toMatch(unreachablePattern(second));
    expect(refused.err).toContain("--skip-unreachable");
    expect(skipped.code).toBe(0);
    expect(skipped.out).toContain(second);
    const after = lab.files(scheduler);
    for (const host of masters) {
      const name = `${host}/${scheduler}`;
      expect(after[name] === before[name]).toBe(host === second);
    }
    await lab.untilWell();
  });

  it(
    "names a member that is down before the start in the gate, with the quorum calculation",
    long,
    async () => {
      const [first, , last] = await lab.order();
      const before = lab.files(scheduler);
      // A plan that is made later has the start of that member among its steps.
      const plan = await lab.hurriedPlan({ gate: 3 }, "scheduler.conf");
      lab.ssh(last, "systemctl stop kubelet");
      lab.kill(last, "etcd");
      const refused = async (): Promise<CliResult> => {
        const gated = await runCli(lab.words("apply", plan, "--yes", "--verbose"));
        expect(gated.code).toBe(6);
        expect(gated.err).toContain(en.actions["resume-when-healthy"]);
        expect(gated.err).toMatch(
          messagePattern(objectionsEn["member-unreachable"](anyExcept({ node: last }))),
        );
        expect(gated.err).toContain(
          objectionsEn["no-spare-voter"](anyExcept({ healthy: 2, voters: 3, needed: 2 })),
        );
        expect(gated.err).toContain("perennial resume");
        expect(gated.out).not.toContain(`${first} ${en.live.events.process.stopping("kube-scheduler")}`);
        expect(lab.files(scheduler)).toEqual(before);
        lab.ssh(last, "systemctl start kubelet");
        await lab.untilWell();
        return gated;
      };
      expect(await typeAdvice("error gate-refused: perennial resume", refused)).toMatch(
        /\nDone: .*\n.*: perennial verify\b.*\n$/,
      );
    },
  );

  it("names a NOSPACE alarm and a learner in the gate, with how to clear them", long, async () => {
    await lab.untilWell();
    const before = lab.files(scheduler);
    const plan = await lab.hurriedPlan({ gate: 3 }, "scheduler.conf");
    const added = lab.etcd(
      "m1",
      "member",
      "add",
      "newcomer",
      "--learner",
      "--peer-urls=https://[fd00::99]:2380",
    );
    const [, learner = ""] = /Member\s+([0-9a-f]+) added/.exec(added) ?? [];
    await lab.raiseNoSpace("m2");
    const { code, err } = await lab.perennial("apply", plan, "--yes");
    expect(code).toBe(6);
    expect(err).toMatch(messagePattern(objectionsEn.alarm(anyExcept({ kind: "NOSPACE", on: "m2" }))));
    expect(err).toContain(
      objectionsEn.learner(anyExcept({ name: "", memberId: BigInt(`0x${learner}`).toString() })),
    );
    expect(err).toMatch(
      messagePattern(`${en.actions["promote-learner"]}: ${anyText} member promote ${learner}\n`),
    );
    await typeAdvice("finding etcd-cluster-unwell: perennial diagnose", () =>
      runCli(lab.words("verify", "-o", "json")),
    );
    lab.etcd("m1", "member", "remove", learner);
    // The lab's runtime has no exec, so this machine's etcd client is used.
    const repair = replaceProgram("m1", "crictl", '[ "$1 $3" = "-r exec" ] && shift 4 && exec "$@"');
    const cure = messagePattern(`${en.actions["free-etcd-space"]}: ${anyText}\n`).exec(err)?.[1] ?? "";
    expect(lab.ssh("m1", cure)).toContain("memberID:");
    repair();
    expect(lab.etcd("m1", "alarm", "list")).toBe("");
    expect(lab.files(scheduler)).toEqual(before);
    await lab.untilWell();
    expect(await lab.perennial("rollback", "last", "--yes")).toMatchObject({ code: 0 });
    expect(lab.files(scheduler)).toEqual(before);
  });

  it(
    "resumes without repeating a node after the tool and the remote shell die mid-pair on a slow link",
    long,
    async () => {
      const pair = [`${client}.key`, `${client}.crt`];
      const before = lab.files(...pair);
      // The remote shell waits before the second file of the pair, until the test kills it.
      const repair = replaceEverywhere(
        "mv",
        '[ -e /run/armed ] && case "$PWD $*" in "/etc/kubernetes/pki/etcd "*healthcheck-client.crt)\n' +
          "  : >/run/held; while [ -e /run/held ]; do sleep 0.1; done; kill -9 0 ;;\nesac\n" +
          'exec /bin/mv "$@"',
      );
      const words = ["renew", "etcd-healthcheck-client", "--yes"];
      const tool = await lab.heldAt("run.before-gate:3", [...words, "-o", "json"]);
      const [first, second, last] = await tool.order();
      const [armed, held] = [lab.path(second, "run/armed"), lab.path(second, "run/held")];
      writeFileSync(armed, "");
      lab.slow(second);
      tool.letGo();
      await expect.poll(() => existsSync(held), { timeout: 120_000, interval: 50 }).toBe(true);
      tool.kill();
      expect(await tool.ended).toMatchObject({ signal: "SIGKILL" });
      rmSync(held);
      rmSync(armed);
      repair();
      const cut = lab.files(...pair);
      expect(cut[`${second}/${client}.key`]).not.toBe(before[`${second}/${client}.key`]);
      expect(cut[`${second}/${client}.crt`]).toBe(before[`${second}/${client}.crt`]);
      expect(cut[`${last}/${client}.key`]).toBe(before[`${last}/${client}.key`]);
      const again = await lab.perennial(...words);
      expect(again.code).toBe(6);
      expect(again.err).toContain("perennial resume");
      expect(await lab.perennial("resume")).toMatchObject({ code: 0, err: "" });
      lab.quick(second);
      const after = lab.files(...pair);
      for (const name of pair) expect(after[`${first}/${name}`]).toBe(cut[`${first}/${name}`]);
      expect(Object.keys(after).filter((name) => after[name] === before[name])).toEqual([]);
      for (const host of masters) lab.etcd(host, "endpoint", "health");
    },
  );

  it(
    "keeps a file that another process writes during the roll, and does not touch the other nodes",
    long,
    async () => {
      const before = lab.files(scheduler);
      const run = await lab.heldAt("run.before-swap:2", [...renewal, "-o", "json"]);
      const [first, second, last] = await run.order();
      const path = lab.path(second, scheduler);
      copyFileSync(path, `${path}.kept`);
      appendFileSync(path, "# a colleague was here\n");
      const his = lab.hash(second, scheduler);
      run.letGo();
      const { code, err } = await run.ended;
      expect(code).toBe(6);
      expect(err).toMatch(
        messagePattern(
          en.errors["node-failed"](anyExcept({ node: second, outcome: "rolled-back", done: [first] })),
        ),
      );
      expect(lab.hash(second, scheduler)).toBe(his);
      expect(lab.hash(last, scheduler)).toBe(before[`${last}/${scheduler}`]);
      const done = lab.hash(first, scheduler);
      execFileSync("mv", [`${path}.kept`, path]);
      expect(await typeAdvice("error node-failed: perennial resume", await run.ended)).toMatch(
        /\nDone: .*\n.*: perennial verify\b.*\n$/,
      );
      expect(lab.hash(first, scheduler)).toBe(done);
    },
  );

  it.each([
    ["run.before-swap:2", "error node-failed: perennial rollback"],
    ["run.before-stage", "error host-lost: perennial runs list, perennial resume"],
  ] as const)(
    "the advice closes the run if the remote shell dies from %s on",
    long,
    async (point, advice) => {
      const repair = replaceEverywhere(
        "sha256sum",
        '[ -e /run/held ] && kill -9 0\nexec /usr/bin/sha256sum "$@"',
      );
      const run = await lab.heldAt(point, [...renewal, "-o", "json"]);
      // Files are staged on all nodes at once, before the run chooses their order.
      const [, second] = point === "run.before-stage" ? masters : await run.order();
      const mark = lab.path(second, "run/held");
      writeFileSync(mark, "");
      run.letGo();
      await typeAdvice(advice, await run.ended, { first: () => rmSync(mark) }).finally(repair);
      const { code, out, err } = await runCli(lab.words("check"));
      expect(code, out + err).toBe(0);
    },
  );

  it(
    "reports progress if a connection drops during the roll, leaves the other nodes alone, and resumes",
    long,
    async () => {
      const before = lab.files(scheduler);
      const run = await lab.heldAt("run.before-bounce:2", [...renewal, "-o", "json"]);
      const [first, second, last] = await run.order();
      await lab.blockSsh(second);
      run.letGo();
      const { code, err } = await run.ended;
      expect(code).toBe(6);
      expect(err).toMatch(
        messagePattern(
          en.errors["node-failed"](anyExcept({ node: second, outcome: "stuck", done: [first] })),
        ),
      );
      expect(err).toContain("perennial resume");
      const cut = lab.files(scheduler);
      expect(cut[`${first}/${scheduler}`]).not.toBe(before[`${first}/${scheduler}`]);
      expect(cut[`${last}/${scheduler}`]).toBe(before[`${last}/${scheduler}`]);
      lab.openSsh(second);
      await expect.poll(() => lab.canLogIn(second), { timeout: 180_000, interval: 200 }).toBe(true);
      expect(await lab.perennial("resume")).toMatchObject({ code: 0, err: "" });
      expect(lab.hash(first, scheduler)).toBe(cut[`${first}/${scheduler}`]);
      expect(lab.hash(last, scheduler)).not.toBe(before[`${last}/${scheduler}`]);
    },
  );

  // CI has the recovery of hosts.integration.test.ts, and the kills of test/crash/engine-cluster.test.ts.
  if (isExhaustive)
    it(
      "recovers all nodes together from an outage over IPv6, although the tool was killed midway",
      long,
      async () => {
        await lab.untilWell();
        expect(await lab.outage()).toMatchObject({ code: 0 });
        const before = lab.files(scheduler);
        for (const host of ["m2", "m3"]) lab.link(host, "down");
        const alone = await lab.perennial("renew", "--yes", "--skip-unreachable");
        for (const host of ["m2", "m3"]) lab.link(host, "up");
        expect(alone).toMatchObject({ code: 4, out: "" });
        expect(alone.err).toMatch(
          messagePattern(
            en.refusals["quorum-out-of-reach"](
              anyExcept({ needed: 2, voters: 3, nodes: [anyValue], coveredNodes: [anyValue] }),
            ),
          ),
        );
        expect(lab.files(scheduler)).toEqual(before);
        const killed = await lab.killedAt("run.after-bounce:2", "renew", "--yes");
        expect(killed).toMatchObject({ signal: "SIGKILL" });
        expect(await lab.perennial("resume")).toMatchObject({ code: 0, err: "" });
        await lab.untilWell();
        expect(await lab.status()).toMatchObject({ etcd: { healthy: 3 }, apiServers: { healthy: 3 } });
      },
    );
});
