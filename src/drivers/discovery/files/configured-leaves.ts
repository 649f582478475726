// Finds the cluster's leaf certificates and kubeconfigs that other programs refer to in their configuration files, scripts or
// command lines.
import { posix } from "node:path";
import { certificatesIn } from "../../../core/checks/observe.ts";
import {
  certificateDirectories,
  configurationOptions,
  configurationPaths,
  credentialOptions,
  credentialPaths,
} from "../../../core/formats/configuration-text.ts";
import { currentUser, parseKubeconfig } from "../../../core/formats/kubeconfig.ts";
import { runsPerennial } from "../../../core/formats/script-text.ts";
import type { NamedFile, ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { FoundCommand } from "../processes/commands.ts";
import { isSelfSigned } from "./adopt.ts";
import { isClusterLeaf } from "./cluster-clients.ts";
import { readCertificateFile } from "./find-issuer.ts";
import { listDirectoryOrEmpty } from "./list-directory-or-empty.ts";
import { findKey } from "./pem-copies.ts";
import { type Reference, type ReferencedText, referencedTexts } from "./referenced-texts.ts";

/** The maximum number of paths examined per command. Keep in sync with docs/reference/discovery.md. */
const maxPaths = 64;

/**
 * Adds to each process the cluster's leaf certificates and kubeconfigs that its configuration files, scripts or options refer to.
 * A program that has such files but is not in `processes` is appended to the result.
 */
export async function withConfiguredLeaves(
  view: NodeView,
  processes: readonly ConfiguredProcess[],
  commands: readonly FoundCommand[],
): Promise<readonly ConfiguredProcess[]> {
  const componentFiles = processes.flatMap(({ component, files }) => (component === null ? [] : files));
  const others = commands.filter(({ component }) => component === null);
  const found = await Promise.all(others.map((command) => leavesOf(view, command, componentFiles)));
  const result = [...processes];
  for (const [index, { name, runBy, source, user, unit }] of others.entries()) {
    // Skip the files already listed for the process's systemd unit, because restarting the unit covers them. Units precede
    // processes in `commands`.
    const ofUnit = result.filter((one) => one.name === unit).flatMap(({ files }) => files);
    const leaves = (found[index] ?? []).filter((leaf) => !ofUnit.some(({ path }) => path === leaf.path));
    if (leaves.length === 0) continue;
    const at = result.findIndex(
      (one) => one.component === null && one.name === name && one.source === source,
    );
    const known = result[at];
    const program = { node: view.node, name, component: null, runBy, source, files: leaves, unread: [] };
    if (known === undefined) result.push(user === undefined ? program : { ...program, user });
    else result[at] = { ...known, files: merge(known.files, leaves) };
  }
  return result;
}

/** Adds the leaves to the files. A certificate that is already listed keeps its entry and gains the key if it had none. */
function merge(files: readonly NamedFile[], leaves: readonly NamedFile[]): readonly NamedFile[] {
  const isSame = (a: NamedFile, b: NamedFile): boolean => a.role === b.role && a.path === b.path;
  return [
    ...files.map((file) => ({
      ...file,
      key: file.key ?? leaves.find((leaf) => isSame(leaf, file))?.key ?? null,
    })),
    ...leaves.filter((leaf) => !files.some((file) => isSame(leaf, file))),
  ];
}

async function leavesOf(
  view: NodeView,
  command: FoundCommand,
  componentFiles: readonly NamedFile[],
): Promise<readonly NamedFile[]> {
  const candidates = await candidatesOf(view, command);
  const paths = candidates.map(({ path }) => path);
  const leaves = await Promise.all(
    candidates.map(async (file): Promise<readonly NamedFile[]> => {
      const inFile = await readCertificateFile(view, file.path);
      const chain = inFile.length > 0 ? inFile : await clientChain(view, file.path, command);
      const [leaf] = chain;
      if (leaf === undefined || isSelfSigned(leaf) || !(await isClusterLeaf(view, chain, componentFiles)))
        return [];
      if (command.runBy === "process" && !(await hasTrustedOwner(view, file, componentFiles))) return [];
      if (inFile.length === 0) return [{ ...file, role: "kubeconfig", purpose: "client" }];
      return [{ ...file, key: await findKey(view, [file.path, ...paths], leaf.spkiDer) }];
    }),
  );
  return leaves.flat();
}

/** Returns the client certificate of a kubeconfig's current user, or none for any other file. */
async function clientChain(
  view: NodeView,
  path: string,
  { onNode }: FoundCommand,
): Promise<readonly Certificate[]> {
  const reading = await view.read(path);
  if (reading.state !== "present" || !Buffer.from(reading.bytes).includes("client-certificate")) return [];
  const kubeconfig = attempt(() => parseKubeconfig(reading.bytes));
  const certificate = isAppError(kubeconfig) ? undefined : currentUser(kubeconfig)?.certificate;
  if (certificate?.form === "embedded") return certificatesIn(certificate.pem);
  if (certificate?.form !== "file") return [];
  // Inside a container, this path may refer to a different file.
  if (certificate.path.startsWith("/") && onNode(certificate.path) !== certificate.path) return [];
  return readCertificateFile(view, posix.resolve(posix.dirname(path), certificate.path));
}

/**
 * Checks whether the file belongs to root or to the owner of a Kubernetes file. Running as root is not enough, because any user
 * can pass arguments to a setuid program.
 */
async function hasTrustedOwner(
  view: NodeView,
  file: NamedFile,
  componentFiles: readonly NamedFile[],
): Promise<boolean> {
  const ownerOf = async ({ path }: NamedFile): Promise<number | undefined> => {
    const reading = await view.read(path);
    return reading.state === "present" ? reading.facts.permissions?.uid : undefined;
  };
  const owner = await ownerOf(file);
  return (
    owner === 0 || (owner !== undefined && (await Promise.all(componentFiles.map(ownerOf))).includes(owner))
  );
}

/**
 * Returns the paths that a command refers to and that may be certificates, keys or kubeconfigs. Only paths and line numbers are
 * copied from its scripts and configuration files.
 */
async function candidatesOf(view: NodeView, command: FoundCommand): Promise<readonly NamedFile[]> {
  const { words, onNode, runBy, scripts = [] } = command;
  const configurations = (runBy === "process" ? configurationOptions(words) : configurationPaths(words)).map(
    (path): Reference => ({ kind: "configuration", path }),
  );
  const texts = await referencedTexts(view, [...configurations, ...scripts], onNode);
  if (runBy === "unit" && texts.some(({ kind, text }) => kind !== "configuration" && runsPerennial(text)))
    return [];
  const named = [
    ...(runBy === "process" ? credentialOptions(words) : []).map((path) => ({
      path,
      source: command.source,
      field: "argv",
    })),
    ...(await Promise.all(texts.map((text) => listNamedPaths(view, text, onNode)))).flat(),
  ];
  const files = new Map<string, NamedFile>();
  for (const { path: written, ...origin } of named) {
    const path = onNode(posix.normalize(written));
    if (path === null || files.has(path) || files.size >= maxPaths) continue;
    files.set(path, {
      role: "certificate",
      purpose: "serving",
      path,
      key: null,
      verifiedWith: null,
      ...origin,
    });
  }
  return [...files.values()];
}

async function listNamedPaths(
  view: NodeView,
  { kind, text, path: file, source }: ReferencedText,
  onNode: FoundCommand["onNode"],
): Promise<readonly Pick<NamedFile, "path" | "source" | "field">[]> {
  const directories = kind === "configuration" ? certificateDirectories(text).slice(0, maxPaths) : [];
  const listed = directories.map(async ({ path, line }) => {
    const directory = onNode(posix.join(path, "."));
    const names = directory === null ? [] : await listDirectoryOrEmpty(view, directory);
    return names.filter((name) => !name.startsWith(".")).map((name) => ({ path: `${path}/${name}`, line }));
  });
  return [...credentialPaths(text, posix.dirname(file)), ...(await Promise.all(listed)).flat()].map(
    ({ path, line }) => ({ path, source, field: `line ${line}` }),
  );
}
