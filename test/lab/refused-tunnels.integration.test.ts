// A healthy cluster with real etcd, whose real SSH servers refuse forwarding. Until the last test, no relay can run either.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { CheckResult } from "../../src/core/model/checks/check.ts";
import { en } from "../../src/report/catalog/en.ts";
import { reasons } from "../../src/report/catalog/reasons/en.ts";
import { FaultLab } from "../support/fault-lab.ts";
import { hideInterpreters } from "../support/interpreters.ts";
import { needs } from "../support/prerequisites.ts";

describe("a healthy cluster whose SSH servers refuse forwarding", needs("lab-hosts"), () => {
  const lab = new FaultLab("tunnels");
  const plan = join(lab.dir, "plan.json");
  const readFiles = () =>
    lab.files("etc/kubernetes/pki/apiserver.crt", "etc/kubernetes/pki/ca.crt", "run/lab-units/kubelet.pid");
  let defaults = "";

  async function configure(m2: string, m3: string): Promise<void> {
    for (const [host, setting] of Object.entries({ m2, m3 })) {
      const countStarts = () =>
        readFileSync(lab.path(host, "var/log/sshd.out"), "utf8").split("listening on 0.0.0.0").length;
      const starts = countStarts();
      writeFileSync(lab.path(host, "etc/ssh/sshd_config"), `${setting}\n${defaults}`);
      lab.ssh(host, "kill -HUP $(cat /run/lab-units/sshd.pid)");
      await vi.waitUntil(() => countStarts() > starts, { timeout: 60_000 });
    }
  }

  async function expectRefused(nodes: readonly string[], ...words: string[]): Promise<void> {
    const before = readFiles();
    const { code, out, err } = await lab.perennial(...words);
    expect(err, out).toContain(en.errors["tunnel-refused"]({ nodes }));
    expect(code).toBe(4);
    expect(readFiles()).toEqual(before);
  }

  beforeAll(async () => {
    expect(await lab.up("--pace", "1")).toMatchObject({ code: 0, err: "" });
    defaults = readFileSync(lab.path("m1", "etc/ssh/sshd_config"), "utf8");
    for (const host of ["m2", "m3"]) hideInterpreters(lab.path(host, "etc/minimal"));
    defaults += "SetEnv PATH=/etc/minimal:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin\n";
    expect(await lab.perennial("plan", "--all", "--out", plan)).toMatchObject({ code: 0 });
    await configure("AllowTcpForwarding no", "DisableForwarding yes");
  });
  afterAll(() => lab.down());

  it.each([
    "renew --all --accept-outage",
    "rotate ca",
    "change-address --endpoint lb:6443",
    "csr migrate-kubelets",
  ])("refuses %s", (command) => expectRefused(["m2", "m3"], ...command.split(" "), "--yes"));

  it("has unknown health in verify", async () => {
    const { findings } = JSON.parse((await lab.perennial("verify", "-o", "json")).out) as Pick<
      CheckResult,
      "findings"
    >;
    const nodes = findings.filter(({ code }) => code === "health-unknown").map(({ node }) => node);
    expect([...new Set(nodes)]).toEqual(["m2", "m3"]);
    expect(findings.filter(({ severity }) => severity === "critical")).toEqual([]);
  });

  it("refuses a saved plan if PermitOpen excludes some listeners of one node", async () => {
    await configure("", "PermitOpen 127.0.0.1:*");
    await expectRefused(["m3"], "apply", plan, "--yes");
  });

  it("refuses a saved plan if the runtime can no longer be reached", async () => {
    await configure("", "AllowStreamLocalForwarding no");
    const before = readFiles();
    const { out, err } = await lab.perennial("apply", plan, "--yes", "-o", "json");
    expect(out + err).toContain("preflight-failed");
    expect(readFiles()).toEqual(before);
  });

  it("refuses a plan that an earlier release saved while the tunnels were refused", async () => {
    const ailment =
      "/healthz is not answered: the SSH server of the node forwards no connections (AllowTcpForwarding) (administratively prohibited: open failed)";
    const restarts = [
      { node: "m2", consumer: "kubelet", action: "bounce", reasons: [{ code: "unwell", ailment }] },
    ];
    const old = join(lab.dir, "old-plan.json");
    writeFileSync(old, JSON.stringify({ ...(JSON.parse(readFileSync(plan, "utf8")) as object), restarts }));
    const { code, err } = await lab.perennial("apply", old, "--yes");
    expect(err).toContain(reasons["planned-without-tunnels"]);
    expect(code).toBe(4);
  });

  it("continues an interrupted run only with the advised setting", async () => {
    await configure("", "");
    await lab.killedAt("run.after-all-staged", "apply", plan, "--yes");
    await configure("AllowTcpForwarding remote", "");
    await expectRefused(["m2"], "resume");
    await expectRefused(["m2"], "rollback", "last", "--yes");
    await configure("AllowTcpForwarding local", "");
    expect(await lab.perennial("rollback", "last", "--yes")).toMatchObject({ code: 0 });
  });

  it("is renewed one node at a time through the relay", async () => {
    for (const host of ["m2", "m3"]) rmSync(lab.path(host, "etc/minimal"), { recursive: true });
    await configure("AllowTcpForwarding no", "DisableForwarding yes\nMaxSessions 1");
    const { code, out, err } = await lab.perennial("renew", "--all", "--yes");
    expect(code, out + err).toBe(0);
    expect((out + err).match(/^\[roll\] m\d renewed and verified/gm)).toHaveLength(3);
    expect(await lab.perennial("verify")).toMatchObject({ code: 0 });
  });
});
