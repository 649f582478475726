// The set-up that remaining-problems.test.ts and remaining-problems.integration.test.ts share.
import { rmSync } from "node:fs";
import { expect } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { controlPlane, pki } from "../support/control-plane.ts";

export async function nodeWithoutEtcdKey(): Promise<string> {
  const root = await controlPlane();
  rmSync(pki(root, "etcd/peer.key"));
  return root;
}

export function expectRemainingKey(out: string, root: string): void {
  const lines = out.trimEnd().split("\n").slice(-3);
  expect(lines).toEqual([
    en.nextStep.remaining,
    expect.stringContaining("etcd-peer"),
    en.nextStep.here(`perennial renew --root ${root}`),
  ]);
}
