// A fake service for the dashboard tests: one cluster in each state, a plan that awaits approval, and a run that
// advances step by step.
import { AppError } from "../../src/core/model/errors.ts";
import { toLegacyStatus } from "../../src/daemon/model/legacy-status.ts";
import type { Service } from "../../src/daemon/service.ts";
import type {
  Change,
  ClusterRow,
  ClusterView,
  HistoryEntry,
  ExpiryMark,
  PlanRow,
  PlanView,
  RunView,
  ShownAuthority,
  ShownCertificate,
} from "../../src/daemon/views/documents.ts";
import type { Language } from "../../src/report/language.ts";

const minuteMs = 60_000;
const dayMs = 86_400_000;

export interface FakeService extends Service {
  /** The actions that it received, in order, such as `approve PLAN now INC-1 true by ops`. */
  readonly requests: readonly string[];
  readonly emit: (change: Change) => void;
  /** Marks the cluster's certificates as expired. */
  readonly expire: (cluster: string) => void;
  /** Completes the run's next step. */
  readonly step: () => void;
}

type Translation = readonly [en: string, zh: string];

interface FakeCluster extends Omit<
  ClusterRow,
  "standing" | "labels" | "effect" | "note" | "headline" | "detail" | "readAt" | "since" | "command"
> {
  readonly headline: Translation;
  readonly detail?: Translation;
  readonly labels?: ClusterRow["labels"];
}

export const planDigest = "5f0c1d7a9be24c31a8d7e6f5049b8c2d7a1e3f60b5d4c3928170f6e5d4c3b2a1";
export const planId = `${planDigest}-0123456789abcdef`;
export const runId = "20261220T185102Z-41c7d0";

/** `more` adds that many automatically renewed clusters, for long lists. */
export function createFakeService(more = 0): FakeService {
  const now = Date.now();
  const requests: string[] = [];
  const followers = new Set<(change: Change, cluster: string | null) => void>();
  const emit = (change: Change): void => {
    for (const follower of followers) follower(change, null);
  };
  let clusters = [...createClusters(now), ...manyClusters(now, more)];
  let plan: Omit<PlanView, keyof PlanTexts> = { ...waitingPlan(now) };
  let ticks = 0;
  const rowOf = (one: FakeCluster, lang: Language): ClusterRow => ({
    ...one,
    labels: one.labels ?? {},
    standing: toLegacyStatus(one.status),
    effect: pick(one.headline, lang),
    note: "",
    headline: pick(one.headline, lang),
    detail: pick(one.detail ?? ["", ""], lang),
    command:
      one.status === "healthy" || one.status === "running" ? null : `perennial renew -f ${one.id}.yaml`,
    readAt: now - (one.status === "unreachable" ? 300 : 1) * minuteMs,
    since: now - 60 * minuteMs,
  });
  const planOf = (lang: Language): PlanView => ({ ...plan, ...createPlanTexts(lang) });
  const found = (id: string): FakeCluster | undefined => clusters.find((one) => one.id === id);
  return {
    requests,
    emit,
    expire: (id) => {
      clusters = clusters.map((one) =>
        one.id === id
          ? {
              ...one,
              status: "down",
              headline: ["33 certificates have expired.", "33 张证书已过期。"],
              action: { kind: "plan", plan: null },
            }
          : one,
      );
      clusters.sort((a, b) => Number(b.status === "down") - Number(a.status === "down"));
      emit({ kind: "cluster", id });
    },
    step: () => {
      ticks += 1;
      emit({ kind: "run", id: runId });
    },
    overview: (lang) => {
      const down = clusters.filter(({ status }) => status === "down").map(({ id }) => id);
      const due = clusters.filter(({ status }) => status === "due").length;
      return {
        at: Date.now(),
        headline: pick(
          [
            `${down.join(" and ")} ${down.length === 1 ? "is" : "are"} down, ${due} more need attention`,
            `${down.join(" 和 ")} 不可用，另有 ${due} 个需要处理`,
          ],
          lang,
        ),
        lead: pick(["The others renew automatically.", "其余集群自动续期。"], lang),
        clusters: clusters.map((one) => rowOf(one, lang)),
        folder: "/etc/perennial/clusters",
        firstCommand: "perennial init -o /etc/perennial/clusters/prod.yaml",
        counts: { plans: due, runs: 1 },
        problems: [],
        pausedBy: [],
      };
    },
    cluster: (id, lang) => {
      const one = found(id);
      return one === undefined ? null : clusterView(rowOf(one, lang), lang);
    },
    search: (words) =>
      clusters.flatMap(({ id }) => {
        const matched = [`${id}.internal`, "apiserver"].find((name) => name.includes(words));
        return matched === undefined ? [] : [{ cluster: id, name: "apiserver", node: "m1", matched }];
      }),
    plans: (lang): readonly PlanRow[] => [planOf(lang)],
    labels: (id) => found(id)?.labels ?? {},
    plan: async (id, lang) => (id === planId || id === planDigest ? planOf(lang) : null),
    runs: (lang) => [runView({ now, ticks }, lang)],
    run: async (id, lang) => (id === runId ? runView({ now, ticks }, lang) : null),
    history: ({ before, cluster }, lang) => {
      const all = historyEntries(now, lang).filter((entry) => cluster === null || entry.cluster === cluster);
      const from = all.filter(({ id }) => before === null || id < before);
      const entries = from.slice(0, 3);
      return Promise.resolve({ entries, before: from.length > 3 ? (entries.at(-1)?.id ?? null) : null });
    },
    scan: async (cluster, { user }) => void requests.push(`scan ${cluster} by ${user}`),
    targetArgs: (id) => ["-f", `${id}.yaml`],
    planOperation: async (cluster, request, { user }) => {
      requests.push(`plan ${JSON.stringify(request)} for ${cluster} by ${user}`);
      return planId;
    },
    createPlan: (cluster, { user }) => {
      requests.push(`plan ${cluster} by ${user}`);
      return cluster === "pay-prod"
        ? Promise.resolve(planId)
        : Promise.reject(new AppError("run-not-open", { run: runId, state: "succeeded" }));
    },
    approve: (id, { start, ticket, allowed }, { user }) => {
      requests.push(`approve ${start} ${ticket} ${allowed} by ${user}`);
      plan = {
        ...plan,
        state: start === "now" ? "running" : "approved",
        run: start === "now" ? runId : null,
      };
      plan = { ...plan, answeredBy: user, answeredAt: Date.now() };
      emit({ kind: "plan", id });
      return Promise.resolve();
    },
    reject: (id, reason, { user }) => {
      requests.push(`reject ${reason} by ${user}`);
      plan = { ...plan, state: "rejected", answeredBy: user, answeredAt: Date.now() };
      emit({ kind: "plan", id });
      return Promise.resolve();
    },
    reopen: async (id, { user }) => void requests.push(`reopen ${id} by ${user}`),
    acknowledgeFailure: async (id, { user }) => void requests.push(`acknowledge ${id} by ${user}`),
    stopRun: (id, { user }) => {
      requests.push(`stop ${id} by ${user}`);
      return Promise.resolve();
    },
    resumeRun: (cluster, { user }) => {
      requests.push(`resume ${cluster} by ${user}`);
      return Promise.resolve(runId);
    },
    rollBackRun: (id, { user }) => {
      requests.push(`undo ${id} by ${user}`);
      return Promise.resolve(runId);
    },
    rejectFollowUp: async (id, { user }) => void requests.push(`reject the follow-up of ${id} by ${user}`),
    recordRefusal: async () => {},
    metrics: () => new Uint8Array(),
    listUnreadyReasons: () => [],
    follow: (follower) => {
      followers.add(follower);
      return () => followers.delete(follower);
    },
  };
}

function pick([en, zh]: Translation, lang: Language): string {
  return lang === "zh" ? zh : en;
}

function createClusters(now: number): readonly FakeCluster[] {
  const leaf = (days: number, count: number, renewsBefore: number | null = null): ExpiryMark => ({
    at: now + days * dayMs,
    kind: "leaf",
    count,
    renewsAt: renewsBefore === null ? null : now + (days - renewsBefore) * dayMs,
  });
  const authority = (days: number): ExpiryMark => ({
    at: now + days * dayMs,
    kind: "authority",
    count: 1,
    renewsAt: null,
  });
  return [
    {
      id: "pay-prod",
      labels: { env: "prod", site: "sh" },
      kind: "kubeadm",
      status: "down",
      headline: ["33 certificates expired at 02:41.", "33 张证书已于 02:41 过期。"],
      detail: [
        "etcd has no quorum, so kubectl fails. Existing pods keep running.",
        "etcd 失去法定人数，kubectl 无响应；运行中的 Pod 不受影响。",
      ],
      action: { kind: "plan", plan: planId },
      marks: [leaf(-0.018, 33), authority(2871)],
    },
    {
      id: "shop-prod",
      labels: { env: "prod", site: "bj" },
      kind: "kubeadm",
      status: "due",
      headline: [
        "Renewed on disk, m2 still serves the old certificate.",
        "磁盘上已续期，但 m2 仍在使用旧证书。",
      ],
      detail: ["Only a restart is needed.", "需要重启一个进程。"],
      action: { kind: "plan", plan: null },
      marks: [leaf(9.2, 1), leaf(358, 32, 30), authority(2300)],
    },
    {
      id: "tke-global",
      kind: "TKEStack",
      status: "due",
      headline: ["33 certificates expire soon.", "33 张证书即将到期。"],
      detail: ["Rolling renewal, the API stays up.", "滚动续期，apiserver 不中断。"],
      action: { kind: "plan", plan: null },
      marks: [leaf(18.2, 33), authority(1940)],
    },
    {
      id: "tdh-core",
      kind: "TOS",
      status: "due",
      headline: ["The etcd CA expires soon.", "etcd CA 即将到期。"],
      detail: ["Renewing it stops the API for 6 min.", "续期需停机约 6 分钟。"],
      action: { kind: "plan", plan: null },
      marks: [authority(46.3), leaf(200, 12), authority(2000)],
    },
    {
      id: "edge-hz",
      labels: { env: "staging", site: "sh" },
      kind: "kubeadm",
      status: "running",
      headline: [
        "Renewal in progress: 2 of 3 nodes completed.",
        "正在续期：3 个 master 中 2 个已完成并验证。",
      ],
      action: { kind: "watch", run: runId },
      marks: [leaf(6.4, 11), leaf(365, 22), authority(2100)],
    },
    {
      id: "depot-bj",
      kind: "kubeadm",
      status: "unreachable",
      headline: ["No response over SSH since 22:04.", "自 22:04 起 SSH 无响应。"],
      detail: ["Dates are from the last scan.", "日期可能已过时。"],
      action: { kind: "look" },
      marks: [leaf(61, 10), authority(2610)],
    },
    ...(
      [
        ["ci-runners", "kubeadm", 74],
        ["search-prod", "kubeadm", 132],
        ["data-lake", "TKEStack", 203],
        ["billing-dev", "kubeasz", 17_900],
      ] as const
    ).map(([id, kind, days]): FakeCluster => ({
      id,
      kind,
      status: "healthy",
      headline:
        days > 4000
          ? ["Nothing expires for decades", "数十年内无证书到期"]
          : ["Renews automatically", "自动续期"],
      action: null,
      marks: [leaf(days, 11, 30), authority(days + 3000)],
    })),
  ];
}

function manyClusters(now: number, count: number): readonly FakeCluster[] {
  return Array.from({ length: count }, (_, index) => {
    const at = now + (40 + ((index * 37) % 320)) * dayMs;
    return {
      id: `site-${String(index + 1).padStart(3, "0")}`,
      kind: "kubeadm",
      status: "healthy",
      headline: ["Renews automatically", "自动续期"],
      action: null,
      marks: [{ at, kind: "leaf", count: 100, renewsAt: at - 30 * dayMs }],
    };
  });
}

const nodes = ["m1", "m2", "m3"];

function clusterView(row: ClusterRow, lang: Language): ClusterView {
  const isDrifted = row.id === "shop-prod";
  const [end = 0] = row.marks.map(({ at }) => at).slice(isDrifted ? 1 : 0);
  const certificate = (name: string, path: string, by: string): ShownCertificate => ({
    name,
    notBefore: end - 365 * dayMs,
    notAfter: end,
    subject: `CN=${name}`,
    serial: "4f5a9c0d11e2b377",
    sha256: "9d1f0c5b7a3e42d8b6f1c0e7a95d3b284e6f7a8b9c0d1e2f3a4b5c6d7e8f9a0b",
    sans: by.includes(":") ? [`${row.id}.internal`, ...nodes, "10.0.0.11", "localhost"] : [],
    usages: by.includes(":") ? ["serverAuth"] : ["clientAuth"],
    keyAlgorithm: "RSA-2048",
    stored: [{ nodes, path, differs: null }],
    used: [{ nodes, by, how: by.includes(":") ? "served" : "loaded", differs: null }],
  });
  const apiserver = certificate("apiserver", "/etc/kubernetes/pki/apiserver.crt", "kube-apiserver :6443");
  const admin = certificate("admin.conf", "/etc/kubernetes/admin.conf", "kubectl");
  const differs = pick(
    ["serves the old certificate, which expires in 9 days", "仍在使用旧证书，9 天后到期"],
    lang,
  );
  const drifted: readonly ShownCertificate[] = [
    {
      ...apiserver,
      used: [
        { nodes: ["m1", "m3"], by: "kube-apiserver :6443", how: "served", differs: null },
        { nodes: ["m2"], by: "kube-apiserver :6443", how: "served", differs },
      ],
    },
    {
      ...admin,
      stored: [
        ...admin.stored,
        { nodes: ["m1"], path: "/root/.kube/config", differs: pick(["older copy", "旧副本"], lang) },
      ],
    },
  ];
  const authorities: readonly ShownAuthority[] = [
    {
      name: "ca",
      notAfter: end + 3000 * dayMs,
      certificates: [
        ...(isDrifted ? drifted : [apiserver, admin]),
        certificate("scheduler.conf", "/etc/kubernetes/scheduler.conf", "kube-scheduler"),
      ],
    },
    {
      name: "etcd-ca",
      notAfter: end + 3000 * dayMs,
      certificates: [certificate("etcd-server", "/etc/kubernetes/pki/etcd/server.crt", "etcd :2379")],
    },
  ];
  return {
    row,
    nodes,
    look: `perennial verify -f ${row.id}.yaml`,
    policy: pick(["requests approval before a renewal", "续期前需要批准"], lang),
    findings: isDrifted
      ? [
          {
            code: "served-differs",
            severity: "warning",
            sentence: pick(
              [
                "kube-apiserver on m2 has not loaded the renewed certificate.",
                "m2 的 kube-apiserver 尚未加载已续期的证书。",
              ],
              lang,
            ),
            summary: "",
            names: "",
            next: ["renew it: perennial renew apiserver -f shop-prod.yaml"],
            actions: [{ text: "renew it", command: "perennial renew apiserver -f shop-prod.yaml" }],
          },
        ]
      : [],
    authorities,
  };
}

type PlanTexts = Pick<PlanView, "title" | "api" | "lead" | "facts" | "steps" | "mustAllow" | "starts">;

function createPlanTexts(lang: Language): PlanTexts {
  const both = (en: string, zh: string): string => pick([en, zh], lang);
  return {
    title: both("Renew 33 certificates, start everything together", "续期 33 张证书，然后统一启动"),
    api: both("Down now, back after about 4 min", "现已中断，约 4 分钟后恢复"),
    lead: both(
      "etcd has lost its quorum, so all three nodes are renewed first, then started.",
      "etcd 已失去法定人数，因此先为三个节点全部续期，再统一启动。",
    ),
    facts: [
      { label: "API", text: both("Down now, back after about 4 min", "现已中断，约 4 分钟后恢复") },
      { label: both("Running pods", "运行中的 Pod"), text: both("Not touched", "不受影响") },
      {
        label: both("If a step fails", "某步失败时"),
        text: both("The run stops and reports the cause.", "停下并说明原因。"),
      },
    ],
    steps: [
      { phase: both("back up", "备份"), text: both("57 files on m1, m2, m3", "m1、m2、m3 上的 57 个文件") },
      { phase: both("issue", "签发"), text: both("33 certificates", "33 张证书") },
      { phase: both("replace", "替换"), text: both("all three nodes", "三个节点全部替换") },
      { phase: both("verify", "验证"), text: both("every listener", "每个监听端口") },
    ],
    mustAllow: both("etcd may stop for about 4 min", "允许 etcd 停止约 4 分钟"),
    starts: [
      { id: "now", label: both("Start now", "立即开始") },
      { id: "1798000000000", label: both("Sat, 02:00–05:00", "周六 02:00–05:00") },
    ],
  };
}

function waitingPlan(now: number): Omit<PlanView, keyof PlanTexts> {
  return {
    id: planId,
    digest: `sha256:${planDigest}`,
    cluster: "pay-prod",
    state: "waiting",
    madeAt: now,
    latestStart: now - dayMs,
    stages: [
      {
        title: "Next stage, in the cluster's API:",
        lines: ["  Objects to update:", "    - secrets/monitoring/etcd-client: etcd-healthcheck-client"],
      },
    ],
    changes: ["apiserver", "admin.conf", "etcd-server", "etcd-peer"].map((name) => ({
      name,
      nodes,
      path: `/etc/kubernetes/${name}`,
      was: now - 0.018 * dayMs,
    })),
    printed: `Plan for cluster pay-prod (profile kubeadm)\n\nNAME        OLD EXPIRES   NEW KEY    FILE\napiserver   Dec 20, 2026  RSA-2048   pki/apiserver.crt\n\nDigest: sha256:${planDigest}`,
    command: "perennial renew -f pay-prod.yaml",
    answeredBy: null,
    answeredAt: null,
    isAutomatic: false,
    rejection: null,
    staysExpired: null,
    run: null,
  };
}

/** Each tick completes one more phase on the third control-plane node. */
function runView({ now, ticks }: { readonly now: number; readonly ticks: number }, lang: Language): RunView {
  const both = (en: string, zh: string): string => pick([en, zh], lang);
  const phases = [
    both("back up", "备份"),
    both("issue", "签发"),
    both("replace", "替换"),
    both("restart", "重启"),
    both("verify", "验证"),
  ];
  const doneAt = 3 + ticks;
  const isDone = doneAt >= phases.length;
  return {
    journalId: null,
    requiredApprovals: 1,
    id: runId,
    cluster: "edge-hz",
    state: isDone ? "succeeded" : "running",
    title: both("Renewal of 33 certificates", "续期 33 张证书"),
    by: "wei",
    startedAt: now - 16 * minuteMs,
    endedAt: isDone ? Date.now() : null,
    plan: null,
    phases,
    nodes: nodes.map((node, index) => ({
      node,
      cells: phases.map((_, at) => {
        const state = index < 2 || at < doneAt ? "done" : at === doneAt ? "now" : "to-come";
        return {
          state,
          text: state === "now" ? "kube-apiserver" : "",
          seconds: state === "done" ? at * 9 : null,
        };
      }),
    })),
    quorum: { members: 3, healthy: 3, needed: 2 },
    proofs: nodes.map((node, index) => ({
      node,
      subject: "kube-apiserver :6443",
      was: "e9c3340b11e2b377",
      wasEnds: now + 4 * dayMs,
      is: "a04bdb0c7e5d1f22",
      isEnds: now + 365 * dayMs,
      outcome: index < 2 || isDone ? "proved" : "to-come",
    })),
    log: Array.from({ length: 8 + ticks }, (_, index) => ({
      at: now - 120_000 + index * 9000,
      phase: index % 2 === 0 ? "gate" : "restart",
      label: index % 2 === 0 ? "check" : "restart",
      text: both("etcd: all 3 members are healthy and agree", "etcd：3 个成员全部健康且一致"),
    })),
    next: [],
    actions: [],
    canStop: !isDone,
    stop: isDone ? null : "kill -INT 4242",
    host: "ops-1",
    resume: null,
    after: null,
    undo: isDone ? `perennial rollback ${runId} -f edge-hz.yaml` : null,
  };
}

function historyEntries(now: number, lang: Language): readonly HistoryEntry[] {
  const entry = (
    id: number,
    cluster: string,
    [text, outcome]: readonly [Translation, Translation],
  ): HistoryEntry => ({
    id,
    at: now - (6 - id) * 0.7 * dayMs,
    cluster,
    text: pick(text, lang),
    more: id === 5 ? [pick(["1 kubeconfig is out of date", "1 份 kubeconfig 不是最新的"], lang)] : [],
    standing: id === 5 ? "down" : id === 6 ? "running" : "well",
    status: id === 5 ? "down" : id === 6 ? "running" : "healthy",
    outcome: pick(outcome, lang),
    run: id === 6 ? runId : null,
  });
  const renewed: readonly Translation[] = [
    ["3 certificates renewed automatically", "自动续期 3 张证书"],
    ["verified, 2 min", "已验证，2 分钟"],
  ];
  const [text = ["", ""], outcome = ["", ""]] = renewed;
  return [
    entry(6, "edge-hz", [
      ["Renewal, approved by wei", "续期，wei 批准"],
      ["running", "进行中"],
    ]),
    entry(5, "pay-prod", [
      ["33 certificates expired", "33 张证书到期"],
      ["down", "中断"],
    ]),
    entry(4, "data-lake", [text, outcome]),
    entry(3, "search-prod", [text, outcome]),
    entry(2, "ci-runners", [text, outcome]),
  ];
}
