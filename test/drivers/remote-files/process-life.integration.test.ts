// Checking a lock holder's liveness through a shell gives the same results as checking it locally.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { checkRemoteLiveness } from "../../../src/drivers/ssh/process-liveness.ts";
import { parseStat, systemProcesses } from "../../../src/drivers/system/processes.ts";
import { openLocalShell, type ShellName } from "../../support/local-shell.ts";
import { needs } from "../../support/prerequisites.ts";

const self = systemProcesses({}).self();

describe.each<ShellName>(["dash", "bash", "busybox"])("a lock holder, checked with %s", (shell) => {
  const host = openLocalShell({ shell });
  afterAll(() => host.close());

  it("is alive while it runs, and dead after it exits", needs(shell), async () => {
    expect(await checkRemoteLiveness(host, self)).toBe("alive");
    const child = spawn(process.execPath, ["-e", "setInterval(() => {}, 1000)"], { stdio: "ignore" });
    await once(child, "spawn");
    const pid = child.pid ?? 0;
    const start = parseStat(readFileSync(`/proc/${pid}/stat`, "utf8"))?.start ?? "";
    const actor = { ...self, pid, processStart: start };
    expect(await checkRemoteLiveness(host, actor)).toBe("alive");
    child.kill("SIGKILL");
    await once(child, "exit");
    expect(await checkRemoteLiveness(host, actor)).toBe("dead");
    expect(await checkRemoteLiveness(host, { ...self, processStart: "1" })).toBe("dead");
    expect(await checkRemoteLiveness(host, { ...self, bootId: "earlier" })).toBe("dead");
    expect(await checkRemoteLiveness(host, { ...self, host: "laptop" })).toBe("unknown");
  });

  it(
    "is unknown if the record names no process, and no part of the record is executed",
    needs(shell),
    async () => {
      const mark = join(mkdtempSync(join(tmpdir(), "life-")), "mark");
      const hostile = JSON.parse(JSON.stringify({ ...self, pid: `1; touch ${mark}` }));
      expect(await checkRemoteLiveness(host, hostile)).toBe("unknown");
      expect(existsSync(mark)).toBe(false);
      expect(await checkRemoteLiveness(host, { ...self, pid: 0 })).toBe("unknown");
    },
  );
});
