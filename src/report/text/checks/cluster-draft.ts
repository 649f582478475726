// Renders the draft of a cluster file as YAML, with the source of each value in a comment.
import type {
  ClusterDraft,
  SourcedValue,
  ClusterSource,
  DraftNode,
  DraftSsh,
} from "../../../core/model/cluster/cluster-draft.ts";
import { cliMessages } from "../../cli-messages.ts";
import { prepareForDisplay } from "../../display-data.ts";
import { safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";

/** Renders the cluster file that `init` writes, with a trailing newline. */
export function renderClusterDraft(
  draft: ClusterDraft,
  { ssh, usesNames }: { readonly ssh: DraftSsh; readonly usesNames: boolean },
  lang: Language,
): string {
  const messages = cliMessages(lang).init;
  const describeSource = (source: ClusterSource): string => sourceText(source, lang);
  const { name, profile, params, servers, nodes, noMemberList } = draft;
  return [
    ...messages.head.map((text) => `# ${text}`),
    "apiVersion: perennial/v1",
    "kind: Cluster",
    line("", "name", name.value, describeSource(name.source)),
    ...(profile === null ? [] : [line("", "profile", profile, "--profile")]),
    ...(Object.keys(params).length === 0 ? [] : ["set:"]),
    ...Object.entries(params).map(([key, value]) => line("  ", key, value, "--set")),
    ...servers.map(({ value, source }) => `# ${messages.server(safeText(value), describeSource(source))}`),
    ...sshLines(ssh, lang),
    "nodes:",
    ...nodes.flatMap((node) => nodeLines(node, usesNames, lang)),
    ...(noMemberList === null ? [] : [`# ${messages.noMemberList(prepareForDisplay(noMemberList, lang))}`]),
    ...(draft.hasNodeList ? [] : [`# ${messages.noNodeList}`]),
    "",
  ].join("\n");
}

/** Returns the settings that differ from the defaults, or an example if there are none. */
function sshLines(ssh: DraftSsh, lang: Language): readonly string[] {
  const messages = cliMessages(lang).init;
  const lines = Object.entries(ssh)
    .filter(([, value]) => value !== null && value !== false)
    .map(
      ([key, value]) =>
        `  ${key}: ${scalar(String(value))}${key === "asInvokingUser" ? comment(messages.asInvokingUser) : ""}`,
    );
  return lines.length === 0 ? messages.ssh.map((text) => `# ${text}`) : ["ssh:", ...lines];
}

function nodeLines(node: DraftNode, usesNames: boolean, lang: Language): readonly string[] {
  const messages = cliMessages(lang).init;
  const { name, address, roles, source, reach } = node;
  const isOwn = reach !== null;
  return [
    line("- ", "name", name, isOwn ? messages.own : sourceText(source, lang)),
    ...(address === null ? [] : [signLine("address", address, lang)]),
    `  roles: [${roles.join(", ")}]${comment(isOwn ? messages.ownRoles : messages.otherRoles)}`,
    ...(usesNames && !isOwn ? [`  ssh: {host: ${scalar(name)}}${comment(messages.sshByName)}`] : []),
    ...(reach?.kind === "local" ? [`  local: true${comment(messages.local)}`] : []),
    ...(reach?.kind === "root" ? [line("  ", "root", reach.root, "--root")] : []),
  ];
}

function signLine(key: string, { value, source }: SourcedValue, lang: Language): string {
  return line("  ", key, value, sourceText(source, lang));
}

function line(indent: string, key: string, value: string, source: string): string {
  return `${indent}${scalar(key)}: ${scalar(value)}${comment(source)}`;
}

function comment(text: string): string {
  return ` # ${safeText(text)}`;
}

/** Returns a YAML scalar, quoted unless it is unambiguous. */
function scalar(text: string): string {
  const isPlain = /^[A-Za-z0-9/][A-Za-z0-9/._-]*$/.test(text) && !/^null$/i.test(text);
  return isPlain ? text : JSON.stringify(text);
}

function sourceText(source: ClusterSource, lang: Language): string {
  const { sources } = cliMessages(lang).init;
  switch (source.kind) {
    case "file":
      return sources.file(source.field, source.path);
    case "member-list":
      return sources.memberList;
    case "etcd-data":
      return sources.etcdData(source.path);
    case "api":
      return sources.api;
    case "option":
      return source.option;
    case "default":
      return sources.default;
  }
}
