// Chinese: the list and the details of runs.
import { formatDateIso } from "../../time.ts";
import type { afterCaRenewalEn, runs as english } from "./en.ts";

export const afterCaRenewalZh: typeof afterCaRenewalEn = {
  summary: (notAfter, hasExpired) =>
    hasExpired
      ? `集群尚未完全恢复。运行中的 Pod 和 ConfigMap cluster-info 仍持有已于 ${formatDateIso(notAfter)} 过期的旧 CA 证书：kube-proxy 等集群内客户端无法访问 API，Service 的变更不会生效，kubeadm join 会失败。`
      : `还剩一步。运行中的 Pod 和 ConfigMap cluster-info 仍持有旧的 CA 证书：从 ${formatDateIso(notAfter)} 起，kube-proxy 等集群内客户端将无法访问 API，kubeadm join 将失败。`,
  renew: (command) => `下一步，在运行中的集群上更新 cluster-info 并重启受影响的 Pod：${command}`,
  verify: (command) => `下一步，列出受影响的 Pod：${command}`,
};

function equal(unchanged: number): string {
  return unchanged === 0 ? "" : `，另有 ${unchanged} 个已是最新`;
}

export const runs: typeof english = {
  states: {
    "running-or-crashed": "运行中或已中断",
    succeeded: "成功",
    "rolled-back": "已回滚",
    "rolling-back": "回滚中",
    closed: "已关闭",
    abandoned: "已放弃",
  },
  date: (at) => formatDateIso(at),
  none: "本节点没有运行记录",
  columns: ["运行", "开始时间", "状态", "操作人", "步骤", "工单"],
  labels: {
    run: "运行",
    state: "状态",
    failed: "失败",
    started: "开始",
    ended: "结束",
    by: "操作人",
    plan: "计划",
    ticket: "工单",
    reason: "原因",
    issued: "签发",
    objects: "对象",
    steps: "步骤",
  },
  atStep: (step) => `在 ${step}`,
  undone: (count) => `，${count} 步已回滚`,
  notBegun: (count, first) => `自 ${first} 起 ${count} 步`,
  notEnded: "未结束",
  notWritten: "未写入",
  progress: {
    done: "已完成",
    proved: "已验证",
    begun: "已开始，未记录结果",
    undone: "已回滚",
    open: "未开始",
  },
  openHint: (resume, rollback) => `${resume} 继续完成，${rollback} 回滚到运行前`,
  liveness: { running: "运行中", interrupted: "已中断", rollbackInterrupted: "回滚已中断" },
  follow: {
    subject: (run, cluster) =>
      `${cluster === null ? "" : `集群 ${cluster} 的`}${run === null ? "操作" : `运行 ${run} `}`,
    running: (subject, p) => `${subject}仍在进行（pid ${p.pid}，由 ${p.user} 于 ${p.since} 发起）。`,
    ended: (subject, at, exitCode) =>
      `${subject}已于 ${at} ${exitCode === 0 ? "完成" : `结束，退出码为 ${exitCode}`}。`,
    interrupted: (subject) => `${subject}已中断。`,
    missed: (command) => `当时终端已断开。查看结果和后续步骤：${command}`,
    directory: (path) => `以下命令和路径均相对于目录 ${path}`,
    continues: (command) => `运行仍在继续。再次跟踪：${command}`,
    killed: "进程未给出结果就已结束，通常是因为进程被终止或机器重启",
    resume: (command) => `完成该运行：${command}`,
    none: "未找到已保存的运行输出。输出只保存在发起运行的机器上，且只有发起运行的用户可以查看",
    list: (command) => `列出运行：${command}`,
  },
  shortProgress: {
    timed: (text, seconds) => `${text}（${seconds} 秒）`,
    verified: (text) => `${text}，验证通过`,
    restarted: (processes, nodes) => `已重启 ${nodes === "" ? "" : `${nodes} 上的 `}${processes}`,
    reloaded: (processes, nodes) => `${nodes === "" ? "" : `${nodes} 上的 `}${processes} 已重新加载证书`,
    renewed: (nodes) => `${nodes} 已续期并通过验证`,
    updated: (nodes) => `${nodes} 已更新并通过验证`,
    api: (objects, workloads) => `已更新 ${objects} 个对象，重启 ${workloads} 个工作负载`,
    waiting: (names) => (names === "" ? "仍在执行" : `仍在等待 ${names}`),
    took: (seconds) => `用时 ${seconds} 秒`,
    finished: (seconds) => `本次运行已完成，共用时 ${seconds} 秒`,
  },
  events: {
    started: (run) => `运行 ${run} 开始`,
    resumed: (run) => `继续运行 ${run}`,
    phases: {
      issue: (count) => `已在内存中签发 ${count} 个证书`,
      install: (count) => `已加载 ${count} 个已签发的证书及对应的 CSR 私钥`,
      take: (count) => `已加载 ${count} 个有效证书，供其副本使用`,
      "back-up": (count, folder) => `${count} 个文件已备份到 ${folder}`,
      stage: (count, unchanged) => `${count} 个文件已暂存并通过验证${equal(unchanged)}`,
      swap: (count, unchanged) => `已替换 ${count} 个文件${equal(unchanged)}`,
      remove: (count) => `已删除 ${count} 个文件`,
    },
    archived: (file, bytes, recipients) =>
      `已为 ${recipients} 个接收者加密并回读校验：${file}，${bytes} 字节`,
    cutOff: (done, steps) => `已完成 ${done}/${steps} 步`,
    renewed: (name, serial, notAfter) =>
      `${name} 续期完成：序列号 ${serial}，有效期至 ${formatDateIso(notAfter)}`,
    swept: (paths) =>
      `已清除中断的运行留下的文件：${paths.length > 3 ? `${paths.length} 个` : paths.join("、")}`,
    failed: (step, code) =>
      code === "interrupted"
        ? "收到信号，已停止"
        : `${step === "" ? "已停止" : `步骤 ${step} 失败`}，原因见下文（${code}）`,
    rollback: (run, isFailure) => (isFailure ? `运行 ${run} 失败，正在回滚` : `运行 ${run}：正在回滚`),
    restored: (count) => `已恢复 ${count} 个文件`,
    untouchedEnded: (run) => `运行 ${run} 在改动任何文件之前就已中断：已将其结束，现在开始本次运行`,
    lockNotReleased: (code) => `未能释放锁（${code}）；下一条命令会发现持有者已退出并接管`,
  },
};
