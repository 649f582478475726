// Key generation in the thread pool, and failpoints set through the environment.
import { createPrivateKey, createPublicKey } from "node:crypto";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  failpointsFromEnvironment,
  systemClock,
  systemRandomness,
  threadPoolKeyGenerator,
} from "../../../src/drivers/system/system-ports.ts";
import { useNewKeys, useStock } from "../../support/quick-keys.cjs";

beforeAll(useNewKeys);
afterAll(() => useStock(join(tmpdir(), "keys")));

function of(text: string): ReturnType<typeof failpointsFromEnvironment> {
  return failpointsFromEnvironment({ PERENNIAL_FAILPOINT: text });
}

describe("the key generator", () => {
  it.each([
    [{ kind: "rsa", bits: 2048 }, "pkcs1", { modulusLength: 2048, publicExponent: 65537n }],
    [{ kind: "ecdsa", curve: "P-256" }, "sec1", { namedCurve: "prime256v1" }],
    [{ kind: "ecdsa", curve: "P-384" }, "sec1", { namedCurve: "secp384r1" }],
    [{ kind: "ecdsa", curve: "P-521" }, "sec1", { namedCurve: "secp521r1" }],
    [{ kind: "ed25519" }, "pkcs8", {}],
  ] as const)("generates %j", async (spec, format, details) => {
    const key = await threadPoolKeyGenerator().generate(spec);
    expect({ spec: key.spec, format: key.format }).toEqual({ spec, format });
    expect(key.keyObject.asymmetricKeyDetails).toEqual(details);
    const again = createPrivateKey(key.keyObject.export({ type: "pkcs8", format: "pem" }));
    const spki = createPublicKey(again).export({ type: "spki", format: "der" });
    expect(key.spkiDer).toEqual(new Uint8Array(spki));
  });
});

describe("concurrently requested keys", () => {
  it("do not occupy the whole thread pool, so a file read does not wait for all of them", async () => {
    const keyGenerator = threadPoolKeyGenerator(2);
    const made: string[] = [];
    const keys = Array.from({ length: 8 }, async (_, index) => {
      await keyGenerator.generate({ kind: "rsa", bits: 2048 });
      made.push(`key ${index}`);
    });
    const file = readFile(import.meta.filename).then(() => made.push("file"));
    await Promise.all([...keys, file]);
    expect(made.filter((name) => name !== "file")).toHaveLength(8);
    expect(made.indexOf("file")).toBeLessThan(4);
  });
});

describe("clock and randomness", () => {
  it("return milliseconds and the requested number of bytes", () => {
    const times = [Date.now(), systemClock.now(), Date.now()];
    expect(times).toEqual(times.toSorted((a, b) => a - b));
    expect(systemRandomness.bytes(32)).toHaveLength(32);
    expect(systemRandomness.bytes(32)).not.toEqual(systemRandomness.bytes(32));
  });
});

describe("failpoints set through the environment", () => {
  it("do nothing without the variable", () => {
    expect(failpointsFromEnvironment({}).hit("run.after-swap")).toBeUndefined();
    expect(of("").hit("run.after-swap")).toBeUndefined();
  });

  it("throw at the named point and at no other", () => {
    const points = of("run.after-swap:throw");
    expect(points.hit("run.before-swap")).toBeUndefined();
    expect(() => points.hit("run.after-swap")).toThrow("failpoint run.after-swap");
  });

  it("trigger only on the specified hit", () => {
    const points = of("run.after-swap:3:throw");
    expect([points.hit("run.after-swap"), points.hit("run.after-swap")]).toEqual([undefined, undefined]);
    expect(() => points.hit("run.after-swap")).toThrow("failpoint");
    expect(points.hit("run.after-swap")).toBeUndefined();
  });

  it("block until the file is removed", async () => {
    const directory = mkdtempSync(join(tmpdir(), "perennial-hold-"));
    const file = join(directory, "hold");
    let isOver = false;
    const held = Promise.resolve(of(`lock.after-claim:hold=${file}`).hit("lock.after-claim")).then(() => {
      isOver = true;
    });
    expect(existsSync(file)).toBe(true);
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
    expect(isOver).toBe(false);
    rmSync(file);
    await held;
    rmSync(directory, { recursive: true });
  });

  it.each(["run.after-swop", "run.after-swap:0", "run.after-swap:explode", "run.after-swap:hold="])(
    "reject %s",
    (text) => {
      expect(() => of(text)).toThrow(expect.objectContaining({ code: "value-invalid" }));
    },
  );
});
