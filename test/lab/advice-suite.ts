// Runs the advice of failed or refused runs on a running host. Each test leaves the host healthy.
import { appendFileSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { certificatePem, keyPem, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { verifyEn } from "../../src/report/catalog/verify/en.ts";
import { anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { runCli, spawnCli } from "../support/cli.ts";
import { authorityIn, day, pki, today } from "../support/control-plane.ts";
import { withInjectedFailure } from "../support/inject-failure.ts";
import { typeAdvice } from "../support/type-advice.ts";

export function describeAdvice(root: string): void {
  const live = (...words: readonly string[]) => [...words, "--root", root, "--probe"];
  const renewal = live("renew", "scheduler.conf", "--yes");

  /** A file is removed at the failpoint and restored before the advice is run. */
  function without(name: string, point: string, words = renewal) {
    const [path, aside] = [join(root, "etc/kubernetes", name), join(root, "aside")];
    return async () => {
      const result = await withInjectedFailure(words, point, () => renameSync(path, aside), 100)();
      renameSync(aside, path);
      const verified = async () => (await runCli(live("verify", "-o", "json"))).out;
      await expect.poll(verified, { interval: 500 }).not.toContain("process-down");
      return result;
    };
  }

  /** A run that has replaced an expired certificate stays open when it fails. No process reads this one. */
  async function expireOne(): Promise<void> {
    const validity = { notBefore: today - 2 * day, notAfter: today - day };
    const request = { commonName: "kube-etcd-healthcheck-client", usages: ["clientAuth"] } as const;
    const pair = await makeLeaf(authorityIn(root, "etcd/ca"), "ECDSA-P256", { ...request, ...validity });
    writeFileSync(pki(root, "etcd/healthcheck-client.crt"), certificatePem(pair));
    writeFileSync(pki(root, "etcd/healthcheck-client.key"), keyPem(pair));
  }

  describe("advice on a running host", () => {
    afterEach(async () => {
      const verify = () => runCli(live("verify"));
      await expect.poll(verify, { interval: 500 }).toMatchObject({ code: 0 });
    });

    it("verifies the host", async () => {
      const output = await typeAdvice("error needs-probe: perennial verify", () =>
        runCli(["verify", "--root", root]),
      );
      const [, verified] = messagePattern(verifyEn.summary(anyValue, 0, anyValue)).exec(output) ?? [];
      expect(Number(verified), output).toBeGreaterThan(0);
    });

    it.each([
      "error probe-needed: perennial resume",
      "error probe-needed: perennial rollback, perennial renew",
    ] as const)("closes a run that was killed: %s", async (advice) => {
      await spawnCli(renewal, { PERENNIAL_FAILPOINT: "run.after-all-staged" });
      await typeAdvice(advice, () => runCli(["resume", "--root", root]));
    });

    it.each([
      [
        "error bounce-failed: tail, perennial diagnose, perennial resume",
        "controller-manager.conf",
        "run.before-bounce",
      ],
      ["error bounce-failed: perennial rollback", "controller-manager.conf", "run.before-bounce"],
      ["error live-proof-failed: perennial verify, perennial resume", "admin.conf", "run.before-prove-live"],
      ["error live-proof-failed: perennial rollback", "admin.conf", "run.before-prove-live"],
    ] as const)("closes a run that failed: %s", async (advice, name, point) => {
      await expireOne();
      await typeAdvice(advice, without(name, point, live("renew", name, "etcd-healthcheck-client", "--yes")));
      if (advice.endsWith("rollback")) await runCli(["renew", "--yes", "--root", root]);
    });

    it("gives the controller-manager one certificate to sign with", async () => {
      const alone = readFileSync(pki(root, "ca.crt"));
      appendFileSync(pki(root, "ca.crt"), readFileSync(pki(root, "etcd/ca.crt")));
      const plan = () => runCli(live("plan", "controller-manager.conf"));
      await typeAdvice("refusal signing-bundle: awk", plan);
      expect(await plan()).toMatchObject({ code: 0 });
      writeFileSync(pki(root, "ca.crt"), alone);
    });

    it("finishes a rollback whose process did not restart", async () => {
      await runCli(renewal);
      const undoing = without(
        "manifests/kube-scheduler.yaml",
        "rollback.before-rebounce",
        live("rollback", "last", "--yes"),
      );
      await typeAdvice("error rebounce-failed: tail, perennial resume", undoing);
    });
  });
}
