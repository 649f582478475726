// Builds the CSRs that a kubelet sends, and variations of them.
import type { NodeAddresses, PendingCsr } from "../../src/core/checks/in-cluster/facts.ts";
import { createRequest } from "../../src/core/pki/csr.ts";
import { encodeSubjectAltNames, type SanInput } from "../../src/core/pki/extensions.ts";
import { tryParseIpAddress } from "../../src/core/pki/ip-address.ts";
import { asPrivateKey } from "../../src/core/pki/keys.ts";
import { encodeName, type NameInput } from "../../src/core/pki/names.ts";
import { encodePem } from "../../src/core/pki/pem.ts";
import { now } from "./in-cluster-facts.ts";
import { newKeyPair } from "./key-pair.ts";

const key = asPrivateKey(newKeyPair("ec", { namedCurve: "P-256" }).privateKey);

export interface CsrOptions extends Partial<PendingCsr> {
  readonly subject?: readonly NameInput[];
  /** Extensions in addition to the names. */
  readonly extensions?: readonly Uint8Array[];
}

export function nodeSubject(node: string): readonly NameInput[] {
  return [
    { type: "O", value: "system:nodes" },
    { type: "CN", value: `system:node:${node}` },
  ];
}

/** Builds a serving CSR that has been pending for an hour. */
export function makeCsr(
  node: string,
  names: readonly (string | SanInput)[],
  { subject = nodeSubject(node), extensions = [], ...changes }: CsrOptions = {},
): PendingCsr {
  const sans = names.map((value): SanInput =>
    typeof value === "string" ? { kind: tryParseIpAddress(value) ? "ip" : "dns", value } : value,
  );
  const extensionsDer = [...(sans.length === 0 ? [] : [encodeSubjectAltNames(sans)]), ...extensions];
  const name = changes.name ?? `csr-${node}`;
  return {
    name,
    uid: `uid-${name}`,
    createdAt: now - 3_600_000,
    signerName: "kubernetes.io/kubelet-serving",
    username: `system:node:${node}`,
    groups: ["system:nodes", "system:authenticated"],
    usages: ["digital signature", "server auth"],
    request: encodePem(
      "CERTIFICATE REQUEST",
      createRequest({ subjectDer: encodeName(subject), extensionsDer, key }),
    ),
    ...changes,
  };
}

/** Builds a node that reports its name and `addresses`. */
export function makeNode(name: string, ...addresses: readonly string[]): NodeAddresses {
  return {
    name,
    addresses: [
      { type: "Hostname", address: name },
      ...addresses.map((address) => ({ type: "InternalIP", address })),
    ],
  };
}
