// Runs a range of seeds, and summarizes the violations by kind. scripts/advice-loop.mjs starts it.
import { type Case, formatCase, generateCase, parseCase } from "./generate.ts";
import { type Outcome, runOnTree } from "./loop.ts";

const command = "npm run test:advice --";

async function runSafely(chosen: Case, usesOpenssl: boolean): Promise<Outcome> {
  try {
    return await runOnTree(chosen, { usesOpenssl });
  } catch (error) {
    const violation = {
      kind: "crashed",
      group: String(error)
        .replaceAll(/\S*\/\S*/g, "_")
        .slice(0, 150),
    } as const;
    return { end: "stuck", rounds: 0, violations: [violation], transcript: (error as Error).stack ?? "" };
  }
}

/** Prints the transcripts of cases, each given by its seed or its description. Returns whether none has a violation. */
export async function replay(cases: readonly string[]): Promise<boolean> {
  let isPassed = true;
  for (const wanted of cases) if (!(await replayCase(wanted))) isPassed = false;
  return isPassed;
}

async function replayCase(wanted: string): Promise<boolean> {
  const chosen = /^\d+$/.test(wanted) ? generateCase(Number(wanted)) : parseCase(wanted);
  const { end, transcript, violations } = await runSafely(chosen, true);
  console.log([formatCase(chosen), transcript, `end: ${end}`].join("\n"));
  for (const { kind, group, detail = "" } of violations)
    console.log(`violation: ${kind} (${group}) ${detail}`);
  return violations.length === 0;
}

interface Group {
  count: number;
  /** The case with the fewest faults. */
  example: { readonly seed: number; readonly chosen: Case };
}

/** Runs the seeds whose description matches `only`, and prints a summary. Returns whether no case has a violation. */
export async function sweep(all: readonly number[], only: RegExp, afterCase: () => void): Promise<boolean> {
  const seeds = all.filter((seed) => only.test(formatCase(generateCase(seed))));
  const groups = new Map<string, Group>();
  const ends = new Map<string, number>();
  let failed = 0;
  for (const [index, seed] of seeds.entries()) {
    const chosen = generateCase(seed);
    const { end, rounds, violations } = await runSafely(chosen, false);
    const label = end === "healthy" ? `healthy after ${rounds}` : end;
    ends.set(label, (ends.get(label) ?? 0) + 1);
    if (violations.length > 0) {
      failed += 1;
      console.error(`${seed}: ${violations[0]?.kind}  # ${formatCase(chosen)}`);
    }
    for (const name of new Set(violations.map(({ kind, group }) => `${kind} (${group})`))) {
      const group = groups.get(name) ?? { count: 0, example: { seed, chosen } };
      if (chosen.strikes.length < group.example.chosen.strikes.length) group.example = { seed, chosen };
      groups.set(name, { ...group, count: group.count + 1 });
    }
    afterCase();
    if ((index + 1) % 250 === 0)
      console.error(`${index + 1} of ${seeds.length} cases, ${failed} with violations`);
  }
  for (const [name, { count, example }] of [...groups].toSorted(([a], [b]) => a.localeCompare(b)))
    console.log(`${count} × ${name}\n    ${command} ${example.seed}  # ${formatCase(example.chosen)}`);
  const { user, system } = process.cpuUsage();
  console.log(
    [...ends]
      .map(([label, count]) => `${label}: ${count}`)
      .toSorted()
      .join(", "),
  );
  const seconds = (user + system) / 1e6 / seeds.length;
  console.log(
    `${seeds.length} cases, ${failed} with violations, ${seconds.toFixed(3)} CPU seconds per case in this process`,
  );
  return failed === 0;
}
