// A lost certificate is recreated with the names of the one that an earlier run backed up.
import { X509Certificate } from "node:crypto";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { setUp } from "../support/interrupted-runs.ts";

it("finds the backup of a run with a cluster file", async () => {
  const { file, roots, of } = setUp();
  const renew = [
    "renew",
    "--yes",
    "--key-algorithm",
    "ECDSA-P256",
    "-f",
    file,
    "--state-dir",
    of("operator"),
  ];
  const path = join(roots.m2, "etc/kubernetes/pki/apiserver.crt");
  const readNames = (): string | undefined => new X509Certificate(readFileSync(path)).subjectAltName;
  const names = readNames();
  expect(await runCli(renew)).toMatchObject({ code: 0 });
  rmSync(path);

  expect(await runCli(renew)).toMatchObject({ code: 0 });

  expect(readNames()).toBe(names);
});
