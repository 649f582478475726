// Runs the Host contract against local shells: dash, bash as sh, and busybox.
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import { describeHost } from "../../contract/host-contract.ts";
import { failureOf } from "../../support/failures.ts";
import { describeShells } from "../../support/local-shell.ts";

const directory = mkdtempSync(join(tmpdir(), "shells-"));
/** bash behaves differently when invoked as sh, as on CentOS. */
const bashAsSh = join(directory, "sh");
symlinkSync("/bin/bash", bashAsSh);
afterAll(() => rmSync(directory, { recursive: true }));

const commands = { dash: ["dash"], bash: [bashAsSh], busybox: ["busybox", "sh"] } as const;

describeShells(["dash", "bash", "busybox"], "with %s", (name) => {
  describeHost(name, () => {
    const host = openLocalHost({ name: "here", shell: commands[name] });
    return Promise.resolve({ host, close: () => host.close() });
  });
});

describe("a local shell", () => {
  it("fails with host-unfit if the shell does not exist", async () => {
    const host = openLocalHost({ name: "bare", shell: ["/nonexistent/sh"] });
    expect(await failureOf(host.sh(":"))).toMatchObject({ code: "host-unfit", missing: ["sh"] });
    await host.close();
    expect(await failureOf(host.sh(":"))).toEqual({
      code: "host-lost",
      host: "bare",
      reason: "it was closed",
    });
  });

  it("is unaffected by TMOUT, IFS and environment variables named like the loop's variables", async () => {
    const env = {
      PATH: process.env["PATH"],
      TMOUT: "1",
      IFS: "abc",
      w: "x",
      l: "y",
      CDPATH: "/tmp",
      LC_ALL: "de_DE.UTF-8",
    };
    const host = openLocalHost({ name: "here", shell: [bashAsSh], env, shells: 1 });
    const pid = (await host.sh("echo $$")).stdout;
    await new Promise((resolve) => setTimeout(resolve, 1200));
    expect((await host.sh("echo $$")).stdout).toEqual(pid);
    await host.close();
  });
});
