// Following a Job by polling the API.
import { describe, expect, it } from "vitest";
import { followJob, type JobEnd } from "../../src/app/target/follow-job.ts";
import type { Json } from "../../src/core/model/untrusted-json.ts";
import { errorOf } from "../support/errors.ts";
import { memoryCluster, refusal } from "../support/memory-cluster.ts";

const job = { metadata: { name: "renew", namespace: "mesh" } };

/** The API's state at one poll. */
interface Look {
  readonly conditions?: readonly Json[];
  readonly pods: readonly Json[];
  /** Logs by pod name. Absent until the kubelet has a log. */
  readonly logs?: Readonly<Record<string, string>>;
}

function pod(name: string, state: Json): Json {
  const status = { containerStatuses: [{ image: "perennial:1", state }] };
  const metadata = { name, namespace: "mesh", creationTimestamp: `2020-01-01T00:00:0${name.at(-1)}Z` };
  return { metadata, spec: { nodeName: "m1" }, status };
}

async function follow(probes: readonly Look[]): Promise<{ readonly end: JobEnd; readonly text: string }> {
  const { client } = memoryCluster();
  let at = 0;
  const now = (): Look => probes[Math.min(at, probes.length - 1)] ?? { pods: [] };
  const output: string[] = [];
  const end = await followJob(
    {
      ...client,
      get: async () => ({ ...job, status: { conditions: now().conditions ?? [] } }),
      async *pages() {
        yield now().pods;
      },
      text: async (path) => {
        const log = now().logs?.[/pods\/([^/]+)\/log$/.exec(path)?.[1] ?? ""];
        if (log === undefined) throw refusal(400, path);
        return log;
      },
    },
    job,
    {
      timer: {
        elapsedMs: () => at * 30_000,
        sleep: async () => void (at += 1),
      },
      signal: new AbortController().signal,
      onText: (text) => output.push(text),
    },
  );
  return { end, text: output.join("") };
}

const running = { running: {} };
const ended = (exitCode: number): Json => ({ terminated: { exitCode } });
const complete = [{ type: "Complete", status: "True" }];

describe("following a Job", () => {
  it("prints each log line once, including those of a replacement pod", async () => {
    const { end, text } = await follow([
      { pods: [pod("a1", { waiting: { reason: "ContainerCreating" } })] },
      { pods: [pod("a1", running)] },
      { pods: [pod("a1", running)], logs: { a1: "one\ntw" } },
      { pods: [pod("a1", ended(137)), pod("a2", running)], logs: { a1: "one\ntwo\n", a2: "three\n" } },
      {
        conditions: complete,
        pods: [pod("a2", ended(0)), pod("a1", ended(137))],
        logs: { a1: "one\ntwo\n", a2: "three\nfour" },
      },
    ]);
    expect(text).toBe("one\ntwo\nthree\nfour");
    expect(end).toEqual({ isComplete: true, exitCode: 0, reason: "" });
  });

  it("returns the result of the last pod", async () => {
    const failed = [{ type: "Failed", status: "True", reason: "BackoffLimitExceeded" }];
    const pods = [pod("a1", ended(1)), pod("a2", ended(4))];
    const { end } = await follow([{ conditions: failed, pods, logs: { a1: "", a2: "" } }]);
    expect(end).toEqual({ isComplete: false, exitCode: 4, reason: "BackoffLimitExceeded" });
  });

  it.each([
    [
      "an image that no node has",
      { waiting: { reason: "ErrImagePull", message: "not found" } },
      "ErrImagePull",
    ],
    [
      "a configuration that is refused",
      { waiting: { reason: "CreateContainerConfigError" } },
      "CreateContainerConfigError",
    ],
  ])("fails immediately for %s", async (_, state, reason) => {
    const error = await errorOf(follow([{ pods: [pod("a1", state)] }]));
    expect(error).toMatchObject({
      code: "job-not-started",
      params: { job: "renew", node: "m1", image: "perennial:1", reason },
    });
  });

  it("fails after a minute without a pod", async () => {
    expect(await errorOf(follow([{ pods: [] }]))).toMatchObject({
      code: "job-not-started",
      params: { namespace: "mesh", reason: "NoPod" },
    });
  });
});
