// Lists what can stop working before `rotate finish` because of the files on the nodes. Pure.
import type { Facts } from "../../checks/facts.ts";
import type { RotationNotice, RotationRecord } from "../../model/plan/key-rotation.ts";
import { listOutsideVerifiers } from "./outside-tokens.ts";

export function listRotationNotices(
  facts: Facts,
  { keys, revokesNow }: RotationRecord,
): readonly RotationNotice[] {
  const notices = keys.flatMap(({ name, crossPem, isLost }): readonly RotationNotice[] => {
    if (name !== "sa") return crossPem === undefined ? [{ code: "no-chain", key: name }] : [];
    return listOutsideVerifiers(facts).map((one) => ({ code: "outside-verifier", ...one, stops: !isLost }));
  });
  const dropsChain = keys.some(({ crossPem }) => crossPem !== undefined);
  // With `--revoke-now`, the CA file has one certificate again before the pause.
  const stopsControllerManager = !revokesNow && keys.some(({ name }) => name === "ca");
  const isAffected = facts.profile?.kubeadmConfig !== undefined && (dropsChain || stopsControllerManager);
  return isAffected ? [...notices, { code: "kubeadm", dropsChain, stopsControllerManager }] : notices;
}
