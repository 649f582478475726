// Checks whether a stored certificate or its key is missing, unreadable, damaged or truncated.
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { Reason } from "../../model/reason.ts";
import { findVolatileDirectory } from "../../model/volatile-directory.ts";
import type { CertificateFacts, SlotFacts, Stored } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { withObstacle } from "../obstacle.ts";
import { type CheckContext, type ReadableSlot, addressOf, findLoadedKey } from "../readable-slot.ts";
import type { KubeletRestartRepair } from "./kubelet-serving.ts";
import { isReplacedByDirectory, isTruncatedLeaf, type TruncationRepair } from "./truncated-certificate.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "certificate-missing": {
      readonly obstacle?: Obstacle;
      readonly repair?: KubeletRestartRepair;
      /** Set if the kubelet's client certificate was below this directory, which is emptied at boot. */
      readonly volatileDirectory?: string;
    };
    /** `isEmbedded` is set if `path` is the file of the certificate, which exists. */
    "key-missing": { readonly path: string; readonly isEmbedded?: true };
    "kubeconfig-missing": { readonly obstacle?: Obstacle };
    /** `isDirectory` is set if a directory is at the file's path. A renewal recreates the file once that directory is removed. */
    "object-unreadable": {
      readonly path: string;
      readonly reason: Reason;
      readonly isDirectory?: true;
    };
    /** `isRenewable`: a renewal recreates the target. This applies only to the link that the kubelet maintains. */
    "link-dangling": { readonly path: string; readonly target: string; readonly isRenewable?: true };
    "certificate-broken": {
      readonly path: string;
      readonly reason: Reason;
      readonly repair?: KubeletRestartRepair;
    };
    /** `isRenewable`: a renewal replaces the file. */
    "file-truncated": {
      readonly path: string;
      readonly bytes: number;
      readonly isRenewable?: true;
      readonly repair?: TruncationRepair;
    };
    "key-broken": { readonly path: string; readonly reason: Reason };
    "key-encrypted": { readonly path: string; readonly format: string };
    "kubeconfig-broken": { readonly path: string; readonly reason: Reason };
  }
}

/** Returns the findings for a certificate that is missing, cannot be read or cannot be parsed. */
export function absentOrUnusable(
  facts: SlotFacts,
  stored: Exclude<Stored<CertificateFacts>, { state: "present" }>,
  context: CheckContext,
): readonly AnyFinding[] {
  const report = createFindingFactory(facts.slot, stored.address);
  const { path } = stored.address;
  switch (stored.state) {
    case "missing":
      if (stored.danglingLink !== null) {
        const isRenewable =
          facts.slot.management === "kubelet" && !facts.slot.optional && canRenew(facts, context);
        return [
          report("link-dangling", "critical", {
            path,
            target: stored.danglingLink,
            ...(isRenewable && { isRenewable }),
          }),
        ];
      }
      if (facts.slot.optional || isWithoutCertificate(facts)) return [];
      return facts.slot.holder.form === "kubeconfig"
        ? [report("kubeconfig-missing", "critical", withObstacle(facts, context))]
        : [
            report("certificate-missing", "critical", {
              ...withObstacle(facts, context),
              ...withVolatileDirectory(facts, path),
            }),
          ];
    case "unreadable": {
      const isDirectory = isReplacedByDirectory(facts) && canRenew(facts, context);
      return [
        report("object-unreadable", "critical", {
          path,
          reason: stored.reason,
          ...(isDirectory && { isDirectory }),
        }),
      ];
    }
    case "broken":
      return [brokenFinding(report, stored, isTruncatedLeaf(facts) && canRenew(facts, context))];
  }
}

/** Checks whether a kubeconfig exists but authenticates without a certificate. A discovery note reports that. */
export function isWithoutCertificate({ slot, objects }: SlotFacts): boolean {
  return slot.holder.form === "kubeconfig" && objects.length > 0;
}

function canRenew(facts: SlotFacts, context: CheckContext): boolean {
  return withObstacle(facts, context).obstacle === undefined;
}

function brokenFinding(
  report: ReturnType<typeof createFindingFactory>,
  stored: Extract<Stored<unknown>, { state: "broken" }>,
  isRenewable: boolean,
): AnyFinding {
  const { path } = stored.address;
  switch (stored.fault) {
    case "truncated":
      return report("file-truncated", "critical", {
        path,
        bytes: stored.bytes,
        ...(isRenewable && { isRenewable }),
      });
    case "kubeconfig":
      return report("kubeconfig-broken", "critical", { path, reason: stored.reason });
    case "encrypted":
      return report("key-encrypted", "warning", { path, format: stored.format });
    case "key":
    case "not-a-key":
      return report("key-broken", "critical", { path, reason: stored.reason });
    case "certificate":
      return report("certificate-broken", "critical", { path, reason: stored.reason });
  }
}

export function keyProblems({ facts, context }: ReadableSlot): readonly AnyFinding[] {
  const key = findLoadedKey(facts, context);
  const { management, holder } = facts.slot;
  const report = createFindingFactory(facts.slot, key.state === "present" ? key.value.address : key.address);
  if (management === "observe" && holder.form === "pem" && holder.key === null) return [];
  const isEmbedded =
    key.state === "missing" &&
    facts.objects.some(({ address }) => address.kind === "file" && address.path === key.address.path);
  switch (key.state) {
    case "present":
      return [];
    case "missing":
      if (key.danglingLink !== null)
        return [report("link-dangling", "critical", { path: key.address.path, target: key.danglingLink })];
      return [
        report("key-missing", "critical", { path: key.address.path, ...(isEmbedded && { isEmbedded }) }),
      ];
    case "unreadable":
      return [report("object-unreadable", "critical", { path: key.address.path, reason: key.reason })];
    case "broken": {
      const hasKeyFile =
        facts.objects.length > 1 && management === "renew" && facts.slot.signsTokens !== true;
      return [brokenFinding(report, key, hasKeyFile && canRenew(facts, context))];
    }
  }
}

export function truncated({ stored, facts, report }: ReadableSlot): readonly AnyFinding[] {
  if (stored.truncatedAtLine === null) return [];
  const { path } = addressOf(facts);
  return [report("file-truncated", "warning", { path, bytes: facts.objects[0]?.size ?? 0 })];
}

function withVolatileDirectory({ slot }: SlotFacts, path: string): { readonly volatileDirectory?: string } {
  const volatileDirectory = slot.management === "kubelet" ? findVolatileDirectory(path) : null;
  return volatileDirectory === null ? {} : { volatileDirectory };
}
