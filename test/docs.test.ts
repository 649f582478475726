// Checks the documentation against the repository: links, paths in messages, translations and flags.
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { compatibilityBlocks } from "../scripts/reference/compatibility-blocks.ts";
import { referencePages } from "../scripts/reference/pages.ts";
import { exitCodes } from "../src/cli/exit-codes.ts";
import { createTestProgram, listCommands, parseCommand } from "./support/parse-command.ts";

const root = resolve(import.meta.dirname, "..");
const top = ["README.md", "README.zh.md", "CONTRIBUTING.md", "SECURITY.md", "CHANGELOG.md"];

function markdownBelow(dir: string): readonly string[] {
  return readdirSync(join(root, dir), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".md"))
    .map((name) => `${dir}/${name}`);
}

const documents = [...top, ...markdownBelow("docs"), ...markdownBelow("profiles")];

/** English pages for users. Each one needs a Chinese page at the same path below docs/zh. */
const userPages = markdownBelow("docs").filter((name) => !/^docs\/(?:zh|development)\//.test(name));

const chinesePage = (page: string): string => page.replace("docs/", "docs/zh/");

function sourcesBelow(...directories: readonly string[]): readonly string[] {
  return directories.flatMap((directory) =>
    readdirSync(join(root, directory), { recursive: true, encoding: "utf8" })
      .filter((name) => /\.(?:tsx?|sh|yaml|json|service)$/.test(name))
      .map((name) => `${directory}/${name}`),
  );
}

function read(document: string): string {
  return readFileSync(join(root, document), "utf8");
}

/** Text outside of fenced and indented blocks. */
function prose(document: string): string {
  return read(document)
    .replace(/^( *)```[\s\S]*?^\1```$/gm, "")
    .replace(/^ {4}.*$/gm, "");
}

/** GitHub's anchor of a heading. */
function anchorsOf(document: string): readonly string[] {
  return [...prose(document).matchAll(/^#+ (.+)$/gm)].map(([, title = ""]) =>
    title
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-"),
  );
}

interface Link {
  readonly text: string;
  /** Relative to the repository's root. */
  readonly target: string;
  readonly anchor: string | undefined;
}

function localLinks(document: string): readonly Link[] {
  return [...prose(document).matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, text = ""]) => {
    if (text.startsWith("https://")) return [];
    const [path = "", anchor] = text.split("#");
    return [{ text, target: path === "" ? document : join(dirname(document), path), anchor }];
  });
}

/** Returns the documentation paths in a source file, except those that are part of a URL or of a longer path. */
function documentationPaths(source: string): readonly Link[] {
  return [...read(source).matchAll(/(?<![\w/.-])(docs\/[\w/-]+\.md)(?:#([\p{L}\p{N}_-]+))?/gu)].map(
    ([text, target = "", anchor]) => ({ text, target, anchor }),
  );
}

const sourceDirectories = ["src", "test", "scripts", "web", "bin", "deploy", "profiles", "bench", ".github"];

/** Returns the files and directories at the top level and below the source directories, each with a leading slash. */
function repositoryPaths(): readonly string[] {
  return readdirSync(root).flatMap((name) => [
    `/${name}`,
    ...(sourceDirectories.includes(name)
      ? readdirSync(join(root, name), { recursive: true, encoding: "utf8" }).map((path) => `/${name}/${path}`)
      : []),
  ]);
}

/**
 * Returns the source paths that a page names: any path below a source directory, and any script or module, whose path may omit
 * leading directories. Absolute paths, patterns, placeholders in capitals and build output are skipped.
 */
function sourcePaths(page: string): readonly string[] {
  return (read(page).match(/[\w./*{}<>$~:@-]+/g) ?? [])
    .map((word) => word.replace(/^(?:\.\.?\/)+|[./:]+$/g, ""))
    .filter((word) => /^[a-z.][a-z\d_./-]*$/.test(word) && !word.startsWith("dist/"))
    .filter(
      (word) =>
        /\w\.(?:tsx?|[cm]js|sh)$/.test(word) || sourceDirectories.some((name) => word.startsWith(`${name}/`)),
    );
}

function isBroken({ target, anchor }: Link): boolean {
  return !existsSync(join(root, target)) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
}

function brokenLinks(
  files: readonly string[],
  linksIn: (file: string) => readonly Link[],
): readonly string[] {
  return files.flatMap((file) =>
    linksIn(file)
      .filter(isBroken)
      .map(({ text }) => `${file}: ${text}`),
  );
}

/** Returns what a translation must keep: the heading levels, the number of rows of each table, and the sessions. */
function shape(document: string): object {
  const text = prose(document);
  return {
    headings: text.match(/^#+(?= )/gm)?.join(" "),
    tables: text.match(/(?:^\|.*\n)+/gm)?.map((table) => table.split("\n").length - 1),
    sessions: [...text.matchAll(/^ *<!-- session: ([a-z-]+?)(?:-zh)? -->$/gm)].map(([, name]) => name),
  };
}

const commands = [
  "check",
  "verify",
  "diagnose",
  "collect",
  "init",
  "inspect",
  "copies",
  "plan",
  "renew",
  "apply",
  "repair",
  "csr generate",
  "csr install",
  "kubeconfig issue",
  "kubeconfig refresh",
  "csr approve",
  "change-address",
  "csr migrate-kubelets",
  "resume",
  "rollback",
  "runs list",
  "runs show",
  "runs follow",
  "runs report",
  "runs close",
  "runs prune",
  "rotate",
  "rotate status",
  "rotate finish",
  "job",
  "serve",
  "profile list",
  "profile show",
  "profile lint",
  "lab up",
  "lab expire",
  "lab status",
  "lab down",
  "version",
  "completion",
];

/** Returns the arguments of each Perennial command in a page's code blocks and code spans. */
function findCommands(page: string): readonly (readonly string[])[] {
  const text = read(page)
    .replace(/^<!-- (generated|session): [^]*?^<!-- \/\1 -->$/gm, "")
    .replaceAll("\\\n", "");
  return [...text.matchAll(/(?:^ {4,}(?:.* (?:&&|\|) )?|`)(?:bin\/)?perennial ((?:'.*?'|[^`#>|\n])*)/gm)]
    .map(([, line = ""]) => line.match(/(?:'.*?'|\S)+/g) ?? ([] as string[]))
    .filter((args) => args[0] !== "--help");
}

const optionPattern = /(?<![\w-])--[a-z][a-z\d-]+/g;

/** Options in what is said of this tool; those of other programs are theirs. */
function optionsIn(text: string): readonly string[] {
  const foreign =
    /`(?:kubeadm |kube-apiserver |crictl |ETCDCTL_API=3 |etcdctl |\$RESTORE |openssl |npm |--(?:tls|etcd|kubeconfig|advertise|service|initial|listen|requestheader|kubelet|config))[^`]*`/g;
  return [...new Set(text.replace(foreign, "").match(optionPattern))];
}

describe("the documents", () => {
  it("link to files and headings that exist", () => {
    expect(brokenLinks(documents, localLinks)).toEqual([]);
  });

  it("exist at every path that a message, a comment or a deployment file names", () => {
    const sources = sourcesBelow("src", "web", "deploy");
    expect(sources.flatMap(documentationPaths).length).toBeGreaterThan(0);
    expect(brokenLinks(sources, documentationPaths)).toEqual([]);
  });

  it("name only source files that exist, in the pages for contributors", () => {
    const pages = ["CONTRIBUTING.md", ...markdownBelow("docs/development")];
    const files = repositoryPaths();
    const named = pages.flatMap((page) => sourcePaths(page).map((path) => ({ page, path })));
    expect(named.length).toBeGreaterThan(0);
    const missing = named.filter(({ path }) => !files.some((file) => file.endsWith(`/${path}`)));
    expect(missing.map(({ page, path }) => `${page}: ${path}`)).toEqual([]);
  });

  it("list every profile", () => {
    const page = read("docs/distributions/README.md");
    const ids = readdirSync(join(root, "profiles"));
    expect(ids.filter((id) => !page.includes(`\`${id}\``))).toEqual([]);
  });

  it.each([
    {
      indexes: ["docs/README.md", "docs/development/README.md", "docs/development/adr/README.md"],
      isChinese: false,
    },
    { indexes: ["docs/zh/README.md"], isChinese: true },
  ])("are all linked from $indexes", ({ indexes, isChinese }) => {
    const linked = new Set([...indexes, ...indexes.flatMap(localLinks).map(({ target }) => target)]);
    const pages = markdownBelow("docs").filter((name) => name.startsWith("docs/zh/") === isChinese);
    expect(pages.filter((page) => !linked.has(page))).toEqual([]);
  });

  it("have up-to-date generated pages (run node scripts/generate.mjs)", () => {
    const stale = referencePages(root).filter(({ path, source }) => readFileSync(path, "utf8") !== source());
    expect(stale.map(({ path }) => path)).toEqual([]);
  });

  it("name every command on the page of commands, and no other", () => {
    for (const page of ["docs/reference/cli.md", "docs/zh/reference/cli.md"]) {
      const named = [...prose(page).matchAll(/^### perennial (.+)$/gm)].map(([, name]) => name);
      expect(new Set(named), page).toEqual(new Set(commands));
    }
  });

  it("name only options that the command line has", () => {
    const defined = listCommands(createTestProgram()).flatMap(({ options }) =>
      options.map(({ long }) => long),
    );
    const known = new Set([...defined, "--help", "--rootfs", "--cert-dir", "--node-ip"]);
    const ours = [
      ...top.slice(0, 2),
      ...markdownBelow("docs/guides"),
      ...markdownBelow("docs/daemon"),
      ...[
        "reference/state-directory",
        "reference/cluster-file",
        "quickstart",
        "reference/cli",
        "guarantees",
        "install",
        "concepts",
      ].map((name) => `docs/${name}.md`),
      "SECURITY.md",
    ];
    for (const document of ours) {
      const unknown = optionsIn(prose(document)).filter((option) => !known.has(option));
      expect(unknown, document).toEqual([]);
    }
  });

  it("show only command lines that the parser accepts", async () => {
    const pages = [...top.slice(0, 2), ...userPages, ...userPages.map(chinesePage)];
    const lines = pages.flatMap((page) => findCommands(page).map((args) => ({ page, args })));
    expect(lines.length).toBeGreaterThan(100);
    for (const { page, args } of lines)
      await expect(parseCommand(args), `${page}: ${args.join(" ")}`).resolves.toBeDefined();
  });

  it("stay short enough to read", () => {
    expect(read("README.md").split("\n").length).toBeLessThanOrEqual(120);
  });

  it("give measured times only on the benchmark page", () => {
    const pages = [...top.slice(0, 2), ...userPages, ...userPages.map(chinesePage)];
    expect(pages.filter((page) => /\d\.\d+ (?:m?s\b|秒)/.test(prose(page)))).toEqual([]);
  });

  it("summarize the measured recoveries in the README", () => {
    const pattern = /^\| (?:the API is ready|writes through).*\| ([\d.]+)x,.*\| ([\d.]+)x,/gm;
    const rows = [...read("docs/development/benchmarks.md").matchAll(pattern)];
    const percentages = (column: number) => rows.map((row) => Math.round(100 * Number(row[column])));
    const [medians, worst] = [percentages(1), percentages(2)];
    const summary = new RegExp(
      ` ${Math.min(...medians)}%.* ${Math.max(...medians)}%.* ${Math.max(...worst)}%`,
    );
    for (const page of ["README.md", "README.zh.md"]) expect(read(page)).toMatch(summary);
  });

  it("have upgrade notes for each release in the changelog", () => {
    const releases = read("CHANGELOG.md").match(/(?<=^## \[)\d[^\]]*/gm) ?? [];
    const notes = read("docs/install.md").match(/(?<=^### From (?:the )?)\d.*(?= \(`[\da-f]+`\)$)/gm);
    const [current, ...earlier] = releases;
    expect(JSON.parse(read("package.json"))).toMatchObject({ version: current });
    expect(notes).toEqual(earlier.toReversed());
  });

  it("describe each scenario that has a result", () => {
    const [results = "", descriptions = ""] = read("docs/development/e2e-results.md").split("## Scenarios");
    const scenarios = results.match(/(?<=^\| )`[\w-]+`/gm) ?? [];
    expect(scenarios.length).toBeGreaterThan(0);
    expect(scenarios.filter((name) => !descriptions.includes(name))).toEqual([]);
  });

  it("name every exit code on the page of commands, and no other", () => {
    for (const readme of ["docs/reference/cli.md", "docs/zh/reference/cli.md"]) {
      const rows = [...prose(readme).matchAll(/^\| (\d+) \|/gm)].map(([, code]) => Number(code));
      expect(rows, readme).toEqual(Object.values(exitCodes));
      expect(prose(readme), readme).toMatch(/^\| 130[,、] ?143 \|/m);
    }
  });

  it.each([["README.md", "README.zh.md"], ...userPages.map((page) => [page, chinesePage(page)])])(
    "translate %s with the same headings, tables and sessions",
    (english = "", chinese = "") => {
      expect(existsSync(join(root, chinese)), `${chinese} exists`).toBe(true);
      expect(shape(chinese)).toEqual(shape(english));
    },
  );

  it("have the tested commands in the Chinese guide to restoring etcd", () => {
    const page = "docs/guides/restore-etcd.md";
    expect(read(chinesePage(page)).match(/^ {4}.*/gm)).toEqual(read(page).match(/^ {4}.*/gm));
  });

  it("have no Chinese page without an English one", () => {
    const expected = new Set(userPages.map(chinesePage));
    expect(markdownBelow("docs/zh").filter((page) => !expected.has(page))).toEqual([]);
  });

  it("name no place of the machine they were written on, and no registry", () => {
    const mentions =
      /\/work\/|\/root\/(?!\.kube)|perennial-(?:demo|sessions|fixtures)-|registry\.(?!ts\b)|npmjs/;
    expect(documents.filter((document) => mentions.test(read(document)))).toEqual([]);
  });

  it("show sessions that were filled in", () => {
    const empty = documents.filter((document) =>
      /^<!-- session: .* -->\n<!-- \/session -->$/m.test(read(document)),
    );
    expect(empty).toEqual([]);
    expect(read("docs/quickstart.md")).toMatch(/^<!-- session: check -->\n```console\n\$ /m);
  });
});

describe("the compatibility table", () => {
  const passed = { status: "passed", commit: "a", seconds: 1 } as const;

  it.each([
    [passed, "Works"],
    [null, "Partly tested (1/2)"],
    [{ ...passed, status: "failed" }, "**Failing** (1/2)"],
    [{ ...passed, status: "flaky" }, "**Failing** (1/2)"],
  ] as const)("shows a passed case and %j as %s", (other, cell) => {
    const { features } = compatibilityBlocks("en", { "addresses 1.34": { passed, other } });
    expect(features).toContain(`(guides/addresses.md) | ${cell} | Not tested |`);
  });

  it("counts a scenario without results as not run", () => {
    const { features } = compatibilityBlocks("en", { "karmada 1.34": { passed } });
    expect(features).toContain("(distributions/hosted.md) | Partly tested (1/2) |");
  });

  it("counts a case that only another platform has recorded as not run", () => {
    const results = { "tkestack 1.34": { passed, other: passed }, "tkestack 1.20": { passed } };
    const { features } = compatibilityBlocks("en", results);
    expect(features).toMatch(/tkestack\.md\) \| Works \|.* Partly tested \(1\/2\) \|/);
  });
});

it("has Chinese in the words of operators, in documents, messages and the page", () => {
  const sources = ["src/report", "web/words"].flatMap((dir) =>
    readdirSync(join(root, dir), { recursive: true, encoding: "utf8" }).map((name) => `${dir}/${name}`),
  );
  const all = [...documents, ...sources.filter((name) => name.endsWith(".ts"))];
  expect(all.filter((name) => /出示|预置|实证|跟随|多数派|仲裁/.test(read(name)))).toEqual([]);
});
