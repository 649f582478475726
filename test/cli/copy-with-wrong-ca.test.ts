import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { put } from "../support/unlisted-leaves.ts";

it("corrects the CA in a copy of admin.conf without issuing a certificate", async () => {
  const root = await controlPlane();
  const admin = readFileSync(join(root, "etc/kubernetes/admin.conf"), "utf8");
  const other = readFileSync(pki(root, "etcd/ca.crt"), "base64");
  put(root, "root/.kube/config", admin.replace(/(?<=certificate-authority-data: ).*/, other));

  expect(await runCli(["renew", "--root", root, "--yes"], { now: Date.now() })).toMatchObject({ code: 0 });

  expect(readFileSync(join(root, "root/.kube/config"), "utf8")).toBe(admin);
});
