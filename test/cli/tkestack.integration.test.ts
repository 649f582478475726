// Runs the manual commands for TKEStack with kubectl.
import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { manualCommands } from "../../src/report/manual-steps.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { node, planOf } from "./tkestack-support.ts";

describe("copies that only the API of TKEStack holds", () => {
  it(
    "are updated by the commands, which preserve adjacent values and everything else",
    needs("kubectl", "openssl"),
    async () => {
      const root = node();
      const { manual = [] } = await planOf(root);
      const old = join(root, "etc/kubernetes/pki");
      const scene = await kubectlScene(old);
      const renewed = await runCli(["renew", "--root", root, "--yes", "--key-algorithm", "ECDSA-P256"]);
      expect(renewed.code).toBe(0);
      for (const step of manual) {
        const files = {
          certificate: join(root, step.files.certificate),
          key: join(root, step.files.key),
        };
        scene.run(manualCommands({ ...step, files }));
      }
      const pem = (name: string): string => readFileSync(join(old, `apiserver-etcd-client.${name}`), "utf8");
      expect(scene.object("certs")).toEqual({
        ...scene.before.certs,
        data: { ...scene.before.certs.data, "etcd.crt": pem("crt"), "etcd.key": pem("key") },
      });
      expect(scene.object("cc-1")).toEqual({
        ...scene.before.credential,
        etcdAPIClientCert: Buffer.from(pem("crt")).toString("base64"),
        etcdAPIClientKey: Buffer.from(pem("key")).toString("base64"),
      });
      // APIs come first. Workloads that do not mount it keep running.
      expect(scene.restarted()).toEqual(["deployment/tke-platform-api", "daemonset/tke-gateway"]);
    },
  );
});

/**
 * A fake kubectl that stores two objects as files, in the format of `kubectl get -o json`, and logs all other
 * calls.
 */
async function kubectlScene(pki: string) {
  const directory = freshFolder();
  const work = join(directory, "work");
  mkdirSync(work, { mode: 0o700 });
  const crt = readFileSync(join(pki, "apiserver-etcd-client.crt"), "utf8");
  const key = readFileSync(join(pki, "apiserver-etcd-client.key"), "utf8");
  const certs = {
    apiVersion: "v1",
    data: { "admin.crt": "kept\n", "etcd-ca.crt": "kept too\n", "etcd.crt": crt, "etcd.key": key },
    kind: "ConfigMap",
    metadata: { name: "certs", namespace: "tke", resourceVersion: "7" },
  };
  const credential = {
    apiVersion: "platform.tkestack.io/v1",
    caCert: "a2VwdA==",
    clusterName: "global",
    etcdAPIClientCert: Buffer.from(crt).toString("base64"),
    etcdAPIClientKey: Buffer.from(key).toString("base64"),
    kind: "ClusterCredential",
    metadata: { name: "cc-1", resourceVersion: "9" },
    token: "kept",
  };
  const write = (name: string, value: object): void =>
    writeFileSync(join(directory, `${name}.json`), `${JSON.stringify(value, null, 4)}\n`);
  write("certs", certs);
  write("cc-1", credential);
  writeFileSync(
    join(directory, "kubectl"),
    `#!/bin/sh
case "$*" in
  *custom-columns=K:*) printf '%s\\n' 'DaemonSet tke-gateway tke-gateway,certs' 'Deployment tke-platform-api certs' 'Deployment other <none>' 'Deployment nearly certs-old' ;;
  *custom-columns=NAME*) echo 'cc-1 global' ;;
  *'.items['*) printf cc-1 ;;
  *"-o jsonpath={.data.etcd\\\\.crt}"*) node -e 'process.stdout.write(require("${directory}/certs.json").data["etcd.crt"])' ;;
  *jsonpath*etcdAPIClientCert*) node -e 'process.stdout.write(require("${directory}/cc-1.json").etcdAPIClientCert)' ;;
  *' cm certs -o json') cat ${directory}/certs.json ;;
  *'cc-1 -o json') cat ${directory}/cc-1.json ;;
  *'-o yaml') echo backup ;;
  'replace -f new.json') name=$(node -p 'require("./new.json").metadata.name') && cp new.json ${directory}/$name.json ;;
  'rollout restart'*) for last; do :; done; echo "$last" >> ${directory}/restarted ;;
  'rollout status'*) : ;;
  *) echo "unexpected: $*" >&2; exit 9 ;;
esac
`,
  );
  chmodSync(join(directory, "kubectl"), 0o755);
  return {
    before: { certs, credential },
    run: (lines: readonly string[]): void => {
      execFileSync("sh", ["-e", "-c", lines.join("\n")], {
        cwd: work,
        env: { ...process.env, PATH: `${directory}:${process.env["PATH"] ?? ""}` },
        stdio: ["ignore", "pipe", "pipe"],
      });
    },
    object: (name: string): unknown => JSON.parse(readFileSync(join(directory, `${name}.json`), "utf8")),
    restarted: (): readonly string[] => {
      const lines = readFileSync(join(directory, "restarted"), "utf8").trim().split("\n");
      rmSync(directory, { recursive: true });
      return lines;
    },
  };
}
