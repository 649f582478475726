// Reads the certificates that an external CA has signed, and the pending keys that they may belong to, for a plan.
import { resolve } from "node:path";
import { fileAddress, formatAddress, type NodeName, type StoredAddress } from "../../core/model/address.ts";
import { AppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import { type Reason, makeReason } from "../../core/model/reason.ts";
import type {
  SignedCertificateFile,
  SignedInput,
  PendingFacts,
} from "../../core/plan/external-ca/match-signed-certificates.ts";
import { parseSignedFile } from "../../core/plan/external-ca/signed-certificate-file.ts";
import { openFileStore } from "../../drivers/files/store.ts";
import type { Observation } from "../../engine/ports/store.ts";
import { readPending, type PendingKey, type PendingState } from "../../engine/steps/files/pending-keys.ts";
import { readSignedFile } from "../target/routed-store.ts";
import { toObjectFacts, unreadableReason } from "./node-view.ts";

/** A directory with more files is assumed to be the wrong one. */
const maxFiles = 1000;

/**
 * A state directory with private keys that are waiting for certificates from an external CA. `read` reads one of its key files,
 * so that a plan can record the file's hash and detect a later change.
 */
export interface PendingPlace {
  readonly state: PendingState;
  readonly read: (address: StoredAddress) => Promise<Observation>;
}

export interface SignedCertificatesRequest {
  /** The directory that contains the signed certificates. */
  readonly directory: string;
  /** The node name to use in the addresses of those files. Empty for the operator's machine in a cluster target. */
  readonly answersNode: NodeName;
  /** The nodes of the plan. Pending keys of other nodes are returned in `elsewhere`. */
  readonly nodes: readonly NodeName[];
  readonly places: readonly PendingPlace[];
}

/**
 * Reads the certificates that an external CA has signed from `directory`, and their private keys from the state directories.
 * @throws AppError `input-unreadable` if the directory is missing, or has too many files or no certificate; errors of the state
 *   directories
 */
export async function readSignedCertificates({
  directory,
  answersNode: node,
  nodes,
  places,
}: SignedCertificatesRequest): Promise<SignedInput> {
  const folder = resolve(directory);
  const names = await namesIn(folder, node);
  const read = await Promise.all(
    names.map((name) =>
      readCertificateFile({ store: "answer", node, path: `${folder.replace(/\/$/, "")}/${name}` }),
    ),
  );
  const files = read.flatMap(({ file }) => (file ? [file] : []));
  if (files.every(({ certificates }) => certificates.length === 0)) throw noCertificate(folder, read);
  const all = (await Promise.all(places.map(pendingIn))).flat();
  const isOwn = ({ pending: { record } }: Waiting): boolean => nodes.includes(record.node);
  return {
    files,
    unreadable: read.flatMap(({ unreadable }) => unreadable),
    pending: await Promise.all(all.filter(isOwn).map(withKeyFacts)),
    elsewhere: all
      .filter((each) => !isOwn(each))
      .map(({ pending: { record } }) => ({ node: record.node, spkiSha256: record.spkiSha256 })),
  };
}

/** Returns the error for a directory without a certificate. It names the first unreadable file, if there is one. */
function noCertificate(directory: string, read: readonly SignedFileResult[]): AppError<"input-unreadable"> {
  const [first] = read.flatMap(({ unreadable }) => unreadable);
  return first === undefined
    ? new AppError("input-unreadable", { path: directory, reason: makeReason("no-certificate") })
    : new AppError("input-unreadable", { path: parseAddress(first.address).path, reason: first.reason });
}

interface Waiting {
  readonly pending: PendingKey;
  readonly place: PendingPlace;
}

async function pendingIn(place: PendingPlace): Promise<readonly Waiting[]> {
  return (await readPending(place.state)).map((pending) => ({ pending, place }));
}

async function namesIn(directory: string, node: string): Promise<readonly string[]> {
  const store = openFileStore({ root: "/", node });
  try {
    const names = await store.list(fileAddress(node, directory));
    if (names === null)
      throw new AppError("input-unreadable", { path: directory, reason: makeReason("not-a-directory") });
    if (names.length > maxFiles)
      throw new AppError("input-unreadable", {
        path: directory,
        reason: makeReason("too-many-files", { limit: maxFiles }),
      });
    return names;
  } finally {
    store.close();
  }
}

interface SignedFileResult {
  readonly file: SignedCertificateFile | null;
  readonly unreadable: SignedInput["unreadable"];
}

/** Reads one file. A pipe, a directory, or an oversized or damaged file is reported as unreadable without failing the others. */
async function readCertificateFile(address: StoredAddress): Promise<SignedFileResult> {
  const unreadableEntry = (reason: Reason): SignedInput["unreadable"] => [
    { address: formatAddress(address), reason },
  ];
  try {
    const observation = await readSignedFile(address);
    if (observation.state === "absent")
      return { file: null, unreadable: unreadableEntry(makeReason("no-such-file")) };
    const { certificates, faults } = parseSignedFile(observation.bytes);
    return {
      file: { facts: toObjectFacts(observation), certificates },
      unreadable: faults.flatMap(unreadableEntry),
    };
  } catch (error) {
    const reason = unreadableReason(error);
    if (reason === null) throw error;
    return { file: null, unreadable: unreadableEntry(reason) };
  }
}

async function withKeyFacts({ pending, place }: Waiting): Promise<PendingFacts> {
  const { record, request, address } = pending;
  const observation = await place.read(address);
  if (observation.state === "absent")
    throw new AppError("input-unreadable", { path: address.path, reason: makeReason("no-such-file") });
  const key = toObjectFacts(observation);
  observation.bytes.fill(0);
  return { record, request, key };
}
