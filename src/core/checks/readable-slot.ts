// Defines the input of the checks that examine one readable certificate.
import type { Address } from "../model/address.ts";
import type { AnyFinding } from "../model/checks/finding.ts";
import type { Certificate } from "../pki/certificate.ts";
import type { CertificateFacts, Facts, SlotFacts } from "./facts.ts";
import type { createFindingFactory } from "./finding-factory.ts";

export interface CheckOptions {
  /** A certificate that expires within this many ms is reported as expiring. */
  readonly withinMs: number;
}

export interface CheckContext extends CheckOptions {
  readonly facts: Facts;
}

/** A stored certificate that was parsed successfully, with the context that is needed to check it. */
export interface ReadableSlot {
  readonly facts: SlotFacts;
  readonly stored: CertificateFacts;
  readonly leaf: Certificate;
  readonly report: ReturnType<typeof createFindingFactory>;
  readonly context: CheckContext;
}

export type SlotCheck = (readable: ReadableSlot) => readonly AnyFinding[];

/** Returns the key that a client loads. A kubeconfig may embed its certificate, but refer to a key file. */
export function findLoadedKey({ slot, key }: SlotFacts, { facts }: CheckContext): SlotFacts["key"] {
  if (key.state !== "missing") return key;
  return facts.kubeconfigs?.find((entry) => entry.slot === slot.id)?.key ?? key;
}

export function addressOf(facts: SlotFacts): Address {
  const { holder } = facts.slot;
  return holder.form === "kubeconfig" ? holder.file : holder.certificate;
}
