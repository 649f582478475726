// Two administrators operate a cluster of hardened hosts from the dashboard, in a real browser.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { button, confirmRollback, openDashboard, renewEarly, requestRollback } from "../web/two-approvers.ts";
import { startCluster } from "./cluster/cluster.ts";
import { expectReplaced, storedFiles } from "./cluster/stored-files.ts";
import { useCluster } from "./cluster/use-cluster.ts";

describe("a hardened cluster that requires two approvals", needs("cluster", "chromium"), () => {
  const getCluster = useCluster(startCluster);

  it("is renewed early by two users, neither of whom can roll it back alone", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.run(["harden"]);
    const directory = freshFolder();
    const text = readFileSync(join(cluster.directory, "cluster.yaml"), "utf8")
      .replace("ssh_config", join(cluster.directory, "ssh_config"))
      .replaceAll("{host:", "{user: ops, sudo: true, host:");
    expect(text).toContain("user: ops");
    writeFileSync(join(directory, "prod.yaml"), `${text}requiredApprovals: 2\n`);
    const { planner, approver } = await openDashboard(directory);
    await cluster.mark();
    const before = storedFiles(cluster);

    await renewEarly(planner, approver);
    const run = approver.url();
    await requestRollback(planner, run);
    await button(approver, "Reject request").click();
    await button(approver, "Roll back…").waitFor();
    await requestRollback(approver, run);
    await cluster.prove();
    expectReplaced(cluster, before, "pki/apiserver.crt");

    await confirmRollback(planner);
    expect(storedFiles(cluster)).toEqual(before);
    await cluster.prove();
  });
});
