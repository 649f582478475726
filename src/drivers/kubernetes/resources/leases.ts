// Parses the Leases of kubelets, API servers and leader elections.
import type { ILease } from "kubernetes-models/coordination.k8s.io/v1/Lease";
import { type Json, isObject } from "../../../core/model/untrusted-json.ts";
import * as s from "./schema.ts";

export const parseLease = s.parser<ILease>()(
  s.object({
    metadata: s.object({
      name: s.text,
      labels: s.textMap,
      managedFields: s.list(s.object({ manager: s.text, time: s.time })),
    }),
    spec: s.object({ holderIdentity: s.text, renewTime: s.text, leaseDurationSeconds: s.numberOr(15) }),
  }),
);

export function leasesPath(namespace: string): string {
  return `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`;
}

/** Returns a Lease as client-go writes it when a leader steps down (tools/leaderelection, `release`). */
export function withoutHolder(lease: Json): Json {
  const { spec } = lease;
  return { ...lease, spec: { ...(isObject(spec) && spec), holderIdentity: "", leaseDurationSeconds: 1 } };
}

/** A candidate that finds its own identity in a Lease leads at once (client-go tools/leaderelection, `tryAcquireOrRenew`). */
export function withHolder(lease: Json, holderIdentity: string): Json {
  const { spec } = lease;
  return { ...lease, spec: { ...(isObject(spec) && spec), holderIdentity } };
}
