// Turns profiles/*/profile.yaml into src/core/profile/profiles.gen.ts, so that nothing parses them at start-up; those with an owner, which few
// nodes need, into owned.gen.ts; and the scripts of src/core/shell and bin/perennial-collect into texts, src/core/shell/shell.gen.ts.
// Run as a command, it also updates the generated blocks of docs/reference (see reference/pages.ts) and the
// Helm chart's alert rules; the build does not.
// `--check` only compares, for the tests.
import { createHash } from "node:crypto";
import { existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parse } from "yaml";

const root = resolve(import.meta.dirname, "..");
const targets = [
  {
    path: join(root, "src/core/profile/profiles.gen.ts"),
    source: () => profilesSource("profileData", isRenewed),
  },
  { path: join(root, "src/core/profile/owned.gen.ts"), source: () => profilesSource("ownedData", isOwned) },
  { path: join(root, "src/core/shell/shell.gen.ts"), source: shellSource },
];

const isOwned = ({ owner }) => owner !== undefined;
const isRenewed = (data) => !isOwned(data);

function textOf(id) {
  return readFileSync(join(root, "profiles", id, "profile.yaml"), "utf8");
}

function profilesSource(name, isOne) {
  const ids = readdirSync(join(root, "profiles"), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => entry.name)
    .filter((id) => isOne(parse(textOf(id))))
    .sort();
  // Of its parents' texts too: what they say is part of it.
  const digestOf = (id) => {
    const text = textOf(id);
    const { extends: parent } = parse(text);
    const under = parent === undefined ? "" : digestOf(parent);
    return createHash("sha256").update(under).update(text).digest("hex");
  };
  const entries = ids.map(
    (id) =>
      `  ${JSON.stringify(id)}: { digest: "sha256:${digestOf(id)}", data: ${JSON.stringify(parse(textOf(id)))} },`,
  );
  return [
    "// Generated from profiles/*/profile.yaml by scripts/generate.mjs; do not edit.",
    "",
    "/** Built-in profiles as plain data, each with the digest of its source text. */",
    `export const ${name}: Readonly<Record<string, { readonly digest: string; readonly data: unknown }>> = {`,
    ...entries,
    "};",
    "",
  ].join("\n");
}

/** Each file is a text of its own name, without the comments above its first empty line. */
function shellSource() {
  const folder = join(root, "src/core/shell");
  const files = readdirSync(folder).filter((name) => /\.(sh|pl|py)$/.test(name));
  const collect = readFileSync(join(root, "bin/perennial-collect"), "utf8");
  const [, running] = /^# ---- what runs outside of containers\n([^]*?)^# ----/m.exec(collect) ?? [];
  if (running === undefined) throw new Error("bin/perennial-collect has no part about what runs");
  const texts = [
    ...files.sort().map((name) => {
      const text = readFileSync(join(folder, name), "utf8");
      return [name.replace(/\.\w+$/, ""), text.slice(text.indexOf("\n\n") + 2).trimEnd()];
    }),
    ["collect-script", collect],
    ["running", running.trim()],
  ];
  const camel = (name) => name.replace(/-(.)/g, (_, letter) => letter.toUpperCase());
  return [
    "// Generated from src/core/shell and bin/perennial-collect by scripts/generate.mjs; do not edit.",
    "",
    ...texts.map(([name, text]) => `export const ${camel(name)}: string = ${JSON.stringify(text)};`),
    "",
  ].join("\n");
}

/** Returns the generated pages of the reference and the files of the chart. */
async function loadReferencePages() {
  const { referencePages } = await import("./reference/pages.ts");
  const { listChartFiles } = await import("./chart-files.ts");
  return [...referencePages(root), ...listChartFiles(root)];
}

/** Writes the files that are out of date. The others are not touched, because another process may be reading them. */
export function generate(files = targets) {
  for (const { path, source } of files) {
    const text = source();
    if (!existsSync(path) || readFileSync(path, "utf8") !== text) writeFileSync(path, text);
  }
}

if (import.meta.main) {
  if (!process.argv.includes("--check")) {
    generate();
    generate(await loadReferencePages());
  } else {
    const stale = [...targets, ...(await loadReferencePages())].filter(
      ({ path, source }) => readFileSync(path, "utf8") !== source(),
    );
    for (const { path } of stale)
      console.error(`error: ${path} is out of date\nhint: run node scripts/generate.mjs`);
    if (stale.length > 0) process.exit(1);
  }
}
