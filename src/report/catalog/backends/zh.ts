// Chinese: findings about webhooks, aggregated APIs and the kubelets' CSRs.
import type { AffectedBackend, RejectedBackend } from "../../../core/model/checks/backend-findings.ts";
import { backendServerName } from "../../../core/model/cluster/in-cluster.ts";
import { formatDateIso, spanZh } from "../../time.ts";
import { inClusterTerms as terms } from "../in-cluster-terms/zh.ts";
import { combineEffects, objectPath, otherCallers } from "../message-parts.ts";
import type { Translation } from "../topic.ts";
import type { Worded } from "../types.ts";
import type { backendsWords as englishWords } from "./en.ts";

function effects(p: AffectedBackend, isFuture = false): string {
  return combineEffects(p.effects, terms.list)
    .map((effect) => terms.effect(effect, isFuture))
    .join("，");
}

function place(p: AffectedBackend): string {
  const others = otherCallers(p);
  return [
    `后端 ${backendServerName(p.backend)}`,
    ...(p.secret === null ? [] : [`Secret ${objectPath(p.secret)}`]),
    ...(others.length === 0 ? [] : [`调用方还有 ${terms.list(others)}`]),
  ].join("，");
}

function ownerOf({ owner }: AffectedBackend): string {
  if (owner === null) return "未发现为该证书续期的控制器";
  const name = `${owner.product}${owner.instance === null ? " " : `（${owner.instance}）`}`;
  return owner.role === "controller" ? `该证书由 ${name}管理` : `该证书由 ${name}安装，不会自动续期`;
}

function sentence(p: AffectedBackend, ...clauses: readonly string[]): string {
  return [...clauses, ownerOf(p), place(p)].join("；");
}

function rejected({ params: p }: { readonly params: Worded<RejectedBackend> }): string {
  const isOutdatedBundle =
    p.cause === "bundle" && p.fault.code !== "untrusted" && p.fault.code !== "empty-bundle";
  return sentence(
    p,
    `${terms.fault(p.fault)}${isOutdatedBundle ? "，且 caBundle 中没有 Secret 里有效的 CA 证书" : ""}`,
    p.isLatent
      ? `${p.seenIn === "secret" ? "Pod 尚未加载当前的 Secret，因此" : ""}目前调用仍然成功，但 Pod 重启后，${effects(p, true)}`
      : effects(p),
    ...(p.seenIn === "pod" || p.isLatent ? [] : ["未检查服务器实际提供的证书"]),
  );
}

const certificateStates = {
  valid: "服务端证书有效，不是故障原因",
  ignored: "已设置 insecureSkipTLSVerify，因此服务端证书不是故障原因",
  unknown: "无法检查服务器实际提供的证书",
};

export const backendsWords: Translation<typeof englishWords> = {
  findings: {
    "backend-certificate-expired": {
      meaning: "Webhook 或聚合 API 的服务端证书或其 CA 已过期。",
      message: rejected,
    },
    "backend-certificate-not-yet-valid": {
      meaning: "Webhook 或聚合 API 的证书尚未生效，说明时钟有误。",
      message: rejected,
      actions: {
        "backend-compare-clocks": "不要续期证书；请比较本机与各节点的时钟",
      },
    },
    "backend-certificate-invalid": {
      meaning: "Webhook 或聚合 API 的证书缺少其 Service 的名称、与私钥不匹配，或不能用于 TLS 服务器。",
      message: rejected,
    },
    "backend-bundle-mismatch": {
      meaning: "`caBundle` 为空，或其中没有签发服务端证书的 CA。",
      message: rejected,
    },
    "backend-certificate-expiring": {
      meaning: "Webhook 或聚合 API 的证书将在 `--within` 指定的时间内过期，且没有控制器按时续期。",
      message: ({ params: p, at }) =>
        sentence(
          p,
          `${p.isCa ? "CA 证书" : "服务端证书"}将在 ${spanZh(p.notAfter - at)}后（${formatDateIso(p.notAfter)}）过期${p.isOverdue ? "，自动续期未按时完成" : ""}`,
          `过期后，${effects(p, true)}`,
        ),
    },
    "backend-pod-stale": {
      meaning: "Webhook 或聚合 API 的 Pod 仍在使用 Secret 中已被替换的证书。",
      message: ({ params: p }) => {
        const stale = `Pod ${terms.list(p.pods)} 尚未加载 Secret 中的当前证书`;
        if (p.fault !== null) return sentence(p, `${stale}：${terms.fault(p.fault)}`, effects(p));
        if (p.notAfter === null) return sentence(p, stale, "旧证书目前仍被接受");
        return sentence(
          p,
          stale,
          `旧证书将于 ${formatDateIso(p.notAfter)} 过期`,
          `过期后，${effects(p, true)}`,
        );
      },
    },
    "backend-call-failed": {
      meaning: "对聚合 API 或 Webhook 的请求失败，但未发现证书问题。",
      message: ({ params: p }) =>
        [
          `经 API 服务器发出的请求失败（${p.reason}）`,
          effects(p),
          certificateStates[p.certificate],
          place(p),
        ].join("；"),
      actions: {
        "backend-front-proxy": "检查 front-proxy-client 证书，API 服务器用它向后端认证身份",
        "backend-allow-probes":
          "要检查 Pod 实际提供的证书，请使用 verify，并授予 pods/portforward 的 create 权限",
      },
    },
    "backend-unavailable": {
      meaning: "Webhook 或聚合 API 的 Service 不存在、缺少所配置的端口，或没有就绪的 Pod。",
      message: ({ params: p }) =>
        [
          {
            "service-missing": "Service 不存在",
            "port-missing": `Service 没有端口 ${p.backend.port}`,
            "no-ready-pods": "Service 没有就绪的 Pod",
          }[p.why],
          effects(p),
          place(p),
        ].join("；"),
      actions: {
        "backend-match-port": "为 Service 添加该端口，或更正配置中的端口",
        "backend-reinstall": "重新安装该产品。不要删除 CRD 或关闭其版本转换，两者都可能丢失数据",
        "backend-reinstall-or-remove": "重新安装该产品；如果产品已卸载，请删除这项配置",
      },
    },
    "backend-deadlocked": {
      meaning: "Webhook 没有 Pod，且阻止了自身 Pod 的创建。",
      message: ({ params: p }) =>
        ["该 Webhook 没有 Pod，又阻止了自身 Pod 的创建，因此无法自行恢复", effects(p), place(p)].join("；"),
    },
    "backend-secret-missing": {
      meaning: "Webhook 或聚合 API 的 Pod 所必需的 Secret 不存在，新 Pod 无法启动。",
      message: ({ params: p }) =>
        [
          `Secret ${terms.list(p.missing)} 不存在，新 Pod 无法启动`,
          p.isLatent ? `现有 Pod 退出后，${effects(p, true)}` : effects(p),
          place(p),
        ].join("；"),
    },
    "webhook-suspended": {
      meaning: "使用 `--suspend-webhooks` 的修复任务尚未恢复 Webhook 的失败策略。",
      message: ({ params: { run, webhooks } }) =>
        `任务 ${run} 已将 ${terms.list(webhooks.map(({ name }) => name))} 的 failurePolicy 设为 Ignore，尚未恢复；调用失败时，该 Webhook 会被静默跳过`,
      actions: {
        "suspended-restore": "仅当该任务的操作日志已丢失时，才手动恢复失败策略",
        "suspended-resume": "在发起该任务的机器上完成任务",
      },
    },
    "kubelet-csr-pending": {
      meaning: "kubelet 服务端证书的 CSR 已等待至少 5 分钟，且通过了审查。",
      message: ({ params: { nodes, since }, at }) =>
        `节点 ${terms.list(nodes)} 的 kubelet 在 ${spanZh(at - since)}前申请了服务端证书，而 Kubernetes 不会自动批准这类 CSR；没有有效证书时，日志、exec 和指标都不可用`,
      actions: {
        "csrs-approve": "审查并批准这些请求",
      },
    },
    "kubelet-csr-unconfirmed": {
      meaning: "虽然设置了 `kubeletCsrs: auto`，但没有独立来源能确认 CSR 中的名称，需要人工批准。",
      message: ({ params: { node, names } }) =>
        `节点 ${node} 的 CSR 不会被自动批准：${terms.list(names)} 既不在集群文件的该节点条目中，也不在该节点由 CA 签发的有效服务端证书中`,
      actions: {
        "csrs-confirm": "如果这些名称确实属于该节点，请批准该请求",
      },
    },
    "kubelet-csr-rejected": {
      meaning: "待批准的 kubelet 服务端证书 CSR 未通过审查，Perennial 不会批准它。",
      message: ({ params: { username, objection, others } }) =>
        `来自 ${username} 的 CSR ${objection.code === "not-compared" ? "尚待批准" : "不应批准"}：${terms.objection(objection)}${others === 0 ? "" : `；另有 ${others} 个 CSR 未通过审查`}`,
    },
    "kubelet-client-csr-pending": {
      meaning: "kube-controller-manager 未在 5 分钟内批准 kubelet 客户端证书的 CSR。",
      message: ({ params: { count, since }, at }) =>
        `${count} 个 kubelet 客户端证书的 CSR 尚待批准，最久的已等待 ${spanZh(at - since)}，而这类 CSR 通常由 kube-controller-manager 自动批准；没有有效的客户端证书，kubelet 无法访问 API 服务器`,
      actions: {
        "csr-client-inspect": "确认 kube-controller-manager 正在运行，且 RBAC 允许请求者获取节点证书",
      },
    },
  },
  actions: {
    "backend-repair": "查看并执行修复计划",
    "backend-repair-suspending": (p) =>
      `${terms.list(p.webhooks)} 会拒绝修复操作本身。如果允许请求在修复完成前跳过该策略，可以暂时停用它`,
    "backend-blocked": (p) => `先修复 Webhook ${terms.list(p.names)}，它同样有故障，会拒绝本次修复`,
    "backend-plan": "检查 Perennial 能否修复",
    "backend-external":
      "该服务器不在 Service 选中的 Pod 中运行；请在该服务器上替换证书，CA 变更时还需更新 caBundle",
    "backend-show-caller": "查看配置",
    "backend-read-log": "查看后端日志",
    "backend-describe": "查明 Pod 未就绪的原因",
  },
};
