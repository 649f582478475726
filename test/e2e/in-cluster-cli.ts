// Runs the CLI against a real cluster with a kubeconfig, on the node or over SSH, and checks every output for private keys.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import type { Cluster } from "./cluster/cluster.ts";
import type { CommandResult } from "./cluster/process.ts";

/** The PEM label, and its three possible forms inside base64. */
const privateKey = /PRIVATE KEY|UFJJVkFURSBLRV|BSSVZBVEUgS0VZ|QUklWQVRFIEtFW/;

export type Place = "with a kubeconfig" | "on the node" | "with a cluster file";

export interface Finding {
  readonly code: string;
  readonly severity: string;
  readonly params: Readonly<Record<string, unknown>>;
}

export interface Report {
  readonly code: number;
  /** The warnings and critical findings. */
  readonly alarms: readonly Finding[];
  readonly inCluster: {
    readonly callers: readonly { readonly status: string; readonly podsChecked: number }[];
    readonly unchecked: readonly { readonly what: string }[];
  };
}

export interface Cli {
  /** `args` is split at spaces. */
  run(args: string, options?: { readonly failpoint?: string }): Promise<CommandResult>;
  /** Returns stdout, and fails the test unless the exit code is 0. */
  succeed(args: string): Promise<string>;
  /** Runs `check` or `verify` with JSON output. */
  report(args: string): Promise<Report>;
  /** Fails the test unless the journals and plans of the runs exist and have no private key. */
  expectNoKeysInJournals(): void;
}

export function openCli(
  cluster: Cluster,
  place: Place = "with a kubeconfig",
  kubeconfig = join(cluster.directory, "kubeconfig"),
): Cli {
  const state = freshFolder();
  const start = (args: string, failpoint: string): Promise<CommandResult> => {
    if (place === "on the node")
      return cluster.ssh("m1", `PERENNIAL_FAILPOINT=${failpoint} perennial ${args}`);
    const selection =
      place === "with a kubeconfig"
        ? ["--kubeconfig", kubeconfig]
        : ["-f", join(cluster.directory, "cluster.yaml"), "--state-dir", state];
    return cluster.net([join(cluster.directory, "local/bin/perennial"), ...args.split(" "), ...selection], {
      env: { XDG_STATE_HOME: state, PERENNIAL_FAILPOINT: failpoint },
    });
  };
  const run: Cli["run"] = async (args, { failpoint = "" } = {}) => {
    const result = await start(args, failpoint);
    expect(result.out + result.err).not.toMatch(privateKey);
    return result;
  };
  return {
    run,
    succeed: async (args) => {
      const { code, out, err } = await run(args);
      expect(code, out + err).toBe(0);
      return out;
    },
    report: async (args) => {
      const { code, out, err } = await run(`${args} -o json`);
      expect([0, 3], out + err).toContain(code);
      const { findings, inCluster } = JSON.parse(out) as Report & { findings: readonly Finding[] };
      return { code, inCluster, alarms: findings.filter(({ severity }) => severity !== "info") };
    },
    expectNoKeysInJournals: () => {
      const directory = place === "on the node" ? cluster.path("m1", "/var/lib/perennial") : state;
      const files = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((file) =>
        /(journal\.jsonl|plan\.json)$/.test(file),
      );
      expect(files.length).toBeGreaterThan(1);
      for (const file of files)
        expect(readFileSync(join(directory, file), "utf8"), file).not.toMatch(privateKey);
    },
  };
}

/** Returns the path of a kubeconfig for a new service account in the namespace, which has only the given ClusterRoles. */
export async function createReader(
  cluster: Cluster,
  namespace: string,
  roles: readonly string[],
): Promise<string> {
  const account = `reader-${roles.join("-")}`.slice(0, 63);
  await cluster.kubectl(["-n", namespace, "create", "serviceaccount", account]);
  for (const role of roles) {
    const subject = `--serviceaccount=${namespace}:${account}`;
    await cluster.kubectl([
      "create",
      "clusterrolebinding",
      `${namespace}-${account}-${role}`,
      `--clusterrole=${role}`,
      subject,
    ]);
  }
  const token = (await cluster.kubectl(["-n", namespace, "create", "token", account])).trim();
  const admin = JSON.parse(await cluster.kubectl(["config", "view", "--raw", "-o", "json"])) as {
    users: readonly { name: string }[];
  };
  const path = join(freshFolder(), "kubeconfig");
  const users = admin.users.map(({ name }) => ({ name, user: { token } }));
  writeFileSync(path, JSON.stringify({ ...admin, users }), { mode: 0o600 });
  return path;
}
