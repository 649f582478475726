// Chinese: the output of `check`.
import { formatDateIso } from "../../time.ts";
import type { check as english } from "./en.ts";

export const check: typeof english = {
  severities: { critical: "严重", warning: "警告", info: "提示" },
  colon: "：",
  comma: "、",
  searched: "搜索范围是 /etc、~/.kube、/opt 和 /srv 的一部分以及正在使用的路径，而不是整个磁盘。",
  sharedProblem: (cause) => `${cause}；这些节点的证书未经检查，也无法续期`,
  onNodes: (names, nodes) => `${names}（${nodes} 上都有）`,
  headings: {
    certificate: "证书",
    authority: "CA",
    external: "外部管理",
    other: "其他证书",
    path: "路径",
    expires: "到期时间",
    residual: "剩余时间",
    follows: "同步自",
    node: "节点",
    serial: "序列号",
    key: "密钥",
    sans: "SAN",
    origin: "来源",
    kubeconfig: "kubeconfig",
    user: "用户",
    verdict: "状态",
  },
  marks: { ok: "", missing: "!缺失! ", unreadable: "!无法读取! ", broken: "!已损坏! " },
  date: formatDateIso,
  over: "已过期",
  yes: "是",
  no: "否",
  origins: { default: "默认", scan: "扫描发现" },
  kubeletRotates: "（由 kubelet 轮换）",
  kubeletEmbedded: "（内嵌，不会轮换）",
  verdicts: { works: "可用", fails: "不可用", "other-cluster": "其他集群", unknown: "未知" },
  unmanaged: "（无）",
  outsideKubeadm: "（可续期；不在 kubeadm 的列表中）",
  partlyChecked: "仅完成部分检查，已检查的部分未发现问题",
  notChecked: (items, more) => `仅完成部分检查。未检查：${items}${more > 0 ? `，另有 ${more} 项` : ""}`,
  allWell: (certificates, authorities, node, at) =>
    `未发现问题：${node} 上共 ${certificates} 个证书、${authorities} 个 CA（截至 ${formatDateIso(at)}）`,
  firstEnd: (name, notAfter, residual) => `；最早到期的是 ${name}，${formatDateIso(notAfter)}（${residual}）`,
  summary: (counts, node, at, hasWritten) =>
    `${node}：严重 ${counts.critical} 项，警告 ${counts.warning} 项，提示 ${counts.info} 项（截至 ${formatDateIso(at)}）；${hasWritten ? "除创建后又删除的测试对象外，" : ""}未做任何改动`,
  nodes: (names) => (names.length === 1 ? (names[0] ?? "") : `${names.length} 个节点`),
};
