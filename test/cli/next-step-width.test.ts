// The list after `Next:` fits the terminal, and its commands stay on one line.
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";

const width = 40;

it.each(["plan", "renew apiserver --yes"])("%s wraps the next step like check", async (command) => {
  const root = await controlPlane();
  const path = join(root, "etc/kubernetes/scheduler.conf");
  rmSync(path);
  mkdirSync(path);

  const { out, err } = await runCli([...command.split(" "), "--root", root], { width });

  const lines = out.split("\nNext:\n")[1]?.trimEnd().split("\n") ?? [];
  expect(lines.pop(), out + err).toMatch(/^ +rmdir .* && perennial renew --root \S+$/);
  expect(lines.length).toBeGreaterThan(1);
  expect(lines.filter((line) => line.length > width)).toEqual([]);
});
