// Chinese: why a workload is restarted only if the operator names it.
import type { NamingReason } from "../../../core/model/cluster/workload.ts";

export const restartRisks: Readonly<Record<NamingReason, string>> = {
  "bare-pod": "没有控制器会重建它，因此原地重启其容器",
  job: "它是一次性任务，驱逐会中断其工作",
  "storage-plugin": "它是存储插件，重启可能使其他 Pod 的挂载失效",
  "on-delete": "其更新策略 OnDelete 要求手动重启",
  "empty-dir": "重启会清空可能存有数据的 emptyDir 卷",
};
