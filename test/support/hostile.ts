// Malformed input for the command line (broken trees, forged certificates), and the checks that all its output must pass.
import { createHash, createPrivateKey, sign } from "node:crypto";
import { lstatSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { parseCertificate } from "../../src/core/pki/certificate.ts";
import { encodeBitString, encodeOctetString, encodeOid } from "../../src/core/pki/der-values.ts";
import { encodeSequence, encodeTlv } from "../../src/core/pki/der.ts";
import { encodePem, parsePem } from "../../src/core/pki/pem.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { anyValue, messagePattern } from "./catalog-patterns.ts";
import { type CliOptions, type CliResult, runCli } from "./cli.ts";

/** The fixtures' reference time, at which `kubeadm-valid` is valid and the expired fixtures have long expired. */
export const today = Date.parse("2026-11-22T16:00:00Z");

export const pki = "etc/kubernetes/pki";
/** A command that uses more CPU time than this is stuck in its input. Unlike elapsed time, this does not depend on the load. */
const hangingMs = 10_000;

/** Runs a command on a tree, and applies the checks that all output must pass. */
export async function ask(
  root: string,
  words: readonly string[],
  options: CliOptions & { readonly slow?: boolean } = {},
): Promise<CliResult> {
  const keys = secretsOf(root);
  const before = process.cpuUsage();
  const result = await runCli([...words, "--root", root], { now: today, ...options });
  const { user, system } = process.cpuUsage(before);
  expectClean(result, [...keys, ...secretsOf(root)]);
  if (options.slow !== true) expect((user + system) / 1000).toBeLessThan(hangingMs);
  return result;
}

/** Asserts that the output has no key material, control characters or stack trace, and that an error comes with a hint. */
export function expectClean({ out, err }: CliResult, secrets: readonly string[] = []): void {
  const all = out + err;
  // oxlint-disable-next-line no-control-regex
  expect(all).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/u);
  for (const { errors } of [en, zh])
    expect(all).not.toMatch(messagePattern(errors.internal({ reason: anyValue })));
  expect(all).not.toMatch(/\n\s+at .*\.ts:\d/);
  expect(
    secrets.some((secret) => all.includes(secret)),
    "key bytes in the output",
  ).toBe(false);
  if (err.includes("error:")) expect(err).toContain("hint:");
}

/** Returns fragments of every private key below a directory as they would appear in output: in base64, and in base64 twice. */
export function secretsOf(root: string): readonly string[] {
  return filesBelow(root).flatMap((path) => {
    const text = readFileSync(path, "latin1");
    const embedded = [...text.matchAll(/client-key-data: *([A-Za-z0-9+/=]{60,})/g)].map(
      ([, data = ""]) => data,
    );
    const pems = [text, ...embedded.map((data) => Buffer.from(data, "base64").toString("latin1"))];
    const lines = pems.flatMap((pem) =>
      [...pem.matchAll(/-----BEGIN [A-Z ]*PRIVATE KEY-----\r?\n([\s\S]*?)-----END/g)].flatMap(
        ([, body = ""]) => body.split(/\r?\n/).filter((line) => /^[A-Za-z0-9+/=]{40,}$/.test(line)),
      ),
    );
    return [...embedded.map((data) => data.slice(60, 110)), ...lines.map((line) => line.slice(0, 40))].filter(
      (piece) => piece.length >= 40,
    );
  });
}

function filesBelow(dir: string): readonly string[] {
  return readdirSync(dir).flatMap((name) => {
    const path = join(dir, name);
    // A name that is not valid UTF-8 is decoded to one that does not exist.
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats?.isDirectory()) return filesBelow(path);
    return stats?.isFile() && stats.size < 1024 * 1024 ? [path] : [];
  });
}

export interface FoundFinding {
  readonly code: string;
  readonly severity: string;
  readonly slot: string | null;
  readonly name: string;
  readonly address: { readonly node: string; readonly path: string };
  readonly params: Readonly<Record<string, unknown>>;
}

export interface CheckAnswer extends CliResult {
  readonly findings: readonly FoundFinding[];
}

/** Runs `check -o json`, and returns the result with the findings of severity warning or higher. */
export async function checkTree(
  root: string,
  words: readonly string[] = [],
  now = today,
): Promise<CheckAnswer> {
  const result = await ask(root, ["check", "-o", "json", ...words], { now });
  const data = JSON.parse(result.out) as { readonly findings: readonly FoundFinding[] };
  return { ...result, findings: data.findings.filter(({ severity }) => severity !== "info") };
}

/** Returns the findings as sorted lines, such as `critical certificate-broken apiserver`. */
export function summary({ findings }: CheckAnswer): readonly string[] {
  return findings.map(({ code, severity, name }) => `${severity} ${code} ${name}`).sort();
}

/** Runs `plan -o json`, and returns the result with the plan's decisions and refusals. */
export async function planTree(
  root: string,
  words: readonly string[] = [],
): Promise<
  CliResult & { readonly decisions: Readonly<Record<string, string>>; readonly refusals: readonly string[] }
> {
  const result = await ask(root, ["plan", "-o", "json", ...words]);
  if (result.out === "") return { ...result, decisions: {}, refusals: [] };
  const plan = JSON.parse(result.out) as {
    readonly decisions: readonly {
      readonly slot: string;
      readonly action: string;
      readonly reasons: readonly { readonly code: string }[];
    }[];
    readonly refusals: readonly { readonly code: string; readonly slot: string }[];
  };
  const decisions = plan.decisions.map(({ slot, action, reasons }) => [
    slot.slice(slot.indexOf("/") + 1),
    `${action}: ${reasons.map(({ code }) => code).join("+")}`,
  ]);
  return {
    ...result,
    decisions: Object.fromEntries(decisions) as Readonly<Record<string, string>>,
    refusals: [
      ...new Set(plan.refusals.map(({ code, slot }) => `${code} ${slot.slice(slot.indexOf("/") + 1)}`)),
    ],
  };
}

export interface Forgery {
  /** Content bytes of the INTEGER. */
  readonly serial?: Uint8Array;
  readonly version?: 1 | 2 | 3;
  /** The subject as `[OID, value]` attributes. The default is the old subject. */
  readonly subject?: readonly (readonly [string, string])[];
  /** The DER encoding of the time, as for `notAfter`. */
  readonly notBefore?: Uint8Array;
  readonly notAfter?: Uint8Array;
  readonly spkiDer?: Uint8Array;
  /** Extensions to add, as DER. */
  readonly add?: readonly Uint8Array[];
  readonly without?: readonly string[];
  readonly issuerDer?: Uint8Array;
}

/** Returns a certificate like the first one in `path`, with the fields of `forgery` replaced, signed with the given PEM key. */
export function forge(path: string, forgery: Forgery, signerKeyPem: Buffer): Buffer {
  const old = parseCertificate(parsePem(readFileSync(path)).blocks[0]?.der ?? new Uint8Array());
  const key = createPrivateKey(signerKeyPem);
  const algorithm =
    key.asymmetricKeyType === "rsa"
      ? encodeSequence(encodeOid("1.2.840.113549.1.1.11"), encodeTlv(0x05))
      : encodeSequence(encodeOid("1.2.840.10045.4.3.2"));
  const version = forgery.version ?? 3;
  const kept = old.extensions
    .filter(({ oid }) => forgery.without?.includes(oid) !== true)
    .map(({ der }) => der);
  const extensions = [...kept, ...(forgery.add ?? [])];
  const tbs = encodeSequence(
    ...(version === 1 ? [] : [encodeTlv(0xa0, encodeTlv(0x02, Uint8Array.of(version - 1)))]),
    encodeTlv(0x02, forgery.serial ?? old.serial),
    algorithm,
    forgery.issuerDer ?? old.issuerDer,
    encodeSequence(
      forgery.notBefore ?? generalizedTime("20240101000000Z"),
      forgery.notAfter ?? generalizedTime("20991231235959Z"),
    ),
    forgery.subject ? nameDer(forgery.subject) : old.subjectDer,
    forgery.spkiDer ?? old.spkiDer,
    ...(version === 3 && extensions.length > 0 ? [encodeTlv(0xa3, encodeSequence(...extensions))] : []),
  );
  const signature = sign("sha256", tbs, key);
  return Buffer.from(encodePem("CERTIFICATE", encodeSequence(tbs, algorithm, encodeBitString(signature))));
}

export function generalizedTime(text: string): Uint8Array {
  return encodeTlv(0x18, Buffer.from(text));
}

export function utcTime(text: string): Uint8Array {
  return encodeTlv(0x17, Buffer.from(text));
}

export function extension(oid: string, value: Uint8Array): Uint8Array {
  return encodeSequence(encodeOid(oid), encodeOctetString(value));
}

/** Encodes a name from UTF8Strings, with one attribute per relative distinguished name. */
export function nameDer(attributes: readonly (readonly [string, string])[]): Uint8Array {
  return encodeSequence(
    ...attributes.map(([oid, value]) =>
      encodeTlv(0x31, encodeSequence(encodeOid(oid), encodeTlv(0x0c, Buffer.from(value)))),
    ),
  );
}

/** Replaces a certificate in a tree with a forged one that the tree's CA has signed. */
export function plant(root: string, name: string, forgery: Forgery, authority = "ca"): void {
  const path = join(root, pki, `${name}.crt`);
  writeFileSync(path, forge(path, forgery, readFileSync(join(root, pki, `${authority}.key`))));
}

export function sha256(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
