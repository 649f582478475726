// An in-memory cluster. Each node has files, a state directory and processes. The control-plane nodes form one etcd cluster, and
// kubelets report to an API.
import { stateOfNodes, storeOfNodes } from "../../src/app/target/node-ports.ts";
import { profileOfPlan } from "../../src/app/target/profile-registry.ts";
import { runCopies } from "../../src/app/target/run-copies.ts";
import type { MemberReading, MemberStatus } from "../../src/core/model/cluster/quorum.ts";
import type { NodeReport } from "../../src/core/model/cluster/readiness.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import type { Failpoint } from "../../src/engine/failpoints.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import type {
  ApiServer,
  AvailabilityRequest,
  EtcdMember,
  LiveNodePorts,
} from "../../src/engine/ports/live.ts";
import type { StateDirectory } from "../../src/engine/ports/state.ts";
import type { WritableStore } from "../../src/engine/ports/store.ts";
import type { RunEvent } from "../../src/engine/run/events.ts";
import { type MemoryLive, toFailure } from "./memory-live.ts";
import { Crash, type MemoryProcess, MemoryWorld, type ProcessOptions, toolVersion } from "./memory-world.ts";

export const clusterName = "tiny";

export class ManyWorld {
  /** The machine that the tool runs on. */
  readonly operator = new MemoryWorld();
  readonly nodes: ReadonlyMap<string, MemoryWorld>;
  readonly lives = new Map<string, MemoryLive>();
  readonly masters: readonly string[];
  /** The events of all nodes in order, such as `m1 stop etcd`. */
  readonly log: string[] = [];
  /** Nodes that the tool cannot reach. They keep running. */
  readonly cutOff = new Set<string>();
  /** Members that are unhealthy whichever certificates they have loaded. */
  readonly sick = new Set<string>();
  leader: string | null;
  term = 2;
  version = "3.4.23";
  /** How often stopping a member has broken an existing quorum. */
  quorumLosses = 0;
  /** Modifies the status that a member reports. */
  twist: (status: MemberStatus, node: string) => MemberStatus = (status) => status;
  availability: (request: AvailabilityRequest) => Awaited<ReturnType<ApiServer["availability"]>> = () => ({
    nodes: [],
    groups: [],
  });
  /** Called whenever time has advanced. */
  onAdvance: () => void = () => {};
  /** The healthy processes that were stopped without a grace period. */
  private readonly kills: string[] = [];
  private readonly alive = new Set<number>();
  private readonly beats = new Map<string, string>();
  /** The age that the API server reports for every heartbeat. */
  heartbeatAgeMs: number | undefined;
  private nextPid = 500;

  constructor(masters: readonly string[], workers: readonly string[] = []) {
    this.masters = masters;
    this.leader = masters[0] ?? null;
    this.nodes = new Map([...masters, ...workers].map((name) => [name, new MemoryWorld()]));
  }

  /** Sets the clock of all machines. */
  set now(at: number) {
    for (const world of [this.operator, ...this.nodes.values()]) world.now = at;
  }

  adopt(node: string, live: MemoryLive): void {
    this.lives.set(node, live);
    live.onLine = (line) => this.log.push(`${node} ${line}`);
    live.findOuterFailure = (name) => (name === "etcd" ? this.findEtcdFailure(node) : null);
  }

  world(node: string): MemoryWorld {
    const found = this.nodes.get(node);
    if (!found) throw new TypeError(`no node ${node}`);
    return found;
  }

  live(node: string): MemoryLive {
    const found = this.lives.get(node);
    if (!found) throw new TypeError(`no node ${node}`);
    return found;
  }

  advance(ms: number): void {
    for (const live of this.lives.values()) live.advance(ms);
    this.onAdvance();
  }

  /** Returns the members that would serve a read if there were a quorum. */
  healthyMembers(): readonly string[] {
    const up = this.masters.filter((node) => !this.sick.has(node) && this.live(node).isUp("etcd"));
    return up.filter(
      (node) => up.length === 1 || up.some((other) => other !== node && this.areLinked(node, other)),
    );
  }

  /** Two members exchange Raft messages if either reaches the other. Without peer URLs, the network is not simulated. */
  private areLinked(node: string, other: string): boolean {
    const [a, b] = [this.live(node), this.live(other)];
    return a.peerUrls.length === 0 || a.reachesPeer(b) || b.reachesPeer(a);
  }

  hasQuorum(): boolean {
    return this.healthyMembers().length >= Math.floor(this.masters.length / 2) + 1;
  }

  listDisruptions(): readonly string[] {
    const copies = this.log.filter((line) => line.endsWith("cold-copy"));
    return [...(this.quorumLosses > 0 ? ["quorum lost"] : []), ...copies, ...this.kills];
  }

  /** Returns the trees of all nodes, as text. */
  trees(): Record<string, Record<string, string>> {
    return Object.fromEntries([...this.nodes].map(([name, world]) => [name, world.tree()]));
  }

  temporaries(): readonly string[] {
    return [...this.nodes].flatMap(([name, world]) =>
      [...world.temporaries.keys()].map((path) => `${name}:${path}`),
    );
  }

  spawn(
    options: ProcessOptions & { readonly only?: readonly string[]; readonly machine?: MemoryWorld } = {},
  ): MemoryProcess {
    const pid = this.nextPid++;
    this.alive.add(pid);
    const events: RunEvent[] = [];
    const hits: Failpoint[] = [];
    const life = { isDead: false };
    const guard = (): void => {
      if (life.isDead) throw new Crash("the process is dead");
    };
    const hit = async (point: Failpoint): Promise<void> => {
      guard();
      // Parallel steps add their own hits during the await.
      const index = hits.push(point) - 1;
      await options.onHit?.(point, index);
      if (options.dieAt === index) {
        life.isDead = true;
        this.alive.delete(pid);
        throw new Crash(point);
      }
    };
    return Object.assign(life, {
      ports: this.ports({ pid, guard, hit, events }, options.machine),
      events,
      hits,
    });
  }

  kill(process: MemoryProcess): void {
    process.isDead = true;
    this.alive.delete(process.ports.processes.self().pid);
  }

  /** Runs `work` in a new process of the tool, and then ends that process. */
  async once<T>(work: (process: MemoryProcess) => Promise<T>): Promise<T> {
    const process = this.spawn();
    try {
      return await work(process);
    } finally {
      this.kill(process);
    }
  }

  private ports({ pid, guard, hit, events }: Life, machine = this.operator): EnginePorts {
    const { operator } = this;
    const reached = (node: string) => (): void => {
      guard();
      if (this.cutOff.has(node))
        throw new AppError("host-lost", { host: node, reason: foreignText("closed") });
    };
    const main = machine.stateDirectory(guard, hit);
    const own = { ...main, path: "/operator" };
    const stateOf = (node: string, prefix: string): StateDirectory =>
      below(this.world(node).stateDirectory(reached(node), hit), prefix, `/${node}/var/lib/perennial`);
    const names = [...this.nodes.keys()];
    const states = new Map(names.map((node) => [node, stateOf(node, `clusters/${clusterName}`)]));
    const stores = new Map(names.map((node) => [node, this.world(node).store(reached(node), hit)]));
    return {
      store: storeOfNodes(stores),
      state: stateOfNodes(own, {
        runs: states,
        own: new Map(names.map((node) => [node, stateOf(node, "")])),
      }),
      locks: [{ node: null, state: own }, ...names.map((node) => ({ node, state: stateOf(node, "") }))],
      copies: runCopies({
        main: own,
        nodes: states,
        copied: names,
        self: () => ({ ...operator.actor(pid), host: "operator" }),
      }),
      processes: {
        self: () => ({ ...operator.actor(pid), host: "operator" }),
        isAlive: (actor) => (this.alive.has(actor.pid) ? "alive" : "dead"),
      },
      clock: { now: () => operator.now, elapsedMs: () => operator.now - operator.steppedMs },
      randomness: { bytes: (count) => operator.random(count) },
      keys: { generate: async () => operator.generateKey() },
      failpoints: { hit },
      audience: { emit: (event) => events.push(event) },
      live: (node) => this.openLive(node, reached(node)),
      findPlanProfile: (plan) => profileOfPlan(plan)?.profile ?? null,
      toolVersion,
    };
  }

  /** Starts a process of the tool on the node itself, for that node's own runs. */
  spawnOnNode(node: string): MemoryProcess & { readonly store: WritableStore } {
    const pid = this.nextPid++;
    this.alive.add(pid);
    const process = this.world(node).spawn();
    const state = { ...process.ports.state, path: `/${node}/var/lib/perennial` };
    return {
      ...process,
      store: process.ports.store,
      ports: {
        ...process.ports,
        state,
        locks: [{ node: null, state }],
        processes: {
          self: () => ({ ...this.operator.actor(pid), host: node }),
          isAlive: (actor) => (this.alive.has(actor.pid) ? "alive" : "dead"),
        },
        live: () => this.openLive(node, () => {}),
      },
    };
  }

  private openLive(node: string, guard: () => void): LiveNodePorts {
    const base = this.live(node).openPort(guard);
    const checkHealth: EtcdMember["checkHealth"] = async (target, signal) =>
      (await base.etcd.checkHealth(target, signal)) ?? toFailure(this.findEtcdFailure(node));
    return {
      ...base,
      processes: {
        ...base.processes,
        stop: async (name, options) => {
          if (options.graceSeconds === 0 && this.live(node).isWell(name))
            this.kills.push(`${node} kill ${name}`);
          const had = this.hasQuorum();
          const ids = await base.processes.stop(name, options);
          if (name === "etcd" && had && !this.hasQuorum()) this.quorumLosses += 1;
          return ids;
        },
      },
      etcd: {
        ...base.etcd,
        checkHealth,
        listPeers: async (target) => {
          const failure = (await checkHealth(target))?.reason ?? null;
          const peers = this.masters.map((name, index) => ({
            id: String(index + 1),
            peerUrls: this.live(name).peerUrls,
          }));
          return failure ? { failure } : { peers };
        },
        updatePeer: async (target, { id, peerUrls }) => {
          const failure = (await checkHealth(target))?.reason ?? null;
          if (failure === null) this.live(this.masters[Number(id) - 1]!).peerUrls = peerUrls;
          return failure;
        },
        readStatus: async (target) => this.reading(node, await base.etcd.readStatus(target)),
        moveLeader: async (_, memberId) => {
          guard();
          if (this.version < "3.3")
            throw new AppError("etcd-not-supported", { endpoint: node, what: "MoveLeader", since: "3.3" });
          const heir = this.masters[Number(memberId) - 1] ?? null;
          this.log.push(`${node} move-leader ${heir}`);
          this.leader = heir;
          this.term += 1;
        },
        snapshot: async (_target, file) => {
          guard();
          this.log.push(`${node} snapshot`);
          this.operator.state.set(file.replace("/operator/", ""), new TextEncoder().encode("snapshot"));
          return { bytes: 8, sha256: "00", hasV2Data: false };
        },
      },
      api: {
        ...base.api,
        availability: async (request) => {
          guard();
          return this.availability(request);
        },
        nodeReports: async ({ name }) => {
          guard();
          if (!this.live(node).isWell("kube-apiserver")) return { failure: foreignText("ECONNREFUSED") };
          const all = this.reports();
          return { nodes: name === null ? all : all.filter((report) => report.name === name) };
        },
      },
      timer: {
        elapsedMs: () => base.timer.elapsedMs(),
        sleep: async (ms) => {
          guard();
          this.live(node).onSleep();
          this.advance(Math.max(ms, 1000));
        },
      },
    };
  }

  /** Returns each node's status as its kubelet last reported it. */
  private reports(): readonly NodeReport[] {
    return [...this.lives].map(([name, live]) => {
      if (live.isWell("kubelet")) this.beats.set(name, String(Math.floor(live.elapsedMs / 10_000)));
      return {
        name,
        isReady: true,
        reason: "KubeletReady",
        heartbeat: this.beats.get(name) ?? "old",
        heartbeatAgeMs: this.heartbeatAgeMs,
      };
    });
  }

  private findEtcdFailure(node: string): string | null {
    if (this.sick.has(node)) return "disk is full";
    return this.hasQuorum() ? null : "etcdserver: request timed out";
  }

  private elect(): string | null {
    const healthy = this.healthyMembers();
    if (!this.hasQuorum()) return null;
    if (this.leader === null || !healthy.includes(this.leader)) {
      this.leader = healthy[0] ?? null;
      this.term += 1;
    }
    return this.leader;
  }

  private reading(node: string, own: MemberReading["answer"]): MemberReading["answer"] {
    if ("unreachable" in own) return own;
    const leader = this.elect();
    const isHealthy = this.healthyMembers().includes(node);
    const idOf = (name: string): string => String(this.masters.indexOf(name) + 1);
    const readFailure = toFailure(this.findEtcdFailure(node) ?? (isHealthy ? null : "no leader"));
    return this.twist(
      {
        ...own,
        memberId: idOf(node),
        version: this.version,
        leaderId: leader === null || !isHealthy ? null : idOf(leader),
        raftTerm: String(this.term),
        members: this.masters.map((name) => ({ id: idOf(name), name, isLearner: false })),
        alarms: readFailure === null ? [] : null,
        readFailure,
      },
      node,
    );
  }
}

interface Life {
  readonly pid: number;
  readonly guard: () => void;
  readonly hit: (point: Failpoint) => Promise<void>;
  readonly events: RunEvent[];
}

/** Returns a subdirectory of a state directory as a separate state directory. */
function below(state: StateDirectory, prefix: string, path: string): StateDirectory {
  const at = (file: string): string => (prefix === "" ? file : `${prefix}/${file}`);
  return {
    path: prefix === "" ? path : `${path}/${prefix}`,
    read: (file) => state.read(at(file)),
    create: (file, bytes) => state.create(at(file), bytes),
    append: (file, bytes) => state.append(at(file), bytes),
    replace: (file, bytes) => state.replace(at(file), bytes),
    remove: (file) => state.remove(at(file)),
    list: (directory) => state.list(at(directory)),
    keep: (file, bytes, attributes) => state.keep(at(file), bytes, attributes),
  };
}
