// Healthy control planes, each broken in one way.
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  copyFileSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { certificatePem, keyPem, makeLeaf, selfSigned, type Validity } from "../../src/lab/lab-issuer.ts";
import { runCli } from "./cli.ts";
import { authorityIn, apiserverLeaf, controlPlane, day, edit, pki, replacePair } from "./control-plane.ts";
import { plant } from "./hostile.ts";
import { type Prerequisite } from "./prerequisites.ts";

/** New certificates are valid from this machine's current time. */
const now = Date.now();
export const issuedAt = Math.floor(now / day) * day - 10 * day;
const leaf = { ...apiserverLeaf, notBefore: issuedAt, notAfter: issuedAt + 365 * day };

const kube = (root: string, name: string): string => join(root, "etc/kubernetes", name);

/** Each breaks a healthy control plane in one way. */
export const breaks: Readonly<Record<string, (root: string) => unknown>> = {
  "a certificate is missing": (root) => rmSync(pki(root, "apiserver.crt")),
  "a key is missing": (root) => rmSync(pki(root, "apiserver.key")),
  "a key pair is missing": (root) => {
    rmSync(pki(root, "etcd/server.crt"));
    rmSync(pki(root, "etcd/server.key"));
  },
  "a kubeconfig is missing": (root) => rmSync(kube(root, "scheduler.conf")),
  "the administrator's kubeconfig is missing": (root) => rmSync(kube(root, "admin.conf")),
  "a certificate is truncated": (root) => truncateSync(pki(root, "front-proxy-client.crt"), 300),
  "a certificate is empty": (root) => truncateSync(pki(root, "apiserver-kubelet-client.crt"), 0),
  "the certificate in a kubeconfig is truncated": (root) => {
    const path = kube(root, "scheduler.conf");
    writeFileSync(path, readFileSync(path, "utf8").replace(/(client-certificate-data: .{200}).*/, "$1"));
  },
  "a key is truncated": (root) => truncateSync(pki(root, "apiserver.key"), 60),
  "a kubeconfig is not valid YAML": (root) => writeFileSync(kube(root, "controller-manager.conf"), "}{\n"),
  "a certificate file contains plain text": (root) => writeFileSync(pki(root, "apiserver.crt"), "hello\n"),
  "a key is world-readable": (root) => chmodSync(pki(root, "apiserver.key"), 0o644),
  "admin.conf is world-readable": (root) => chmodSync(kube(root, "admin.conf"), 0o644),
  "a key does not match its certificate": (root) =>
    copyFileSync(pki(root, "front-proxy-client.key"), pki(root, "apiserver.key")),
  "a symlink is dangling": (root) => {
    rmSync(pki(root, "apiserver.crt"));
    symlinkSync("/etc/kubernetes/pki/gone.crt", pki(root, "apiserver.crt"));
  },
  "a leaf certificate is signed by another CA": (root) =>
    replacePair(root, "apiserver", { ...leaf, authority: authorityIn(root, "front-proxy-ca") }),
  "a serving certificate lacks names": (root) =>
    replacePair(root, "apiserver", { ...leaf, sans: [], authority: authorityIn(root, "ca") }),
  "a serving certificate has only client usage": (root) =>
    replacePair(root, "apiserver", {
      ...leaf,
      usages: ["clientAuth"],
      authority: authorityIn(root, "ca"),
    }),
  "a certificate has expired": (root) =>
    replacePair(root, "apiserver-kubelet-client", {
      ...leaf,
      commonName: "kube-apiserver-kubelet-client",
      organizations: ["kubeadm:cluster-admins"],
      usages: ["clientAuth"],
      sans: [],
      notAfter: issuedAt + day,
      authority: authorityIn(root, "ca"),
    }),
  "the front-proxy CA is missing": (root) => {
    rmSync(pki(root, "front-proxy-ca.key"));
    rmSync(pki(root, "front-proxy-ca.crt"));
  },
  "a kubeconfig trusts another CA": (root) => {
    const of = (name: string): string => readFileSync(pki(root, `${name}.crt`)).toString("base64");
    edit(root, "etc/kubernetes/scheduler.conf", of("ca"), of("front-proxy-ca"));
  },
  "a staged file of an earlier run is left over": (root) =>
    writeFileSync(pki(root, ".perennial-20260101T000000Z-abcdef-1-apiserver.crt"), ""),
  "the service account public key does not match": (root) =>
    renameSync(pki(root, "sa.pub"), pki(root, "sa.old")),
  "a certificate expires soon": (root) =>
    replacePair(root, "apiserver", {
      ...leaf,
      notAfter: issuedAt + 20 * day,
      authority: authorityIn(root, "ca"),
    }),
  "a certificate is not yet valid": (root) =>
    replacePair(root, "apiserver", {
      ...leaf,
      notBefore: issuedAt + 12 * day,
      authority: authorityIn(root, "ca"),
    }),
  "a certificate is not the first in its file": (root) => {
    const [own, other] = ["apiserver.crt", "ca.crt"].map((name) => pki(root, name));
    writeFileSync(own!, Buffer.concat([readFileSync(other!), readFileSync(own!)]));
  },
  "a CA certificate replaces a leaf certificate": (root) => {
    for (const end of ["crt", "key"]) copyFileSync(pki(root, `ca.${end}`), pki(root, `apiserver.${end}`));
  },
  "a flag refers to a missing file": (root) =>
    edit(
      root,
      "etc/kubernetes/manifests/kube-apiserver.yaml",
      "    - --tls-cert-file=",
      "    - --kubelet-certificate-authority=/etc/kubernetes/pki/kubelet-ca.crt\n    - --tls-cert-file=",
    ),
  "a kubeconfig names a context that it does not have": (root) =>
    edit(root, "etc/kubernetes/admin.conf", "current-context: ", "current-context: gone-"),
  "a manifest is not valid YAML": (root) =>
    writeFileSync(kube(root, "manifests/kube-scheduler.yaml"), "}{\n"),
  "a CA key does not match its certificate": (root) =>
    copyFileSync(pki(root, "ca.key"), pki(root, "etcd/ca.key")),
  "the service account private key does not match": (root) =>
    copyFileSync(pki(root, "ca.key"), pki(root, "sa.key")),
  "a CA was recreated with openssl, using its old key": (root) => {
    const files = ["-key", pki(root, "ca.key"), "-out", pki(root, "ca.crt")];
    execFileSync("openssl", ["req", "-x509", "-new", "-subj", "/CN=kubernetes", "-days", "3650", ...files]);
  },
  "a key file contains plain text": (root) => writeFileSync(pki(root, "apiserver.key"), "hello\n"),
  "a copy was not renewed with its source": async (root) => {
    const copy = join(root, "root/.kube/config");
    const old = readFileSync(copy);
    await runCli(["renew", "admin.conf", "--yes", "--root", root]);
    writeFileSync(copy, old);
  },
  "etcd's manifest was moved away": (root) => {
    for (const directory of ["var/lib/etcd/member", "root/kept"])
      mkdirSync(join(root, directory), { recursive: true });
    renameSync(kube(root, "manifests/etcd.yaml"), join(root, "root/kept/etcd.yaml"));
  },
  "a manifest has a copy in the same directory": (root) =>
    copyFileSync(kube(root, "manifests/etcd.yaml"), kube(root, "manifests/etcd.yaml.bak")),
  "a CA expires soon": (root) =>
    selfSign(root, { notBefore: issuedAt - 3600 * day, notAfter: issuedAt + 30 * day }),
  "a CA is not yet valid": (root) =>
    selfSign(root, { notBefore: issuedAt + 12 * day, notAfter: issuedAt + 3600 * day }),
  "a certificate has an invalid serial number": (root) =>
    plant(root, "apiserver", { serial: Uint8Array.of(0) }),
  "a flag refers to a file that is not valid YAML": (root) => {
    writeFileSync(kube(root, "authorization.yaml"), "}{\n");
    edit(
      root,
      "etc/kubernetes/manifests/kube-apiserver.yaml",
      "    - --tls-cert-file=",
      "    - --authorization-config=/etc/kubernetes/authorization.yaml\n    - --tls-cert-file=",
    );
  },
  "the kubelet's rotation is overdue": async (root) => {
    const pair = await makeLeaf(authorityIn(root, "ca"), "ECDSA-P256", {
      commonName: "system:node:m1",
      organizations: ["system:nodes"],
      usages: ["clientAuth"],
      notBefore: issuedAt - 340 * day,
      notAfter: issuedAt + 20 * day,
    });
    const current = join(root, "var/lib/kubelet/pki/kubelet-client-current.pem");
    writeFileSync(current, Buffer.concat([certificatePem(pair), keyPem(pair)]));
  },
  "a pipe has the name of a certificate": (root) => {
    rmSync(pki(root, "apiserver.crt"));
    execFileSync("mkfifo", [pki(root, "apiserver.crt")]);
  },
  "a directory has the name of a certificate": (root) => {
    rmSync(pki(root, "apiserver.crt"));
    mkdirSync(pki(root, "apiserver.crt"));
  },
  "a leaf certificate replaces a CA certificate": (root) => {
    for (const end of ["crt", "key"])
      copyFileSync(pki(root, `etcd/peer.${end}`), pki(root, `etcd/ca.${end}`));
  },
  "the runs directory is world-writable": (root) => {
    mkdirSync(join(root, "var/lib/perennial/runs"), { recursive: true });
    chmodSync(join(root, "var/lib/perennial"), 0o777);
  },
  "the journal of a run is damaged": async (root) => {
    await runCli(["renew", "scheduler.conf", "--yes", "--root", root]);
    const runs = join(root, "var/lib/perennial/runs");
    const journal = join(runs, readdirSync(runs)[0]!, "journal.jsonl");
    writeFileSync(journal, readFileSync(journal, "utf8").replace('"planDigest":"', '"planDigest":"x'));
  },
  "a static pod authenticates with an expired certificate": async (root) => {
    const pair = await makeLeaf(authorityIn(root, "ca"), "ECDSA-P256", {
      commonName: "kubernetes-super-admin",
      organizations: ["system:masters"],
      usages: ["clientAuth"],
      notBefore: issuedAt,
      notAfter: issuedAt + day,
    });
    const text = readFileSync(kube(root, "super-admin.conf"), "utf8");
    const data = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
    writeFileSync(
      kube(root, "super-admin.conf"),
      text
        .replace(/(client-certificate-data: ).*/, `$1${data(certificatePem(pair))}`)
        .replace(/(client-key-data: ).*/, `$1${data(keyPem(pair))}`),
    );
    const mount = "volumeMounts: [{name: k, mountPath: /etc/kubernetes/admin.conf}]";
    const volume = "volumes: [{name: k, hostPath: {path: /etc/kubernetes/super-admin.conf}}]";
    writeFileSync(
      kube(root, "manifests/kube-vip.yaml"),
      `apiVersion: v1\nkind: Pod\nmetadata: {name: kube-vip}\nspec:\n  containers:\n  - {name: vip, image: "kube-vip:v0.8.9", args: [manager], ${mount}}\n  ${volume}\n`,
    );
  },
  "a key is owned by another user": (root) => chownSync(pki(root, "apiserver.key"), 1000, 1000),
};

/** The prerequisites of those `breaks` that have any. */
export const prerequisitesOfBreaks: Readonly<Record<string, readonly Prerequisite[]>> = {
  "a CA was recreated with openssl, using its old key": ["openssl"],
  "a key is owned by another user": ["root"],
};

/** Replaces the CA certificate with a new one for the same key. */
function selfSign(root: string, validity: Validity): void {
  const { key } = authorityIn(root, "ca");
  writeFileSync(pki(root, "ca.crt"), certificatePem(selfSigned("kubernetes", key, validity)));
}

/** Healthy control planes with a finding whose advice needs no immediate action. */
export const remarks: Readonly<Record<string, () => Promise<string>>> = {
  "kubelet-embedded": () => controlPlane({ issuedAt, kubelet: "embedded" }),
  "rotation-off": async () => {
    const root = await controlPlane({ issuedAt });
    writeFileSync(join(root, "var/lib/kubelet/config.yaml"), "kind: KubeletConfiguration\n");
    return root;
  },
  "link-leaves-tree": async () => {
    const root = await controlPlane({ issuedAt });
    mkdirSync(join(root, "srv/pki"), { recursive: true });
    renameSync(pki(root, "apiserver.crt"), join(root, "srv/pki/apiserver.crt"));
    symlinkSync("/srv/pki/apiserver.crt", pki(root, "apiserver.crt"));
    return root;
  },
  "externally-managed": async () => {
    const root = await controlPlane({ issuedAt });
    rmSync(pki(root, "ca.key"));
    return root;
  },
};
