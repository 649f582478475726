// Chinese: the availability of the API and of workloads during restarts.
import type { InterruptionCause } from "../../../core/model/cluster/api-endpoint.ts";
import type { endpointNotices as englishNotices, endpointWords as englishWords } from "./en.ts";

const causes: Readonly<Record<InterruptionCause, string>> = {
  "single-server": "本计划不包含其他 API 服务器，也不会迁移虚拟 IP",
  "node-address":
    "该地址位于此节点，且未发现管理它的 kube-vip 静态 Pod 或 keepalived；使用负载均衡器或虚拟 IP 可避免中断",
  "no-standby": "没有其他控制平面节点可接管此虚拟 IP；请检查这些节点上的 kube-vip 或 keepalived",
  routed: "kube-vip 以路由方式通告该地址，Perennial 无法撤回该路由",
  "used-for-ssh": "集群文件通过该虚拟 IP 连接此节点，因此不能迁移它；请改用节点自己的地址",
  "keepalived-uncontrolled":
    "此虚拟 IP 只能由 keepalived 自身的健康检查触发切换；keepalived 以 systemd 单元运行，或以各节点均配置了 nopreempt 和 state BACKUP 的静态 Pod 运行时，Perennial 才能迁移它",
  "changed-since-run": "该次运行未记录此虚拟 IP，或其配置在运行之后已更改，回滚时可能无法迁移它",
  "manual-run": "脚本和操作手册不会迁移虚拟 IP；请在每次重启前自行迁移",
};

const maxNames = 8;

function listSome(names: readonly string[]): string {
  return `${names.slice(0, maxNames).join("、")}${names.length > maxNames ? ` 等 ${names.length} 个` : ""}`;
}

export const endpointNotices: typeof englishNotices = {
  "api-endpoint": ({ endpoint, kind }) =>
    ({
      "kube-vip": `API 端点 ${endpoint} 是 kube-vip 的虚拟 IP：停止 API 服务器或 kube-vip 前会先将其迁移到其他节点，客户端将重新连接`,
      keepalived: `API 端点 ${endpoint} 是 keepalived 的虚拟 IP：停止 API 服务器前会先停止该节点的 keepalived，之后再启动；它的所有地址都会迁移，客户端将重新连接`,
      "load-balancer": `API 端点 ${endpoint} 是负载均衡器：每次重启 API 服务器后都会检查该端点`,
      "local-proxy": `API 端点 ${endpoint} 是各节点上的本地代理：API 服务器重启期间，会用一条临时 iptables 规则拒绝其他主机的连接，直到它就绪，随后检查其中一个代理`,
      unknown: `无法确定 API 端点 ${endpoint} 指向何处，API 服务器重启期间它可能不可用；请确认节点能解析该名称，并已安装 ip 命令`,
    })[kind],
  "api-interrupted": ({ endpoint, nodes, because }) =>
    `${nodes.join("、")} 上的 kube-apiserver 重启期间，${endpoint === null ? "该节点的 API" : `API 端点 ${endpoint}`} 不可用：${causes[because]}`,
  "endpoints-unknown": ({ reason }) =>
    `无法检查客户端如何访问 API，API 服务器重启期间它可能不可用（${reason}）`,
  "load-balancer-settings": ({ pauseSeconds, commands, isByHand }) =>
    `每次重启 API 服务器时，${isByHand ? "请自行" : "Perennial 将"}${[
      ...(commands ? [`在重启前执行 \`${commands.remove}\`，重启后执行 \`${commands.add}\``] : []),
      ...(pauseSeconds > 0 ? [`等待 ${pauseSeconds} 秒再处理下一个节点`] : []),
    ].join("，并")}`,
  "only-endpoints": ({ names }) =>
    `以下 Service 的就绪端点都位于同一节点，该节点的 kubelet 重启时可能短暂不可用：${listSome(names)}`,
  "budget-exceeded": ({ names }) =>
    `kubelet 重启时，被短暂标记为未就绪的 Pod 数可能超出以下干扰预算：${listSome(names)}`,
  "kubelet-risks-unknown": ({ reason }) =>
    `无法检查 kubelet 重启是否会中断 Service 或超出干扰预算（${reason}）`,
};

export const endpointWords: typeof englishWords = {
  summary: (nodes) => `中断：    ${nodes} 上的 kube-apiserver 重启期间 API 不可用；详见注意事项`,
  moved: (address, from, to) => `虚拟 IP ${address} 已从 ${from} 迁移到 ${to}`,
  removed: (node) => `已将 ${node} 移出负载均衡器`,
  added: (node) => `已将 ${node} 加入负载均衡器`,
  verified: (endpoint, node) => `${node} 重启后，API 端点 ${endpoint} 工作正常`,
  warning: (text) => `警告：${text}`,
  problem: ({ problem, node, subject, reason }) =>
    ({
      "not-moved": `没有 API 服务器健康的节点接管虚拟 IP ${subject}，${node} 上的重启会中断 API`,
      "not-healthy": `${node} 上的 ${subject} 未通过健康检查，因此未将其重新加入 API 端点`,
      unreachable: `无法从节点访问 API 端点 ${subject}`,
      "backend-unused": `经 ${subject} 的测试连接均未到达 ${node} 上已重启的 API 服务器`,
      "only-backend": `经 ${subject} 的测试连接全部到达 ${node}；若该端点不能故障转移，此次重启会中断 API`,
      "command-failed": `对 ${node} 执行集群文件中的 ${subject} 失败`,
      "not-started": `${node} 上的 ${subject} 可能仍处于停止状态；其 API 服务器恢复健康后，请继续此任务，或在该节点执行：systemctl start ${subject}`,
      "not-added": `${node} 可能尚未重新加入负载均衡器；其 API 服务器恢复健康后，请继续此任务，或自行执行 ${subject}`,
    })[problem] + (reason === "" ? "" : `（${reason}）`),
};
