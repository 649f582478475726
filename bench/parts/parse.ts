// Compares the certificate parser with the X509Certificate class of Node.js.
import { join } from "node:path";
import { runCommand, runWorker } from "../support/commands.ts";
import { compare, type Comparison } from "../support/comparison.ts";
import { fixtureArchive } from "../support/paths.ts";
import { withTemporaryDirectory } from "../support/temporary-directory.ts";
import type { ParseTimes } from "../workers/parse.ts";

const certificate = "kubeadm-valid/m1/etc/kubernetes/pki/apiserver.crt";
const count = 100_000;

export function measureParsing(): Promise<readonly Comparison[]> {
  return withTemporaryDirectory((directory) => {
    runCommand("tar", ["xzf", fixtureArchive, "-C", directory, certificate]);
    const times = runWorker("parse", [join(directory, certificate), String(count)]) as ParseTimes;
    const row = (operation: string, perennialMs: readonly number[]): Comparison => {
      const labels = {
        operation,
        baseline: "Node.js `X509Certificate` with four getters",
        target: { minSpeedup: 10 },
      };
      const result = compare(labels, [perennialMs, times.baseline]);
      const perSecond = Math.round(count / (result.perennialMs / 1000));
      return { ...result, note: `${perSecond.toLocaleString("en-US")} certificates per second` };
    };
    const operation = `parse ${count.toLocaleString("en-US")} certificates`;
    return [
      row(operation, times.parse),
      row(`${operation} and read subject, SANs, serial, dates`, times.withFields),
    ];
  });
}
