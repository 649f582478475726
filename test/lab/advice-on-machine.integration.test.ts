// Runs the advice about journals, units and the clock on a machine with a real systemd and the files of a
// kubeadm control-plane node. Its kubelet is a unit that logs lines of the real one.
import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { findProgram, locateProgram } from "../../scripts/programs.mjs";
import { parseManifest } from "../../src/core/formats/manifest.ts";
import { openGrpc } from "../../src/drivers/network/grpc.ts";
import { openProcesses } from "../../src/drivers/runtime/open-processes.ts";
import { createSystemdDriver } from "../../src/drivers/runtime/systemd-unit.ts";
import { openLocalHost } from "../../src/drivers/ssh/local-host.ts";
import { shellQuote } from "../../src/report/shell.ts";
import { breaks, issuedAt } from "../support/broken-control-planes.ts";
import { type CliResult, runCli } from "../support/cli.ts";
import { controlPlane, day, edit } from "../support/control-plane.ts";
import { failureOf } from "../support/errors.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { bootMachine, type Machine } from "../support/systemd-machine.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

const kubeletLines = [
  'I1218 10:22:10.000000 846 server.go:837] "Client rotation is on, will bootstrap in background"',
  'E1218 10:22:10.000000 846 file.go:187] "Could not process manifest file" path="/etc/kubernetes/manifests/kube-scheduler.yaml"',
];
const kubeletPid = "systemctl show --value -p MainPID kubelet";
const assets = locateProgram("kubernetes") ?? "";

describe("a machine with systemd", needs("systemd"), () => {
  let node: Machine;
  const answer = (words: string) => node.sh(`perennial ${words} -o json`);
  const diagnosed = (line: string) => node.sh(`echo ${shellQuote(line)} | perennial diagnose - -o json`);
  const service = async (name: string, ...lines: readonly string[]): Promise<void> => {
    node.put(`/run-units/${name}.service`, ["[Service]", ...lines].join("\n"));
    await node.must(`mv /run-units/* /run/systemd/system/; systemctl daemon-reload; systemctl start ${name}`);
  };
  const openDriver = async (consumer: string, unit: string) =>
    createSystemdDriver({
      consumer,
      unit,
      program: "systemctl",
      bootAt: Number(/^btime (\d+)/m.exec(await node.must("cat /proc/stat"))?.[1]) * 1000,
      async run(program, words, { timeoutMs }) {
        const { code, out, err } = await node.sh(["timeout", timeoutMs / 1000, program, ...words].join(" "));
        return { code, stdout: out, stderr: err };
      },
    });

  beforeAll(async () => {
    node = await bootMachine(await controlPlane({ issuedAt }), assets === "" ? [] : [assets]);
    node.put("/said", kubeletLines.join("\n"));
    await service("kubelet", "ExecStart=/usr/bin/tail -f /said");
    await node.must("tar -cf /healthy.tar etc/kubernetes var/lib/kubelet root");
  });
  afterEach(() =>
    node.must("rm -rf /etc/kubernetes /var/lib/kubelet /var/lib/perennial; tar -xf /healthy.tar"),
  );
  afterAll(() => node?.stop());

  it("has only the test's units, and cannot change this machine's settings or programs", async () => {
    const units = await node.must("systemctl list-units --type=service --plain --no-legend");
    expect(units.match(/^\S+/gm)).toEqual(["kubelet.service", "systemd-journald.service"]);
    expect(
      await node.must("for at in /proc/sys /sys /usr; do findmnt -no OPTIONS $at | cut -c1-2; done"),
    ).toBe("ro\nro\nro\n");
    await expect(node.shell("journalctl -u kubelet")).rejects.toThrow("A PAGER WAITS");
  });

  it("shows the kubelet's log about its files, on the node and from its disk on another machine", async () => {
    await breaks["a manifest is not valid YAML"]!(node.root);
    await breaks["the kubelet's rotation is overdue"]!(node.root);
    const found = await answer("check");
    expect(await typeAdvice("finding manifest-broken: journalctl", found, node)).toContain(kubeletLines[1]);
    expect(await typeAdvice("finding rotation-overdue: journalctl", found, node)).toContain(kubeletLines[0]);
    const noPod = failureOf(async () => parseManifest(Buffer.from("apiVersion: v1\nkind: Pod\n")));
    expect(await typeAdvice("error manifest-malformed: journalctl", noPod, node)).toContain(kubeletLines[1]);
    node.put("/var/lib/kubelet/config.yaml", "}{");
    const ofDisk = await runCli(["check", "--root", node.root, "-o", "json"]);
    expect(ofDisk.out).toContain(`journalctl --root ${node.root} -u kubelet -n`);
    expect(await typeAdvice("finding kubelet-config-broken: journalctl", ofDisk)).toContain(kubeletLines[0]);
  });

  it("restarts the kubelet as advised", async () => {
    const pids = [await node.must(kubeletPid)];
    const restarted = async () => pids.push(await node.must(`systemctl reset-failed; ${kubeletPid}`));
    const configure = (line: string) =>
      node.put("/var/lib/kubelet/config.yaml", `kind: KubeletConfiguration\n${line}`);
    configure("");
    const first = () => configure("rotateCertificates: true");
    await typeAdvice("finding rotation-off: systemctl", await answer("check"), { ...node, first });
    await restarted();
    await node.must("cd /etc/kubernetes; cp admin.conf kubelet.conf");
    await typeAdvice("finding kubelet-embedded: systemctl", await answer("check"), node);
    await restarted();
    expect(new Set(pids).size).toBe(3);
  });

  it("unmasks a unit that a renewal could not start", async () => {
    await node.must("systemctl mask kubelet");
    await typeAdvice("refusal process-not-startable: systemctl", await answer("plan kubelet.conf"), node);
    expect((await answer("plan kubelet.conf")).out).not.toContain("process-not-startable");
  });

  it("lets the driver kill a unit's process that outlasts the grace period of a restart", async () => {
    await service(
      "slow",
      "ExecStart=/usr/bin/tail -f /dev/null",
      "KillSignal=SIGCONT",
      "TimeoutStopSec=infinity",
    );
    const driver = await openDriver("kube-apiserver", "slow.service");
    const [old] = (await driver.observe()).instances;

    await driver.revive({ timeoutSeconds: 600, graceSeconds: 1 });

    expect((await driver.observe()).instances.map(({ id }) => id === old?.id)).toEqual([false]);
    await node.must("systemctl kill --signal=KILL slow");
  });

  it("lets the driver wait until systemd has killed a hanging process", async () => {
    await service(
      "hanging",
      "ExecStart=/usr/bin/tail -f /dev/null",
      "KillSignal=SIGCONT",
      "TimeoutStopSec=2",
    );
    const driver = await openDriver("kube-proxy", "hanging.service");
    const [old] = (await driver.observe()).instances;

    await driver.revive({ timeoutSeconds: 1 });

    expect((await driver.observe()).instances.map(({ id }) => id === old?.id)).toEqual([false]);
    await node.must("systemctl kill --signal=KILL hanging");
  });

  it("lets the driver query, stop and start a unit, and shows the unit's journal on failure", async () => {
    await service(
      "etcd3",
      "ExecStartPre=/bin/sh -c '! cat /trouble 2>/dev/null'",
      "ExecStart=/bin/sleep 600",
    );
    const driver = await openDriver("etcd", "etcd3.service");
    const [stop, revive] = [
      () => driver.stop({ graceSeconds: 5 }),
      () => driver.revive({ timeoutSeconds: 5 }),
    ];
    const [life] = (await driver.observe()).instances;
    expect(life?.pid).toBe(Number(await node.must("pgrep -x sleep")));
    expect(Math.abs(Date.now() - life!.startedAt!)).toBeLessThan(30_000);
    expect(await stop()).toEqual([life?.id]);
    expect(await typeAdvice("error process-not-found: journalctl", failureOf(stop), node)).toContain(
      "Stopped etcd3",
    );
    node.put("/trouble", "no room for its data");
    expect(await typeAdvice("error process-not-revived: journalctl", failureOf(revive), node)).toContain(
      "etcd3.service: Control process exited",
    );
    await expect(revive()).rejects.toMatchObject({
      params: { reason: { text: expect.stringMatching(/^Job for etcd3.service failed/) } },
    });
    // It has failed so often that systemd has given up on it.
    await node.sh("for try in 1 2 3 4 5; do systemctl start etcd3; done; rm /trouble");
    await revive();
    expect((await driver.observe()).instances).toMatchObject([{ state: "running" }]);
    await service("etcd3", "ExecStart=/bin/sleep 600", "[Unit]", "RefuseManualStop=yes");
    expect(await typeAdvice("error process-not-stopped: journalctl", failureOf(stop), node)).toContain(
      "Started etcd3",
    );
  });

  it("is diagnosed directly after a diagnosis on another machine", async () => {
    const input = Buffer.from("x509: certificate has expired or is not yet valid");
    const elsewhere = (root: string) => runCli(["diagnose", "-", "--root", root, "-o", "json"], { input });
    expect(
      await typeAdvice("step check-there: perennial check", await elsewhere(freshFolder()), node),
    ).toContain("admin.conf");
    expect(
      await typeAdvice("step verify-there: perennial verify", await elsewhere(node.root), node),
    ).toContain("kubelet");
  });

  it("is checked as the etcd host of another control-plane node", async () => {
    const root = await controlPlane({ issuedAt });
    rmSync(join(root, "etc/kubernetes/manifests/etcd.yaml"));
    edit(
      root,
      "etc/kubernetes/manifests/kube-apiserver.yaml",
      "servers=https://127.0.0.1:",
      "servers=https://192.0.2.50:",
    );
    const reported = await runCli(["check", "--root", root, "-o", "json"]);
    expect(await typeAdvice("finding external-etcd: perennial check", reported, node)).toContain("etcd-peer");
  });

  it("shows its runtimes, manifests and kubelet if a process is not found", async () => {
    const processes = openProcesses({
      host: openLocalHost({ name: "m1" }),
      root: node.root,
      consumers: [
        { name: "etcd", manifest: "/etc/kubernetes/manifests/etcd.yaml" },
        { name: "kube-scheduler", manifest: null },
      ],
      runtimeEndpoint: null,
      workDirectory: freshFolder(),
      find: () => null,
    });
    // Seen from here, it has a /proc without processes.
    node.put("/proc/stat", "btime 1");
    node.put("/etc/systemd/system/crio.socket", "[Socket]\nListenStream=/run/elsewhere/crio.sock");
    await service("crio", "ExecStart=/usr/bin/tail -f /dev/null", "[Unit]", "Requires=crio.socket");
    const unknown = failureOf(() => processes.observe("etcd"));
    expect(await typeAdvice("error process-unknowable: systemctl, ss", unknown, node)).toMatch(
      /crio\.service.*elsewhere\/crio\.sock/s,
    );
    const absent = failureOf(() => processes.stop("kube-scheduler", { graceSeconds: 1 }));
    expect(await typeAdvice("error process-not-found: ls, systemctl, journalctl", absent, node)).toMatch(
      /etcd\.yaml.*active \(running\).*Could not process/s,
    );
    const dead = failureOf(() => processes.revive("kube-scheduler", { timeoutSeconds: 1 }));
    expect(await typeAdvice("error process-not-revived: find", dead, node)).toContain(
      "manifests/kube-scheduler.yaml",
    );
  });

  it("shows the journal of an etcd that rejects a request", needs("etcd"), async () => {
    copyFileSync(programPath("etcd"), join(node.root, "own/etcd"));
    await service(
      "etcd",
      "Type=notify",
      "ExecStart=/usr/local/bin/etcd --quota-backend-bytes 1 --listen-client-urls unix://e:0 --advertise-client-urls unix://e:0",
    );
    const grpc = openGrpc({ kind: "unix", path: join(node.root, "e:0") }, { deadlineMs: 20_000 });
    const refused = failureOf(() =>
      grpc.unary("/etcdserverpb.Lease/LeaseGrant", new Uint8Array()).finally(() => grpc.close()),
    );
    expect(await typeAdvice("error rpc-failed: journalctl", refused, node)).toContain("NOSPACE");
    await node.must("systemctl stop etcd; rm -r /default.etcd");
  });

  it("lists a container runtime that was stopped", async () => {
    await service("containerd", "ExecStart=/bin/sleep 600", "[Install]", "WantedBy=multi-user.target");
    await node.must("systemctl enable containerd; systemctl stop containerd");
    const reported = await diagnosed("Skipping pod synchronization: container runtime is down");
    expect(await typeAdvice("fault runtime-down: systemctl", reported, node)).toMatch(
      /containerd\.service +loaded +inactive/,
    );
  });

  it("has its full journal diagnosed after an elided line, a screenshot, and a journal file", async () => {
    await node.must("echo 'failed to run Kubelet: running with swap on is not supported' >> /said");
    const cause = "swapon --show";
    const shortened = await diagnosed("Hint: Some lines were ellipsized, use -l to show in full.");
    expect(await typeAdvice("step unit-log: journalctl", shortened, node)).toContain(cause);
    await node.must(String.raw`printf '\211PNG\r\n\032\n\0\0\0\rIHDR' > /screen.png`);
    for (const file of ["/screen.png", "/var/log/journal/*/system.journal"])
      expect(await typeAdvice("step unpack: journalctl", await answer(`diagnose ${file}`), node)).toContain(
        cause,
      );
  });

  it("runs the daemon with the shipped unit, and restarts it for its first users", async () => {
    const unit = readFileSync(join(import.meta.dirname, "../../deploy/perennial.service"), "utf8");
    node.put(
      "/etc/systemd/system/perennial.service",
      unit.replace(/^ExecStart=.*/m, "$& --web-config /etc/perennial/web.yaml"),
    );
    node.put("/etc/perennial/web.yaml", "{}");
    node.put(
      "/etc/perennial/clusters/c.yaml",
      "{apiVersion: perennial/v1, kind: Cluster, name: c, nodes: [{name: m1, root: /srv/m1}]}",
    );
    // The files that a package contains in addition to the bundle.
    node.put("/opt/perennial/web/index.html", "<!doctype html>");
    const sqlite = "node-sqlite3-wasm.wasm";
    copyFileSync(
      join(import.meta.dirname, "../../node_modules/node-sqlite3-wasm/dist", sqlite),
      join(node.root, "opt/perennial", sqlite),
    );
    await node.must(`chmod -R a+rX /etc/perennial
      useradd --system --user-group --home-dir /var/lib/perennial-serve --shell /usr/sbin/nologin perennial
      mkdir -p /srv/m1; tar -xf /healthy.tar -C /srv/m1; chown -R perennial /srv
      systemctl daemon-reload && systemctl enable perennial && systemctl start perennial`);
    const status = async (path: string) =>
      (await node.sh(`curl -so /dev/null -w '%{http_code}' http://127.0.0.1:9793${path}`)).out;
    await expect.poll(() => status("/readyz"), { interval: 300 }).toBe("200");
    await expect
      .poll(() => node.must("curl -s http://127.0.0.1:9793/metrics"), { interval: 300 })
      .toMatch(/^x509_cert_not_after.*apiserver/m);
    node.put("/etc/perennial/web.yaml", `basic_auth_users: {wang: $2y$10$${"a".repeat(53)}}`);
    const log = () => node.must("journalctl -u perennial -o cat");
    await expect.poll(log, { interval: 500 }).toContain("web-restart-needed");
    const out = /.*web-restart-needed.*/.exec(await log())![0];
    const { hint } = JSON.parse(out) as { readonly hint: string };
    await typeAdvice("error web-restart-needed: systemctl", { code: 0, out, err: `hint: ${hint}` }, node);
    await expect.poll(() => status("/metrics"), { interval: 300 }).toBe("401");
  });

  it("is diagnosed through sudo by a user who may not read its keys", needs("sudo"), async () => {
    node.put(
      "/etc/sudoers",
      "Defaults secure_path=/usr/local/bin:/usr/bin\nwang ALL=(root) NOPASSWD: ALL",
      0o440,
    );
    node.put(
      "/etc/pam.d/sudo",
      ["auth", "account", "session"].map((kind) => `${kind} required pam_permit.so`).join("\n"),
    );
    await node.must("useradd --user-group wang");
    await breaks["a static pod authenticates with an expired certificate"]!(node.root);
    const asUser = "setpriv --reuid wang --regid wang --clear-groups";
    const closed = await node.sh(`${asUser} perennial diagnose -o json`);
    const shell = (command: string) => node.shell(`${asUser} ${command}`);
    expect(await typeAdvice("step as-root: sudo", closed, { shell })).toMatch(/perennial renew.*\n$/);
  });

  it("lets kubeadm create what cannot be renewed", needs("kubernetes"), async () => {
    // Each kubeadm accepts only recent versions of its API and of Kubernetes.
    const apiVersion = await node.must(`${assets}/kubeadm config print init-defaults | grep -m1 ^apiVersion`);
    const version = await node.must(`${assets}/kubeadm version -o short`);
    node.put(
      "/kubeadm.yaml",
      `${apiVersion}kind: ClusterConfiguration\nkubernetesVersion: ${version}controlPlaneEndpoint: lb.example.internal:6443`,
    );
    await node.must(
      `ln -s ${assets}/kubeadm /usr/local/bin/; cd /etc/kubernetes/pki; rm apiserver.crt; mkdir apiserver.crt`,
    );
    const first = () => node.must("mv /etc/kubernetes/pki/apiserver.* $(mktemp -d)");
    const typing = { ...node, first, fill: { FILE: "/kubeadm.yaml" } };
    await typeAdvice(
      "refusal certificate-not-usable: kubeadm",
      await answer("plan apiserver --no-probe"),
      typing,
    );
    await node.must(
      "perennial check; cd /etc/kubernetes; rm pki/apiserver.crt; echo '}{' > manifests/kube-apiserver.yaml",
    );
    await typeAdvice(
      "refusal missing-not-recreated: kubeadm",
      await answer("plan apiserver --no-probe"),
      typing,
    );
    await node.must("tar -xf /healthy.tar etc/kubernetes/manifests; perennial check");
  });

  describe("with a wrong clock", needs("gcc", "c-headers", "dbus-daemon"), () => {
    const back =
      (...words: readonly string[]) =>
      () =>
        runCli([...words, "--root", node.root, "-o", "json"], {
          now: Date.now() - 20 * day,
          isMachineClock: true,
        });
    const ownClock = "export LD_PRELOAD=/own-kernel.so";
    const early = back("check");
    // These errors are triggered once, and their advice is also run with chrony.
    let stepped: CliResult;
    let refused: CliResult;

    // The commands below run only if the kernel would deny them.
    beforeAll(async () => {
      const sysTime = 1n << 25n;
      const sets = (await node.shell("grep -h ^Cap /proc/1/status /proc/self/status")).out.match(
        /[0-9a-f]{16}/g,
      );
      expect(sets?.map((set) => BigInt(`0x${set}`) & sysTime)).toEqual(Array(10).fill(0n));
      await node.must("[ ! -e /dev/rtc ] && [ ! -e /dev/rtc0 ]");
      execFileSync("gcc", [
        "-shared",
        "-fPIC",
        "-o",
        join(node.root, "own-kernel.so"),
        join(import.meta.dirname, "../support/own-kernel.c"),
      ]);
      const policy =
        '<policy context="default"><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy>';
      node.put("/bus.conf", `<busconfig><type>system</type><listen>systemd:</listen>${policy}</busconfig>`);
      node.put("/etc/systemd/system/dbus.socket", "[Socket]\nListenStream=/run/dbus/system_bus_socket");
      node.put(
        "/etc/systemd/system/ntp.service",
        "[Service]\nExecStart=/bin/sleep 600\n[Install]\nWantedBy=multi-user.target",
      );
      await service(
        "dbus",
        "ExecStart=/usr/bin/dbus-daemon --config-file=/bus.conf --nofork",
        "[Unit]",
        "Requires=dbus.socket",
      );
      await service(
        "timedated",
        "BusName=org.freedesktop.timedate1",
        "Environment=SYSTEMD_TIMEDATED_NTP_SERVICES=ntp.service",
        "ExecStart=/lib/systemd/systemd-timedated",
      );
    });

    it("shows its time", async () => {
      // Nothing has been written on this node since shortly after its certificates were issued.
      const silent = await controlPlane({ issuedAt: issuedAt - 500 * day });
      await localShell()(`find ${silent} -exec touch -h -d '400 days ago' {} +`);
      const ahead = (...words: readonly string[]) => runCli([...words, "--root", silent, "-o", "json"]);
      const output = [
        await typeAdvice("finding certificate-not-yet-valid: date", early, node),
        await typeAdvice("finding authority-not-yet-valid: date", early, node),
        await typeAdvice("finding clock-ahead: date", await ahead("check"), node),
        await typeAdvice("step compare-clock: date", await ahead("diagnose", "-"), node),
      ];
      for (const time of output) expect(Math.abs(Date.parse(time) - Date.now())).toBeLessThan(600_000);
      expect(await typeAdvice("finding certificate-not-yet-valid: timedatectl", early, node)).toContain(
        "NTP service: inactive",
      );
    });

    it("is no longer refused once date has set the clock", async () => {
      const plan = () => node.sh(`${ownClock}; perennial plan apiserver -o json`);
      const typing = {
        shell: (command: string) => node.shell(`${ownClock}; ${command}`),
        fill: { TIME: new Date().toISOString() },
      };
      await node.must(
        "perennial renew apiserver --no-probe --yes; echo 127.0.0.2 lb.example.internal >> /etc/hosts",
      );
      const pair = ["crt", "key"].map((end) => `fs.readFileSync('/etc/kubernetes/pki/apiserver.${end}')`);
      const serve = `https.createServer({ cert: ${pair[0]}, key: ${pair[1]} }, (_, answer) => answer.end()).listen(6443, '127.0.0.2')`;
      await service("other-master", `ExecStart=/usr/local/bin/node -e "${serve}"`);
      await expect.poll(() => node.must("ss -lnt"), { interval: 200 }).toContain(":6443");
      node.put("/clock", String(-20 * 86_400));
      refused = await plan();
      for (const advice of [
        "refusal clock-behind-file: date, timedatectl",
        "refusal clock-behind-certificate: date, timedatectl",
        "refusal clock-behind-run: date, timedatectl",
        "refusal clock-differs: date, timedatectl",
      ] as const)
        await typeAdvice(advice, refused, typing);
      expect((await plan()).out).not.toContain('"clock-');
      expect(await typeAdvice("finding authority-not-yet-valid: timedatectl", early, node)).toContain(
        "NTP service: active",
      );
    });

    it("shows its time after the clock was set during a run", async () => {
      node.put("/clock", "0");
      const run = node.sh(
        `${ownClock}; PERENNIAL_FAILPOINT=run.after-issue:1:hold=/held perennial renew apiserver --no-probe --yes -o json`,
      );
      await expect.poll(() => existsSync(join(node.root, "held"))).toBe(true);
      node.put("/clock", "3600");
      rmSync(join(node.root, "held"));
      stepped = await run;
      expect(await typeAdvice("error clock-stepped: date", stepped, node)).toContain("UTC");
    });

    it("shows its time with chronyc", needs("chronyd"), async () => {
      for (const name of ["chronyd", "chronyc"])
        copyFileSync(findProgram(name)!, join(node.root, "own", name));
      node.put("/chrony.conf", "local stratum 7\nport 0");
      // With -x, chronyd does not adjust the clock.
      await service("chronyd", "Type=forking", "ExecStart=/usr/local/bin/chronyd -x -u root -f /chrony.conf");
      for (const [advice, reported] of [
        ["finding certificate-not-yet-valid: chronyc", early],
        ["finding authority-not-yet-valid: chronyc", early],
        ["error clock-stepped: chronyc", stepped],
      ] as const)
        expect(await typeAdvice(advice, reported, node)).toMatch(/Stratum +: 7\n.*System time/s);
    });

    it("is no longer refused once chronyc has stepped the clock", needs("chronyd"), async () => {
      // The chronyd with the right time becomes the server of one with the wrong time.
      node.put(
        "/chrony.conf",
        "local stratum 7\nallow 127.0.0.1\ncmdport 0\nbindcmdaddress /\npidfile /run/server.pid",
      );
      await node.must("systemctl restart chronyd");
      node.put("/client.conf", "server 127.0.0.1 minpoll -4 maxpoll -4\nport 0\nmaxslewrate 1");
      node.put("/clock", String(-20 * 86_400));
      await service(
        "client",
        "Type=forking",
        "Environment=LD_PRELOAD=/own-kernel.so",
        "ExecStart=/usr/local/bin/chronyd -u root -f /client.conf",
      );
      await node.must("chronyc waitsync 300 0 0 0.1");
      const plan = async () => (await node.sh(`${ownClock}; perennial plan apiserver -o json`)).out;
      expect(await plan()).toContain('"clock-');
      for (const advice of [
        "refusal clock-behind-file: chronyc",
        "refusal clock-behind-certificate: chronyc",
        "refusal clock-behind-run: chronyc",
        "refusal clock-differs: chronyc",
      ] as const)
        await typeAdvice(advice, refused, node);
      expect(await plan()).not.toContain('"clock-');
    });

    it("has its swap turned off by a process that cannot affect the real swap", async () => {
      node.put("/swaps", "Filename\tType\tSize\tUsed\tPriority\n/swap.img\tfile\t1024\t0\t-2");
      node.put("/etc/fstab", "");
      const shell = (command: string) =>
        node.shell(`${ownClock} LIBMOUNT_SWAPS=/swaps; setpriv --bounding-set -sys_admin ${command}`);
      const input = Buffer.from("failed to run Kubelet: running with swap on is not supported\n");
      expect((await shell("swapon --show")).out).toContain("/swap.img");
      await typeAdvice(
        "note swap: swapoff",
        () => runCli(["diagnose", "-", "--root", node.root], { input }),
        { shell },
      );
      expect((await shell("swapon --show")).out).toBe("");
    });
  });
});
