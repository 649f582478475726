// English: why a workload is restarted only if the operator names it.
import type { NamingReason } from "../../../core/model/cluster/workload.ts";

export const restartRisks: Readonly<Record<NamingReason, string>> = {
  "bare-pod": "no controller recreates it, so its containers restart in place",
  job: "it runs to completion, and an eviction interrupts its work",
  "storage-plugin": "it is a storage plugin, whose restart can break the mounts of other pods",
  "on-delete": "its update strategy OnDelete asks for manual restarts",
  "empty-dir": "a restart deletes the contents of an emptyDir volume that may hold data",
};
