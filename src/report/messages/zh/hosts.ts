// Chinese: errors of remote hosts, which are reached over SSH.
import { faultReasons } from "../../../core/model/reasons.ts";
import { type HostErrorCode } from "../en/hosts.ts";
import type { ErrorMessages } from "../types.ts";
import { reasons as said } from "./reasons.ts";

export const hostErrors: ErrorMessages<HostErrorCode> = {
  "ssh-missing": (p) => `无法连接 ${p.host}：本机没有程序 ${p.program}`,
  "host-key-unknown": (p) =>
    `本机不认识 ${p.host}（${p.address}）的主机密钥：${p.keyType} ${p.fingerprint}；未发送任何内容`,
  "host-key-changed": (p) =>
    `${p.host}（${p.address}）的主机密钥与本机记录的不同` +
    `${p.file === null ? "" : `（${p.file} 第 ${p.line} 行）`}：现在是 ${p.keyType} ${p.fingerprint}；未发送任何内容`,
  "login-refused": (p) => `${p.host} 拒绝登录：${p.detail}`,
  "host-unreachable": (p) => `无法连接 ${p.host}：${said[faultReasons[p.reason]]}（${p.detail}）`,
  "host-unfit": (p) =>
    `无法在 ${p.host} 上执行任何操作：缺少 ${p.missing.join("、")}${p.detail === "" ? "" : `（${p.detail}）`}`,
  "sudo-refused": (p) =>
    `${p.host} 上的 sudo：${said[faultReasons[p.reason]]}${p.detail === "" ? "" : `（${p.detail}）`}`,
  "host-lost": (p) => `与 ${p.host} 的连接中断：${p.reason}`,
};
