// Chinese: combined messages for findings with the same code.
import { distinct } from "../../../core/model/distinct.ts";
import { formatDayIso as day, spanZh } from "../../time.ts";
import { manyApiCopiesZh } from "../api-copies.ts";
import type { ManyMessages } from "../types.ts";
import { reasonOf } from "./findings-clusters.ts";

function days(timestamps: readonly number[]): string {
  const [first, last] = [Math.min(...timestamps), Math.max(...timestamps)];
  return day(first) === day(last) ? `${day(first)} ` : `${day(first)} 至 ${day(last)} 之间`;
}

/** Returns the distance from now in parentheses, if all timestamps are on the same day. */
function distance(timestamps: readonly number[], at: number): string {
  const [first, last] = [Math.min(...timestamps), Math.max(...timestamps)];
  if (day(first) !== day(last)) return "";
  return first < at ? `（${spanZh(at - first)}前）` : `（${spanZh(first - at)}后）`;
}

function listDistinct(values: readonly string[]): string {
  return distinct(values).join("、");
}

export const findingsMany: ManyMessages = {
  "certificate-expired": (views) => {
    const ends = views.map(({ params }) => params.notAfter);
    return `${views.length} 个证书已于 ${days(ends)}过期${distance(ends, views[0].at)}`;
  },
  "certificate-expiring": (views) => {
    const ends = views.map(({ params }) => params.notAfter);
    return `${views.length} 个证书将于 ${days(ends)}到期${distance(ends, views[0].at)}`;
  },
  "certificate-not-yet-valid": (views) =>
    `${views.length} 个证书的生效时间（${days(views.map(({ params }) => params.notBefore)).trim()}）晚于本节点时钟`,
  "outlives-authority": (views) =>
    `${views.length} 个证书的到期时间晚于其 CA（${listDistinct(views.map(({ params }) => `${params.authority}：${day(params.authorityNotAfter)}`))}），CA 到期后即失效`,
  "certificate-missing": (views) => `${views.length} 个证书文件不存在`,
  "kubeconfig-missing": (views) => `${views.length} 个 kubeconfig 文件不存在`,
  "key-missing": (views) => `${views.length} 个私钥不存在，对应的证书无法使用`,
  "object-unreadable": (views) =>
    views.every(({ needsRoot }) => needsRoot)
      ? `${views.length} 个文件无法读取，请用 root（sudo）执行`
      : `${views.length} 个文件存在但无法读取（${listDistinct(views.map(({ params }) => params.reason))}）`,
  "key-does-not-match": (views) => `${views.length} 个证书与各自的私钥不匹配，TLS 握手必然失败`,
  "wrong-issuer": (views) =>
    `${views.length} 个证书不是由本节点的 CA（${listDistinct(views.map(({ params }) => params.authority))}）签发`,
  "certificate-anomaly": (views) =>
    `证书中有 ${views.length} 处不符合 RFC 5280（${listDistinct(views.map(({ params }) => params.anomaly))}）`,
  "replica-differs": (views) => `${views.length} 个证书副本与源证书不同，其客户端正在使用过时的证书`,
  "api-copy-outdated": manyApiCopiesZh,
  "mode-too-open": (views) => `${views.length} 个文件可被 root 以外的用户读取`,
  "owner-unexpected": (views) =>
    `${views.length} 个文件的属主不是 root（当前属主：${listDistinct(views.map(({ params }) => `uid ${params.uid}，gid ${params.gid}`))}）`,
  "left-over-temporary": (views) => `${views.length} 个文件是中断的运行留下的临时文件，其中可能有私钥`,
  "holds-system-masters": (views) =>
    `${views.length} 个证书属于 system:masters（拥有全部权限，任何 RBAC 规则都无法收回）`,
  "lives-for-decades": (views) =>
    `${views.length} 个证书的有效期长达几十年，最长至 ${day(Math.max(...views.map(({ params }) => params.notAfter)))}：私钥一旦泄露，在此之前一直可用，因为 Kubernetes 不检查吊销列表`,
  "externally-managed": (views) =>
    `已读取的节点上缺少 ${new Set(views.map(({ params }) => params.authority)).size} 个 CA 的私钥：私钥由外部 CA 保管，或已丢失`,
  "node-unreachable": (views) => {
    const [first] = views;
    return `${views.length} 个节点无法连接或读取（${first.node}：${reasonOf(first)}）；其证书未经检查，也无法续期`;
  },
};
