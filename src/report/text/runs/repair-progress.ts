// Renders the progress events of a repair inside the cluster.
import { formatObjectName, type ObjectName } from "../../../core/model/cluster/api-object.ts";
import {
  formatBackend,
  formatRepairTarget,
  repairTargetFor,
} from "../../../core/model/cluster/in-cluster.ts";
import { formatWorkload } from "../../../core/model/cluster/workload.ts";
import { assertNever } from "../../../core/model/errors.ts";
import type { RepairProgress } from "../../../core/model/run/repair-event.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";

/** Formats an object without its API group, which kubectl does not need for the resources that a repair writes. */
export function formatShortObject(object: ObjectName): string {
  return formatObjectName({ ...object, group: "", resource: object.resource.replace(/s$/, "") });
}

/** Returns the line for an event whose strings are already escaped. */
export function repairEventLine(event: RepairProgress, lang: Language): string {
  const { progress, terms } = messagesFor(lang).repair;
  switch (event.what) {
    case "issued":
      return progress.issued(event.name, event.serialHex, event.notAfter);
    case "edited":
    case "restored":
      return progress[event.what][event.purpose](formatShortObject(event.object));
    case "awaiting-reload":
      return progress.awaitingReload(formatBackend(event.address), event.seconds);
    case "reloaded":
      return progress.reloaded(formatBackend(event.address));
    case "restarting":
    case "restarted":
      return progress[event.what](formatWorkload(event.workload));
    case "verified": {
      const called = new Set(event.called.map((caller) => formatRepairTarget(repairTargetFor(caller))));
      return progress.verified(formatBackend(event.address), event.pods, terms.list([...called]));
    }
    case "approved":
      return progress.approved(event.csr, event.node);
    case "approval-kept":
      return progress.approvalKept(event.csr, event.node);
    default:
      return assertNever(event);
  }
}
