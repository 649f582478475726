// Chinese: the kubelet's serving certificate.
import { formatDateIso as date } from "../../time.ts";
import type { kubeletServing as english } from "../en/kubelet-serving.ts";

export const kubeletServing: typeof english = {
  effects: {
    verified: "apiserver 会验证 kubelet 的证书，因此对该节点的 kubectl logs、exec 会失败",
    withheld:
      "kubelet 不会使用它申请的已过期证书，因此对该节点的 kubectl logs、exec 会失败并报 tls: internal error",
    unverified: "apiserver 不验证 kubelet 的证书，因此不影响 kubectl logs、exec",
    unknown: "仅当 apiserver 设置了 --kubelet-certificate-authority 时，才会影响 kubectl logs、exec",
  },
  requested: (address) => `${address} 由 kubelet 向 API 申请（serverTLSBootstrap），每次申请都需要批准`,
  overdue: ({ notAfter }) =>
    `该证书由 kubelet 向 API 申请，至今未更换（到期时间 ${date(notAfter)}），其 CSR 需要批准`,
  untrusted: ({ slots }) =>
    `apiserver 会验证 kubelet 的证书；除非把新证书加入 --kubelet-certificate-authority 指定的文件，否则会拒绝自签名的 ${slots.join("、")}。也可以在 kubelet 配置中设置 serverTLSBootstrap: true 并批准其 CSR`,
  selfSigned: (names, span) => `自签名，主体、SAN 与用途不变：${names}，有效期 ${span}。`,
  selfSignedStep: (name) => `${name}，自签名`,
};
