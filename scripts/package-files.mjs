// The contents shared by the packages and the image: the shipped files, Node.js, the licenses and the build timestamp.
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { bundle } from "./bundle.mjs";
import { checkNodeSupport } from "./bundled-node.mjs";
import { generate } from "./generate.mjs";
import { licenceSection } from "./licences.mjs";
import { run } from "./run.mjs";
import { findSourceCommit } from "./source-commit.mjs";

const root = resolve(import.meta.dirname, "..");
export const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));

/** The repository paths that are shipped in addition to the bundles. Directories are included recursively. */
const shipped = [
  "bin",
  "profiles",
  "deploy",
  "docs",
  "LICENSE",
  "README.md",
  "README.zh.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "SECURITY.md",
];

/**
 * Returns the build time in Unix seconds: SOURCE_DATE_EPOCH, else the last commit's time, else 1980 (tar warns about older
 * times).
 */
export function sourceDate() {
  const given = process.env["SOURCE_DATE_EPOCH"];
  if (given !== undefined && /^\d+$/.test(given)) return Number(given);
  return findSourceCommit(root)?.time ?? 315_532_800;
}

/** Lists every regular file at or below a path, as `[path relative to base, full path]`. */
function filesBelow(base, path) {
  const full = join(base, path);
  if (!statSync(full).isDirectory()) return [[path, full]];
  return readdirSync(full).flatMap((name) => filesBelow(base, `${path}/${name}`));
}

/**
 * Converts files to archive entries: prefixes each path with `top`, adds the parent directories, and sorts by path, bytewise.
 * Include a directory in `files` to set its mode.
 */
export function entriesOf(files, top = "") {
  const entries = new Map();
  for (const file of files) {
    const path = `${top}${file.path}`;
    const names = path.split("/").slice(0, -1);
    names.forEach((_, depth) => {
      const folder = `${names.slice(0, depth + 1).join("/")}/`;
      if (!entries.has(folder)) entries.set(folder, { path: folder, mode: 0o755 });
    });
    entries.set(path, { ...file, path });
  }
  return [...entries.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Builds the bundles in `folder`, and returns the files that every package ships, with esbuild's `metafiles`. */
export async function commonFiles(folder) {
  generate();
  const metafiles = await bundle(join(folder, "dist"));
  const found = [
    ...shipped.flatMap((path) => filesBelow(root, path)),
    ...filesBelow(folder, "dist").filter(([path]) => /\.(?:cjs|wasm|1)$|^dist\/web\//.test(path)),
  ];
  const files = found.map(([path, full]) => ({
    path,
    mode: path.startsWith("bin/") ? 0o755 : 0o644,
    bytes: readFileSync(full),
  }));
  return { files, metafiles };
}

/** Returns the binary of a Node.js release and its license, from npm's package or from the binary `given` and the LICENSE next to it. */
export function nodeFiles(release, platform, folder, given) {
  if (given !== undefined) return nodeWith(given, join(dirname(given), "LICENSE"));
  const warning = checkNodeSupport({ sourceTime: sourceDate() * 1000, now: Date.now() }, release);
  if (warning !== null) console.warn(`warning: ${warning}`);
  const home = join(folder, platform);
  mkdirSync(home);
  writeFileSync(join(home, "package.json"), "{}\n");
  const name = `node-${platform}`;
  const words = ["install", "--no-save", "--no-package-lock", "--ignore-scripts", "--force", "--no-audit"];
  run("npm", [...words, "--no-fund", "--loglevel=error", "--prefix", home, `${name}@${release.version}`]);
  const found = join(home, "node_modules", name);
  const files = nodeWith(join(found, "bin/node"), join(found, "LICENSE"));
  const checksum = createHash("sha256").update(files[0].bytes).digest("hex");
  if (checksum !== release.checksums[platform])
    throw new Error(
      `the binary of ${name}@${release.version} has the SHA-256 ${checksum}, not the one in scripts/bundled-node.mjs`,
    );
  return files;
}

function nodeWith(program, licence) {
  return [
    { path: "node/node", mode: 0o755, bytes: readFileSync(program) },
    { path: "node/LICENSE", mode: 0o644, bytes: readFileSync(licence) },
  ];
}

/** Returns the section of THIRD-PARTY-LICENSES for `nodeFiles`. */
export function nodeNotice(release) {
  return {
    title: `Node.js ${release.version}`,
    text: "Its licence, with those of the parts that it brings, is in node/LICENSE.",
  };
}

/** Returns the THIRD-PARTY-LICENSES file. It covers the bundled packages, followed by the `notices` of the runtime. */
export function licences(folder, notices) {
  const own = readFileSync(join(folder, "dist/THIRD-PARTY-LICENSES"), "utf8");
  return {
    path: "THIRD-PARTY-LICENSES",
    mode: 0o644,
    bytes: Buffer.from(own + notices.map(licenceSection).join("")),
  };
}
