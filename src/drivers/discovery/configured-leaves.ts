// Finds the cluster's leaf certificates that another program's configuration file names, in any syntax.
import { posix } from "node:path";
import { configurationPaths, credentialPaths } from "../../core/kubeconfig/configuration-text.ts";
import type { NamedFile, NamingProcess } from "../../core/model/processes.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import { isSelfSigned } from "./adopt.ts";
import { isCredential } from "./cluster-clients.ts";
import type { FoundCommand } from "./commands.ts";
import { certificatesOf } from "./issuer-here.ts";
import { findKey } from "./pem-copies.ts";

/** The limits per command. docs/guides/other-certificates.md states these numbers. */
const limits = { configurations: 8, bytes: 256 * 1024, paths: 64 };

/** Returns the processes with these certificates added, followed by the programs that name no other file of the cluster. */
export async function withConfiguredLeaves(
  view: NodeView,
  processes: readonly NamingProcess[],
  commands: readonly FoundCommand[],
): Promise<readonly NamingProcess[]> {
  const componentFiles = processes.flatMap(({ component, files }) => (component === null ? [] : files));
  const others = commands.filter(({ component }) => component === null);
  const found = await Promise.all(others.map((command) => leavesOf(view, command, componentFiles)));
  const result = [...processes];
  for (const [index, { name, runBy, source, user }] of others.entries()) {
    const leaves = found[index] ?? [];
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
      const [leaf] = await certificatesOf(view, file.path);
      if (leaf === undefined || isSelfSigned(leaf) || !(await isCredential(view, file, componentFiles)))
        return [];
      return [{ ...file, key: await findKey(view, [file.path, ...paths], leaf.spkiDer) }];
    }),
  );
  return leaves.flat();
}

/** Returns every file that may be a certificate or a key. Only its path and line number are taken from the text. */
async function candidatesOf(view: NodeView, { words, onNode }: FoundCommand): Promise<readonly NamedFile[]> {
  const sources = configurationPaths(words)
    .flatMap((named) => {
      const source = onNode(named);
      return source === null ? [] : { source, directory: posix.dirname(named) };
    })
    .slice(0, limits.configurations);
  const readings = await Promise.all(sources.map(({ source }) => view.read(source)));
  const files = new Map<string, NamedFile>();
  for (const [index, { source, directory }] of sources.entries()) {
    const reading = readings[index];
    if (reading?.state !== "present" || reading.bytes.length > limits.bytes || reading.bytes.includes(0))
      continue;
    const text = Buffer.from(reading.bytes).toString("utf8");
    for (const { path: written, line } of credentialPaths(text, directory)) {
      const path = onNode(posix.normalize(written));
      if (path === null || files.has(path) || files.size >= limits.paths) continue;
      const origin = { source, field: `line ${line}` };
      files.set(path, {
        role: "certificate",
        purpose: "serving",
        path,
        key: null,
        verifiedWith: null,
        ...origin,
      });
    }
  }
  return [...files.values()];
}
