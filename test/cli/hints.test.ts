// The CLI accepts every command that a hint advises, whatever the arguments of the original call.
// Object.entries returns the codes as strings.
/* oxlint-disable typescript/no-unsafe-type-assertion */
import type { Command } from "commander";
import { describe, expect, it } from "vitest";
import { createProgram } from "../../src/cli/program.ts";
import type { Io } from "../../src/cli/terminal/io.ts";
import type { AnyFinding, FindingCode } from "../../src/core/model/checks/finding.ts";
import { AppError, type ErrorCode } from "../../src/core/model/errors.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { renderError } from "../../src/report/text/error-text.ts";
import { toolCommand } from "../../src/report/tool-command.ts";
import { finding, validAt } from "../report/check-samples.ts";
import { errorSamples, findingSamples } from "../report/samples.ts";

const nodeArgs = [
  "--root",
  "/mnt/m1",
  "--profile",
  "kubeadm",
  "--set",
  "a=b",
  "--probe",
  "--runtime",
  "docker",
];
const clusterArgs = ["-f", "c.yaml", "-k", "-K", "--no-probe", "--state-dir", "/srv/state"];

/** Nothing is executed. Only the syntax of the command line is checked. */
const io = { lang: "en", out: () => {}, err: () => {} } as unknown as Io;

function withoutActions(command: Command): void {
  command.exitOverride().action(() => {});
  for (const one of command.commands) withoutActions(one);
}

/** Returns the CLI's error for a command, or null if the CLI accepts it. */
async function refusalOf(line: string): Promise<string | null> {
  const args = line.match(/'[^']*'|\S+/g) ?? [];
  const program = createProgram(io, () => {});
  withoutActions(program);
  try {
    await program.parseAsync(
      args.slice(1).map((word) => word.replaceAll("'", "")),
      { from: "user" },
    );
    return null;
  } catch (error) {
    return `${line}: ${String(error)}`;
  }
}

/** Extracts each command, from the tool's name to the last argument that selects the node. */
function commandsIn(lines: readonly string[], last: string): readonly string[] {
  const pattern = new RegExp(`perennial (?:(?!perennial )[^;,，；。])*?${last}`, "g");
  return lines.flatMap((line) => [...line.matchAll(pattern)].map(([found]) => found));
}

describe("the commands that hints advise", () => {
  it.each([
    "",
    "check",
    "verify",
    "diagnose",
    "plan --out FILE",
    "renew NAME",
    "apply p.json",
    "resume",
    "rollback last",
    "runs list",
    "runs show last",
    "runs report last",
    "runs close last",
    "runs prune",
  ])("accept the repeated arguments of a node and of a cluster: %s", async (command) => {
    expect(await refusalOf(toolCommand(nodeArgs)(command))).toBeNull();
    expect(await refusalOf(toolCommand(clusterArgs)(command))).toBeNull();
  });

  it.each(["collect", "init", "inspect x.crt", "profile list", "version"])(
    "accept the repeated arguments of a node: %s",
    async (command) => {
      expect(await refusalOf(toolCommand(nodeArgs)(command))).toBeNull();
    },
  );

  it("keep the arguments that the command needs, and drop those that it rejects", () => {
    expect(toolCommand(nodeArgs)("resume")).toBe(
      "perennial resume --root /mnt/m1 --profile kubeadm --set a=b --probe --runtime docker",
    );
    expect(toolCommand(nodeArgs)("check")).toBe("perennial check --root /mnt/m1 --profile kubeadm --set a=b");
    expect(toolCommand(["-f", "c.yaml", "--profile", "p", "--state-dir", "d"])("check")).toBe(
      "perennial check -f c.yaml --profile p --state-dir d",
    );
    expect(toolCommand(["--root", "/m", "--probe"])("renew --no-probe")).toBe(
      "perennial renew --no-probe --root /m",
    );
  });

  const errors = Object.entries(errorSamples("thing")).map(
    ([code, params]) => new AppError(code as ErrorCode, params as never),
  );
  const findings = Object.entries(findingSamples("thing")).map(
    ([code, params]) => finding(code as FindingCode, params as never) as AnyFinding,
  );

  it.each([
    { lang: "en", again: nodeArgs, last: "--set a=b(?: --probe --runtime docker)?" },
    { lang: "zh", again: nodeArgs, last: "--set a=b(?: --probe --runtime docker)?" },
    { lang: "en", again: clusterArgs, last: "-f c.yaml -k -K(?: --state-dir /srv/state)?(?: --no-probe)?" },
  ] as const)(
    "all parse when they appear in errors and findings: $lang $again.0",
    async ({ lang, again, last }) => {
      const context = { at: validAt, nodes: ["m1"], root: "/mnt/m1", targetArgs: again };
      const lines = [
        ...errors.flatMap((error) => renderError(error, lang, again).hint),
        ...findings.flatMap((one) => renderFinding(one, context, lang).next),
      ];
      const commands = new Set(commandsIn(lines, last));
      expect(commands.size).toBeGreaterThan(20);
      const refused = await Promise.all([...commands].map(refusalOf));
      // Only a run over the nodes of a cluster ends with these.
      const isSingleNodeOnly = (text: string): boolean =>
        again === nodeArgs && text.includes("resume --min-ready");
      expect(refused.filter((each) => each !== null && !isSingleNodeOnly(each))).toEqual([]);
    },
  );
});
