// Chinese: the progress events of a run, and the list and details of runs.
import { formatDateIso } from "../../time.ts";
import type { runs as english } from "../en/runs.ts";

function equal(unchanged: number): string {
  return unchanged === 0 ? "" : `，另有 ${unchanged} 个本已符合计划`;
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
  events: {
    started: (run) => `运行 ${run} 开始`,
    resumed: (run) => `继续运行 ${run}`,
    phases: {
      issue: (count) => `已在内存中生成 ${count} 个证书`,
      install: (count) => `已取用 ${count} 个已签发的证书及等待它们的私钥`,
      take: (count) => `已取用 ${count} 个有效证书，供其副本使用`,
      "back-up": (count, folder) => `${count} 个文件已保存到 ${folder}`,
      stage: (count, unchanged) => `${count} 个新文件已写在原文件旁并通过校验${equal(unchanged)}`,
      swap: (count, unchanged) => `已替换 ${count} 个文件${equal(unchanged)}`,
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
    rollback: (run, isFailure) =>
      isFailure ? `运行 ${run} 失败，正在恢复原状` : `运行 ${run}：正在恢复原状`,
    restored: (count) => `已恢复 ${count} 个文件`,
    untouchedEnded: (run) => `运行 ${run} 在改动任何文件之前就已中断：已将其结束，现在开始本次运行`,
    lockNotReleased: (code) => `未能释放锁（${code}）；下一条命令会发现持有者已退出并接管`,
  },
};
