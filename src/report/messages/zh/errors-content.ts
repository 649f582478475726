// Chinese: errors in file contents: DER, PEM, keys, YAML and profiles.
import type { ErrorMessages } from "../types.ts";

/** Matches a list of names only, such as `RSA-2048, ECDSA-P256`. */
const isList = /^[\w.-]+(?:[,、] ?[\w.-]+)+$/;

export const errorsContent = {
  "der-malformed": (p) => `DER 在第 ${p.offset} 字节处无效：${p.reason}`,
  "pem-malformed": (p) => `PEM 在第 ${p.line} 行无效：${p.reason}`,
  "certificate-malformed": (p) => `不是有效的证书：${p.reason}`,
  "key-malformed": (p) => `不是有效的私钥：${p.reason}`,
  "key-encrypted": (p) => `私钥已加密（${p.format}），无法使用`,
  "key-unsupported": (p) => `不支持 ${p.algorithm} 类型的密钥`,
  "issue-refused": (p) => `签发证书失败：${p.reason}`,
  "value-invalid": (p) =>
    `${p.what}${/[A-Za-z]$/.test(p.what) ? " " : ""}${p.value === "" ? "为空" : `的值 ${p.value} 无效`}，应为${/^[\x20-\x7e]/.test(p.expected) ? " " : ""}${isList.test(p.expected) ? p.expected.replaceAll(", ", "、") : p.expected}`,
  "yaml-malformed": (p) => `YAML 在第 ${p.line} 行无效：${p.reason}`,
  "kubeconfig-malformed": (p) => `不是有效的 kubeconfig：${p.reason}`,
  "splice-unsafe": (p) => `无法在不影响文件其他部分的情况下编辑：${p.reason}`,
  "manifest-malformed": (p) => `不是有效的静态 Pod 清单：${p.reason}`,
  "profile-invalid": (p) => `profile ${p.profile} 无效：${p.reason}`,
  "profile-unknown": (p) => `没有名为 ${p.profile} 的 profile`,
} satisfies Partial<ErrorMessages>;
