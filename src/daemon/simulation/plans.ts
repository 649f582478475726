// Creates the plans of simulated clusters.
import { createHash } from "node:crypto";
import type { PhaseId } from "../../core/model/plan/plan.ts";
import type { Language } from "../../report/language.ts";
import { serveMessages } from "../../report/text/checks/cluster-status-text.ts";
import type { PlanRequest } from "../commands/commands.ts";
import { localize } from "../model/localized-text.ts";
import { columns, type PlanSummary, type RunColumn } from "../model/plan-summary.ts";
import type { ScannedCertificate, ScanResult } from "../model/scan-result.ts";
import { earliest } from "../policy/findings.ts";
import { consumers } from "./layout.ts";

/** Returns null if there is nothing to renew or restart. */
export function simulatePlan(
  scan: ScanResult,
  { withinMs, authorities, isEarly }: PlanRequest,
): PlanSummary | null {
  const { at, certificates, served } = scan;
  const renewable = certificates.filter(({ management }) => management === "renew");
  const members = scan.nodes.filter((node) => renewable.some((one) => one.node === node));
  const due = renewable.filter(
    ({ notAfter, authority }) =>
      isEarly || (notAfter ?? at) < at + withinMs || authorities.includes(authority),
  );
  const nodes =
    due.length > 0 ? members : served.flatMap(({ node, isStored }) => (isStored === false ? node : []));
  if (nodes.length === 0) return null;
  const hasExpired = due.some(({ notAfter }) => (notAfter ?? at) <= at);
  const restarts = due.length > 0 ? consumers.map(({ consumer }) => consumer) : ["kube-apiserver"];
  const order = members.length === 1 ? "alone" : hasExpired ? "outage" : "rolling";
  const replacement: readonly PhaseId[] = order === "rolling" ? ["roll"] : ["swap", "restart"];
  const phases: readonly PhaseId[] =
    due.length > 0 ? ["back-up", "issue", "stage", ...replacement, "prove-live"] : ["restart", "prove-live"];
  const replaced = [
    ...certificates.filter(({ kind, name }) => kind === "authority" && authorities.includes(name)),
    ...due,
  ];
  return {
    digest: computeDigest(scan, due),
    madeAt: at,
    cluster: scan.cluster,
    order,
    nodes,
    members: members.length,
    withinMs,
    certificates: due.length,
    authorities,
    restarts,
    steps: phases.map((phase) => ({
      phase,
      text: localize((lang) => serveMessages(lang).simulated[phase] ?? phase),
    })),
    changes: listChanges(replaced),
    endsAt: earliest(replaced.map(({ notAfter }) => notAfter)),
    mustAllow: order === "rolling" && members.length === 2 && due.length > 0,
    work: nodes.flatMap((node) =>
      listWork(
        node,
        restarts,
        due.some((one) => one.node === node),
      ),
    ),
    proofs: served.flatMap(({ node, subject, serialHex }) => {
      const old = due.find((one) => one.node === node && one.serialHex === serialHex);
      return old === undefined
        ? []
        : [{ node, subject, slot: old.slot, was: serialHex, wasEnds: old.notAfter }];
    }),
  };
}

function listNames(certificates: readonly ScannedCertificate[]): readonly string[] {
  return [...new Set(certificates.map(({ name }) => name))];
}

function computeDigest({ cluster, certificates }: ScanResult, due: readonly ScannedCertificate[]): string {
  const content = JSON.stringify([cluster, certificates.map(({ sha256 }) => sha256), listNames(due)]);
  return `sha256:${createHash("sha256").update(content).digest("hex")}`;
}

function listChanges(replaced: readonly ScannedCertificate[]): PlanSummary["changes"] {
  return listNames(replaced).map((name) => {
    const copies = replaced.filter((one) => one.name === name);
    return {
      name,
      nodes: copies.map(({ node }) => node),
      path: copies[0]?.path ?? "",
      was: copies[0]?.notAfter ?? null,
    };
  });
}

function listWork(node: string, restarts: readonly string[], hasFiles: boolean): PlanSummary["work"] {
  const listStepIds = (column: RunColumn): readonly string[] => {
    if (column === "restart") return restarts.map((name) => `restart:${node}:${name}`);
    if (column === "gate" || column === "prove") return [`${column}:${node}`];
    return hasFiles ? [`${column}:${node}:0`, `${column}:${node}:1`] : [];
  };
  return columns
    .map((column) => ({ node, column, ids: listStepIds(column) }))
    .filter(({ ids }) => ids.length > 0);
}

export function renderSimulatedPlan({ changes, digest }: PlanSummary, lang: Language): string {
  const lines = changes.map(
    ({ name, nodes, path }) => `${name.padEnd(28)}${nodes.join(" ").padEnd(12)}${path}`,
  );
  return `${serveMessages(lang).simulated["printed"] ?? ""}\n\n${lines.join("\n")}\n\n${digest}\n`;
}
