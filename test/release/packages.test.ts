// The properties of the packages that can be checked only with a second build.
import { execFileSync } from "node:child_process";
import { readFileSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import { buildPackages, createFakeNode, unpack } from "../support/packages.ts";

const root = resolve(import.meta.dirname, "../..");
const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { version: string };

/** Rebuilds the bundle and returns every file that esbuild read, relative to the root. */
function inputsOfBundles(dist: string): readonly string[] {
  const program = `import { bundle } from ${JSON.stringify(join(root, "scripts/bundle.mjs"))};
    const metafiles = await bundle(${JSON.stringify(dist)});
    console.log(JSON.stringify(metafiles.flatMap(({ inputs }) => Object.keys(inputs))));`;
  const words = ["--input-type=module", "-e", program];
  return JSON.parse(execFileSync(process.execPath, words, { encoding: "utf8" })) as readonly string[];
}

describe("the packages", () => {
  let out = "";
  let nodeBinary = "";

  beforeAll(() => {
    nodeBinary = createFakeNode();
    out = buildPackages(nodeBinary);
  });

  it("are reproducible byte for byte", () => {
    const again = buildPackages(nodeBinary);
    for (const name of [`perennial-${version}.tar.gz`, `perennial-${version}-linux-x64.tar.gz`])
      expect(readFileSync(join(again, name)).equals(readFileSync(join(out, name))), name).toBe(true);
  });

  it("include the licence of every bundled component", () => {
    const dist = join(freshFolder(), "dist");
    const inputs = inputsOfBundles(dist);
    const directories = inputs.flatMap(
      (path) => /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? [],
    );
    const bundled = [...new Set(directories)].map((directory) => join(root, directory));
    expect(bundled.length).toBeGreaterThan(8);
    for (const name of [`perennial-${version}`, `perennial-${version}-linux-x64`]) {
      const home = unpack(join(out, `${name}.tar.gz`));
      const text = readFileSync(join(home, "THIRD-PARTY-LICENSES"), "utf8");
      expect(text.startsWith(readFileSync(join(dist, "THIRD-PARTY-LICENSES"), "utf8"))).toBe(true);
      for (const directory of bundled) {
        const about = JSON.parse(readFileSync(join(directory, "package.json"), "utf8")) as Record<
          string,
          string
        >;
        expect(text).toContain(`\n${about["name"]} ${about["version"]} (`);
        const file = readdirSync(directory).find((each) => /^licen[cs]e/i.test(each));
        // If a package has no licence file, its licence is the last section of its README.
        const licence =
          file === undefined
            ? readFileSync(join(directory, "README.md"), "utf8").split(/^#+ *licen[cs]e *$/im)[1]
            : readFileSync(join(directory, file), "utf8");
        expect(licence?.trim()).toMatch(/[^]{200}/);
        expect(text).toContain(licence?.trim());
      }
    }
  });
});
