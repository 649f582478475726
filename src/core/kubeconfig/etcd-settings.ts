// What etcd is told, wherever: flags, `ETCD_...` of its environment, or a file of configuration. All of it comes out as flags.
// Rules: etcd-io/etcd server/etcdmain/config.go and server/embed/config.go (configYAML).
import { malformed, mapField, asMap } from "./fields.ts";
import type { Environment } from "./service-unit.ts";
import { readFlags } from "./words.ts";
import { decodeYaml, parseYaml } from "./yaml-source.ts";
import { child, type YamlMap } from "./yaml-tree.ts";
import { makeReason } from "../model/reason.ts";

/** A value, and the field of its file that has it: `--cert-file`, `ETCD_CERT_FILE`, `client-transport-security.cert-file`. */
export interface EtcdSetting {
  readonly value: string;
  readonly field: string;
}

/** By the flag's name without dashes. */
export type EtcdSettings = ReadonlyMap<string, EtcdSetting>;

/**
 * From its command line, the program first, and its environment; a flag wins over a variable.
 * @throws AppError `manifest-malformed` when the program is not etcd: what a script passes on is not known
 */
export function etcdSettings(command: readonly string[], environment: Environment): EtcdSettings {
  const [program = ""] = command;
  if (!/^etcd(?:[-_.]?v?\d[\w.-]*)?$/.test(program.slice(program.lastIndexOf("/") + 1)))
    throw malformed(makeReason("it starts {}, which is not etcd", program));
  const variables = [...environment].flatMap(([field, value]): (readonly [string, EtcdSetting])[] => {
    const [, name] = /^ETCD_([A-Z0-9_]+)$/.exec(field) ?? [];
    if (name === undefined || value === "") return [];
    return [[name.toLowerCase().replaceAll("_", "-"), { value, field }]];
  });
  const flags = [...readFlags(command.slice(1))].map(
    ([name, values]) => [name, { value: values.at(-1) ?? "", field: `--${name}` }] as const,
  );
  return new Map([...variables, ...flags]);
}

/** Its parts for two kinds of connections, with what stands before the same flags. */
const sections = [
  ["client-transport-security", ""],
  ["peer-transport-security", "peer-"],
] as const;

/**
 * Of the file that `--config-file` names; etcd then listens to nothing else.
 * @throws AppError `yaml-malformed`, `manifest-malformed`
 */
export function etcdConfiguration(bytes: Uint8Array): EtcdSettings {
  const [document] = parseYaml(decodeYaml(bytes));
  if (document === undefined) throw malformed("empty");
  const config = asMap(document, "configuration");
  return new Map([
    ...texts(config, ["", ""]),
    ...sections.flatMap(([section, prefix]) =>
      texts(mapField(config, section, "configuration"), [`${section}.`, prefix]),
    ),
  ]);
}

function texts(
  map: YamlMap | undefined,
  [path, prefix]: readonly [string, string],
): readonly (readonly [string, EtcdSetting])[] {
  return [...(map?.entries.keys() ?? [])].flatMap((key): (readonly [string, EtcdSetting])[] => {
    const node = map && child(map, key);
    if (node?.kind !== "scalar" || node.text === "") return [];
    return [[`${prefix}${key}`, { value: node.text, field: `${path}${key}` }]];
  });
}
