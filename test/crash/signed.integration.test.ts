// Generating CSRs and installing signed certificates in real processes that are killed with SIGKILL, then
// repeated, resumed and rolled back.
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { failpoints } from "../../src/engine/failpoints.ts";
import { type CaTeam, caTeamOf, signAll } from "../support/ca-team.ts";
import { certificateIn, controlPlane, pki } from "../support/control-plane.ts";
import { selectFailpoints } from "../support/crash-points.ts";
import { type CrashSnapshots, captureCrashSnapshots } from "../support/crash-snapshots.ts";
import {
  expectNoKeys,
  expectTidy,
  keyPieces,
  killedAt,
  leftovers,
  on,
  pointOf,
  unfinishedBy,
  wholeTree,
} from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";

const names = ["apiserver", "admin.conf"] as const;

interface Site {
  readonly root: string;
  readonly team: CaTeam;
  readonly original: Record<string, string>;
}

async function site(): Promise<Site> {
  const root = await controlPlane({ kubelet: "embedded" });
  mkdirSync(join(root, "var/lib"), { recursive: true });
  return { root, team: caTeamOf(root), original: wholeTree(root) };
}

function pending(root: string): readonly string[] {
  const directory = join(root, "var/lib/perennial/pending/m1");
  return existsSync(directory) ? readdirSync(directory).toSorted() : [];
}

function installed({ root, team }: Pick<Site, "root" | "team">): boolean {
  const answer = certificateIn(join(team.answers, "apiserver.crt"));
  return Buffer.compare(certificateIn(pki(root, "apiserver.crt")).der, answer.der) === 0;
}

const asking = [
  "pending.before-key",
  "pending.after-key",
  "pending.after-record",
  "pending.after-request",
  "pending.after-record:2",
  "state.after-create:2",
] as const;

describe.concurrent("CSR generation killed with SIGKILL", () => {
  it.each(selectFailpoints(asking))(
    "at %s is completed by repeating the command, and CSRs already written stay valid",
    needs("openssl"),
    async (at) => {
      const here = await site();
      const { root, team } = here;
      const words = ["renew", ...names, "--csr-dir", team.requests];
      expect(await killedAt(root, at, ...words)).toMatchObject({ signal: "SIGKILL" });
      const read = (name: string): string => readFileSync(join(team.requests, name), "utf8");
      const out = existsSync(team.requests) ? readdirSync(team.requests) : [];
      const before = new Map(out.map((name) => [name, read(name)]));
      expect(wholeTree(root)).toEqual(here.original);
      expect(await on(root, ...words)).toMatchObject({ code: 0, err: "" });
      for (const [name, text] of before) expect(read(name)).toBe(text);
      signAll(team);
      expect(await on(root, "renew", "--signed", team.answers, "--yes")).toMatchObject({ code: 0, err: "" });
      expect(pending(root)).toEqual([]);
      expect(installed(here)).toBe(true);
    },
  );
});

const installing = [
  "run.after-started",
  "run.after-issue",
  "run.before-stage",
  "run.before-verify-staged",
  "run.after-all-staged",
  "run.between-pair",
  "run.after-effect",
  "run.before-prove",
  "run.after-prove",
  "pending.before-remove",
  "pending.after-remove-record",
  "pending.after-remove",
  "pending.before-remove:2",
  "run.before-ended",
] as const;

async function installationCopied(): Promise<CrashSnapshots & Site> {
  const here = await site();
  await on(here.root, "renew", ...names, "--csr-dir", here.team.requests);
  signAll(here.team);
  return {
    ...here,
    ...(await captureCrashSnapshots(
      here.root,
      selectFailpoints(installing),
      "renew",
      "--signed",
      here.team.answers,
      "--yes",
    )),
  };
}

describe.concurrent("an installation killed with SIGKILL", needs("openssl"), () => {
  let wrecks: CrashSnapshots & Site;
  beforeAll(async () => {
    wrecks = await installationCopied();
  });

  it.each(selectFailpoints(installing))(
    "at %s is resumed, and rolled back to the original files",
    async (failpoint) => {
      const { team, original, whole, at } = wrecks;
      const root = at(failpoint);
      expect(await unfinishedBy(root)).not.toBeNull();
      const keys = keyPieces(root);
      const resumed = await on(root, "resume");
      expect(resumed).toMatchObject({ code: 0, err: "" });
      expect(installed({ root, team })).toBe(true);
      expect(leftovers(root)).toEqual([]);
      expect(pending(root)).toEqual([]);
      expect(await on(root, "rollback", "last", "--yes")).toMatchObject({ code: 0, err: "" });
      expect(wholeTree(root)).toEqual(original);
      expectTidy(root, original);
      expectNoKeys(root, [whole, resumed], keys);
    },
  );

  it("resumes without the signed certificates after staging, and changes nothing if killed before staging", async () => {
    for (const [at, code] of [
      ["run.after-all-staged", 0],
      ["run.after-issue", 4],
    ] as const) {
      const here = await site();
      const { root, team, original } = here;
      await on(root, "renew", ...names, "--csr-dir", team.requests);
      signAll(team);
      await killedAt(root, at, "renew", "--signed", team.answers, "--yes");
      for (const name of readdirSync(team.answers)) rmSync(join(team.answers, name));
      const resumed = await on(root, "resume");
      expect([at, resumed.code]).toEqual([at, code]);
      if (code === 4) expect(wholeTree(root)).toEqual(original);
      expect(pending(root)).toHaveLength(code === 4 ? 4 : 0);
    }
  });
});

describe("the failpoints of pending keys", () => {
  it("are all in this table", () => {
    const all = failpoints.filter((point) => point.startsWith("pending."));
    const known = new Set([...asking, ...installing].map(pointOf));
    expect(all.filter((point) => !known.has(point))).toEqual([]);
  });
});
