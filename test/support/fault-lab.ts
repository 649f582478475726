// A lab with three control-plane nodes for fault injection. It runs Perennial and etcdctl, and manipulates links and processes.
import { type ChildProcess, execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { vi } from "vitest";
import type { Plan, Step } from "../../src/core/model/plan/plan.ts";
import { digestOfPlan } from "../../src/core/plan/common/digest.ts";
import { type GrpcConnection, openGrpc } from "../../src/drivers/network/grpc.ts";
import { encodeMessage } from "../../src/drivers/network/protobuf.ts";
import type { HostsStatus } from "../../src/lab/hosts-status.ts";
import { type Lab, readLab } from "../../src/lab/lab-file.ts";
import { findLabProcesses, signalLabProcess } from "../../src/lab/processes.ts";
import { type ProcessResult, finished, runCli, spawnCli, startCli } from "./cli.ts";
import { etcdctl } from "./etcd-server.ts";

export const masters = ["m1", "m2", "m3"] as const;
export type Master = (typeof masters)[number];

type Order = readonly [first: Master, second: Master, last: Master];

const pki = "etc/kubernetes/pki";

/** A run that waits at a failpoint. */
export interface HeldRun {
  letGo(): void;
  kill(): void;
  /** Returns the order that the run has chosen. The run must have `-o json`, and be held at its second node. */
  order(): Promise<Order>;
  readonly ended: Promise<ProcessResult>;
}

function waitFor(order: () => Order): Promise<Order> {
  return vi.waitFor(order, { timeout: 180_000, interval: 100 });
}

function orderInEvents(events: string): Order {
  const [first, second] = [...events.matchAll(/"type":"node-started","node":"(\w+)"/g)].flatMap(([, node]) =>
    masters.filter((host) => host === node),
  );
  const last = masters.find((host) => host !== first && host !== second);
  if (!first || !second || !last) throw new Error(`the run has not reached its second node: ${events}`);
  return [first, second, last];
}

export class FaultLab {
  readonly dir: string;
  readonly file: string;
  /** The state directory of the operator. `otherState` is that of a second operator. */
  readonly state: string;
  readonly otherState: string;
  private readonly base: string;

  constructor(name: string) {
    this.base = mkdtempSync(join(tmpdir(), `${name}-`));
    this.dir = join(this.base, "lab");
    this.file = join(this.dir, "cluster.yaml");
    this.state = join(this.base, "state");
    this.otherState = join(this.base, "colleague");
  }

  up(...words: readonly string[]): Promise<ProcessResult> {
    const quick = ["--pace", "0.1", "--key-algorithm", "ECDSA-P256"];
    return spawnCli(["lab", "up", "--hosts", "3", ...quick, ...words, "--dir", this.dir]);
  }

  outage(): Promise<ProcessResult> {
    return spawnCli(["lab", "expire", "--dir", this.dir]);
  }

  async down(): Promise<void> {
    if (existsSync(join(this.dir, "lab.json"))) await spawnCli(["lab", "down", "--dir", this.dir]);
    rmSync(this.base, { recursive: true, force: true });
  }

  lab(): Lab {
    return readLab(this.dir);
  }

  async status(): Promise<HostsStatus> {
    const { out } = await runCli(["lab", "status", "--dir", this.dir, "-o", "json"]);
    return JSON.parse(out) as HostsStatus;
  }

  /** Waits until all etcd members and API servers are healthy. */
  async untilWell(): Promise<void> {
    const end = performance.now() + 180_000;
    for (;;) {
      const { hosts } = await this.status();
      const sick = hosts.flatMap(({ name, parts }) =>
        parts.length === 0
          ? [name]
          : parts.flatMap(({ ailment }) => (ailment === null ? [] : [`${name}: ${String(ailment)}`])),
      );
      if (sick.length === 0) return;
      if (performance.now() >= end) throw new Error(sick.join("; "));
      await sleep(700);
    }
  }

  perennial(...words: readonly string[]): Promise<ProcessResult> {
    return this.on(this.file, words);
  }

  /** Returns the arguments for running a command against the lab in this process. */
  words(...words: readonly string[]): readonly string[] {
    return [...words, "-f", this.file, "--state-dir", this.state];
  }

  /** Runs a command with a different cluster file. */
  on(
    file: string,
    words: readonly string[],
    environment: Readonly<Record<string, string>> = {},
    state: string = this.state,
  ): Promise<ProcessResult> {
    return spawnCli([...words, "-f", file, "--state-dir", state], environment);
  }

  start(words: readonly string[]): { readonly child: ChildProcess; readonly ended: Promise<ProcessResult> } {
    const child = startCli([...words, "-f", this.file, "--state-dir", this.state]);
    return { child, ended: finished(child) };
  }

  killedAt(failpoint: string, ...words: readonly string[]): Promise<ProcessResult> {
    return this.on(this.file, words, { PERENNIAL_FAILPOINT: failpoint });
  }

  /** Starts a command, and resolves once it waits at the failpoint, `NAME:COUNT`. */
  async heldAt(failpoint: string, words: readonly string[], state: string = this.state): Promise<HeldRun> {
    const file = join(this.base, "hold");
    const environment = { PERENNIAL_FAILPOINT: `${failpoint}:hold=${file}` };
    const child = startCli([...words, "-f", this.file, "--state-dir", state], environment);
    const ended = finished(child);
    let events = "";
    child.stdout?.on("data", (chunk: Buffer) => (events += chunk.toString()));
    let result: ProcessResult | null = null;
    void ended.then((done) => (result = done));
    while (!existsSync(file)) {
      if (result !== null) throw new Error(`it ended before ${failpoint}: ${JSON.stringify(result)}`);
      await sleep(20);
    }
    return {
      letGo: () => rmSync(file),
      kill: () => {
        child.kill("SIGKILL");
        rmSync(file, { force: true });
      },
      order: () => waitFor(() => orderInEvents(events)),
      ended,
    };
  }

  /** Saves a plan whose steps have the given timeouts in seconds, instead of a minute or more, and returns its path. */
  async hurriedPlan(
    wait: { readonly gate: number; readonly bounce?: number; readonly ready?: number },
    ...words: readonly string[]
  ): Promise<string> {
    const path = join(this.base, "plan.json");
    rmSync(path, { force: true });
    // A member that responds too late would count as down, and the plan would then have no gates.
    const environment = { PERENNIAL_DEADLINES: "min=20000,waitNotice=86400000" };
    const { code, err } = await this.on(this.file, ["plan", ...words, "--out", path], environment);
    if (code !== 0) throw new Error(err);
    const plan = JSON.parse(readFileSync(path, "utf8")) as Plan;
    const hurried = (step: Step): Step => {
      const seconds = new Map(Object.entries(wait)).get(step.kind);
      return seconds === undefined ? step : ({ ...step, timeoutSeconds: seconds } as Step);
    };
    const phases = plan.phases.map(({ id, nodes }) => ({
      id,
      nodes: nodes.map(({ node, steps }) => ({ node, steps: steps.map(hurried) })),
    }));
    const changed = { ...plan, phases };
    writeFileSync(path, JSON.stringify({ ...changed, digest: digestOfPlan(changed) }, null, 2));
    return path;
  }

  path(host: string, file: string): string {
    return join(this.dir, host, file);
  }

  /** Returns the hashes of the named files on every control-plane node, by host and path. */
  files(...names: readonly string[]): Readonly<Record<string, string>> {
    const all = masters.flatMap((host) =>
      names.map((name): [string, string] => [`${host}/${name}`, this.hash(host, name)]),
    );
    return Object.fromEntries(all);
  }

  hash(host: string, name: string): string {
    return createHash("sha256")
      .update(readFileSync(this.path(host, name)))
      .digest("hex");
  }

  ssh(host: string, script: string): string {
    const words = ["-F", join(this.dir, "ssh/config"), host, script];
    return execFileSync("ssh", words, {
      encoding: "utf8",
      timeout: 60_000,
      stdio: ["ignore", "pipe", "pipe"],
    });
  }

  /** Runs a command in the network namespace of the lab's switch. */
  inSwitch(...command: readonly string[]): void {
    const balancer = findLabProcesses(this.lab()).find(({ host }) => host === "lb");
    execFileSync("nsenter", ["--target", String(balancer?.pid ?? 0), "--net", ...command], {
      stdio: ["ignore", "pipe", "pipe"],
    });
  }

  link(host: string, state: "up" | "down"): void {
    this.inSwitch("ip", "link", "set", this.port(host), state);
    // Flush the neighbor cache. The host is then unreachable after 3 s; with a cached entry, SSH would wait for its timeout.
    execFileSync("ip", ["neigh", "flush", "dev", this.lab().network?.link ?? ""]);
  }

  /** Limits the link to the host to 2 Mbit/s. */
  slow(host: string): void {
    const limits = ["rate", "2mbit", "burst", "8kb", "latency", "400ms"];
    this.inSwitch("tc", "qdisc", "add", "dev", this.port(host), "root", "tbf", ...limits);
  }

  quick(host: string): void {
    this.inSwitch("tc", "qdisc", "del", "dev", this.port(host), "root");
  }

  /** Returns the name of the host's interface in the switch. */
  private port(host: string): string {
    return `h${this.lab().hosts.findIndex(({ name }) => name === host)}`;
  }

  /** Removes the faults that a failed test has left, so that the next test starts with a healthy cluster. */
  async heal(): Promise<void> {
    for (const host of masters) {
      this.link(host, "up");
      try {
        this.quick(host);
      } catch {
        // The link was not throttled.
      }
      for (const mark of ["run/armed", "run/held"]) rmSync(this.path(host, mark), { force: true });
      for (const name of ["mv", "date", "sudo", "crictl", "sha256sum"])
        rmSync(this.path(host, `lab/sbin/${name}`), { force: true });
      this.openSsh(host);
      while (!this.canLogIn(host)) await sleep(200);
      this.ssh(host, "systemctl start kubelet");
    }
    await this.untilWell();
    await this.perennial("rollback", "last", "--yes");
  }

  /** Stops the host's sshd and kills the existing sessions. */
  async blockSsh(host: string): Promise<void> {
    const all =
      "for comm in /proc/[0-9]*/comm; do read -r name <$comm; case $name in sshd*) pid=${comm%/comm}; kill -9 ${pid#/proc/} ;; esac; done";
    this.ssh(
      host,
      `touch /run/lab-units/sshd.stopped; setsid sh -c 'sleep 0.3; ${all}' </dev/null >/dev/null 2>&1 &`,
    );
    while (this.canLogIn(host)) await sleep(100);
  }

  canLogIn(host: string): boolean {
    try {
      return this.ssh(host, "echo in").trim() === "in";
    } catch {
      return false;
    }
  }

  openSsh(host: string): void {
    rmSync(this.path(host, "run/lab-units/sshd.stopped"), { force: true });
  }

  kill(host: string, name: string): void {
    const found = findLabProcesses(this.lab()).filter((one) => one.host === host && one.name === name);
    if (found.length === 0) throw new Error(`no ${name} on ${host}`);
    for (const one of found) signalLabProcess(one, "SIGKILL");
  }

  etcd(host: string, ...words: readonly string[]): string {
    const at = (name: string): string => this.path(host, `${pki}/etcd/${name}`);
    return etcdctl(
      `--cacert=${at("ca.crt")}`,
      `--cert=${at("healthcheck-client.crt")}`,
      `--key=${at("healthcheck-client.key")}`,
      `--endpoints=https://${this.address(host)}:2379`,
      ...words,
    );
  }

  /** Runs an etcdctl command, and returns false if etcd rejects it. */
  isDone(host: string, ...words: readonly string[]): boolean {
    try {
      this.etcd(host, ...words);
      return true;
    } catch {
      return false;
    }
  }

  grpc(host: string): GrpcConnection {
    const at = (name: string): Buffer => readFileSync(this.path(host, `${pki}/etcd/${name}`));
    return openGrpc(
      {
        kind: "tls",
        host: this.address(host).replace(/^\[|\]$/g, ""),
        port: 2379,
        caPem: at("ca.crt"),
        certificatePem: at("healthcheck-client.crt"),
        keyPem: at("healthcheck-client.key"),
      },
      { deadlineMs: 5000 },
    );
  }

  /** Raises the NOSPACE alarm, as a member does when its quota is exhausted. */
  async raiseNoSpace(host: string): Promise<void> {
    const grpc = this.grpc(host);
    const activate = 1;
    const noSpace = 1;
    const request = encodeMessage([
      [1, "varint", activate],
      [2, "varint", BigInt(this.member(host).id)],
      [3, "varint", noSpace],
    ]);
    await grpc.unary("/etcdserverpb.Maintenance/Alarm", request);
    grpc.close();
  }

  /**
   * Returns the control-plane nodes in the order of a rolling renewal, with the etcd leader last. Waits during an election.
   * A busy machine can cause another one before the renewal starts, so prefer `HeldRun.order`.
   */
  order(): Promise<Order> {
    return waitFor(() => {
      const leader = masters.find((host) => this.member(host).isLeader);
      const [first, second] = masters.filter((host) => host !== leader);
      if (!leader || !first || !second) throw new Error("etcd has no leader");
      return [first, second, leader];
    });
  }

  private member(host: string): { readonly id: string; readonly isLeader: boolean } {
    const text = this.etcd(host, "endpoint", "status", "-w", "json");
    // Extract the ID as text, because 64 bits do not fit into a number.
    const id = /"member_id":(\d+)/.exec(text)?.[1] ?? "";
    return { id, isLeader: /"leader":(\d+)/.exec(text)?.[1] === id };
  }

  private address(host: string): string {
    const address = this.lab().hosts.find(({ name }) => name === host)?.address ?? "";
    return address.includes(":") ? `[${address}]` : address;
  }
}
