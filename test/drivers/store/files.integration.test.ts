// The file store in a child process: after kill -9, and as another user.
import { chmodSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { fileAddress } from "../../../src/core/model/address.ts";
import { openFileStore, type FileStore } from "../../../src/drivers/files/store.ts";
import { failpoints } from "../../../src/engine/failpoints.ts";
import { bytesOf, sha256, staging } from "../../contract/store-contract.ts";
import { needs } from "../../support/prerequisites.ts";
import { useDisk } from "../../support/use-disk.ts";
import { bundleChild, makeTree, treeOf, type Child } from "./files-support.ts";

useDisk();

const fence = (): Promise<void> => Promise.resolve();
const nobody = 65534;

describe("the file store", () => {
  let root: string;
  let store: FileStore;
  const path = "/etc/kubernetes/pki/apiserver.key";
  const address = fileAddress("m1", path);
  const object = `file:m1:${path}`;
  const live = (): string => join(root, path);

  beforeEach(() => {
    root = makeTree();
    store = openFileStore({ root, node: "m1" });
    writeFileSync(live(), "old\n", { mode: 0o600 });
  });

  afterEach(() => {
    store.close();
    rmSync(root, { recursive: true });
  });

  describe("in a separate process", () => {
    let child: Child;
    beforeAll(() => {
      child = bundleChild(join(import.meta.dirname, "files-child.ts"));
    });
    afterAll(() => child.close());

    const points = failpoints.filter((point) => point.startsWith("file."));

    for (const isCreation of [false, true]) {
      for (const point of points) {
        const what = isCreation ? "creating" : "replacing";
        it(`leaves the file entirely old or new if killed at ${point} while ${what}, and cleans up on the next start`, async () => {
          if (isCreation) rmSync(live());
          const end = child.run([root, path, "replace"], { failpoint: point });
          expect(end.signal, end.stderr).toBe("SIGKILL");
          const isNew = point === "file.after-rename" || point === "file.after-directory-sync";
          const found = await store.read(address);
          const old = isCreation ? "absent" : sha256("old\n");
          const revision = found.state === "present" ? found.sha256 : "absent";
          expect(revision).toBe(isNew ? sha256("new\n".repeat(1000)) : old);
          expect(await store.sweep([address], 8)).toHaveLength(isNew ? 0 : 1);
          expect(readdirSync(dirname(live()))).toEqual(isCreation && !isNew ? [] : ["apiserver.key"]);
          const staged = await store.stage(address, bytesOf("new\n"), staging(revision, { token: 8 }));
          expect(await store.commit(staged, { fence })).toBe("written");
        });
      }
    }

    it("writes the file if it is not killed", () => {
      expect(child.run([root, path, "replace"]).answer).toBe("written");
    });

    it("reports EACCES instead of absent without read permission", needs("root"), () => {
      chmodSync(dirname(live()), 0o700);
      for (const verb of ["read", "preflight", "replace"]) {
        expect(child.run([root, path, verb], { uid: nobody }).answer).toMatchObject({
          code: "store-unreadable",
          params: { reason: "EACCES" },
        });
      }
    });

    it(
      "reports missing write permission in preflight, and a write attempt changes nothing",
      needs("root"),
      () => {
        chmodSync(live(), 0o644);
        const before = treeOf(root);
        for (const verb of ["preflight", "replace"]) {
          expect(child.run([root, path, verb], { uid: nobody }).answer).toEqual({
            code: "store-write-failed",
            params: { address: object, operation: "create", cause: "EACCES" },
          });
        }
        expect(treeOf(root)).toEqual(before);
      },
    );

    it("fails and leaves nothing behind without permission to restore the owner", needs("root"), () => {
      chmodSync(live(), 0o644);
      chmodSync(dirname(live()), 0o777);
      const before = treeOf(root);
      for (const verb of ["preflight", "replace"]) {
        expect(child.run([root, path, verb], { uid: nobody }).answer).toEqual({
          code: "store-write-failed",
          params: { address: object, operation: "chown", cause: "EPERM" },
        });
      }
      expect(treeOf(root)).toEqual(before);
    });
  });
});
