// A key rotation that is killed in every stage, on a cluster that must keep serving.
import { describe, expect, it } from "vitest";
import { type RotationStage, rotationStages } from "../../src/core/model/plan/key-rotation.ts";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { describeLoad, findViolations, type Violation } from "./cluster/load-report.ts";
import { storedFiles } from "./cluster/stored-files.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { perennial, startPerennial, tryPerennial } from "./cluster/workstation.ts";

const rotate = "rotate all --finish --restart-workloads --yes";
const rollBack = "rollback last --trust-old-keys --restart-workloads --yes";
/** A reboot takes an etcd member and an API server away without warning, so the clients need time to notice. */
const maxGapMs = 15_000;

interface Event {
  readonly type: string;
  readonly stage?: string;
}

/** Runs the command, and sends it SIGKILL at the first event for which `isDue` is true. It gets the earlier events too. */
async function kill(
  cluster: Cluster,
  words: string,
  isDue: (event: Event, earlier: readonly Event[]) => boolean,
): Promise<void> {
  const events: Event[] = [];
  const running = startPerennial(cluster, `${words} -o json`, {
    onLine: (line) => {
      const event = JSON.parse(line) as Event;
      if (isDue(event, events)) void running.stop("SIGKILL");
      events.push(event);
    },
  });
  const { code, err } = await running.result;
  expect(code, `perennial ${words} was not killed\n${err}`).toBe(-1);
}

/** Kills the command when one node has completed the stage, and the next one has replaced its files and restarts a process. */
async function killInStage(cluster: Cluster, words: string, stage: RotationStage): Promise<void> {
  if (stage === "close") {
    const env = { PERENNIAL_FAILPOINT: "run.after-remove:2" };
    return expect((await tryPerennial(cluster, words, { env })).code).toBe(-1);
  }
  await kill(cluster, words, ({ type }, earlier) => {
    const start = earlier.findLastIndex((event) => event.type === "rotation-stage-started");
    const isInStage = earlier[start]?.stage === stage;
    return (
      isInStage && type === "process" && earlier.slice(start).some((event) => event.type === "node-done")
    );
  });
}

function listFiles(cluster: Cluster): readonly string[] {
  return Object.entries(storedFiles(cluster)).flatMap(([host, tree]) =>
    Object.entries(tree).map(([path, entry]) => `${host} ${path} ${entry}`),
  );
}

describe("an interrupted key rotation", needs("cluster"), () => {
  const getCluster = useCluster(startCluster);

  it("is rolled back and resumed in every stage", { timeout: 3_600_000 }, async () => {
    const cluster = await getCluster();
    await cluster.mark();
    const before = listFiles(cluster);

    const load = await cluster.underLoad(async () => {
      // Only the interrupted stage is rolled back, because the completed ones are undone at the end anyway.
      for (const stage of rotationStages) {
        await killInStage(cluster, stage === "trust" ? rotate : "resume", stage);
        if (stage === "trust") await perennial(cluster, rollBack);
        else await kill(cluster, rollBack, ({ type }) => type === "rotation-stage-rolled-back");
        await killInStage(cluster, rotate, stage);
        if (stage === "clients") await cluster.reboot("m2");
      }
      await perennial(cluster, "resume");
      await cluster.prove({ rolled: [] });
      await perennial(cluster, rollBack);
    });

    console.log(describeLoad(load));
    expect(listFiles(cluster)).toEqual(before);
    await cluster.prove();
    // The power cut is no rolling restart, so the rules about stops do not apply.
    const rules = new Set<Violation["rule"]>(["no-writes", "lost-write", "rejected", "long-gap"]);
    expect(findViolations(load, { maxGapMs }).filter(({ rule }) => rules.has(rule))).toEqual([]);
  });

  it("continues after the repair of files that were damaged meanwhile", async () => {
    const cluster = await getCluster();
    await cluster.mark();
    await killInStage(cluster, "rotate ca --finish --restart-workloads --yes", "trust");
    await cluster.exec("w1", "rm $(realpath /var/lib/kubelet/pki/kubelet-client-current.pem)");

    const refused = await tryPerennial(cluster, "resume");

    expect(refused.code, refused.err).toBe(4);
    expect(refused.err).toContain("w1:/var/lib/kubelet/pki/kubelet-client-current.pem");
    await perennial(cluster, `${/runs close \S+/.exec(refused.err)?.[0]} --yes`);
    await perennial(cluster, "renew --yes");
    await perennial(cluster, "resume");
    await cluster.prove({ rolled: ["ca"] });
  });
});
