// Bundles the dashboard of `perennial serve` into an index.html and assets with hashed names, which browsers can cache.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { build } from "esbuild";

const root = resolve(import.meta.dirname, "..");

/** Bundles the dashboard into an empty directory, and returns esbuild's metafile. */
export async function bundlePage(folder) {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: [
      { in: "web/main.tsx", out: "page" },
      { in: "web/page.css", out: "page" },
      { in: "web/icon.svg", out: "icon" },
    ],
    entryNames: "[name]-[hash]",
    outdir: folder,
    bundle: true,
    minify: true,
    format: "esm",
    // Organizations such as hospitals and banks use browsers that are several years old.
    target: ["chrome100", "firefox100", "safari15.4"],
    jsx: "automatic",
    jsxImportSource: "preact",
    loader: { ".svg": "copy" },
    charset: "utf8",
    legalComments: "none",
    logLevel: "warning",
    metafile: true,
  });
  const names = Object.keys(metafile.outputs).map((path) => basename(path));
  const page = readFileSync(join(root, "web/index.html"), "utf8").replace(
    /\/(page|icon)\.(js|css|svg)/g,
    (_, name, kind) => {
      const found = names.find((one) => one.startsWith(`${name}-`) && one.endsWith(`.${kind}`));
      if (found === undefined) throw new Error(`the page's ${name}.${kind} was not made`);
      return `/${found}`;
    },
  );
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "index.html"), page);
  return metafile;
}
