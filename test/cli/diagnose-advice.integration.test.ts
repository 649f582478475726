// Runs the advice of `diagnose` for several nodes in a shell.
import { execFileSync } from "node:child_process";
import { copyFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { diagnosed, follow } from "../support/diagnosis.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";
import { problems, pki } from "./diagnose-advice-support.ts";

describe("following the advice of diagnose", () => {
  it(
    "issues the right certificate for a member that presents another member's",
    needs("openssl"),
    async () => {
      const [m1, m3] = [fixture("kubeadm-ha-expired/m1"), fixture("kubeadm-ha-expired/m3")];
      for (const root of [m1, m3]) await follow(`perennial renew --root ${root}`);
      for (const name of ["server", "peer"])
        for (const end of ["crt", "key"])
          copyFileSync(pki(m1, `etcd/${name}.${end}`), pki(m3, `etcd/${name}.${end}`));
      const before = await problems(m3);
      expect(before.join()).toContain("san-missing etcd-peer");
      const sans = execFileSync("openssl", [
        "x509",
        "-noout",
        "-ext",
        "subjectAltName",
        "-in",
        pki(m1, "etcd/peer.crt"),
      ]);
      const names = [...sans.toString().matchAll(/DNS:([\w.-]+)/g)].map((match) => `"${match[1]}"`);
      const answer = await diagnosed(
        m1,
        `rejected connection from "192.0.2.13:5312" (error "tls: \\"192.0.2.13\\" does not match any of DNSNames [${names.join(" ")}]", ServerName "")`,
      );
      expect(answer.diagnoses[0]?.cause).toBe("copied-certificate");
      const renewal = "perennial renew etcd-server etcd-peer -f cluster.yaml";
      expect(answer.next.command).toBe(
        `{ [ -e cluster.yaml ] || perennial init --root ${m1}; } && ${renewal}`,
      );
      const file = join(freshFolder(), "cluster.yaml");
      const nodes = [m1, m3].map((root, index) => `- {name: m${2 * index + 1}, root: ${root}}`);
      const head = ["apiVersion: perennial/v1", "kind: Cluster", "name: c", "nodes:"];
      writeFileSync(file, [...head, ...nodes, ""].join("\n"));
      const shell = (command: string) =>
        localShell()(`cd ${dirname(file)} && ${command} --yes --state-dir state`);
      await typeAdvice(
        "step renew-there: {",
        { code: answer.code, out: JSON.stringify(answer), err: "" },
        { shell },
      );
      expect((await problems(m3)).join()).not.toContain("san-missing");
    },
  );
});
