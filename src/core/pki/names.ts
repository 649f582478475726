// Reads and writes distinguished names (RFC 5280 section 4.1.2.4), with every string type seen in practice.
import { AppError } from "../model/errors.ts";
import { utf8 } from "../model/file-name-encoding.ts";
import { makeReason } from "../model/reason.ts";
import { decodeOid, encodeOid } from "./der-values.ts";
import {
  contentOf,
  derMalformed,
  encodeSequence,
  encodeTlv,
  equalBytes,
  readChildren,
  readWhole,
  tags,
  type Tlv,
} from "./der.ts";

export interface NameAttribute {
  readonly oid: string;
  /** Short name (`CN`, `O`, ...), or the dotted OID when it has none here. */
  readonly type: string;
  /**
   * The unescaped value, including control characters and NUL. A value that is not a string is `#` followed by its DER in
   * hex (RFC 4514 section 2.4).
   */
  readonly value: string;
}

/**
 * A parsed X.509 subject or issuer name. Its relative distinguished names (RDNs) are in encoding order, and usually have one
 * attribute each.
 */
export interface DistinguishedName {
  readonly rdns: readonly (readonly NameAttribute[])[];
}

const shortNames: Readonly<Record<string, string>> = {
  "2.5.4.3": "CN",
  "2.5.4.4": "SN",
  "2.5.4.5": "serialNumber",
  "2.5.4.6": "C",
  "2.5.4.7": "L",
  "2.5.4.8": "ST",
  "2.5.4.9": "street",
  "2.5.4.10": "O",
  "2.5.4.11": "OU",
  "2.5.4.12": "title",
  "2.5.4.17": "postalCode",
  "2.5.4.42": "GN",
  "0.9.2342.19200300.100.1.1": "UID",
  "0.9.2342.19200300.100.1.25": "DC",
  "1.2.840.113549.1.9.1": "emailAddress",
};

const printable = /^[A-Za-z0-9 '()+,\-./:=?*&]*$/;

function latin1(content: Uint8Array): string {
  return Buffer.from(content.buffer, content.byteOffset, content.length).toString("latin1");
}

/** UCS-2 (BMPString) or UCS-4 (UniversalString), big-endian. */
function wide(content: Uint8Array, width: 2 | 4): string {
  let text = "";
  for (let at = 0; at + width <= content.length; at += width) {
    let code = 0;
    for (let i = 0; i < width; i++) code = code * 256 + (content[at + i] ?? 0);
    text += width === 2 ? String.fromCharCode(code) : String.fromCodePoint(code > 0x10ffff ? 0xfffd : code);
  }
  return text;
}

function decodeText(der: Uint8Array, tlv: Tlv): string {
  const content = contentOf(der, tlv);
  switch (tlv.tag) {
    case tags.utf8String:
      return utf8(content);
    case tags.printableString:
    case tags.ia5String:
    case tags.numericString:
    case tags.t61String:
      return latin1(content);
    case tags.bmpString:
      return wide(content, 2);
    case tags.universalString:
      return wide(content, 4);
    default:
      return `#${Buffer.from(der.subarray(tlv.start, tlv.end)).toString("hex")}`;
  }
}

/** Returns why Go's crypto/x509 rejects a string, or undefined if it accepts it. */
function stringFault(der: Uint8Array, tlv: Tlv): string | undefined {
  const content = contentOf(der, tlv);
  switch (tlv.tag) {
    case tags.utf8String:
      return equalBytes(Buffer.from(utf8(content), "utf8"), content) ? undefined : "invalid UTF-8";
    case tags.printableString:
      return printable.test(latin1(content)) ? undefined : "invalid PrintableString";
    case tags.ia5String:
      return content.every((byte) => byte < 0x80) ? undefined : "invalid IA5String";
    case tags.numericString:
      return /^[0-9 ]*$/.test(latin1(content)) ? undefined : "invalid NumericString";
    case tags.t61String:
      return undefined;
    case tags.bmpString:
      return content.length % 2 === 0 ? undefined : "invalid BMPString";
    default:
      return "string type unknown to Go";
  }
}

interface AttributeTlv {
  readonly oid: Tlv;
  readonly value: Tlv;
}

function readAttributeTlv(der: Uint8Array, tlv: Tlv): AttributeTlv {
  if (tlv.tag !== tags.sequence) throw derMalformed(makeReason("attribute-not-sequence"), tlv.start);
  const [oid, value, ...rest] = readChildren(der, tlv);
  if (!oid || !value || rest.length > 0) throw derMalformed(makeReason("attribute-incomplete"), tlv.start);
  return { oid, value };
}

function readRdns(der: Uint8Array): AttributeTlv[][] {
  return readChildren(der, readWhole(der, tags.sequence)).map((rdn) => {
    const attributes = rdn.tag === tags.set ? readChildren(der, rdn) : [];
    if (attributes.length === 0) throw derMalformed(makeReason("rdn-empty"), rdn.start);
    return attributes.map((attribute) => readAttributeTlv(der, attribute));
  });
}

/**
 * Finds the strings in an X.509 Name that Go's parser rejects, and re-encodes them as UTF8String. All other strings are
 * unchanged.
 */
export function repairNameStrings(der: Uint8Array): Uint8Array {
  if (nameStringFaults(der).length === 0) return der;
  const attribute = ({ oid, value }: AttributeTlv): Uint8Array => {
    const isValid = stringFault(der, value) === undefined;
    const validValue = isValid
      ? der.subarray(value.start, value.end)
      : encodeTlv(tags.utf8String, Buffer.from(decodeText(der, value), "utf8"));
    return encodeSequence(der.subarray(oid.start, oid.end), validValue);
  };
  return encodeSequence(...readRdns(der).map((rdn) => encodeTlv(tags.set, ...rdn.map(attribute))));
}

/** Parses an X.509 subject or issuer name from its complete DER SEQUENCE. */
export function parseName(der: Uint8Array): DistinguishedName {
  const rdns = readRdns(der).map((rdn) =>
    rdn.map(({ oid: oidTlv, value }) => {
      const oid = decodeOid(der, oidTlv);
      return { oid, type: shortNames[oid] ?? oid, value: decodeText(der, value) };
    }),
  );
  return { rdns };
}

/** Returns the reasons why Go rejects strings in an X.509 subject or issuer name, such as "invalid PrintableString". */
export function nameStringFaults(der: Uint8Array): string[] {
  return readRdns(der).flatMap((rdn) => rdn.flatMap(({ value }) => stringFault(der, value) ?? []));
}

function valuesOf(name: DistinguishedName, type: string): string[] {
  return name.rdns.flatMap((rdn) =>
    rdn.filter((attribute) => attribute.type === type).map(({ value }) => value),
  );
}

/**
 * Returns the common name (CN), or undefined if there is none. If there are several, returns the last, as Go and
 * OpenSSL-based servers do.
 */
export function commonName(name: DistinguishedName): string | undefined {
  return valuesOf(name, "CN").at(-1);
}

/** Returns all organization (O) values in order. Kubernetes treats them as the user's groups. */
export function organizations(name: DistinguishedName): readonly string[] {
  return valuesOf(name, "O");
}

/** Formats a name as `CN=x, OU=y + OU=z, O=w`, last RDN first (RFC 2253). The caller must escape the result for output. */
export function formatName(name: DistinguishedName): string {
  const rdns = name.rdns.map((rdn) => rdn.map(({ type, value }) => `${type}=${value}`).join(" + "));
  return rdns.reverse().join(", ");
}

export interface NameInput {
  /** A short name (`CN`, `O`, ...) or a dotted OID. */
  readonly type: string;
  readonly value: string;
}

function oidOfType(type: string): string {
  const known = Object.entries(shortNames).find(([, short]) => short === type)?.[0];
  const oid = known ?? type;
  if (/^[0-2](\.\d+)+$/.test(oid)) return oid;
  throw new AppError("value-invalid", {
    what: makeReason("value-name-attribute"),
    value: type,
    expected: makeReason("expect-name-attribute"),
  });
}

function encodeText(oid: string, value: string): Uint8Array {
  const type = shortNames[oid];
  if (type === "DC" || type === "emailAddress")
    return encodeTlv(tags.ia5String, Buffer.from(value, "latin1"));
  // Go writes '*' and '&' as UTF8String: they are not in the PrintableString of X.680.
  const isPrintable = printable.test(value) && !/[*&]/.test(value);
  return encodeTlv(isPrintable ? tags.printableString : tags.utf8String, Buffer.from(value, "utf8"));
}

/**
 * Encodes an X.509 subject or issuer name with one attribute per RDN, in the given order. Values are encoded as
 * PrintableString if possible, and otherwise as UTF8String.
 */
export function encodeName(attributes: readonly NameInput[]): Uint8Array {
  const rdns = attributes.map(({ type, value }) => {
    const oid = oidOfType(type);
    return encodeTlv(tags.set, encodeSequence(encodeOid(oid), encodeText(oid, value)));
  });
  return encodeSequence(...rdns);
}
