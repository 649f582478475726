// The events from which model.test.ts builds its random histories.
import type { RenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";
import { isAppError } from "../../src/core/model/errors.ts";
import type { PlanRow, RunRow, User } from "../../src/daemon/views/documents.ts";
import { startNow } from "../support/daemon-client.ts";
import { type FakeCluster, type FakeFleet, forbiddenWebhooks, planOperation } from "./fake-fleet.ts";
import type { Oracle } from "./model-oracle.ts";
import type { TestReceiver } from "./receivers.ts";
import { dayMs, hourMs, minuteMs, type Simulated } from "./simulated.ts";

export const ids = ["a", "b", "c"];
const wei = { user: "wei", role: "admin" } as const;
const daily = (from: number, to: number) => [
  { days: [0, 1, 2, 3, 4, 5, 6], from: from * 60, to: to * 60, zone: "UTC" },
];
export const windowChoices = [
  [],
  daily(4, 10),
  daily(12, 22),
  [{ days: [0], from: 120, to: 300, zone: "UTC" }],
];

export type Choose = <T>(choices: readonly T[]) => T;

export interface World {
  readonly fleet: FakeFleet;
  readonly oracle: Oracle;
  readonly receiver: TestReceiver;
  readonly choose: Choose;
  /** It always has the right files. */
  daemon: Simulated;
  /** The other replicas; null if the daemon has the database to itself. */
  readonly replicas: Simulated[] | null;
  isDatabaseDown: boolean;
}

/** Applies an event, and returns its parameter for the trace. */
type Event = (world: World, cluster: FakeCluster) => unknown;

function editPolicy(cluster: FakeCluster, change: Partial<RenewalPolicy>): Partial<RenewalPolicy> {
  cluster.file = { ...cluster.file, policy: { ...cluster.file.policy, ...change } };
  return change;
}

/** Returns false if the daemon refuses the request. */
function isAccepted(request: Promise<unknown>): Promise<boolean> {
  return request.then(
    () => true,
    (error: unknown) => {
      if (!isAppError(error)) throw error;
      return false;
    },
  );
}

export function setDatabaseDown(world: World, isDown: boolean): boolean {
  world.fleet.setDatabaseDown(isDown);
  return (world.isDatabaseDown = isDown);
}

const findPlan = ({ daemon, choose }: World, { file }: FakeCluster): PlanRow | undefined =>
  choose(daemon.service.plans("en").filter(({ cluster }) => cluster === file.id));

/** Chooses the users of one or two requests. As in the HTTP server, a removed user and a viewer are refused. */
function chooseUsers({ choose, oracle }: World): readonly User[] {
  const names = choose([
    ["wei"],
    ["lin"],
    ["kai"],
    ["wei", "wei"],
    ["wei", "lin"],
    ["lin", "wei"],
    ["wei", "kai"],
    ["kai", "wei"],
  ]);
  return names.flatMap((user) =>
    oracle.hasRole(user, "approver") ? { user, role: oracle.roles.get(user)! } : [],
  );
}

const findRun = ({ daemon }: World, { file }: FakeCluster): RunRow | undefined =>
  daemon.service.runs("en").find(({ cluster }) => cluster === file.id);

async function resume(world: World, cluster: FakeCluster): Promise<readonly User[]> {
  const users = chooseUsers(world);
  for (const user of users)
    if (await isAccepted(world.daemon.service.resumeRun(cluster.file.id, user)))
      world.oracle.recordFollowUp(cluster, { ...user, what: "resume", at: world.fleet.clock.now() });
  return users;
}

async function stop(world: World, cluster: FakeCluster): Promise<unknown> {
  const run = findRun(world, cluster);
  cluster.onStop = world.choose(["abandoned", "interrupted", "interrupted"] as const);
  if (run === undefined || !(await isAccepted(world.daemon.service.stopRun(run.id, wei)))) return null;
  world.oracle.recordStop(run.id);
  return cluster.onStop;
}

export const events = {
  scan: ({ daemon }, { file }) => isAccepted(daemon.service.scan(file.id, wei)),
  reachability: ({ choose }, cluster) =>
    (cluster.unreachable = choose(["none", "none", "none", "m3", "all"] as const)),
  runOutcome: ({ choose }, cluster) => (cluster.runError = choose([null, null, "command-failed"])),
  restoreOldCertificates: ({ choose, fleet, oracle }, cluster) => {
    const notAfter = fleet.clock.now() + choose([-1, 0.02, 1, 3, 20]) * dayMs;
    const from = choose([0, 0, 2]);
    oracle.recordTampering(cluster, fleet.clock.now());
    return (cluster.expiries = cluster.expiries.map((old, index) => (index < from ? old : notAfter)));
  },
  editPolicy: ({ choose }, cluster) => editPolicy(cluster, { leaves: choose(["ask", "alone"] as const) }),
  editWindows: ({ choose }, cluster) => editPolicy(cluster, { windows: choose(windowChoices) }),
  editLabels: ({ choose }, cluster) =>
    (cluster.file = { ...cluster.file, labels: { env: choose(["staging", "production"]) } }).labels,
  editTarget: (_, cluster) => (cluster.file = { ...cluster.file, target: `${cluster.file.target}+` }).target,
  fileState: ({ choose }, cluster) =>
    (cluster.fileState = choose(["valid", "valid", "valid", "invalid", "removed"] as const)),
  approve: async (world, cluster) => {
    const { daemon, choose, oracle, fleet } = world;
    const plan = findPlan(world, cluster);
    if (plan === undefined || world.isDatabaseDown) return null;
    const starts = (await daemon.service.plan(plan.id, "en").catch(() => null))?.starts.map(({ id }) => id);
    const start = choose(["now", ...(starts ?? [])]);
    const users = chooseUsers(world);
    for (const user of users) {
      const { service } = choose([daemon, ...(world.replicas ?? [])]);
      if (await isAccepted(service.approve(plan.id, { ...startNow, start }, user)))
        oracle.recordApproval(cluster, { ...user, digest: plan.digest, start, at: fleet.clock.now() });
    }
    return [plan.operation, start, users.map(({ user }) => user)];
  },
  stop,
  resume,
  // A run lasts only seconds, so separate events would seldom meet one.
  interruptAndResume: async (world, cluster): Promise<unknown> => {
    const approval = await events.approve(world, cluster);
    await world.fleet.clock.pass(1_000);
    const ending = world.choose([true, false])
      ? await stop(world, cluster)
      : (cluster.interruption = "killed");
    await world.fleet.clock.pass(cluster.runMs + 1_000);
    cluster.interruption = null;
    return [approval, ending, await resume(world, cluster)];
  },
  rollBack: async (world, cluster) => {
    const [run, users] = [findRun(world, cluster), chooseUsers(world)];
    for (const user of users)
      if (run !== undefined && (await isAccepted(world.daemon.service.rollBackRun(run.id, user, true))))
        world.oracle.recordFollowUp(cluster, {
          ...user,
          what: "rollback",
          journal: run.journalId,
          at: world.fleet.clock.now(),
        });
    return [run?.id, users];
  },
  rejectFollowUp: async ({ daemon, oracle }, cluster) => {
    if (await isAccepted(daemon.service.rejectFollowUp(cluster.file.id, wei)))
      oracle.recordFollowUpRejection(cluster);
  },
  editUser: ({ choose, oracle }) => {
    const [user, role] = [
      choose(["lin", "kai"]),
      choose([null, "viewer", "approver", "admin", "admin"] as const),
    ];
    oracle.roles.set(user, role);
    return [user, role];
  },
  // The approvals that are open at this moment must stop counting.
  approveAndRemoveUser: async (world, cluster): Promise<unknown> => {
    const { choose, oracle, fleet } = world;
    const request = choose([events.approve, events.rollBack]);
    const [user, first] = [choose(["lin", "kai"]), await request(world, cluster)];
    const role = oracle.roles.get(user)!;
    oracle.roles.set(user, null);
    const second = await request(world, cluster);
    await fleet.clock.pass(1_000);
    oracle.roles.set(user, role);
    return [first, user, second];
  },
  reject: async (world, cluster) => {
    const plan = findPlan(world, cluster);
    if (plan === undefined || !(await isAccepted(world.daemon.service.reject(plan.id, "later", wei))))
      return false;
    const { rejection } = (await world.daemon.service.plan(plan.id, "en"))!;
    world.oracle.recordRejection(cluster, plan.digest, plan.operation ? null : rejection!.until);
    return true;
  },
  reopen: async (world, cluster) => {
    const plan = findPlan(world, cluster);
    const isReopened = plan !== undefined && (await isAccepted(world.daemon.service.reopen(plan.id, wei)));
    if (isReopened && plan.operation === undefined) world.oracle.recordWithdrawal(cluster);
    return isReopened;
  },
  planOperation: ({ daemon, choose }, { file }) =>
    isAccepted(
      planOperation(
        daemon,
        file.id,
        { operation: choose(["repair", "rotate"] as const), names: ["name"] },
        wei,
      ),
    ),
  editApprovals: ({ choose }, cluster) =>
    (cluster.file = { ...cluster.file, requiredApprovals: choose([1, 2]) }).requiredApprovals,
  permissions: ({ choose }, cluster) =>
    (cluster.inCluster = choose([undefined, forbiddenWebhooks])) === undefined,
  runDuration: ({ choose }, cluster) => (cluster.runMs = choose([5_000, 50_000])),
  startReplica: async ({ replicas, fleet, choose }) => {
    if (replicas === null || replicas.length >= 2) return null;
    const files = choose([ids, ["a"], []]);
    replicas.push(await fleet.addReplica(`replica-${fleet.clock.now()}`, files));
    return files;
  },
  killReplica: ({ replicas }) => replicas?.shift()?.kill(),
  // The new daemon lacks the output of the old one's runs.
  loseMachine: async (world) => {
    world.daemon = await world.daemon.restart({ commands: world.fleet.createCommands(world.fleet.clock) });
  },
  acknowledge: ({ daemon }, { file }) => isAccepted(daemon.service.acknowledgeFailure(file.id, wei)),
  jump: async ({ choose, fleet }) => {
    const ms = choose([20 * minuteMs, hourMs, 3 * hourMs, 7 * hourMs, dayMs, 4 * dayMs]);
    await fleet.clock.jump(ms);
    return ms;
  },
  jumpToWindow: async ({ fleet: { clock } }, { file }) => {
    const [window] = file.policy.windows;
    if (window === undefined) return null;
    const today = clock.now() - (clock.now() % dayMs);
    const starts = Array.from({ length: 8 }, (_, day) => today + day * dayMs + window.from * minuteMs);
    const next = starts.find((at) => at > clock.now() && window.days.includes(new Date(at).getUTCDay()))!;
    await clock.jump(next - clock.now());
    return next;
  },
  // Lets several clusters compete for the same window.
  automateAll: async ({ choose, daemon, fleet, oracle }) => {
    const windows = choose(windowChoices);
    for (const id of ids) {
      const cluster = fleet.cluster(id);
      editPolicy(cluster, { leaves: "alone", windows });
      cluster.expiries = cluster.expiries.map(() => fleet.clock.now() + 20 * dayMs);
      oracle.recordTampering(cluster, fleet.clock.now());
      await isAccepted(daemon.service.scan(id, wei));
    }
    return windows;
  },
  databaseOutage: (world) => setDatabaseDown(world, world.choose([true, false])),
  receiverOutage: ({ receiver, choose }) => {
    const reply = choose([null, { status: 503 }]);
    receiver.reply = () => reply;
    return reply;
  },
  crash: async (world) => {
    const downMs = world.choose([0, 10_000, world.replicas?.length ? 40_000 : 2 * hourMs]);
    world.daemon = await world.daemon.restart({ downMs });
    return downMs;
  },
} satisfies Record<string, Event>;

export const weightedEvents = [
  ...Object.keys(events),
  "jump",
  "jump",
  "jumpToWindow",
  "editPolicy",
  "editPolicy",
  "approve",
  "approve",
  "approve",
  "reject",
  "rollBack",
  "resume",
  "startReplica",
  "restoreOldCertificates",
] as (keyof typeof events)[];
