// Three real etcd members with expired certificates: a plan over one of them is refused, and a run that was forced leads to a new plan.
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse, stringify } from "yaml";
import { en } from "../../src/report/catalog/en.ts";
import { anyExcept, messagePattern } from "../support/catalog-patterns.ts";
import { finished, runCli } from "../support/cli.ts";
import { FaultLab } from "../support/fault-lab.ts";
import { needs } from "../support/prerequisites.ts";
import { localShell, type Shell, typeAdvice } from "../support/type-advice.ts";

describe("one of three expired control-plane nodes", needs("lab-hosts"), () => {
  const lab = new FaultLab("missing");
  const sshConfig = join(lab.dir, "ssh/config");
  const peerCertificate = "etc/kubernetes/pki/etcd/peer.crt";
  /** Runs a command on m1's terminal and confirms its question. */
  const onFirstNode: Shell = (command) => {
    const child = spawn("ssh", ["-tt", "-F", sshConfig, "m1", `export NO_COLOR=1; ${command}`]);
    child.stdin.write("yes\n");
    return finished(child);
  };

  beforeAll(async () => {
    expect(await lab.up()).toMatchObject({ code: 0, err: "" });
  });
  afterAll(() => lab.down());

  it("is not renewed alone, and the advice recovers all three", async () => {
    await lab.outage();
    const before = lab.files(peerCertificate);
    const refused = await localShell()(`ssh -F ${sshConfig} m1 perennial renew --yes -o json`);
    expect(refused.code).toBe(4);
    expect(lab.files(peerCertificate)).toEqual(before);
    await typeAdvice("refusal members-missing: perennial init, perennial renew", refused, {
      shell: onFirstNode,
    });
    await lab.untilWell();
  });

  it("is refused in a cluster file too, and a forced run is closed once the file lists the others", async () => {
    await lab.outage();
    const whole = readFileSync(lab.file, "utf8");
    const cluster = parse(whole) as { readonly nodes: readonly unknown[] };
    writeFileSync(lab.file, stringify({ ...cluster, nodes: cluster.nodes.slice(0, 1) }));
    const refused = await lab.perennial("renew", "--yes");
    expect(refused.code).toBe(4);
    expect(refused.out + refused.err).toMatch(messagePattern(en.actions["add-nodes"](anyExcept({}))));

    const plan = await lab.hurriedPlan({ gate: 2, bounce: 20 }, "--accept-outage");
    expect(await lab.perennial("apply", plan, "--yes")).toMatchObject({ code: 6 });
    writeFileSync(lab.file, whole);
    const resumed = await runCli(lab.words("resume"));
    expect(resumed.code).toBe(6);
    expect(resumed.err).toMatch(messagePattern(en.errors["run-lacks-quorum"](anyExcept({}))));
    await typeAdvice("error run-lacks-quorum: perennial runs close, perennial renew", () =>
      runCli(lab.words("renew", "--yes")),
    );
    await lab.untilWell();
  });
});
