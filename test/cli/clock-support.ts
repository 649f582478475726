// The set-up that clock.test.ts and clock.integration.test.ts share.
import { utimesSync } from "node:fs";
import { join } from "node:path";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";

export const hour = 3_600_000;
export const manifest = "etc/kubernetes/manifests/kube-apiserver.yaml";

/** Dates the file one hour in the future, as if the clock had been set back since it was written. */
export function writtenLater(root: string, path = manifest, ms = hour): void {
  const at = (Date.now() + ms) / 1000;
  utimesSync(join(root, path), at, at);
}

export const clockBehind = regex`${catalogPattern(en.refusals["clock-behind-file"])}|${catalogPattern(en.refusals["clock-behind-run"])}|${catalogPattern(en.refusals["clock-behind-certificate"])}`;

export function windowOf(from: number, to: number): string {
  const text = (ms: number): string => new Date(Date.now() + ms).toISOString().replace(/\.\d+Z$/, "Z");
  return `${text(from)}/${text(to)}`;
}
