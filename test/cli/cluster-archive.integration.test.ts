// `--backup-to` with `-f` writes one encrypted file for all nodes to the operator's machine before anything
// is changed.
import { mkdirSync, readFileSync, readdirSync, lstatSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { type Person, person, unpack } from "../support/age.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { type CliResult, runCli, spawnCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { allFiles, keyPieces, leftovers, lockState, wholeTree } from "../support/operator.ts";
import { type TreeCluster, treeCluster } from "../support/tree-cluster.ts";

const names = ["m1", "m2"] as const;
const people = {} as { reader: Person };

beforeAll(async () => {
  people.reader = await person();
});

interface Scene extends TreeCluster {
  readonly out: string;
}

function scene(): Scene {
  const cluster = treeCluster(names);
  const out = join(cluster.folder, "out");
  mkdirSync(out);
  return { ...cluster, out };
}

const backUpTo = (place: string): readonly string[] => [
  "--backup-to",
  place,
  "--backup-recipient",
  people.reader.recipient,
];

/** One key pair per node. ECDSA keeps the test fast. */
const renewal = ["renew", "apiserver", "--yes", "--key-algorithm", "ECDSA-P256"] as const;

/** Returns the name of the only run. */
function runIn({ state }: Scene): string {
  return readdirSync(join(state, "runs"))[0] ?? "";
}

/** Asserts that the archive holds each node's own backup. */
async function expectHeld(here: Scene, file: string): Promise<string> {
  const inside = await unpack(file, people.reader);
  expect(readdirSync(join(inside, "before"))).toEqual([...names]);
  for (const [index, name] of names.entries()) {
    const kept = join(here.roots[index] ?? "", "var/lib/perennial/clusters/prod/runs", runIn(here), "before");
    expect(allFiles(kept)).toContain(`${name}/etc/kubernetes/pki/apiserver.key`);
    expect(wholeTree(join(inside, "before", name))).toEqual(wholeTree(join(kept, name)));
  }
  return inside;
}

/** Asserts that no output and no file on the operator's machine contains a node's private key. */
function expectNoKeysHere({ state }: Scene, pieces: readonly string[], reported: CliResult): void {
  const files = allFiles(state).map((path) => readFileSync(join(state, path), "latin1"));
  const text = [reported.out, reported.err, ...files].join("\n");
  expect(pieces.length).toBeGreaterThan(20);
  expect([text.includes("PRIVATE KEY"), pieces.filter((piece) => text.includes(piece))]).toEqual([false, []]);
}

describe("an encrypted backup of a cluster", () => {
  it("is one file with every node's backup, the only copy of the keys, and not needed for a rollback", async () => {
    const here = scene();
    const keys = here.roots.flatMap((root) => [...keyPieces(root)]);
    const result = await runCli(here.words(...renewal, ...backUpTo(here.out)));
    expect(result).toMatchObject({ code: 0, err: "" });
    const name = `perennial-prod-${runIn(here)}.tar.age`;
    expect(readdirSync(here.out)).toEqual([name]);
    expect(lstatSync(join(here.out, name)).mode & 0o7777).toBe(0o600);
    expect(result.out).toMatch(
      regex`\[back-up\] ${catalogPattern(en.runs.events.phases["back-up"], 4)}.*\n\[archive\] ${catalogPattern(en.runs.events.archived, undefined, undefined, 1)}.*\n\[issue\] `,
    );
    const inside = await expectHeld(here, join(here.out, name));
    expect(readdirSync(inside)).toEqual(["before", "manifest.json", "plan.json"]);
    const manifest = JSON.parse(readFileSync(join(inside, "manifest.json"), "utf8")) as {
      readonly cluster: string;
      readonly objects: readonly { readonly object: string }[];
    };
    expect([manifest.cluster, manifest.objects.map(({ object }) => object.split(":")[1])]).toEqual([
      "prod",
      [...Array<string>(2).fill("m1"), ...Array<string>(2).fill("m2")],
    ]);
    expectNoKeysHere(here, keys, result);
    rmSync(here.out, { recursive: true });
    expect(await runCli(here.words("rollback", "last", "--yes"))).toMatchObject({ code: 0, err: "" });
    expect(here.trees()).toEqual(here.before);
  });

  it("lists the nodes whose keys are exported in the plan (both languages), the digest and the documents", async () => {
    const here = scene();
    const { recipient } = people.reader;
    const shown = `${recipient.slice(0, 16)}...${recipient.slice(-8)}`;
    const args = here.words("plan", "--verbose", "apiserver", ...backUpTo(here.out));
    const place = `${here.out}/perennial-prod-RUN.tar.age`;
    expect((await runCli(args)).out).toContain(
      `  2. ${en.phases.archive.name}: ${en.plan.archiveLine({ recipients: shown, place, keysOf: { nodes: "m1, m2", count: 2 } })}\n`,
    );
    expect((await runCli(args, { lang: "zh" })).out).toContain(
      `${zh.plan.archiveLine({ recipients: shown, place, keysOf: { nodes: "m1、m2", count: 2 } })}\n`,
    );
    const planned = async (more: readonly string[]): Promise<Plan> =>
      JSON.parse((await runCli(here.words("plan", "apiserver", "-o", "json", ...more))).out) as Plan;
    const [plan, other, bare] = [
      await planned(backUpTo(here.out)),
      await planned([...backUpTo(here.out), "--backup-recipient", (await person()).recipient]),
      await planned([]),
    ];
    expect(new Set([plan.digest, other.digest, bare.digest]).size).toBe(3);
    expect(plan.phases.map(({ id, nodes }) => [id, nodes.map(({ node }) => node)]).slice(0, 3)).toEqual([
      ["back-up", ["m1", "m2"]],
      ["archive", ["m1"]],
      ["issue", ["m1", "m2"]],
    ]);
    expect(plan.phases[1]?.nodes[0]?.steps).toEqual([
      {
        kind: "archive",
        id: "m1/archive",
        directory: here.out,
        name: null,
        recipients: [recipient],
        cluster: { name: "prod", keysOf: ["m1", "m2"] },
      },
    ]);
    // A certificate alone exports no key, but a kubeconfig contains one.
    const kept = await planned(["--keep-key", ...backUpTo(here.out)]);
    expect(kept.phases[1]?.nodes[0]?.steps[0]).toMatchObject({ cluster: { keysOf: [] } });
    const runbook = (await runCli([...args, "--runbook"])).out;
    expect(runbook).toMatch(catalogPattern(en.steps.archive.line, { keysOf: { nodes: "m1, m2", count: 2 } }));
    expect(runbook).toContain(`age -r ${recipient} -o ${here.out}/perennial-prod-by-hand.tar.age-"$node"`);
    expect(here.trees()).toEqual(here.before);
  });

  it("changes nothing on any node if it cannot be written, whenever that is detected", async () => {
    const here = scene();
    const saved = join(freshFolder(), "plan.json");
    await runCli(here.words("plan", "apiserver", "--out", saved, ...backUpTo(here.out)));
    rmSync(here.out, { recursive: true });
    const missing = {
      code: 4,
      err: expect.stringMatching(
        catalogPattern(en.errors["archive-target"], { problem: "missing", cause: "" }),
      ) as string,
    };
    expect(await runCli(here.words("plan", ...backUpTo(`${here.out}/`)))).toMatchObject(missing);
    expect(await runCli(here.words("apply", saved, "--yes"))).toMatchObject(missing);
    expect(await runCli(here.words("renew", "--yes", "--backup-to", "x"))).toMatchObject({ code: 2 });
    mkdirSync(here.out);
    const environment = { PERENNIAL_FAILPOINT: "archive.after-write:throw" };
    const failed = await runCli(here.words("apply", saved, "--yes"), { environment });
    expect(failed.code).toBe(1);
    expect([here.trees(), readdirSync(here.out)]).toEqual([here.before, []]);
    for (const root of here.roots) expect([leftovers(root), lockState(root)]).toEqual([[], "free"]);
  });

  it("is rewritten once by resume after a SIGKILL just after it got its final name", async () => {
    const here = scene();
    const killed = await spawnCli(here.words(...renewal, ...backUpTo(here.out)), {
      PERENNIAL_FAILPOINT: "archive.after-publish",
    });
    expect(killed).toMatchObject({ signal: "SIGKILL" });
    expect(here.trees()).toEqual(here.before);
    const [name = ""] = readdirSync(here.out);
    const first = readFileSync(join(here.out, name));
    expect(await runCli(here.words("resume"))).toMatchObject({ code: 0, err: "" });
    expect(readdirSync(here.out)).toEqual([name]);
    expect(readFileSync(join(here.out, name)).equals(first)).toBe(false);
    await expectHeld(here, join(here.out, name));
  });
});
