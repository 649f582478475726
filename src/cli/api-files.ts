// A cluster file of a control plane that another cluster runs in pods says what options of a call say: they take its place, so that one way goes on from here.
import { readFile } from "node:fs/promises";
import { argumentsOf, readClusterFile } from "../app/session/cluster-files.ts";
import type { Cluster } from "../core/model/cluster.ts";
import { textOf } from "../core/policy/text-form.ts";

/** Null for every other file and for a folder. */
export async function clusterInApi(path: string): Promise<Cluster | null> {
  if (!(await mayBeOfApi(path))) return null;
  const cluster = await readClusterFile(path);
  return cluster.api === undefined ? null : cluster;
}

/** A quick look: what cannot be read or is no such file is reported later, when the session opens it. */
async function mayBeOfApi(path: string): Promise<boolean> {
  const text = await readFile(path).then(textOf, () => null);
  return text !== null && /^profile:/m.test(text) && !/^nodes:/m.test(text);
}

/** The words of a call with `-f FILE` replaced by the options that the file stands for, if it does; what the call itself says wins. */
export async function withoutApiFile(words: readonly string[]): Promise<readonly string[]> {
  const at = words.findIndex((word) => /^(?:-f|--file(?:=|$))/.test(word));
  const word = words[at];
  if (word === undefined) return words;
  const isApart = word === "-f" || word === "--file";
  const path = isApart ? words[at + 1] : word.replace(/^(?:--file=|-f)/, "");
  const found = path === undefined ? null : await clusterInApi(path);
  if (found === null) return words;
  const options = argumentsOf(found, "");
  // Each is a flag and its value.
  const wanted = options.filter((_, index) => {
    const flag = index - (index % 2);
    return !isSaid(options[flag] ?? "", options[flag + 1] ?? "", words);
  });
  return words.toSpliced(at, isApart ? 2 : 1, ...wanted);
}

function isSaid(flag: string, value: string, words: readonly string[]): boolean {
  if (flag !== "--set") return words.some((word) => word === flag || word.startsWith(`${flag}=`));
  const start = value.slice(0, value.indexOf("=") + 1);
  return words.some((word) => word.replace(/^--set=/, "").startsWith(start));
}
