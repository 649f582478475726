// Collects the licenses of the npm packages that esbuild included in the bundles.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";

/** Returns the directories, relative to the root, of the packages that contribute code to a bundle. */
function packageFolders(metafiles) {
  const inputs = metafiles.flatMap(({ outputs }) =>
    Object.values(outputs).flatMap((output) => Object.entries(output.inputs)),
  );
  const folders = inputs
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    // Match the innermost package, because a package may have its own nested version of a dependency.
    .map(([path]) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0])
    .filter((folder) => folder !== undefined);
  return [...new Set(folders)];
}

/** Extracts the license from the last section of the README, which is the only place where some packages have it. */
function licenceInReadme(home) {
  const readme = readFileSync(join(home, "README.md"), "utf8");
  const [, text] = /^#+ *licen[cs]e *$([^]+)/im.exec(readme) ?? [];
  return text === undefined ? [] : [text.trim()];
}

function aboutPackage(root, folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8"));
  return { name, version, license };
}

/** Returns `{ name, version, license }` for every package in the bundles, sorted by name. */
export function packagesIn(root, metafiles) {
  const found = packageFolders(metafiles).map((folder) => aboutPackage(root, folder));
  const byName = new Map(found.map((one) => [`${one.name}@${one.version}`, one]));
  return [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one);
}

function licenceOf(root, folder) {
  const home = join(root, folder);
  const { name, version, license } = aboutPackage(root, folder);
  const files = readdirSync(home).filter((file) => /^(licen[cs]e|notice)/i.test(file));
  const texts =
    files.length === 0
      ? licenceInReadme(home)
      : files.sort().map((file) => readFileSync(join(home, file), "utf8").trim());
  if (texts.length === 0) throw new Error(`${name} ${version} has no licence in ${home}`);
  return { title: `${name} ${version} (${license})`, text: texts.join("\n\n") };
}

const head = "Parts of others in Perennial, each with its licence. Perennial's own licence is in LICENSE.\n";

export function licenceSection({ title, text }) {
  return `\n${"=".repeat(80)}\n${title}\n${"=".repeat(80)}\n\n${text}\n`;
}

/** Returns the license texts of the bundled packages, sorted by name. Throws if a package has no license. */
export function licencesOf(root, metafiles) {
  const sections = packageFolders(metafiles).map((folder) => licenceSection(licenceOf(root, folder)));
  return head + [...new Set(sections)].sort().join("");
}
