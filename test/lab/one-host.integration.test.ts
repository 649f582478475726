// A running control plane is broken by expiry and repaired by the bundle, which runs as a separate process
// and is killed at every possible point.
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Reason } from "../../src/core/model/reason.ts";
import { liveFailpoints } from "../../src/engine/failpoints.ts";
import { readLab } from "../../src/lab/lab-file.ts";
import { findLabProcesses } from "../../src/lab/processes.ts";
import { type HostStatus, labStatus } from "../../src/lab/status.ts";
import { stepNotesEn } from "../../src/report/catalog/diagnose-steps/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { verifyEn } from "../../src/report/catalog/verify/en.ts";
import { answersTo, brokenPromises } from "../compatibility/surface.ts";
import { releases, surfaceIn, unpackRelease } from "../compatibility/unpack-released.ts";
import { anyText, anyExcept, messagePattern } from "../support/catalog-patterns.ts";
import { type CliResult, type ProcessResult, runCli, spawnCli } from "../support/cli.ts";
import { selectFailpoints } from "../support/crash-points.ts";
import { setDeadlines } from "../support/deadlines.ts";
import { etcdctl } from "../support/etcd-server.ts";
import { needs } from "../support/prerequisites.ts";
import { typeAdvice } from "../support/type-advice.ts";
import { describeAdvice } from "./advice-suite.ts";
import { describeRuntime } from "./runtime-suite.ts";

const base = mkdtempSync(join(tmpdir(), "lab-"));
const dir = join(base, "l");
const root = join(dir, "m1");
const pki = join(root, "etc/kubernetes/pki");
const ports = () => readLab(dir).hosts[0]!.ports;

const lab = (...words: readonly string[]): Promise<ProcessResult> =>
  spawnCli(["lab", ...words, "--dir", dir]);
const on = (words: readonly string[], failpoint?: string): Promise<ProcessResult> =>
  spawnCli(
    [...words, "--root", root, "--probe"],
    failpoint === undefined ? {} : { PERENNIAL_FAILPOINT: failpoint },
  );

async function readHealthFailures(): Promise<Readonly<Record<string, Reason | null>>> {
  const [host] = await labStatus(readLab(dir));
  return Object.fromEntries((host as HostStatus).parts.map(({ name, ailment }) => [name, ailment]));
}

const allHealthy = {
  kubelet: null,
  etcd: null,
  "kube-apiserver": null,
  "kube-controller-manager": null,
  "kube-scheduler": null,
};

async function causes(): Promise<readonly string[]> {
  const { out } = await runCli(["diagnose", "--root", root, "-o", "json"]);
  const { diagnoses } = JSON.parse(out) as { diagnoses: { cause: string; certainty: string }[] };
  return diagnoses.map(({ cause, certainty }) => `${cause} ${certainty}`);
}

/** Returns the next step of `diagnose`, as an operator reads it from the screen. */
async function lastLine(): Promise<string> {
  const { out } = await runCli(["diagnose", "--root", root]);
  return out.trimEnd().split("\n").at(-1) ?? "";
}

interface Advice {
  readonly code: string;
  readonly name: string;
  readonly severity: string;
  readonly next: readonly string[];
}

const runVerify = () => runCli(["verify", "--root", root, "--probe", "-o", "json"]);

/** Returns the findings of `verify` on the running host, of severity warning or higher. */
async function verified(answer?: CliResult): Promise<readonly Advice[]> {
  const { out } = answer ?? (await runVerify());
  const { findings } = JSON.parse(out) as { readonly findings: readonly Advice[] };
  return findings.filter(({ severity }) => severity !== "info");
}

/** Runs a command verbatim, with the lab's crictl. */
function type(command: string): string {
  const env = { ...process.env, PATH: `${join(dir, "bin")}:${process.env["PATH"]}` };
  return execFileSync("sh", ["-euc", command], { encoding: "utf8", env });
}

/** The certificate that a listener presents, or null if nothing listens. */
function served(port: number): Promise<X509Certificate | null> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false }, () => {
      resolve(socket.getPeerX509Certificate() ?? null);
      socket.destroy();
    });
    socket.once("error", () => resolve(null));
  });
}

function stored(path: string): X509Certificate {
  return new X509Certificate(readFileSync(join(pki, path)));
}

const ended = (certificate: X509Certificate | null): boolean =>
  certificate !== null && Date.parse(certificate.validTo) < Date.now();

function readEtcd(...words: readonly string[]): string {
  const tls = [`--cacert=${pki}/etcd/ca.crt`, `--cert=${pki}/etcd/healthcheck-client.crt`];
  return etcdctl(
    ...tls,
    `--key=${pki}/etcd/healthcheck-client.key`,
    `--endpoints=127.0.0.1:${ports().etcd}`,
    ...words,
  );
}

/**
 * An etcd that does not reload its files must be stopped like the other processes. To test that, 3.4 poses as
 * 3.1.
 */
async function callEtcdOld(): Promise<void> {
  const path = join(root, "etc/kubernetes/manifests/etcd.yaml");
  writeFileSync(path, readFileSync(path, "utf8").replace("etcd:3.4.13-0", "etcd:3.1.18"));
}

describe("a single-host control plane", needs("lab"), () => {
  beforeAll(async () => {
    const up = await lab("up", "--pace", "0.05", "--key-algorithm", "ECDSA-P256");
    expect(up).toMatchObject({ code: 0, err: "" });
  });

  afterAll(async () => {
    if (existsSync(join(dir, "lab.json"))) await lab("down");
  });

  it("listens on loopback only, and every check reports it as healthy", async () => {
    expect(await readHealthFailures()).toEqual(allHealthy);
    const pids = findLabProcesses(readLab(dir)).map(({ pid }) => pid);
    expect(pids.length).toBeGreaterThanOrEqual(6);
    const elsewhere = readFileSync("/proc/net/tcp", "utf8")
      .split("\n")
      .filter((line) => Object.values(ports()).some((port) => line.includes(` 00000000:${hexPort(port)} `)));
    expect(elsewhere).toEqual([]);
  });

  it.each(releases)("gets verify output with every field that %s had", async (release) => {
    const { verify } = surfaceIn(unpackRelease(release, "surface.json")).answers;
    const words = ["verify", "--probe", "--root", root, "-o", "json"];
    const now = await answersTo({ verify: words }, (line) => runCli(line));
    expect(now["verify"]?.fields.length).toBeGreaterThan(100);
    expect(brokenPromises({ answers: { ...(verify && { verify }) } }, { answers: now })).toEqual([]);
  });

  describeRuntime(dir, {
    name: "crictl",
    endpoint: "unix:///run/lab-runtime.sock",
    socket: "run/lab-runtime.sock",
  });

  it("grants the administrator's permissions whenever they are reviewed", needs("kubectl"), () => {
    const review = `echo {} | kubectl --kubeconfig ${root}/etc/kubernetes/admin.conf create -f - --raw /apis/authorization.k8s.io/v1/selfsubjectaccessreviews`;
    for (const answer of [type(review), type(review)])
      expect(JSON.parse(answer)).toMatchObject({ status: { allowed: true } });
  });

  it(
    "has a hung etcd reported by verify, whose commands show its log and query the API",
    needs("kubectl"),
    async () => {
      const etcd = findLabProcesses(readLab(dir)).find(({ name }) => name === "etcd");
      setDeadlines({ probe: 3000 });
      process.kill(etcd?.pid ?? 0, "SIGSTOP");
      let requested = "";
      try {
        const hung = await runVerify();
        expect(await typeAdvice("finding endpoint-unreachable: tail", hung)).toContain(
          "ready to serve client requests",
        );
        const found = await verified(hung);
        expect(found.map(({ code }) => code)).toEqual(
          expect.arrayContaining(["etcd-unwell", "api-not-writable"]),
        );
        const [log = "", meaning = ""] = found.find(({ code }) => code === "etcd-unwell")?.next ?? [];
        expect(type(log.replace(`${en.actions["read-log"]({ consumer: "etcd" })}: `, ""))).toContain(
          "ready to serve client requests",
        );
        expect(meaning).toBe(`${en.actions["explain-logs"]}: perennial diagnose --root ${root}`);
        requested = found.find(({ code }) => code === "api-not-writable")?.next[0] ?? "";
      } finally {
        process.kill(etcd?.pid ?? 0, "SIGCONT");
      }
      await expect.poll(readHealthFailures, { timeout: 60_000 }).toEqual(allHealthy);
      expect(requested).toContain(`--kubeconfig ${root}/etc/kubernetes/admin.conf`);
      expect(type(requested.replace(`${en.actions["query-readiness"]}: `, ""))).toMatch(/\bok\b/);
    },
  );

  it("is down once its certificates expire: nothing is trusted, and the API server and the kubelet have exited", async () => {
    expect((await lab("expire")).code).toBe(0);
    expect(ended(await served(ports().etcd))).toBe(true);
    expect(await served(ports().apiServer)).toBe(null);
    expect(await readHealthFailures()).toMatchObject({ kubelet: "ECONNREFUSED", etcd: null });
    expect(() => readEtcd("endpoint", "health")).toThrow();
  });

  it("logs the cause, and diagnose names the certificates", async () => {
    await expect
      .poll(causes, { timeout: 180_000 })
      .toEqual(
        expect.arrayContaining([
          "certificate-expired confirmed",
          "etcd-unreachable confirmed",
          "bootstrap-kubeconfig-missing confirmed",
        ]),
      );
  });

  it("has its dead processes reported by verify, whose commands show their logs", async () => {
    const found = await verified();
    const codes = new Set(found.map(({ code }) => code));
    expect([...codes].toSorted(), JSON.stringify(found)).toEqual([
      "certificate-expired",
      "endpoint-unreachable",
      "process-down",
      "served-expired",
    ]);
    const dead = await runVerify();
    expect(await typeAdvice("finding process-down: tail", dead, { only: /kube-apiserver/ })).toContain(
      "context deadline exceeded",
    );
    expect(await typeAdvice("finding process-down: perennial diagnose", dead)).toContain("has expired");
  });

  it("is recovered by the final command of diagnose, and serves the stored certificates", async () => {
    const before = stored("apiserver.crt").serialNumber;
    const next = await lastLine();
    expect(next).toBe(`perennial renew --root ${root}`);
    const renewed = await typeAdvice("finding served-expired: perennial renew", runVerify, {
      only: new RegExp(`^${next} --probe$`),
    });
    expect(renewed).toContain(verifyEn.wrote);
    expect(await readHealthFailures()).toEqual(allHealthy);
    expect((await served(ports().etcd))?.serialNumber).toBe(stored("etcd/server.crt").serialNumber);
    expect((await served(ports().apiServer))?.serialNumber).toBe(stored("apiserver.crt").serialNumber);
    expect(stored("apiserver.crt").serialNumber).not.toBe(before);
    expect(readEtcd("get", "--prefix", "--keys-only", "/registry/")).toContain(
      "/leases/kube-controller-manager",
    );
    expect(await lastLine()).toBe(stepNotesEn.none(anyExcept({})));
    expect(await verified()).toEqual([]);
  });

  it(
    "rolls back to expired certificates on request, and recovers without admin.conf and with etcd's manifest moved",
    { timeout: 900_000 },
    async () => {
      const undone = await on(["rollback", "last", "--yes"]);
      expect(undone).toMatchObject({ code: 0 });
      expect(undone.out.trimEnd().split("\n").at(-1)).toMatch(
        messagePattern(
          en.rollback.downExpected(`kubelet, etcd, ${anyText}`, `perennial renew --root ${root} --probe`),
        ),
      );
      expect(ended(stored("etcd/server.crt"))).toBe(true);
      expect(await readHealthFailures()).toMatchObject({ kubelet: "ECONNREFUSED" });
      const kubernetes = join(root, "etc/kubernetes");
      rmSync(join(kubernetes, "admin.conf"));
      mkdirSync(join(root, "root/kept"));
      const astray = join(root, "var/log/notes");
      renameSync(join(kubernetes, "manifests/etcd.yaml"), astray);
      const plan = () => runCli(["plan", "--root", root, "--probe"]);
      expect(await typeAdvice("refusal manifest-missing: find", plan)).toContain(astray);
      renameSync(astray, join(root, "root/kept/etcd.yaml"));
      expect(await on(["renew", "--yes"])).toMatchObject({ code: 0, err: "" });
      expect(await readHealthFailures()).toEqual(allHealthy);
    },
  );

  describeAdvice(root);

  it("has a process with an old certificate in memory reported, and restarted by the advised command", async () => {
    expect(await spawnCli(["renew", "scheduler.conf", "--yes", "--root", root])).toMatchObject({ code: 0 });
    const [old, ...others] = await verified();
    expect([old?.code, old?.name, others]).toEqual(["process-holds-old", "kube-scheduler", []]);
    const byHand =
      messagePattern(`${en.actions["stop-container"]}: ${anyText}`).exec(old?.next.at(-1) ?? "")?.[1] ?? "";
    expect(type(byHand)).toMatch(/^\S+\n$/);
    await expect.poll(() => verified(), { timeout: 180_000, interval: 700 }).toEqual([]);
    expect(await spawnCli(["renew", "scheduler.conf", "--yes", "--root", root])).toMatchObject({ code: 0 });
    await typeAdvice("finding process-holds-old: perennial renew", runVerify);
    expect(await verified()).toEqual([]);
  });

  it(
    "loses nothing when a run is killed at one step after another on the running node",
    { timeout: 900_000 },
    async () => {
      await callEtcdOld();
      expect((await lab("expire")).code).toBe(0);
      const restartPoints = liveFailpoints.filter((point) => /^run\..*(bounce|stop|return)$/.test(point));
      const points = [
        "run.before-snapshot",
        "run.after-snapshot",
        // The kubelet, etcd and the API server restart in sequence. The two parallel restarts reach their
        // failpoints in any order.
        ...Array.from({ length: 3 }, () => restartPoints).flat(),
        "run.before-bounce",
        "run.before-prove-live",
        "run.after-prove-live",
      ];
      for (const [index, point] of selectFailpoints(points).entries()) {
        const killed = await on(index === 0 ? ["renew", "--yes"] : ["resume"], point);
        expect({ index, point, signal: killed.signal, err: killed.err }).toMatchObject({ signal: "SIGKILL" });
      }
      expect(await on(["resume"])).toMatchObject({ code: 0, err: "" });
      expect(await readHealthFailures()).toEqual(allHealthy);
      expect((await served(ports().etcd))?.serialNumber).toBe(stored("etcd/server.crt").serialNumber);
      expect(ended(await served(ports().apiServer))).toBe(false);
    },
  );

  it(
    "rolls back to the previous certificates and serves them, although the rollback is killed twice",
    { timeout: 900_000 },
    async () => {
      const before = stored("etcd/server.crt").serialNumber;
      expect(await on(["renew", "etcd-server", "scheduler.conf", "--yes"])).toMatchObject({ code: 0 });
      expect(stored("etcd/server.crt").serialNumber).not.toBe(before);
      for (const point of ["rollback.before-rebounce", "rollback.after-rebounce"]) {
        expect((await on(["rollback", "last", "--yes"], point)).signal).toBe("SIGKILL");
      }
      expect(await on(["rollback", "last", "--yes"])).toMatchObject({ code: 0 });
      expect((await served(ports().etcd))?.serialNumber).toBe(before);
      await expect.poll(readHealthFailures, { timeout: 180_000 }).toEqual(allHealthy);
    },
  );

  it("has a non-reloading etcd snapshotted and restarted, although its files were renewed while it ran", async () => {
    expect(await spawnCli(["renew", "etcd-server", "--yes", "--root", root])).toMatchObject({ code: 0 });
    const found = await verified();
    expect(found.map(({ code }) => code).toSorted()).toEqual(["process-holds-old", "served-differs"]);
    await typeAdvice("finding served-differs: perennial inspect, perennial renew", runVerify, {
      only: /inspect|--probe/,
    });
    expect(await verified()).toEqual([]);
  });

  it("leaves no process or file after `down`, although its runtime was killed", async () => {
    const known = readLab(dir);
    const runtime = findLabProcesses(known).find(({ name }) => name === "runtime");
    process.kill(runtime?.pid ?? 0, "SIGKILL");
    expect(await lab("down")).toMatchObject({ code: 0, err: "" });
    expect(findLabProcesses(known)).toEqual([]);
    expect(existsSync(root)).toBe(false);
  });
});

function hexPort(port: number): string {
  return port.toString(16).toUpperCase().padStart(4, "0");
}
