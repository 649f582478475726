// The remote shell loop under each installed shell: truncated frames, missing tools and unusual login shells.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import {
  buildBootstrapCode,
  encodeFrame,
  buildLoopLine,
  buildSudoLine,
} from "../../../src/drivers/ssh/frame-loop.ts";
import { describeShells } from "../../support/local-shell.ts";
import { needs } from "../../support/prerequisites.ts";

const word = "p0123456789abcdef01";
const directory = mkdtempSync(join(tmpdir(), "loop-"));
afterAll(() => rmSync(directory, { recursive: true }));
const bashAsSh = join(directory, "sh");
symlinkSync("/bin/bash", bashAsSh);

const commands = { dash: ["dash"], bash: [bashAsSh], busybox: ["busybox", "sh"] } as const;

function feed([program, ...args]: readonly [string, ...string[]], input: string): string {
  return spawnSync(program, [...args, "-c", buildBootstrapCode(word, "up")], { input, encoding: "utf8" })
    .stdout;
}

describe("the text sent through a login shell", () => {
  it("contains nothing that sh, csh and fish interpret differently in single quotes", () => {
    expect(buildBootstrapCode(word, "up")).toMatch(/^[^'!\\\n]+$/);
  });

  it("does not contain the marker that it prints, so an echoed command is not mistaken for it", () => {
    expect(buildBootstrapCode(word, "up")).not.toContain(`${word}-up`);
    expect(buildSudoLine(word)).not.toContain(`${word}-root`);
    expect(buildLoopLine(word)).not.toContain(`${word}-1`);
  });

  it("has one line per command", () => {
    for (const line of [buildSudoLine(word), buildLoopLine(word)])
      expect(line.indexOf("\n")).toBe(line.length - 1);
  });

  for (const shell of ["tcsh", "fish", "zsh"] as const)
    it(`works under ${shell}`, needs(shell), () => {
      const input = buildLoopLine(word) + encodeFrame(word, frameOf("echo from the far side"), false);
      const { stdout } = spawnSync(shell, ["-c", `exec sh -c '${buildBootstrapCode(word, "up")}'`], {
        input,
        encoding: "utf8",
      });
      expect(stdout).toContain(`${word}-up\n${word}-ready `);
      expect(stdout).toContain(`from the far side\n\n${word}-1 0\n`);
    });
});

function frameOf(script: string, input = ""): { number: number; script: string; input: Uint8Array } {
  return { number: 1, script, input: Buffer.from(input) };
}

describeShells(["dash", "bash", "busybox"], "the loop under %s", (name) => {
  const shell = commands[name];

  it.each([
    ["a line", false, "input"],
    ["bytes", true, "k".repeat(4000)],
  ])("executes no part of a truncated frame of %s", (_, byLength, input) => {
    const frame = encodeFrame(word, frameOf("echo RAN; cat", input), byLength);
    expect(feed(shell, buildLoopLine(word) + frame)).toContain("RAN");
    const step = Math.ceil(frame.length / 12);
    const cuts = Array.from({ length: 12 }, (__, index) => Math.min(index * step, frame.length - 1));
    for (const cut of [...cuts, frame.length - 5, frame.length - 2, frame.length - 1]) {
      const out = feed(shell, buildLoopLine(word) + frame.slice(0, cut));
      expect(out, `cut after ${cut}`).toContain(`${word}-ready `);
      expect(out, `cut after ${cut}`).not.toContain("RAN");
    }
  });

  it("accepts the loop line only with its marker prefix", () => {
    expect(feed(shell, "echo RAN\n")).toBe(`${word}-up\n`);
  });

  it("reports missing tools", () => {
    const out = feed(shell, buildLoopLine(word, ["cat", "no-such-tool", "mv", "none-either"]));
    expect(out).toMatch(/-ready \d+ \d+ 1: no-such-tool none-either\n/);
  });

  it("reports its PID and process group", () => {
    const [, pid, group] = /-ready (\d+) (\d+) /.exec(feed(shell, buildLoopLine(word))) ?? [];
    expect(Number(pid)).toBeGreaterThan(1);
    expect(Number(group)).toBeGreaterThan(1);
  });

  it.each([true, false])("runs a script unchanged, regardless of its content (by length: %s)", (byLength) => {
    const odd = "ü \u{1f511} \\\\ \\n \u0081\u0088 %s $x `";
    const script = `x=0\nprintf '%s\\n' '${odd}'\n# ${"long ".repeat(2000)}\n\n`;
    expect(feed(shell, buildLoopLine(word) + encodeFrame(word, frameOf(script), byLength))).toContain(
      `${odd}\n\n${word}-1 0\n`,
    );
  });

  it("reads exactly one frame, and discards input that the script does not consume", () => {
    const long = "x".repeat(20_000);
    const frames = [1, 2, 3].map((number) =>
      encodeFrame(word, { number, script: `echo ${number}; exit ${number}`, input: Buffer.from(long) }, true),
    );
    const out = feed(shell, buildLoopLine(word) + frames.join(""));
    expect(out).toContain(`1\n\n${word}-1 1\n2\n\n${word}-2 2\n3\n\n${word}-3 3\n`);
  });
});
