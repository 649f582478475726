// Chinese: errors about cluster files, profiles and the daemon's settings.
import { listProblems } from "../config-problems/zh.ts";
import type { Translation } from "../topic.ts";
import type { configurationWords as englishWords } from "./en.ts";

export const configurationWords: Translation<typeof englishWords> = {
  errors: {
    "cluster-invalid": {
      meaning: "集群文件未通过校验。",
      message: (p) => listProblems(`${p.path} 不是有效的集群文件：`, p.faults),
      actions: {
        "read-cluster-file-page":
          "集群文件的各个键见 docs/zh/reference/cluster-file.md；为本节点所在的集群生成集群文件",
      },
    },
    "reach-unsupported": {
      meaning: "该命令不支持此节点的连接方式。",
      message: (p) => `节点 ${p.node} 的连接方式是 ${p.reach}，此命令不支持该方式`,
      actions: {
        "run-on-that-node":
          "请在该节点上运行 Perennial，或把节点的文件复制到本机，并在集群文件中为该节点设置 root: DIR",
      },
    },
    "node-is-another": {
      meaning: "为某个节点读取到的文件属于另一个节点。",
      message: (p) => `配置为节点 ${p.node} 的主机实际是 ${p.found}`,
      actions: {
        "correct-node":
          "请在集群文件中更正该节点的名称或地址：名称与 kubectl get nodes 一致。如果两者都正确，则该节点上有其他节点的文件：对于工作节点，请移走 kubelet-client-current.pem 后重新检查",
      },
    },
    "profiles-differ": {
      meaning: "同一集群的节点被识别为不同的发行版。",
      message: (p) => `集群 ${p.cluster} 的节点被识别为不同的发行版：${p.profiles.join("；")}`,
      actions: {
        "set-profile": "请在集群文件中设置 profile 字段",
      },
    },
    "profile-invalid": {
      meaning: "无法解析 profile 参数，通常是 `--set` 的值有误。",
      message: (p) => `profile ${p.profile} 无效：${p.reason}`,
      actions: {
        "list-parameters": "请检查 --set 的值；列出 profile 的参数",
      },
    },
    "profile-unknown": {
      meaning: "没有使用该 ID 的内置 profile。",
      message: (p) => `没有名为 ${p.profile} 的 profile`,
    },
    "profile-file-invalid": {
      meaning: "profile 文件未通过校验。",
      message: (p) => listProblems(`profile 文件 ${p.path} 无效：`, p.faults),
      actions: {
        "correct-profile":
          "请修改 profile 文件（各个键的说明见 docs/zh/distributions/writing-a-profile.md），然后校验",
      },
    },
    "profile-file-unreadable": {
      meaning: "无法读取 profile 文件或其继承的文件。",
      message: (p) =>
        `无法读取 profile 文件 ${p.path}${p.extendedBy === undefined ? "" : `（${p.extendedBy} 继承自该文件）`}：${p.reason}`,
      actions: {
        "restore-profile":
          "请恢复 profile 文件或更正路径；集群文件和 extends 中的相对路径以该文件所在目录为起点",
      },
    },
    "settings-invalid": {
      meaning: "守护进程的 Web 配置或通知配置无效。",
      message: ({ path, faults }) => listProblems(`${path} 无法使用：`, faults),
      actions: {
        "correct-web-config":
          "请修正 Web 配置文件（见 docs/zh/daemon/authentication.md）；修正之前，运行中的守护进程继续使用现有的用户和证书",
        "correct-settings":
          "请修正通知配置文件（见 docs/zh/daemon/automatic-renewals.md）；修正之前，运行中的守护进程继续使用现有设置",
      },
    },
  },
  actions: {
    "list-profiles": "查看可用的 profile",
  },
};
