// Generates the tables of docs/distributions/writing-a-profile.md from the valibot schemas of a profile.
import { ownedSchema, profileSchema } from "../../src/core/profile/schema.ts";
import type { Language } from "../../src/report/language.ts";
import { type Blocks, code, codeList, type Descriptions, table } from "./markdown.ts";
import * as keys from "./profile-keys.ts";

/** The parts of a valibot schema that describe what it accepts. */
interface Schema {
  readonly type: string;
  readonly wrapped?: Schema;
  readonly item?: Schema;
  readonly entries?: Readonly<Record<string, Schema>>;
  readonly options?: readonly unknown[];
  readonly literal?: unknown;
}

interface Section {
  /** The name of the generated block, and the heading above it in both languages. */
  readonly name: string;
  readonly schema: Schema;
  readonly descriptions: Descriptions<string>;
}

const { entries } = profileSchema;
const { owner } = ownedSchema.entries;

const sections: readonly Section[] = [
  { name: "profile", schema: profileSchema, descriptions: keys.profileKeys },
  { name: "authorities", schema: entries.authorities.item, descriptions: keys.authorityKeys },
  { name: "certificates", schema: entries.certificates.item, descriptions: keys.certificateKeys },
  { name: "kubeconfigs", schema: entries.kubeconfigs.wrapped.item, descriptions: keys.kubeconfigKeys },
  { name: "keyPairs", schema: entries.keyPairs.wrapped.item, descriptions: keys.keyPairKeys },
  { name: "consumers", schema: entries.consumers.item, descriptions: keys.consumerKeys },
  { name: "apiCopies", schema: entries.apiCopies.wrapped.item, descriptions: keys.apiCopyKeys },
  { name: "layouts", schema: entries.layouts.wrapped.item, descriptions: keys.layoutKeys },
  { name: "read-only", schema: ownedSchema, descriptions: keys.readOnlyKeys },
  { name: "owner", schema: owner, descriptions: keys.ownerKeys },
  { name: "procedures", schema: owner.entries.procedures.item, descriptions: keys.procedureKeys },
];

const labels = {
  en: {
    keys: ["Key", "Type", "Description"],
    purposes: ["`for`", "Purpose"],
    required: " (required)",
    sameAs: (section: string) => `As in ${section}`,
    or: " or ",
    list: (item: string) => `list of ${item}`,
    string: "string",
    number: "number",
    boolean: "boolean",
    record: "mapping",
  },
  zh: {
    keys: ["键", "类型", "说明"],
    purposes: ["`for`", "用途"],
    required: "（必填）",
    sameAs: (section: string) => `同 ${section}`,
    or: " 或 ",
    list: (item: string) => `列表（${item}）`,
    string: "字符串",
    number: "数字",
    boolean: "布尔值",
    record: "映射",
  },
};

/** A longer description appears once, and later sections link to it. */
const maxRepeatedLength = 50;

export function profileBlocks(lang: Language): Blocks {
  const purposes = Object.entries(keys.purposes).map(([name, text]) => [code(name), text[lang]]);
  return {
    ...Object.fromEntries(sections.map((section) => [section.name, keyTable(section, lang)])),
    purposes: table(labels[lang].purposes, purposes),
  };
}

function sectionLink({ name }: Section): string {
  return `[${name}](#${name.toLowerCase()})`;
}

function keyTable({ name, schema, descriptions }: Section, lang: Language): string {
  const rows = Object.entries(schema.entries ?? {}).map(([key, value]) => {
    const description = descriptions[key];
    if (description === undefined) throw new TypeError(`the key ${key} of ${name} has no description`);
    const first = sections.find((section) => section.descriptions[key]?.en === description.en);
    // The first section has no heading of its name to link to.
    const isRepeated =
      first !== undefined &&
      first !== sections[0] &&
      first.name !== name &&
      description.en.length > maxRepeatedLength;
    return [
      `${code(key)}${value.type === "optional" ? "" : labels[lang].required}`,
      typeName(value, lang),
      isRepeated ? labels[lang].sameAs(sectionLink(first)) : description[lang],
    ];
  });
  return table(labels[lang].keys, rows);
}

/** Describes the values that a schema accepts. A mapping is a link to its section, or else the list of its keys. */
function typeName(schema: Schema, lang: Language): string {
  const words = labels[lang];
  const { type, wrapped, item, options = [] } = schema;
  const section = sections.find((one) => one.schema === schema);
  if (section) return sectionLink(section);
  if (wrapped) return `${typeName(wrapped, lang)}${type === "nullable" ? `${words.or}${code("null")}` : ""}`;
  if (item) return words.list(typeName(item, lang));
  if (schema.entries) {
    const names = Object.entries(schema.entries).map(([key, value]) =>
      value.type === "optional" ? `${key}?` : key,
    );
    return code(`{${names.join(", ")}}`);
  }
  if (type === "literal") return code(String(schema.literal));
  if (type === "picklist") return codeList(options.map(String), lang);
  if (type === "union") return options.map((option) => typeName(option as Schema, lang)).join(words.or);
  if (type === "string" || type === "number" || type === "boolean" || type === "record") return words[type];
  throw new TypeError(`cannot describe a schema of type ${type}`);
}
