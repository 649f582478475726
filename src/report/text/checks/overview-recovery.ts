// Builds the sentences of the overview that explain how to recover.
import {
  isFixedByRenewal,
  isNeverRecreated,
  getObstacleCode,
} from "../../../core/checks/fixed-by-renewal.ts";
import { isPermissionFinding } from "../../../core/checks/unreadable.ts";
import type { Diagnosis } from "../../../core/model/checks/diagnosis.ts";
import type { AnyFinding } from "../../../core/model/checks/finding.ts";
import { awaitsRun, type NextStep, type NodeFile, type Peers } from "../../../core/model/checks/next-step.ts";
import type { DiagnoseMessages } from "../../diagnose-messages.ts";
import { safeText } from "../../escape.ts";

/** The findings, diagnoses and next step from which the recovery is explained. */
export interface RecoveryInput {
  readonly findings: readonly AnyFinding[];
  readonly diagnoses: readonly Diagnosis[];
  readonly next: NextStep;
  /** True for a worker that was read without a cluster file. */
  readonly isWorker: boolean;
  /** True if the CAs are on the nodes of a cluster file or in a hosted control plane, and not on this machine. */
  readonly isCluster: boolean;
  /** The IDs of the certificates that a control-plane component loads. */
  readonly controlPlaneSlots: ReadonlySet<string>;
}

/** Selects the findings that a renewal resolves, either with a CA on the node (`here`) or with an external CA (`elsewhere`). */
function renewals(findings: readonly AnyFinding[]): {
  readonly here: readonly AnyFinding[];
  readonly elsewhere: readonly AnyFinding[];
} {
  const wanted = findings.filter(
    (one) => isFixedByRenewal(one) && !one.refusals?.some(({ code }) => code === "certificate-not-usable"),
  );
  return {
    here: wanted.filter(
      (finding) => getObstacleCode(finding) === null || getObstacleCode(finding) === "authority-recreatable",
    ),
    elsewhere: wanted.filter((finding) => getObstacleCode(finding) === "authority-elsewhere"),
  };
}

const maxNamed = 3;

interface Recovery {
  readonly sentences: readonly string[];
  /** Control-plane components have to be restarted afterwards. */
  readonly restarts: boolean;
}

/** Returns the sentences that explain the first step of the recovery, or null if there is no recovery to describe. */
export function describeRecovery(
  { findings, diagnoses, next, isWorker, isCluster, controlPlaneSlots }: RecoveryInput,
  { recovery }: DiagnoseMessages,
): Recovery | null {
  const has = (cause: Diagnosis["cause"]): boolean => diagnoses.some((one) => one.cause === cause);
  if (findings.some(({ code }) => code === "clock-ahead"))
    return { sentences: [recovery.compareClock], restarts: false };
  // The next step explains both cases, a wrong clock and a correct one.
  if (next.code === "confirm-clock") return null;
  if (has("clock-wrong")) return { sentences: [recovery.clock], restarts: false };
  if (awaitsRun(next) || next.code === "change-address") return null;
  const scope =
    next.code === "renew" && next.peers !== undefined ? [describePeers(next.peers, recovery)] : [];
  if (has("authority-expired")) return { sentences: [...scope, recovery.authority], restarts: false };
  if (findings.some(isPermissionFinding) || findings.some(isRenamed)) return null;
  const { here, elsewhere } = renewals(findings);
  const renewedSlots = new Set([...here, ...elsewhere].map(({ slot }) => slot));
  // A kubelet gets new credentials instead of restored ones, and the next step explains how.
  const reissued = findings.filter((one) =>
    ["kubelet-elsewhere", "kubelet-bootstraps", "node-not-joined"].includes(getObstacleCode(one) ?? ""),
  );
  const replaceable = new Set([...renewedSlots, ...reissued.map(({ slot }) => slot)]);
  const hasMissingFiles = diagnoses
    .filter(({ cause }) => cause === "file-missing")
    .some(({ certificates }) =>
      certificates.some(
        ({ slot, name }) => isNeverRecreated(name) || (name !== "front-proxy-ca" && !replaceable.has(slot)),
      ),
    );
  const restored = listRestored(next);
  const needsSigning = ({ node, address }: AnyFinding): boolean =>
    !restored.some((file) => file.node === node && file.path === address.path);
  const renewed = countOf(here.filter(needsSigning));
  const requested = isWorker ? 0 : countOf(elsewhere.filter(needsSigning));
  const leftOut = findings.flatMap(({ code, params, severity, slot, unwritten }) =>
    code === "certificate-expired" &&
    severity !== "info" &&
    (unwritten !== undefined || params.obstacle?.code === "observed") &&
    slot != null &&
    !renewedSlots.has(slot)
      ? [safeText(slot)]
      : [],
  );
  const sentences = [
    ...(isRecreatable(findings) ? [recovery.copyAuthority] : []),
    ...(hasMissingFiles ? [recovery.files] : []),
    ...scope,
    ...(renewed > 0 ? [recovery.renew(renewed, isCluster)] : []),
    ...(renewed > 0 && leftOut.length > 0
      ? [recovery.leftOut(leftOut.slice(0, maxNamed), leftOut.length)]
      : []),
    ...(requested > 0 ? [recovery.elsewhere(requested)] : []),
  ];
  const restarts = [...here, ...(isWorker ? [] : elsewhere)].some(
    ({ slot }) => slot === null || controlPlaneSlots.has(slot),
  );
  if (sentences.length > 0) return { sentences, restarts };
  return has("wrong-kubelet-client") ? { sentences: [recovery.kubelet], restarts: false } : null;
}

/** Returns the files that the next step takes from a copy or a backup. */
function listRestored(next: NextStep): readonly NodeFile[] {
  if (next.code === "restore-certificates") return next.files;
  return next.code === "repair-files"
    ? next.repairs.flatMap(({ code, file }) => (code === "copy" ? file : []))
    : [];
}

/** Checks whether a finding reports a changed CA subject. The other nodes would reject certificates issued under that name. */
function isRenamed({ code }: AnyFinding): boolean {
  return code === "authority-renamed";
}

/** Checks whether the front-proxy CA is missing. It is the only CA that a renewal can restore or recreate on request. */
function isRecreatable(findings: readonly AnyFinding[]): boolean {
  return findings.some(({ code, name }) => code === "authority-missing" && name === "front-proxy-ca");
}

function countOf(findings: readonly AnyFinding[]): number {
  return new Set(findings.map(({ slot, name, node }) => slot ?? `${node}/${name}`)).size;
}

function describePeers(peers: Peers, recovery: DiagnoseMessages["recovery"]): string {
  if ("members" in peers) return recovery.together(peers.members);
  return "nodes" in peers
    ? recovery.withWorkers(peers.nodes)
    : recovery.perhapsTogether(safeText(peers.endpoint));
}
