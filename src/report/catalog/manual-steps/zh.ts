// Chinese: the steps that follow a script or runbook.
import { shellQuote } from "../../shell.ts";
import type { manual as englishManual, manualStagesEn } from "./en.ts";

export const manualStagesZh: typeof manualStagesEn = {
  heading: "随后更新 Kubernetes API 对象",
  notSearched: "生成本计划时，未能在 API 中完整搜索过时的副本。",
  withTool:
    "节点上的步骤不会修改 Kubernetes API 对象。API 可用后，以下命令会搜索 API、更新选中的对象并重启工作负载：",
  withoutTool: "如果没有 Perennial，请在控制平面节点上依次执行以下操作。",
  clusterInfo: "更新 cluster-info：",
  objects: (names) => `替换以下对象中过时的证书及其私钥：${names.join("、")}`,
  restart:
    "重启以下工作负载。CA 续期后，请先等待 kube-root-ca.crt 更新为新证书。没有控制器的 Pod 删除后不会重建：",
  stopFirst: (name) =>
    `请先停止 ${name} 的 Pod（Deployment 可缩容到 0），等旧 Pod 消失后再启动新 Pod。滚动更新可能使两个进程同时写入其数据卷。`,
  checkVolumes:
    "对于向 PVC 或 hostPath 写入数据的 Deployment，请勿使用 kubectl rollout restart。请将其缩容到 0，等 Pod 消失后再恢复副本数。",
  findWorkloads:
    "列出工作负载，并用 kubectl rollout restart 重启其中访问 API 的工作负载，先重启 kube-proxy。重启会删除 emptyDir 卷和通用临时卷：",
};

export const manual: typeof englishManual = {
  heading: "运行成功之后，请按以下顺序手动处理（本次运行不会更新 API 中的这些副本）",
  step: "手动步骤",
  title: (object, { certificate, key }, slot) => `${object} 的 ${certificate} 与 ${key}：${slot} 的副本`,
  where: ({ store, role, node, files }) =>
    store === "cluster-credential" && role !== "global"
      ? `在 global 集群的控制平面节点上执行；先把 ${node} 的 ${shellQuote(files.certificate)} 与 ${shellQuote(files.key)} 复制过去（权限 0600），并让 crt 与 key 指向它们`
      : `在 ${node} 上，于权限 0700 的目录中执行`,
  stop: ({ store, oldSerialHex }) =>
    [
      `找不到该对象${store === "config-map" ? "（说明不是 global 集群：跳过此步）" : ""}`,
      `先显示的序列号既不是 ${oldSerialHex === null ? "被替换证书的序列号" : oldSerialHex.toUpperCase()}（被替换的证书），也不等于随后显示的序列号（表示已完成）：主体为 kube-apiserver-etcd-client 的是其他控制平面节点的副本，可以继续；主体为其他名称的（TKEStack 1.3.0 起自行签发，有效期 100 年）跳过此步`,
      "kubectl replace 报告 Conflict：对象已被并发修改，请重做此步",
      ...(store === "config-map"
        ? [
            "mounts.txt 中有带数据卷的 Deployment：在执行最后一条命令前删除该行，将其缩容到 0，等 Pod 消失后再恢复副本数",
          ]
        : []),
    ].join("；"),
  expected: ({ store }) =>
    store === "config-map"
      ? "最后显示的序列号与第二次显示的相同；挂载该 ConfigMap 的所有 Pod 均已重启（先重启 API Pod）"
      : "最后显示的序列号与第二次显示的相同；TKEStack 1.3.0 起在下次更新集群时也会自行写入",
  undo: (command) => `${command}；该文件含私钥，集群恢复健康后请删除`,
  stopLabel: "停止条件",
  expectedLabel: "预期",
  undoLabel: "回滚",
  left: (objects, report) => `以下副本仍是旧证书：${objects}。命令见上面的计划，以及：${report}`,
};
