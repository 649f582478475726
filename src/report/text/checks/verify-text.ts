// Renders the result of `verify` as text and as JSON: the output of `check`, plus the results of the live checks.
import type { CheckResult } from "../../../core/model/checks/check.ts";
import type { VerificationResult } from "../../../core/model/checks/verification.ts";
import { assertNever } from "../../../core/model/errors.ts";
import type { Worded } from "../../catalog/types.ts";
import { verifyEn } from "../../catalog/verify/en.ts";
import { verifyZh } from "../../catalog/verify/zh.ts";
import { prepareForDisplay } from "../../display-data.ts";
import { checkToJson, type CheckJsonOptions } from "../../json/check-json.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { formatTimestamp } from "../../time.ts";
import { painter } from "../color.ts";
import { formatTable } from "../table.ts";
import { wrapText } from "../wrap.ts";
import { authorityTable, certificateTable, otherTable, type CheckTextOptions } from "./check-tables.ts";
import { inClusterParts, renderCoverage, renderFindings, summaryLine, renderNextStep } from "./check-text.ts";

export interface VerifyReport {
  readonly check: CheckResult;
  readonly proofs: readonly VerificationResult[];
}

/** Renders the complete output of `verify`, with a trailing newline. */
export function renderVerify({ check, proofs }: VerifyReport, options: CheckTextOptions): string {
  const { lang, wide, color, width = Number.POSITIVE_INFINITY } = options;
  const context = { result: check, messages: messagesFor(lang), wide, paint: painter(color) };
  const parts = [
    certificateTable(context),
    check.authorities.length > 0 ? authorityTable(context) : "",
    otherTable(context),
    proofTable(proofs, options),
    ...inClusterParts(check, options),
    renderFindings(check, options),
    `${renderCoverage(check, options)}${wrapText(proofLine(proofs, lang), width)}\n${wrapText(summaryLine(check, { ...options, hasWritten: hasWritten(proofs) }), width)}\n${renderNextStep(check, options)}`,
  ];
  return parts.filter((part) => part !== "").join("\n");
}

/** Checks whether `verify` created and deleted a test object, in which case it must not claim to have changed nothing. */
function hasWritten(proofs: readonly VerificationResult[]): boolean {
  return proofs.some(({ kind, outcome }) => kind === "write" && outcome === "proved");
}

/** Returns the object of `check -o json` with an additional `proofs[]`. It is documented in docs/reference/json.md. */
export function verifyToJson({ check, proofs }: VerifyReport, options: CheckJsonOptions) {
  return { ...checkToJson(check, options), proofs: proofs.map(proofToJson) };
}

function proofToJson({ node, kind, subject, outcome, evidence }: VerificationResult) {
  return {
    ...(node === undefined ? {} : { node }),
    kind,
    subject,
    outcome,
    evidence: evidenceToJson(evidence),
  };
}

function evidenceToJson(evidence: VerificationResult["evidence"]) {
  if (evidence.code === "serves") return { ...evidence, notAfter: formatTimestamp(evidence.notAfter) };
  if (evidence.code !== "runs") return evidence;
  return { ...evidence, startedAt: evidence.startedAt === null ? null : formatTimestamp(evidence.startedAt) };
}

function wordsOf(lang: Language): typeof verifyEn {
  return lang === "zh" ? verifyZh : verifyEn;
}

function proofTable(proofs: readonly VerificationResult[], { lang, color }: CheckTextOptions): string {
  const words = wordsOf(lang);
  const paint = painter(color);
  const isOfMany = proofs.some(({ node }) => node !== undefined);
  const rows = prepareForDisplay(proofs, lang).map((proof) => [
    subjectOf(proof, words),
    words.outcomes[proof.outcome],
    evidenceOf(proof, words),
    ...(isOfMany ? [proof.node ?? words.notAsked] : []),
  ]);
  const columns = isOfMany ? [...words.columns, words.node] : words.columns;
  return formatTable([columns, ...rows], {
    paint: (line, index) => {
      if (index === 0) return paint("bold", line);
      return proofs[index - 1]?.outcome === "failed" ? paint("red", line) : line;
    },
  });
}

function subjectOf({ kind, subject }: Worded<VerificationResult>, { subjects }: typeof verifyEn): string {
  if (subject === "platform-copies") return subjects.platformCopies;
  return kind === "served" || kind === "process" ? subject : subjects[kind];
}

function evidenceOf({ evidence }: Worded<VerificationResult>, words: typeof verifyEn): string {
  switch (evidence.code) {
    case "serves": {
      const { isStored, serialHex, notAfter } = evidence;
      const { same, other, own } = words.stored;
      const description = isStored === null ? own : isStored ? same : other;
      return `${description}${words.joiner}${words.serves(serialHex, notAfter)}`;
    }
    case "runs":
      return words.runs(evidence.startedAt, evidence.through);
    case "etcd-read":
      return words.etcdRead(evidence.version);
    case "members":
      return words.members(evidence.healthy, evidence.voters);
    case "wrote":
      return words.wrote;
    case "counted":
      if (evidence.count === 0) return words.nothingThere;
      return words.counted(evidence.count, evidence.faulty);
    case "outdated":
      return words.outdated(evidence.objects, evidence.workloads);
    case "reason":
      return evidence.reason;
    case "not-asked":
      return evidence.because === undefined ? words.notAsked : words.skipped[evidence.because];
    default:
      return assertNever(evidence);
  }
}

function proofLine(proofs: readonly VerificationResult[], lang: Language): string {
  const count = (outcome: VerificationResult["outcome"]): number =>
    proofs.filter((proof) => proof.outcome === outcome).length;
  return wordsOf(lang).summary(count("proved"), count("failed"), count("skipped"));
}
