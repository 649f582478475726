// Reports key rotations that are not finished.
import { formatAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { RotatedKeyName } from "../../model/plan/key-rotation.ts";
import type { Facts } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { listOpenRecords } from "../key-rotation/ca-history.ts";
import { listMissingChains } from "../key-rotation/chain.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** A key rotation is not finished. `keys` is empty and `startedAt` is null if its record is damaged. */
    "rotation-open": { readonly keys: readonly RotatedKeyName[]; readonly startedAt: number | null };
    /** A file lacks a change that the open rotation needs, usually because kubeadm has written it. */
    "rotation-change-missing": { readonly key: RotatedKeyName; readonly change: "chain" | "signing-file" };
  }
}

/** Returns one finding for each open rotation, at the first node that has its record. */
export function openRotationFindings({ openRotations = [] }: Facts): readonly AnyFinding[] {
  return distinctBy(openRotations, ({ record }) => record?.id ?? "").map(({ address, record }) => ({
    code: "rotation-open",
    severity: "warning",
    node: address.node,
    slot: null,
    name: address.path,
    address,
    params: { keys: record?.keys.map(({ name }) => name) ?? [], startedAt: record?.startedAt ?? null },
  }));
}

/** Reports the files that lack a change of the newest open rotation, as after `kubeadm upgrade` or a control-plane join. */
export function missingChangeFindings(facts: Facts): readonly AnyFinding[] {
  const [record] = listOpenRecords(facts).toSorted((a, b) => b.startedAt - a.startedAt);
  const findings = record?.keys.flatMap((key) => [
    ...(key.name === "ca" ? signingBundleFindings(facts) : []),
    ...listMissingChains(facts, record, key)
      .filter(({ isRejected }) => isRejected)
      .map(({ slot, file }) =>
        createFindingFactory(slot, file)("rotation-change-missing", "critical", {
          key: key.name,
          change: "chain",
        }),
      ),
  ]);
  return distinctBy(findings ?? [], ({ address }) => formatAddress(address));
}

function signingBundleFindings({ inventory, authorities }: Facts): readonly AnyFinding[] {
  return inventory.nodes
    .flatMap(({ consumers }) => consumers)
    .flatMap(({ node, signing, manifest }) => {
      const ca = authorities.get(`${node}/ca`);
      const isBundle = ca?.certificate.state === "present" && ca.certificate.value.certificates.length > 1;
      if (!isBundle || manifest === null || signing?.file !== ca.slot.certificate.path) return [];
      return createFindingFactory(ca.slot, manifest)("rotation-change-missing", "critical", {
        key: "ca",
        change: "signing-file",
      });
    });
}

/**
 * Adapts findings to the open rotations. A CA bundle is part of a rotation, so it is not reported. Pods that hold the old CA are
 * marked, because the rotation restarts them and a renewal does not.
 */
export function adaptToOpenRotations(
  findings: readonly AnyFinding[],
  { openRotations = [] }: Facts,
): readonly AnyFinding[] {
  const rotated = new Set<string>(
    openRotations.flatMap(({ record }) => record?.keys.map(({ name }) => name) ?? []),
  );
  return findings.flatMap((finding): readonly AnyFinding[] => {
    if (finding.code === "authority-bundle" && rotated.has(finding.name)) return [];
    return finding.code === "pods-old-ca" && rotated.has("ca")
      ? [{ ...finding, params: { ...finding.params, isRotating: true } }]
      : [finding];
  });
}
