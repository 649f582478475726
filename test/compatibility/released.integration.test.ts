// Backward compatibility: data written by a release still opens, applies, resumes and rolls back, and scripts
// written for it still work. Each fixture was written by its release (scripts/released-fixture.mjs). If a
// test here fails, the change breaks users: keep the old behaviour, or migrate the data.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { createProgram } from "../../src/cli/program.ts";
import type { Io } from "../../src/cli/terminal/io.ts";
import type { CaTeam } from "../support/ca-team.ts";
import { signAll } from "../support/ca-team.ts";
import { runCli } from "../support/cli.ts";
import { certificateIn } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { copyOf, wholeTree } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { openOnlyRun, runIn } from "./run-tool.ts";
import {
  answersTo,
  brokenPromises,
  definedCommands,
  listNames,
  questionsFor,
  type Run,
  type Surface,
} from "./surface.ts";
import { releases, releasesSince, surfaceIn, unpackRelease } from "./unpack-released.ts";

/**
 * The targets of the fixture's plans and outputs. Commands run in the node's directory or next to the cluster
 * file.
 */
const one = ["--root", "/proc/self/cwd"];
const several = ["-f", "cluster.yaml", "--state-dir", "state"];
const places = [
  { place: "one", options: one },
  { place: "several", options: several },
];

/** The nodes' files, excluding the tool's own state. */
function nodesIn(directory: string): unknown {
  const isCluster = readdirSync(directory).includes("cluster.yaml");
  return isCluster ? ["m1", "m2"].map((name) => wholeTree(join(directory, name))) : wholeTree(directory);
}

function digestIn(plan: string): string {
  return (JSON.parse(readFileSync(plan, "utf8")) as { digest: string }).digest;
}

const requested: Run = (words) => runCli(words);

describe("the CLI surface of a release", () => {
  it.each(releases)(
    "is preserved for %s: commands, options, exit codes, JSON fields, names",
    async (release) => {
      const released = unpackRelease(release);
      const then = surfaceIn(released);
      execFileSync("cp", ["-a", join(released, "one/before"), join(released, "scratch")]);
      const commands = Object.fromEntries(definedCommands(createProgram({ lang: "en" } as Io, () => {})));
      const answers = await answersTo(questionsFor(release, released), requested);
      const names = await listNames(released, requested);
      // test/lab/one-host.integration.test.ts covers the output for a live node.
      const { verify: _, ...others } = then.answers;
      expect(brokenPromises({ ...then, answers: others }, { commands, answers, names })).toEqual([]);
    },
  );

  it("is reported as broken when part of it is removed", () => {
    const then: Surface = {
      names: ["--profile tos"],
      commands: { "": ["--root VALUE"], apply: ["argument 1", "--output json", "--yes"], lab: [] },
      answers: { check: { exit: 3, fields: [".at", ".findings[](gone).path", ".findings[](left).path"] } },
    };
    const now: Surface = {
      commands: { "": ["--root VALUE", "--new"], apply: ["argument 1", "argument 2", "--yes"] },
      answers: { check: { exit: 0, fields: [".findings[](left).code"] } },
    };
    expect(brokenPromises(then, then)).toEqual([]);
    expect(brokenPromises(then, now)).toEqual([
      "`--profile tos` is gone",
      "`perennial apply` no longer takes `--output json`",
      "`perennial apply` did not need its argument 2",
      "the command `perennial lab` is gone",
      "`check` ended with 3, now with 0",
      "the answer to `check` no longer has .at",
      "the answer to `check` no longer has .findings[](left).path",
    ]);
  });
});

// Plans and journals name root as the owner of every file, and a state directory owned by another user is
// rejected.
describe.each(releases)("what %s wrote", needs("root"), (release) => {
  let released = "";
  beforeAll(() => {
    released = unpackRelease(release);
  });

  it.each(places)("on $place: runs are listed, shown and reported", async ({ place, options }) => {
    for (const [name, state] of [
      ["finished", "succeeded"],
      ["cut-off", "running-or-crashed"],
    ] as const) {
      expect(await openOnlyRun(join(released, place, name), options)).toBe(state);
    }
  });

  it("on a live node: the snapshot, restarts and verifications are shown and reported", async () => {
    const directory = join(released, "one/live");
    const shown = await runIn(directory, "runs", "show", ...one);
    const reported = await runIn(directory, "runs", "report", ...one);
    for (const text of [shown, reported]) expect(text).toContain("kube-controller-manager");
  });

  it.each(places)("on $place: a saved plan is applied under its old digest", async ({ place, options }) => {
    const directory = copyOf(join(released, place, "before"));
    const plan = join(released, place, "plan.json");
    const before = nodesIn(directory);
    await runIn(directory, "apply", plan, "--approved", digestIn(plan), "--yes", ...options);
    expect(nodesIn(directory)).not.toEqual(before);
    await runIn(directory, "rollback", "--yes", ...options);
    expect(nodesIn(directory)).toEqual(before);
  });

  it.each(places)("on $place: an interrupted run is resumed", async ({ place, options }) => {
    const directory = copyOf(join(released, place, "cut-off"));
    // The lock holder may still be alive on the machine that wrote the fixture; that cannot be checked here.
    await runIn(directory, "resume", "--break-lock", ...options);
    await runIn(directory, "rollback", "--yes", ...options);
    expect(nodesIn(directory)).toEqual(nodesIn(join(released, place, "before")));
  });

  it.each(places)("on $place: runs are rolled back byte for byte", async ({ place, options }) => {
    for (const name of ["finished", "cut-off"]) {
      const directory = copyOf(join(released, place, name));
      await runIn(directory, "rollback", "--yes", "--break-lock", ...options);
      expect(nodesIn(directory), name).toEqual(nodesIn(join(released, place, "before")));
    }
  });

  it.each([
    {
      place: "one",
      options: one,
      installed: {
        "admin.conf.crt": "etc/kubernetes/admin.conf",
        "apiserver.crt": "etc/kubernetes/pki/apiserver.crt",
      },
    },
    {
      place: "several",
      options: several,
      installed: {
        "m1.apiserver.crt": "m1/etc/kubernetes/pki/apiserver.crt",
        "m2.apiserver.crt": "m2/etc/kubernetes/pki/apiserver.crt",
      },
    },
  ])(
    "on $place: pending CSRs are completed with their signed certificates",
    needs("openssl"),
    async ({ place, options, installed }) => {
      const directory = copyOf(join(released, place, "waiting"));
      const team = caTeam(released, join(released, place, "requests"));
      expect(
        signAll(team)
          .map((path) => basename(path))
          .toSorted(),
      ).toEqual(Object.keys(installed));
      await runIn(directory, "renew", "--signed", team.answers, "--yes", ...options);
      for (const [answer, file] of Object.entries(installed))
        expect(certificateIn(join(directory, file)).der, file).toEqual(
          certificateIn(join(team.answers, answer)).der,
        );
    },
  );
});

const caRenewals = releasesSince("4b34227").flatMap((release) =>
  places.map(({ place, options }) => ({ release, place, options })),
);

describe.each(caRenewals)(
  "a CA renewal of $release on $place",
  needs("root"),
  ({ release, place, options }) => {
    let released = "";
    beforeAll(() => {
      released = join(unpackRelease(release, place), place);
    });
    const caIn = (directory: string) =>
      certificateIn(join(directory, place === "one" ? "" : "m2", "etc/kubernetes/pki/ca.crt"));

    it.each([
      ["ca-finished", "succeeded"],
      ["ca-cut-off", "running-or-crashed"],
    ])("%s: is shown and rolled back", async (name, state) => {
      const directory = copyOf(join(released, name));
      expect(await openOnlyRun(directory, options)).toBe(state);
      await runIn(directory, "rollback", "--yes", "--break-lock", ...options);
      expect(nodesIn(directory)).toEqual(nodesIn(join(released, "before")));
    });

    it("is resumed, and keeps the key of the CA", async () => {
      const [directory, old] = [copyOf(join(released, "ca-cut-off")), caIn(join(released, "before"))];
      await runIn(directory, "resume", "--break-lock", ...options);
      expect(await openOnlyRun(directory, options)).toBe("succeeded");
      expect(caIn(directory).spkiDer).toEqual(old.spkiDer);
      expect(caIn(directory).notAfter).toBeGreaterThan(old.notAfter);
    });
  },
);

/** The holder of the fixture's CA key. */
function caTeam(released: string, requests: string): CaTeam {
  const directory = freshFolder();
  const answers = join(directory, "answers");
  mkdirSync(answers);
  copyFileSync(join(released, "one/before/etc/kubernetes/pki/ca.crt"), join(directory, "ca.crt"));
  return { requests, answers, certificate: join(directory, "ca.crt"), key: join(released, "ca-team/ca.key") };
}
