// The layout of `--help`, and the examples in it.
import type { Command } from "commander";
import { describe, expect, it } from "vitest";
import type { Io } from "../../src/cli/io.ts";
import { createProgram } from "../../src/cli/program.ts";
import { displayWidth } from "../../src/core/model/display-width.ts";
import { runCli } from "../support/cli.ts";

const newProgram = (): Command => createProgram({ lang: "en" } as Io, () => {});

const mainCommands = newProgram()
  .commands.map((command) => command.name())
  .filter((name) => !["version", "completion", "manual"].includes(name));

async function help(command: string, lang: "en" | "zh" = "en"): Promise<string> {
  const { code, out } = await runCli(command === "" ? ["--help"] : [command, "--help"], { lang });
  expect(code).toBe(0);
  return out;
}

/** Parses a command line with every action replaced, and returns the top-level command that would run ("" for the overview). */
async function parse(args: readonly string[]): Promise<string | undefined> {
  const program = newProgram();
  let selected: string | undefined;
  const replaceActions = (command: Command, name: string): void => {
    if (command.commands.length === 0 || command.registeredArguments.length > 0)
      command.action(() => void (selected = name));
    for (const child of command.commands) replaceActions(child, name);
  };
  for (const command of program.commands) replaceActions(command, command.name());
  program.action((unknown: readonly string[]) => void (selected = unknown.length === 0 ? "" : undefined));
  await program.parseAsync([...args], { from: "user" });
  return selected;
}

describe.each(["en", "zh"] as const)("help (%s)", (lang) => {
  it.each([
    ["perennial", ""],
    ["renew", "renew"],
  ])("of %s matches its golden file", async (name, command) => {
    await expect(await help(command, lang)).toMatchFileSnapshot(`golden/help-${name}.${lang}.txt`);
  });

  it("fits in 80 columns", async () => {
    for (const command of ["", ...mainCommands]) {
      const lines = (await help(command, lang)).split("\n");
      expect(lines.filter((line) => displayWidth(line) > 80)).toEqual([]);
    }
  });
});

describe("examples", () => {
  it.each(["", ...mainCommands])("of 'perennial %s' are two to four lines that parse", async (command) => {
    const examples = [...(await help(command)).matchAll(/^ {2}# .+\n {2}perennial(.*)$/gm)].map(
      ([, line = ""]) => line.split(" ").slice(1),
    );
    expect(examples.length).toBeGreaterThanOrEqual(2);
    expect(examples.length).toBeLessThanOrEqual(4);
    for (const args of examples) expect(await parse(args)).toBe(command || (args[0] ?? ""));
  });

  it("are in the man page", async () => {
    const { out } = await runCli(["manual"]);
    expect(out).toMatch(/^\.SH EXAMPLES\n[^]*^\.B perennial renew \\-f cluster\.yaml$/m);
  });

  it("would be rejected with an unknown flag or command", async () => {
    await expect(parse(["renew", "--frob"])).rejects.toMatchObject({ code: "commander.unknownOption" });
    expect(await parse(["frob"])).toBeUndefined();
  });
});
