// Names a missing permission as the cause, where an operation would otherwise report a file as absent or unusable. Pure.
import type { Facts } from "../../checks/facts.ts";
import { isForbidden } from "../../checks/unreadable.ts";
import { AppError } from "../../model/errors.ts";
import type { Refusal } from "../../model/plan/refusal.ts";

/** @throws AppError `refused` if the certificate `name` may not be read on any node */
export function refuseForbidden({ slots, authorities }: Facts, name: "ca" | "admin.conf"): void {
  const all = [...authorities.values(), ...slots.values()].filter(({ slot }) => slot.name === name);
  const refusals = all.flatMap(({ slot, certificate }): readonly Refusal[] =>
    certificate.state === "unreadable" && isForbidden(certificate.reason)
      ? [{ code: "not-observed", slots: [slot.id], reason: certificate.reason, mayBeHung: false }]
      : [],
  );
  if (all.length > 0 && refusals.length === all.length) throw new AppError("refused", { refusals });
}
