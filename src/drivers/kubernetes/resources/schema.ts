// Building blocks for the schemas of API resources. They are lenient: a field that is absent or has another type reads as its
// default, and unknown fields are dropped. Import this module as a namespace.
import * as v from "valibot";
import { isObject, type Json } from "../../../core/model/untrusted-json.ts";

export type Schema<T> = v.GenericSchema<unknown, T>;
export type Parsed<S extends v.GenericSchema> = v.InferOutput<S>;

function withDefault<T>(schema: Schema<T>, value: T): Schema<T> {
  return v.fallback(schema, () => value);
}

export const textOr = (value: string): Schema<string> => withDefault<string>(v.string(), value);
export const numberOr = <T extends number | null>(value: T): Schema<number | T> =>
  withDefault<number | T>(v.number(), value);
export const flagOr = (value: boolean): Schema<boolean> => withDefault<boolean>(v.boolean(), value);

export const text = textOr("");
export const textOrNull = withDefault<string | null>(v.string(), null);
export const count: Schema<number> = numberOr(0);
export const flag = flagOr(false);
export const intOrString = withDefault<number | string | null>(v.union([v.number(), v.string()]), null);

/** A timestamp in ms since the epoch, or null. */
export const time = withDefault<number | null>(v.pipe(v.string(), v.transform(parseTime)), null);

/** True if the field is set, whatever it contains. */
export const present = withDefault<boolean>(
  v.pipe(
    v.unknown(),
    v.transform((value) => value != null),
  ),
  false,
);

type TextMap = Readonly<Record<string, string>>;
const isText = (value: unknown): boolean => typeof value === "string";

/** Labels, annotations or data. `v.record` is not used because it copies the map, and drops valid keys such as `constructor`. */
export const textMap: Schema<TextMap> = v.fallback(
  v.custom<TextMap>((map) => isObject(map) && Object.values(map).every(isText)),
  (rejected): TextMap =>
    isObject(rejected?.value)
      ? (Object.fromEntries(Object.entries(rejected.value).filter(([, one]) => isText(one))) as TextMap)
      : {},
);

/** An object without a fixed structure, which is neither checked nor copied. */
export const json = withDefault<Json | null>(v.custom<Json>(isObject), null);

export function list<T>(item: Schema<T>): Schema<readonly T[]> {
  return withDefault<readonly T[]>(v.array(item), []);
}

export const texts = list(text);

type Entries = Readonly<Record<string, v.GenericSchema>>;
type Fields<E extends Entries> = { readonly [K in keyof E]: Parsed<E[K]> };

/** An object. If it is absent, every field has its default. */
export function object<E extends Entries>(entries: E): Schema<Fields<E>> {
  const schema = v.object(entries) as Schema<unknown> as Schema<Fields<E>>;
  return withDefault(schema, v.parse(schema, {}));
}

/** An object whose absence matters, and reads as null. */
export function objectOrNull<E extends Entries>(entries: E): Schema<Fields<E> | null> {
  return withDefault(v.object(entries) as Schema<unknown> as Schema<Fields<E> | null>, null);
}

export const metadataFields = {
  namespace: text,
  name: text,
  uid: text,
  resourceVersion: text,
  generation: count,
  creationTimestamp: time,
  deletionTimestamp: time,
  labels: textMap,
  annotations: textMap,
  ownerReferences: list(object({ apiVersion: text, kind: text, name: text, controller: flag })),
};
export const metadata = object(metadataFields);

/** Metadata that also shows who wrote which fields, and when. */
export const managedMetadata = object({
  ...metadataFields,
  managedFields: list(object({ manager: text, time: text, fieldsV1: json })),
});

/** Metadata of which only the name is needed. */
export const objectName = object({ namespace: text, name: text });

export const conditionFields = { type: text, status: text, reason: text, message: text };
export const conditions = list(object(conditionFields));

export const labelSelectorFields = {
  matchLabels: textMap,
  matchExpressions: list(object({ key: text, operator: text, values: texts })),
};
export const labelSelector = object(labelSelectorFields);

/** Formats a label selector as a query (apimachinery pkg/labels/selector.go). */
export function formatLabelSelector({
  matchLabels = {},
  matchExpressions = [],
}: Partial<Parsed<typeof labelSelector>>): string {
  return [
    ...Object.entries(matchLabels).map(([name, value]) => `${name}=${value}`),
    ...matchExpressions.map(({ key, operator, values }) => {
      if (operator === "Exists") return key;
      if (operator === "DoesNotExist") return `!${key}`;
      return `${key} ${operator === "NotIn" ? "notin" : "in"} (${values.join(",")})`;
    }),
  ].join(",");
}

export function parseTime(value: string): number | null {
  const ms = Date.parse(value);
  return Number.isNaN(ms) ? null : ms;
}

type KeyOf<Model> = Model extends object ? keyof Model : never;
type FieldOf<Model, K> = Model extends object ? Model[K & keyof Model] : never;
type ItemOf<Model> = Model extends readonly (infer Item)[] ? Item : never;

/** The paths of the fields of `T` that `Model` lacks. If `Model` is a union, one of its members has to have the field. */
type UnknownFields<T, Model, Path extends string = ""> = T extends readonly (infer Item)[]
  ? UnknownFields<Item, ItemOf<Model>, Path>
  : T extends object
    ? string extends keyof T
      ? never
      : {
          [K in keyof T & string]: K extends KeyOf<Model>
            ? UnknownFields<T[K], FieldOf<Model, K>, `${Path}.${K}`>
            : `${Path}.${K}`;
        }[keyof T & string]
    : never;

type Checked<Unknown> = [Unknown] extends [never] ? unknown : { readonly unknownField: Unknown };

type ParserFactory<Model> = <S extends v.GenericSchema>(
  schema: S & NoInfer<Checked<UnknownFields<Parsed<S>, Model>>>,
) => (item: unknown) => Parsed<S>;

/**
 * Creates the parser of a resource, which never throws. `Model` is a type from `kubernetes-models`, and a field that it lacks does
 * not compile: `parser<INode>()(object({ metadata, spec: object({ unschedulable: flag }) }))`.
 */
export function parser<Model>(): ParserFactory<Model> {
  return (schema) => (item) => v.parse(schema, item);
}

/** Creates the parser of a custom resource, for which `kubernetes-models` has no type. */
export function customParser<T>(schema: Schema<T>): (item: unknown) => T {
  return (item) => v.parse(schema, item);
}
