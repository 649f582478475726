// Runs advice that needs a separate key rotation on a single-host lab.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { needs } from "../support/prerequisites.ts";
import {
  authenticate,
  isSignedBy,
  isTokenAccepted,
  killAt,
  perennial,
  read,
  readAdminLogin,
  readState,
  readStatus,
  root,
  send,
  snapshotFiles,
  target,
  useLab,
} from "../support/rotation-lab.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

describe("advice for a key rotation on a running node", needs("lab"), () => {
  useLab();

  it("replaces a lost CA key with the command that renew recommends", async () => {
    const beforeKeyLoss = readState();
    rmSync(join(root, "etc/kubernetes/pki/ca.key"));
    await typeAdvice("refusal externally-managed: perennial rotate", () =>
      runCli(["renew", "admin.conf", "--yes", ...target]),
    );
    const ca = new X509Certificate(read("pki/ca.crt"));
    expect(ca.checkPrivateKey(createPrivateKey(read("pki/ca.key")))).toBe(true);
    expect(isSignedBy(readAdminLogin().cert, ca.toString())).toBe(true);
    expect(isSignedBy(readAdminLogin().cert, beforeKeyLoss.signers["ca"])).toBe(false);
    expect(await readStatus()).toMatchObject({ isPaused: true, keys: ["ca"] });

    await perennial("rotate", "finish", "--yes");
    expect(await authenticate(beforeKeyLoss.admin)).toBe(401);
    expect((await send(readAdminLogin(), "/api/v1/nodes")).status).toBe(200);
    expect(Object.keys(snapshotFiles())).toEqual(Object.keys(beforeKeyLoss.files));
    expect(await readStatus()).toMatchObject({ isOpen: false });
    await perennial("verify");
  });

  it("repeats the restarts of a stage whose run had to be closed for a repair", async () => {
    const { saKey } = readState();
    await killAt("run.before-bounce", 1, ["rotate", "sa", "--finish", "--yes"]);
    writeFileSync(join(root, "etc/kubernetes/scheduler.conf"), "");

    await typeAdvice("error rotation-refused: perennial runs close", () => runCli(["resume", ...target]), {
      shell: (command) => localShell()(command.replace(" && ", " --yes && ")),
    });
    await perennial("renew", "--yes");
    expect(await perennial("resume")).toContain("Stage 1/6");

    expect(await isTokenAccepted(saKey)).toBe(false);
    expect(await isTokenAccepted(read("pki/sa.key"))).toBe(true);
    expect(await readStatus()).toMatchObject({ isOpen: false });
  });
});
