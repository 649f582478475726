// Advice that depends on the working directory of the process.
import { spawnSync } from "node:child_process";
import { describe, expect, it } from "vitest";
import { builtCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";

describe("a control-plane node without a cluster file", () => {
  it("is not advised to run init if cluster.yaml exists", () => {
    const cwd = freshFolder();
    const args = [builtCli(), "--root", fixture("kubeadm-ha-expired/m3")];
    const next = () =>
      /^Next: .*/m.exec(spawnSync(process.execPath, args, { cwd, encoding: "utf8" }).stdout)?.[0];
    expect(next()).toMatch(/^Next: perennial init .*; then perennial renew -f cluster.yaml$/);
    expect(spawnSync(process.execPath, args.toSpliced(1, 0, "init"), { cwd }).status).toBe(0);
    expect(next()).toBe("Next: perennial renew -f cluster.yaml");
  });
});
