// Replaces the embedded certificates and keys of a kubeconfig, and preserves all other bytes of the file.
import { Buffer } from "node:buffer";
import { AppError, assertNever } from "../../model/errors.ts";
import { type Reason, makeReason } from "../../model/reason.ts";
import { decodeBase64, encodeBase64 } from "../base64.ts";
import { readNamedEntries, parseKubeconfigTree, readKubeconfig } from "../kubeconfig.ts";
import type { NamedEntry } from "../kubeconfig.ts";
import { decodeYaml } from "./yaml-source.ts";
import { child, type YamlNode } from "./yaml-tree.ts";
import type { YamlMap, YamlScalar } from "./yaml-tree.ts";

export interface KubeconfigEdits {
  readonly users?: readonly UserEdit[];
  readonly clusters?: readonly ClusterEdit[];
}

/** New PEM for a kubeconfig user. An omitted field is unchanged. */
export interface UserEdit {
  readonly name: string;
  readonly certificatePem?: Uint8Array;
  readonly keyPem?: Uint8Array;
}

export interface ClusterEdit {
  readonly name: string;
  readonly authorityPem: Uint8Array;
}

/** One scalar to replace: `[start, end)` are offsets in the text, `path` is its place in the tree. */
interface Splice {
  readonly path: string;
  readonly start: number;
  readonly end: number;
  readonly base64: string;
}

/**
 * Returns the kubeconfig with the given `*-data` fields replaced by single-line base64, as kubeadm writes it. Quotes, block
 * style, comments, order, line endings and a BOM are preserved, and so is a field that already has the new value. The result is
 * parsed again to verify that only the intended fields differ.
 * @throws AppError `splice-unsafe` if a field is not embedded, involves an anchor, alias or merge key, or verification fails
 * @throws AppError `yaml-malformed`, `kubeconfig-malformed`
 * @throws TypeError if an edit is not PEM or names a field twice
 */
export function spliceKubeconfig(bytes: Uint8Array, edits: KubeconfigEdits): Uint8Array {
  const text = decodeYaml(bytes);
  const before = parseKubeconfigTree(text);
  readKubeconfig(before);
  const splices = planSplices(text, before, edits);
  if (splices.length === 0) return bytes;
  const spliced = applySplices(text, splices);
  assertOnlyWantedDiffer(before, parseAgain(spliced), splices);
  return new TextEncoder().encode(spliced);
}

function planSplices(text: string, root: YamlMap, edits: KubeconfigEdits): readonly Splice[] {
  const users = readNamedEntries(root, "users", "user");
  const clusters = readNamedEntries(root, "clusters", "cluster");
  const wanted = [
    ...(edits.users ?? []).flatMap((edit) => {
      const entry = find(users, "user", edit.name);
      return [
        fieldEdit(entry, "client-certificate", edit.certificatePem),
        fieldEdit(entry, "client-key", edit.keyPem),
      ];
    }),
    ...(edits.clusters ?? []).map((edit) => {
      return fieldEdit(find(clusters, "cluster", edit.name), "certificate-authority", edit.authorityPem);
    }),
  ].filter((edit) => edit !== undefined);
  const splices = wanted.flatMap((edit) => planSplice(text, edit, root.shared));
  const paths = wanted.map(({ path }) => path);
  if (new Set(paths).size !== paths.length) throw new TypeError("an edit names the same field twice");
  return splices.toSorted((a, b) => a.start - b.start);
}

interface FieldEdit {
  readonly entry: FoundEntry;
  readonly field: string;
  readonly path: string;
  readonly pem: Uint8Array;
}

interface FoundEntry extends NamedEntry {
  readonly what: "user" | "cluster";
}

function find(entries: readonly NamedEntry[], entryKind: "user" | "cluster", name: string): FoundEntry {
  const entry = entries.find((candidate) => candidate.name === name);
  if (!entry) throw unsafe(makeReason(entryKind === "user" ? "user-unknown" : "cluster-unknown", { name }));
  return { ...entry, what: entryKind };
}

function fieldEdit(entry: FoundEntry, field: string, pem: Uint8Array | undefined): FieldEdit | undefined {
  if (pem === undefined) return undefined;
  // The base64 of text that begins like PEM is never parsed as a YAML number, boolean or null.
  if (!Buffer.from(pem).includes("-----BEGIN ")) throw new TypeError(`the new ${field}-data is not PEM`);
  return { entry, field, pem, path: `${entry.at}.${entry.what}.${field}-data` };
}

function planSplice(text: string, edit: FieldEdit, rootShared: boolean): readonly Splice[] {
  const scalar = embeddedScalar(edit);
  if (rootShared || edit.entry.shared || scalar.shared) {
    throw unsafe(makeReason("data-uses-alias", { field: describe(edit) }));
  }
  const old = decodeBase64(scalar.text);
  if (old !== undefined && Buffer.from(old).equals(edit.pem)) return [];
  const { start, end } = contentRange(text, scalar);
  return [{ path: edit.path, start, end, base64: encodeBase64(edit.pem) }];
}

function embeddedScalar(edit: FieldEdit): YamlScalar {
  const node = child(edit.entry.body, `${edit.field}-data`);
  if (node?.kind === "scalar" && node.text !== "") return node;
  const file = child(edit.entry.body, edit.field) !== undefined;
  throw unsafe(makeReason(file ? "data-in-file" : "data-not-set", { field: describe(edit) }));
}

function describe({ entry, field }: FieldEdit): string {
  return `${entry.what} ${entry.name}: ${field}`;
}

/** Returns the range of the value itself, without quotes, block header, indentation and trailing line breaks. */
function contentRange(
  text: string,
  { start, end, style }: YamlScalar,
): { readonly start: number; readonly end: number } {
  switch (style) {
    case "plain":
      return { start, end };
    case "single":
    case "double":
      return { start: start + 1, end: end - 1 };
    case "literal":
    case "folded": {
      const body = text.indexOf("\n", start) + 1;
      const content = text.slice(body, end);
      return {
        start: body + content.length - content.trimStart().length,
        end: body + content.trimEnd().length,
      };
    }
    default:
      return assertNever(style);
  }
}

function applySplices(text: string, splices: readonly Splice[]): string {
  const parts: string[] = [];
  let at = 0;
  for (const { start, end, base64 } of splices) {
    parts.push(text.slice(at, start), base64);
    at = end;
  }
  return parts.join("") + text.slice(at);
}

function parseAgain(text: string): YamlMap {
  try {
    const root = parseKubeconfigTree(text);
    readKubeconfig(root);
    return root;
  } catch (cause) {
    throw new AppError("splice-unsafe", { reason: makeReason("edit-breaks-kubeconfig") }, { cause });
  }
}

function assertOnlyWantedDiffer(before: YamlMap, after: YamlMap, splices: readonly Splice[]): void {
  const wanted = new Map(splices.map(({ path, base64 }) => [path, base64]));
  const differing = treeDifferences(before, after);
  if (differing.length !== wanted.size) throw unsafe(makeReason("edit-changes-other-fields"));
  for (const { path, text } of differing) {
    if (text === undefined || text.trim() !== wanted.get(path))
      throw unsafe(makeReason("edit-ineffective", { field: path }));
  }
}

function unsafe(reason: Reason): AppError<"splice-unsafe"> {
  return new AppError("splice-unsafe", { reason });
}

interface TreeDifference {
  readonly path: string;
  /** The new value when it is a scalar of the same style. */
  readonly text: string | undefined;
}

/**
 * Returns the paths (`users[0].user.client-key-data`) at which two trees differ in kind, text, style, keys, key order, length or
 * sharing. Offsets are ignored. If a collection itself differs, its children are not compared.
 */
export function treeDifferences(a: YamlNode, b: YamlNode, path = ""): readonly TreeDifference[] {
  if (a.shared !== b.shared) return [{ path, text: undefined }];
  if (a.kind === "scalar" && b.kind === "scalar") {
    if (a.text === b.text && a.style === b.style) return [];
    return [{ path, text: a.style === b.style ? b.text : undefined }];
  }
  if (a.kind === "map" && b.kind === "map" && sameKeys(a, b)) {
    return [...a.entries].flatMap(([key, value]) => {
      const other = b.entries.get(key);
      return other ? treeDifferences(value, other, path === "" ? key : `${path}.${key}`) : [];
    });
  }
  if (a.kind === "list" && b.kind === "list" && a.items.length === b.items.length) {
    return a.items.flatMap((item, index) => {
      const other = b.items[index];
      return other ? treeDifferences(item, other, `${path}[${index}]`) : [];
    });
  }
  return [{ path, text: undefined }];
}

function sameKeys(a: YamlMap, b: YamlMap): boolean {
  return JSON.stringify([...a.entries.keys()]) === JSON.stringify([...b.entries.keys()]);
}
