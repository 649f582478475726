// Changes single values of a YAML or JSON text, and preserves all other bytes.
import { AppError } from "../../model/errors.ts";
import { makeReason } from "../../model/reason.ts";
import { parseYaml } from "./yaml-source.ts";
import type { YamlMap, YamlNode, YamlScalar } from "./yaml-tree.ts";

/**
 * Replaces each scalar with the result of `change`. `setting` is the scalar's key, the `name` next to a `value`, or the flag that
 * precedes it in a list of arguments.
 * @throws AppError `yaml-malformed`, or `splice-unsafe` if a changed value is a block scalar or is shared through an alias
 */
export function editScalars(text: string, change: (value: string, setting: string) => string): string {
  const edits: { readonly scalar: YamlScalar; readonly value: string }[] = [];
  const visit = (node: YamlNode, setting: string, isShared: boolean): void => {
    const shared = isShared || node.shared;
    if (node.kind === "map") {
      for (const [key, value] of node.entries)
        visit(value, key === "value" ? readScalar(node.entries.get("name")) : key, shared);
    } else if (node.kind === "list") {
      for (const [index, item] of node.items.entries())
        visit(item, /^--([\w-]+)$/.exec(readScalar(node.items[index - 1]))?.[1] ?? setting, shared);
    } else {
      const value = change(node.text, setting);
      if (value === node.text) return;
      if (shared || node.style === "literal" || node.style === "folded") throw unsafeEdit();
      edits.push({ scalar: node, value });
    }
  };
  for (const document of parseYaml(text)) visit(document, "", false);
  return edits
    .toSorted((a, b) => b.scalar.start - a.scalar.start)
    .reduce(
      (whole, { scalar: { start, end, style }, value }) =>
        whole.slice(0, start) + formatScalar(value, style === "plain") + whole.slice(end),
      text,
    );
}

/**
 * Sets a top-level field in the document with this `kind`. Returns the text unchanged if it has no such document.
 * @throws AppError `yaml-malformed`, `splice-unsafe`
 */
export function setTopLevelField(text: string, kind: string, key: string, value: string | true): string {
  const root = findDocument(text, kind);
  if (root === undefined || readScalar(root.entries.get(key)) === String(value)) return text;
  const isFlow = text[root.start] === "{";
  const literal = value === true ? "true" : formatScalar(value, !isFlow);
  const splice = (start: number, end: number, inserted: string): string =>
    text.slice(0, start) + inserted + text.slice(end);
  const old = root.entries.get(key);
  const last = text.slice(0, root.end).trimEnd().length;
  const lineEnd = last + text.slice(last).search(/\r?\n|$/);
  const edited = old
    ? splice(old.start, old.end, old.start === old.end ? ` ${literal}` : literal)
    : isFlow
      ? splice(root.start + 1, root.start + 1, `"${key}": ${literal}, `)
      : splice(lineEnd, lineEnd, `${text.includes("\r\n") ? "\r\n" : "\n"}${key}: ${literal}`);
  if (old?.shared === true || readScalar(findDocument(edited, kind)?.entries.get(key)) !== String(value))
    throw unsafeEdit();
  return edited;
}

function findDocument(text: string, kind: string): YamlMap | undefined {
  return parseYaml(text)
    .filter((node) => node.kind === "map")
    .find(({ entries }) => readScalar(entries.get("kind")) === kind);
}

function readScalar(node: YamlNode | undefined): string {
  return node?.kind === "scalar" ? node.text : "";
}

function formatScalar(value: string, prefersPlain: boolean): string {
  return prefersPlain && /^[\w-][\w./=,:-]*[\w/]$/.test(value) ? value : JSON.stringify(value);
}

function unsafeEdit(): AppError {
  return new AppError("splice-unsafe", { reason: makeReason("edit-changes-other-fields") });
}
