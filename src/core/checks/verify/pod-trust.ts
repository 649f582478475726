// Finds the pods whose CA cannot verify the API servers or etcd, and those whose client certificate these servers reject. Pure.
import { blocksInField } from "../../codec/object-field.ts";
import { type ApiObject, formatObjectName, isReconciled } from "../../model/cluster/api-object.ts";
import type { LiveFacts } from "../../model/cluster/live.ts";
import type { BrokenTrust } from "../../model/cluster/pod-trust.ts";
import type { Pod } from "../../model/cluster/pod.ts";
import { formatWorkload, type Workload } from "../../model/cluster/workload.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { RotationRecord } from "../../model/plan/key-rotation.ts";
import { type Certificate, tryParseCertificate } from "../../pki/certificate.ts";
import { extendedKeyUsages } from "../../pki/extensions.ts";
import { isAuthority, isSignedBy, keyMatches, verifyChain } from "../../pki/verify.ts";
import type { CertificateFacts, Facts } from "../facts.ts";
import {
  findOpenKey,
  listOpenRecords,
  listRotatedPems,
  listTrusted,
  readPem,
} from "../key-rotation/ca-history.ts";

/** What earlier runs have changed. Times are ms since the epoch. */
export interface TrustHistory {
  readonly rotations: readonly RotationRecord[];
  /** The objects that were updated after `at`. `notAfter` is the expiry date of their previous certificates. */
  readonly updates: readonly { readonly object: string; readonly at: number; readonly notAfter: number }[];
}

type Chain = Pick<CertificateFacts, "leaf" | "certificates">;

/** A cluster CA and the servers that use it. */
export interface TrustDomain {
  readonly name: string;
  /** The stored chains of the listeners that respond. A listener that serves another certificate is reported separately. */
  readonly chains: readonly Chain[];
  readonly trusted: readonly Certificate[];
  /** The current and the earlier certificates of the CA. */
  readonly known: readonly Certificate[];
  /** Oldest first. A container that is older than a rotation has loaded only its `old` CA. */
  readonly rotations: readonly { readonly startedAt: number; readonly old: readonly Certificate[] }[];
  readonly isRotating: boolean;
}

/** What a Secret or ConfigMap holds of one CA. It has no private key. */
export interface HeldTrust {
  readonly object: string;
  readonly domain: TrustDomain;
  readonly anchors: readonly Certificate[];
  readonly clients: readonly Certificate[];
  readonly writer: BrokenTrust["writer"];
}

export function listTrustDomains(
  facts: Facts,
  live: readonly LiveFacts[],
  past: readonly RotationRecord[],
): readonly TrustDomain[] {
  const served = live.flatMap(({ inventory, served: states }) =>
    inventory.processes
      .filter(({ consumer }) => consumer === "kube-apiserver" || consumer === "etcd")
      // The first listener is the one for clients.
      .flatMap(({ endpoints }) => endpoints.slice(0, 1))
      .flatMap(({ id, slot }) =>
        states.get(id)?.state === "served" ? (facts.slots.get(slot ?? "") ?? []) : [],
      ),
  );
  const records = [...listOpenRecords(facts), ...past].toSorted((a, b) => a.startedAt - b.startedAt);
  return [...new Set(served.flatMap(({ slot }) => slot.authority ?? []))].map((name) => {
    const trusted = listTrusted(facts, name);
    const chains = served.flatMap(({ slot, certificate }) =>
      slot.authority === name && certificate.state === "present" ? certificate.value : [],
    );
    return {
      name,
      // If the nodes reject a chain too, the fault is the server's.
      chains: chains.filter((chain) => verifies(chain, trusted, facts.at)),
      trusted,
      known: distinctBy([...trusted, ...listRotatedPems(facts, past, name).flatMap(readPem)], toKey),
      rotations: records.flatMap(({ startedAt, keys }) =>
        keys.flatMap((key) => (key.name === name ? { startedAt, old: readPem(key.oldPem) } : [])),
      ),
      isRotating: findOpenKey(facts, name) !== undefined,
    };
  });
}

export function findHeldTrust(object: ApiObject, domains: readonly TrustDomain[]): readonly HeldTrust[] {
  if (object.ref.group !== "") return [];
  const blocks = object.fields.flatMap(blocksInField);
  const hasKey = blocks.some(({ label }) => label.endsWith("PRIVATE KEY"));
  return domains.flatMap((domain) => {
    const { known } = domain;
    const certificates = blocks.flatMap((block) => {
      const bytes = Buffer.from(block.der);
      if (!known.some(({ subjectDer }) => bytes.includes(Buffer.from(subjectDer)))) return [];
      return tryParseCertificate(block) ?? [];
    });
    const anchors = certificates.filter(({ spkiDer }) => known.some((ca) => keyMatches(ca, spkiDer)));
    const leaves = certificates.filter(
      (one) => hasKey && !isAuthority(one) && known.some((ca) => isSignedBy(one, ca)),
    );
    const clients = leaves.filter((one) => extendedKeyUsages(one)?.usages.includes("clientAuth") ?? true);
    // Next to the key of a server or an issuer, the CA is there for that program's own peers.
    if (clients.length === 0 && (hasKey || anchors.length === 0)) return [];
    return { object: formatObjectName(object.ref), domain, anchors, clients, writer: findWriter(object) };
  });
}

function findWriter(object: ApiObject): BrokenTrust["writer"] {
  if (object.isPublished) return "kubernetes";
  return isReconciled(object) ? "owner" : "perennial";
}

/** Returns one entry for each object and fault. Pods are assumed to load their certificates only at startup. */
export function findBrokenTrust(
  held: readonly HeldTrust[],
  pods: readonly Pod[],
  { updates, at }: Pick<TrustHistory, "updates"> & { readonly at: number },
): readonly BrokenTrust[] {
  const loaders = new Map<string, Pod[]>();
  for (const pod of pods)
    for (const object of pod.objects) {
      const group = loaders.get(object) ?? [];
      loaders.set(object, group);
      group.push(pod);
    }
  const fits = createFitCheck(at);
  return distinctBy(held, ({ object, domain }) => `${object} ${domain.name}`).flatMap((one) => {
    const { object, domain, writer } = one;
    const isPublished = writer === "kubernetes";
    const users = (loaders.get(object) ?? []).filter(({ mountsCa }) => mountsCa || !isPublished);
    if (users.length === 0 || domain.chains.length === 0) return [];
    const fault = findStoredFault(one, fits, at);
    const usableSince = Math.max(
      0,
      ...updates.flatMap((update) => (update.object === object && update.notAfter < at ? update.at : [])),
      ...domain.rotations.flatMap(({ startedAt, old }) => (stillWorks(one, old, fits) ? [] : startedAt)),
    );
    const affected = users.filter(
      (pod) => fault !== null || ((isPublished ? pod.caLoadedAt : pod.startedAt) ?? Infinity) < usableSince,
    );
    if (affected.length === 0) return [];
    const workloads: readonly Workload[] = distinctBy(
      affected.map(({ workload }) => workload),
      formatWorkload,
    );
    return {
      object,
      authority: domain.name,
      fault: fault ?? "not-reloaded",
      workloads,
      writer,
      isRotating: domain.isRotating,
    } as const;
  });
}

type FitCheck = (domain: TrustDomain, anchors: readonly Certificate[]) => boolean;

/** Checks whether a bundle verifies every server. Results are cached, because every namespace has the same bundle. */
function createFitCheck(at: number): FitCheck {
  const results = new Map<string, boolean>();
  return ({ name, chains }, anchors) => {
    const key = [name, ...anchors.map(toKey)].join();
    const result = results.get(key) ?? chains.every((chain) => verifies(chain, anchors, at));
    results.set(key, result);
    return result;
  };
}

function findStoredFault(
  { domain, anchors, clients }: HeldTrust,
  fits: FitCheck,
  at: number,
): "client" | "ca" | null {
  const isAccepted = (leaf: Certificate): boolean => verifies({ leaf, certificates: [] }, domain.trusted, at);
  if (clients.length > 0 && !clients.some(isAccepted)) return "client";
  return anchors.length === 0 || fits(domain, anchors) ? null : "ca";
}

/** Checks whether the content that an object had before a rotation still works. */
function stillWorks(
  { domain, anchors, clients }: HeldTrust,
  old: readonly Certificate[],
  fits: FitCheck,
): boolean {
  // The CA may have been renewed with the same key since.
  const trusted = domain.trusted.filter((one) => old.some(({ spkiDer }) => keyMatches(one, spkiDer)));
  return (
    (clients.length === 0 || trusted.length > 0) &&
    (anchors.length === 0 || fits(domain, [...old, ...trusted]))
  );
}

function verifies({ leaf, certificates }: Chain, anchors: readonly Certificate[], atMs: number): boolean {
  const result = verifyChain({ leaf, intermediates: certificates, anchors, atMs });
  return result.ok || result.reason === "name-constraints-unchecked";
}

function toKey({ der }: Certificate): string {
  return Buffer.from(der).toString("base64");
}
