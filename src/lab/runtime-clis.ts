// Fake crictl and docker commands that talk to the lab's runtime. They support only what Perennial's drivers and scripts use.
// OUTPUTS: DIR/bin/{crictl,docker}, and the outputs of the runtime
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { errorMessage } from "../core/model/errors.ts";
import { singleQuote } from "../core/model/single-quote.ts";
import { openCri, type CriClient } from "./cri-client.ts";
import { labelNames, type Labels } from "./cri-messages.ts";
import { type Lab, type LabHost, labBinDirectory } from "./lab-file.ts";
import { componentArgs } from "./processes.ts";

export type RuntimeCliName = "crictl" | "docker";

const names: readonly RuntimeCliName[] = ["crictl", "docker"];

/** Writes the `crictl` and `docker` wrapper scripts, which run this program. */
export function writeRuntimeClis(lab: Lab, host: LabHost): void {
  mkdirSync(labBinDirectory(lab), { recursive: true });
  for (const name of names) {
    const words = [process.execPath, ...componentArgs(lab, host, name)].map(singleQuote).join(" ");
    writeFileSync(join(labBinDirectory(lab), name), `#!/bin/sh\nexec ${words} -- "$@"\n`, { mode: 0o755 });
  }
}

/** A container or sandbox, with the fields that the fake crictl and docker commands print. */
interface Item {
  readonly kind: "container" | "sandbox";
  readonly id: string;
  readonly isRunning: boolean;
  readonly createdAt: number;
  readonly image: string;
  readonly sandboxId: string | null;
  readonly labels: Labels;
  readonly annotations: Labels;
}

interface Command {
  readonly cri: CriClient;
  /** The arguments after the global options, starting with the subcommand. */
  readonly args: readonly string[];
  /** The host's root directory. */
  readonly root: string;
}

/** Runs the fake `crictl` or `docker`, and returns its exit code. Errors are printed to standard error. */
export async function runRuntimeCli(
  name: RuntimeCliName,
  args: readonly string[],
  host: { readonly root: string; readonly socket: string },
): Promise<number> {
  const { socket, rest } = leading(args);
  const cri = openCri(socket === "" ? host.socket : socket);
  try {
    process.stdout.write(await (name === "crictl" ? crictl : docker)({ cri, args: rest, root: host.root }));
    return 0;
  } catch (error) {
    process.stderr.write(`${name}: ${errorMessage(error)}\n`);
    return 1;
  } finally {
    cri.close();
  }
}

/** Parses the global options (`-r unix://PATH -t 20s`, `-H unix://PATH`), each of which takes a value. */
function leading(args: readonly string[]): { readonly socket: string; readonly rest: readonly string[] } {
  const first = args.findIndex((arg, index) => index % 2 === 0 && !arg.startsWith("-"));
  const options = args.slice(0, first);
  const at = options.findIndex((arg) => arg === "-r" || arg === "-H");
  return { socket: (options[at + 1] ?? "").replace(/^unix:\/\//, ""), rest: args.slice(first) };
}

async function itemsOf(cri: CriClient): Promise<readonly Item[]> {
  const [sandboxes, containers] = [await cri.sandboxes(), await cri.containers()];
  return [
    ...sandboxes.map((one): Item => ({
      ...one,
      kind: "sandbox",
      isRunning: one.isReady,
      image: "registry.k8s.io/pause:3.2",
      sandboxId: null,
    })),
    ...containers.map((one): Item => ({
      ...one,
      kind: "container",
      isRunning: one.state === "running",
      annotations: {},
    })),
  ];
}

/** `crictl ps|pods|logs|stop|rm|stopp|rmp` (kubernetes-sigs/cri-tools, cmd/crictl). */
async function crictl({ cri, args: words, root }: Command): Promise<string> {
  const [verb = "", ...rest] = words;
  const { options, ids } = parsed(rest, ["-o", "-t", "--label", "--state", "--name", "--tail"]);
  const kind = verb === "pods" ? "sandbox" : "container";
  switch (verb) {
    case "ps":
    case "pods": {
      const readyOnly = options.get("--state")?.[0] === "ready" || (verb === "ps" && !options.has("-a"));
      const found = (await itemsOf(cri)).filter(
        (item) =>
          item.kind === kind &&
          (item.isRunning || !readyOnly) &&
          hasLabels(item.labels, options.get("--label") ?? []) &&
          new RegExp(options.get("--name")?.[0] ?? "").test(item.labels[labelNames.container] ?? ""),
      );
      if (options.has("-q")) return found.map(({ id }) => `${id}\n`).join("");
      return JSON.stringify(
        verb === "ps" ? { containers: found.map(crictlContainer) } : { items: found.map(crictlSandbox) },
      );
    }
    case "logs": {
      const [id = ""] = ids;
      const { logPath } = await cri.status(id);
      const lines = readFileSync(join(root, logPath), "utf8").split(/(?<=\n)/);
      // Remove the timestamp, stream name and `F` tag with which each CRI log line begins.
      const texts = lines.map((line) => line.replace(/^(?:\S+ ){3}/, ""));
      return texts.slice(-Number(options.get("--tail")?.[0] ?? "0")).join("");
    }
    case "stop":
      for (const id of ids) await cri.stopContainer(id, Number(options.get("-t")?.[0] ?? "0"));
      break;
    case "rm":
      for (const id of ids) {
        const item = (await itemsOf(cri)).find((each) => each.id === id);
        if (!item) throw new Error(`could not find container "${id}"`);
        if (item.isRunning) throw new Error(`container "${id}" is running, please stop it first`);
        await cri.removeContainer(id);
      }
      break;
    case "stopp":
      for (const id of ids) await cri.stopSandbox(id);
      break;
    case "rmp":
      for (const id of ids) {
        const item = (await itemsOf(cri)).find((each) => each.id === id);
        if (item?.isRunning === true) throw new Error(`pod sandbox "${id}" is running, please stop it first`);
        await cri.removeSandbox(id);
      }
      break;
    default:
      throw new Error(`unknown command ${verb}`);
  }
  return ids.map((id) => `${id}\n`).join("");
}

/** Returns a container as `crictl ps -o json` prints it. As usual in protobuf's JSON format, int64 values are strings. */
function crictlContainer(item: Item): unknown {
  return {
    id: item.id,
    podSandboxId: item.sandboxId,
    metadata: { name: item.labels[labelNames.container] ?? "" },
    image: { image: item.image },
    imageRef: item.image,
    state: item.isRunning ? "CONTAINER_RUNNING" : "CONTAINER_EXITED",
    createdAt: String(BigInt(item.createdAt) * 1_000_000n),
    labels: item.labels,
    annotations: {},
  };
}

function crictlSandbox({ id, isRunning, createdAt, labels, annotations }: Item): unknown {
  return {
    id,
    metadata: { name: labels[labelNames.pod] ?? "", namespace: labels[labelNames.namespace] ?? "" },
    state: isRunning ? "SANDBOX_READY" : "SANDBOX_NOTREADY",
    createdAt: String(BigInt(createdAt) * 1_000_000n),
    labels,
    annotations,
  };
}

/** Implements `docker ps|inspect|stop|rm`. As with dockershim, a sandbox is listed as an ordinary container. */
async function docker({ cri, args: words }: Command): Promise<string> {
  const [verb = "", ...rest] = words;
  const { options, ids } = parsed(rest, ["--filter", "-t"]);
  const items = await itemsOf(cri);
  const named = ids.map((id) => items.find((item) => item.id === id) ?? id);
  const known = named.filter((item): item is Item => typeof item !== "string");
  switch (verb) {
    case "ps": {
      const wanted = (options.get("--filter") ?? []).map((filter) => filter.replace(/^label=/, ""));
      return items
        .filter((item) => (item.isRunning || options.has("-a")) && hasLabels(dockerLabels(item), wanted))
        .map(({ id }) => `${id}\n`)
        .join("");
    }
    case "inspect":
      process.stdout.write(
        JSON.stringify(await Promise.all(known.map((item) => inspected(cri, item))), null, 2),
      );
      break;
    case "stop":
      for (const item of known) await stopOne(cri, item, Number(options.get("-t")?.[0] ?? "10"));
      break;
    case "rm":
      for (const item of known)
        await (item.kind === "sandbox" ? cri.removeSandbox(item.id) : cri.removeContainer(item.id));
      break;
    default:
      throw new Error(`'${verb}' is not a docker command`);
  }
  const missing = named.find((item) => typeof item === "string");
  if (missing !== undefined) throw new Error(`Error: No such container: ${missing}`);
  return verb === "inspect" ? "" : ids.map((id) => `${id}\n`).join("");
}

async function stopOne(cri: CriClient, { kind, id }: Item, graceSeconds: number): Promise<void> {
  await (kind === "sandbox" ? cri.stopSandbox(id) : cri.stopContainer(id, graceSeconds));
}

/** Returns the kubelet's labels together with dockershim's, which stores annotations as prefixed labels. */
function dockerLabels({ kind, labels, annotations, sandboxId }: Item): Labels {
  const kept = Object.entries(annotations).map(([name, value]) => [`annotation.${name}`, value]);
  return {
    ...labels,
    ...(Object.fromEntries(kept) as Labels),
    "io.kubernetes.docker.type": kind === "sandbox" ? "podsandbox" : "container",
    ...(kind === "sandbox" ? { [labelNames.container]: "POD" } : {}),
    ...(sandboxId === null ? {} : { "io.kubernetes.sandbox.id": sandboxId }),
  };
}

async function inspected(cri: CriClient, item: Item): Promise<unknown> {
  const { id, isRunning, image, createdAt, kind } = item;
  const { startedAt, pid } = kind === "container" ? await cri.status(id) : { startedAt: createdAt, pid: 0 };
  return {
    Id: id,
    Created: new Date(createdAt).toISOString(),
    State: {
      Status: isRunning ? "running" : "exited",
      Running: isRunning,
      Pid: isRunning ? pid : 0,
      StartedAt: startedAt === 0 ? "0001-01-01T00:00:00Z" : new Date(startedAt).toISOString(),
    },
    Config: { Image: image, Labels: dockerLabels(item) },
  };
}

function hasLabels(labels: Labels, wanted: readonly string[]): boolean {
  return wanted.every((pair) => {
    const [name = "", ...value] = pair.split("=");
    return labels[name] === value.join("=");
  });
}

/** Splits arguments into options and IDs. Only the options in `withValue` take a value. */
function parsed(
  args: readonly string[],
  withValue: readonly string[],
): { readonly options: ReadonlyMap<string, readonly string[]>; readonly ids: readonly string[] } {
  const options = new Map<string, readonly string[]>();
  const ids: string[] = [];
  for (let index = 0; index < args.length; index += 1) {
    const arg = args[index] ?? "";
    if (!arg.startsWith("-")) ids.push(arg);
    else if (withValue.includes(arg)) {
      index += 1;
      options.set(arg, [...(options.get(arg) ?? []), args[index] ?? ""]);
    } else options.set(arg, []);
  }
  return { options, ids };
}
