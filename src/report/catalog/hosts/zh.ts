// Chinese: errors about SSH connections to nodes.
import { faultReasons } from "../../../core/model/fault-reasons.ts";
import { reasons } from "../reasons/zh.ts";
import type { Translation } from "../topic.ts";
import type { hostsWords as englishWords } from "./en.ts";

export const hostsWords: Translation<typeof englishWords> = {
  errors: {
    "ssh-missing": {
      meaning: "本机未安装连接主机所需的程序（例如 `ssh`）。",
      message: (p) => `无法连接 ${p.host}：本机未安装 ${p.program}`,
      actions: {
        "install-ssh": "安装 OpenSSH 客户端",
        "install-ssh-rpm": "或用 yum 安装 OpenSSH 客户端",
      },
    },
    "host-key-unknown": {
      meaning: "主机的 SSH 密钥未知。",
      message: (p) =>
        p.keys
          ? `${p.keys.length} 个节点的主机密钥未知：${p.keys.map((key) => `${key.host}（${key.address}）${key.keyType} ${key.fingerprint}`).join("、")}；未发送任何凭据或命令`
          : `${p.host}（${p.address}）的主机密钥未知：${p.keyType} ${p.fingerprint}；未发送任何凭据或命令`,
    },
    "host-key-changed": {
      meaning: "主机的 SSH 密钥与已知的不同。",
      message: (p) =>
        `${p.host}（${p.address}）的主机密钥与本机记录的不同` +
        `${p.file === null ? "" : `（${p.file} 第 ${p.line} 行）`}：现在是 ${p.keyType} ${p.fingerprint}；未发送任何凭据或命令`,
      actions: {
        "reinstalled-or-attacked": "该主机已重装，或正遭受中间人攻击",
        "forget-host-key": "仅当新主机密钥的指纹正确时，从 known_hosts 中删除旧密钥",
      },
    },
    "login-refused": {
      meaning: "SSH 认证失败。",
      message: (p) => `${p.host} 的 SSH 认证失败：${p.detail}`,
      actions: {
        "accepted-methods": (p) => `服务器接受的认证方式：${p.methods.join("、")}`,
        "list-agent-keys": "SSH 用户和密钥在 ~/.ssh/config 或 cluster.yaml 中设置；列出 SSH agent 中的密钥",
        "ask-ssh-password": (p) => `或使用 SSH 密码：${p.option}（-k）只询问一次，用于所有节点`,
      },
    },
    "host-unreachable": {
      meaning: "无法通过 SSH 连接主机。",
      message: (p) => `无法连接 ${p.host}：${reasons[faultReasons[p.reason]]}（${p.detail}）`,
      actions: { "resume-when-reachable": "该运行需要此节点；节点恢复连接后，继续该运行" },
    },
    "host-unfit": {
      meaning: "主机缺少必需的程序（例如 `sh`）。",
      message: (p) =>
        `${p.host} 上缺少必需的程序：${p.missing.join("、")}${p.detail === "" ? "" : `（${p.detail}）`}`,
      actions: {
        "host-requirements": "该主机只需要 POSIX sh 和 coreutils（或 busybox）",
        "renew-mounted":
          "如果无法安装缺少的程序，请把该主机的文件挂载或复制到本机（保留属主和权限），在本机续期",
      },
    },
    "sudo-refused": {
      meaning: "主机上的 `sudo` 执行失败。",
      message: (p) =>
        `${p.host} 上的 sudo 失败：${reasons[faultReasons[p.reason]]}${p.detail === "" ? "" : `（${p.detail}）`}`,
      actions: {
        "ask-sudo-password": (p) => `请提供 sudo 密码：${p.option}（-K）只询问一次，用于所有节点`,
        "disable-requiretty": "请在远程主机的 /etc/sudoers 中加入 Defaults:USER !requiretty，USER 为登录用户",
        "list-sudo-rights": "查看 SSH 用户的 sudo 权限",
      },
    },
    "host-lost": {
      meaning: "与主机的连接中断，当前操作的结果未知。",
      message: (p) => `与 ${p.host} 的连接中断：${p.reason}`,
      actions: {
        "resume-after-reconnect": "主机恢复连接后，继续该运行，或更新该主机上的操作日志副本",
        "outcome-unknown":
          "无法确定最后一条命令是否已在远程主机上完成；Perennial 重复某个步骤之前会先检查当前状态",
      },
    },
  },
  actions: {
    "show-fingerprints": (p) => `请在 ${p.host} 的控制台上核对主机密钥的指纹是否与上面显示的一致`,
    "accept-host-key": "仅当主机密钥的指纹正确时，用 ssh 连接并输入 yes 以信任该密钥",
    "connect-as-invoking-user":
      "ssh 以 root 身份运行；如需使用自己的密钥和 known_hosts，请在集群文件中将 ssh.asInvokingUser 设为 true",
    "connect-by-hand": "手动测试 SSH 连接",
  },
};
