// Language files hold wording only: with every message replaced, the commands and exit codes stay the same.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { adviseNotice } from "../../src/report/catalog/notices/advice.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { scriptCommands } from "../../src/report/commands/saved-files.ts";
import { prepareForDisplay } from "../../src/report/display-data.ts";
import { messageForCode } from "../../src/report/message-for-code.ts";
import { toolCommand } from "../../src/report/tool-command.ts";
import { runCliFromSource } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";
import { planSamples } from "./samples.ts";

const placeholder = "~";

/** Replaces every message in the tables, and returns the function that restores them. */
function replaceMessages(tables: readonly object[]): () => void {
  const originals = tables.map((table) => ({ ...table }));
  for (const table of tables)
    for (const [key, message] of Object.entries(table))
      Reflect.set(table, key, typeof message === "function" ? () => placeholder : placeholder);
  return () => tables.forEach((table, index) => Object.assign(table, originals[index]));
}

async function commandsAndExitCode(words: readonly string[]) {
  const { code, out, err } = await runCliFromSource(words);
  const commands = (out + err).match(/(?:perennial|systemctl) (?:(?!; then )[^"\n])*(?=; then |"|$)/gm) ?? [];
  return { code, commands, hasPlaceholder: (out + err).includes(placeholder) };
}

it.each([[[]], [["check"]], [["check", "-o", "json"]], [["plan", "ca"]], [["runs", "show", "unknown"]]])(
  "gives the same commands and exit code for %j without any wording",
  async (words) => {
    const call = [...words, "--root", fixture("kubeadm-ha-expired/m1")];
    const worded = await commandsAndExitCode(call);
    const restore = replaceMessages([
      en.actions,
      en.findings,
      en.findingsMany,
      en.errors,
      en.refusals,
      en.places,
    ]);
    try {
      expect(worded.commands).not.toEqual([]);
      expect(await commandsAndExitCode(call)).toEqual({ ...worded, hasPlaceholder: true });
    } finally {
      restore();
    }
  },
);

it("advises the options of notices apart from their sentences", () => {
  const { notices } = planSamples("x");
  const tool = toolCommand([]);
  const options = notices.flatMap((notice) =>
    adviseNotice(notice, "/", tool).flatMap(({ params }) =>
      "option" in params ? [{ notice, option: params.option }] : [],
    ),
  );
  expect(options.map(({ notice }) => notice.code)).toEqual(
    expect.arrayContaining(["setting-changed", "authority-for-decades", "process-from-record"]),
  );
  for (const { notice, option } of options)
    for (const [lang, { plan }] of [
      ["en", en],
      ["zh", zh],
    ] as const)
      expect(messageForCode(prepareForDisplay(notice, lang), plan.notices)).not.toContain(option);
});

it("builds the commands for a saved script outside the language files", () => {
  expect(scriptCommands("my script.sh", true)).toEqual({
    check: "sh 'my script.sh' check --root /",
    apply: "apply --root /",
  });
  expect(scriptCommands("renew.sh", false).check).toBe("sh renew.sh check");
});

/** A program or an option with an interpolated argument, or an option that a condition adds. */
const assembledCommand =
  /(?:\b(?:sh|tar|mv|cp|rm|ssh|sudo|kubectl|systemctl|openssl|crictl)(?: -[\w-]+)*|\$\{flags\.\w+\}) \$\{|\? ["`] ?--[a-z]/;

it("has no language file that assembles a command", () => {
  const directory = join(import.meta.dirname, "../../src/report/catalog");
  const files = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((name) =>
    /(?:^|\/)(?:en|zh)\.ts$/.test(name),
  );
  expect(files.length).toBeGreaterThan(50);
  const offences = files.flatMap((name) =>
    readFileSync(join(directory, name), "utf8")
      .split("\n")
      .flatMap((line, index) => (assembledCommand.test(line) ? [`${name}:${index + 1}`] : [])),
  );
  expect(offences).toEqual([]);
});
