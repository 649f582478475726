// Injects one defect at a time into a healthy control plane, and checks its finding, the parameters, and that
// there are no others.
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  cpSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { fileAddress } from "../../../src/core/model/address.ts";
import { encodeBasicConstraints, encodeExtendedKeyUsages } from "../../../src/core/pki/extensions.ts";
import { publicKeyFingerprint } from "../../../src/core/pki/fingerprints.ts";
import { kubeconfigText } from "../../../src/lab/kubeconfig-text.ts";
import { certificatePem, keyPem, makeAuthority, makeKey, signLeaf } from "../../../src/lab/lab-issuer.ts";
import {
  apiserverLeaf,
  authorityIn,
  certificateIn,
  controlPlane,
  day,
  edit,
  findingsOf,
  issuedAt,
  linesOf,
  pki,
  replacePair,
  today,
} from "../../support/control-plane.ts";
import { needs, type Prerequisite } from "../../support/prerequisites.ts";

const conf = "etc/kubernetes/admin.conf";
const year = { notBefore: issuedAt, notAfter: issuedAt + 365 * day };

/** One CA with the same subject as the fixture's CA, and one with a different subject. */
const stranger = (name = "kubernetes") => makeAuthority(name, "ECDSA-P256", year);

async function kubeconfigOf(
  authority: Awaited<ReturnType<typeof stranger>>,
  commonName: string,
  notAfter = year.notAfter,
): Promise<string> {
  const key = await makeKey("ECDSA-P256");
  const certificateDer = signLeaf(authority, key, { ...year, notAfter, commonName, usages: ["clientAuth"] });
  return kubeconfigText({
    user: commonName,
    server: "https://elsewhere:6443",
    authorityPem: certificatePem(authority),
    credential: { certificatePem: certificatePem({ certificateDer }), keyPem: keyPem({ key }) },
  });
}

type Defect = (root: string) => void | Promise<void>;

function openssl(...words: string[]): void {
  execFileSync("openssl", words, { stdio: "ignore" });
}

const defects: readonly (readonly [string, Defect, readonly string[]])[] = [
  // --- time
  [
    "a leaf that has expired",
    (root) => leafWith(root, { notAfter: today - day }),
    ["critical certificate-expired apiserver"],
  ],
  [
    "a leaf that ends within 30 days",
    (root) => leafWith(root, { notAfter: today + 29 * day }),
    ["warning certificate-expiring apiserver"],
  ],
  [
    "a leaf of tomorrow",
    (root) => leafWith(root, { notBefore: today + day }),
    ["critical certificate-not-yet-valid apiserver"],
  ],
  [
    "a leaf that outlives its CA",
    (root) => leafWith(root, { notAfter: issuedAt + 4000 * day }),
    ["warning outlives-authority apiserver"],
  ],
  [
    "a leaf that lives for decades",
    (root) => leafWith(root, { notAfter: issuedAt + 9000 * day }),
    ["warning outlives-authority apiserver", "info lives-for-decades apiserver"],
  ],
  // --- presence
  [
    "a certificate that is gone",
    (root) => rmSync(pki(root, "apiserver.crt")),
    ["critical certificate-missing apiserver"],
  ],
  ["a key that is gone", (root) => rmSync(pki(root, "apiserver.key")), ["critical key-missing apiserver"]],
  [
    "a kubeconfig that is gone",
    (root) => rmSync(join(root, "etc/kubernetes/scheduler.conf")),
    ["critical kubeconfig-missing scheduler.conf"],
  ],
  [
    "a directory in the place of a certificate",
    (root) => directoryAt(pki(root, "apiserver.crt")),
    ["critical object-unreadable apiserver"],
  ],
  [
    "a directory in the place of a key",
    (root) => directoryAt(pki(root, "etcd/peer.key")),
    ["critical object-unreadable etcd-peer"],
  ],
  [
    "a directory in the place of a CA",
    (root) => directoryAt(pki(root, "front-proxy-ca.crt")),
    ["critical object-unreadable front-proxy-ca"],
  ],
  [
    "a directory in the place of a manifest",
    (root) => directoryAt(join(root, "etc/kubernetes/manifests/kube-scheduler.yaml")),
    ["warning object-unreadable /etc/kubernetes/manifests/kube-scheduler.yaml"],
  ],
  [
    "a link to nothing",
    (root) => {
      rmSync(pki(root, "apiserver.crt"));
      symlinkSync("nowhere.crt", pki(root, "apiserver.crt"));
    },
    ["critical link-dangling apiserver"],
  ],
  [
    "a kubelet certificate whose link leads to nothing",
    (root) => {
      rmSync(join(root, "var/lib/kubelet/pki/kubelet-client-current.pem"));
      symlinkSync("gone.pem", join(root, "var/lib/kubelet/pki/kubelet-client-current.pem"));
    },
    ["critical link-dangling kubelet.conf"],
  ],
  // --- broken
  [
    "no PEM in a certificate file",
    (root) => writeFileSync(pki(root, "apiserver.crt"), "hello\n"),
    ["critical certificate-broken apiserver"],
  ],
  [
    "a truncated certificate",
    (root) => truncateSync(pki(root, "apiserver.crt"), 300),
    ["critical file-truncated apiserver"],
  ],
  [
    "an empty certificate file",
    (root) => truncateSync(pki(root, "apiserver.crt"), 0),
    ["critical file-truncated apiserver"],
  ],
  [
    "an empty kubeconfig",
    (root) => truncateSync(join(root, "etc/kubernetes/scheduler.conf"), 0),
    ["critical file-truncated scheduler.conf"],
  ],
  [
    "a truncated key",
    (root) => truncateSync(pki(root, "apiserver.key"), 100),
    ["critical file-truncated apiserver"],
  ],
  [
    "no key in a key file",
    (root) => writeFileSync(pki(root, "apiserver.key"), "hello\n"),
    ["critical key-broken apiserver"],
  ],
  [
    "an encrypted key",
    (root) =>
      openssl(
        "ec",
        "-aes256",
        "-passout",
        "pass:secret",
        "-in",
        pki(root, "apiserver.key"),
        "-out",
        pki(root, "apiserver.key"),
      ),
    ["warning key-encrypted apiserver"],
  ],
  [
    "a kubeconfig that is no YAML",
    (root) => writeFileSync(join(root, "etc/kubernetes/scheduler.conf"), "a: [\n"),
    ["critical kubeconfig-broken scheduler.conf"],
  ],
  [
    "a manifest that is no YAML",
    (root) => writeFileSync(join(root, "etc/kubernetes/manifests/kube-scheduler.yaml"), "a: [\n"),
    ["critical manifest-broken /etc/kubernetes/manifests/kube-scheduler.yaml"],
  ],
  [
    "a kubelet configuration that is no YAML",
    (root) => writeFileSync(join(root, "var/lib/kubelet/config.yaml"), "a: [\n"),
    ["warning kubelet-config-broken /var/lib/kubelet/config.yaml"],
  ],
  // --- pairs, issuers, identity
  [
    "the key of another certificate",
    (root) => cpSync(pki(root, "front-proxy-client.key"), pki(root, "apiserver.key")),
    ["critical key-does-not-match apiserver"],
  ],
  [
    "the key of another CA",
    (root) => cpSync(pki(root, "etcd/ca.key"), pki(root, "ca.key")),
    ["critical authority-key-does-not-match ca"],
  ],
  [
    "a leaf of another CA of the same name",
    async (root) => {
      await replacePair(root, "apiserver", { ...apiserverLeaf, authority: await stranger() });
    },
    ["critical wrong-issuer apiserver"],
  ],
  ["a leaf of the wrong CA", (root) => leafWith(root, {}, "etcd/ca"), ["critical wrong-issuer apiserver"]],
  [
    "another common name",
    (root) => clientWith(root, { commonName: "somebody" }),
    ["warning common-name-unexpected front-proxy-client"],
  ],
  // https://github.com/kubernetes/minikube/issues/10726: clients check only the server's SANs.
  ["another common name of a server", (root) => leafWith(root, { commonName: "minikube" }), []],
  [
    "an organization too many",
    (root) => clientWith(root, { organizations: ["system:masters"] }),
    ["info holds-system-masters front-proxy-client", "warning organization-unexpected front-proxy-client"],
  ],
  [
    "a name that the node must have",
    (root) => leafWith(root, { sans: apiserverLeaf.sans!.slice(0, -1) }),
    ["warning san-missing apiserver"],
  ],
  [
    "a usage lost",
    (root) => leafWith(root, { usages: ["clientAuth"] }),
    ["critical usage-missing apiserver", "warning usage-unexpected apiserver"],
  ],
  [
    "a usage too many",
    (root) => clientWith(root, { usages: ["serverAuth", "clientAuth"] }),
    ["warning usage-unexpected front-proxy-client"],
  ],
  [
    "a CA in the place of a leaf",
    (root) => leafWith(root, { moreExtensions: [encodeBasicConstraints({ isCa: true })] }),
    ["critical is-authority apiserver"],
  ],
  [
    "two certificates in a leaf's file",
    (root) => append(pki(root, "apiserver.crt"), pki(root, "front-proxy-client.crt")),
    ["warning more-than-one-certificate apiserver"],
  ],
  [
    "a leaf behind another certificate",
    (root) =>
      append(pki(root, "front-proxy-client.crt"), pki(root, "apiserver.crt"), pki(root, "apiserver.crt")),
    ["warning leaf-not-first apiserver"],
  ],
  [
    "a kubeconfig that trusts another CA",
    async (root) =>
      edit(
        root,
        conf,
        Buffer.from(readFileSync(pki(root, "ca.crt"))).toString("base64"),
        Buffer.from(certificatePem(await stranger())).toString("base64"),
      ),
    ["critical kubeconfig-authority-differs admin.conf"],
  ],
  // --- copies
  [
    "a copy of last year",
    async (root) =>
      writeFileSync(
        join(root, "root/.kube/config"),
        readFileSync(join(await controlPlaneOfSameCa(root), conf)),
      ),
    ["warning replica-differs root/.kube/config"],
  ],
  [
    "another cluster's administrator in a home",
    async (root) => home(root, "ops", await kubeconfigOf(await stranger(), "kubernetes-admin", today - day)),
    ["info certificate-expired home/ops/.kube/config", "info copy-of-nothing home/ops/.kube/config"],
  ],
  [
    "a user of this cluster in a home, expired",
    async (root) => home(root, "jane", await kubeconfigOf(authorityIn(root, "ca"), "jane", today - day)),
    ["info copy-of-nothing home/jane/.kube/config", "warning certificate-expired home/jane/.kube/config"],
  ],
  ["a copy in a home, whole", (root) => home(root, "ops", readFileSync(join(root, conf), "utf8")), []],
  [
    "the sa public key of another pair",
    async (root) =>
      writeFileSync(pki(root, "sa.pub"), readFileSync(pki(await controlPlane({ node: "m9" }), "sa.pub"))),
    ["critical service-account-pair-differs sa"],
  ],
  ["the sa key gone", (root) => rmSync(pki(root, "sa.key")), ["critical key-missing sa"]],
  [
    "a truncated service account public key",
    (root) => truncateSync(pki(root, "sa.pub"), 40),
    ["critical file-truncated sa"],
  ],
  ["the sa key open to all", (root) => chmodSync(pki(root, "sa.key"), 0o644), ["warning mode-too-open sa"]],
  // --- files
  [
    "a key open to its group",
    (root) => chmodSync(pki(root, "apiserver.key"), 0o640),
    ["warning mode-too-open apiserver"],
  ],
  [
    "a kubeconfig open to all",
    (root) => chmodSync(join(root, conf), 0o644),
    ["warning mode-too-open admin.conf"],
  ],
  [
    "a certificate that others may write",
    (root) => chmodSync(pki(root, "apiserver.crt"), 0o666),
    ["warning mode-too-open apiserver"],
  ],
  [
    "a key of another user",
    (root) => chownSync(pki(root, "apiserver.key"), 1000, 1000),
    ["warning owner-unexpected apiserver"],
  ],
  // --- permissions
  [
    "a CA whose key is elsewhere",
    (root) => rmSync(pki(root, "front-proxy-ca.key")),
    ["info externally-managed front-proxy-ca"],
  ],
  [
    "a kubeconfig with a token",
    (root) => home(root, "ops", "apiVersion: v1\nkind: Config\nusers:\n- name: ops\n  user: {token: abc}\n"),
    ["info credential-without-certificate /home/ops/.kube/config"],
  ],
  [
    "a scheduler that authenticates with a token",
    (root) =>
      writeFileSync(
        join(root, "etc/kubernetes/scheduler.conf"),
        "apiVersion: v1\nkind: Config\ncurrent-context: a\ncontexts:\n- name: a\n  context: {user: s, cluster: c}\nusers:\n- name: s\n  user: {token: abc}\n",
      ),
    ["info credential-without-certificate /etc/kubernetes/scheduler.conf"],
  ],
  // --- CAs
  [
    "a CA gone",
    (root) => rmSync(pki(root, "front-proxy-ca.crt")),
    ["critical authority-missing front-proxy-ca"],
  ],
  [
    "a truncated CA certificate",
    (root) => truncateSync(pki(root, "front-proxy-ca.crt"), 200),
    ["critical file-truncated front-proxy-ca"],
  ],
  [
    "a CA that is no certificate",
    (root) => writeFileSync(pki(root, "front-proxy-ca.crt"), "x\n"),
    ["critical certificate-broken front-proxy-ca"],
  ],
  [
    "a truncated CA key",
    (root) => truncateSync(pki(root, "front-proxy-ca.key"), 60),
    ["critical file-truncated front-proxy-ca"],
  ],
  [
    "a bundle, the signing CA last",
    async (root) =>
      writeFileSync(
        pki(root, "ca.crt"),
        Buffer.concat([certificatePem(await stranger()), readFileSync(pki(root, "ca.crt"))]),
      ),
    ["info authority-bundle ca"],
  ],
  [
    "a leaf in the place of a CA",
    (root) => {
      cpSync(pki(root, "front-proxy-client.crt"), pki(root, "front-proxy-ca.crt"));
      cpSync(pki(root, "front-proxy-client.key"), pki(root, "front-proxy-ca.key"));
    },
    ["critical authority-is-leaf front-proxy-ca"],
  ],
  [
    "a key that lives outside the tree",
    (root) => {
      const outside = join(root, "..", "outside.key");
      cpSync(pki(root, "apiserver.key"), outside);
      rmSync(pki(root, "apiserver.key"));
      symlinkSync("../../../../outside.key", pki(root, "apiserver.key"));
    },
    ["critical object-unreadable apiserver"],
  ],
  [
    "a key symlinked outside the Kubernetes directories",
    (root) => {
      mkdirSync(join(root, "opt"));
      cpSync(pki(root, "apiserver.key"), join(root, "opt/apiserver.key"));
      rmSync(pki(root, "apiserver.key"));
      symlinkSync("/opt/apiserver.key", pki(root, "apiserver.key"));
    },
    ["info link-leaves-tree apiserver"],
  ],
  [
    "a second extension of one kind",
    (root) =>
      leafWith(root, {
        moreExtensions: [encodeExtendedKeyUsages(["serverAuth"])],
      }),
    ["warning certificate-anomaly apiserver"],
  ],
  [
    "an unrelated expired certificate",
    async (root) =>
      writeFileSync(
        pki(root, "other.crt"),
        certificatePem(
          await makeAuthority("old", "ECDSA-P256", { notBefore: issuedAt - 9 * day, notAfter: issuedAt }),
        ),
      ),
    [],
  ],
];

async function leafWith(
  root: string,
  changes: Partial<typeof apiserverLeaf>,
  authority = "ca",
): Promise<void> {
  await replacePair(root, "apiserver", {
    ...apiserverLeaf,
    ...changes,
    authority: authorityIn(root, authority),
  });
}

async function clientWith(root: string, changes: Partial<typeof apiserverLeaf>): Promise<void> {
  const client = { ...year, commonName: "front-proxy-client", usages: ["clientAuth"] };
  const authority = authorityIn(root, "front-proxy-ca");
  await replacePair(root, "front-proxy-client", { ...client, ...changes, authority });
}

/** `first` then `second`, into `target` (default: the first). */
function append(first: string, second: string, target = first): void {
  writeFileSync(target, Buffer.concat([readFileSync(first), readFileSync(second)]));
}

function directoryAt(path: string): void {
  rmSync(path);
  mkdirSync(path);
}

function home(root: string, user: string, text: string): void {
  const directory = join(root, "home", user, ".kube");
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "config"), text, { mode: 0o600 });
}

/** A second control plane with the same CAs and older certificates. */
async function controlPlaneOfSameCa(root: string): Promise<string> {
  const copy = await controlPlane();
  const ca = authorityIn(root, "ca");
  const key = await makeKey("ECDSA-P256");
  const certificateDer = signLeaf(ca, key, {
    ...year,
    commonName: "kubernetes-admin",
    organizations: ["kubeadm:cluster-admins"],
    usages: ["clientAuth"],
  });
  const text = kubeconfigText({
    user: "kubernetes-admin",
    server: "https://lb.example.internal:6443",
    authorityPem: certificatePem(ca),
    credential: { certificatePem: certificatePem({ certificateDer }), keyPem: keyPem({ key }) },
  });
  writeFileSync(join(copy, conf), text);
  return copy;
}

describe("a healthy control plane", () => {
  it("has no findings except the holder of system:masters", async () => {
    expect(await findingsOf(await controlPlane())).toEqual([
      {
        code: "holds-system-masters",
        severity: "info",
        node: "m1",
        slot: "m1/super-admin.conf",
        name: "super-admin.conf",
        address: fileAddress("m1", "/etc/kubernetes/super-admin.conf"),
        params: { subject: "CN=kubernetes-super-admin, O=system:masters", notAfter: issuedAt + 365 * day },
      },
    ]);
  });
});

describe("each defect produces exactly its own finding", () => {
  const prerequisites: Readonly<Record<string, readonly Prerequisite[]>> = {
    "an encrypted key": ["openssl"],
    "a key of another user": ["root"],
  };

  for (const [name, defect, expected] of defects)
    it(name, needs(...(prerequisites[name] ?? [])), async () => {
      const root = await controlPlane();
      await defect(root);
      expect([...(await linesOf(root))].sort()).toEqual([...expected].sort());
    });
});

describe("a finding includes", () => {
  const paramsOf = async (root: string, code: string): Promise<unknown> =>
    (await findingsOf(root)).find((finding) => finding.code === code)?.params;

  it("both fingerprints of a mismatched key pair", async () => {
    const root = await controlPlane();
    cpSync(pki(root, "etcd/peer.key"), pki(root, "etcd/server.key"));
    expect(await paramsOf(root, "key-does-not-match")).toEqual({
      certificateSpki: publicKeyFingerprint(certificateIn(pki(root, "etcd/server.crt")).spkiDer),
      keySpki: publicKeyFingerprint(certificateIn(pki(root, "etcd/peer.crt")).spkiDer),
    });
  });

  it.each([
    ["kubernetes", true],
    ["other-ca", false],
  ])("whether the unknown issuer has the same name as our CA (%s)", async (name, sameName) => {
    const root = await controlPlane();
    await replacePair(root, "apiserver", { ...apiserverLeaf, authority: await stranger(name) });
    expect(await paramsOf(root, "wrong-issuer")).toEqual({ authority: "ca", issuer: `CN=${name}`, sameName });
  });

  it("each missing name and what requires it", async () => {
    const root = await controlPlane();
    await replacePair(root, "apiserver", {
      ...apiserverLeaf,
      sans: apiserverLeaf.sans!.slice(0, 3),
      authority: authorityIn(root, "ca"),
    });
    expect(await paramsOf(root, "san-missing")).toEqual({
      missing: [
        {
          kind: "ip",
          value: "192.0.2.11",
          source: "--advertise-address of /etc/kubernetes/manifests/kube-apiserver.yaml",
        },
        {
          kind: "ip",
          value: "10.96.0.1",
          source: "--service-cluster-ip-range of /etc/kubernetes/manifests/kube-apiserver.yaml",
        },
        { kind: "dns", value: "lb.example.internal", source: "/etc/kubernetes/admin.conf" },
      ],
    });
  });

  it("which certificate of a bundle is the signer", async () => {
    const root = await controlPlane();
    writeFileSync(
      pki(root, "ca.crt"),
      Buffer.concat([certificatePem(await stranger()), readFileSync(pki(root, "ca.crt"))]),
    );
    expect(await paramsOf(root, "authority-bundle")).toEqual({ count: 2, signing: 2 });
  });

  it("the expiry dates of both the CA and a leaf that outlives it", async () => {
    const root = await controlPlane({ caValiditySeconds: 100 * 86_400 });
    expect(await paramsOf(root, "outlives-authority")).toEqual({
      notAfter: issuedAt + 365 * day,
      authority: "ca",
      authorityNotAfter: issuedAt + 100 * day,
    });
  });
});

describe("CA validity", () => {
  it.each([
    ["authority-expired", { caValiditySeconds: 86_400 }],
    ["authority-expiring", { caValiditySeconds: 20 * 86_400 }],
    ["authority-not-yet-valid", { caIssuedAt: today + day }],
  ])("%s is reported for each of the three CAs", async (code, options) => {
    const lines = await linesOf(await controlPlane(options));
    expect(lines.filter((line) => line.includes(code))).toEqual([
      `critical ${code} ca`,
      `critical ${code} etcd-ca`,
      `critical ${code} front-proxy-ca`,
    ]);
  });
});

describe("the kubelet's certificate", () => {
  it("if embedded, is reported as not rotated and becomes due like any other", async () => {
    const root = await controlPlane({ kubelet: "embedded" });
    expect(await linesOf(root)).toEqual(["info kubelet-embedded kubelet.conf"]);
    expect(await linesOf(root, issuedAt + 350 * day)).toContain("warning certificate-expiring kubelet.conf");
  });

  it("if symlinked, is left to the kubelet until a tenth of its lifetime remains, and is critical once expired", async () => {
    const root = await controlPlane();
    const early = (await linesOf(root, issuedAt + 325 * day)).filter((line) =>
      line.endsWith(" kubelet.conf"),
    );
    expect(early).toEqual([]);
    expect(await linesOf(root, issuedAt + 350 * day)).toEqual(
      expect.arrayContaining([
        "warning certificate-expiring kubelet.conf",
        "warning rotation-overdue kubelet.conf",
      ]),
    );
    expect(await linesOf(root, issuedAt + 366 * day)).toContain("critical certificate-expired kubelet.conf");
  });
});

describe("an expiry finding names the obstacle to renewal", () => {
  const late = issuedAt + 366 * day;
  const obstacles = async (root: string): Promise<ReadonlyMap<string, unknown>> =>
    new Map(
      (await findingsOf(root, late)).flatMap((finding) =>
        finding.code === "certificate-expired" ? [[finding.name, finding.params.obstacle] as const] : [],
      ),
    );

  it("none on an intact node", async () => {
    const found = await obstacles(await controlPlane());
    expect(found.size).toBeGreaterThan(8);
    expect(new Set(found.values())).toEqual(new Set([undefined]));
  });

  it("an external CA, also for copies and for the kubelet's certificate", async () => {
    const root = await controlPlane();
    rmSync(pki(root, "ca.key"));
    const found = await obstacles(root);
    expect(found.get("apiserver")).toEqual({ code: "authority-elsewhere", authority: "ca" });
    expect(found.get("root/.kube/config")).toEqual({ code: "authority-elsewhere", authority: "ca" });
    expect(found.get("kubelet.conf")).toEqual({ code: "authority-elsewhere", authority: "ca" });
    expect(found.get("etcd-server")).toBeUndefined();
  });

  it("a missing kubelet.conf, for which no CSR can be generated", async () => {
    const root = await controlPlane();
    rmSync(pki(root, "ca.key"));
    rmSync(`${root}/etc/kubernetes/kubelet.conf`);
    const found = (await findingsOf(root, late)).flatMap((finding) =>
      finding.code === "kubeconfig-missing" ? [[finding.name, finding.params.obstacle]] : [],
    );
    expect(found).toEqual([["kubelet.conf", { code: "kubelet-elsewhere", authority: "ca", node: "m1" }]]);
  });

  it("a CA that cannot sign, and a key that cannot be loaded", async () => {
    const root = await controlPlane();
    cpSync(pki(root, "ca.key"), pki(root, "etcd/ca.key"));
    expect((await obstacles(root)).get("etcd-peer")).toEqual({
      code: "authority-not-usable",
      authority: "etcd-ca",
    });
  });

  it("a copy whose original cannot be read", async () => {
    const root = await controlPlane();
    writeFileSync(`${root}/etc/kubernetes/admin.conf`, "{");
    expect((await obstacles(root)).get("root/.kube/config")).toEqual({
      code: "original-unreadable",
      original: "admin.conf",
    });
    expect((await linesOf(root)).filter((line) => line.includes("copy-of-nothing"))).toEqual([]);
  });
});
