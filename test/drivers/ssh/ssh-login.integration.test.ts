// The interactive steps of a login, against a real sshd.
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { generateMarkerToken } from "../../../src/drivers/ssh/local-host.ts";
import { openFrameShell } from "../../../src/drivers/ssh/open-frame-shell.ts";
import { openSshHost } from "../../../src/drivers/ssh/open-ssh-host.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { needs } from "../../support/prerequisites.ts";
import { startSshd } from "../../support/sshd.ts";

const { signal } = new AbortController();

async function open(hostKey: "unknown" | "other") {
  const sshd = await startSshd({ hostKey });
  const reach = {
    kind: "ssh",
    host: sshd.alias,
    user: null,
    port: null,
    identityFile: null,
    jump: null,
    sshConfig: null,
    sudo: false,
  } as const;
  const host = openSshHost({ name: "m2", reach, sshConfig: sshd.config });
  onTestFinished(async () => {
    await host.close();
    await sshd.stop();
  });
  return { sshd, host, readKnown: () => readFileSync(sshd.knownHosts, "utf8") };
}

describe("a login", needs("ssh-server"), () => {
  it("stores a host key only if it has the confirmed fingerprint, and sends no credentials for that", async () => {
    const { sshd, host, readKnown } = await open("unknown");
    await host.storeHostKey(sshd.fingerprint.slice(0, -1));
    expect(readKnown()).toBe("");
    await host.storeHostKey(sshd.fingerprint);
    expect(sshd.log()).not.toContain("publickey");
    await expect(host.logIn(signal)).resolves.toBeUndefined();
  });

  it("never replaces a known key", async () => {
    const { sshd, host, readKnown } = await open("other");
    const before = readKnown();
    await host.storeHostKey(sshd.fingerprint);
    expect(readKnown()).toBe(before);
  });

  it("passes its failure to the next call, and only to that one", async () => {
    const { sshd, host } = await open("unknown");
    await expect(host.logIn(signal)).rejects.toMatchObject({ code: "host-key-unknown" });
    await host.storeHostKey(sshd.fingerprint);
    await expect(host.sh(":")).rejects.toMatchObject({ code: "host-key-unknown" });
    expect(await host.sh(":")).toMatchObject({ code: 0 });
  });
});

it("does not count the time at the password prompt toward the deadline", async () => {
  const bin = freshFolder();
  writeFileSync(`${bin}/sudo`, '#!/bin/sh\nprintf %s "$3" >&2; read -r _; shift 3; exec "$@"\n', {
    mode: 0o755,
  });
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const password = vi.fn(async () => {
    await vi.advanceTimersByTimeAsync(60_000);
    return "secret";
  });
  const shell = await openFrameShell({
    markerToken: generateMarkerToken(),
    start: (code) => spawn("sh", ["-c", code], { env: { PATH: `${bin}:/usr/bin:/bin` } }),
    timeoutMs: 30_000,
    sudo: { password },
  });
  shell.drop();
  expect(password).toHaveBeenCalledOnce();
});
