// The `prepare` script, which builds the project. npm runs it after installing in a checkout, before packing, and in its
// temporary clone for `npm install git+…`.
//
// `npm install -g git+…` passes --global on to the installation inside that clone (npm/cli#4148, #8440). The development
// dependencies are then missing, and the prefix gets a link to the clone, which npm later deletes. This script works around both.
import { lstatSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { run } from "./run.mjs";

const root = resolve(import.meta.dirname, "..");
const { name } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
const isGlobal = process.env["npm_config_global"] === "true";
const local = Object.fromEntries(
  Object.entries(process.env).filter(
    ([key]) => !/^npm_config_(?:global|prefix|local_prefix|global_prefix)$/.test(key),
  ),
);
const npm = (...words) =>
  run("npm", [...words, "--ignore-scripts", "--loglevel=error"], { cwd: root, env: local });

// A global installation needs no code caches: they are not packed, and the clone is deleted.
const words = isGlobal ? ["--without-code-caches"] : [];
run(process.execPath, [join(root, "scripts/build.mjs"), ...words], { cwd: root, env: local });
if (isGlobal) replaceLink(join(process.env["npm_config_prefix"] ?? "/usr/local", "lib/node_modules", name));

/** Replaces npm's link to this clone with a copy of the package. */
function replaceLink(path) {
  const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (!isLink || realpathSync(path) !== realpathSync(root)) return;
  const folder = mkdtempSync(join(tmpdir(), "perennial-pack-"));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  npm("pack", "--pack-destination", folder);
  rmSync(path);
  mkdirSync(path);
  run("tar", ["-x", "-z", "-f", join(folder, readdirSync(folder)[0]), "-C", path, "--strip-components=1"]);
}
