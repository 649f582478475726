// Describes what a command is waiting for, and formats the lines of the debug log.
import type { Activity, ActivityEvent } from "../../../core/model/activity.ts";
import { safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";

interface ActivityMessages {
  readonly kinds: Readonly<Record<Activity["kind"], string>>;
  readonly onNode: (text: string, node: string) => string;
  readonly withSubject: (text: string, subject: string) => string;
  readonly progress: (done: number, total: number) => string;
  readonly more: (count: number) => string;
  readonly comma: string;
  readonly waitingForPlugin: (program: string, seconds: number) => string;
  readonly waiting: (names: string, seconds: number) => string;
}

const messages: Readonly<Record<Language, ActivityMessages>> = {
  en: {
    kinds: {
      "ssh-login": "the SSH login",
      shell: "a command",
      connect: "a connection",
      probe: "a probe",
      request: "a response",
      api: "the Kubernetes API",
      sql: "the database",
      "credential-plugin": "the credential plugin",
      "api-server": "an API server to respond",
      "api-endpoint": "the API endpoint to use the restarted server",
      "endpoint-pause": "the pause for the load balancer to end",
      "virtual-ip": "the virtual IP to move",
      "api-object": "API objects to be updated",
      "etcd-members": "the etcd members to be healthy",
      "node-list": "the list of nodes from etcd's database",
      "etcd-data": "etcd's data",
      "new-keys": "key generation",
      leaders: "leader election",
      kubelets: "the kubelets to report",
      pods: "pods to be ready",
      volumes: "the kubelets to refresh pod volumes",
      healthy: "health checks to pass",
      "keys-loaded": "the keys to be loaded",
      signature: "a CSR to be signed",
    },
    onNode: (text, node) => `${text} on ${node}`,
    withSubject: (text, subject) => `${text} (${subject})`,
    progress: (done, total) => `${done} of ${total}`,
    more: (count) => `${count} more`,
    comma: ", ",
    waitingForPlugin: (program, seconds) =>
      `waiting up to ${seconds} s for the credential plugin (${program}); if it has prompted you, answer here`,
    waiting: (names, seconds) => `still waiting for ${names} (${seconds} s)`,
  },
  zh: {
    kinds: {
      "ssh-login": "SSH 登录",
      shell: "命令结束",
      connect: "连接建立",
      probe: "探测结果",
      request: "响应",
      api: "Kubernetes API",
      sql: "数据库",
      "credential-plugin": "凭据插件",
      "api-server": "API 服务器响应",
      "api-object": "API 对象更新",
      "etcd-members": "etcd 成员恢复健康",
      "node-list": "etcd 数据库中的节点列表",
      "etcd-data": "etcd 数据复制",
      "new-keys": "密钥生成",
      leaders: "领导者选举",
      kubelets: "kubelet 上报状态",
      pods: "Pod 就绪",
      volumes: "kubelet 刷新 Pod 的卷",
      healthy: "健康检查通过",
      "api-endpoint": "API 端点启用已重启的服务器",
      "endpoint-pause": "为负载均衡器预留的间隔结束",
      "virtual-ip": "虚拟 IP 迁移",
      "keys-loaded": "密钥加载",
      signature: "CSR 签发",
    },
    onNode: (text, node) => `${node} ${text}`,
    withSubject: (text, subject) => `${text}（${subject}）`,
    progress: (done, total) => `${done}/${total}`,
    more: (count) => `另外 ${count} 项`,
    comma: "、",
    waitingForPlugin: (program, seconds) =>
      `正在等待凭据插件（${program}），最多 ${seconds} 秒；如果插件已提示输入，请在此输入`,
    waiting: (names, seconds) => `仍在等待：${names}（${seconds} 秒）`,
  },
};

const maxNamed = 3;

/**
 * Names the first activities, and counts the others. Calls that are queued behind a node's login, or that copy etcd's data, are
 * left out.
 */
export function describeActivities(activities: readonly Activity[], lang: Language): string {
  const words = messages[lang];
  const loggingIn = new Set(activities.filter(({ kind }) => kind === "ssh-login").map(({ node }) => node));
  const copying = new Set(activities.filter(({ kind }) => kind === "etcd-data").map(({ node }) => node));
  const texts = activities
    .filter(({ kind, node }) => kind === "ssh-login" || !loggingIn.has(node))
    .filter(({ kind, node }) => (kind !== "request" && kind !== "shell") || !copying.has(node))
    .map((activity) => {
      const { kind, node, subject = formatProgress(activity, words) } = activity;
      const text = node ? words.onNode(words.kinds[kind], node) : words.kinds[kind];
      return subject ? words.withSubject(text, subject) : text;
    });
  const distinct = [...new Set(texts)];
  const others = distinct.length > maxNamed ? [words.more(distinct.length - maxNamed)] : [];
  return safeText([...distinct.slice(0, maxNamed), ...others].join(words.comma));
}

function formatProgress({ kind, getProgress }: Activity, words: ActivityMessages): string {
  const { done = 0, total = 0 } = getProgress?.() ?? {};
  if (total === 0) return "";
  if (kind !== "etcd-data") return words.progress(done, total);
  return `${words.progress(Math.ceil(Math.min(done, total) / 2 ** 20), Math.ceil(total / 2 ** 20))} MiB`;
}

export function formatWaitNotice(names: string, waitedMs: number, lang: Language): string {
  return `[wait] ${messages[lang].waiting(names, Math.round(waitedMs / 1000))}\n`;
}

export function formatPluginNotice(program: string, timeoutMs: number, lang: Language): string {
  return `[wait] ${messages[lang].waitingForPlugin(safeText(program), Math.round(timeoutMs / 1000))}\n`;
}

/** Formats an event with the time since the command started. Like codes, the debug log is not translated. */
export function formatDebugLine(event: ActivityEvent, id: number, elapsedMs: number): string {
  const { kind, node, subject } = event.activity;
  const name = [kind, node, subject].filter(Boolean).join(" ");
  const result = event.type === "end" ? `: ${event.outcome} (${Math.round(event.durationMs)} ms)` : "";
  return `debug: ${(elapsedMs / 1000).toFixed(3)} #${id} ${event.type} ${safeText(name + result)}\n`;
}
