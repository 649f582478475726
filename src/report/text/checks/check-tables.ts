// Renders the tables of `check`: kubeadm's two, byte for byte (kubeadm 1.24 and later), and one for all other certificates.
import type { AuthorityRow, CertificateRow, CheckResult } from "../../../core/model/checks/check.ts";
import type { Origin } from "../../../core/model/pki/inventory.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import { safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";
import type { Messages } from "../../messages.ts";
import { formatResidual } from "../../time.ts";
import type { Paint } from "../color.ts";
import { fits, dropColumnsToFit, formatTable } from "../table.ts";

export interface CheckTextOptions {
  readonly lang: Language;
  readonly wide: boolean;
  readonly color: boolean;
  /** The terminal width in columns. Sentences are wrapped to it, but commands are not. */
  readonly width?: number;
  /** The command-line arguments that selected the nodes. Suggested commands repeat them. Defaults to those for the root. */
  readonly targetArgs?: readonly string[];
}

export interface TableContext {
  readonly result: CheckResult;
  readonly messages: Messages;
  readonly wide: boolean;
  readonly paint: Paint;
  /** The terminal width in columns. */
  readonly width?: number;
}

/** Renders kubeadm's certificate table, byte for byte in English. Source: cmd/kubeadm/app/cmd/certs.go. */
export function certificateTable(context: TableContext): string {
  const rows = context.result.certificates.filter((row) => row.isKubeadm);
  const { headings } = context.messages.check;
  const cells = rows.map((row) => [
    ...timeCells(row, context),
    row.state === "ok" ? safeText(row.authority) : "",
    row.state === "ok" ? yesNo(row.externallyManaged, context) : "",
    ...extraCells(row, context),
  ]);
  const header = [
    headings.certificate,
    headings.expires,
    headings.residual,
    headings.authority,
    headings.external,
  ];
  return table([[...header, ...extraHeader(context)], ...cells], rows, { ...context, droppable: [4, 3] });
}

export function authorityTable(context: TableContext): string {
  const rows = context.result.authorities;
  const { headings } = context.messages.check;
  const cells = rows.map((row) => [
    ...timeCells(row, context),
    row.state === "ok" ? yesNo(row.externallyManaged, context) : "",
    ...extraCells({ ...row, sans: [], origin: null }, context),
  ]);
  const header = [headings.authority, headings.expires, headings.residual, headings.external];
  return table([[...header, ...extraHeader(context)], ...cells], rows, { ...context, droppable: [3] });
}

/**
 * Renders the table of certificates that kubeadm does not list, such as kubelet certificates and copies of other certificates.
 * Returns an empty string if there are none.
 */
export function otherTable(context: TableContext): string {
  const rows = context.result.certificates.filter((row) => !row.isKubeadm);
  if (rows.length === 0) return "";
  const { headings } = context.messages.check;
  const header = [headings.other, headings.expires, headings.residual, headings.follows];
  const cells = rows.map((row) => {
    const [name = "", expires = "", residual = ""] = timeCells(row, context);
    return [name, expires, residual, followsCell(row, context), ...extraCells(row, context)];
  });
  return table([[...header, ...extraHeader(context)], ...cells], rows, { ...context, droppable: [2] });
}

/**
 * For a table row that is a copy of another certificate, returns the row of that source certificate. It prefers the source that a
 * finding names, then a certificate with the same bytes, then one with the same subject. Returns null if none matches or `row` is
 * not a copy.
 */
export function findOriginalRow(row: CertificateRow, result: CheckResult): CertificateRow | null {
  if (row.management !== "copy") return null;
  if (result.findings.some(({ code, slot }) => code === "copy-of-nothing" && slot === row.slot)) return null;
  const originals = result.certificates
    .filter((other) => other.management !== "copy")
    .toSorted((a, b) => Number(b.node === row.node) - Number(a.node === row.node));
  const mismatch = result.findings.find(
    (finding) => finding.code === "replica-differs" && finding.slot === row.slot,
  );
  return (
    originals.find(
      (other) => mismatch?.code === "replica-differs" && other.slot === mismatch.params.original,
    ) ??
    originals.find((other) => row.sha256 !== "" && other.sha256 === row.sha256) ??
    originals.find(
      (other) => row.subject !== "" && other.subject === row.subject && other.node === row.node,
    ) ??
    null
  );
}

function followsCell(row: CertificateRow, { result, messages }: TableContext): string {
  // The kubelet does not rotate a certificate whose file is missing.
  if (row.management === "kubelet" && row.state === "missing") return "";
  if (row.management === "kubelet") {
    const has = (wanted: string): boolean =>
      result.findings.some(({ code, slot }) => code === wanted && slot === row.slot);
    if (has("rotation-off")) return "";
    return has("kubelet-embedded") ? messages.check.kubeletEmbedded : messages.check.kubeletRotates;
  }
  if (row.management === "renew") return messages.check.outsideKubeadm;
  const original = findOriginalRow(row, result);
  return original === null ? messages.check.unmanaged : safeText(original.name);
}

function timeCells(
  row: CertificateRow | AuthorityRow,
  { result, messages }: TableContext,
): readonly string[] {
  const { marks, date, over } = messages.check;
  const name = `${marks[row.state]}${safeText(row.name)}`;
  if (row.state !== "ok" || row.notAfter === null) return [name, "", ""];
  const residual = formatResidual(row.notAfter - result.at);
  return [name, date(row.notAfter), residual === "<invalid>" ? over : residual];
}

/** Pads the cell like Go's `%-8v`. */
function yesNo(value: boolean, { messages }: TableContext): string {
  return messages.check[value ? "yes" : "no"].padEnd(8);
}

/** Returns the extra headings. Several nodes need a node column even without `wide`. It comes last, so the name stays first. */
function extraHeader({ result, messages, wide }: TableContext): readonly string[] {
  const { headings } = messages.check;
  if (wide)
    return [headings.node, headings.serial, headings.path, headings.key, headings.sans, headings.origin];
  return result.nodes.length > 1 ? [headings.node] : [];
}

type ExtraRow = Pick<CertificateRow, "node" | "serialHex" | "path" | "keyAlgorithm" | "sans"> & {
  readonly origin: Origin | null;
};

function extraCells(row: ExtraRow, context: TableContext): readonly string[] {
  if (!context.wide) return context.result.nodes.length > 1 ? [safeText(row.node)] : [];
  const cells = [row.node, row.serialHex, row.path, row.keyAlgorithm, row.sans.join(",")];
  return [...cells.map((cell) => safeText(cell) || "-"), originCell(row.origin, context)];
}

function originCell(origin: Origin | null, { messages }: TableContext): string {
  if (origin === null) return "-";
  const words = messages.check.origins;
  if (origin.kind === "default") return words.default;
  const parts = [origin.kind === "scan" ? words.scan : "", origin.field ?? "", origin.source ?? ""];
  return safeText(parts.filter((part) => part !== "").join(" ")) || origin.kind;
}

interface OptionalColumns {
  /** The columns to drop on a narrow terminal, in order. */
  readonly droppable: readonly number[];
}

type Row = CertificateRow | AuthorityRow;

/** Formats a table. On a narrow terminal, it drops optional columns and merges rows that differ only in their node. */
function table(
  cells: readonly (readonly string[])[],
  rows: readonly Row[],
  { result, messages, paint, width, wide, droppable: spare }: TableContext & OptionalColumns,
): string {
  const paintRows = (shown: readonly (Row | undefined)[]) => (line: string, index: number) => {
    if (index === 0) return paint("bold", line);
    const row = shown[index - 1];
    return row === undefined || isValidRow(row, result.at) ? line : paint("red", line);
  };
  if (wide || width === undefined || fits(cells, { width }))
    return formatTable(cells, { paint: paintRows(rows) });
  const [header = [], ...others] = cells.map((row) => row.map((cell) => cell.trimEnd()));
  const merged = result.nodes.length > 1 ? mergeNodes(others, messages.check.comma) : others;
  const narrow = { minWidth: 0, padding: 2 };
  return formatTable(dropColumnsToFit([header, ...merged], spare, { width, ...narrow }), {
    ...narrow,
    // Merged rows have the same state and expiry date, so any of them determines the colour.
    paint: paintRows(merged.map((row) => rows[others.findIndex((one) => differsOnlyInNode(one, row))])),
  });
}

/** Merges rows that differ only in their last cell, the node. */
function mergeNodes(rows: readonly (readonly string[])[], comma: string): readonly (readonly string[])[] {
  const first = rows.filter((row, index) => rows.findIndex((one) => differsOnlyInNode(one, row)) === index);
  return first.map((row) => {
    const nodes = rows.filter((one) => differsOnlyInNode(one, row)).map((one) => one.at(-1) ?? "");
    return [...row.slice(0, -1), nodes.join(comma)];
  });
}

function differsOnlyInNode(one: readonly string[], other: readonly string[]): boolean {
  return one.slice(0, -1).every((cell, column) => cell === other[column]);
}

function isValidRow(row: CertificateRow | AuthorityRow, at: number): boolean {
  return row.state === "ok" && row.notAfter !== null && !isExpired({ notAfter: row.notAfter }, at);
}
