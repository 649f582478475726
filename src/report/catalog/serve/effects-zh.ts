// Chinese: the effect of a problem on its cluster, with which a row of the overview begins.
import type { CallEffect } from "../../../core/model/cluster/in-cluster.ts";
import { localTime } from "../../local-time.ts";
import { rejectsNewPods } from "./cluster-status.ts";
import type { effectsEn } from "./effects-en.ts";

const day = (at: number, now: number): string => localTime(now, "zh").day(at);

function requests(effect: CallEffect): string {
  if (effect.code === "api-unavailable") return `API ${effect.groupVersion} 不可用。`;
  if (effect.code === "conversion-fails") return `${effect.resource} 的部分版本无法读写。`;
  if (effect.code === "none") return "没有请求受到影响。";
  const { resources, isPartial } = effect;
  if (rejectsNewPods(effect))
    return isPartial ? "无法创建与故障 Webhook 匹配的 Pod。" : "无法创建 Pod：Webhook 调用失败。";
  const [first = "*", ...others] = resources;
  const targets = first === "*" ? "" : `${first} ${others.length > 0 ? "等资源" : ""}的`;
  return `${targets}部分请求被拒绝：Webhook 调用失败。`;
}

export const effectsZh: typeof effectsEn = {
  down: "控制平面不可用。",
  failing: "控制平面出现故障。",
  requests,
  failsWithoutRenewal: (at, now) => `如不续期，控制平面将从 ${day(at, now)}起出现故障。`,
  clientsFailWithoutRenewal: (at, now) => `如不续期，部分连接将从 ${day(at, now)}起失败。`,
  failsWithoutRestart: (at, now) => `如不重启，部分连接将从 ${day(at, now)}起失败。`,
  mayFail: "部分客户端或组件可能无法连接。",
  nodesAffected: "部分节点上的 Pod 可能无法启动或访问。",
  blocked: "无法开始续期或修复。",
  kubeletCalls: "部分节点的日志、exec 和指标可能不可用。",
  webhookSkipped: "请求未经 Webhook 检查即被接受。",
  backendAtRisk: "对 Webhook 或聚合 API 的调用可能失败。",
  workloadsMayFail: "部分工作负载或客户端可能无法连接。",
  partlyChecked: "仅完成部分检查：证书过期可能无法被发现。",
  nodesUnknown: (count) => `${count} 个节点状态未知。`,
  unknown: "集群状态未知。",
  noPlan: "无法生成计划。",
};
