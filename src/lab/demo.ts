// Generates a disposable, expired control plane in a directory, for `npm start`.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { dayMs } from "../core/model/duration.ts";
import { makeControlPlane } from "./control-plane.ts";

/** Writes a control plane whose leaf certificates expired ten days ago, and whose CAs are valid for years. */
export async function makeExpiredControlPlane(directory: string, now: number): Promise<void> {
  const issuedAt = Math.floor((now - 375 * dayMs) / 1000) * 1000;
  // Every real node has this directory. With it, Perennial has to create only var/lib/perennial.
  mkdirSync(join(directory, "var/lib"), { recursive: true });
  await makeControlPlane({ directory, issuedAt, kubelet: "embedded" });
}
