// Checks the scripts of the cluster harness (test/e2e/cluster) with shellcheck.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { needs } from "./support/prerequisites.ts";

const harness = join(import.meta.dirname, "e2e/cluster");

describe.each(["ha.sh", "tos.sh", "tkestack.sh"])("%s", (name) => {
  it("passes shellcheck, with the files that it sources", needs("shellcheck"), () => {
    const result = spawnSync("shellcheck", ["--external-sources", "--check-sourced", join(harness, name)]);
    expect({ status: result.status, out: String(result.stdout) }).toEqual({ status: 0, out: "" });
  });
});
