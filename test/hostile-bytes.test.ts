// Fuzzes our parsers with corrupted files. Each must parse the input or report an error, in bounded time and
// memory. PERENNIAL_FUZZ_SECONDS=600 runs each parser for that long, with a new seed every time.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parseCluster } from "../src/app/target/cluster-files.ts";
import { parseCollectedText } from "../src/core/checks/collected/collected-text.ts";
import { readFlags, splitWords, unwrapShell } from "../src/core/formats/command-line.ts";
import { etcdConfiguration } from "../src/core/formats/etcd-settings.ts";
import { parseKubeconfig } from "../src/core/formats/kubeconfig.ts";
import { parseKubeletConfig, parseKubeletFlags } from "../src/core/formats/kubelet-config.ts";
import { parseManifest } from "../src/core/formats/manifest.ts";
import { parseEnvironmentFile, parseServiceUnit } from "../src/core/formats/service-unit.ts";
import { isAppError } from "../src/core/model/errors.ts";
import { parseCertificate } from "../src/core/pki/certificate.ts";
import { createRequest, parseRequest } from "../src/core/pki/csr.ts";
import { derivePublicKey } from "../src/core/pki/derive-public-key.ts";
import { subjectAltNames } from "../src/core/pki/extensions.ts";
import { asPrivateKey } from "../src/core/pki/keys.ts";
import { parsePem } from "../src/core/pki/pem.ts";
import { parsePlan } from "../src/core/plan/common/parse-plan.ts";
import { boltHeadBytes, readBoltHead } from "../src/drivers/etcd/bolt-meta.ts";
import { encodeFrame, readFrames } from "../src/drivers/network/grpc-frames.ts";
import { decodeMessage, encodeMessage } from "../src/drivers/network/protobuf.ts";
import { readJournal } from "../src/engine/journal/read-journal.ts";
import { spentMs } from "./core/formats/support.ts";
import { sampleSize } from "./support/cases.ts";
import { runCli } from "./support/cli.ts";
import { fixture } from "./support/fixtures.ts";
import { newKeyPair } from "./support/key-pair.ts";

const seconds = Number(process.env["PERENNIAL_FUZZ_SECONDS"] ?? 0);
const seed = seconds > 0 ? Date.now() : 20_261_221;
const longestMs = 2000;
const mostBytes = 150_000_000;

const tree = fixture("kubeadm-ha-expired/m1");
const file = (path: string): Buffer => readFileSync(join(tree, path));
const text = (content: string): Buffer => Buffer.from(content);
const utf8 = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
const certificate = file("etc/kubernetes/pki/apiserver.crt");
const derOf = (pem: Uint8Array): Uint8Array => parsePem(pem).blocks[0]!.der;

const collected = text((await runCli(["collect", "--root", tree])).out);
await runCli(["renew", "--yes", "--key-algorithm", "ECDSA-P256", "--root", tree]);
const runs = "var/lib/perennial/runs";
const run = `${runs}/${readdirSync(join(tree, runs))[0] ?? ""}`;

const pair = newKeyPair("ec", { namedCurve: "P-256" });
const { subjectDer } = parseCertificate(derOf(certificate));
const request = createRequest({ subjectDer, extensionsDer: [], key: asPrivateKey(pair.privateKey) });
const unit = text(
  '[Service]\nEnvironmentFile=-/etc/etcd.env\nEnvironment="A=b c" D=e\nExecStart=/usr/bin/etcd --name=%H \\\n  --cert-file "${CERT}"\n',
);
const message = encodeMessage([
  [1, "bytes", "key"],
  [2, "varint", 7n],
  [3, "bytes", encodeMessage([[1, "bytes", "deeper"]])],
]);

async function frames(bytes: Uint8Array): Promise<void> {
  async function* chunks(): AsyncGenerator<Buffer> {
    yield Buffer.from(bytes.subarray(0, 3));
    yield Buffer.from(bytes.subarray(3));
  }
  for await (const frame of readFrames(chunks(), 1_000_000))
    if ("message" in frame) decodeMessage(frame.message);
}

/** The samples to corrupt, and their parsers. */
const parsers: readonly (readonly [string, readonly Uint8Array[], (bytes: Uint8Array) => unknown])[] = [
  [
    "certificates",
    [derOf(certificate), derOf(file("etc/kubernetes/pki/ca.crt"))],
    (bytes) => subjectAltNames(parseCertificate(bytes)),
  ],
  ["requests", [request], parseRequest],
  ["PEM", [certificate, file("etc/kubernetes/pki/apiserver.key")], parsePem],
  [
    "keys",
    [file("etc/kubernetes/pki/apiserver.key"), file("etc/kubernetes/pki/ca.key")],
    (bytes) => derivePublicKey(bytes),
  ],
  ["kubeconfigs", [file("etc/kubernetes/admin.conf")], parseKubeconfig],
  ["manifests", [file("etc/kubernetes/manifests/kube-apiserver.yaml")], parseManifest],
  [
    "kubelet's configuration",
    [
      text(
        "kind: KubeletConfiguration\nrotateCertificates: true\ntlsCertFile: /a\nauthentication:\n  x509:\n    clientCAFile: /b\n",
      ),
    ],
    parseKubeletConfig,
  ],
  [
    "kubelet's flags",
    [text("KUBELET_KUBEADM_ARGS=\"--a=b --c 'd e'\"\n")],
    (bytes) => parseKubeletFlags(utf8(bytes)),
  ],
  ["units", [unit], (bytes) => parseServiceUnit([utf8(bytes)], "etcd.service")],
  ["environment files", [unit], (bytes) => parseEnvironmentFile(utf8(bytes))],
  [
    "etcd's configuration",
    [text("name: m1\nclient-transport-security:\n  cert-file: /a\n")],
    etcdConfiguration,
  ],
  [
    "command lines",
    [text("sh -c 'exec etcd --name \"m 1\" --x=y'")],
    (bytes) => readFlags(unwrapShell(splitWords(utf8(bytes)))),
  ],
  [
    "cluster files",
    [
      text(
        "apiVersion: perennial/v1\nkind: Cluster\nname: c\nnodes:\n  - name: m1\n    ssh: root@192.0.2.11\n",
      ),
    ],
    (bytes) => parseCluster(utf8(bytes), "c.yaml"),
  ],
  ["plans", [file(`${run}/plan.json`)], (bytes) => parsePlan("plan.json", bytes)],
  ["journals", [file(`${run}/journal.jsonl`)], (bytes) => readJournal(bytes, "journal.jsonl")],
  ["collected facts", [collected], (bytes) => parseCollectedText(bytes, "facts.txt")],
  ["protobuf", [message], decodeMessage],
  ["gRPC frames", [Buffer.concat([encodeFrame(message), encodeFrame(message)])], frames],
  ["bbolt's head", [Buffer.alloc(boltHeadBytes, 1)], (bytes) => readBoltHead(Buffer.from(bytes), 1_000_000)],
];

type Damage = readonly [kind: number, at: number, length: number, value: Uint8Array];
const damages = fc.array(
  fc.tuple(
    fc.nat(5),
    fc.double({ min: 0, max: 1, noNaN: true }),
    fc.nat(64),
    fc.uint8Array({ maxLength: 12 }),
  ),
  { minLength: 1, maxLength: 4 },
);

function damaged(bytes: Uint8Array, [kind, at, length, value]: Damage): Uint8Array {
  const start = Math.floor(at * bytes.length);
  const [head, cut, tail] = [
    bytes.subarray(0, start),
    bytes.subarray(start, start + length),
    bytes.subarray(start + length),
  ];
  // Mutations: truncate, delete, duplicate, repeat, overwrite and insert.
  const parts = [
    [head],
    [head, tail],
    [head, cut, cut, tail],
    [head, ...Array<Uint8Array>(200).fill(cut), tail],
    [head, value, tail],
    [head, value, cut, tail],
  ];
  return Buffer.concat(parts[kind]!);
}

async function readsOrReports(parse: (bytes: Uint8Array) => unknown, bytes: Uint8Array): Promise<void> {
  const [spent, { heapUsed, arrayBuffers }] = [spentMs(), process.memoryUsage()];
  try {
    await parse(bytes);
  } catch (error) {
    if (!isAppError(error)) throw error;
  }
  const after = process.memoryUsage();
  expect(spentMs() - spent).toBeLessThan(longestMs);
  expect(after.heapUsed + after.arrayBuffers - heapUsed - arrayBuffers).toBeLessThan(mostBytes);
}

describe("corrupted input", () => {
  it.each(parsers)("%s are parsed, or rejected with a descriptive error", async (_, samples, parse) => {
    for (const sample of samples) await parse(sample);
    const property = fc.property(fc.constantFrom(...samples), damages, (sample, all) =>
      readsOrReports(parse, all.reduce(damaged, sample)),
    );
    await fc.assert(
      property,
      seconds > 0
        ? { seed, numRuns: 1e9, plugins: [fc.interruptAfterTimeLimit(seconds * 1000)] }
        : { seed, numRuns: sampleSize(150) },
    );
  });
});
