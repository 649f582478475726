// A codec reads and writes the parts of one kind of object. It is pure, and it may use another: a kubeconfig holds PEM.
import { AppError } from "../model/errors.ts";
import type { SlotId } from "../model/inventory.ts";
import type { Content } from "../model/plan.ts";
import type { Reason } from "../model/reason.ts";

/** What was issued for a slot. Holds a private key: memory only, zeroed by its owner. */
export interface IssuedMaterial {
  readonly certificateDer: Uint8Array;
  /** PEM in the format of the old key. When `keyKept`, for copies that hold another key. */
  readonly keyPem: Uint8Array;
  readonly keyKept: boolean;
  /**
   * Intermediates, lowest first: they and the certificate take the place of every certificate there. Undefined leaves the others
   * alone.
   */
  readonly chainDer?: readonly Uint8Array[];
}

/** Where an object holds something of a slot. A user holds certificate and key. */
export type Part = { readonly slot: SlotId } & (
  | { readonly kind: "certificate"; readonly index: number }
  | { readonly kind: "key" }
  | { readonly kind: "user"; readonly user: string }
);

/** The PEM that an object holds for a part; null for the half that the part lacks. */
export interface StoredPart {
  readonly part: Part;
  readonly certificates: Uint8Array | null;
  readonly key: Uint8Array | null;
}

export interface Sources {
  /** Empty for an object that is not there yet. */
  readonly old: Uint8Array;
  readonly issued: (slot: SlotId) => IssuedMaterial;
  /** The bytes of another object, by formatAddress. */
  readonly read: (address: string) => Uint8Array;
}

export type ContentOf<Form extends Content["form"]> = Extract<Content, { readonly form: Form }>;

export interface Codec<C extends Content = Content> {
  readonly name: string;
  /** Set when an object may hold a private key although no part of the plan is one. */
  readonly hidesKeys?: true;
  /** The object's new bytes. Whatever the content does not name stays, byte for byte. */
  compose(content: C, sources: Sources): Uint8Array;
  /** formatAddress of each object that `compose` reads. */
  sources?(content: C): readonly string[];
  /** Absent for a codec that does not look for certificates. */
  readonly pem?: {
    /** The parts that get new material. */
    parts(content: C): readonly Part[];
    read(bytes: Uint8Array, parts: readonly Part[]): readonly StoredPart[];
    /** Every text with certificates, also those that are no part. */
    all(bytes: Uint8Array): readonly Uint8Array[];
    /** The object with each of these texts changed. */
    map(bytes: Uint8Array, change: (pem: Uint8Array) => Uint8Array): Uint8Array;
  };
}

export function lacking(step: string, reason: Reason): AppError<"step-failed"> {
  return new AppError("step-failed", { step, reason });
}
