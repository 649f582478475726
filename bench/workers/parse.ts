// Times certificate parsing with Perennial and with Node.js, in alternating rounds. Arguments: PEM_FILE COUNT.
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { parseCertificate } from "../../src/core/pki/certificate.ts";
import { subjectAltNames } from "../../src/core/pki/extensions.ts";
import { commonName, parseName } from "../../src/core/pki/names.ts";
import { parsePem } from "../../src/core/pki/pem.ts";
import { roundsFor, timeMs } from "../support/timing.ts";

/** The milliseconds that each round takes for COUNT certificates. */
export type ParseTimes = Readonly<Record<"parse" | "withFields" | "baseline", readonly number[]>>;

const count = Number(process.argv[3]);
/** The baseline is slow, so it parses only one in this many certificates, and its time is scaled up. */
const baselineScale = 10;
const der = parsePem(readFileSync(process.argv[2] ?? "")).blocks[0]?.der ?? new Uint8Array();
/** Holds the latest result, so that the compiler cannot eliminate the work. */
let sink: unknown;

function repeat(times: number, work: () => unknown): number {
  return timeMs(() => {
    for (let index = 0; index < times; index += 1) sink = work();
  });
}

function parseWithFields(): unknown {
  const certificate = parseCertificate(der);
  return [
    commonName(parseName(certificate.subjectDer)),
    subjectAltNames(certificate),
    certificate.serialHex,
    certificate.notAfter,
  ];
}

function parseWithNode(): unknown {
  const certificate = new X509Certificate(der);
  return [certificate.subject, certificate.subjectAltName, certificate.serialNumber, certificate.validTo];
}

// The first round is a warm-up.
const rounds = Array.from({ length: roundsFor("PARSE", 5) + 1 }, () => ({
  parse: repeat(count, () => parseCertificate(der)),
  withFields: repeat(count, parseWithFields),
  baseline: repeat(count / baselineScale, parseWithNode) * baselineScale,
})).slice(1);
if (sink === undefined) throw new Error("no certificate was parsed");
const result: ParseTimes = {
  parse: rounds.map(({ parse }) => parse),
  withFields: rounds.map(({ withFields }) => withFields),
  baseline: rounds.map(({ baseline }) => baseline),
};
console.log(JSON.stringify(result));
