// Two users in a real browser, with the real daemon and commands on a node's files.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, it } from "vitest";
import { controlPlane } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { button, confirmRollback, openDashboard, renewEarly, requestRollback } from "./two-approvers.ts";

it(
  "renews early and rolls back only with the approvals of two current users",
  needs("chromium"),
  async () => {
    const [directory, files, root] = [freshFolder(), join(freshFolder(), "web"), await controlPlane()];
    const script = JSON.stringify(resolve(import.meta.dirname, "../../scripts/bundle-page.mjs"));
    execFileSync(process.execPath, [
      "--input-type=module",
      "-e",
      `import { bundlePage } from ${script}; await bundlePage(${JSON.stringify(files)});`,
    ]);
    const file = {
      apiVersion: "perennial/v1",
      kind: "Cluster",
      name: "prod",
      requiredApprovals: 2,
      nodes: [{ name: "m1", root }],
    };
    writeFileSync(join(directory, "prod.yaml"), JSON.stringify(file));
    const readCertificate = (): string =>
      readFileSync(join(root, "etc/kubernetes/pki/apiserver.crt"), "utf8");
    const original = readCertificate();
    const { planner, approver, webConfig } = await openDashboard(directory, files);

    await renewEarly(planner, approver);
    const run = approver.url();
    const shownId = (await approver.locator(".crumb").innerText()).split(" / ").at(-1);
    await planner.goto(`/runs/${shownId}`);
    await planner.waitForURL(run);
    await requestRollback(planner, run);
    await button(approver, "Confirm rollback").waitFor();
    const users = readFileSync(webConfig, "utf8");
    writeFileSync(webConfig, users.replace("planner: admin", "planner: viewer"));
    await button(approver, "Roll back…").waitFor();
    await requestRollback(approver, run);
    expect(readCertificate()).not.toBe(original);

    writeFileSync(webConfig, users);
    await expect
      .poll(() => planner.evaluate("fetch('/api/session').then((response) => response.json())"))
      .toMatchObject({ role: "admin" });
    await confirmRollback(planner);
    expect(readCertificate()).toBe(original);
  },
);
