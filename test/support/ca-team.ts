// Simulates an external CA: removes the CA key from a node, and signs CSRs with openssl only.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pki } from "./control-plane.ts";
import { freshFolder } from "./fixtures.ts";

export interface CaTeam {
  /** The directory for CSRs. */
  readonly requests: string;
  /** The directory for signed certificates. */
  readonly answers: string;
  readonly certificate: string;
  readonly key: string;
}

/** Empties the controller-manager's signing flags, as kubeadm does for an external CA. A worker has no such manifest. */
export function clearSigningFlags(root: string): void {
  const manifest = join(root, "etc/kubernetes/manifests/kube-controller-manager.yaml");
  if (!existsSync(manifest)) return;
  const text = readFileSync(manifest, "utf8");
  writeFileSync(manifest, text.replaceAll(/(--cluster-signing-(?:cert|key)-file=)[^\s"']*/g, "$1"));
}

/** Creates an external CA by moving the key of a CA (`ca`, `etcd/ca`) out of the tree. */
export function caTeamOf(root: string, name = "ca"): CaTeam {
  const directory = freshFolder();
  const key = join(directory, "ca.key");
  renameSync(pki(root, `${name}.key`), key);
  if (name === "ca") clearSigningFlags(root);
  const answers = join(directory, "answers");
  mkdirSync(answers);
  return { requests: join(directory, "requests"), answers, certificate: pki(root, `${name}.crt`), key };
}

export interface Signing {
  /** Additional arguments for `openssl x509 -req`. */
  readonly more?: readonly string[];
  readonly days?: number;
  /** The content of an extension file, to use instead of the CSR's extensions. */
  readonly extensions?: string;
  readonly as?: string;
}

/** Signs the CSR with this name (without `.csr`), and returns the path of the certificate. */
export function signOne(team: CaTeam, name: string, signing: Signing = {}): string {
  const { more = [], days = 365, extensions, as = `${name}.crt` } = signing;
  const out = join(team.answers, as);
  const kept = ["-copy_extensions", "copyall"];
  const file = join(team.answers, "..", "extensions.cnf");
  if (extensions !== undefined) writeFileSync(file, extensions);
  const request = ["x509", "-req", "-in", join(team.requests, `${name}.csr`), "-out", out];
  const issuer = ["-CA", team.certificate, "-CAkey", team.key, "-CAcreateserial", "-CAserial", `${out}.srl`];
  execFileSync(
    "openssl",
    [
      ...request,
      ...issuer,
      ...(extensions === undefined ? kept : ["-extfile", file]),
      "-days",
      String(days),
      ...more,
    ],
    { stdio: ["ignore", "ignore", "pipe"] },
  );
  execFileSync("rm", [`${out}.srl`]);
  return out;
}

/** Signs every request. */
export function signAll(team: CaTeam): readonly string[] {
  const names = readdirSync(team.requests).map((name) => name.replace(/\.csr$/, ""));
  return names.map((name) => signOne(team, name));
}
