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
import { plant } from "./hostile.ts";
import { runCli } from "./cli.ts";
import { authorityIn, apiserverLeaf, controlPlane, day, edit, pki, replacePair } from "./control-plane.ts";
import { type Prerequisite } from "./prerequisites.ts";

/** New certificates are valid from this machine's current time. */
const now = Date.now();
export const issuedAt = Math.floor(now / day) * day - 10 * day;
const leaf = { ...apiserverLeaf, notBefore: issuedAt, notAfter: issuedAt + 365 * day };

const kube = (root: string, name: string): string => join(root, "etc/kubernetes", name);

/** Each breaks a healthy control plane in one way. */
export const breaks: Readonly<Record<string, (root: string) => unknown>> = {
  "a certificate is gone": (root) => rmSync(pki(root, "apiserver.crt")),
  "a key is gone": (root) => rmSync(pki(root, "apiserver.key")),
  "a pair is gone": (root) => {
    rmSync(pki(root, "etcd/server.crt"));
    rmSync(pki(root, "etcd/server.key"));
  },
  "a kubeconfig is gone": (root) => rmSync(kube(root, "scheduler.conf")),
  "the administrator's kubeconfig is gone": (root) => rmSync(kube(root, "admin.conf")),
  "a certificate was cut off": (root) => truncateSync(pki(root, "front-proxy-client.crt"), 300),
  "a certificate is empty": (root) => truncateSync(pki(root, "apiserver-kubelet-client.crt"), 0),
  "the certificate in a kubeconfig was cut off": (root) => {
    const path = kube(root, "scheduler.conf");
    writeFileSync(path, readFileSync(path, "utf8").replace(/(client-certificate-data: .{200}).*/, "$1"));
  },
  "a key was cut off": (root) => truncateSync(pki(root, "apiserver.key"), 60),
  "a kubeconfig is no YAML": (root) => writeFileSync(kube(root, "controller-manager.conf"), "}{\n"),
  "a certificate is text": (root) => writeFileSync(pki(root, "apiserver.crt"), "hello\n"),
  "everybody may read a key": (root) => chmodSync(pki(root, "apiserver.key"), 0o644),
  "everybody may read admin.conf": (root) => chmodSync(kube(root, "admin.conf"), 0o644),
  "a key is another's": (root) =>
    copyFileSync(pki(root, "front-proxy-client.key"), pki(root, "apiserver.key")),
  "a link leads nowhere": (root) => {
    rmSync(pki(root, "apiserver.crt"));
    symlinkSync("/etc/kubernetes/pki/gone.crt", pki(root, "apiserver.crt"));
  },
  "a leaf is of another CA": (root) =>
    replacePair(root, "apiserver", { ...leaf, authority: authorityIn(root, "front-proxy-ca") }),
  "a serving certificate lacks names": (root) =>
    replacePair(root, "apiserver", { ...leaf, sans: [], authority: authorityIn(root, "ca") }),
  "a serving certificate is a client's": (root) =>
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
  "the front-proxy CA is gone": (root) => {
    rmSync(pki(root, "front-proxy-ca.key"));
    rmSync(pki(root, "front-proxy-ca.crt"));
  },
  "a kubeconfig trusts another CA": (root) => {
    const of = (name: string): string => readFileSync(pki(root, `${name}.crt`)).toString("base64");
    edit(root, "etc/kubernetes/scheduler.conf", of("ca"), of("front-proxy-ca"));
  },
  "a file of an earlier run lies beside its target": (root) =>
    writeFileSync(pki(root, ".perennial-20260101T000000Z-abcdef-1-apiserver.crt"), ""),
  "the public key of service accounts is another's": (root) =>
    renameSync(pki(root, "sa.pub"), pki(root, "sa.old")),
  "a certificate ends soon": (root) =>
    replacePair(root, "apiserver", {
      ...leaf,
      notAfter: issuedAt + 20 * day,
      authority: authorityIn(root, "ca"),
    }),
  "a certificate begins later": (root) =>
    replacePair(root, "apiserver", {
      ...leaf,
      notBefore: issuedAt + 12 * day,
      authority: authorityIn(root, "ca"),
    }),
  "a certificate stands behind another one": (root) => {
    const [own, other] = ["apiserver.crt", "front-proxy-client.crt"].map((name) => pki(root, name));
    writeFileSync(own!, Buffer.concat([readFileSync(other!), readFileSync(own!)]));
  },
  "a CA stands in the place of a leaf": (root) => {
    for (const end of ["crt", "key"]) copyFileSync(pki(root, `ca.${end}`), pki(root, `apiserver.${end}`));
  },
  "a flag names a file that is not there": (root) =>
    edit(
      root,
      "etc/kubernetes/manifests/kube-apiserver.yaml",
      "    - --tls-cert-file=",
      "    - --kubelet-certificate-authority=/etc/kubernetes/pki/kubelet-ca.crt\n    - --tls-cert-file=",
    ),
  "a kubeconfig names a context that it does not have": (root) =>
    edit(root, "etc/kubernetes/admin.conf", "current-context: ", "current-context: gone-"),
  "a manifest is no YAML": (root) => writeFileSync(kube(root, "manifests/kube-scheduler.yaml"), "}{\n"),
  "a CA has another's key": (root) => copyFileSync(pki(root, "ca.key"), pki(root, "etcd/ca.key")),
  "the private key of service accounts is another's": (root) =>
    copyFileSync(pki(root, "ca.key"), pki(root, "sa.key")),
  "a CA was made anew with openssl, for its old key": (root) => {
    const files = ["-key", pki(root, "ca.key"), "-out", pki(root, "ca.crt")];
    execFileSync("openssl", ["req", "-x509", "-new", "-subj", "/CN=kubernetes", "-days", "3650", ...files]);
  },
  "a key is text": (root) => writeFileSync(pki(root, "apiserver.key"), "hello\n"),
  "a copy was not renewed with what it was made from": async (root) => {
    const copy = join(root, "root/.kube/config");
    const old = readFileSync(copy);
    await runCli(["renew", "admin.conf", "--yes", "--root", root]);
    writeFileSync(copy, old);
  },
  "a link leads out of the folder": (root) => {
    mkdirSync(join(root, "srv/pki"), { recursive: true });
    renameSync(pki(root, "apiserver.crt"), join(root, "srv/pki/apiserver.crt"));
    symlinkSync("/srv/pki/apiserver.crt", pki(root, "apiserver.crt"));
  },
  "etcd's manifest was moved away": (root) => {
    for (const folder of ["var/lib/etcd/member", "root/kept"])
      mkdirSync(join(root, folder), { recursive: true });
    renameSync(kube(root, "manifests/etcd.yaml"), join(root, "root/kept/etcd.yaml"));
  },
  "a manifest lies beside its copy": (root) =>
    copyFileSync(kube(root, "manifests/etcd.yaml"), kube(root, "manifests/etcd.yaml.bak")),
  "a CA ends soon": (root) =>
    selfSign(root, { notBefore: issuedAt - 3600 * day, notAfter: issuedAt + 30 * day }),
  "a CA begins later": (root) =>
    selfSign(root, { notBefore: issuedAt + 12 * day, notAfter: issuedAt + 3600 * day }),
  "a certificate has a serial that nobody may give": (root) =>
    plant(root, "apiserver", { serial: Uint8Array.of(0) }),
  "a flag names a file that is no YAML": (root) => {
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
  "a folder has the name of a certificate": (root) => {
    rmSync(pki(root, "apiserver.crt"));
    mkdirSync(pki(root, "apiserver.crt"));
  },
  "a leaf stands in the place of a CA": (root) => {
    for (const end of ["crt", "key"])
      copyFileSync(pki(root, `etcd/peer.${end}`), pki(root, `etcd/ca.${end}`));
  },
  "everybody may write into the folder of runs": (root) => {
    mkdirSync(join(root, "var/lib/perennial/runs"), { recursive: true });
    chmodSync(join(root, "var/lib/perennial"), 0o777);
  },
  "the journal of a run is damaged": async (root) => {
    await runCli(["renew", "scheduler.conf", "--yes", "--root", root]);
    const runs = join(root, "var/lib/perennial/runs");
    const journal = join(runs, readdirSync(runs)[0]!, "journal.jsonl");
    writeFileSync(journal, readFileSync(journal, "utf8").replace('"planDigest":"', '"planDigest":"x'));
  },
  "a static pod logs in with a certificate that has ended": async (root) => {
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
  "a key is another user's": (root) => chownSync(pki(root, "apiserver.key"), 1000, 1000),
};

/** The prerequisites of those `breaks` that have any. */
export const prerequisitesOfBreaks: Readonly<Record<string, readonly Prerequisite[]>> = {
  "a CA was made anew with openssl, for its old key": ["openssl"],
  "a key is another user's": ["root"],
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
  "externally-managed": async () => {
    const root = await controlPlane({ issuedAt });
    rmSync(pki(root, "ca.key"));
    return root;
  },
};
