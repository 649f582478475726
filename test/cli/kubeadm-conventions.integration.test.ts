// The name that the tool uses for itself depends on how its process was started.
import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { runCli, builtCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";

describe("the tool's own name", () => {
  it("is used in advised commands, and does not alter the operator's own text", async () => {
    const root = await controlPlane();
    const reason = "perennial check found it";
    await runCli(["renew", "apiserver", "--root", root, "--yes", "--reason", reason]);
    const program = resolve(import.meta.dirname, "../../bin/perennial");
    const env = { PATH: "/usr/bin:/bin", PERENNIAL_CALLED: program };
    const call = (...args: string[]) =>
      spawnSync(process.execPath, [builtCli(), ...args, "--root", root], { env, encoding: "utf8" });
    expect(call("runs", "show", "last", "-o", "json").stdout).toContain(JSON.stringify(reason));
    expect(call("runs", "show", "unknown").stderr).toContain(`: ${program} runs list --root ${root}
`);
  });
});
