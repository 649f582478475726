// Step kind `verify-backend`: checks each pod against each live `caBundle`, and sends requests through the API server.
import { verifyServing } from "../../../core/checks/in-cluster/tls-fault.ts";
import { certificatesIn } from "../../../core/checks/observe.ts";
import { readPointer } from "../../../core/codec/json-fields.ts";
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import {
  type BackendAddress,
  backendServerName,
  type CallerRef,
  formatBackend,
  type TlsFault,
} from "../../../core/model/cluster/in-cluster.ts";
import { type AppError, isAppError } from "../../../core/model/errors.ts";
import { faultReasons } from "../../../core/model/fault-reasons.ts";
import type { VerifyBackendStep } from "../../../core/model/plan/repair.ts";
import { hasReason, makeReason, type Reason } from "../../../core/model/reason.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { findBundlePointer } from "../../../core/plan/repair/caller-bundle.ts";
import { decodeBase64Value } from "../../../core/plan/repair/object-values.ts";
import type { ProbedPod } from "../../ports/cluster-api.ts";
import { poll } from "../../ports/poll.ts";
import type { RunContext } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";
import { nothingToUndo } from "../step-handler.ts";
import { requireWritten } from "./edit-values.ts";
import { report, stepFailed, readObject } from "./repair-context.ts";
import { defineRepairStep, eachPending } from "./repair-step.ts";

export const verifyBackendHandler = defineRepairStep<VerifyBackendStep>({
  changesLive: false,
  apply: eachPending(verifyBackend),
  prepareUndo: nothingToUndo,
  vetoesRollback: (_, error) => isUnverifiable(error),
});

/** The API server checks an unavailable APIService only every 30 s. */
const timeoutSeconds = 75;

const unverifiable = [
  "unverified-pods-forbidden",
  "unverified-pod-not-probed",
  "unverified-not-reached",
] as const;

/** Returns true for the failure of a step that found no fault, but no evidence either. */
function isUnverifiable(error: AppError): boolean {
  return (
    isAppError(error, "step-failed") && unverifiable.some((code) => hasReason(error.params.reason, code))
  );
}

interface Verdict {
  readonly failure: Reason | null;
  readonly pods: number;
  readonly called: readonly CallerRef[];
}

async function verifyBackend(context: RunContext, step: VerifyBackendStep): Promise<void> {
  const { last } = await poll(() => verify(context, step), {
    waitingFor: { kind: "healthy", subject: step.id },
    timer: currentApi(context).timer,
    signal: context.signal,
    timeoutMs: timeoutSeconds * 1000,
    intervalMs: 2000,
    until: (verdict) => verdict.failure === null,
  });
  const { failure, pods, called } = last;
  await requireWritten(context, "write-secret");
  if (failure !== null) throw stepFailed(step, failure);
  const entry = { step: step.id, sha256: `pods=${pods},requests=${called.length}` };
  await context.journal.append({ type: "effect", ...entry }, { type: "proof", ...entry });
  report(context, { what: "verified", address: step.address, pods, called });
}

function formatCaller({ object, webhook }: CallerRef): string {
  return webhook ?? formatObjectName(object);
}

function describeFault({ code }: TlsFault): Reason {
  return makeReason(
    faultReasons[
      code === "expired" ? "server-expired" : code === "wrong-name" ? "server-name" : "server-untrusted"
    ],
  );
}

async function verify(
  context: RunContext,
  { address, callers, wasProbed }: VerifyBackendStep,
): Promise<Verdict> {
  const api = currentApi(context);
  const failed = (failure: Reason): Verdict => ({ failure, pods: 0, called: [] });
  const pods = address.kind === "service" ? await api.probePods(address) : [];
  if (address.kind === "service" && !pods.some(({ isReady }) => isReady))
    return failed(makeReason("no-ready-pod", { backend: formatBackend(address) }));
  // A server that listens only on its pod's address fails every probe, although it works.
  if (wasProbed === true || pods.some(({ served }) => served.state === "served"))
    for (const { name, isReady, served } of pods)
      if (isReady && served.state === "failed")
        return failed(makeReason("pod-handshake-failed", { pod: name, cause: served.reason }));

  const verified = new Set<string>();
  const [serverName, at] = [backendServerName(address), context.ports.clock.now()];
  for (const caller of callers) {
    const anchors = await readBundle(context, caller);
    // Without a bundle, the API server skips verification or uses its system's CAs, so only a request can tell.
    if (anchors.length === 0) continue;
    for (const { name, served } of pods) {
      const [leaf, ...intermediates] = served.state === "served" ? served.chain : [];
      if (leaf === undefined) continue;
      const { fault } = verifyServing({ leaf, intermediates, anchors, serverName, at });
      if (fault !== null)
        return failed(
          makeReason("caller-rejects-pod", {
            caller: formatCaller(caller),
            pod: name,
            cause: describeFault(fault),
          }),
        );
      verified.add(name);
    }
  }

  const called: CallerRef[] = [];
  for (const caller of callers) {
    const result = await api.call(caller);
    if (result.state === "failed")
      return failed(
        makeReason("test-request-failed", { caller: formatCaller(caller), cause: result.message }),
      );
    if (result.state === "succeeded") called.push(caller);
  }
  const areAllVerified =
    verified.size > 0 && pods.every(({ name, isReady }) => !isReady || verified.has(name));
  return areAllVerified || called.length > 0
    ? { failure: null, pods: verified.size, called }
    : failed(explainUnverifiable(address, pods));
}

function explainUnverifiable(address: BackendAddress, pods: readonly ProbedPod[]): Reason {
  for (const { name, isReady, served } of pods) {
    if (!isReady || served.state === "served") continue;
    return served.isForbidden
      ? makeReason("unverified-pods-forbidden")
      : makeReason("unverified-pod-not-probed", { pod: name, cause: served.reason });
  }
  return makeReason("unverified-not-reached", { backend: formatBackend(address) });
}

async function readBundle(context: RunContext, caller: CallerRef): Promise<readonly Certificate[]> {
  const object = (await readObject(context, caller.object)) ?? {};
  const pointer = findBundlePointer(caller, object);
  return pointer === null ? [] : certificatesIn(decodeBase64Value(readPointer(object, pointer)));
}
