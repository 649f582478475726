// The CLI surface that scripts depend on, read from the tool's own output: commands, options, exit codes and
// JSON fields.
import { join } from "node:path";
import type { Command } from "commander";
import { parse } from "yaml";

export type Run = (words: readonly string[]) => Promise<{ readonly code: number; readonly out: string }>;

/** The exit code and JSON fields of one invocation. */
export interface Answer {
  readonly exit: number;
  readonly fields: readonly string[];
}

export interface Surface {
  /**
   * By command (`runs list`; empty for the root command): `--file VALUE`, `--output json`, or `argument 1`
   * for a required argument.
   */
  readonly commands: Readonly<Record<string, readonly string[]>>;
  readonly answers: Readonly<Record<string, Answer>>;
  /** See {@link listNames}. The fixture of 3ac8961 has none. */
  readonly names?: readonly string[];
}

/** Options that accept a fixed set of values, which the help lists. */
const closed = new Set(["--output", "--format", "--lang"]);

/** Collects the commands and options that the current parser accepts, including hidden aliases. */
export function definedCommands(
  command: Command,
  path: readonly string[] = [],
): readonly (readonly [string, readonly string[]])[] {
  const options = [...command.options, ...command.createHelp().visibleOptions(command)];
  return [
    [
      path.join(" "),
      [...argumentsIn(`Usage: ${command.usage()}`), ...options.flatMap(({ flags }) => parseOption(flags))],
    ],
    ...command.commands.flatMap((child) => definedCommands(child, [...path, child.name()])),
  ];
}

/** Collects every command that is reachable from the help of a release. */
export async function commandsOf(
  run: Run,
  command: readonly string[] = [],
): Promise<readonly (readonly [string, readonly string[]])[]> {
  const short = await run([...command, "--help"]);
  const { out } = short.out.includes("--help-all") ? await run([...command, "--help-all"]) : short;
  const below = sectionOf(out, "Commands").flatMap((line) => /^[a-z][a-z-]*/.exec(line)?.[0] ?? []);
  const all = [
    [command.join(" "), [...argumentsIn(out), ...sectionOf(out, "Options").flatMap(parseOption)]] as const,
  ];
  for (const name of below.filter((each) => each !== "help"))
    all.push(...(await commandsOf(run, [...command, name])));
  return all;
}

/** Returns the entries of all sections whose heading ends in `title`. Lines with deeper indentation continue an entry. */
function sectionOf(help: string, title: string): readonly string[] {
  const sections = help.matchAll(new RegExp(`^(?:\\w.* )?${title}:\\n((?: .*\\n?)+)`, "gim"));
  return [...sections]
    .flatMap(([, section = ""]) => section.split("\n"))
    .flatMap((line) => /^ {2}(\S.*)$/.exec(line)?.[1] ?? []);
}

function argumentsIn(help: string): readonly string[] {
  const needed = /^Usage: .*/.exec(help)?.[0].match(/<[^>]+>/g) ?? [];
  return needed.map((_, at) => `argument ${at + 1}`);
}

/** `-o, --output <table|json>  output form` is `-o VALUE`, `--output VALUE`, `--output table`, `--output json`. */
function parseOption(line: string): readonly string[] {
  const [, names = "", value] = /^(-[\w-]+(?:, -[\w-]+)*)(?: <([^>]+)>)?/.exec(line) ?? [];
  return names.split(", ").flatMap((name) => {
    if (value === undefined) return [name];
    return [`${name} VALUE`, ...(closed.has(name) ? value.split("|").map((one) => `${name} ${one}`) : [])];
  });
}

type Questions = Readonly<Record<string, readonly string[]>>;

/** The invocations whose output the fixture of a release records, for the directory that it is unpacked in. */
export function questionsFor(release: string, directory: string): Questions {
  const added = Object.entries({
    "3ac8961": questionsOf3ac8961,
    "4b34227": questionsOf4b34227,
    "6ed9d155": questionsOf6ed9d155,
    "47e9bc97": questionsOf47e9bc97,
    "1.0.0": questionsOfVersion1,
  });
  const last = added.findIndex(([name]) => name === release);
  const known = last === -1 ? added : added.slice(0, last + 1);
  return Object.fromEntries(known.flatMap(([, list]) => Object.entries(list(directory))));
}

function questionsOf3ac8961(directory: string): Questions {
  const at = (path: string): string => join(directory, path);
  const json = ["-o", "json"];
  const node = ["--root", at("one/before")];
  const done = ["--root", at("one/finished")];
  const cluster = ["-f", at("several/before/cluster.yaml")];
  const scratch = ["--root", at("scratch"), "--yes", ...json];
  return {
    overview: node,
    check: ["check", ...node, ...json],
    "check --facts": ["check", "--facts", at("one/facts.txt"), ...json],
    "check -f": ["check", ...cluster, ...json],
    diagnose: ["diagnose", at("one/kubelet.log"), ...node, ...json],
    "diagnose -f": ["diagnose", ...cluster, ...json],
    "inspect a certificate": ["inspect", at("one/before/etc/kubernetes/pki/apiserver.crt"), ...json],
    "inspect a kubeconfig": ["inspect", at("one/before/etc/kubernetes/admin.conf"), ...json],
    plan: ["plan", ...node, ...json],
    "plan --detailed-exitcode": ["plan", "--detailed-exitcode", ...node],
    "plan -f": ["plan", ...cluster, ...json],
    "runs list": ["runs", "list", ...done, ...json],
    "runs show": ["runs", "show", ...done, ...json],
    "renew without a word": ["renew", ...node],
    "renew beside an open run": ["renew", "--yes", "--root", at("one/cut-off")],
    "apply another plan than the approved one": ["apply", at("one/plan.json"), "--approved", "sha256:0"],
    "apply nothing": ["apply"],
    "an unknown option": ["check", "--unknown"],
    renew: ["renew", "--key-algorithm", "ECDSA-P256", ...scratch],
    rollback: ["rollback", ...scratch],
    "nothing to resume": ["resume", ...done, ...json],
  };
}

function questionsOf4b34227(directory: string): Questions {
  const at = (path: string): string => join(directory, path);
  const json = ["-o", "json"];
  const node = ["--root", at("one/before")];
  const done = ["-f", at("several/ca-finished/cluster.yaml"), "--state-dir", at("several/ca-finished/state")];
  return {
    "check -f DIR": ["check", "-f", at("http/clusters"), ...json],
    "check of TOS": ["check", "--root", at("tos/before"), ...json],
    "copies of a CA": ["copies", "ca", ...node, ...json],
    "plan --authority": ["plan", "--authority", "ca", "--authority-validity", "101y", ...node, ...json],
    "runs list -f": ["runs", "list", ...done, ...json],
    "runs show -f": ["runs", "show", ...done, ...json],
    "verify without --probe": ["verify", ...node],
    "an invalid cluster file": ["check", "-f", at("configuration/notify.yaml")],
  };
}

function questionsOf6ed9d155(directory: string): Questions {
  const at = (path: string): string => join(directory, path);
  const json = ["-o", "json"];
  const node = ["--root", at("one/before")];
  const kubeconfig = (root: string) => ["--kubeconfig", at(`${root}/etc/kubernetes/admin.conf`)];
  return {
    version: ["version", ...json],
    "certs check-expiration": ["certs", "check-expiration", ...node, ...json],
    "renew --dry-run": ["renew", "--dry-run", ...node, ...json],
    "check with the node's kubeconfig": ["check", ...node, ...kubeconfig("one/before"), ...json],
    "check with another kubeconfig": ["check", ...node, ...kubeconfig("repair/m1"), ...json],
    "renew with another kubeconfig": ["renew", "--yes", ...node, ...kubeconfig("repair/m1"), ...json],
    "check of an interrupted run": ["check", "--root", at("one/cut-off"), ...json],
    "rotate without --probe": ["rotate", "ca", "--yes", ...node, ...json],
    "profile lint": ["profile", "lint", at("configuration/profile-extended.yaml")],
  };
}

function questionsOf47e9bc97(directory: string): Questions {
  const at = (path: string): string => join(directory, path);
  const json = ["-o", "json"];
  const node = ["--root", at("one/before")];
  const issued = ["--root", at("one/issued")];
  const issue = ["kubeconfig", "issue", ...issued, "--yes", "--out"];
  return {
    "plan --ca": ["plan", "--ca", "ca", "--ca-validity", "101y", ...node, ...json],
    "plan with a short lifetime": ["plan", "--validity", "1h", ...node, ...json],
    // Refused, because the node has the key of the CA.
    "csr generate": [
      "csr",
      "generate",
      "apiserver",
      "--out",
      at("scratch/csr"),
      "--root",
      at("scratch"),
      ...json,
    ],
    "csr migrate-kubelets without --probe": ["csr", "migrate-kubelets", "--yes", ...node, ...json],
    "change-address with an invalid argument": ["change-address", "nonsense", ...node, ...json],
    "change-address without --probe": ["change-address", "192.0.2.11=192.0.2.21", "--yes", ...node, ...json],
    "check with an issued kubeconfig": ["check", ...issued, ...json],
    "kubeconfig issue to an existing file": [...issue, at("one/oncall.conf"), "oncall"],
    "kubeconfig issue for a reserved name": [...issue, at("scratch/reserved.conf"), "system:admin"],
  };
}

function questionsOfVersion1(directory: string): Questions {
  const at = (path: string): string => join(directory, path);
  const json = ["-o", "json"];
  const done = ["--root", at("one/finished")];
  return {
    "renew --unattended with nothing due": ["renew", "--unattended", ...done, ...json],
    "renew --unattended beside an open run": ["renew", "--unattended", "--root", at("one/cut-off"), ...json],
    "runs follow": ["runs", "follow", ...done],
    "kubeconfig issue --dry-run": ["kubeconfig", "issue", "oncall", "--dry-run", "--out", "-", ...done],
    "diagnose a log with a cluster file": [
      "diagnose",
      at("one/kubelet.log"),
      "-f",
      at("several/before/cluster.yaml"),
      ...json,
    ],
  };
}

export async function answersTo(questions: Questions, run: Run): Promise<Readonly<Record<string, Answer>>> {
  const answers: Record<string, Answer> = {};
  for (const [name, words] of Object.entries(questions)) {
    const { code, out } = await run(words);
    const fields = words.includes("json") ? dataIn(out).flatMap((value) => fieldsOf(value)) : [];
    answers[name] = { exit: code, fields: [...new Set(fields)].toSorted() };
  }
  return answers;
}

/** Parses one JSON document, or one per line. */
function dataIn(out: string): readonly unknown[] {
  if (/^[[{]\n/.test(out)) return [JSON.parse(out)];
  return out.split("\n").flatMap((line) => (line.startsWith("{") ? [JSON.parse(line)] : []));
}

/**
 * Lists field paths such as `.findings[](certificate-expired).params.notAfter`. Variants are distinguished by
 * their code, type or kind.
 */
export function fieldsOf(value: unknown, at = ""): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item: unknown) => fieldsOf(item, `${at}[]`));
  if (typeof value !== "object" || value === null) return [];
  const fields = new Map<string, unknown>(Object.entries(value));
  const sort = ["code", "type", "kind"]
    .map((key) => fields.get(key))
    .find((name) => typeof name === "string");
  const here = sort === undefined ? at : `${at}(${sort})`;
  return [...fields].flatMap(([key, field]) => [`${here}.${key}`, ...fieldsOf(field, `${here}.${key}`)]);
}

/** Describes each part of the released surface that is missing. Returns an empty list if there is none. */
export function brokenPromises(then: Partial<Surface>, now: Partial<Surface>): readonly string[] {
  const { commands = {}, answers = {}, names = [] } = then;
  return [
    ...names.filter((name) => !now.names?.includes(name)).map((name) => `\`${name}\` is gone`),
    ...Object.entries(commands).flatMap(([name, options]) =>
      goneOptions(`perennial ${name}`.trim(), options, now.commands?.[name]),
    ),
    ...Object.entries(answers).flatMap(([name, answer]) => goneFields(name, answer, now.answers?.[name])),
  ];
}

function goneOptions(
  command: string,
  then: readonly string[],
  now: readonly string[] | undefined,
): readonly string[] {
  if (now === undefined) return [`the command \`${command}\` is gone`];
  const isArgument = (option: string): boolean => option.startsWith("argument");
  const demands = now.filter((option) => isArgument(option) && !then.includes(option));
  return [
    ...then
      .filter((option) => !isArgument(option) && !now.includes(option))
      .map((option) => `\`${command}\` no longer takes \`${option}\``),
    ...demands.map((argument) => `\`${command}\` did not need its ${argument}`),
  ];
}

function goneFields(question: string, then: Answer, now: Answer | undefined): readonly string[] {
  if (now === undefined) return [`nobody asks \`${question}\``];
  const gone = then.fields.filter((field) => !now.fields.includes(field) && isExpected(field, now.fields));
  return [
    ...(then.exit === now.exit ? [] : [`\`${question}\` ended with ${then.exit}, now with ${now.exit}`]),
    ...gone.map((field) => `the answer to \`${question}\` no longer has ${field}`),
  ];
}

/**
 * If a finding is no longer reported for the same files, its fields disappear too. Better detection is not a
 * breaking change.
 */
function isExpected(field: string, now: readonly string[]): boolean {
  const sorted = field.slice(0, field.lastIndexOf(")") + 1);
  return sorted === "" || now.some((each) => each.startsWith(sorted)) || !/findings|diagnoses/.test(field);
}

/** Lists the names that configuration outside the tool refers to: profiles with their parameters, alerts and metrics. */
export async function listNames(directory: string, run: Run): Promise<readonly string[]> {
  const ids = (await run(["profile", "list"])).out.match(/^[a-z][a-z0-9-]*(?= {2})/gm) ?? [];
  const names: string[] = [];
  for (const id of ids) {
    const { params = {} } = parse((await run(["profile", "show", id])).out) as { readonly params?: object };
    names.push(`--profile ${id}`, ...Object.keys(params).map((name) => `--profile ${id} --set ${name}`));
  }
  const alerts = new Set((await run(["serve", "--print-rules"])).out.match(/\balert: \S+/g));
  const metrics = await run(["check", "--root", join(directory, "one/before"), "-o", "prometheus"]);
  return [...names, ...alerts, ...listMetrics(metrics.out)];
}

/** Lists `NAME TYPE` for each metric, and `NAME{LABEL}` for each of its labels. */
export function listMetrics(text: string): readonly string[] {
  const entries = text.split("\n").flatMap((line) => {
    if (line.startsWith("# TYPE ")) return [line.slice("# TYPE ".length)];
    const [, name, labels = ""] = /^(\w+)\{(.*)\} /.exec(line) ?? [];
    return [...labels.matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g)].map(([, label]) => `${name}{${label}}`);
  });
  return [...new Set(entries)].toSorted();
}
