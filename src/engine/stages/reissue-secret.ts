// Generates the keys and signs the certificates for a Secret that the operator named. Both stay in memory until they are written.
import { readPem } from "../../core/checks/key-rotation/ca-history.ts";
import { type ApiObject, type Field, withFields } from "../../core/model/cluster/api-object.ts";
import type { ReissueRule } from "../../core/model/plan/reissue.ts";
import { parseKeySpec } from "../../core/pki/keys.ts";
import { type CopySources, updateFields } from "../../core/plan/copies/match.ts";
import { groupBySigner, matchAuthorities } from "../../core/plan/copies/named-secret.ts";
import { reissueFields } from "../../core/plan/copies/reissue.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import { backdateMs, newSerial } from "../steps/files/issuing.ts";
import { readAuthorityKey } from "./sources.ts";

/** Returns the fields that change, with their new values. @throws AppError `step-failed` if a CA's key is unusable */
export async function reissueSecret(
  { store, keys, clock, randomness }: EnginePorts,
  object: ApiObject,
  rule: ReissueRule,
  sources: CopySources,
): Promise<readonly Field[]> {
  const spec = rule.keyAlgorithm === null ? null : parseKeySpec(rule.keyAlgorithm);
  let current = withFields(object, updateFields(object, matchAuthorities(object, sources), new Map()));
  for (const { signer, source, leaves } of groupBySigner(object, rule, sources)) {
    if (leaves.length === 0) continue;
    const fields = reissueFields(current, {
      issuer: source.certificate,
      issuerKey: await readAuthorityKey(store, signer.key, source),
      leaves: await Promise.all(
        leaves.map(async (leaf) => ({
          leaf,
          serial: newSerial(randomness),
          key: rule.keepKey ? null : await keys.generate(spec ?? leaf.keySpec),
        })),
      ),
      notBefore: clock.now() - backdateMs,
      notAfter: clock.now() + rule.validitySeconds * 1000,
      chain: readPem(signer.cross)[0],
    });
    current = withFields(current, fields);
  }
  return current.fields.filter((field) => !object.fields.includes(field));
}
