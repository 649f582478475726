// Closes the terminal of `npm start` while its cluster runs.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, it } from "vitest";
import { readLab } from "../../src/lab/lab-file.ts";
import { findLabProcesses } from "../../src/lab/processes.ts";
import { freshFolder } from "../support/fixtures.ts";
import { traces } from "../support/hosts-lab.ts";
import { needs } from "../support/prerequisites.ts";
import { ownEnvironment, repository } from "../support/repository.ts";

it("the demonstration leaves nothing behind when its terminal is closed", needs("lab"), async () => {
  const checkout = repository();
  const installed = resolve(import.meta.dirname, "../../node_modules");
  cpSync(installed, join(checkout, "node_modules"), { recursive: true, verbatimSymlinks: true });
  const temporary = freshFolder();
  // Uses a separate session, like a terminal. Closing it sends SIGHUP to all foreground processes.
  const child = spawn(process.execPath, [join(checkout, "scripts/start.mjs")], {
    detached: true,
    stdio: "ignore",
    env: { ...ownEnvironment, TMPDIR: temporary },
  });
  const over = once(child, "exit");
  const find = (): string | undefined =>
    readdirSync(temporary)
      .map((name) => join(temporary, name, "lab"))
      .find((lab) => existsSync(join(lab, "lab.json")));
  const isUp = (lab: string | undefined): lab is string =>
    lab !== undefined && findLabProcesses(readLab(lab)).some(({ name }) => name === "etcd");
  let lab = find();
  for (; !isUp(lab) && child.exitCode === null; lab = find()) await sleep(50);
  const known = readLab(lab ?? "");
  process.kill(-(child.pid ?? 0), "SIGHUP");
  expect(await over).toEqual([129, null]);
  expect(traces(known)).toEqual([]);
  expect(readdirSync(temporary)).toEqual([]);
});
