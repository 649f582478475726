// Starts the shipped launcher, loader and bundles. Everything that Node.js loads lazily must be loadable from
// them.
import { spawn } from "node:child_process";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { cliZh } from "../../src/report/catalog/cli/zh.ts";
import { en } from "../../src/report/catalog/en.ts";
import { expiryWords } from "../../src/report/catalog/expiry/en.ts";
import { cliLabEn } from "../../src/report/catalog/lab/en.ts";
import { formatDate } from "../../src/report/time.ts";
import { finished, type ProcessResult } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";
import { snapshotTree } from "../support/tree.ts";

const root = resolve(import.meta.dirname, "../..");
let home: string;

const environment = { PATH: process.env["PATH"] ?? "", LANG: "C", TERM: "xterm" };

function run(...args: readonly string[]): Promise<ProcessResult> {
  return finished(spawn(join(home, "bin/perennial"), args, { env: environment }));
}

/**
 * Runs in a separate terminal (script(1)), which merges all output into one stream. The input is typed once
 * the prompt appears.
 */
async function atTerminal(
  args: readonly string[],
  { question, answer }: { readonly question: string; readonly answer: string },
): Promise<ProcessResult> {
  const line = [join(home, "bin/perennial"), ...args].join(" ");
  const child = spawn("script", ["-qec", line, "/dev/null"], { env: environment });
  let seen = "";
  child.stdout.on("data", (chunk: Buffer) => {
    const before = seen.includes(question);
    seen += chunk.toString();
    if (!before && seen.includes(question)) child.stdin.write(`${answer}\n`);
  });
  const result = await finished(child);
  child.stdin.destroy();
  return result;
}

/** `unpackPackage` returns the directory of an unpacked package. */
export function describeBundles(unpackPackage: () => string): void {
  describe("the shipped command", () => {
    beforeAll(() => {
      home = unpackPackage();
    });

    it("contains no import(), which the loader's script cannot run", () => {
      const bundles = readdirSync(join(home, "dist")).filter((name) => name.endsWith(".cjs"));
      expect(bundles).toContain("perennial.cjs");
      for (const name of bundles)
        expect(readFileSync(join(home, "dist", name), "latin1"), name).not.toMatch(/(?<![\w$.])import\(/);
    });

    it("has every text that the check bundle omits in late.cjs, and none of them in both", () => {
      const texts = (name: string): string => readFileSync(join(home, "dist", name), "latin1");
      const late: unknown = createRequire(import.meta.url)(join(home, "dist/late.cjs"));
      const requested = [...texts("check.cjs").matchAll(/require\("\.\/late\.cjs"\)\.(\w+)/g)].map(
        ([, name]) => name,
      );
      expect(new Set(requested)).toEqual(new Set(Object.keys(Object(late))));
      expect(requested).toContain("plan");
      for (const sentence of [en.runbook.nothing, cliLabEn.expired(0, false).split(formatDate(0))[0] ?? ""]) {
        const holders = ["perennial.cjs", "late.cjs", "check.cjs"].filter((name) =>
          texts(name).includes(sentence),
        );
        expect(holders, sentence).toEqual(["perennial.cjs", "late.cjs"]);
      }
    });

    it("omits the reference text of the catalog", () => {
      const { meaning } = expiryWords.findings["outlives-authority"];
      for (const name of ["perennial.cjs", "check.cjs", "serve.cjs"])
        expect(readFileSync(join(home, "dist", name), "latin1"), name).not.toContain(meaning);
    });

    it("loads the schema library only for a profile file", async () => {
      const holders = ["perennial.cjs", "check.cjs", "profile-files.cjs"].filter((name) =>
        readFileSync(join(home, "dist", name), "latin1").includes("raw_transform"),
      );
      expect(holders).toEqual(["profile-files.cjs"]);
      const options = [
        "--root",
        fixture("kubeadm-ha-expired/m1"),
        "--profile",
        join(root, "profiles/kubeadm/profile.yaml"),
      ];
      expect(await run("check", ...options)).toMatchObject({ code: 3, err: "" });
    });

    it("loads the parser of cluster files only for a cluster file", async () => {
      const holders = ["perennial.cjs", "check.cjs", "cluster-file.cjs"].filter((name) =>
        readFileSync(join(home, "dist", name), "latin1").includes("raw_transform"),
      );
      expect(holders).toEqual(["cluster-file.cjs"]);
      const tree = fixture("kubeadm-ecdsa-expired/m1");
      const file = join(tree, "cluster.yaml");
      const head = "apiVersion: perennial/v1\nkind: Cluster\nname: shipped\n";
      writeFileSync(file, `${head}nodes: [{name: m1, root: .}]\n`);
      expect(await run("check", "-f", file)).toMatchObject({ code: 3 });
      writeFileSync(file, `${head}nodes: [{name: m1, rot: .}]\n`);
      expect(await run("check", "-f", file)).toMatchObject({
        code: 2,
        err: expect.stringContaining("nodes[0].rot") as string,
      });
    });

    it("contains only ASCII, even in regular expressions, because the loader would misread other characters", () => {
      const bundles = readdirSync(join(home, "dist")).filter((name) => name.endsWith(".cjs"));
      for (const name of bundles)
        expect(readFileSync(join(home, "dist", name), "utf8"), name).toMatch(/^\p{ASCII}*$/u);
    });

    it.each([
      ["en", cliEn.ask.apply],
      ["zh", cliZh.ask.apply],
    ])("prompts on a terminal, and follows the answer (%s)", async (language, question) => {
      const tree = fixture("kubeadm-ecdsa-expired/m1");
      const before = snapshotTree(tree);
      const args = ["renew", "apiserver", "--root", tree, "--lang", language];
      const declined = await atTerminal(args, { question, answer: "no" });
      expect(declined, declined.out).toMatchObject({ code: 4 });
      expect(snapshotTree(tree)).toEqual(before);
      const confirmed = await atTerminal(args, { question, answer: "yes" });
      expect(confirmed, confirmed.out).toMatchObject({ code: 0 });
      expect(snapshotTree(tree)).not.toEqual(before);
    });

    it("reads a profile with the YAML library", async () => {
      const profile = join(root, "profiles/kubeadm/profile.yaml");
      expect(await run("profile", "lint", profile)).toMatchObject({ code: 0, err: "" });
    });
  });
}
