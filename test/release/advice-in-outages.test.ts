// Runs advice that needs a separate outage on a lab of three control-plane nodes.
import { spawn } from "node:child_process";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { expireFiles } from "../../src/lab/expire.ts";
import { en } from "../../src/report/catalog/en.ts";
import { caTeamOf, signAll } from "../support/ca-team.ts";
import { anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { finished, runCli } from "../support/cli.ts";
import { day } from "../support/control-plane.ts";
import { FaultLab, masters } from "../support/fault-lab.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { bootMachine } from "../support/systemd-machine.ts";
import { localShell, type Shell, typeAdvice } from "../support/type-advice.ts";

describe("advice for three control-plane nodes", needs("lab-hosts"), () => {
  let lab: FaultLab;
  const query =
    (...words: readonly string[]) =>
    () =>
      runCli(lab.words(...words));
  /** Runs on a terminal of the host, and confirms every prompt. */
  const on =
    (host: string): Shell =>
    (command) => {
      const child = spawn("ssh", [
        "-tt",
        "-F",
        join(lab.dir, "ssh/config"),
        host,
        `export NO_COLOR=1; ${command}`,
      ]);
      child.stdin.write("yes\n");
      return finished(child);
    };
  const answerOn = (host: string, words: string) =>
    localShell()(`ssh -F ${lab.dir}/ssh/config ${host} perennial ${words} -o json`);
  const expire = (host: string): void =>
    expireFiles([lab.path(host, "")], { at: Date.now() - day, authorities: false });
  const proved = async (): Promise<void> => {
    await lab.untilWell();
    const { code, out } = await query("verify")();
    expect(code, out).toBe(0);
  };

  beforeEach(async () => {
    lab = new FaultLab("advice");
    expect(await lab.up()).toMatchObject({ code: 0, err: "" });
  });
  afterEach(() => lab.down());

  it("closes a killed run whose file a colleague has rewritten, and the next renewal is verified", async () => {
    const file = "etc/kubernetes/scheduler.conf";
    const renewal = ["renew", "scheduler.conf", "--yes"];
    const original = lab.files(file);
    const killed = await lab.killedAt("run.after-swap:1", ...renewal);
    expect(killed.signal, killed.err).toBe("SIGKILL");
    const first = masters.find((host) => lab.hash(host, file) !== original[`${host}/${file}`]) ?? "";
    appendFileSync(lab.path(first, file), "# a colleague was here\n");
    const before = lab.files(file);
    expect(await query(...renewal)()).toMatchObject({ code: 6 });
    await typeAdvice("error rollback-refused: perennial runs close", query("rollback", "last", "--yes"));
    expect(lab.files(file)).toEqual(before);
    const { code, out, err } = await query(...renewal)();
    expect({ code, err }).toEqual({ code: 0, err: "" });
    for (const host of masters) expect(out).toContain(`[roll] ${en.runs.shortProgress.renewed(host)}`);
    expect(readFileSync(lab.path(first, file), "utf8")).toContain("# a colleague was here\n");
    await proved();
  });

  it("recovers a member whose expired certificates make a gate fail", async () => {
    expire("m3");
    lab.kill("m3", "etcd");
    const plan = await lab.hurriedPlan({ gate: 3 }, "scheduler.conf");
    await typeAdvice(
      "error gate-refused: perennial runs close, perennial renew",
      query("apply", plan, "--yes"),
    );
    await proved();
  });

  it("leads from one node whose etcd cannot take a snapshot to the renewal of all nodes", async () => {
    await lab.outage();
    const failed = await answerOn("m1", "renew --yes --accept-outage");
    const output = await typeAdvice("error snapshot-failed: perennial init, perennial renew", failed, {
      shell: on("m1"),
    });
    // This terminal reports no width, which must not cause line wrapping.
    expect(output).toContain(en.plan.head.together("all"));
    await proved();
  });

  it(
    "has the snapshot's client certificate signed where the etcd CA key is stored",
    needs("openssl"),
    async () => {
      expire("m1");
      const team = caTeamOf(lab.path("m1", ""), "etcd/ca");
      const refused = await answerOn("m1", "plan");
      const advice = "refusal snapshot-impossible: perennial csr";
      const shell = on("m1");
      await typeAdvice(advice, refused, { shell, only: /csr generate/, fill: { DIR: "/requests" } });
      lab.ssh("m1", "mkdir /answers");
      signAll({ ...team, requests: lab.path("m1", "requests"), answers: lab.path("m1", "answers") });
      expect(
        await typeAdvice(advice, refused, { shell, only: /csr install/, fill: { DIR: "/answers" } }),
      ).toMatch(messagePattern(en.live.events.snapshot(anyValue, anyValue, "snapshot")));
      expect(await answerOn("m1", "renew --yes")).toMatchObject({ code: 0 });
      expect(await answerOn("m1", "check")).toMatchObject({ code: 0 });
      await proved();
    },
  );

  it("shows the journal of a kubelet that does not report, and resumes", needs("systemd"), async () => {
    await lab.outage();
    const plan = await lab.hurriedPlan({ gate: 60, ready: 8 });
    const run = await lab.heldAt("run.before-ready:1", ["apply", plan, "--yes", "-o", "json"]);
    lab.ssh("m3", "systemctl stop kubelet");
    // The run has been counting heartbeats since the API servers came back, so the last one is removed.
    lab.etcd("m1", "put", "/registry/api/v1/nodes/m3", JSON.stringify({ metadata: { name: "m3" } }));
    run.letGo();
    const waiting = await run.ended;

    // The lab's hosts have no journal, so a unit of a real systemd replays that kubelet's log.
    const node = await bootMachine(freshFolder());
    onTestFinished(node.stop);
    const output = readFileSync(lab.path("m3", "var/log/messages"), "utf8").trim();
    node.put("/said", output);
    await node.must("systemd-run --unit kubelet tail -f /said");
    expect(await typeAdvice("error nodes-not-ready: journalctl", waiting, node)).toContain(
      /.+$/.exec(output)![0],
    );

    const advice = "error nodes-not-ready: perennial resume";
    const first = () => lab.ssh("m3", "systemctl start kubelet");
    expect(await typeAdvice(advice, waiting, { first, only: /^(?!.*--min-ready)/ })).toMatch(/\nDone: /);
    await proved();
  });

  it.each([
    ["N", "3"],
    ["0", "0"],
  ])("continues without an unresponsive node with --min-ready %s", async (word, N) => {
    // Two nodes that the API server knows, and that never report.
    for (const name of ["w1", "w2"])
      lab.etcd("m1", "put", `/registry/api/v1/nodes/${name}`, JSON.stringify({ metadata: { name } }));
    await lab.outage();
    const plan = await lab.hurriedPlan({ gate: 60, ready: 8 });
    const typing = { only: new RegExp(`--min-ready ${word}`), fill: { N } };
    expect(
      await typeAdvice("error nodes-not-ready: perennial resume", query("apply", plan, "--yes"), typing),
    ).toMatch(/\nDone: /);
    await lab.untilWell();
  });

  it("lists the members and promotes a learner with the node's etcdctl if no container is known", async () => {
    const url = `https://${lab.lab().hosts[0]!.address}`;
    // etcd accepts a new member only after the others have been connected for five seconds.
    const add = () => lab.etcd("m1", "member", "add", "new", "--learner", `--peer-urls=${url}:2480`);
    const settings = (await vi.waitFor(add, { timeout: 60_000, interval: 500 })).match(/^ETCD_.*/gm)!;
    const flags = [
      `--data-dir /var/lib/new --listen-peer-urls ${url}:2480 --listen-client-urls ${url}:2479 --advertise-client-urls ${url}:2479`,
      ...["--", "--peer-"].map(
        (of) => `${of}cert-file peer.crt ${of}key-file peer.key ${of}trusted-ca-file ca.crt`,
      ),
    ];
    lab.ssh(
      "m1",
      `cd /etc/kubernetes/pki/etcd; ${settings.join(" ")} setsid -f etcd ${flags.join(" ")} >/new.log 2>&1`,
    );
    await expect
      .poll(() => lab.isDone("m1", "endpoint", "status", "--cluster") && lab.etcd("m1", "member", "list"), {
        interval: 500,
      })
      .toMatch(/:2479, true/);
    const unseen = query("verify", "--runtime", "nerdctl", "-o", "json");
    expect(
      await typeAdvice("finding etcd-cluster-unwell: ETCDCTL_API=3", unseen, { shell: on("m1") }),
    ).toMatch(/promoted.*:2479/s);
    expect(lab.etcd("m1", "member", "list")).toContain(":2479, false");
  });

  it("lists the nodes that were not waited for", needs("kubectl"), async () => {
    await lab.outage();
    const names = [
      "etcd-server",
      "etcd-peer",
      "apiserver",
      "apiserver-etcd-client",
      "controller-manager.conf",
      "kubelet.conf",
    ];
    const renewal = query("renew", ...names, "--yes");
    expect(await typeAdvice("notice nodes-not-awaited: kubectl", renewal, { shell: on("m1") })).toMatch(
      /m1.*m2.*m3/s,
    );
  });
});
