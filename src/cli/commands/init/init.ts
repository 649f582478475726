// `perennial init`: writes the cluster file of the cluster that a node belongs to.
import { writeFileSync } from "node:fs";
import { basename, dirname, isAbsolute, relative, resolve } from "node:path";
import { type NamedNode, draftCluster, type InitOutcome } from "../../../app/queries/init.ts";
import { parseCluster } from "../../../app/target/cluster-files.ts";
import { clusterNamePattern } from "../../../core/config/config-values.ts";
import type { SourcedValue, DraftNode } from "../../../core/model/cluster/cluster-draft.ts";
import { AppError } from "../../../core/model/errors.ts";
import { foreignText, makeReason } from "../../../core/model/reason.ts";
import { isProfilePath } from "../../../core/profile/is-profile-path.ts";
import { renewalArguments } from "../../../report/catalog/next-step/advice.ts";
import { cliMessages } from "../../../report/cli-messages.ts";
import { initArguments, type SuggestedFile } from "../../../report/commands/cluster-file.ts";
import { safeText } from "../../../report/escape.ts";
import { shellQuote } from "../../../report/shell.ts";
import { renderClusterDraft } from "../../../report/text/checks/cluster-draft.ts";
import { toolCommand } from "../../../report/tool-command.ts";
import { exitCodes } from "../../exit-codes.ts";
import { parseDuration } from "../../options/durations.ts";
import type { NodeOptions } from "../../options/options.ts";
import { defaultWithin, nodeArguments } from "../../options/options.ts";
import { chooseClusterFile } from "../../options/suggested-file.ts";
import { withTarget } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { whileReading } from "../../terminal/status-line.ts";

export interface InitOptions extends NodeOptions {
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
  const text = renderClusterDraft(draft, io.lang);
  // Validate the draft, because a name taken from a manifest may not be a valid node name.
  parseCluster(text, resolve(options.out));
  writeNew(options, text, instead);
  io.out(closing({ draft, next }, options, io));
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

function closing({ draft, next }: InitOutcome, options: InitOptions, io: Io): string {
  const { nodes, hasNodeList, noMemberList } = draft;
  const isComplete = hasNodeList && noMemberList === null;
  const { init } = cliMessages(io.lang);
  const ofCluster = toolCommand(["-f", options.out]);
  const ofNode = toolCommand(nodeArguments(options));
  return [
    init.written(options.out, nodes.map(nodeText).join(", ")),
    ...(nodes.length === 1 && !isComplete
      ? [
          init.alone(
            `rm ${shellQuote(options.out)} && ${ofNode(`${initArguments(options.out)} --node NAME=ADDRESS --worker NAME=ADDRESS`)}`,
          ),
        ]
      : []),
    init.next(
      ofCluster(
        next === null ? "" : next.code === "renew" && !next.needsRepair ? renewalArguments(next) : "check",
      ),
      isComplete,
    ),
    "",
  ].join("\n");
}

/** Formats a node as `--node` takes it. The local node needs no address. */
function nodeText({ name, address, reach }: DraftNode): string {
  return safeText(reach !== null || address === null ? name : `${name}=${address.value}`);
}

function namedNodes({ node, worker }: InitOptions): readonly NamedNode[] {
  const named = [
    ...node.map((text) => namedNode("--node", text)),
    ...worker.map((text) => namedNode("--worker", text)),
  ];
  const twice = named.find(({ name }, index) => named.findIndex((other) => other.name === name) < index);
  if (twice)
    throw new AppError("value-invalid", {
      what: foreignText("--node"),
      value: twice.name,
      expected: makeReason("expect-unique-names"),
    });
  return named;
}

function namedNode(flag: "--node" | "--worker", text: string): NamedNode {
  const [, name, address] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
  if (name === undefined || address === undefined)
    throw new AppError("value-invalid", {
      what: foreignText(flag),
      value: text,
      expected: makeReason("expect-name-address"),
    });
  return { name, address, isWorker: flag === "--worker" };
}

function writeNew({ out: path, node, worker }: InitOptions, text: string, instead: SuggestedFile): void {
  try {
    writeFileSync(path, text, { flag: "wx", mode: 0o644 });
  } catch (cause) {
    const code = cause instanceof Error && "code" in cause ? String(cause.code) : "unknown";
    const nodeArgs = [
      ...node.flatMap((one) => ["--node", one]),
      ...worker.flatMap((one) => ["--worker", one]),
    ];
    if (code === "EEXIST") throw new AppError("file-exists", { path, instead, nodeArgs }, { cause });
    throw new AppError("out-failed", { path: resolve(path), cause: code }, { cause });
  }
}
