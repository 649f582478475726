import { describe, expect, it } from "vitest";
import { awaitVolumes } from "../../src/engine/steps/reconfigure/await-volumes.ts";

interface Outcome {
  readonly reason: string | null;
  readonly seconds: number;
}

/** `lags` has the seconds after which each kubelet's cache is current, or null if its volumes cannot be read. */
async function wait(lags: Readonly<Record<string, number | null>>): Promise<Outcome> {
  let seconds = 0;
  const volumes = new Map(Object.entries(lags).map(([node, lag]) => [node, lag === null ? null : "old"]));
  const reason = await awaitVolumes(
    {
      api: {
        timer: { elapsedMs: () => seconds * 1000, sleep: async (ms) => void (seconds += ms / 1000) },
        async refreshVolumes(pods) {
          for (const { name } of pods) if (seconds >= (lags[name] ?? Infinity)) volumes.set(name, "new");
        },
      },
      readText: async (node) => volumes.get(node) ?? null,
      signal: undefined,
    },
    Object.keys(lags).map((node) => ({ node, namespace: "kube-system", name: node, uid: node })),
    { name: "kube-proxy", files: new Map([["kubeconfig.conf", "new"]]) },
  );
  return { reason: reason && String(reason), seconds };
}

describe("awaitVolumes", () => {
  it("refreshes the volumes until the slowest kubelet has the change", async () => {
    expect(await wait({ m1: 0, w1: 50 })).toEqual({ reason: null, seconds: 52 });
  });

  it("names a kubelet that keeps the old content", async () => {
    expect((await wait({ m1: null, w1: Infinity })).reason).toContain("w1");
  });

  it("waits as long as a cache can lag if a volume cannot be read", async () => {
    expect(await wait({ m1: 0, w1: null })).toEqual({ reason: null, seconds: 120 });
  });
});
