// The advice of `check` and `diagnose` fixes the problem. Every command is run verbatim on a tree with that problem.
// test/advice-loop follows the next step of the bare command.
import { execFileSync } from "node:child_process";
import { createPrivateKey } from "node:crypto";
import { readdirSync, readFileSync, renameSync, statSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { sampleAdvice, sampleLines } from "../support/advice-samples.ts";
import { commandsIn, follow, checkFindings, type ReportedFinding } from "../support/advice.ts";
import { advisedIn, headOf } from "../support/advised-commands.ts";
import { breaks, issuedAt, prerequisitesOfBreaks, remarks } from "../support/broken-control-planes.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { needs } from "../support/prerequisites.ts";
import { untypedAdvice } from "../support/untyped-advice.ts";

function keyOf({ code, name }: ReportedFinding): string {
  return `${code} ${name}`;
}

const trees = new Map<string, { readonly root: string; readonly told: readonly ReportedFinding[] }>();

/** Created once. The tests follow the advice on copies. */
async function brokenTree(how: string) {
  if (!trees.has(how)) {
    const root = await controlPlane({ issuedAt });
    await breaks[how]!(root);
    trees.set(how, { root, told: await checkFindings(root) });
  }
  return trees.get(how)!;
}

const outcomes = new Map<string, ReturnType<typeof follow>>();

/** Follows a line, unless the same commands have already run for this tree. Many findings share their advice. */
function followOnce(line: string, root: string): ReturnType<typeof follow> {
  const key = JSON.stringify([root, commandsIn(line, root)]);
  if (!outcomes.has(key)) outcomes.set(key, follow(line, root));
  return outcomes.get(key)!;
}

/** Defines one test per way to break a control plane. The advice that these tests follow runs openssl and kubectl. */
function itForEachBreak(title: string, body: (how: string) => Promise<void>): void {
  for (const how of Object.keys(breaks))
    it(`${title} ${how}`, needs("openssl", "kubectl", ...(prerequisitesOfBreaks[how] ?? [])), () =>
      body(how),
    );
}

describe("the advice of check", () => {
  const healthy = { told: new Set<string>() };
  beforeAll(async () => {
    healthy.told = new Set((await checkFindings(await controlPlane({ issuedAt }))).map(keyOf));
  });

  itForEachBreak("heals where", async (how) => {
    const { root, told: reported } = await brokenTree(how);
    const before = new Set(reported.map(keyOf));
    const fresh = reported.filter((one) => one.severity !== "info" && !healthy.told.has(keyOf(one)));
    expect(fresh.length).toBeGreaterThan(0);
    for (const finding of fresh) {
      for (const line of finding.next) {
        const followed = await followOnce(line, root);
        if (followed === null) continue;
        const after = followed.after.map(keyOf);
        const outcome = {
          finding: keyOf(finding),
          line,
          commands: followed.commands,
          said: followed.said.slice(0, 600),
          isDone: followed.code === 0 || (!followed.isChange && followed.code === 3),
          isHealed: !followed.isChange || !after.includes(keyOf(finding)),
          isWorse: after.filter((one) => !before.has(one) && !healthy.told.has(one)),
        };
        expect(outcome).toEqual({ ...outcome, isDone: true, isHealed: true, isWorse: [] });
      }
    }
  });
});

it.each(Object.entries(remarks))(
  "the advice for %s can be followed and causes no damage",
  async (code, make) => {
    const root = await make();
    const reported = await checkFindings(root);
    const before = new Set(reported.map(keyOf));
    const lines = reported.flatMap((one) => (one.code === code ? one.next : []));
    const followed = await Promise.all(lines.map((line) => follow(line, root)));
    const done = followed.filter((one) => one !== null);
    expect(done.length).toBeGreaterThan(0);
    for (const { code: exit, said: output, after } of done) {
      expect([0, 3], output).toContain(exit);
      expect(after.map(keyOf).filter((one) => !before.has(one))).toEqual([]);
    }
  },
);

it("the advised command removes the password from a key", needs("openssl"), async () => {
  const root = await controlPlane({ issuedAt });
  const key = pki(root, "apiserver.key");
  const before = readFileSync(key);
  const args = ["pkcs8", "-topk8", "-in", key, "-out", `${key}.new`, "-passout", "pass:secret"];
  execFileSync("openssl", args, { stdio: "pipe" });
  renameSync(`${key}.new`, key);
  const encrypted = (await checkFindings(root)).find(({ code }) => code === "key-encrypted");
  const command = encrypted?.next[0]?.replace(/^.*?: /, "") ?? "";
  // Without a terminal openssl reads the password from standard input.
  execFileSync("setsid", ["-w", "sh", "-c", command], { input: "secret\n", stdio: "pipe" });
  expect(createPrivateKey(readFileSync(key)).equals(createPrivateKey(before))).toBe(true);
  expect(statSync(key).mode & 0o777).toBe(0o600);
  expect((await checkFindings(root)).filter(({ severity }) => severity !== "info")).toEqual([]);
});

/** Returns a label such as `error locked: ps` for each command that a test passes to `typeAdvice`. */
function typedByName(): readonly string[] {
  const directory = join(import.meta.dirname, "..");
  const literal =
    /"((?:error|refusal|notice|finding|step|fault|hosted|note|manual|undo) [a-z\d-]+): ([^"]+)"/g;
  return readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((name) => /(?:\.test|-suite)\.ts$/.test(name))
    .map((name) => readFileSync(join(directory, name), "utf8").replaceAll(/^\s*(?:\/\/|\/?\*).*/gm, ""))
    .filter((text) => /\btypeAdvice\(/.test(text))
    .flatMap((text) => [...text.matchAll(literal)])
    .flatMap(([, adviser, heads = ""]) => heads.split(", ").map((head) => `${adviser}: ${head}`));
}

it(
  "every advised command is run by a test, or is listed with the reason why not",
  needs(...Object.values(prerequisitesOfBreaks).flat()),
  async () => {
    const typed = new Set(typedByName());
    const advised = new Set(sampleAdvice());
    // The tests above follow these lines.
    const recordFindings = (root: string, reported: readonly ReportedFinding[]): void => {
      for (const { code, next } of reported) {
        const named = (command: string): string => `finding ${code}: ${headOf(command)}`;
        for (const command of next.flatMap(advisedIn)) advised.add(named(command));
        for (const command of next.flatMap((line) => commandsIn(line, root))) typed.add(named(command));
      }
    };
    for (const how of Object.keys(breaks)) {
      const { root, told: reported } = await brokenTree(how);
      recordFindings(
        root,
        reported.filter(({ severity }) => severity !== "info"),
      );
    }
    for (const [remark, make] of Object.entries(remarks)) {
      const root = await make();
      recordFindings(
        root,
        (await checkFindings(root)).filter(({ code }) => code === remark),
      );
    }
    const listed = Object.values(untypedAdvice).flat();
    expect([...advised].filter((one) => !typed.has(one)).toSorted()).toEqual(listed.toSorted());
  },
);

it("the tests recognize every program that the advice names", () => {
  const rest = sampleLines().map(([, line]) =>
    advisedIn(line).reduce((text, one) => text.replace(one, ""), line),
  );
  // A short option indicates a command, except for -f, which is this tool's option.
  expect(rest.filter((line) => /[a-z] -(?!f )[a-zA-Z]/.test(line))).toEqual([]);
});

function sampleCommands(lang: "en" | "zh"): readonly string[] {
  // Chinese text and punctuation end a command, like a comma.
  const commands = sampleLines(lang).flatMap(([adviser, line]) =>
    advisedIn(line.replaceAll(/ ?[^ -~]+ ?/g, ", ")).map((one) => `${adviser}: ${one}`),
  );
  return [...new Set(commands)].toSorted();
}

it("Chinese advises the same commands as English", () => {
  expect(sampleCommands("zh")).toEqual(sampleCommands("en"));
});

describe("the next command of diagnose", () => {
  itForEachBreak("does good where", async (how) => {
    const { root, told: reported } = await brokenTree(how);
    const before = reported.filter(({ severity }) => severity !== "info").map(keyOf);
    const line = (await runCli(["diagnose", "--root", root])).out.trimEnd().split("\n").at(-1) ?? "";
    const followed = await followOnce(line, root);
    if (followed === null) return;
    const after = followed.after.filter(({ severity }) => severity !== "info").map(keyOf);
    const outcome = {
      line,
      commands: followed.commands,
      said: followed.said.slice(0, 600),
      isDone: followed.code === 0 || (!followed.isChange && followed.code === 3),
      isHealed: !followed.isChange || after.length < before.length,
      isWorse: after.filter((one) => !before.includes(one)),
    };
    expect(outcome).toEqual({ ...outcome, isDone: true, isHealed: true, isWorse: [] });
  });
});
