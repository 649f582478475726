// `--backup-to`: the output about the encrypted backup, the preflight refusals, and the decrypted contents.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeAll, describe, expect, it } from "vitest";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { runReportEn } from "../../src/report/catalog/run-report/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { type Person, person, unpack } from "../support/age.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import {
  expectNoKeys,
  expectRolledBack,
  expectTidy,
  expiredMaster,
  keyPieces,
  on,
  renewal,
  runFolders,
  wholeTree,
} from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";

const people: { reader?: Person } = {};

beforeAll(async () => {
  people.reader = await person();
});

function reader(): Person {
  if (!people.reader) throw new Error("the recipient has not been created yet");
  return people.reader;
}

const to = (place: string): readonly string[] => [
  "--backup-to",
  place,
  "--backup-recipient",
  reader().recipient,
];

async function planned(root: string, place: string): Promise<Plan> {
  const { code, out } = await on(root, "plan", "-o", "json", ...to(place));
  expect(code).toBe(0);
  return JSON.parse(out) as Plan;
}

/** Mounts that a test created. They are removed even if the test fails. */
const undo: (() => void)[] = [];

afterEach(() => {
  for (const step of undo.splice(0).toReversed()) step();
});

function isMounted(directory: string, size: string): boolean {
  const { status } = spawnSync("mount", ["-t", "tmpfs", "-o", `size=${size}`, "perennial", directory]);
  if (status === 0) undo.push(() => void execFileSync("umount", ["-l", directory]));
  return status === 0;
}

describe("an encrypted backup", () => {
  it("contains the backed-up files, the plan and a manifest; no key is printed or journaled", async () => {
    const [root, out] = [expiredMaster(), freshFolder()];
    const original = wholeTree(root);
    const keys = keyPieces(root);
    const result = await on(root, ...renewal, "--verbose", ...to(out));
    expect(result).toMatchObject({ code: 0, err: "" });
    const [directory = ""] = runFolders(root);
    const run = directory.slice(directory.lastIndexOf("/") + 1);
    const name = `perennial-m1-${run}.tar.age`;
    expect(readdirSync(out)).toEqual([name]);
    expect(lstatSync(join(out, name)).mode & 0o7777).toBe(0o600);
    const { size } = lstatSync(join(out, name));
    expect(result.out).toContain(
      `\n[archive] ${en.runs.events.archived(join(out, name), size, 1)}\n[archive] took `,
    );

    const inside = await unpack(join(out, name), reader());
    expect(inside.endsWith(`/perennial-${run}`)).toBe(true);
    expect(readdirSync(inside).toSorted()).toEqual(["before", "manifest.json", "plan.json"]);
    expect(wholeTree(join(inside, "before"))).toEqual(wholeTree(join(directory, "before")));
    expect(readFileSync(join(inside, "plan.json"))).toEqual(readFileSync(join(directory, "plan.json")));
    const manifest = JSON.parse(readFileSync(join(inside, "manifest.json"), "utf8")) as {
      readonly objects: readonly { readonly object: string }[];
    };
    expect(manifest).toMatchObject({ format: "perennial/archive/v1", run, snapshots: [] });
    expect(manifest.objects.map(({ object }) => object)).toEqual([
      "file:m1:/etc/kubernetes/pki/apiserver.key",
      "file:m1:/etc/kubernetes/pki/apiserver.crt",
      "file:m1:/etc/kubernetes/admin.conf",
      "file:m1:/root/.kube/config",
    ]);
    // Restores manually, as on a machine without the tool.
    const target = expiredMaster();
    execFileSync("rm", [join(target, "etc/kubernetes/pki/apiserver.key"), join(target, "root/.kube/config")]);
    execFileSync("cp", ["-a", `${inside}/before/m1/.`, target]);
    expect(wholeTree(join(target, "etc"))).toEqual(wholeTree(join(expiredMaster(), "etc")));

    expectNoKeys(root, [result], keys);
    expectTidy(root, original);
    rmSync(out, { recursive: true });
    await expectRolledBack(root, original);
  });

  it("appears in the plan, its digest and its documents; the script leaves it to the tool", async () => {
    const [root, out] = [expiredMaster(), freshFolder()];
    const [plan, other] = [await planned(root, join(out, "a.tar.age")), await planned(root, out)];
    expect(plan.phases.map(({ id }) => id).slice(0, 3)).toEqual(["back-up", "archive", "issue"]);
    expect(plan.phases[1]?.nodes[0]?.steps).toEqual([
      {
        kind: "archive",
        id: "m1/archive",
        directory: out,
        name: "a.tar.age",
        recipients: [reader().recipient],
      },
    ]);
    expect(plan.digest).not.toBe(other.digest);
    const shown = `${reader().recipient.slice(0, 16)}...${reader().recipient.slice(-8)}`;
    expect((await on(root, "plan", "--verbose", ...to(out))).out).toContain(
      `  2. ${en.phases.archive.name}: ${en.plan.archiveLine({ recipients: shown, place: `${out}/perennial-m1-RUN.tar.age`, keysOf: null })}\n`,
    );
    const chinese = await runCli(["plan", "--root", root, ...to(out)], { lang: "zh" });
    expect(chinese.out).toMatch(catalogPattern(zh.plan.archiveLine, { recipients: shown, keysOf: null }));
    expect((await on(root, "plan", "--runbook", ...to(out))).out).toContain(
      `age -r ${reader().recipient} -o ${out}/perennial-m1-by-hand.tar.age`,
    );
    const script = await on(root, "plan", "--script", ...to(out));
    expect([script.code, script.err]).toEqual([4, expect.stringContaining("m1/archive")]);
    expect(readdirSync(out)).toEqual([]);
  });

  it("is reported in machine-readable output and in the run report", async () => {
    const [root, out] = [expiredMaster(), freshFolder()];
    const file = join(out, "a.tar.age");
    const result = await on(root, ...renewal, "-o", "json", ...to(file));
    const events = result.out
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as { readonly type: string });
    const { size } = lstatSync(file);
    const sha256 = execFileSync("sha256sum", [file], { encoding: "utf8" }).slice(0, 64);
    expect(events.filter(({ type }) => type === "archived")).toEqual([
      {
        type: "archived",
        at: expect.any(Number),
        archive: { file, bytes: size, sha256, files: 6 },
        recipients: 1,
      },
    ]);
    const report = (await on(root, "runs", "report")).out;
    expect(report).toContain(`## ${runReportEn.archives}`);
    expect(report).toContain(sha256);
    expect((await on(root, "runs", "show")).out).toMatch(/ m1\/archive +done /);
    const again = await on(root, "plan", "--all", ...to(file));
    expect(again).toMatchObject({
      code: 4,
      err: expect.stringMatching(
        catalogPattern(en.errors["archive-target"], { problem: "exists", cause: "" }),
      ),
    });
  });

  it("is written when a saved plan is applied, with the same destination and recipients", async () => {
    const [root, out] = [expiredMaster(), freshFolder()];
    const saved = join(freshFolder(), "plan.json");
    await on(
      root,
      "plan",
      "admin.conf",
      "--key-algorithm",
      "ECDSA-P256",
      "--out",
      saved,
      ...to(join(out, "a.age")),
    );
    expect(await on(root, "apply", saved, "--yes")).toMatchObject({ code: 0, err: "" });
    const inside = await unpack(join(out, "a.age"), reader());
    expect(existsSync(join(inside, "before/m1/etc/kubernetes/admin.conf"))).toBe(true);
  });
});

describe("refusals before anything is written", () => {
  it("refuses one option without the other, and CSRs combined with a backup", async () => {
    const root = expiredMaster();
    const before = wholeTree(root);
    const out = freshFolder();
    for (const [args, reason] of [
      [["--backup-to", out], "--backup-to requires --backup-recipient"],
      [["--backup-recipient", reader().recipient], "--backup-recipient requires --backup-to"],
      [["--csr-dir", join(out, "csr"), ...to(out)], cliEn.usage.excludes("--csr-dir", "--backup-to")],
    ] as const)
      expect(await on(root, ...renewal, ...args)).toMatchObject({
        code: 2,
        err: expect.stringContaining(reason),
      });
    expect(wholeTree(root)).toEqual(before);
  });

  it("refuses an invalid recipient at plan time, without echoing a secret key", async () => {
    const root = expiredMaster();
    const out = freshFolder();
    const { recipient, identity } = reader();
    const wrong = `${recipient.slice(0, -3)}qqq`;
    const planWith = (given: string) => on(root, "plan", "--backup-to", out, "--backup-recipient", given);
    expect(await planWith(wrong)).toMatchObject({
      code: 2,
      out: "",
      err: expect.stringMatching(
        regex`error: ${catalogPattern(en.errors["recipient-invalid"], { from: "", given: wrong, problem: "damaged" })}`,
      ),
    });
    const secret = await planWith(identity);
    expect(secret).toMatchObject({
      code: 2,
      out: "",
      err: expect.stringMatching(
        catalogPattern(en.errors["recipient-invalid"], { from: "", given: "", problem: "identity" }),
      ),
    });
    expect(secret.err).not.toContain(identity.slice(20));
    expect(readdirSync(out)).toEqual([]);
  });

  it("refuses a destination that is missing at plan time or was removed later", async () => {
    const root = expiredMaster();
    const before = wholeTree(root);
    const out = join(freshFolder(), "usb");
    mkdirSync(out);
    const saved = join(freshFolder(), "plan.json");
    await on(root, "plan", "--out", saved, ...to(join(out, "a.age")));
    rmSync(out, { recursive: true });
    const refused = {
      code: 4,
      err: expect.stringMatching(
        catalogPattern(en.errors["archive-target"], { problem: "missing", cause: "" }),
      ) as string,
    };
    expect(await on(root, "plan", ...to(join(out, "a.age")))).toMatchObject(refused);
    expect(await on(root, "apply", saved, "--yes")).toMatchObject(refused);
    mkdirSync(out);
    writeFileSync(join(out, "a.age"), "theirs");
    expect(await on(root, "apply", saved, "--yes")).toMatchObject({ code: 4 });
    expect(readFileSync(join(out, "a.age"), "utf8")).toBe("theirs");
    expect(wholeTree(root)).toEqual(before);
  });

  it("refuses a full or read-only destination", needs("mounts"), async () => {
    const root = expiredMaster();
    const before = wholeTree(root);
    const [full, readOnly] = [freshFolder(), freshFolder()];
    expect([isMounted(full, "64k"), isMounted(readOnly, "4m")]).toEqual([true, true]);
    execFileSync("mount", ["-o", "remount,ro", readOnly]);
    expect(await on(root, ...renewal, ...to(full))).toMatchObject({
      code: 4,
      err: expect.stringMatching(catalogPattern(en.errors["archive-full"])),
    });
    expect(await on(root, ...renewal, ...to(readOnly))).toMatchObject({
      code: 4,
      err: expect.stringMatching(
        catalogPattern(en.errors["archive-target"], {
          problem: "not-writable",
          cause: reasonText(foreignText("EROFS"), "en"),
        }),
      ),
    });
    expect(readdirSync(full)).toEqual([]);
    expect(wholeTree(root)).toEqual(before);
  });
});
