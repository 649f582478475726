// The sections of the benchmark page about commands that run on files, labs and API servers.
import type { PartData } from "../results.ts";
import { compare } from "../support/comparison.ts";
import { comparisonTable, formatCount, type Section, table, verdict, worstRoundTable } from "./table.ts";

export function filesSection({ rows, rounds, kubeadm }: PartData["files"]): Section {
  const baseline = kubeadm === null ? "kubeadm was not available." : `The baseline is kubeadm ${kubeadm}.`;
  return {
    title: "One node's files",
    lines: [
      `Wall time of whole processes over at least ${rounds} rounds. ${baseline} \`check\` runs with \`--at\`, so it does not probe the API server.`,
      "",
      ...comparisonTable("ms", 1, rows),
    ],
  };
}

export function checkSection({ kubeadm, runs, rounds }: PartData["check"]): Section {
  return {
    title: "Check of one node",
    lines: [
      `Wall time of whole processes, as the median of ${runs} runs in each round. The baseline is kubeadm ${kubeadm}. Neither program contacts the API server.`,
      "Starting Node.js takes about half of kubeadm's time. Perennial also reads the manifests, units and running processes, and verifies keys and signatures.",
      "",
      ...worstRoundTable("`kubeadm certs check-expiration --config`", rounds, 1),
    ],
  };
}

export function parseSection(rows: PartData["parse"]): Section {
  return {
    title: "Parsing",
    lines: [
      "The ratio is the speedup over the baseline. Higher is better.",
      "",
      ...comparisonTable("ms", 1, rows),
    ],
  };
}

export function callsSection({ objects, all }: PartData["calls"]): Section {
  const isMet = objects.every(({ reads, dry, writes }) => Math.max(reads, dry, writes) <= 1);
  return {
    title: "API calls of a hosted mesh",
    lines: [
      `One renewal without restarts, against an in-memory API, makes ${all} calls. This includes the calls for the Secrets that store the run.`,
      `The target of one read, one dry run and one write per object is ${verdict(isMet)}.`,
      "",
      ...table(
        ["Object", "Reads", "Dry runs", "Writes"],
        objects.map(({ object, reads, dry, writes }) => [`\`${object}\``, reads, dry, writes]),
      ),
    ],
  };
}

export function searchSection({
  timed,
  large,
  perennialMs,
  baselineMs,
  largeMs,
  peakMib,
}: PartData["search"]): Section {
  const labels = {
    operation: `search ${formatCount(timed)} Secrets`,
    baseline: "`kubectl get secrets -A -o json`",
    target: { maxRatio: 0.8 },
  };
  return {
    title: "Search for copies in the API",
    lines: [
      `A real kube-apiserver and etcd on loopback, ${perennialMs.length} rounds. Half of the Secrets are RSA key pairs, half hold 2 KiB of random bytes, and one in 100 is a stale copy.`,
      "The measured process runs only the search of `plan` and `verify`. It does not read a node or list pods.",
      "",
      ...comparisonTable("ms", 0, [compare(labels, [perennialMs, baselineMs])]),
      "",
      `With ${formatCount(large)} Secrets, one search takes ${(largeMs / 1000).toFixed(1)} s and at most ${peakMib.toFixed(0)} MiB of memory. The target of 300 MiB is ${verdict(peakMib < 300)}.`,
    ],
  };
}

export function inClusterSection({
  secrets,
  certificates,
  kubectl,
  checkMs,
  jsonMs,
  baselineMs,
}: PartData["in-cluster"]): Section {
  const labels = { baseline: "`kubectl get secrets -A -o json`", target: { maxRatio: 1 } };
  return {
    title: "Check with a kubeconfig",
    lines: [
      `Wall time of whole processes over ${checkMs.length} rounds, with a real kube-apiserver and etcd on loopback. The baseline is kubectl ${kubectl}.`,
      `Of ${formatCount(secrets)} Secrets, ${formatCount(certificates)} are TLS Secrets, each with its own certificate, a CA certificate and an RSA-2048 key. Ingresses use half of those. The other Secrets hold 2 KiB of random bytes.`,
      "",
      ...comparisonTable("ms", 0, [
        compare({ ...labels, operation: "`check --kubeconfig`" }, [checkMs, baselineMs]),
        compare({ ...labels, operation: "`check --kubeconfig -o json`" }, [jsonMs, baselineMs]),
      ]),
    ],
  };
}

export function labSection({ live, files }: PartData["lab"]): Section {
  const operation = "one node, all certificates expired: `renew --yes`, including verification";
  return {
    title: "Recovery in the lab",
    lines: [
      "`perennial lab` runs a real etcd and simulates the Kubernetes components with their usual delays.",
      "",
      ...comparisonTable("s", 2, [
        compare({ operation, baseline: "renewing only the files (`--no-probe`)", target: null }, [
          live,
          files,
        ]),
      ]),
    ],
  };
}

export function hostsSection(rows: PartData["hosts"]): Section {
  return {
    title: "Many hosts",
    lines: [
      "`check -f` over SSH, with at most 32 hosts at a time. One sshd presents a separate control plane to each login.",
      "Memory is the peak of the Perennial process. sshd, the remote shells and the ssh clients run on the same machine.",
      "",
      ...table(
        ["Hosts", "Wall time (s)", "Per host (ms)", "Peak memory (MiB)"],
        rows.map(({ count, ms, peakMib }) => [
          count,
          (ms / 1000).toFixed(1),
          (ms / count).toFixed(0),
          peakMib.toFixed(0),
        ]),
      ),
    ],
  };
}

export function rollSection({ gaps, times, showsOldEtcd }: PartData["roll"]): Section {
  return {
    title: "Rolling renewal under load",
    lines: [
      "Three lab nodes. A client writes continuously, to each etcd member in turn. If a member refuses a write or does not respond within 700 ms, the client tries the next one.",
      "It also checks the health of every member ten times a second. The times of restarts, reloads and health gates come from the run's journal.",
      "Perennial waits up to a minute for an API server to reload its files.",
      "",
      ...comparisonTable("ms", 0, gaps),
      "",
      ...comparisonTable("s", 1, times),
      "",
      ...(showsOldEtcd
        ? ["The chart shows the harder case, in which the etcd members must be restarted.", ""]
        : []),
      "![Writes, healthy members and restarts during a rolling renewal of three control-plane nodes](../images/roll-under-load.svg)",
    ],
  };
}
