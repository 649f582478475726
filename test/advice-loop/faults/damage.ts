// Faults that damage, remove or misplace a file.
import { createPrivateKey } from "node:crypto";
import { chmodSync, copyFileSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { certificatePem, keyPem, makeKey } from "../../../src/lab/lab-issuer.ts";
import { isEmbedded, isRotated, type Layout } from "../layout.ts";
import { editText, locate, readText, writeText } from "../node-files.ts";
import { createAuthority, findSigner, type Site, toText } from "../site.ts";
import {
  any,
  type Fault,
  hasKey,
  hasKubeconfig,
  isPair,
  isPemFile,
  onAuthorities,
  onLeaves,
} from "./fault.ts";
import { renamedAuthority } from "./history.ts";

export const passphrase = "correct horse";

const remove = ({ root }: Site, path: string): void => rmSync(join(root, path), { force: true });
const overwrite = ({ root }: Site, path: string, text: string): void => writeText(root, path, text);

function truncate(site: Site, path: string): void {
  overwrite(site, path, readText(site.root, path)?.slice(0, 120) ?? "");
}

async function replaceKey(site: Site, path: string): Promise<void> {
  overwrite(site, path, toText(keyPem({ key: await makeKey("ECDSA-P256") })));
}

function onServiceAccount(
  half: "publicKey" | "privateKey",
  apply: (site: Site, path: string) => unknown,
): Fault["strikes"] {
  return ({ serviceAccount }) =>
    serviceAccount
      ? [{ target: "sa", claims: ["sa"], apply: (site) => apply(site, serviceAccount[half]) }]
      : [];
}

function onManifests(apply: (site: Site, path: string) => unknown, only = /./): Fault["strikes"] {
  return ({ components }: Layout) =>
    Object.entries(components)
      .filter(([name, path]) => path.endsWith(".yaml") && only.test(name))
      .map(([name, path]) => ({ target: name, claims: [path], apply: (site) => apply(site, path) }));
}

const leafFaults: readonly Fault[] = [
  {
    name: "certificate-missing",
    strikes: onLeaves(isPemFile, (site, leaf) => remove(site, leaf.certificate)),
  },
  { name: "key-missing", strikes: onLeaves(isPair, (site, leaf) => remove(site, leaf.key)) },
  {
    name: "pair-missing",
    strikes: onLeaves(isPair, (site, leaf) => [leaf.certificate, leaf.key].map((path) => remove(site, path))),
  },
  {
    name: "certificate-truncated",
    isForReadOnly: true,
    strikes: onLeaves(isPemFile, (site, leaf) => truncate(site, leaf.certificate)),
  },
  {
    name: "certificate-empty",
    strikes: onLeaves(any, (site, leaf) => overwrite(site, leaf.certificate, "")),
  },
  {
    name: "certificate-is-text",
    strikes: onLeaves(isPemFile, (site, leaf) => overwrite(site, leaf.certificate, "hello\n")),
  },
  { name: "key-truncated", strikes: onLeaves(isPair, (site, leaf) => truncate(site, leaf.key)) },
  { name: "key-does-not-match", strikes: onLeaves(isPair, (site, leaf) => replaceKey(site, leaf.key)) },
  {
    name: "key-encrypted",
    strikes: onLeaves(isPair, ({ root }, leaf) =>
      editText(root, leaf.key, (text) =>
        createPrivateKey(text).export({ type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase }),
      ),
    ),
  },
  {
    name: "key-world-readable",
    strikes: onLeaves(any, ({ root }, leaf) => chmodSync(locate(root, leaf.key), 0o644)),
  },
  {
    name: "link-dangling",
    strikes: onLeaves(isPemFile, (site, leaf) => {
      remove(site, leaf.certificate);
      symlinkSync("gone.pem", join(site.root, leaf.certificate));
    }),
  },
  {
    // A container runtime creates a directory for a missing file that a pod mounts.
    name: "directory-in-place",
    strikes: onLeaves(
      (leaf) => !isRotated(leaf),
      (site, leaf) => {
        remove(site, leaf.certificate);
        mkdirSync(join(site.root, leaf.certificate));
      },
    ),
  },
  {
    name: "leaf-not-first",
    strikes: onLeaves(isPair, (site, leaf) =>
      editText(
        site.root,
        leaf.certificate,
        (text) => toText(certificatePem(findSigner(site, leaf.authority))) + text,
      ),
    ),
  },
  {
    name: "ca-in-place-of-leaf",
    strikes: onLeaves(isPair, (site, leaf) => {
      const signer = findSigner(site, leaf.authority);
      overwrite(site, leaf.certificate, toText(certificatePem(signer)));
      overwrite(site, leaf.key, toText(keyPem(signer)));
    }),
  },
  {
    name: "client-pem-is-a-file",
    strikes: onLeaves(isRotated, ({ root }, leaf) =>
      renameSync(locate(root, leaf.certificate), join(root, leaf.certificate)),
    ),
  },
  {
    name: "temporary-file-left",
    strikes: onLeaves(isPair, (site, { certificate }) =>
      overwrite(
        site,
        `${dirname(certificate)}/.perennial-20260101T000000Z-abcdef-1-${basename(certificate)}`,
        "",
      ),
    ),
  },
  {
    name: "comments-and-crlf",
    isHarmless: true,
    isForReadOnly: true,
    strikes: onLeaves(isPair, ({ root }, leaf) =>
      editText(root, leaf.certificate, (text) =>
        `# issued by the platform team\n\n${text}`.replaceAll("\n", "\r\n"),
      ),
    ),
  },
  {
    name: "ec-parameters",
    isHarmless: true,
    strikes: onLeaves(
      (leaf, { keySpec }) => isPair(leaf) && keySpec === undefined,
      ({ root }, leaf) =>
        editText(
          root,
          leaf.key,
          (text) => `-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n${text}`,
        ),
    ),
  },
];

const kubeconfigFaults: readonly Fault[] = [
  {
    name: "kubeconfig-missing",
    strikes: onLeaves(
      (leaf) => hasKubeconfig(leaf) && leaf.isOptional !== true,
      (site, leaf) => remove(site, leaf.kubeconfig!.path),
    ),
  },
  {
    name: "kubeconfig-not-yaml",
    strikes: onLeaves(hasKubeconfig, (site, leaf) => overwrite(site, leaf.kubeconfig!.path, "}{\n")),
  },
  {
    name: "embedded-certificate-truncated",
    strikes: onLeaves(isEmbedded, ({ root }, leaf) =>
      editText(root, leaf.certificate, (text) => text.replace(/(client-certificate-data: .{200}).*/, "$1")),
    ),
  },
  {
    name: "context-missing",
    strikes: onLeaves(hasKubeconfig, ({ root }, leaf) =>
      editText(root, leaf.kubeconfig!.path, (text) =>
        text.replace("current-context: ", "current-context: gone-"),
      ),
    ),
  },
];

const sharedFaults: readonly Fault[] = [
  { name: "ca-missing", strikes: onAuthorities(any, (site, { certificate }) => remove(site, certificate)) },
  {
    name: "ca-truncated",
    strikes: onAuthorities(any, (site, { certificate }) => truncate(site, certificate)),
  },
  {
    name: "ca-of-other-cluster",
    strikes: onAuthorities(any, async (site, { certificate, commonName }) =>
      overwrite(site, certificate, toText(certificatePem(await createAuthority(site, commonName)))),
    ),
  },
  {
    name: "ca-pair-of-other-cluster",
    strikes: onAuthorities(hasKey, async (site, { certificate, key = "", commonName }) => {
      const pair = await createAuthority(site, commonName);
      overwrite(site, certificate, toText(certificatePem(pair)));
      overwrite(site, key, toText(keyPem(pair)));
    }),
  },
  renamedAuthority,
  {
    name: "ca-key-missing",
    strikes: onAuthorities(
      (one) => one.name === "ca" && hasKey(one),
      (site, { key = "" }) => remove(site, key),
    ),
  },
  { name: "ca-key-truncated", strikes: onAuthorities(hasKey, (site, { key = "" }) => truncate(site, key)) },
  {
    name: "ca-key-does-not-match",
    strikes: onAuthorities(hasKey, (site, { key = "" }) => replaceKey(site, key)),
  },
  { name: "sa-public-key-missing", strikes: onServiceAccount("publicKey", remove) },
  { name: "sa-key-missing", strikes: onServiceAccount("privateKey", remove) },
  { name: "sa-key-does-not-match", strikes: onServiceAccount("privateKey", replaceKey) },
];

const manifestFaults: readonly Fault[] = [
  {
    name: "manifest-copied",
    strikes: onManifests(({ root }, path) => copyFileSync(join(root, path), join(root, `${path}.bak`))),
  },
  {
    name: "manifest-moved",
    strikes: onManifests(
      ({ root }, path) => renameSync(join(root, path), join(root, dirname(path), "..", basename(path))),
      /etcd/,
    ),
  },
  { name: "manifest-not-yaml", strikes: onManifests((site, path) => overwrite(site, path, "}{\n")) },
];

export const damageFaults: readonly Fault[] = [
  ...leafFaults,
  ...kubeconfigFaults,
  ...sharedFaults,
  ...manifestFaults,
];
