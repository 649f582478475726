// The etcd client against a real etcd that still has v2 keys.
import { describe, expect, it } from "vitest";
import { listColdCopyFiles } from "../../../src/drivers/etcd/etcd-cold-copy.ts";
import { etcdctl, startEtcd } from "../../support/etcd-server.ts";
import { needs } from "../../support/prerequisites.ts";

describe("a cold copy", () => {
  it("detects v2 keys in the data of a real etcd", needs("etcd", "etcdctl"), async () => {
    const etcd = await startEtcd({ more: ["--enable-v2", "--snapshot-count", "3"] });
    try {
      const url = `http://127.0.0.1:${etcd.port}`;
      await fetch(`${url}/v2/keys/coreos.com/network/config`, {
        method: "PUT",
        body: new URLSearchParams({ value: "{}" }),
      });
      for (const value of ["1", "2", "3", "4", "5"]) etcdctl("--endpoints", url, "put", "k", value);
      await etcd.stop();
      expect((await listColdCopyFiles(etcd.dataDir)).v2Keys).toBe("present");
    } finally {
      await etcd.remove();
    }
  });
});
