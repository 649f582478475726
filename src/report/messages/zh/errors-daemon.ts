// Chinese: errors of `perennial serve`.
import { faultLine } from "./errors-clusters.ts";
import type { RequestConflict } from "../../../core/model/faults.ts";
import type { ErrorMessages, RequestFaultWords } from "../types.ts";

const requestFaults: RequestFaultWords = {
  insecure: (url) => `该请求未加密，也不是来自受信任的代理；请使用 ${url}`,
  proxied: () => "守护进程未配置用户，因此拒绝经代理转发的请求",
  "sso-failed": (cause) => `单点登录失败：${cause}`,
  "no-role": (user) => `${user} 不属于任何拥有角色的组`,
  "session-needed": () => "不能使用 API 令牌管理令牌",
  "not-signed-in": () => "此操作需要登录",
  "wrong-password": () => "用户名或密码不正确",
  role: (role) => `此操作需要 ${role} 角色`,
  token: () => "请求没有有效的 CSRF 令牌，未做任何改动",
  "too-many": () => "来自该地址的请求过多",
  host: (host) => `${host || "空名称"} 不是本机的主机名`,
  form: (detail) => `请求无效：${detail}`,
  "field-missing": (names) => `请求无效：缺少必填字段：${names}`,
  "field-unknown": (name) => `请求无效：未知字段：${name}`,
  "not-there": (address) => `${address} 不存在`,
};

const notNow: Readonly<Record<RequestConflict, (detail: string) => string>> = {
  answered: () => "该计划已审批，或已被新计划取代",
  "plan-ambiguous": (detail) => `该 ID 是计划校验值，以下多个集群都有校验值相同的计划：${detail}`,
  "nothing-due": (detail) => `集群 ${detail} 没有需要续期的证书`,
  "not-allowed": () => "该计划会停止 etcd 和 API 服务器，但审批时未允许停机",
  "no-such-start": (detail) => `${detail} 不是该计划可选的开始时间`,
  "run-over": (detail) => `运行 ${detail} 已结束`,
  "nothing-open": (detail) => `${detail} 没有中断的运行`,
  "nothing-paused": (detail) => `集群 ${detail} 没有导致自动续期暂停的失败运行`,
  "scan-only": (detail) => `集群 ${detail} 的集群文件只有 kubeconfig，守护进程只扫描该集群`,
  "plan-pending": (detail) => `集群 ${detail} 的计划尚未生成`,
  busy: (detail) => `集群 ${detail} 的另一次运行正在执行`,
};

export const errorsDaemon = {
  "request-refused": ({ fault, detail }) => requestFaults[fault](detail),
  "settings-invalid": ({ path, faults }) => [`${path} 无法使用：`, ...faults.map(faultLine)].join("\n"),
  "web-pair-unusable": ({ certificate, key, cause }) =>
    `守护进程无法使用证书 ${certificate} 和私钥 ${key} 提供服务：${cause}`,
  "listen-refused": ({ address, path, lacks }) =>
    `其他机器可以访问 ${address}，而${path === "" ? "没有配置 TLS 和用户的 Web 配置文件" : lacks === "tls" ? `${path} 中没有 tls_server_config：密码将以明文传输` : `${path} 中没有 basic_auth_users：任何人都可以续期证书`}`,
  "web-restart-needed": ({ path }) => `${path} 开启或关闭了 TLS 或客户端证书，需要重启守护进程才能生效`,
  "not-now": ({ why, detail }) => notNow[why](detail),
  "tool-failed": ({ command, said }) => `perennial ${command} 失败：${said}`,
  "name-shared": ({ path, other, name }) =>
    `${path} 与 ${other} 的 name 相同：${name}；两者的运行会存放在同一目录`,
  "state-not-written": ({ path, cause }) => `无法写入 ${path}：${cause}`,
  "database-unavailable": ({ cause }) => `守护进程的数据库不可用：${cause}`,
  "database-too-new": ({ found, supported }) =>
    `守护进程数据库的结构版本为 ${found}，而此版本的程序最高支持 ${supported}`,
  "daemon-runs": ({ path, pid }) => `另一个守护进程正在使用 ${path}，进程 ${pid}`,
  "listen-failed": ({ address, cause }) => `守护进程无法监听 ${address}：${cause}`,
} satisfies Partial<ErrorMessages>;
