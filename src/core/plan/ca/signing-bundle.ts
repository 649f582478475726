// Detects a controller-manager that would fail to restart because its signing certificate file holds several certificates. Pure.
// Source: kubernetes/pkg/controller/certificates/signer/ca_provider.go ("expected 1 certificate").
import type { Facts } from "../../checks/facts.ts";
import type { NodeName } from "../../model/address.ts";
import type { ProcessFacts } from "../../model/cluster/live.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { Refusal } from "../../model/plan/refusal.ts";

const consumer = "kube-controller-manager";

type SigningBundle = Extract<Notice, { readonly code: "signing-bundle" }>;

/**
 * Returns a notice if the controller-manager's cluster signing certificate file contains several certificates. Returns null if
 * the file contains one certificate or is unknown.
 */
export function signingBundle(facts: Facts, node: NodeName): SigningBundle | null {
  const own = facts.inventory.nodes.find((each) => each.node === node);
  const manager = own?.consumers.find(({ name }) => name === consumer);
  const { signing, manifest = null } = manager ?? {};
  if (signing === undefined || manifest === null) return null;
  const authority = [...facts.authorities.values()].find(
    ({ slot }) => slot.node === node && slot.certificate.path === signing.file,
  );
  const stored = authority?.certificate;
  if (stored?.state !== "present" || stored.value.certificates.length < 2) return null;
  const suggestedPath = signing.file.replace(/(\.[^./]*)?$/, "-signing$1");
  const number = stored.value.leafIndex + 1;
  return { code: "signing-bundle", node, ...signing, alone: suggestedPath, number, manifest: manifest.path };
}

/**
 * Refuses to restart a controller-manager whose cluster signing certificate file contains several certificates. There is no
 * refusal if the running controller-manager started after the file was last modified.
 */
export function signingRefusals(
  facts: Facts,
  node: NodeName,
  running: ProcessFacts | undefined,
): readonly Refusal[] {
  const bundle = signingBundle(facts, node);
  if (bundle === null) return [];
  const written = [...facts.authorities.values()]
    .flatMap(({ objects }) => objects)
    .find(({ address }) => address.node === node && address.path === bundle.file)?.mtimeMs;
  const hasStarted = running?.state === "running" && (running.startedAt ?? 0) > (written ?? Infinity);
  if (hasStarted) return [];
  return [{ code: "signing-bundle", slots: [`${node}/${consumer}`], bundle }];
}
