// Ctrl-D at a prompt on a real terminal declines.
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { shellQuote } from "../../src/report/shell.ts";
import { builtCli, finished } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { wholeTree } from "../support/operator.ts";

/** Runs a command on a pseudo-terminal, and types `keys` when `prompt` appears. */
function typeAt(prompt: string, keys: string, words: readonly string[]) {
  const line = [process.execPath, builtCli(), ...words].map(shellQuote).join(" ");
  const env = { PATH: process.env["PATH"] ?? "", LANG: "C" };
  const child = spawn("script", ["-qec", line, "/dev/null"], { env });
  onTestFinished(() => void child.kill());
  let seen = "";
  child.stdout.on("data", (chunk: Buffer) => {
    const wasPrompted = seen.includes(prompt);
    seen += chunk.toString();
    if (!wasPrompted && seen.includes(prompt)) child.stdin.write(keys);
  });
  return finished(child);
}

it("declines a confirmation", async () => {
  const root = fixture("kubeadm-ecdsa-expired/m1");
  const before = wholeTree(root);
  const { code, out } = await typeAt(cliEn.ask.apply, "\u0004", ["renew", "--root", root]);
  expect(out).toContain(`\nerror: ${en.errors.declined({ command: "renew" })}`);
  expect(out.slice(out.indexOf("error: "))).not.toContain("rollback");
  expect(code).toBe(4);
  expect(wholeTree(root)).toEqual(before);
});

it("declines a password prompt", async () => {
  const file = join(freshFolder(), "cluster.yaml");
  writeFileSync(
    file,
    "apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes: [{name: m1, address: 127.0.0.1}]\n",
  );
  const { code, out } = await typeAt(cliEn.ask.passwords.ssh, "\u0004", ["check", "-f", file, "--ask-pass"]);
  expect(out).toContain(en.errors.declined({ command: "", isPassword: true }));
  expect(code).toBe(4);
});
