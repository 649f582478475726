// `verify` against a real etcd.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { pki } from "../support/control-plane.ts";
import { startEtcd } from "../support/etcd-server.ts";
import { freePorts } from "../support/free-ports.ts";
import { needs } from "../support/prerequisites.ts";
import { open, node, verified, outcomesOf } from "./verify-support.ts";

afterEach(async () => {
  for (const one of open.splice(0)) await one.stop();
});

describe("verify", () => {
  it("queries etcd with a client certificate that it generates", needs("etcd", "etcdctl"), async () => {
    const { root } = await node();
    const tls = {
      certificate: pki(root, "etcd/server.crt"),
      key: pki(root, "etcd/server.key"),
      ca: pki(root, "etcd/ca.crt"),
    };
    const ports = await freePorts(2);
    const manifest = "etc/kubernetes/manifests/etcd.yaml";
    const text = readFileSync(join(root, manifest), "utf8").replace(
      /(listen-client-urls=https:\/\/127\.0\.0\.1:)\d+/,
      `$1${ports[0]}`,
    );
    writeFileSync(join(root, manifest), text);
    const etcd = await startEtcd({ tls, ports });
    open.push({ stop: () => etcd.remove() });
    const report = await verified(root);
    expect(outcomesOf(report, "etcd")).toEqual(["proved"]);
  });
});
