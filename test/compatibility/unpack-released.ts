// Unpacks the fixture of a release. scripts/released-fixture.mjs describes its contents.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { brotliDecompressSync, gunzipSync } from "node:zlib";
import { freshFolder } from "../support/fixtures.ts";
import type { Surface } from "./surface.ts";

/** By commit. A fixture is written once, by its release, and is never regenerated. */
const archives = {
  "3ac8961": { file: "released-0.1.0.tar.gz", decompress: gunzipSync },
  "4b34227": { file: "released-4b34227.tar.br", decompress: brotliDecompressSync },
  "6ed9d155": { file: "released-6ed9d155.tar.br", decompress: brotliDecompressSync },
  "47e9bc97": { file: "released-47e9bc97.tar.br", decompress: brotliDecompressSync },
};

export type ReleaseName = keyof typeof archives;

export const releases = Object.keys(archives) as readonly ReleaseName[];

/** Returns `first` and all later releases, whose fixtures have every part that its fixture has. */
export function releasesSince(first: ReleaseName): readonly ReleaseName[] {
  return releases.slice(releases.indexOf(first));
}

/** Returns a new directory with the whole fixture, or with the given paths of it. */
export function unpackRelease(release: ReleaseName, ...only: readonly string[]): string {
  const [directory, { file, decompress }] = [freshFolder(), archives[release]];
  const input = decompress(readFileSync(resolve(import.meta.dirname, "../fixtures", file)));
  const members = only.map((path) => `released/${path}`);
  execFileSync("tar", ["-x", "-p", "--no-same-owner", "-f", "-", "-C", directory, ...members], { input });
  return join(directory, "released");
}

export function surfaceIn(released: string): Surface {
  return JSON.parse(readFileSync(join(released, "surface.json"), "utf8")) as Surface;
}
