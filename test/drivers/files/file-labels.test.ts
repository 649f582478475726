// File labels: reading and restoring them with the attr package if it is installed, and parsing its output.
import { execFileSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { fileAddress } from "../../../src/core/model/address.ts";
import { noLabels, parseGetfattr, systemLabels } from "../../../src/drivers/files/file-labels.ts";
import { openFileStore } from "../../../src/drivers/files/store.ts";
import { bytesOf, sha256, staging } from "../../contract/store-contract.ts";
import { needs } from "../../support/prerequisites.ts";
import { useDisk } from "../../support/use-disk.ts";

useDisk();

describe("labels", () => {
  it("start no process without SELinux and the attr package", () => {
    // With an empty PATH, no binary is found and the machine's SELinux is not queried.
    for (const path of ["", "relative:."]) {
      const labels = systemLabels(path);
      // A descriptor that is not open would make any process fail.
      expect(labels.read(-1)).toEqual(noLabels.read(-1));
      expect(() => labels.copy(-1, -1)).not.toThrow();
    }
  });

  it("are read from getfattr's output", () => {
    const text =
      "# file: /proc/self/fd/3\nsecurity.selinux=0sc3lzdGVtX3UA\nuser.note=0saGk=\nuser.empty=0s\n\n";
    expect(parseGetfattr(text)).toEqual({
      "security.selinux": "c3lzdGVtX3UA",
      "user.note": "aGk=",
      "user.empty": "",
    });
  });

  it(
    "survive a file replacement, are read on request, and are restored",
    needs("extended-attributes"),
    async () => {
      const root = mkdtempSync(join(tmpdir(), "perennial-attr-"));
      const file = join(root, "a.key");
      const address = fileAddress("m1", "/a.key");
      writeFileSync(file, "old", { mode: 0o600 });
      execFileSync("setfattr", ["-n", "user.note", "-v", "hello", file]);
      const store = openFileStore({ root, node: "m1" });
      const note = { "user.note": Buffer.from("hello").toString("base64") };
      const labelled = { attributes: { xattrs: note } };
      expect(await store.read(address)).toMatchObject({ attributes: { xattrs: {} } });
      expect(await store.read(address, { labels: true })).toMatchObject(labelled);
      const staged = await store.stage(address, bytesOf("new"), staging(sha256("old")));
      await store.commit(staged, { fence: () => Promise.resolve() });
      expect(await store.read(address, { labels: true })).toMatchObject({
        ...labelled,
        sha256: sha256("new"),
      });
      execFileSync("setfattr", ["-x", "user.note", file]);
      const attributes = { mode: 0o600, xattrs: note };
      const back = await store.stage(address, bytesOf("new"), { ...staging(sha256("new")), attributes });
      expect(back.unchanged).toBe(false);
      await store.commit(back, { fence: () => Promise.resolve() });
      expect(await store.read(address, { labels: true })).toMatchObject(labelled);
      const same = await store.stage(address, bytesOf("new"), { ...staging(sha256("new")), attributes });
      expect(same.unchanged).toBe(true);
      const descriptor = openSync(file, "r");
      expect(systemLabels().read(descriptor)).toEqual(note);
      closeSync(descriptor);
      store.close();
      rmSync(root, { recursive: true });
    },
  );
});
