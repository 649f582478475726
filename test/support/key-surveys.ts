// Builds the inputs from which a key rotation selects workloads and tokens.
import type {
  CredentialPod,
  KeyPolicy,
  PodSurvey,
} from "../../src/core/checks/key-rotation/pod-credentials.ts";
import type { Workload } from "../../src/core/model/cluster/workload.ts";
import type { KeyState, RotatedKeyName } from "../../src/core/model/plan/key-rotation.ts";

export function keyState(name: RotatedKeyName, more: Partial<KeyState> = {}): KeyState {
  return { key: { name, oldPem: "", newPem: "" }, signs: "new", trustsOld: true, trustsNew: true, ...more };
}

export function keyPolicy(more: Partial<KeyPolicy> = {}): KeyPolicy {
  const options = { finishes: false, restartsWorkloads: false, namedWorkloads: [], ignored: [] };
  return {
    record: { id: "r1", startedAt: 1 },
    states: [keyState("ca")],
    areServersReplaced: true,
    ...options,
    ...more,
  };
}

export function credentialPod(workload: Workload, more: Partial<CredentialPod> = {}): CredentialPod {
  const loads = { mountsCa: true, objects: [], hostPaths: [], projectedSeconds: 3600 };
  return {
    workload,
    uid: workload.name,
    node: "w1",
    createdAt: 0,
    startedAt: 0,
    caLoadedAt: null,
    ...loads,
    ...more,
  };
}

export function podSurvey(more: Partial<PodSurvey>): PodSurvey {
  return { pods: [], tokens: new Map(), copies: new Map(), timeline: null, now: 0, ...more };
}
