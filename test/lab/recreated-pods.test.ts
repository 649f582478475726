import { describe, expect, it } from "vitest";
import { arePodsRecreated } from "../../src/lab/expire.ts";

describe("the wait of `lab expire` for its pods", () => {
  const old = new Set(["old-etcd", "old-api"]);
  const crashedApiServer = { sandboxId: "api", state: "exited" } as const;
  const apiServer = { sandboxId: "api", state: "running" } as const;

  it("ends when every new pod has started a container, even one that has exited", () => {
    expect(arePodsRecreated(old, [crashedApiServer, { sandboxId: "etcd", state: "running" }])).toBe(true);
  });

  it("does not count a restarted API server as the missing etcd", () => {
    expect(arePodsRecreated(old, [crashedApiServer, apiServer])).toBe(false);
  });

  it("does not count a container that was only created", () => {
    expect(arePodsRecreated(old, [apiServer, { sandboxId: "etcd", state: "created" }])).toBe(false);
  });

  it("does not count a container of an old pod", () => {
    expect(arePodsRecreated(old, [apiServer, { sandboxId: "old-etcd", state: "running" }])).toBe(false);
  });
});
