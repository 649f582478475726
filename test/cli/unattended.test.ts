// `renew --unattended`, and the conditions for mentioning the timer that runs it.
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { Place } from "../../src/app/target/place.ts";
import { lacksRenewalTimer } from "../../src/cli/operation/timer-hint.ts";
import { findUnattendedRisk } from "../../src/core/plan/renew/unattended.ts";
import { systemProcesses } from "../../src/drivers/system/processes.ts";
import { runCli } from "../support/cli.ts";
import { expiredMaster, on, runsOf, wholeTree } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { typeAdvice } from "../support/type-advice.ts";

const unattended = ["renew", "--unattended"];

async function renewedNode(): Promise<string> {
  const root = expiredMaster();
  expect((await on(root, "renew", "--yes", "--key-algorithm", "ECDSA-P256")).code).toBe(0);
  return root;
}

function writeLock(root: string, state: "held" | "free"): void {
  const directory = join(root, "var/lib/perennial/lock");
  mkdirSync(directory, { recursive: true });
  const record = { token: 9, state, holder: systemProcesses().self(), sinceAt: Date.now(), what: "renew" };
  writeFileSync(join(directory, "00000009"), JSON.stringify(record));
}

describe("an unattended renewal", () => {
  it.each([
    [["outage-order"], "outage"],
    [["outage-order", "clock-ahead"], "clock"],
    [["members-together"], "other-nodes"],
    [["reconstructed"], "inferred-names"],
    [["manifest-returned"], "manifest"],
    [["authority-due", "api-interrupted"], null],
  ] as const)("with the notices %j has the risk %s", (codes, risk) => {
    expect(findUnattendedRisk(codes.map((code) => ({ code })))).toBe(risk);
  });

  it.each(["--accept-outage", "--accept-clock", "--break-lock", "--resume"])("rejects %s", async (flag) => {
    const { code, err } = await on(expiredMaster(), ...unattended, flag);
    expect(code).toBe(2);
    expect(err).toContain(flag);
  });

  it("does not renew a CA", async () => {
    const root = await renewedNode();
    const before = wholeTree(root);
    const refused = await on(root, ...unattended, "--ca", "ca", "-o", "json");
    await typeAdvice("error unattended-refused: perennial plan", refused);
    expect(wholeTree(root)).toEqual(before);
  });

  it("exits with 3 if a CA is due, unlike --yes", needs("openssl"), async () => {
    const root = await renewedNode();
    const cwd = join(root, "etc/kubernetes/pki");
    const args = "x509 -in front-proxy-ca.crt -signkey front-proxy-ca.key -days 20".split(" ");
    writeFileSync(join(cwd, "front-proxy-ca.crt"), execFileSync("openssl", args, { cwd }));
    const { code, err } = await on(root, "renew", "--yes");
    expect(code, err).toBe(0);
    expect(await on(root, ...unattended)).toMatchObject({ code: 3 });
  });

  it("plans again if another run takes the lock first", async () => {
    const root = await renewedNode();
    let plans = 0;
    const { code, err } = await runCli([...unattended, "apiserver", "--root", root], {
      onOut: (text) => text.includes("sha256:") && ++plans === 1 && writeLock(root, "held"),
      onErr: (text) => text.includes(`PID ${process.pid}`) && writeLock(root, "free"),
    });
    expect({ code, plans }, err).toEqual({ code: 0, plans: 2 });
    expect(await runsOf(root)).toHaveLength(2);
  });

  it("can be stopped while it waits", async () => {
    const root = expiredMaster();
    writeLock(root, "held");
    const controller = new AbortController();
    const { code } = await runCli([...unattended, "--root", root], {
      signal: controller.signal,
      onErr: () => controller.abort("SIGTERM"),
    });
    expect(code).toBe(143);
  });
});

describe("the hint about the timer", () => {
  const systemd = "/run/systemd/system";
  const node = { isLocal: true, root: "/" };

  it.each([
    ["applies to a node with systemd", node, [systemd], true],
    ["is omitted without systemd", node, [], false],
    ["is omitted with the timer", node, [systemd, "/etc/systemd/system/perennial-renew.timer"], false],
    ["is omitted with the daemon", node, [systemd, "/etc/systemd/system/perennial.service"], false],
    ["is omitted on a workstation", { root: "/" }, [systemd], false],
    ["is omitted for a copy of a node", { ...node, root: "/copy" }, [systemd], false],
  ])("%s", (_, place, paths: string[], expected) => {
    expect(lacksRenewalTimer({ places: [place as Place] }, (path) => paths.includes(path))).toBe(expected);
  });
});
