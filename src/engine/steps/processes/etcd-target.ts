// Builds etcd credentials that work even if certificates have expired. A one-hour client certificate is signed in memory, and the
// server is verified by its public key.
import { certificatesIn } from "../../../core/checks/observe.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { EtcdAccess } from "../../../core/model/plan/live-step.ts";
import { issueLeaf } from "../../../core/pki/issue-from-scratch.ts";
import { encodePrivateKey, parseKeySpec, type PrivateKey, readPrivateKey } from "../../../core/pki/keys.ts";
import { encodePem, parsePem } from "../../../core/pki/pem.ts";
import { isSamePublicKey } from "../../../core/pki/public-keys.ts";
import type { EnginePorts } from "../../ports/engine-ports.ts";
import type { EtcdTarget } from "../../ports/live.ts";
import { type EtcdClient, type RunContext, currentRunView } from "../../run/run-context.ts";
import { backdateMs, newSerial, wholeSeconds } from "../files/issuing.ts";

const hourMs = 3_600_000;

/**
 * The interfaces that are needed to sign a temporary etcd client certificate: file access, the clock, key generation and
 * randomness.
 */
export type EtcdPorts = Pick<EnginePorts, "clock" | "keys" | "randomness"> & {
  readonly store: Pick<EnginePorts["store"], "read">;
};

/**
 * Runs `action` with the connection settings and temporary client credentials for an etcd member.
 * @throws AppError the store's errors, `key-malformed`
 */
export async function withEtcd<T>(
  context: RunContext,
  access: EtcdAccess,
  action: (target: EtcdTarget) => Promise<T>,
): Promise<T> {
  const issued = currentRunView(context).issued.get(access.server);
  const serverKeys = [...access.serverKeys, ...(issued ? [issued.spkiSha256] : [])];
  const authorityPem = await read(context.ports, access.authorityCertificate);
  const target = { endpoints: access.endpoints, serverKeys, authorityPem };
  const identity = await identityOfRun(context, access);
  if (identity !== null) return action({ ...target, identity });
  return withIdentity(await storedIdentity(context.ports, access), target, action);
}

/**
 * Returns the run's client certificate, cached for half its lifetime. A run queries etcd about a hundred times, and each signing
 * reads the CA key from its node. The run zeroes the key. Returns null without a usable CA key.
 */
async function identityOfRun({ ports, memory }: RunContext, access: EtcdAccess): Promise<Identity | null> {
  const name = `${access.authorityCertificate} ${access.authorityKey} ${access.commonName}`;
  const now = ports.clock.now();
  const known = memory.identities.get(name);
  const fresh = known !== undefined && now < known.renewAt ? known : await freshIdentity(ports, access);
  if (fresh !== null) memory.identities.set(name, fresh);
  return fresh;
}

/**
 * Like {@link withEtcd}, but for etcd queries that are not part of a renewal or rollback. A new client certificate is signed for
 * each call.
 */
export async function withEtcdTarget<T>(
  ports: EtcdPorts,
  access: EtcdAccess,
  action: (target: EtcdTarget) => Promise<T>,
): Promise<T> {
  const authorityPem = await read(ports, access.authorityCertificate);
  const identity = (await freshIdentity(ports, access)) ?? (await storedIdentity(ports, access));
  return withIdentity(identity, { ...access, authorityPem }, action);
}

async function withIdentity<T>(
  identity: Identity | null,
  { endpoints, serverKeys, authorityPem = null }: Omit<EtcdTarget, "identity">,
  action: (target: EtcdTarget) => Promise<T>,
): Promise<T> {
  try {
    return await action({ endpoints, identity, serverKeys, authorityPem });
  } finally {
    identity?.keyPem.fill(0);
  }
}

type Identity = NonNullable<EtcdTarget["identity"]>;

async function freshIdentity(ports: EtcdPorts, access: EtcdAccess): Promise<EtcdClient | null> {
  if (access.authorityKey === null) return null;
  const { clock, keys, randomness } = ports;
  const [authorityPem, authorityKeyPem] = await Promise.all([
    read(ports, access.authorityCertificate),
    read(ports, access.authorityKey),
  ]);
  if (authorityKeyPem === null) return null;
  const issuerKey = readAndForget(authorityKeyPem);
  if (authorityPem === null) return null;
  const issuer = certificatesIn(authorityPem).find(({ spkiDer }) =>
    isSamePublicKey(spkiDer, issuerKey.spkiDer),
  );
  if (issuer === undefined) return null;
  const key = await keys.generate(parseKeySpec("ECDSA-P256"));
  const now = wholeSeconds(clock.now());
  const notAfter = Math.min(now + hourMs, Math.max(issuer.notAfter, now + backdateMs));
  const der = attempt(() =>
    issueLeaf({
      commonName: access.commonName,
      organizations: [],
      usages: ["clientAuth"],
      sans: [],
      issuer,
      issuerKey,
      publicKeySpki: key.spkiDer,
      serial: newSerial(randomness),
      notBefore: now - backdateMs,
      notAfter,
    }),
  );
  // etcd would reject a certificate from a CA that may not sign.
  if (isAppError(der)) return null;
  return {
    certificatePem: encodePem("CERTIFICATE", der),
    keyPem: encodePrivateKey(key.keyObject, "sec1"),
    renewAt: (now + notAfter) / 2,
  };
}

function readAndForget(keyPem: Uint8Array): PrivateKey {
  try {
    return readPrivateKey(keyPem);
  } finally {
    keyPem.fill(0);
  }
}

async function storedIdentity(ports: EtcdPorts, { client }: EtcdAccess): Promise<Identity | null> {
  const [certificatePem, keyPem] = await Promise.all([
    read(ports, client?.certificate ?? null),
    read(ports, client?.key ?? null),
  ]);
  return certificatePem === null || keyPem === null
    ? null
    : { certificatePem: asPem(certificatePem), keyPem };
}

/** Converts a certificate to PEM, because an external CA may have returned DER. */
function asPem(bytes: Uint8Array): Uint8Array {
  const isPem = parsePem(bytes).blocks.some(({ label }) => label === "CERTIFICATE");
  return isPem ? bytes : encodePem("CERTIFICATE", bytes);
}

async function read({ store }: EtcdPorts, address: string | null): Promise<Uint8Array | null> {
  if (address === null) return null;
  const observation = await store.read(parseAddress(address));
  return observation.state === "present" ? observation.bytes : null;
}
