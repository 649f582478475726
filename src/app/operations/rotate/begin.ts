// Prepares a new rotation: its keys and its record. Nothing is written.
import { sharedCapabilities } from "../../../core/model/cluster/capabilities.ts";
import { type AppError, isAppError } from "../../../core/model/errors.ts";
import type { RotatedKeyName } from "../../../core/model/plan/key-rotation.ts";
import { type PrivateKey, readPrivateKey } from "../../../core/pki/keys.ts";
import { beginRotation, listRotatableKeys, oldKeySpec } from "../../../core/plan/rotation/start.ts";
import { newSerial } from "../../../engine/steps/files/issuing.ts";
import { readInputFile } from "../../read-input-file.ts";
import { systemPorts } from "../../target/engine-ports.ts";
import { refuseUnreadControlPlane } from "../renew/plan.ts";
import type { StageTask } from "./plan-stage.ts";
import type { StartRequest } from "./request.ts";
import { refuse, type RotationSnapshot } from "./snapshot.ts";

/** @throws AppError `rotation-refused` if the profile cannot rotate a requested key, `refused` if only workers were read */
export function resolveKeys(snapshot: RotationSnapshot, { keys }: StartRequest): readonly RotatedKeyName[] {
  refuseUnreadControlPlane(snapshot);
  const { facts } = snapshot;
  const { nodes, profile } = facts.inventory;
  const known = sharedCapabilities(nodes).storesObjects ? [] : listRotatableKeys(facts);
  if (known.length === 0) throw refuse({ why: "profile", profile: profile.id });
  if (keys === "all") return known;
  const unknown = keys.find((key) => !known.includes(key));
  if (unknown !== undefined) throw refuse({ why: "key-unknown", key: unknown, known });
  return known.filter((key) => keys.includes(key));
}

/**
 * Returns the refusal of a rotation if `error` reports a node of a read-only distribution, or else null. That error advises the
 * distribution's renewal command, which would leave a leaked credential valid.
 */
export function refuseReadOnlyProfile(error: unknown): AppError | null {
  if (isAppError(error, "not-kubeadm")) return refuse({ why: "profile", profile: error.params.distribution });
  if (!isAppError(error, "refused")) return null;
  const [profile] = error.params.refusals.flatMap((one) =>
    one.code === "node-unreachable" && one.error?.code === "not-kubeadm" ? one.error.params.distribution : [],
  );
  return profile === undefined ? null : refuse({ why: "profile", profile });
}

/** @throws AppError `rotation-refused`, `input-unreadable`, `key-malformed` */
export async function prepareRotation(
  snapshot: RotationSnapshot,
  request: StartRequest,
): Promise<Pick<StageTask, "record" | "newKeys">> {
  const { facts, files } = snapshot;
  const { supplied, revokesNow, acceptsLostKey } = request;
  const { keys: generator, randomness } = systemPorts();
  const keys = resolveKeys(snapshot, request);
  const makeKey = async (name: RotatedKeyName): Promise<PrivateKey> =>
    supplied && name !== "sa"
      ? readPrivateKey(readInputFile(supplied.key))
      : generator.generate(oldKeySpec(facts, name));
  const newKeys = new Map(await Promise.all(keys.map(async (name) => [name, await makeKey(name)] as const)));
  const record = beginRotation(facts, files, {
    id: Buffer.from(randomness.bytes(6)).toString("hex"),
    keys,
    revokesNow,
    acceptsLostKey,
    newKeys,
    ...(supplied && {
      supplied: { path: supplied.certificate, certificatePem: readInputFile(supplied.certificate) },
    }),
    newSerial: () => newSerial(randomness),
  });
  return { record, newKeys };
}
