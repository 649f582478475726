// Implements `kubeconfig issue`.
import { certificatesIn } from "../../../core/checks/observe.ts";
import { newKubeconfig } from "../../../core/codec/kubeconfig.ts";
import { extractCertificatePem } from "../../../core/codec/pem.ts";
import { withoutPassword } from "../../../core/formats/cluster-access.ts";
import type { KubeconfigSelection } from "../../../core/model/cluster/cluster.ts";
import { AppError } from "../../../core/model/errors.ts";
import { createRequest } from "../../../core/pki/csr.ts";
import { encodeLeafSubject, issueLeaf } from "../../../core/pki/issue-from-scratch.ts";
import { encodePrivateKey } from "../../../core/pki/keys.ts";
import { encodePem } from "../../../core/pki/pem.ts";
import { keyMatches } from "../../../core/pki/verify.ts";
import type { Credentials } from "../../../core/plan/access/plan-refresh.ts";
import { encodeBundle } from "../../../core/plan/access/refreshed-files.ts";
import { type CsrSigner, openCsrSigner } from "../../target/csr-signer.ts";
import { systemPorts } from "../../target/engine-ports.ts";
import { selectedKubeconfig, type Target } from "../../target/target.ts";
import { backdateMs, withNodeSigner } from "./node-signer.ts";

export interface IssueRequest {
  readonly user: string;
  readonly groups: readonly string[];
  readonly validitySeconds: number;
  /** Replaces the URL of the API server. */
  readonly server: string | undefined;
  readonly allowsReserved: boolean;
  readonly now: () => number;
  readonly signal: AbortSignal;
  /** Called before a key or a CSR is stored. Throws to stop. */
  readonly approve: (server: string) => Promise<void>;
}

export interface IssuedKubeconfig {
  readonly bytes: Uint8Array;
  readonly notAfter: number;
  readonly signer: "node" | "csr";
}

const keySpec = { kind: "ecdsa", curve: "P-256" } as const;
/** The minimum of the CSR API. */
const minValiditySeconds = 600;

/** Signs through the CSR API if a kubeconfig selects the cluster, and otherwise with a node's CA key. @throws AppError `access-refused` */
export function issueKubeconfig(target: Target, request: IssueRequest): Promise<IssuedKubeconfig> {
  validate(request);
  const selection = selectedKubeconfig(target);
  return selection === null ? issueOnNode(target, request) : issueThroughApi(target, selection, request);
}

function validate({ user, groups, allowsReserved, validitySeconds, server }: IssueRequest): void {
  for (const name of [user, ...groups]) {
    if (name !== name.trim() || !/^\P{C}{1,64}$/u.test(name))
      throw new AppError("access-refused", { why: "name-invalid", name });
    if (!allowsReserved && /^(?:system|kubeadm):/i.test(name))
      throw new AppError("access-refused", { why: "name-reserved", name });
  }
  if (validitySeconds < minValiditySeconds)
    throw new AppError("access-refused", { why: "too-short", name: user });
  if (server !== undefined && !(server.startsWith("https://") && URL.canParse(server)))
    throw new AppError("access-refused", { why: "no-server", name: user });
}

function issueOnNode(target: Target, request: IssueRequest): Promise<IssuedKubeconfig> {
  const { user: commonName, groups: organizations } = request;
  return withNodeSigner(target, request.now(), async (signer) => {
    const server = request.server ?? signer.server;
    if (server === null) throw new AppError("access-refused", { why: "no-server", name: commonName });
    const credentials = await signer.sign({
      keySpec,
      validityMs: request.validitySeconds * 1000,
      issue: (signing) =>
        issueLeaf({ ...signing, commonName, organizations, usages: ["clientAuth"], sans: [] }),
    });
    await request.approve(server);
    await signer.record(credentials.certificate);
    const cluster = { server, serverName: undefined, authorityPem: encodeBundle(signer.trust.bundle) };
    return { ...toKubeconfig(target, commonName, cluster, credentials), signer: "node" };
  });
}

async function issueThroughApi(
  target: Target,
  selection: KubeconfigSelection,
  request: IssueRequest,
): Promise<IssuedKubeconfig> {
  const { user, groups, validitySeconds, signal } = request;
  const signer = await openCsrSigner(target, selection);
  const server = request.server ?? withoutPassword(signer.server);
  await request.approve(server);
  const key = await systemPorts().keys.generate(keySpec);
  const subjectDer = encodeLeafSubject({ commonName: user, organizations: groups });
  const requestPem = encodePem("CERTIFICATE REQUEST", createRequest({ subjectDer, extensionsDer: [], key }));
  const certificatePem = await signer.sign({ requestPem, validitySeconds, signal });
  const [certificate] = certificatesIn(certificatePem);
  if (certificate === undefined || !keyMatches(certificate, key))
    throw new AppError("access-refused", { why: "not-signed", name: user });
  // Kubernetes before 1.22 ignores the requested lifetime. Without its key, the certificate is useless.
  if (certificate.notAfter - certificate.notBefore > validitySeconds * 1000 + 2 * backdateMs)
    throw new AppError("access-refused", { why: "too-long", name: user });
  const credentials = { certificate, certificatePem, keyPem: encodePrivateKey(key.keyObject, key.format) };
  return { ...toKubeconfig(target, user, { ...signer, server }, credentials), signer: "csr" };
}

function toKubeconfig(
  { cluster }: Target,
  user: string,
  { server, serverName, authorityPem }: Omit<CsrSigner, "sign">,
  { certificate: { der, notAfter }, certificatePem, keyPem }: Credentials,
): Omit<IssuedKubeconfig, "signer"> {
  const chainDer = certificatesIn(certificatePem)
    .slice(1)
    .map((one) => one.der);
  const bytes = newKubeconfig(
    { cluster: cluster?.name ?? "kubernetes", server, serverName, user },
    { certificateDer: der, chainDer, keyPem, keyKept: false },
    authorityPem && extractCertificatePem(authorityPem),
  );
  return { bytes, notAfter };
}
