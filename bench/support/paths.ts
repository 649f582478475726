// The files of the checkout that the benchmarks read and write.
import { join, resolve } from "node:path";

export const root = resolve(import.meta.dirname, "../..");
export const perennial = join(root, "bin/perennial");
export const fixtureArchive = join(root, "test/fixtures/control-planes.tar.gz");
export const resultsPath = join(root, "docs/development/benchmarks.json");
export const pagePath = join(root, "docs/development/benchmarks.md");
export const rollImagePath = join(root, "docs/images/roll-under-load.svg");
