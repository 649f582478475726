// The valibot schemas from which all configuration files are built. Their input is the data of a `ConfigDocument`, and they also
// accept their own output, because a profile is merged with its validated parent. The message of an issue encodes a problem.
import * as v from "valibot";
import { findTypo } from "../formats/find-typo.ts";
import { tryParseHost } from "../formats/typed-values.ts";
import { parseBoolean } from "../formats/yaml/yaml-tree.ts";
import { selectorExample, tryParseSelector } from "../model/cluster/labels.ts";
import type { ConfigProblemCode } from "../model/config-problem.ts";
import { tryParseDurationMs } from "../model/duration.ts";
import { isObject, type Json } from "../model/untrusted-json.ts";
import { type DataPath, type DataProblem, valueAt } from "./data-problem.ts";

/** A schema that converts the data of a file to a `T`. */
export type ConfigSchema<T> = v.GenericSchema<unknown, T> & { readonly shape?: Shape };

type Fields = Readonly<Record<string, v.GenericSchema>>;

/** What a schema accepts. The reference pages are generated from it. */
export type Shape =
  | { readonly kind: "string" | "number" | "boolean" | "dictionary" }
  | { readonly kind: "names"; readonly names: readonly string[] }
  | { readonly kind: "list"; readonly item: v.GenericSchema }
  | { readonly kind: "mapping"; readonly fields: Fields }
  | { readonly kind: "either"; readonly options: readonly v.GenericSchema[] };

/** The parsed values of a YAML mapping whose fields have the schemas in `F`. */
export type FieldValues<F extends Fields> = { readonly [K in keyof F]: v.InferOutput<F[K]> };

/** The key under which valibot reports the unknown keys of a mapping. It appears in the path of an issue, but not in the file. */
const unknownKeys = "\0unknown";

/** With these problems, the value is in the wrong place, and may be a password or a private key. */
const hidesValue: ReadonlySet<ConfigProblemCode> = new Set([
  "not-a-hash",
  "not-a-path",
  "not-a-list",
  "not-a-mapping",
]);

/** Encodes a problem as the message of a valibot issue. `expected` lists the valid names, or examples of a valid value. */
export function problem(code: ConfigProblemCode, expected: readonly string[] = []): string {
  return [code, ...expected].join("\0");
}

export function toDataProblem({ path, message, input }: v.BaseIssue<unknown>): DataProblem {
  const [code, ...expected] = message.split("\0");
  const fault = code as ConfigProblemCode;
  const value = typeof input === "string" && !hidesValue.has(fault) ? input : "";
  const typo = findTypo(value);
  return {
    path: (path ?? []).map(({ key }) => key).filter((key) => key !== unknownKeys) as DataPath,
    fault,
    value,
    expected,
    ...(typo && { typo }),
  };
}

function withShape<T>(shape: Shape, schema: v.GenericSchema<unknown, T>): ConfigSchema<T> {
  return Object.assign(schema, { shape });
}

function ofType<T>(isValid: (input: unknown) => boolean, code: ConfigProblemCode) {
  return v.custom<T>(isValid, ({ input }) =>
    problem(input === undefined ? "missing" : input === null ? "empty" : code),
  ) as v.GenericSchema<unknown, T>;
}

const anyMapping = ofType<Json>(isObject, "not-a-mapping");

/** A schema for a scalar, which may be empty. A number is returned as it is written. */
export const anyText: ConfigSchema<string> = withShape(
  { kind: "string" },
  v.pipe(
    ofType<string | number | boolean>(
      (input) => input !== undefined && typeof input !== "object",
      "not-text",
    ),
    v.transform(String),
  ),
);

/** A schema for a non-empty scalar. */
export const text: ConfigSchema<string> = v.pipe(anyText, v.nonEmpty(problem("empty")));

/** Returns a schema for a scalar that `parse` converts. If `parse` returns null, the schema reports the problem `code`. */
export function parsed<T>(
  parse: (value: string) => T | null,
  code: ConfigProblemCode,
  expected: readonly string[] = [],
): ConfigSchema<T> {
  return v.pipe(
    text,
    v.rawTransform(({ dataset, addIssue, NEVER }) => {
      const value = parse(dataset.value);
      if (value === null) addIssue({ message: problem(code, expected) });
      // oxlint-disable-next-line typescript/no-unsafe-never -- Valibot ignores the result after an issue.
      return value ?? NEVER;
    }),
  );
}

/** Returns a schema for a scalar that must satisfy `isValid`. */
export function matching(
  isValid: (value: string) => boolean,
  code: ConfigProblemCode,
  expected: readonly string[] = [],
): ConfigSchema<string> {
  return parsed((value) => (isValid(value) ? value : null), code, expected);
}

/** Returns a schema for a scalar that must match a pattern. */
export function ofForm(pattern: RegExp, ...examples: readonly string[]): ConfigSchema<string> {
  return matching((value) => pattern.test(value), "not-of-form", examples);
}

/**
 * Returns a schema that accepts one of `names`, in upper or lower case.
 * @param findAlias resolves the other accepted spellings, which are not listed in errors. Its argument is in lower case.
 */
export function oneOf<const T extends string>(
  names: readonly T[],
  findAlias: (value: string) => NoInfer<T> | undefined = () => undefined,
): ConfigSchema<T> {
  const find = (value: string): T | null =>
    names.find((name) => name.toLowerCase() === value.toLowerCase()) ??
    findAlias(value.toLowerCase()) ??
    null;
  return withShape({ kind: "names", names }, parsed(find, "not-one-of", names));
}

/** A schema for a host name, an IP address or an SSH host alias. */
export const host = parsed(tryParseHost, "not-a-host");

/** A schema for a file path. The path is returned as written, without being resolved. */
// oxlint-disable-next-line no-control-regex
export const filePath = matching((value) => !/[\u0000-\u001f\u007f]/.test(value), "not-a-path");

export const labelSelector = parsed(tryParseSelector, "not-a-selector", [selectorExample]);

export const durationMs = parsed(tryParseDurationMs, "not-a-duration", ["20ms", "5s", "1h30m"]);

export const boolean = withShape(
  { kind: "boolean" },
  parsed((value) => parseBoolean(value) ?? null, "not-a-boolean"),
);

/** Returns a schema for a number that must satisfy `isValid`. */
export function number(
  isValid: (value: number) => boolean,
  code: ConfigProblemCode,
  expected: readonly string[] = [],
): ConfigSchema<number> {
  const parse = (value: string): number | null =>
    /^\+?[\d.]/.test(value) && isValid(Number(value)) ? Number(value) : null;
  return withShape({ kind: "number" }, parsed(parse, code, expected));
}

export const positiveInteger = number((value) => Number.isSafeInteger(value) && value > 0, "not-a-number");

export function list<T>(item: ConfigSchema<T>): ConfigSchema<readonly T[]> {
  return withShape(
    { kind: "list", item },
    v.pipe(ofType<unknown[]>(Array.isArray, "not-a-list"), v.array(item)),
  );
}

/** Returns a schema for a list that would be useless or ambiguous without items. */
export function nonEmptyList<T>(item: ConfigSchema<T>): ConfigSchema<readonly T[]> {
  return v.pipe(
    list(item),
    v.check((items) => items.length > 0, problem("empty")),
  );
}

/** Returns a schema for a mapping with arbitrary keys. A null value counts as absent. */
export function dictionary<T>(
  value: ConfigSchema<T>,
  key: ConfigSchema<string> = anyText,
): ConfigSchema<ReadonlyMap<string, T>> {
  return withShape(
    { kind: "dictionary" },
    v.pipe(
      anyMapping,
      v.transform(
        (data) =>
          new Map<unknown, unknown>(Object.entries(data).map(([name, one]) => [name, one ?? undefined])),
      ),
      v.map(key, value),
    ),
  );
}

/**
 * Returns a schema for a mapping with fixed keys. A null value counts as absent. Unlike `v.strictObject`, the schema reports
 * every unknown key.
 * @param aliases the fields that are accepted but not listed in errors
 */
export function mapping<F extends Fields>(
  fields: F,
  aliases: readonly string[] = [],
): ConfigSchema<FieldValues<F>> {
  const keys = Object.keys(fields);
  const listed = keys.filter((key) => !aliases.includes(key));
  const unknown = v.map(v.string(), v.never(problem("unknown-key", listed)));
  return withShape(
    { kind: "mapping", fields },
    v.pipe(
      anyMapping,
      v.transform((data): unknown => ({
        [unknownKeys]: new Map(Object.keys(data).flatMap((key) => (keys.includes(key) ? [] : [[key, key]]))),
        ...Object.fromEntries(keys.map((key) => [key, valueAt(data, key) ?? undefined])),
      })),
      v.object({ [unknownKeys]: unknown, ...fields }) as v.GenericSchema<unknown, Json>,
      v.transform(
        (values) =>
          Object.fromEntries(
            keys.flatMap((key) => (values[key] === undefined ? [] : [[key, values[key]]])),
          ) as FieldValues<F>,
      ),
    ),
  );
}

/** Returns a schema with two forms. The form is chosen first, so that the problems are those of the intended one. */
export function either<A, B>(
  isFirst: (input: unknown) => boolean,
  first: ConfigSchema<A>,
  second: ConfigSchema<B>,
): ConfigSchema<A | B> {
  return withShape(
    { kind: "either", options: [first, second] },
    v.lazy((input): v.GenericSchema<unknown, A | B> => (isFirst(input) ? first : second)),
  );
}

export function isText(input: unknown): input is string {
  return typeof input === "string";
}

/**
 * Returns the value of a field in a mapping, or undefined if the field is absent or invalid. This lets rules that span several
 * fields run on a file that has other problems.
 */
export function validField<T>(data: unknown, key: string, schema: ConfigSchema<T>): T | undefined {
  const result = v.safeParse(schema, valueAt(data, key) ?? undefined);
  return result.success ? result.output : undefined;
}
