// `perennial diagnose` and the bare command on real trees: one log per cause, confirmed or ruled out by the files.
import {
  copyFileSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { diagnoseZh } from "../../src/report/catalog/diagnose/zh.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, multilineRegex, reasonPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { snapshotTree } from "../support/tree.ts";

const now = Date.UTC(2026, 10, 22, 16);
const expiredTree = "kubeadm-ha-expired/m1";
const validTree = "kubeadm-valid/m1";

interface Shown {
  readonly cause: string;
  readonly certainty: string;
  readonly subject: string | null;
  readonly certificates: readonly { readonly name: string; readonly path: string }[];
  readonly evidence: readonly { readonly code: string; readonly message: string }[];
  readonly harms: readonly string[];
  readonly spares: readonly string[];
  readonly next: readonly string[];
}

interface DiagnoseResult {
  readonly code: number;
  readonly node: string | null;
  readonly sources: readonly string[];
  readonly diagnoses: readonly Shown[];
}

async function runDiagnose(root: string, log: string | null, at = now): Promise<DiagnoseResult> {
  const args = ["diagnose", ...(log === null ? [] : ["-"]), "--root", root, "-o", "json"];
  const { code, out, err } = await runCli(args, { now: at, input: Buffer.from(log ?? "") });
  expect(err).toBe("");
  const { perennial, logs, diagnoses } = JSON.parse(out) as {
    readonly perennial: { readonly node: string | null; readonly exitCode: number };
    readonly logs: { readonly sources: readonly string[] };
    readonly diagnoses: readonly Shown[];
  };
  expect(perennial.exitCode).toBe(code);
  return { code, node: perennial.node, sources: logs.sources, diagnoses };
}

/** Returns `cause certainty: names` for each diagnosis, in order. */
function summarize({ diagnoses }: DiagnoseResult): readonly string[] {
  return diagnoses.map(({ cause, certainty, certificates }) =>
    `${cause} ${certainty}: ${certificates.map(({ name }) => name).join(" ")}`.trimEnd(),
  );
}

function find(report: DiagnoseResult, cause: string): Shown {
  const found = report.diagnoses.find((one) => one.cause === cause);
  if (found === undefined) throw new TypeError(`no ${cause} in ${summarize(report).join("; ")}`);
  return found;
}

function pki(root: string, path: string): string {
  return join(root, "etc/kubernetes/pki", path);
}

/** Dates the file before `now`, regardless of the real time. */
function age(path: string): void {
  utimesSync(path, now / 1000 - 60, now / 1000 - 60);
}

function copyAged(from: string, to: string): void {
  copyFileSync(from, to);
  age(to);
}

function copyPair(root: string, from: string, to: string): void {
  for (const end of [".crt", ".key"]) copyAged(pki(root, from + end), pki(root, to + end));
}

/** Creates `kubelet-client-current.pem` from a key pair of the tree. */
function rotatedFrom(root: string, pair: string): void {
  const directory = join(root, "var/lib/kubelet/pki");
  mkdirSync(directory, { recursive: true });
  const bytes = [".crt", ".key"].map((end) => readFileSync(pki(root, pair + end)));
  const path = join(directory, "kubelet-client-current.pem");
  rmSync(path, { force: true });
  writeFileSync(path, Buffer.concat(bytes), { mode: 0o600 });
  age(path);
}

const go = "x509: certificate has expired or is not yet valid: current time";
const deadline =
  "W1102 03:04:05.000000       1 clientconn.go:1223] grpc: addrConn.createTransport failed to connect to {https://127.0.0.1:2379}. Err: connection error\nError: context deadline exceeded\n";

describe("diagnose confirms", () => {
  it("an expired certificate, by the serial the API server names", async () => {
    const root = fixture(expiredTree);
    const inspected = await runCli(["check", "--root", root, "-o", "json"], { now });
    const { details } = JSON.parse(inspected.out) as {
      readonly details: readonly { readonly name: string; readonly serialHex: string }[];
    };
    const serial = details.find(({ name }) => name === "scheduler.conf")?.serialHex ?? "0";
    const report = await runDiagnose(
      root,
      `E1102 03:04:05.000000       1 authentication.go:63] "Unable to authenticate the request" err="[verifying certificate SN=${BigInt(`0x${serial}`)}, SKID=, AKID= failed: ${go} 2025-11-02T03:04:05Z is after 2025-11-01T00:00:00Z]"\n`,
    );
    expect(report.code).toBe(3);
    const { certainty, certificates, evidence } = find(report, "certificate-expired");
    expect(certainty).toBe("confirmed");
    expect(certificates[0]?.name).toBe("scheduler.conf");
    const same = evidence.filter(({ code }) => code === "same-serial");
    expect(same.map(({ message }) => message)).toEqual([
      expect.stringMatching(
        regex`^${catalogPattern(diagnoseEn.evidence["same-serial"], { name: "scheduler.conf" })}$`,
      ),
    ]);
  });

  it("context deadline exceeded, when the certificates to etcd have expired", async () => {
    const report = await runDiagnose(fixture(expiredTree), deadline);
    expect(summarize(report)[0]).toBe(
      "etcd-unreachable confirmed: apiserver-etcd-client etcd-peer etcd-server",
    );
    expect(find(report, "etcd-unreachable").harms).toContain("api-down");
    expect(report.code).toBe(3);
  });

  it("a key that belongs to another certificate", async () => {
    const root = fixture(validTree);
    copyAged(pki(root, "etcd/peer.key"), pki(root, "apiserver-etcd-client.key"));
    const report = await runDiagnose(
      root,
      "dynamic_serving_content.go: key failed with : tls: private key does not match public key\n",
    );
    expect(summarize(report)).toEqual(["key-mismatch confirmed: apiserver-etcd-client"]);
    expect(find(report, "key-mismatch").next).toEqual([`perennial renew --root ${root}`]);
  });

  it("a certificate signed by another CA", async () => {
    const root = fixture(validTree);
    copyPair(root, "front-proxy-client", "apiserver-etcd-client");
    const report = await runDiagnose(
      root,
      '{"level":"warn","ts":"2026-11-22T15:50:00.000Z","caller":"embed/config_logging.go:169","msg":"rejected connection","error":"tls: failed to verify certificate: x509: certificate signed by unknown authority"}\n',
    );
    const { certainty, certificates } = find(report, "unknown-authority");
    expect([certainty, certificates.map(({ name }) => name)]).toEqual([
      "confirmed",
      ["apiserver-etcd-client"],
    ]);
  });

  it("a name that the certificate lacks, by the names the message lists", async () => {
    const root = fixture(validTree);
    const report = await runDiagnose(
      root,
      `Unable to connect to the server: x509: certificate is valid for ${(await ipSans(root)).join(", ")}, not 10.9.9.9\n`,
    );
    expect(summarize(report)).toEqual(["wrong-name confirmed: apiserver"]);
    expect(find(report, "wrong-name").next).toEqual([
      `perennial renew apiserver --add-san 10.9.9.9 --root ${root}`,
    ]);
  });

  it("a missing bootstrap kubeconfig, by the kubelet's expired certificate", async () => {
    const root = fixture(expiredTree);
    const report = await runDiagnose(
      root,
      "Jul 22 12:13:33 m1 kubelet: F0722 12:13:33.864099   10350 server.go:265] failed to run Kubelet: unable to load bootstrap kubeconfig: stat /etc/kubernetes/bootstrap-kubelet.conf: no such file or directory\nJul 22 12:13:33 m1 kubelet: goroutine 1 [running]:\n",
    );
    const { certainty, certificates, next } = find(report, "bootstrap-kubeconfig-missing");
    expect(certainty).toBe("confirmed");
    expect(certificates.map(({ path }) => path)).toEqual(["/etc/kubernetes/kubelet.conf"]);
    // Everything else has expired too, so renewing only the kubelet would not help.
    expect(next).toEqual([`perennial init --root ${root}`]);
  });

  it.each([
    [validTree, "linked"],
    [expiredTree, "other-authority"],
  ])("a left-over kubelet client file of another CA, without any log (%s, %s)", async (tree, kind) => {
    const root = fixture(tree);
    rotatedFrom(root, "front-proxy-client");
    const report = await runDiagnose(root, null);
    expect(report.sources).toEqual([]);
    const { certainty, subject, certificates, next: steps } = find(report, "wrong-kubelet-client");
    expect([certainty, subject]).toEqual(["confirmed", kind]);
    // Where everything has expired, the other control-plane nodes are renewed in the same run.
    expect(steps).toEqual([`perennial ${tree === expiredTree ? "init" : "renew"} --root ${root}`]);
    expect(report.diagnoses.map(({ cause }) => cause)).not.toContain("unknown-authority");
    expect(certificates.map(({ path }) => path)).toContain("/var/lib/kubelet/pki/kubelet-client-current.pem");
  });

  it("an embedded kubelet certificate next to a newly rotated one", async () => {
    const root = fixture(expiredTree);
    const renewed = await runCli([
      "renew",
      "apiserver-kubelet-client",
      "--yes",
      "--root",
      root,
      "--key-algorithm",
      "ECDSA-P256",
    ]);
    expect(renewed.code).toBe(0);
    rotatedFrom(root, "apiserver-kubelet-client");
    const report = await runDiagnose(root, null, Date.now());
    const { certainty, subject } = find(report, "wrong-kubelet-client");
    expect([certainty, subject]).toEqual(["confirmed", "embedded"]);
  });

  it("certificates that are not valid yet, and a clock that was set back", async () => {
    const root = fixture(validTree);
    const before = Date.UTC(2026, 10, 1);
    const report = await runDiagnose(
      root,
      `2026-11-22T15:50:00Z stderr F ${go} 2026-11-01T00:00:00Z is before 2026-11-22T15:30:27Z\n`,
      before,
    );
    expect(find(report, "certificate-not-yet-valid").certainty).toBe("confirmed");
    const clock = find(report, "clock-wrong");
    expect(clock.certainty).toBe("confirmed");
    expect(clock.evidence.map(({ code }) => code)).toEqual(
      expect.arrayContaining(["clock-behind-file", "clock-behind-log", "clock-of-writer"]),
    );
    expect(report.diagnoses[0]?.cause).toBe("clock-wrong");
  });

  it("files that an incomplete repair removed", async () => {
    const report = await runDiagnose(
      fixture("kubeadm-half-done/m1"),
      "open /etc/kubernetes/pki/apiserver.crt: no such file or directory\n",
    );
    const { certainty, certificates } = find(report, "file-missing");
    expect(certainty).toBe("confirmed");
    expect(certificates.map(({ name }) => name)).toContain("front-proxy-ca");
    expect(report.diagnoses[0]?.cause).toBe("file-missing");
  });
});

describe("diagnose rules out", () => {
  it.each(["front-proxy-ca.crt", "apiserver.crt", "sa.key"])(
    "that %s is missing, if it exists with another problem",
    async (name) => {
      const root = fixture(validTree);
      const path = `/etc/kubernetes/pki/${name}`;
      writeFileSync(join(root, path), "");
      const report = await runDiagnose(root, `open ${path}: no such file or directory\n`);
      expect(find(report, "file-missing").certainty).toBe("rejected");
      expect(find(report, "file-unusable").certainty).toBe("confirmed");
    },
  );

  it("certificates as the cause of context deadline exceeded, and suggests what to check", async () => {
    const root = fixture(validTree);
    const report = await runDiagnose(root, deadline);
    expect(summarize(report)).toEqual([
      "etcd-unreachable rejected: apiserver-etcd-client etcd-server etcd-peer",
    ]);
    expect(report.code).toBe(0);
    const { evidence, next } = find(report, "etcd-unreachable");
    expect(evidence[0]?.code).toBe("all-well");
    expect(next).toEqual([`perennial diagnose --root ${root}`]);
  });

  it("an expiry from before the renewal", async () => {
    const report = await runDiagnose(
      fixture(validTree),
      `2025-11-02T03:04:05Z stderr F Get "https://192.0.2.11:6443/api": ${go} 2025-11-02T03:04:05Z is after 2025-11-01T00:00:00Z\n`,
    );
    expect(report.diagnoses.map(({ cause, certainty }) => [cause, certainty])).toEqual([
      ["certificate-expired", "rejected"],
    ]);
    expect(report.code).toBe(0);
  });

  it("a key mismatch, a bootstrap file and a missing file if the node is healthy now", async () => {
    const report = await runDiagnose(
      fixture(validTree),
      "tls: private key does not match public key\nunable to load bootstrap kubeconfig: stat /etc/kubernetes/bootstrap-kubelet.conf: no such file\nopen /etc/kubernetes/pki/apiserver.crt: no such file or directory\n",
    );
    expect(report.diagnoses.map(({ cause, certainty }) => `${cause} ${certainty}`)).toEqual([
      "bootstrap-kubeconfig-missing rejected",
      "file-missing rejected",
      "key-mismatch rejected",
    ]);
    expect(report.code).toBe(0);
  });

  it("a missing name that the certificate has", async () => {
    const root = fixture(validTree);
    const [first = ""] = await ipSans(root);
    const report = await runDiagnose(root, `x509: certificate is valid for 10.9.9.9, not ${first}\n`);
    expect(find(report, "wrong-name").certainty).toBe("rejected");
    expect(find(report, "renewed-not-loaded").certainty).toBe("possible");
  });
});

describe("diagnose finds causes that are not in any file", () => {
  it("an old certificate in memory after the renewal", async () => {
    const at = now + 86_400_000;
    const report = await runDiagnose(
      fixture(validTree),
      `E1123 10:00:00.000000 1 reflector.go:138] Failed to list *v1.Node: Get "https://192.0.2.11:6443/api": ${go} 2026-11-23T10:00:00Z is after 2026-11-22T18:00:00Z\n`,
      at,
    );
    expect(find(report, "certificate-expired").certainty).toBe("rejected");
    const { certainty, certificates } = find(report, "renewed-not-loaded");
    expect([certainty, certificates.map(({ name }) => name)]).toEqual(["likely", ["apiserver"]]);
    expect(report.code).toBe(3);
  });

  it("the API server's own certificate after a year", async () => {
    const report = await runDiagnose(
      fixture(validTree),
      `2026-11-22T15:59:00Z stderr F E1122 15:59:00.000000       1 authentication.go:63] Get "https://[::1]:6443/api/v1/services": ${go} 2026-11-22T15:59:00Z is after 2026-11-20T00:00:00Z\n`,
    );
    expect(summarize(report)).toEqual(["loopback-certificate-expired likely:"]);
    expect(find(report, "loopback-certificate-expired").spares).toContain("files");
  });

  it("a platform component's page and a hosted mesh", async () => {
    const root = fixture(validTree);
    const report = await runDiagnose(
      root,
      "tke-platform-api page: NET::ERR_CERT_DATE_INVALID\n告警 MspiderHostedKubeAPICertExpiration：hosted-demo-hosted-apiserver\n",
    );
    expect(report.diagnoses.map(({ cause, subject }) => [cause, subject])).toEqual([
      ["hosted-mesh-certificate", "hosted-demo"],
      ["platform-web-certificate", "platform"],
    ]);
    expect(find(report, "hosted-mesh-certificate").spares).toEqual(["mesh-traffic"]);
    expect(find(report, "platform-web-certificate").next[0]).toBe(
      `kubectl --kubeconfig ${root}/etc/kubernetes/admin.conf -n tke rollout restart deployment tke-platform-api`,
    );
  });
});

describe("diagnose reads", () => {
  it("the node's logs automatically: pod logs, docker's files behind symlinks, and the system log", async () => {
    const root = fixture(expiredTree);
    const docker = join(root, "var/lib/docker/containers/abc");
    mkdirSync(docker, { recursive: true });
    writeFileSync(
      join(docker, "abc-json.log"),
      `${JSON.stringify({ log: "Error: context deadline exceeded\n", stream: "stderr", time: "2026-11-22T15:00:00Z" })}\n`,
    );
    const pod = join(root, "var/log/pods/kube-system_kube-apiserver-m1_uid/kube-apiserver");
    mkdirSync(pod, { recursive: true });
    symlinkSync("/var/lib/docker/containers/abc/abc-json.log", join(pod, "0.log"));
    writeFileSync(join(root, "var/log/messages"), "Nov 22 15:00:00 m1 kubelet: Unauthorized\n");
    const report = await runDiagnose(root, null);
    expect([...report.sources].sort()).toEqual([
      "/var/log/messages",
      "/var/log/pods/kube-system_kube-apiserver-m1_uid/kube-apiserver/0.log",
    ]);
    const log = find(report, "etcd-unreachable").evidence.at(-1);
    expect(log).toMatchObject({
      code: "log",
      component: "kube-apiserver",
      line: 1,
      at: "2026-11-22T15:00:00Z",
    });
    expect(find(report, "credentials-refused").certainty).toBe("confirmed");
  });

  it("docker's files by their label if there is nothing else", async () => {
    const root = fixture(validTree);
    const docker = join(root, "var/lib/docker/containers/abc");
    mkdirSync(docker, { recursive: true });
    writeFileSync(
      join(docker, "abc-json.log"),
      `${JSON.stringify({ log: "Error: context deadline exceeded\n" })}\n`,
    );
    writeFileSync(
      join(docker, "config.v2.json"),
      '{"Config":{"Labels":{"io.kubernetes.container.name":"kube-apiserver"}}}',
    );
    const report = await runDiagnose(root, null);
    expect(find(report, "etcd-unreachable").evidence.at(-1)).toMatchObject({ component: "kube-apiserver" });
  });

  it("only the end of a long log, and no symlink that leaves the root", async () => {
    const root = fixture(validTree);
    const outside = join(freshFolder(), "outside.log");
    writeFileSync(outside, "remote error: tls: bad certificate\n");
    mkdirSync(join(root, "var/log"), { recursive: true });
    writeFileSync(
      join(root, "var/log/messages"),
      `tls: private key does not match public key\n${"x\n".repeat(200_000)}Unauthorized\n`,
    );
    symlinkSync(join("../../../..", outside), join(root, "var/log/syslog"));
    const report = await runDiagnose(root, null);
    expect(report.sources).toEqual(["/var/log/messages"]);
    expect(report.diagnoses.map(({ cause }) => cause)).toEqual(["credentials-refused"]);
  });

  it("neither a missing file nor a directory that is not a node", async () => {
    const empty = freshFolder();
    const missing = await runCli(["diagnose", join(empty, "x.log"), "--root", fixture(validTree)], { now });
    expect(missing.code).toBe(1);
    expect(missing.err).toMatch(reasonPattern("no-such-file"));
    const directory = await runCli(["diagnose", empty, "--root", fixture(validTree)], { now });
    expect(directory.err).toContain("directory");
    const nothing = await runCli(["diagnose", "--root", empty], { now });
    expect([nothing.code, nothing.err]).toEqual([
      1,
      expect.stringMatching(catalogPattern(en.errors["not-a-node"], { cause: undefined })),
    ]);
  });

  it("log text alone, without ever confirming a cause", async () => {
    const report = await runDiagnose(
      freshFolder(),
      `${go} 2025-11-02T03:04:05Z is after 2025-11-01T00:00:00Z\n${deadline}`,
    );
    expect(report.node).toBeNull();
    expect(summarize(report)).toEqual(["certificate-expired likely:", "etcd-unreachable possible:"]);
    expect(report.code).toBe(3);
  });
});

describe("the screen", () => {
  it.each(["en", "zh"] as const)(
    "shows the problem, cause, impact, what is unaffected and the next command (%s), and changes nothing",
    async (lang) => {
      const root = fixture(expiredTree);
      const before = snapshotTree(root);
      const { code, out } = await runCli(["diagnose", "-", "--root", root], {
        now,
        lang,
        input: Buffer.from(deadline),
      });
      expect(code).toBe(3);
      expect(out.trimEnd().split("\n").length).toBeLessThanOrEqual(40);
      expect(out).toContain("apiserver-etcd-client");
      expect(out).toContain("/etc/kubernetes/pki/apiserver-etcd-client.crt");
      expect(out).toContain("Error: context deadline exceeded");
      expect(out.trimEnd().split("\n").at(-1)).toBe(`perennial init --root ${root}`);
      expect(out.match(/perennial /g)).toHaveLength(1);
      expect(out).toMatch(
        lang === "en"
          ? /CONFIRMED .*\n[^]*impact [^]*intact [^]*Next: /
          : regex`${diagnoseZh.certainties.confirmed} .*\n[^]*${diagnoseZh.labels.harms} [^]*${diagnoseZh.labels.spares} [^]*${diagnoseZh.next("")}`,
      );
      expect(out).not.toMatch(/undefined|\[object/);
      expect(snapshotTree(root)).toEqual(before);
    },
  );

  it("stays within 40 lines of 100 columns when everything is wrong at once", async () => {
    const lines = [
      deadline,
      "unable to load bootstrap kubeconfig: stat /etc/kubernetes/bootstrap-kubelet.conf: no such file or directory",
      "tls: private key does not match public key",
      "x509: certificate signed by unknown authority",
      "x509: certificate is valid for 10.0.0.1, not 10.9.9.9",
      "open /etc/kubernetes/pki/apiserver.crt: no such file or directory",
      "dial tcp 127.0.0.1:6443: connect: connection refused",
      "MspiderHostedKubeAPICertExpiration",
      "invalid bearer token",
    ].join("\n");
    for (const lang of ["en", "zh"] as const)
      for (const tree of [expiredTree, "kubeadm-half-done/m1"]) {
        const root = fixture(tree);
        const { out } = await runCli(["diagnose", "-", "--root", root], {
          now,
          lang,
          input: Buffer.from(lines),
          width: 100,
        });
        expect(out.trimEnd().split("\n").length, out).toBeLessThanOrEqual(40);
      }
  });

  it("lets no malicious text through", async () => {
    const evil = `\u001b]0;x\u0007\u001b[2J\u202e${go} 2025-11-02T03:04:05Z is after 2025-11-01T00:00:00Z not /etc/\u001b[31m\u200b.crt\n`;
    for (const output of ["table", "json", "yaml"]) {
      const { out } = await runCli(["diagnose", "-", "--root", fixture(expiredTree), "-o", output], {
        now,
        input: Buffer.from(evil),
      });
      // oxlint-disable-next-line no-control-regex -- that is what must not be there
      expect(out).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u200b-\u200f\u202a-\u202e]/u);
      expect(out).toContain("x509");
    }
  });

  it("of the bare command shows what is down, what is not, and the recovery steps in order", async () => {
    const root = fixture(expiredTree);
    const { code, out } = await runCli(["--root", root], { now });
    expect(code).toBe(3);
    expect(out).toMatch(multilineRegex`^${diagnoseEn.harmed(diagnoseEn.harms["api-down"])}`);
    expect(out).toContain(diagnoseEn.unharmed(diagnoseEn.spares.containers));
    expect(out).toContain("Recovery: renew 12 certificates");
    expect(out).toMatch(multilineRegex`^${diagnoseEn.order}`);
    expect(out).toContain(cliEn.nothingChanged);
  });

  it("of the bare command reports a clock that is behind first", async () => {
    const root = fixture(validTree);
    utimesSync(pki(root, "ca.crt"), now / 1000, now / 1000);
    utimesSync(pki(root, "apiserver.crt"), now / 1000 + 86_400, now / 1000 + 86_400);
    const { code, out } = await runCli(["--root", root], { now });
    expect(code).toBe(3);
    expect(out).toMatch(regex`^${catalogPattern(diagnoseEn.causes["clock-wrong"], null)}`);
    expect(out).toMatch(
      catalogPattern(diagnoseEn.evidence["clock-behind-file"], { path: "/etc/kubernetes/pki/apiserver.crt" }),
    );
    expect(out).toContain("Nov 23, 2026 16:00 UTC");
    expect(out).toContain(diagnoseEn.recovery.clock);
    expect(out).not.toContain("perennial plan");
  });

  it("of the bare command stays short if there are no problems", async () => {
    const { code, out } = await runCli(["--root", fixture(validTree)], { now });
    expect([code, out.split("\n").length]).toEqual([0, 8]);
  });
});

async function ipSans(root: string): Promise<readonly string[]> {
  const { out } = await runCli(["check", "--root", root, "-o", "json"], { now });
  const { details } = JSON.parse(out) as {
    readonly details: readonly { readonly name: string; readonly sans?: readonly string[] }[];
  };
  const sans = details.find(({ name }) => name === "apiserver")?.sans ?? [];
  return sans.filter((san) => san.startsWith("ip:")).map((san) => san.slice("ip:".length));
}
