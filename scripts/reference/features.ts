// The rows of docs/compatibility.md, and the end-to-end cases that decide each of them.
import type { Scenario } from "../e2e/matrix.mjs";

export const features = {
  recover: { page: "guides/recover.md", en: "Recover an expired cluster", zh: "恢复证书过期的集群" },
  renew: { page: "guides/renew.md", en: "Renew before expiry", zh: "在过期前续期" },
  renewCa: { page: "guides/renew-ca.md", en: "Renew a CA", zh: "续期 CA" },
  resume: { page: "guides/resume-and-roll-back.md", en: "Resume or roll back", zh: "继续或回滚" },
  restore: { page: "guides/restore-etcd.md", en: "Restore etcd", zh: "恢复 etcd" },
  check: { page: "guides/check.md", en: "Check, verify and diagnose", zh: "检查、验证与诊断" },
  rotate: { page: "guides/rotate.md", en: "Rotate keys", zh: "轮换密钥" },
  copies: {
    page: "guides/other-certificates.md",
    en: "Update copies and other certificates",
    zh: "更新副本和其他证书",
  },
  webhooks: { page: "guides/in-cluster.md", en: "Check and repair webhooks", zh: "检查并修复 Webhook" },
  kubeconfigs: {
    page: "guides/kubeconfigs.md",
    en: "Refresh and issue kubeconfigs",
    zh: "刷新和签发 kubeconfig",
  },
  kubelets: {
    page: "guides/kubeconfigs.md",
    en: "Manage kubelet serving certificates",
    zh: "管理 kubelet 服务端证书",
  },
  addresses: { page: "guides/addresses.md", en: "Change an address or the endpoint", zh: "变更地址或端点" },
  daemon: { page: "daemon/setup.md", en: "Run the daemon and the dashboard", zh: "运行守护进程和仪表板" },
  kubespray: { page: "distributions/README.md", en: "Kubespray's layout", zh: "Kubespray 布局" },
  systemd: {
    page: "distributions/README.md",
    en: "kubeasz's layout (systemd)",
    zh: "kubeasz 布局（systemd）",
  },
  tkestack: { page: "distributions/tkestack.md", en: "TKEStack", zh: "TKEStack" },
  tos: { page: "distributions/tos.md", en: "Transwarp TOS", zh: "Transwarp TOS" },
  hosted: { page: "distributions/hosted.md", en: "Hosted meshes and Karmada", zh: "托管网格与 Karmada" },
} as const;

export type Feature = keyof typeof features;

/** A scenario's main feature, followed by the cases that test another one. A renamed case therefore still counts in some row. */
type Coverage = readonly [Feature, ...(readonly [RegExp, Feature])[]];

/** Null marks a scenario that runs no Kubernetes, and so is evidence for none of its versions. */
export const coverage: Readonly<Record<Scenario, Coverage | null>> = {
  production: ["renew", [/\bCAs\b/, "renewCa"], [/recovered/, "recover"], [/Secret/, "copies"]],
  dashboard: ["daemon"],
  approvals: ["daemon"],
  "kubelet-serving": ["kubelets"],
  addresses: ["addresses"],
  kubespray: ["kubespray"],
  systemd: ["systemd"],
  "readme-recovery": ["recover", [/one node at a time/, "renew"]],
  recovery: ["recover", [/about to expire/, "renew"]],
  maintenance: ["renew", [/\bCAs\b/, "renewCa"], [/killed|rollback/, "resume"]],
  availability: ["renew"],
  endpoints: ["renew"],
  timer: ["renew"],
  rotate: ["rotate"],
  "rotate-faults": ["rotate"],
  "rotate-production": ["rotate", [/Kubespray/, "kubespray"]],
  upgrade: ["rotate", [/renewal/, "resume"]],
  "rotate-jwks": ["rotate"],
  "single-node": [
    "renew",
    [/\bCAs\b/, "renewCa"],
    [/recovered/, "recover"],
    [/kubelet/, "kubelets"],
    [/healthy|reported as down/, "check"],
    [/no profile lists/, "copies"],
  ],
  "restore-etcd": ["restore"],
  guides: [
    "check",
    [/webhook/, "webhooks"],
    [/rotate/, "rotate"],
    [/\bCA\b/, "renewCa"],
    [/copies/, "copies"],
    [/restart/, "renew"],
  ],
  access: ["kubeconfigs"],
  "advice-loop": ["check"],
  "in-cluster": ["webhooks", [/serving CSR/, "kubelets"]],
  "workload-restarts": ["copies"],
  "hosted-mesh": ["hosted"],
  karmada: ["hosted"],
  "on-node": ["check"],
  tkestack: ["tkestack"],
  "stage-faults": ["resume"],
  "daemon-deployment": ["daemon"],
  tos: ["tos"],
  sites: ["renew", [/\bCA\b/, "renewCa"], [/recovered/, "recover"], [/rotated/, "rotate"]],
  "etcd-versions": null,
  replicas: null,
  "fresh-machine": null,
};
