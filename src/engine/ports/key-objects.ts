// The interfaces through which a run of a key rotation reads the keys on the nodes, and their traces in the Kubernetes API.
import type { KeyPolicy, TokenState } from "../../core/checks/key-rotation/pod-credentials.ts";
import type { Field, ObjectRef } from "../../core/model/cluster/api-object.ts";
import type { RotatedKeyName } from "../../core/model/plan/key-rotation.ts";
import type { PrivateKey } from "../../core/pki/keys.ts";
import type { KeyAge } from "../../core/plan/rotation/bundle.ts";

/** The state of a rotation after a run has changed its files. */
export interface RotatedKeys {
  readonly policy: KeyPolicy;
  /** False if the API cannot be used yet, or if the operator has skipped it. */
  readonly usesApi: boolean;
  privateKey(key: RotatedKeyName, which: KeyAge): PrivateKey | null;
  /** @throws AppError `rotation-refused` if a process does not accept and refuse the keys as its files say */
  testListeners(): Promise<void>;
}

/** An object in which the controller-manager publishes the cluster CA. */
export interface PublishedObject {
  readonly ref: ObjectRef;
  readonly ca: Field;
  readonly isImmutable: boolean;
}

/** A service account token Secret. It holds a credential, so it must never be logged. */
export interface TokenSecret extends PublishedObject, Pick<TokenState, "isInUse"> {
  readonly resourceVersion: string;
  readonly token: string;
}

/** The field in which a rotation stores its timeline. */
export interface TimelineField {
  readonly ref: ObjectRef;
  readonly resourceVersion: string;
  readonly pointer: string;
  readonly value: string | null;
}

/** Terminating objects are excluded. */
export interface KeyObjects {
  listRootCas(): Promise<readonly PublishedObject[]>;
  listTokenSecrets(): Promise<readonly TokenSecret[]>;
  listNodeNames(): Promise<readonly string[]>;
  /** Checks that every signature in `cluster-info` matches its current kubeconfig. */
  isClusterInfoSigned(): Promise<boolean>;
  /** Returns the API server's time in whole seconds, as ms since the epoch. */
  readServerTime(): Promise<number>;
  readTimeline(): Promise<TimelineField>;
}
