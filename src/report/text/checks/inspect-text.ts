// Renders the result of `inspect` as text and as JSON. Items appear in the order of the file.
import { assertNever } from "../../../core/model/errors.ts";
import type { InspectedItem, InspectResult } from "../../../core/model/pki/inspect.ts";
import { type Reason, foreignText, makeReason } from "../../../core/model/reason.ts";
import { convertFileCommand } from "../../commands/unpack.ts";
import { safeData } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messagesFor, type Messages } from "../../messages.ts";
import { reasonText } from "../../reason-text.ts";
import { asRoot } from "../../sudo.ts";
import { formatTimestamp } from "../../time.ts";
import { plainTool } from "../../tool-command.ts";
import { formatTable } from "../table.ts";

type InspectMessages = Messages["inspect"] & {
  readonly formatReason: (reason: Reason) => string;
  /** The path of the inspected file, for use in commands. */
  readonly path: string;
};
type Rows = readonly (readonly [label: string, value: string])[];
type Certificate = Extract<InspectedItem, { readonly kind: "certificate" }>;

/** The reason why ordinary text fails to parse as a kubeconfig. */
const plainText = makeReason("not-a-mapping", { field: makeReason("whole-document") });

/** Renders the text output of `inspect`, with a trailing newline. */
export function renderInspect(original: InspectResult, { lang }: { readonly lang: Language }): string {
  const text = messagesFor(lang).inspect;
  const { colon } = messagesFor(lang).check;
  const result = safeData(original);
  const itemMessages = {
    ...text,
    // A TLS handshake never includes a private key, so omit the note about a missing key.
    ...(result.form === "handshake" && { keyElsewhere: "" }),
    formatReason: (reason: Reason) => reasonText(reason, lang),
    path: original.path,
  };
  const items = result.items.map((item) => itemText(item, result.at, itemMessages));
  const faults = result.faults.map(
    ({ line, fault }) => `${text.fault(line, itemMessages.formatReason(fault))}\n`,
  );
  // Input that is neither PEM nor DER was parsed as a kubeconfig. If that failed too, the format is unknown.
  const [first] = result.items;
  const isUnknown = result.form === "kubeconfig" && first?.kind === "broken" && first.where === "file";
  const form = `${text.forms[isUnknown ? "unknown" : result.form]}${result.isBase64 ? text.base64 : ""}`;
  const heading = `${result.path}${colon.trimEnd()} ${form}\n`;
  if (isUnknown) {
    const reason = text.coded(itemMessages.formatReason(first.reason), first.code);
    return JSON.stringify(first.reason) === JSON.stringify(plainText)
      ? heading
      : `${heading}${text.ifKubeconfig(reason)}\n`;
  }
  const body = [...items, ...faults];
  return `${heading}\n${(body.length === 0 ? [`${text.empty}\n`] : body).join("\n")}`;
}

/** Returns the JSON output of `inspect`, with RFC 3339 timestamps. */
export function inspectToJson({ at, path, form, isBase64, items, faults }: InspectResult) {
  return {
    kind: "Inspection",
    apiVersion: "perennial/v1",
    at: formatTimestamp(at),
    path,
    form,
    ...(isBase64 ? { isBase64 } : {}),
    items: items.map((item) =>
      item.kind === "certificate"
        ? { ...item, notBefore: formatTimestamp(item.notBefore), notAfter: formatTimestamp(item.notAfter) }
        : item,
    ),
    faults,
  };
}

function itemText(item: InspectedItem, at: number, text: InspectMessages): string {
  const kind = item.kind === "certificate" && item.isAuthority ? "authority" : item.kind;
  const rows = rowsOf(item, at, text).map(([label, value]) => [`  ${label}`, value]);
  return `${text.where(item.where)}  ${text.kinds[kind]}\n${formatTable(rows)}`;
}

function rowsOf(item: InspectedItem, at: number, text: InspectMessages): Rows {
  const { labels } = text;
  switch (item.kind) {
    case "certificate":
      return certificateRows(item, at, text);
    case "private-key":
      return [
        [labels.key, item.keyAlgorithm],
        [labels.format, item.format],
        [labels.spki, item.spkiSha256],
        [labels.matches, item.matches.length === 0 ? text.matchesNothing : item.matches.join(", ")],
      ];
    case "encrypted-key":
      return [[labels.format, item.format]];
    case "public-key":
      return [
        [labels.key, item.keyAlgorithm],
        [labels.spki, item.spkiSha256],
      ];
    case "request":
      return [];
    case "other":
      return [[labels.label, item.label]];
    case "closed":
      return closedRows(item.form, text);
    case "broken":
      return [[labels.reason, text.coded(text.formatReason(item.reason), item.code)]];
    default:
      return assertNever(item);
  }
}

/** Returns the rows for an unsupported format: its name, and the command that converts it. */
function closedRows(form: string, { labels, closed, path }: InspectMessages): Rows {
  const command = convertFileCommand(path, form);
  return [
    [labels.format, closed[form] ?? form],
    ...(command === null ? [] : [[labels.open, asRoot(`${command} | ${plainTool("inspect -")}`)] as const]),
  ];
}

/** The names of signature algorithms by OID, from RFC 8017, 5758 and 8410. */
const signatureNames: Readonly<Record<string, string>> = {
  "1.2.840.113549.1.1.4": "md5WithRSAEncryption",
  "1.2.840.113549.1.1.5": "sha1WithRSAEncryption",
  "1.2.840.113549.1.1.10": "RSASSA-PSS",
  "1.2.840.113549.1.1.11": "sha256WithRSAEncryption",
  "1.2.840.113549.1.1.12": "sha384WithRSAEncryption",
  "1.2.840.113549.1.1.13": "sha512WithRSAEncryption",
  "1.2.840.10045.4.1": "ecdsa-with-SHA1",
  "1.2.840.10045.4.3.2": "ecdsa-with-SHA256",
  "1.2.840.10045.4.3.3": "ecdsa-with-SHA384",
  "1.2.840.10045.4.3.4": "ecdsa-with-SHA512",
  "1.3.101.112": "Ed25519",
};

function signatureName(oid: string): string {
  const name = signatureNames[oid];
  return name === undefined ? oid : `${name} (${oid})`;
}

function certificateRows(item: Certificate, at: number, text: InspectMessages): Rows {
  const { labels } = text;
  const extensions = item.otherExtensions.map(({ oid, critical }) =>
    critical ? `${oid} (${text.critical})` : oid,
  );
  const rows: Rows = [
    [labels.subject, item.subject],
    [labels.issuer, item.issuer],
    [labels.serial, item.serialHex],
    [labels.validity, text.validity(item.notBefore, item.notAfter, at)],
    [labels.sans, item.sans.join(", ")],
    [labels.usages, [...item.keyUsages, ...item.usages].join(", ")],
    [labels.key, item.keyAlgorithm],
    [labels.signature, signatureName(item.signatureAlgorithm)],
    [labels.sha256, item.sha256],
    [labels.spki, item.spkiSha256],
    [labels.ski, item.subjectKeyId ?? ""],
    [labels.aki, item.authorityKeyId ?? ""],
    [labels.extensions, extensions.join(", ")],
    [
      labels.anomalies,
      item.anomalies.map((anomaly) => text.formatReason(foreignText(anomaly))).join(text.joiner),
    ],
    [labels.keyAt, item.keyAt ?? text.keyElsewhere],
  ];
  return rows.filter(([, value]) => value !== "");
}
