// Records the disks at every failpoint of a command, and recovers from each of those power failures.
import { join, relative } from "node:path";
import { expect } from "vitest";
import { builtCli } from "../../support/cli.ts";
import { bundleWithPorts } from "../../support/crash-snapshots.ts";
import { wholeTree } from "../../support/operator.ts";
import { expectValidCredentials, findRun, listChanges, type Tree } from "./judge.ts";
import { type Cut, type Disks, type Machine, withMachine } from "./machine.ts";
import type { Site } from "./sites.ts";

const rollback = ["rollback", "last", "--yes"];

/** The state that the stored journal must show at a failpoint. */
const promisedStates: Readonly<Record<string, string>> = {
  "run.after-started": "open",
  "run.before-ended": "open",
  "run.after-ended": "succeeded",
  "rollback.after-started": "rolling-back",
  "rollback.before-ended": "rolling-back",
};

/** Reads the files on all disks, except for logs and PID files, which are not synced. Paths are relative to the node's root. */
function readDisks({ path }: Machine, { disks, root }: Site): Tree {
  const entries = disks.mountPoints.flatMap((point) =>
    Object.entries(wholeTree(path(point))).map(
      ([name, text]) => [relative(root, join(point, name)), text] as const,
    ),
  );
  return Object.fromEntries(
    entries.filter(([name]) => !/\/output\/|\/processes\/.*\.(?:pid|said|log)$/.test(name)),
  );
}

function readNodeFiles(machine: Machine, site: Site): Tree {
  const output = relative(site.root, site.disks.mountPoints.at(-1)!);
  const entries = Object.entries(readDisks(machine, site));
  return Object.fromEntries(
    entries.filter(([name]) => !name.startsWith(output) && !name.includes("var/lib/perennial")),
  );
}

/** Runs a command to its end, and checks that a power failure then loses nothing. The last cut has the label `exit`. */
export async function recordCuts(
  site: Site,
  disks: Disks,
  words: readonly string[],
): Promise<readonly Cut[]> {
  const cli = await bundleWithPorts(join(import.meta.dirname, "cutting-ports.ts"));
  const deadlines = `PERENNIAL_DEADLINES=${process.env["PERENNIAL_DEADLINES"]}`;
  return withMachine(disks, async (machine) => {
    await site.start?.(machine);
    await machine.run("touch", "/proc/1/cwd/recording");
    const result = await machine.run("env", deadlines, process.execPath, cli, ...words, ...site.target);
    expect(result.code, result.out + result.err).toBe(0);
    const stored = await withMachine(machine.cut("exit"), (rebooted) => readDisks(rebooted, site));
    expect.soft(listChanges(readDisks(machine, site), stored), `lost after ${words[0]}`).toEqual([]);
    return machine.listCuts();
  });
}

/** Boots, runs a command, and cuts the power again as soon as it has succeeded. */
export function runAfterBoot(site: Site, disks: Disks, words: readonly string[]): Promise<Disks> {
  return withMachine(disks, async (machine) => {
    await site.start?.(machine);
    const result = await machine.run(process.execPath, builtCli(), ...words, ...site.target);
    expect(result.code, result.out + result.err).toBe(0);
    const after = machine.cut("exit");
    await site.expectRunning?.(machine);
    return after;
  });
}

/**
 * Cuts the power during the site's renewal and during its rollback, at each pass of every failpoint, or at the first pass of
 * those in `only`. Returns the labels of the cuts from which it has recovered.
 */
export async function testPowerFailures(site: Site, only?: readonly string[]): Promise<ReadonlySet<string>> {
  const read = (disks: Disks): Promise<Tree> => withMachine(disks, (machine) => readNodeFiles(machine, site));
  const forward = await recordCuts(site, site.disks, site.renewal);
  const { disks } = forward.at(-1)!;
  const trees = { original: await read(site.disks), renewed: await read(disks) };
  const backward = await recordCuts(site, disks, rollback);
  const all = [...forward, ...backward];
  const cuts = [
    ...new Set(only?.flatMap((point) => all.find(({ labels }) => labels.includes(point)) ?? []) ?? all),
  ];
  for (const cut of cuts) {
    await recover(site, cut, trees).catch((cause: unknown) => {
      const command = forward.includes(cut) ? "renew" : "rollback";
      throw new Error(`after a power failure in ${command} at ${cut.labels.join(", ")}`, { cause });
    });
  }
  return new Set(cuts.flatMap(({ labels }) => labels).filter((label) => only?.includes(label) ?? true));
}

/** Cuts the power after a run has failed and discarded its temporary files. */
export function testFailedRun(site: Site): Promise<void> {
  return withMachine(site.disks, async (machine) => {
    const original = readNodeFiles(machine, site);
    const failure = "PERENNIAL_FAILPOINT=run.before-verify-staged:throw";
    const { err } = await machine.run(
      "env",
      failure,
      process.execPath,
      builtCli(),
      ...site.renewal,
      ...site.target,
    );
    expect(err).toContain("internal error");
    await withMachine(machine.cut("exit"), (rebooted) => {
      expect(findRun(rebooted.path(site.state)).state).toBe("abandoned");
      expect(listChanges(original, readNodeFiles(rebooted, site))).toEqual([]);
    });
  });
}

interface Trees {
  readonly original: Tree;
  readonly renewed: Tree;
}

/** Resumes on one copy of the disks, and rolls back on another. */
async function recover(site: Site, { labels, disks }: Cut, { original, renewed }: Trees): Promise<void> {
  const state = await withMachine(disks, (machine) => {
    const files = readNodeFiles(machine, site);
    const run = findRun(machine.path(site.state));
    const damaged = Object.keys(original).filter(
      (path) => ![original[path], renewed[path]].includes(files[path]),
    );
    expect(damaged, "files that are neither old nor new").toEqual([]);
    if (run.state === "none") expect(listChanges(original, files), "changes without a journal").toEqual([]);
    if (run.state === "succeeded") expect(files).toMatchObject(renewed);
    return run.state;
  });
  for (const label of labels) if (label in promisedStates) expect(state, label).toBe(promisedStates[label]);

  const expectRenewed = async (machine: Machine): Promise<void> => {
    const files = readNodeFiles(machine, site);
    expect(listChanges(original, files), "changes after resuming").toEqual(site.replaced.toSorted());
    for (const path of site.replaced)
      expect(permissions(files[path]), path).toEqual(permissions(original[path]));
    expectValidCredentials(machine.path(site.root), site.replaced);
    expect(findRun(machine.path(site.state)).state).toBe("succeeded");
    await site.expectOutputs?.(machine);
  };
  const expectOriginal = (machine: Machine): void => {
    expect(listChanges(original, readNodeFiles(machine, site)), "changes after the rollback").toEqual([]);
    expect(findRun(machine.path(site.state)).state).toBe("rolled-back");
  };
  const after = (words: readonly string[]): Promise<Disks> => runAfterBoot(site, disks, words);

  if (state === "none") return withMachine(await after(site.renewal), expectRenewed);
  if (state === "rolled-back") return withMachine(disks, expectOriginal);
  if (state === "open") await withMachine(await after(["resume"]), expectRenewed);
  if (state === "rolling-back") await withMachine(await after(["resume"]), expectOriginal);
  await withMachine(await after(rollback), expectOriginal);
}

/** Returns the type, mode and owner in a file's description. */
function permissions(description = ""): readonly string[] {
  return description.split(" ", 3);
}
