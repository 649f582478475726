// Chinese: errors about the daemon and its requests.
import type { RequestConflict } from "../../../core/model/faults.ts";
import type { Translation } from "../topic.ts";
import type { RequestFaultWords } from "../types.ts";
import type { daemonWords as englishWords } from "./en.ts";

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
  "nothing-to-do": (detail) => `该操作不会更改集群 ${detail}`,
  "already-approved": (detail) => `${detail} 已批准过该更改`,
  "risk-not-accepted": () => "请求未确认此更改的风险",
  "not-allowed": () => "该计划会停止 etcd 和 API 服务器，但审批时未允许停机",
  "no-such-start": (detail) => `${detail} 不是该计划可选的开始时间`,
  "run-over": (detail) => `运行 ${detail} 已结束`,
  "nothing-open": (detail) => `${detail} 没有中断的运行`,
  "nothing-pending": (detail) => `${detail} 没有待审批的继续或回滚请求`,
  "file-invalid": (detail) => `集群 ${detail} 的文件无效，无法开始运行`,
  "nothing-paused": (detail) => `集群 ${detail} 没有导致自动续期暂停的失败运行`,
  "scan-only": (detail) => `集群 ${detail} 的集群文件只有 kubeconfig，守护进程无法为其控制平面续期`,
  "plan-pending": (detail) => `集群 ${detail} 的计划尚未生成`,
  busy: (detail) => `集群 ${detail} 的另一次运行正在执行`,
};

export const daemonWords: Translation<typeof englishWords> = {
  errors: {
    "request-refused": {
      meaning: "守护进程拒绝了 HTTP 请求，原因可能是未认证、无权限或格式错误。",
      message: ({ fault, detail }) => requestFaults[fault](detail),
      actions: {
        "sign-in": "请在页面上登录；脚本请用 HTTP 基本认证发送用户名和密码（curl --user NAME）",
        "check-users": "用户列在 web 配置文件的 basic_auth_users 中",
        "trust-proxy": "如果请求来自你的反向代理，请用 --trusted-proxy 添加该代理的地址",
        "retry-sso": "请重新登录；如果仍然失败，请检查 Web 配置文件中的 perennial_oidc",
        "bind-group": "请管理员把你所在的组添加到 Web 配置文件的 perennial_oidc.groups 中",
        "request-role": (p) =>
          `请联系拥有该角色的用户，或在 web 配置文件的 perennial_roles 中设置 NAME: ${p.role}`,
        "send-csrf-token":
          "请刷新页面后重试；脚本请把 GET /api/session 返回的 csrf 作为 X-CSRF-Token 请求头发送",
        "retry-later": (p) => `请在 ${p.seconds} 秒后重试`,
        "localhost-only": "未配置用户时，守护进程只接受发往 localhost 的请求",
        "read-api-page": "未做任何更改；docs/zh/daemon/authentication.md 列出了每种请求",
        "reload-removed": "该条目可能在页面加载后已被删除，请刷新页面",
      },
    },
    "web-pair-unusable": {
      meaning: "守护进程无法使用其 TLS 证书和私钥。",
      message: ({ certificate, key, cause }) =>
        `守护进程无法使用证书 ${certificate} 和私钥 ${key} 提供服务：${cause}`,
      actions: {
        "compare-public-keys": "检查私钥与证书是否匹配：输出的两行必须相同",
      },
    },
    "listen-refused": {
      meaning: "未配置 TLS 和用户时，守护进程不会监听其他机器可访问的地址。",
      message: ({ address, path, lacks }) =>
        `其他机器可以访问 ${address}，而${path === "" ? "没有配置 TLS 和用户的 Web 配置文件" : lacks === "tls" ? `${path} 中没有 tls_server_config：密码将以明文传输` : `${path} 中没有 basic_auth_users：任何人都可以续期证书`}`,
      actions: {
        "listen-locally": "只供本机访问时，请加上 --listen 127.0.0.1:9793",
      },
    },
    "web-restart-needed": {
      meaning: "启用或停用身份认证、TLS 或客户端证书需要重启守护进程。",
      message: ({ path }) => `${path} 开启或关闭了身份认证、TLS 或客户端证书，需要重启守护进程才能生效`,
      actions: {
        "restart-daemon": "请重启守护进程；进行中的运行不会中断",
      },
    },
    "not-now": {
      meaning: "集群、计划或运行的当前状态不允许该请求。",
      message: ({ why, detail }) => notNow[why](detail),
      actions: {
        "reopen-plans": "请重新打开计划列表；未做任何更改",
        "use-plan-id": "请从所属集群的页面打开该计划，或从 GET /api/plans 获取它的 id；未做任何更改",
        "renew-early": "如仍需续期，请在集群页面选择“提前续期”；脚本请添加 ?early=true",
        "allow-outage":
          "请在计划页面勾选允许 etcd 和 API 服务器暂时不可用的选项，或选择不需要 Kubernetes API 的时间",
        "choose-start": "请刷新页面，并从显示的开始时间中选择",
        "open-run-page": "运行详情页显示了结果和回滚方法",
        "reload-last-run": "请刷新页面：其中显示了上一次运行的结果",
        "ask-other-approver": "请另一位用户批准；批准计划时须选择相同的开始时间",
        "accept-risk": "请在仪表板上阅读并确认警告；脚本请将 allowed 设为 true",
        "fix-cluster-file": "请更正集群页面显示的错误后重试",
        "await-run": "请等待进行中的运行结束，或在仪表板的运行详情页停止它",
        "check-replicas": "请确认 --selector 匹配该集群的守护进程正在运行；它生成计划后，计划即会显示",
      },
    },
    "tool-failed": {
      meaning: "守护进程启动的 `perennial` 命令失败。",
      message: ({ command, said }) => `perennial ${command} 失败：${said}`,
      actions: {
        "run-in-terminal": "如需查看详情，请在终端中执行失败的命令",
      },
    },
    "name-shared": {
      meaning: "守护进程目录中的两个集群文件使用了相同的集群名称。",
      message: ({ path, other, name }) =>
        `${path} 与 ${other} 的 name 相同：${name}；两者的运行会存放在同一目录`,
      actions: {
        "rename-cluster": (p) => `请在 ${p.path} 中设置另一个 name:；守护进程会在几秒内重新加载`,
      },
    },
    "state-not-written": {
      meaning: "无法写入守护进程状态目录中的文件。",
      message: ({ path, cause }) => `无法写入 ${path}：${cause}`,
      actions: {
        "check-state-directory": "检查守护进程的状态目录及其所在磁盘",
      },
    },
    "database-unavailable": {
      meaning: "守护进程无法访问或写入其数据库。",
      message: ({ cause }) => `守护进程的数据库不可用：${cause}`,
      actions: {
        "restore-daemon-database":
          "请确认 PostgreSQL 正在运行；未使用 --database 时，请确认状态目录有可用空间。然后重试该请求",
      },
    },
    "database-too-new": {
      meaning: "守护进程的数据库已被更新的版本迁移。",
      message: ({ found, supported }) =>
        `守护进程数据库的结构版本为 ${found}，而此版本的程序最高支持 ${supported}`,
      actions: {
        "upgrade-daemon": "请升级此守护进程，或恢复升级前的数据库备份",
      },
    },
    "daemon-runs": {
      meaning: "另一个守护进程正在使用同一状态目录。",
      message: ({ path, pid }) => `另一个守护进程正在使用 ${path}，进程 ${pid}`,
      actions: {
        "stop-other-daemon": "请先停止另一个守护进程，或用 --state-dir 指定其他状态目录",
      },
    },
    "listen-failed": {
      meaning: "守护进程无法监听指定地址。",
      message: ({ address, cause }) => `守护进程无法监听 ${address}：${cause}`,
      actions: {
        "find-port-user": "查看哪个程序占用了该端口",
        "listen-elsewhere": "请用 --listen 指定其他地址",
      },
    },
  },
  actions: {
    "open-tunnel": "如需从其他机器访问仪表板，请先建立 SSH 隧道，再打开 http://localhost:9793",
    "add-web-config":
      "如需允许其他主机访问，请加上 --web-config FILE，并配置 tls_server_config 和 basic_auth_users（docs/zh/daemon/authentication.md）",
  },
};
