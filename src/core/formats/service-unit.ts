// Parses a systemd service: the unit, its drop-ins and environment files, and the resulting command line.
// Rules: systemd.syntax(7), systemd.service(5) "Command lines", systemd.exec(5) "Environment".
import { makeReason } from "../model/reason.ts";
import { splitWords, unwrapShell } from "./command-line.ts";
import { malformed } from "./yaml/fields.ts";

export interface ServiceUnit {
  /** The value of `ExecStart=`. */
  readonly start: string;
  /** The variables set by `Environment=`. */
  readonly environment: Environment;
  readonly environmentFiles: readonly { readonly path: string; readonly isOptional: boolean }[];
  readonly workingDirectory: string;
  /** The value of `User=`; absent for root. */
  readonly user?: string;
}

export type Environment = ReadonlyMap<string, string>;

/** Expands the specifiers that derive from the unit's name (systemd.unit(5)). Others need the running systemd, and are kept. */
function withSpecifiers(value: string, unit: string): string {
  const name = unit.replace(/\.[a-z]+$/, "");
  const [prefix = "", instance = ""] = name.split("@");
  const known: Readonly<Record<string, string>> = { n: unit, N: name, p: prefix, i: instance };
  return value.replaceAll(/%(.)/g, (specifier, letter: string) => known[letter] ?? specifier);
}

/**
 * Parses a unit and its drop-ins, given in the order in which systemd reads them. `unit` is its name, such as `etcd.service`.
 * @throws AppError `manifest-malformed` unless it has exactly one `ExecStart`, or if it sets `RootDirectory` or `RootImage`
 */
export function parseServiceUnit(texts: readonly string[], unit: string): ServiceUnit {
  const settings = new Map<string, string[]>();
  for (const [key, raw] of texts.flatMap(serviceSettings)) {
    const value = withSpecifiers(raw, unit);
    // An empty value resets the setting.
    if (value === "") settings.delete(key);
    else settings.set(key, [...(settings.get(key) ?? []), value]);
  }
  const last = (key: string): string | undefined => settings.get(key)?.at(-1);
  const [start, second] = settings.get("ExecStart") ?? [];
  if (start === undefined) throw malformed(makeReason("exec-start-missing"));
  if (second !== undefined) throw malformed(makeReason("exec-start-repeated"));
  const ownRoot = last("RootDirectory") ?? last("RootImage");
  if (ownRoot !== undefined) throw malformed(makeReason("unit-has-own-root", { root: ownRoot }));
  const user = last("User") ?? "root";
  return {
    ...(user === "root" || user === "0" ? {} : { user }),
    start: start.replace(/^[-@:+!|]+\s*/, ""),
    environment: assignments((settings.get("Environment") ?? []).flatMap((value) => splitWords(value))),
    environmentFiles: (settings.get("EnvironmentFile") ?? []).map((value) => {
      const [path = ""] = splitWords(value.replace(/^-/, ""));
      return { path, isOptional: value.startsWith("-") };
    }),
    workingDirectory: (last("WorkingDirectory") ?? "/").replace(/^-/, ""),
  };
}

/** Parses `KEY=value` lines, with or without quotes. */
export function parseEnvironmentFile(text: string): Environment {
  return assignments(
    logicalLines(text).map((line) => {
      const [, name = "", value = ""] = /^(?:export\s+)?([^=\s]+)\s*=\s*(.*)$/.exec(line) ?? [];
      return `${name}=${/^["']/.test(value) ? splitWords(value).join(" ") : value}`;
    }),
  );
}

/** Returns a unit's command line, with variables expanded and any shell wrapper removed. */
export function expandUnitCommand(
  { start }: Pick<ServiceUnit, "start">,
  environment: Environment,
): readonly string[] {
  const fill = (word: string): string =>
    word.replaceAll(/\$\{(\w+)\}/g, (_, name: string) => environment.get(name) ?? "").replaceAll("$$", "$");
  const words = splitWords(start).flatMap((word) => {
    // Only a standalone `$NAME` is split at whitespace.
    const [, name] = /^\$(\w+)$/.exec(word) ?? [];
    return name === undefined ? [fill(word)] : splitWords(environment.get(name) ?? "");
  });
  const command = unwrapShell(words);
  if (command === words) return words;
  // The shell expands variables a second time.
  return command.map((word) => fill(word.replaceAll(/\$(\w+)/g, "$${$1}")));
}

function assignments(words: readonly string[]): Environment {
  return new Map(
    words.flatMap((word): (readonly [string, string])[] => {
      const equals = word.indexOf("=");
      return equals > 0 ? [[word.slice(0, equals), word.slice(equals + 1)]] : [];
    }),
  );
}

function serviceSettings(text: string): readonly (readonly [string, string])[] {
  let section = "";
  return logicalLines(text).flatMap((line): (readonly [string, string])[] => {
    const [, name] = /^\[(.*)\]$/.exec(line) ?? [];
    section = name ?? section;
    const equals = line.indexOf("=");
    if (name !== undefined || section !== "Service" || equals < 1) return [];
    return [[line.slice(0, equals).trim(), line.slice(equals + 1).trim()]];
  });
}

/** Joins each line that ends in a backslash with the next line that is not a comment. */
function logicalLines(text: string): readonly string[] {
  const lines: string[] = [];
  let open = "";
  for (const line of text.split(/\r?\n/)) {
    if (/^\s*[#;]/.test(line)) continue;
    const backslashes = /\\*$/.exec(line)?.[0].length ?? 0;
    const isContinued = backslashes % 2 === 1;
    open += isContinued ? `${line.slice(0, -1)} ` : line;
    if (isContinued) continue;
    lines.push(open.trim());
    open = "";
  }
  return [...lines, open.trim()].filter((line) => line !== "");
}
