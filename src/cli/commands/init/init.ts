// `perennial init`: writes the cluster file of the cluster that a node belongs to.
import { basename, dirname, isAbsolute, relative, resolve } from "node:path";
import { type NamedNode, draftCluster, type InitOutcome } from "../../../app/queries/init.ts";
import { parseCluster } from "../../../app/target/cluster-files.ts";
import { clusterNamePattern } from "../../../core/config/config-values.ts";
import { readList } from "../../../core/formats/read-value.ts";
import { hostNamePattern, tryParseHost, splitPair } from "../../../core/formats/typed-values.ts";
import type { SourcedValue, DraftNode } from "../../../core/model/cluster/cluster-draft.ts";
import { AppError } from "../../../core/model/errors.ts";
import { foreignText, makeReason } from "../../../core/model/reason.ts";
import { isProfilePath } from "../../../core/profile/is-profile-path.ts";
import { renewalArguments } from "../../../report/catalog/next-step/advice.ts";
import { cliMessages } from "../../../report/cli-messages.ts";
import { initArguments } from "../../../report/commands/cluster-file.ts";
import { safeText } from "../../../report/escape.ts";
import { shellQuote } from "../../../report/shell.ts";
import { asRoot } from "../../../report/sudo.ts";
import { renderClusterDraft } from "../../../report/text/checks/cluster-draft.ts";
import { toolCommand } from "../../../report/tool-command.ts";
import { exitCodes } from "../../exit-codes.ts";
import { parseDuration } from "../../options/durations.ts";
import { defaultWithin, nodeArguments } from "../../options/options.ts";
import { chooseClusterFile } from "../../options/suggested-file.ts";
import { withTarget } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { whileReading } from "../../terminal/status-line.ts";
import { checkNewFile, writeNewFile } from "../../terminal/write-out.ts";
import {
  parseSshOptions,
  type SshOptions,
  sshArguments,
  suggestSshOptions,
  type TriedLogin,
  tryLogin,
} from "./init-login.ts";

export interface InitOptions extends SshOptions {
  readonly out: string;
  readonly node: readonly string[];
  readonly worker: readonly string[];
}

/**
 * Runs `init`. It never overwrites an existing file.
 * @throws AppError `file-exists`, `cluster-invalid`, `not-a-node`
 */
export async function runInit(options: InitOptions, io: Io): Promise<number> {
  const named = namedNodes(options);
  const ssh = parseSshOptions(options);
  const request = { named, at: io.now(), withinMs: parseDuration(defaultWithin) * 1000, signal: io.signal };
  const {
    draft: found,
    next,
    instead,
  } = await withTarget(
    { ...options, isAboutThisMachine: true, isQuery: true, reusesFiles: true },
    io,
    async (target) => ({
      // This can take a while, because control-plane nodes that are down have to time out.
      ...(await whileReading(io, () => draftCluster(target, request))),
      instead: await chooseClusterFile(target, options.out),
    }),
  );
  const draft = {
    ...found,
    name: nameByFile(options.out) ?? found.name,
    profile: profileSeenFrom(options.out, found.profile),
  };
  // Validate the draft, because a name taken from a manifest may not be a valid node name.
  parseCluster(renderClusterDraft(draft, { ssh, usesNames: false }, io.lang), resolve(options.out));
  const path = options.out;
  checkNewFile(path, new AppError("file-exists", { path, instead, nodeArgs: ownArguments(options) }));
  const login = await tryLogin(draft, ssh, options, io);
  writeNewFile(path, renderClusterDraft(draft, login, io.lang), 0o644);
  io.out(closing({ draft, next }, login, options, io));
  return exitCodes.ok;
}

/** Names the cluster after its file (`prod.yaml` is `prod`). kubeadm's default name would make clusters share a run directory. */
function nameByFile(path: string): SourcedValue | null {
  const name = basename(path).replace(/\.ya?ml$/i, "");
  if (name === "cluster" || !clusterNamePattern.test(name)) return null;
  return { value: name, source: { kind: "option", option: "--out" } };
}

/** Returns the profile path to write into a cluster file, where a relative path is resolved against the file's directory. */
function profileSeenFrom(clusterFile: string, profile: string | null): string | null {
  if (profile === null || !isProfilePath(profile) || isAbsolute(profile)) return profile;
  const path = relative(dirname(clusterFile), profile);
  return path.startsWith("../") ? path : `./${path}`;
}

function closing({ draft, next }: InitOutcome, login: TriedLogin, options: InitOptions, io: Io): string {
  const { nodes, unnamedMembers, hasNodeList, noMemberList } = draft;
  const isComplete = hasNodeList && noMemberList === null;
  const { init } = cliMessages(io.lang);
  const written = init.written(options.out, nodes.map(nodeText).join(", "));
  const suggested = suggestSshOptions(login);
  const retry = { ...options, ...suggested };
  const ofCluster = toolCommand([
    "-f",
    options.out,
    ...(retry.askPass === true ? ["-k"] : []),
    ...(retry.askBecomePass === true ? ["-K"] : []),
  ]);
  const nextCommand = ofCluster(
    next === null ? "" : next.code === "renew" && !next.needsRepair ? renewalArguments(next) : "check",
  );
  if (suggested !== null && suggested.askPass !== true)
    return [
      written,
      ...(suggested.sshPort === undefined ? [] : [init.otherNetwork(options.out, nextCommand)]),
      init.retry(repeatInit(options, ownArguments(retry))),
      "",
    ].join("\n");
  const placeholders = { ...options, node: ["NAME=ADDRESS"], worker: ["NAME=ADDRESS"] };
  const withMembers = { ...options, node: [...options.node, ...unnamedMembers.map((one) => `NAME=${one}`)] };
  const reached = login.nodeCount - login.errors.length;
  return [
    written,
    ...(login.nodeCount === 0
      ? []
      : [
          reached === 0
            ? init.noLogin(repeatInit(options, ownArguments(options)))
            : init.loggedIn(reached, login.nodeCount),
        ]),
    ...(unnamedMembers.length > 0
      ? [init.unnamedMembers(safeText(repeatInit(options, ownArguments(withMembers))))]
      : []),
    ...(nodes.length === 1 && !isComplete && unnamedMembers.length === 0
      ? [init.alone(repeatInit(options, ownArguments(placeholders)))]
      : []),
    init.next(nextCommand, isComplete),
    "",
  ].join("\n");
}

/** Formats a node as `--node` takes it. The local node needs no address. */
function nodeText({ name, address, reach }: DraftNode): string {
  return safeText(reach !== null || address === null ? name : `${name}=${address.value}`);
}

function namedNodes({ node, worker }: InitOptions): readonly NamedNode[] {
  const named = [...readNodes("--node", node), ...readNodes("--worker", worker)];
  const twice = named.find(({ name }, index) => named.findIndex((other) => other.name === name) < index);
  if (twice)
    throw new AppError("value-invalid", {
      what: foreignText("--node"),
      value: twice.name,
      expected: makeReason("expect-unique-names"),
    });
  return named;
}

/** Accepts the names and addresses that a cluster file accepts. */
function readNodes(flag: "--node" | "--worker", values: readonly string[]): readonly NamedNode[] {
  return readList(flag, values, {
    parse(text) {
      const [name = "", host = ""] = splitPair(text) ?? [];
      const address = tryParseHost(host);
      return hostNamePattern.test(name) && address !== null
        ? { name, address, isWorker: flag === "--worker" }
        : null;
    },
    expected: makeReason("expect-name-address"),
  });
}

/** Returns the arguments that describe the nodes and their login. */
function ownArguments(options: InitOptions): readonly string[] {
  return [
    ...options.node.flatMap((one) => ["--node", one]),
    ...options.worker.flatMap((one) => ["--worker", one]),
    ...sshArguments(options),
  ];
}

/** Returns the command that replaces the file that was just written. */
function repeatInit(options: InitOptions, args: readonly string[]): string {
  const init = [initArguments(options.out), ...args.map(shellQuote)].join(" ");
  return asRoot(`rm ${shellQuote(options.out)} && ${toolCommand(nodeArguments(options))(init)}`);
}
