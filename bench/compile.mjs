// @ts-check
// Bundles benchmark programs with the same esbuild options as the product.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { build } from "esbuild";
import { bundleOptions } from "../scripts/bundle-options.mjs";

/**
 * Gives each bundled module its own `import.meta.dirname`, with which it finds fixtures and scripts.
 * @type {import("esbuild").Plugin}
 */
const keepDirname = {
  name: "keep-dirname",
  setup: (builder) =>
    builder.onLoad({ filter: /\.(ts|mjs)$/ }, ({ path }) => {
      const source = readFileSync(path, "utf8");
      if (!source.includes("import.meta.dirname")) return undefined;
      return {
        contents: source.replaceAll("import.meta.dirname", JSON.stringify(dirname(path))),
        loader: "ts",
      };
    }),
};

/**
 * Writes each entry point to `directory` as NAME.cjs.
 * @param {readonly string[]} entryPoints Paths relative to bench/.
 * @param {string} directory
 */
export async function compile(entryPoints, directory) {
  await build({
    ...bundleOptions,
    entryPoints: entryPoints.map((path) => join(import.meta.dirname, path)),
    entryNames: "[name]",
    outdir: directory,
    outExtension: { ".js": ".cjs" },
    external: ["playwright-core"],
    plugins: [keepDirname],
  });
}
