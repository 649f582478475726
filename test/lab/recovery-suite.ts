// One command renews three control-plane nodes and a worker over real SSH: a rolling renewal while they are
// healthy, and a recovery after everything has expired.
import { appendFileSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { type CaTeam, caTeamOf, signOne } from "../support/ca-team.ts";
import { anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { type ProcessResult, spawnCli } from "../support/cli.ts";
import { statusOf, stored } from "../support/hosts-lab.ts";
import { withInjectedFailure } from "../support/inject-failure.ts";
import { needs } from "../support/prerequisites.ts";
import { typeAdvice } from "../support/type-advice.ts";

const masters = ["m1", "m2", "m3"] as const;
const long = 900_000;

const stateOf = (dir: string): string => join(dirname(dir), "state");

function perennial(dir: string, ...words: readonly string[]): Promise<ProcessResult> {
  return spawnCli([...words, "-f", join(dir, "cluster.yaml"), "--state-dir", stateOf(dir)]);
}

function serials(dir: string, path: string): readonly string[] {
  return masters.map((host) => stored(dir, host, path).serialNumber);
}

/** Both teams share one directory of CSRs and one of signed certificates. */
function shared({ requests, answers }: CaTeam): Pick<CaTeam, "requests" | "answers"> {
  return { requests, answers };
}

/** Lists the files that a host stores for the cluster's runs. */
function kept(dir: string, host: string): readonly string[] {
  const clusters = join(dir, host, "var/lib/perennial/clusters");
  const runs = readdirSync(clusters).map((cluster) => join(clusters, cluster, "runs"));
  return runs.flatMap((directory) =>
    readdirSync(directory).flatMap((run) => readdirSync(join(directory, run))),
  );
}

export function describeRolls(dir: string): void {
  describe("three control-plane nodes over SSH", () => {
    it(
      "are renewed node by node between gates, and every listener is verified",
      { timeout: long },
      async () => {
        const before = serials(dir, "apiserver.crt");
        const { code, out, err } = await perennial(dir, "renew", "--all", "--yes", "--verbose");
        expect({ code, err }).toEqual({ code: 0, err: "" });
        for (const host of masters) expect(out).toContain(`[roll] ${en.live.events.node["node-done"](host)}`);
        expect(out.match(messagePattern(`[check] ${en.live.events.gate("stable", 3)}`, "g"))).toHaveLength(6);
        expect(out).not.toContain(en.live.events.process.stopping("etcd"));
        const after = serials(dir, "apiserver.crt");
        for (const [index] of masters.entries()) expect(after[index]).not.toBe(before[index]);
        expect((await statusOf(dir)).etcd).toMatchObject({ hasQuorum: true });
        // Old keys stay where they were, and every node has a copy of the journal.
        for (const host of masters) expect(kept(dir, host)).toEqual(["before", "journal.jsonl", "plan.json"]);
      },
    );

    it(
      "all have their etcd members queried when only one is renewed, and the others are not written to",
      { timeout: long },
      async () => {
        const before = new Map(masters.map((host) => [host, kept(dir, host)]));
        const { code, out, err } = await perennial(dir, "renew", "m2/scheduler.conf", "--yes", "--verbose");
        expect({ code, err }).toEqual({ code: 0, err: "" });
        expect(out.match(messagePattern(`[check] ${en.live.events.gate("stable", 3)}`, "g"))).toHaveLength(2);
        for (const [host, files] of before) expect(kept(dir, host).length > files.length).toBe(host === "m2");
      },
    );

    it.each(["error workers-failed: perennial rollback", "error workers-failed: perennial resume"] as const)(
      "have a worker whose file another process writes concurrently: %s",
      { timeout: long },
      async (advice) => {
        const path = join(dir, "w1/var/lib/kubelet/pki/kubelet-client-current.pem");
        const before = readFileSync(path);
        const words = [
          "renew",
          "w1/kubelet.conf",
          "--yes",
          "-f",
          join(dir, "cluster.yaml"),
          "--state-dir",
          stateOf(dir),
        ];
        const query = withInjectedFailure(words, "run.before-swap", () => appendFileSync(path, "\n"));
        await typeAdvice(advice, query, { first: () => writeFileSync(path, before) });
        expect(readFileSync(path).equals(before)).toBe(advice.endsWith("rollback"));
      },
    );
  });
}

/** Expects a lab whose certificates have expired. */
export function describeRecovery(dir: string): void {
  describe("three control-plane nodes over SSH after an outage", () => {
    it("are recovered with an external CA", { ...needs("openssl"), timeout: long }, async () => {
      const teams = {
        ca: caTeamOf(join(dir, "m1")),
        "etcd-ca": caTeamOf(join(dir, "m1"), "etcd/ca"),
      } as const;
      for (const host of ["m2", "m3"])
        for (const key of ["ca.key", "etcd/ca.key"]) rmSync(join(dir, host, "etc/kubernetes/pki", key));
      const response = await perennial(dir, "csr", "generate", "--out", teams.ca.requests, "-o", "json");
      expect(response).toMatchObject({ code: 0, err: "" });
      const { requests } = JSON.parse(response.out) as {
        readonly requests: readonly {
          readonly node: string;
          readonly file: string;
          readonly authority: string;
        }[];
      };
      expect(new Set(requests.map(({ node }) => node))).toEqual(new Set([...masters, "w1"]));
      for (const { file, authority } of requests) {
        const team = { ...(authority === "ca" ? teams.ca : teams["etcd-ca"]), ...shared(teams.ca) };
        signOne(team, basename(file, ".csr"));
      }
      const { code, out, err } = await perennial(dir, "csr", "install", teams.ca.answers, "--yes");
      expect({ code, err }).toEqual({ code: 0, err: "" });
      expect(out).toContain(`[issue] ${en.runs.events.phases.install(requests.length)}`);
      expect(out).toMatch(messagePattern(`[check] ${en.live.events.gate("quorum", anyValue)}`));
      const now = await statusOf(dir);
      expect(now.etcd).toMatchObject({ hasQuorum: true });
      expect(now.apiServers).toMatchObject({ healthy: 3 });
      expect(now.workers).toMatchObject({ count: 1, ready: 1 });
      for (const host of [...masters, "w1"])
        expect(readdirSync(join(dir, host, "var/lib/perennial/pending", host))).toEqual([]);
    });
  });
}
