// The esbuild options shared by every bundle that is tested, measured or shipped.
import { readFileSync, writeFileSync } from "node:fs";

export const bundleOptions = {
  bundle: true,
  minify: true,
  platform: "node",
  format: "cjs",
  // The package for glibc 2.17 includes Node.js 20.
  target: "node20",
  // The loader runs a bundle as a script without import(), so separate bundles and lazily loaded built-in modules use require().
  supported: { "dynamic-import": false },
  logLevel: "warning",
  legalComments: "none",
  // ASCII output lets the loader read a bundle as latin1, which V8 stores with one byte per character.
  charset: "ascii",
};

/**
 * Escapes the non-ASCII characters in a file. esbuild leaves them in regular expressions whatever its `charset` is, and the
 * loader would corrupt them because it reads latin1.
 */
export function onlyAscii(path) {
  const text = readFileSync(path, "utf8");
  const escaped = text.replace(
    /[^\x00-\x7f]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  if (escaped !== text) writeFileSync(path, escaped);
}
