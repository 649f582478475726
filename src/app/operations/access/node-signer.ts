// Signs user certificates with the cluster CA of a control-plane node, and records them there.
import { findLeafFault } from "../../../core/checks/certificates/damaged-files.ts";
import { encodeIssuedUser, issuedUsersFile } from "../../../core/checks/certificates/issued-users.ts";
import type { AuthorityFacts, SlotFacts } from "../../../core/checks/facts.ts";
import { listRotatedPems, listTrusted, readPem } from "../../../core/checks/key-rotation/ca-history.ts";
import { embeddedKey } from "../../../core/codec/kubeconfig.ts";
import { distinctBy } from "../../../core/model/distinct.ts";
import { AppError, isAppError, orError } from "../../../core/model/errors.ts";
import { type Certificate, parseCertificate } from "../../../core/pki/certificate.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import type { SigningRequest } from "../../../core/pki/issue.ts";
import { encodePrivateKey, type KeySpec, readPrivateKey } from "../../../core/pki/keys.ts";
import { isSignedBy, keyMatches } from "../../../core/pki/verify.ts";
import type { ClusterTrust, Credentials } from "../../../core/plan/access/plan-refresh.ts";
import { encodeBundle } from "../../../core/plan/access/refreshed-files.ts";
import { backdateMs } from "../../../core/plan/access/signing-limits.ts";
import { refuseForbidden } from "../../../core/plan/common/forbidden-files.ts";
import { newSerial } from "../../../engine/steps/files/issuing.ts";
import { keepsIssuedUsers } from "../../snapshot/issued-users.ts";
import { withSnapshot } from "../../snapshot/read-snapshot.ts";
import type { SnapshotWithFacts } from "../../snapshot/snapshot.ts";
import { readTrustHistory } from "../../snapshot/trust-history.ts";
import { statePorts, systemPorts } from "../../target/engine-ports.ts";
import type { Target } from "../../target/target.ts";

interface UserCertificate {
  readonly keySpec: KeySpec;
  readonly validityMs: number;
  /** Returns the signed DER. */
  readonly issue: (request: SigningRequest) => Uint8Array;
}

export interface NodeSigner {
  readonly trust: ClusterTrust;
  /** The server in admin.conf. */
  readonly server: string | null;
  /** The stored certificates of the API servers. */
  readonly serving: readonly Certificate[];
  /** Signs in memory. The certificate does not outlive its CA. */
  readonly sign: (request: UserCertificate) => Promise<Credentials>;
  /** Must succeed before the certificate's key is written anywhere. */
  readonly record: (certificate: Certificate) => Promise<void>;
}

/** Needs only one readable control-plane node. @throws AppError `access-refused`, or the reason why no node can be read */
export function withNodeSigner<T>(
  target: Target,
  at: number,
  use: (signer: NodeSigner) => Promise<T>,
): Promise<T> {
  return withSnapshot(target, { at, issuedUsers: true, requiresRenewable: true }, async (read) => {
    const { facts, unread } = read;
    if (facts !== null) refuseForbidden(facts, "ca");
    const cas = [...(facts?.authorities.values() ?? [])].filter(
      ({ slot, signing }) => slot.name === "ca" && signing !== null && signing.notAfter > at,
    );
    const ca = cas.find(({ key }) => key.state === "present") ?? cas[0];
    if (facts === null || !ca?.signing || target.kind === "hosted")
      throw unread[0]?.error ?? new AppError("access-refused", { why: "no-ca", name: "ca" });
    const snapshot = { ...read, facts };
    const admins = [...facts.slots.values()].filter(({ slot }) => /^(?:super-)?admin\.conf$/.test(slot.name));
    const { signing } = ca;
    const isOther = (one: AuthorityFacts): boolean =>
      one.key.state === "present" && one.signing !== null && !keyMatches(signing, one.signing.spkiDer);
    if (facts.openRotations === undefined && cas.some(isOther))
      throw new AppError("access-refused", { why: "ca-differs", name: "ca" });
    const { rotations } = await readTrustHistory(snapshot);
    // Another node may have missed a rotation, and still trust a revoked CA.
    const bundle = ca.certificate.state === "present" ? ca.certificate.value.certificates : [signing];
    const known = [...listTrusted(facts, "ca"), ...listRotatedPems(facts, rotations, "ca").flatMap(readPem)];
    const credentials = await Promise.all(admins.map((slot) => readCredentials(snapshot, slot)));
    return use({
      trust: {
        at,
        signing,
        bundle,
        known: distinctBy(known, ({ der }) => sha256Hex(der)),
        admins: credentials
          .flat()
          .filter(({ certificate }) => certificate.notAfter > at && isSignedBy(certificate, signing)),
        issued: read.nodes.flatMap(({ issuedUsers }) => issuedUsers),
      },
      server: admins.find(({ cluster }) => cluster?.server)?.cluster?.server ?? null,
      serving: [...facts.slots.values()].flatMap(({ slot, certificate }) =>
        slot.name === "apiserver" && certificate.state === "present" ? certificate.value.leaf : [],
      ),
      sign: (request) => sign(snapshot, ca, request),
      record: (certificate) => record(snapshot, certificate),
    });
  });
}

async function readCredentials(
  { facts, store }: SnapshotWithFacts,
  admin: SlotFacts,
): Promise<readonly Credentials[]> {
  const { holder } = admin.slot;
  if (
    holder.form !== "kubeconfig" ||
    admin.certificate.state !== "present" ||
    findLeafFault(facts, admin) !== null
  )
    return [];
  const file = await store.read(holder.file);
  const keyPem = file.state === "present" ? embeddedKey(file.bytes, holder.user) : null;
  const { leaf, certificates } = admin.certificate.value;
  return keyPem === null ? [] : [{ certificate: leaf, certificatePem: encodeBundle(certificates), keyPem }];
}

async function sign(
  { store, at }: SnapshotWithFacts,
  { slot, signing: issuer }: AuthorityFacts,
  { keySpec, validityMs, issue }: UserCertificate,
): Promise<Credentials> {
  const file = await store.read(slot.key);
  if (file.state !== "present" || issuer === null)
    throw new AppError("access-refused", { why: "no-ca-key", name: slot.key.path });
  const { keys, randomness } = systemPorts();
  const key = await keys.generate(keySpec);
  const now = at - (at % 1000);
  const certificate = parseCertificate(
    issue({
      issuer,
      issuerKey: readPrivateKey(file.bytes),
      publicKeySpki: key.spkiDer,
      serial: newSerial(randomness),
      notBefore: now - backdateMs,
      notAfter: Math.min(now + validityMs, issuer.notAfter),
    }),
  );
  return {
    certificate,
    certificatePem: encodeBundle([certificate]),
    keyPem: encodePrivateKey(key.keyObject, key.format),
  };
}

/** Records on every control-plane node that was read. One is enough, because readers merge the records. */
async function record({ target, nodes }: SnapshotWithFacts, certificate: Certificate): Promise<void> {
  const { user, host } = statePorts(target, []).processes.self();
  const line = encodeIssuedUser({ certificate, by: `${user}@${host}` });
  const results = await Promise.all(
    nodes
      .filter(({ place }) => keepsIssuedUsers(place))
      .map(({ place }) => orError(place.state("").append(issuedUsersFile, line))),
  );
  if (results.every((result) => isAppError(result)))
    throw results[0] ?? new AppError("access-refused", { why: "no-ca", name: "ca" });
}
