// The labels of a whole tree are read by one process, because a process per file would dominate the renewal time.
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { fileAddress } from "../../../src/core/model/address.ts";
import { type Labels, noLabels } from "../../../src/drivers/files/file-labels.ts";
import { openFileStore, type FileStore } from "../../../src/drivers/files/store.ts";
import { useDisk } from "../../support/use-disk.ts";
import { makeTree } from "./files-support.ts";

useDisk();

const requests: number[] = [];
const labels: Labels = {
  ...noLabels,
  read: () => {
    requests.push(1);
    return {};
  },
  readMany: (files) => {
    requests.push(files.length);
    return files.map(() => ({}));
  },
};

describe("labels", () => {
  let root = "";
  let store: FileStore;
  const pki = (...names: readonly string[]): string => join(root, "etc/kubernetes/pki", ...names);
  const read = (path: string) => store.read(fileAddress("m1", path), { labels: true });

  beforeEach(() => {
    requests.length = 0;
    root = makeTree();
    mkdirSync(pki("etcd/deeper/deepest"), { recursive: true });
    for (const name of ["ca.crt", "etcd/ca.crt", "etcd/deeper/ca.crt", "etcd/deeper/deepest/ca.crt"])
      writeFileSync(pki(name), name);
    store = openFileStore({ root, node: "m1", labels });
  });

  afterEach(() => {
    store.close();
    rmSync(root, { recursive: true });
  });

  it("of sibling files and subdirectories are read together", async () => {
    await read("/etc/kubernetes/pki/ca.crt");
    await read("/etc/kubernetes/pki/etcd/ca.crt");
    await read("/etc/kubernetes/pki/etcd/deeper/ca.crt");
    expect(requests).toEqual([3]);
    await read("/etc/kubernetes/pki/etcd/deeper/deepest/ca.crt");
    expect(requests).toEqual([3, 1]);
  });

  it("are read only for regular files, never through a symlink", async () => {
    execFileSync("mkfifo", [pki("etcd/pipe")]);
    symlinkSync("ca.crt", pki("link.crt"));
    symlinkSync("..", pki("etcd/up"));
    await read("/etc/kubernetes/pki/ca.crt");
    expect(requests).toEqual([3]);
  });

  it("are read 65 at a time in a directory with thousands of files, and no handle is left open", async () => {
    for (let index = 0; index < 2000; index++) writeFileSync(pki("etcd", `${index}.pem`), "");
    // The directory's own handle is kept open on purpose.
    await store.read(fileAddress("m1", "/etc/kubernetes/pki/ca.crt"));
    const before = readdirSync("/proc/self/fd").length;
    await read("/etc/kubernetes/pki/ca.crt");
    expect(requests).toEqual([65]);
    expect(readdirSync("/proc/self/fd")).toHaveLength(before);
  });
});
