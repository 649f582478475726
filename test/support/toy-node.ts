// A node of a distribution that no built-in profile knows: one CA, one expired certificate, and a real TLS server that presents it.
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { onTestFinished } from "vitest";
import { fixture, freshFolder } from "./fixtures.ts";
import { withFreePorts } from "./free-ports.ts";

export interface ToyNode {
  readonly root: string;
  readonly port: number;
  /** Holds toy.yaml. */
  readonly folder: string;
  readonly profile: string;
  /** Returns the serial number of the certificate in the file. `served` returns that of the served one. */
  readonly stored: () => string;
  readonly served: () => Promise<string>;
  /** How often the server has been started. */
  readonly starts: () => number;
}

export interface ToyOptions {
  /** Additional profile keys for the consumer. */
  readonly consumer?: readonly string[];
  readonly mode?: "reloads" | "sick";
}

const gateway = join(import.meta.dirname, "toy-gateway.cjs");

export function startToyNode(options: ToyOptions = {}): Promise<ToyNode> {
  return withFreePorts(1, async ([port = 0]) => startOnPort(port, options));
}

function startOnPort(port: number, options: ToyOptions): ToyNode {
  const { consumer = [], mode } = options;
  const root = freshFolder();
  const [directory, pki] = [freshFolder(), join(root, "opt/toy/pki")];
  const source = join(fixture("kubeadm-ecdsa-expired/m1"), "etc/kubernetes/pki");
  mkdirSync(pki, { recursive: true });
  for (const ending of ["crt", "key"]) {
    copyFileSync(join(source, `ca.${ending}`), join(pki, `ca.${ending}`));
    copyFileSync(join(source, `apiserver.${ending}`), join(pki, `gateway.${ending}`));
  }
  if (mode) copyFileSync(join(pki, "gateway.crt"), join(root, mode));
  const command = (verb: string): string => `${process.execPath} ${gateway} ${verb} ${root} {port}`;
  const lines = [
    "id: toy",
    "title: Toy distribution",
    `params: { pkiDir: /opt/toy/pki, port: "${port}" }`,
    'authorities: [{ name: ca, certificate: "{pkiDir}/ca.crt", key: "{pkiDir}/ca.key" }]',
    "certificates:",
    "  - name: gateway",
    '    certificate: "{pkiDir}/gateway.crt"',
    '    key: "{pkiDir}/gateway.key"',
    "    authority: ca",
    "    usages: [serverAuth]",
    "consumers:",
    "  - name: gateway",
    "    reads: [gateway]",
    '    serves: [{ address: "127.0.0.1:{port}", certificate: gateway }]',
    '    health: "https://127.0.0.1:{port}/ready"',
    "    commands:",
    ...["stop", "start", "status"].map((verb) => `      ${verb}: "${command(verb)}"`),
    ...consumer.map((line) => `    ${line}`),
  ];
  const profile = join(directory, "toy.yaml");
  writeFileSync(profile, `${lines.join("\n")}\n`);
  const control = (verb: string): void =>
    void execFileSync(process.execPath, [gateway, verb, root, String(port)]);
  onTestFinished(() => control("stop"));
  control("start");
  return {
    root,
    port,
    folder: directory,
    profile,
    stored: () => new X509Certificate(readFileSync(join(pki, "gateway.crt"))).serialNumber,
    served: async () => {
      const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false });
      await once(socket, "secureConnect");
      const serial = socket.getPeerX509Certificate()?.serialNumber ?? "";
      socket.destroy();
      return serial;
    },
    starts: () => readFileSync(join(root, "starts"), "utf8").trim().split("\n").length,
  };
}
