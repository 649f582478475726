// Runs the next step of `diagnose` with kubectl.
import { expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";
import { needs } from "../support/prerequisites.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

const untrusted = "x509: certificate signed by unknown authority";
const diagnosing = (root: string, line: string) => () =>
  runCli(["diagnose", "-", "--root", root, "-o", "json"], { input: Buffer.from(line) });

it("kubectl's own kubeconfig is shown with its certificates", needs("kubectl"), async () => {
  const root = await controlPlane();
  const shell = (command: string) =>
    localShell()(`export KUBECONFIG=${root}/etc/kubernetes/admin.conf; ${command}`);
  const line = `Unable to connect to the server: ${untrusted}`;
  const shown = await typeAdvice("step client-config: kubectl", diagnosing(root, line), { shell });
  expect(shown).toContain("kubernetes-admin");
  expect(shown).not.toMatch(/PRIVATE KEY-----|LS0tLS1/);
});
