// Decides whether expired certificates have taken a control plane down. Pure.
import { isKubeletServer } from "../../core/checks/certificates/kubelet-serving.ts";
import type { AnyFinding } from "../../core/model/checks/finding.ts";
import type { ScanResult, ScannedCertificate } from "../model/scan-result.ts";

const components: readonly string[] = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];

const nodeAgents: readonly string[] = ["kubelet", "kube-proxy", "k3s-agent", "rke2-agent"];

/** Reports whether a finding is about a process that serves only its own node. The control plane works without it. */
export function isAboutNodeAgent({ params }: AnyFinding): boolean {
  return "consumer" in params && nodeAgents.some((name) => name === params.consumer);
}

/** Reports whether a control-plane component fails without this certificate. */
function isNeededBy({ usedBy, usages }: ScannedCertificate, component: string): boolean {
  // etcd's client certificate only serves health checks.
  const isClientOnly = usages.length > 0 && !usages.includes("serverAuth");
  return usedBy.includes(component) && !(component === "etcd" && isClientOnly);
}

/** Reports whether the control plane may depend on a certificate. Where no process was found, any original may be in use. */
export function mayBeNeeded(certificate: ScannedCertificate, { certificates }: ScanResult): boolean {
  if (components.some((component) => isNeededBy(certificate, component))) return true;
  if (isKubeletServer(certificate)) return false;
  const hasProcesses = certificates.some(
    ({ node, usedBy }) => node === certificate.node && usedBy.length > 0,
  );
  return !hasProcesses && (certificate.management === "renew" || certificate.management === "observe");
}

/** Reports whether a control-plane component presents an expired certificate that clients verify. */
export function servesExpired(
  finding: AnyFinding,
): finding is Extract<AnyFinding, { readonly code: "served-expired" }> {
  return (
    finding.code === "served-expired" &&
    finding.severity === "critical" &&
    finding.params.owner === undefined &&
    components.includes(finding.params.consumer)
  );
}

/**
 * Reports whether a scan verified an outage that a renewal repairs: expired certificates have stopped every instance of
 * a control-plane component, or have cost etcd its quorum. Only such an outage overrides a maintenance window.
 *
 * On running nodes (`isLive`), a probe of each affected instance must have failed too. A directory has only its files as
 * evidence. A node that could not be read counts as working.
 */
export function hasVerifiedOutage(known: ScanResult, isLive: boolean): boolean {
  return components.some((component) => {
    const needed = known.certificates.filter((one) => one.readAt === undefined && isNeededBy(one, component));
    const nodes = [...new Set(needed.map(({ node }) => node))];
    const failed = nodes.filter((node) => {
      const failures = known.findings.filter((one) => one.node === node && isFailedProbe(one, component));
      const hasExpired = needed.some((one) => one.node === node && hadExpired(one, known));
      return failures.some(servesExpired) || (hasExpired && (!isLive || failures.length > 0));
    }).length;
    const total = nodes.length + countUnread(known, component === "etcd" ? "etcd" : "control-plane");
    return failed > 0 && (component === "etcd" ? failed * 2 >= total : failed === total);
  });
}

/** Compares with the time of the scan, not the clock: the certificate may have been renewed since. */
function hadExpired(leaf: ScannedCertificate, { certificates, at }: ScanResult): boolean {
  const issuers = certificates.filter(
    ({ kind, node, name }) => kind === "authority" && node === leaf.node && name === leaf.authority,
  );
  return [leaf, ...issuers].some(({ notAfter }) => notAfter !== null && notAfter <= at);
}

function isFailedProbe(finding: AnyFinding, component: string): boolean {
  // An etcd member without a quorum accepts connections, and never responds.
  if (finding.code === "health-unknown")
    return finding.params.isSilent === true && finding.params.consumer === component;
  if (finding.severity !== "critical") return false;
  if (finding.code === "etcd-unwell") return component === "etcd";
  const isProbe =
    finding.code === "process-down" ||
    finding.code === "served-expired" ||
    finding.code === "endpoint-unreachable";
  return isProbe && finding.params.consumer === component;
}

function countUnread({ findings }: ScanResult, role: "etcd" | "control-plane"): number {
  return findings.filter((one) => one.code === "node-unreachable" && one.params.roles.includes(role)).length;
}
