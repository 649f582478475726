// Implements `kubeconfig refresh`.
import type { KubeconfigSelection } from "../../../core/model/cluster/cluster.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { renewCertificate } from "../../../core/pki/issue.ts";
import { readKeySpec } from "../../../core/pki/keys.ts";
import { findOtherServer } from "../../../core/plan/access/contexts.ts";
import {
  type ContextRefresh,
  type Credentials,
  planRefresh,
  type RefreshChoices,
} from "../../../core/plan/access/plan-refresh.ts";
import {
  receivesKey,
  type RefreshedContext,
  refreshFile,
} from "../../../core/plan/access/refreshed-files.ts";
import {
  readOperatorKubeconfigs,
  type ReplacedKubeconfig,
  replaceKubeconfig,
  testContext,
} from "../../target/operator-kubeconfigs.ts";
import type { Target } from "../../target/target.ts";
import { type NodeSigner, withNodeSigner } from "./node-signer.ts";

export interface RefreshRequest extends KubeconfigSelection, RefreshChoices {
  readonly at: number;
  readonly signal: AbortSignal;
  /** Called with the tested result. Returns whether to write it. */
  readonly approve: (
    contexts: readonly RefreshedContext[],
    hasChanges: boolean,
    nodesServer: string | null,
  ) => Promise<boolean>;
  readonly onReplaced: (path: string, result: ReplacedKubeconfig) => void;
}

/** Updates the cluster's entries in the operator's kubeconfigs. Nothing is written unless each changed context works afterwards. */
export async function refreshKubeconfigs(target: Target, request: RefreshRequest): Promise<void> {
  const { at, signal } = request;
  const before = await readOperatorKubeconfigs(target, request.kubeconfig);
  await withNodeSigner(target, at, async (signer) => {
    const { contexts, signed } = await obtainCredentials(planRefresh(before, signer.trust, request), signer);
    const files = before.map((old) => ({ old, next: refreshFile(old, contexts) }));
    const after = files.map(({ next }) => next);
    for (const { context } of selectTested(contexts, signer.server)) {
      const merged = [...after.filter(({ path }) => context.isHidden && path === context.path), ...after];
      await testContext(target, merged, {
        context: context.name,
        signal,
        otherServer: findOtherServer(context, signer.server),
      });
    }
    const changed = files.filter(({ old, next }) => next !== old);
    if (!(await request.approve(contexts, changed.length > 0, signer.server))) return;
    for (const { certificate } of signed.values()) await signer.record(certificate);
    for (const { old, next } of changed) {
      const hasNewKey = receivesKey(old.path, contexts);
      request.onReplaced(
        old.path,
        await replaceKubeconfig(target, old, { bytes: next.bytes, hasNewKey, at }),
      );
    }
  });
}

/** If no context changes, the operator's problem may be a server that has moved. */
function selectTested(
  contexts: readonly RefreshedContext[],
  nodesServer: string | null,
): readonly RefreshedContext[] {
  const changed = contexts.filter(({ bundle, credentials }) => (bundle ?? credentials) !== null);
  if (changed.length > 0) return changed;
  return contexts.filter(
    ({ context, change }) =>
      change.action === "keep" &&
      (change.reason === "current" || change.reason === "lifetime-unknown") &&
      findOtherServer(context, nodesServer) !== null,
  );
}

/** Contexts that share a certificate share its successor. */
async function obtainCredentials(planned: readonly ContextRefresh[], { sign }: NodeSigner) {
  const signed = new Map<Certificate, Credentials>();
  for (const { change } of planned) {
    if (change.action !== "sign" || signed.has(change.old)) continue;
    const { old, validityMs } = change;
    signed.set(
      old,
      await sign({
        keySpec: readKeySpec(old.spkiDer),
        validityMs,
        issue: (request) => renewCertificate({ ...request, old }),
      }),
    );
  }
  const withCredentials = (one: ContextRefresh): RefreshedContext => {
    const { change } = one;
    if (change.action === "sign") return { ...one, credentials: signed.get(change.old) ?? null };
    return { ...one, credentials: change.action === "copy" ? change.credentials : null };
  };
  return { contexts: planned.map(withCredentials), signed };
}
