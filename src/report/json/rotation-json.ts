// Converts a key rotation and its status into the values that `-o json` prints.
import { certificateAt } from "../../core/codec/pem.ts";
import type { RotationRecord, RotationStatus } from "../../core/model/plan/key-rotation.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import { nextRotationCommand } from "../catalog/rotation/advice.ts";
import { reasonText } from "../reason-text.ts";
import type { Tool } from "../tool-command.ts";

/** Returns the value of `kubeadm join --discovery-token-ca-cert-hash` for the new cluster CA, or null if `ca` is not rotated. */
export function findJoinHash({ keys }: RotationRecord): string | null {
  const ca = keys.find(({ name }) => name === "ca");
  return ca ? `sha256:${sha256Hex(certificateAt(Buffer.from(ca.newPem), 0).spkiDer)}` : null;
}

export function recordToJson(record: RotationRecord, hasJoinHash = true): object {
  return {
    id: record.id,
    startedAt: record.startedAt,
    keys: record.keys.map(({ name }) => name),
    revokesNow: record.revokesNow === true,
    joinHash: hasJoinHash ? findJoinHash(record) : null,
  };
}

export function statusToJson(status: RotationStatus, tool: Tool): object {
  const { record, next, isPaused, dependants, blindSpots } = status;
  return {
    ...recordToJson(record),
    nextStage: next,
    isPaused,
    isRollingBack: status.isRollingBack === true,
    dependants: dependants.map((one) =>
      one.reason ? { ...one, reason: reasonText(one.reason, "en") } : one,
    ),
    blindSpots: blindSpots.map((spot) =>
      spot.code === "not-read" ? { ...spot, reason: reasonText(spot.reason, "en") } : spot,
    ),
    notices: status.notices ?? [],
    nextCommand: nextRotationCommand(status, tool),
  };
}
