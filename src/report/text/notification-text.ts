// The texts of notifications that the dashboard does not have, and the output of `serve --test-notify`.
import type { Language } from "../language.ts";

const en = {
  removed: "The cluster file was removed. The cluster is no longer monitored.",
  run: {
    succeeded: "The automatic run succeeded",
    incomplete: "The run finished on the nodes, but did not update all copies in the API",
    interrupted: "The run was interrupted",
    rolledBack: "The run was rolled back",
    failed: "The run failed",
  },
  withProblem: (problem: string, outcome: string) => `${problem.replace(/\.$/, "")}. ${outcome}`,
  withCause: (title: string, cause: string) => `${title}. Cause: ${cause}`,
  approvalNeeded: (title: string) => `Another approval is needed: ${title}`,
  approvals: (count: number, required: number, names: readonly string[]) =>
    `${count} of ${required} approvals (${names.join(", ")}).`,
  test: "This is a test message. No action is needed.",
  accepted: (receiver: string) => `${receiver}: test message accepted`,
  failed: (receiver: string, error: string) => `${receiver}: failed to send the test message: ${error}`,
  needsConfig: "--test-notify requires --notify FILE",
};

const zh: typeof en = {
  removed: "集群文件已删除，不再监控该集群。",
  run: {
    succeeded: "自动运行成功",
    incomplete: "运行已在节点上完成，但未更新 API 中的全部副本",
    interrupted: "运行被中断",
    rolledBack: "运行已回滚",
    failed: "运行失败",
  },
  withProblem: (problem, outcome) => `${problem.replace(/。$/, "")}。${outcome}`,
  withCause: (title, cause) => `${title}。原因：${cause}`,
  approvalNeeded: (title) => `还需其他用户批准：${title}`,
  approvals: (count, required, names) => `已批准 ${count}/${required}（${names.join("、")}）。`,
  test: "这是一条测试消息，无需处理。",
  accepted: (receiver) => `${receiver}：测试消息已被接收`,
  failed: (receiver, error) => `${receiver}：测试消息发送失败：${error}`,
  needsConfig: "--test-notify 需要与 --notify FILE 一起使用",
};

export function notificationMessages(lang: Language): typeof en {
  return lang === "zh" ? zh : en;
}
