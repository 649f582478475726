// Runs the commands advised by `diagnose` that need no cluster on the affected tree. Commands for the systemd
// journal are run in test/lab/advice-on-machine.integration.test.ts, and those for an API in test/e2e.
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, describe, expect, it } from "vitest";
import { makeAuthority } from "../../src/lab/lab-issuer.ts";
import { breaks, issuedAt } from "../support/broken-control-planes.ts";
import { runCli, spawnCli } from "../support/cli.ts";
import { controlPlane, linesOf, pki } from "../support/control-plane.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { valid, years } from "../support/machine-time.ts";
import { needs } from "../support/prerequisites.ts";
import { closeServers, https, servingPair } from "../support/tls-server.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

afterAll(closeServers);

const diagnosing =
  (root: string, line = "", files = ["-"]) =>
  () =>
    runCli(["diagnose", ...files, "--root", root, "-o", "json"], { input: Buffer.from(line) });

function put(root: string, path: string, content: string | Uint8Array): string {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), content);
  return join(root, path);
}

async function broken(how: string): Promise<string> {
  const root = await controlPlane({ issuedAt });
  await breaks[how]!(root);
  return root;
}

describe("the command that diagnose advises", () => {
  it("shows the details of a problem other than certificates", needs("ps"), async () => {
    const root = await controlPlane();
    put(root, "var/lib/etcd/member/wal/0.wal", "");
    expect(await typeAdvice("fault etcd-damaged: ls", diagnosing(root, "walpb: crc mismatch"))).toContain(
      "0.wal",
    );
    expect(await typeAdvice("fault disk-full: df", diagnosing(root, "no space left on device"))).toContain(
      "Use%",
    );
    expect(
      await typeAdvice(
        "fault evicted: df",
        diagnosing(root, "eviction manager: pod etcd-m1_kube-system(4a) is evicted"),
      ),
    ).toContain("Use%");
    expect(
      await typeAdvice(
        "fault out-of-memory: free",
        diagnosing(root, "Out of memory: Killed process 7 (etcd)"),
      ),
    ).toContain("Mem:");
    const shell = localShell({ environment: { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" } });
    expect(
      await typeAdvice(
        "fault too-many-files: sysctl",
        diagnosing(root, "inotify_init: too many open files"),
        {
          shell,
        },
      ),
    ).toContain("max_user_instances");
    await typeAdvice("fault swap: swapon", diagnosing(root, "running with swap on is not supported"), {
      shell,
    });
  });

  it.each([
    ["config.yaml", "cgroupDriver: cgroupfs"],
    ["kubeadm-flags.env", 'KUBELET_KUBEADM_ARGS="--cgroup-driver=cgroupfs"'],
  ])("shows the kubelet's cgroup driver in %s", async (file, setting) => {
    const root = await controlPlane();
    for (const name of ["config.yaml", "kubeadm-flags.env"])
      put(root, `var/lib/kubelet/${name}`, name === file ? setting : "");
    const line = 'kubelet cgroup driver: "cgroupfs" is different from docker cgroup driver: "systemd"';
    expect(await typeAdvice("fault cgroup-driver: grep", diagnosing(root, line))).toContain(setting);
  });

  it("inspects a server that does not belong to the node", needs("ss"), async () => {
    const { port } = await https(
      await servingPair(await makeAuthority("registry-ca", "ECDSA-P256", years), valid),
      () => {},
    );
    const pull = `Failed to pull image: Get https://127.0.0.1:${port}/v2/: x509: certificate signed by unknown authority`;
    expect(await typeAdvice("step inspect: perennial inspect", diagnosing(freshFolder(), pull))).toContain(
      "registry-ca",
    );
    expect(
      await typeAdvice("step listeners: ss", diagnosing(freshFolder(), "NET::ERR_CERT_DATE_INVALID")),
    ).toContain(`:${port} `);
  });

  it("shows the token signing keys, and finds a CA that was moved", async () => {
    const root = await controlPlane();
    const token = "[invalid bearer token, square/go-jose: error in cryptographic primitive]";
    expect(await typeAdvice("step service-account-keys: sha256sum", diagnosing(root, token))).toContain(
      pki(root, "sa.pub"),
    );
    renameSync(pki(root, "etcd/ca.crt"), join(root, "root/ca.crt"));
    expect(await typeAdvice("step find: find", diagnosing(root))).toContain(join(root, "root/ca.crt"));
  });

  it("leads from a pasted line to the node's logs, and from there to etcd's last log lines", async () => {
    const root = await controlPlane();
    const line = "dial tcp 127.0.0.1:2379: connect: connection refused";
    for (const [name, output] of [
      ["etcd", "the last log line"],
      ["kube-apiserver", line],
    ])
      put(
        root,
        `var/log/pods/kube-system_${name}-m1_1/${name}/0.log`,
        `${new Date().toISOString()} stderr F ${output}\n`,
      );
    expect(await typeAdvice("step diagnose: perennial diagnose", diagnosing(root, line))).toContain(
      "tail -n",
    );
    expect(await typeAdvice("step container-log: tail", diagnosing(root, "", []))).toContain(
      "the last log line",
    );
    expect(
      await typeAdvice(
        "step check: perennial check",
        diagnosing(root, "open /etc/kubernetes/pki/other.crt: no such file or directory"),
      ),
    ).toContain("apiserver");
  });

  it("names the other host that wrote a line, and runs diagnose there", async () => {
    const [root, otherNode] = [await controlPlane(), await broken("a certificate has expired")];
    const line = "Dec 18 10:22:10 w1 kubelet[846]: x509: certificate has expired or is not yet valid";
    const shell = (command: string) => localShell()(`${command} --root ${otherNode} -o json`);
    const output = await typeAdvice("step other-host: perennial diagnose", diagnosing(root, line), { shell });
    expect(JSON.parse(output)).toMatchObject({ next: { code: "renew" } });
  });

  it("fixes an expired certificate, a damaged one, and a CA that may be recreated", async () => {
    const [expired, damaged, lost] = [
      await broken("a certificate has expired"),
      await broken("a certificate file contains plain text"),
      await broken("the front-proxy CA is missing"),
    ];
    await typeAdvice("step renew: perennial renew", diagnosing(expired));
    await typeAdvice("step replace: mv", diagnosing(damaged), {
      shell: (command) => localShell()(`${command} --yes`),
    });
    await typeAdvice("step recreate: perennial renew", diagnosing(lost));
    for (const root of [expired, damaged, lost]) expect(await linesOf(root, Date.now())).toEqual([]);
  });

  it("fixes expired CAs", async () => {
    const root = await controlPlane({ caValiditySeconds: 86_400, validitySeconds: 86_400 });
    await typeAdvice("step authority: perennial renew", diagnosing(root));
    expect(await linesOf(root, Date.now())).toEqual([]);
  });

  it("writes CSRs for an external CA, and the cluster file for several members", async () => {
    const directory = freshFolder();
    const shell = (command: string) => localShell()(`cd ${directory} && ${command}`);
    const root = await broken("a certificate has expired");
    renameSync(pki(root, "ca.key"), join(directory, "ca.key"));
    expect(await typeAdvice("step request: perennial csr", diagnosing(root), { shell })).toContain(
      "apiserver-kubelet-client",
    );
    await typeAdvice("step init: perennial init", diagnosing(fixture("kubeadm-ha-expired/m3")), { shell });
    expect(readFileSync(join(directory, "cluster.yaml"), "utf8")).toContain("m3");
  });

  it("shows how to resume an interrupted run", async () => {
    const root = await broken("a certificate has expired");
    await spawnCli(["renew", "--yes", "--root", root], { PERENNIAL_FAILPOINT: "run.between-pair" });
    expect(await typeAdvice("step run: perennial", diagnosing(root))).toContain("perennial resume");
  });

  it("opens an archive, and reports a truncated one", needs("xz"), async () => {
    const root = freshFolder();
    const line = "curl: (60) SSL certificate problem: certificate has expired\n";
    put(root, "log", line);
    await localShell()(`cd ${root} && xz -k log && tar -czf log.tgz log`);
    expect(await typeAdvice("step unpack: xz", diagnosing(root, "", [`${root}/log.xz`]))).toContain(
      "expired",
    );
    expect(await typeAdvice("step unpack: gzip", diagnosing(root, "", [`${root}/log.tgz`]))).toContain(
      "expired",
    );
    const cut = put(root, "cut.gz", gzipSync(line).subarray(0, 20));
    expect(
      await typeAdvice("step unpack: gzip", diagnosing(root, "", [cut]), { exits: { gzip: 1 } }),
    ).toContain("unexpected end");
  });
});
