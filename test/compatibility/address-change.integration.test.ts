// An address change that a release left unfinished still opens, resumes and rolls back, on the etcd data that it left behind.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { builtCli } from "../support/cli.ts";
import { needs } from "../support/prerequisites.ts";
import { snapshotTree } from "../support/tree.ts";
import { configurationPaths, moves, onCluster, recordAddressSurface, startHosts } from "./moved-hosts.ts";
import { outputOf } from "./running-node.ts";
import { brokenPromises } from "./surface.ts";
import { releasesSince, surfaceIn, unpackRelease } from "./unpack-released.ts";

const patience = { timeout: 300_000, interval: 1000 };

function listFiles(directory: string): unknown {
  return moves.map(({ node }) => configurationPaths.map((path) => snapshotTree(join(directory, node, path))));
}

describe.each(releasesSince("47e9bc97"))(
  "an interrupted address change of %s",
  needs("lab-hosts", "mounts", "iptables"),
  (release) => {
    async function open() {
      const directory = join(unpackRelease(release, "address"), "address");
      const { run, shell, etcdctl, stop } = await startHosts(directory, builtCli(), "to");
      onTestFinished(stop);
      const listPeers = () =>
        etcdctl("member", "list")
          .match(/[\d.]+(?=:2380)/g)
          ?.toSorted();
      const listRedirected = () =>
        moves.filter(({ node }) => shell(node, "iptables-save -t nat").includes("DNAT"));
      // The killed process left its redirects behind.
      for (const { node } of moves)
        shell(node, `iptables-restore <<EOF\n${readFileSync(join(directory, `${node}.rules`), "utf8")}EOF`);
      expect(listRedirected()).toEqual(moves);
      await expect.poll(() => moves.filter(({ to }) => listPeers()?.includes(to)), patience).toHaveLength(1);

      async function expectEnded(state: string, address: "from" | "to"): Promise<void> {
        expect(JSON.parse(outputOf(await run(["runs", "list", ...onCluster, "-o", "json"])))).toMatchObject([
          { state },
        ]);
        expect(listRedirected()).toEqual([]);
        // This read needs a quorum.
        await expect.poll(() => etcdctl("get", "written"), patience).toContain("before the move");
        expect(listPeers()).toEqual(moves.map((move) => move[address]));
      }
      return { directory, run, shell, expectEnded };
    }

    it("is reported as before, and resumed until etcd needs no redirects", async () => {
      const { directory, run, expectEnded } = await open();
      expect(brokenPromises(surfaceIn(directory), await recordAddressSurface(run))).toEqual([]);
      outputOf(await run(["resume", "--break-lock", ...onCluster]));
      await expectEnded("succeeded", "to");
    });

    it("is rolled back to files and peer URLs that work with the old addresses", async () => {
      const { directory, run, shell, expectEnded } = await open();
      outputOf(await run(["rollback", "--yes", "--break-lock", ...onCluster]));
      expect(listFiles(directory)).toEqual(listFiles(join(directory, "before")));
      // etcd compares the source address of a peer with its certificate.
      for (const { node, from } of moves)
        shell(
          node,
          `ip address add ${from}/32 dev eth0 && ip route replace 198.18.0.0/24 dev eth0 src ${from}`,
        );
      await expectEnded("rolled-back", "from");
    });
  },
);
