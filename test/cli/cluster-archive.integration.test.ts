// `--backup-to` with `-f`, for a run that is killed while it writes the archive.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { person } from "../support/age.ts";
import { runCli, spawnCli } from "../support/cli.ts";
import { people, scene, backUpTo, renewal, expectHeld } from "./cluster-archive-support.ts";

beforeAll(async () => {
  people.reader = await person();
});

describe("an encrypted backup of a cluster", () => {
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
