// A saved plan becomes stale when its inputs change, and otherwise stays valid for days.
import {
  chmodSync,
  chownSync,
  copyFileSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { anyTime, catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import {
  allFiles,
  expectNoKeys,
  expectRolledBack,
  expectTidy,
  expiredMaster,
  on,
  pkiFile,
  runFolders,
  runsOf,
  validPairs,
  wholeTree,
} from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";

const request = ["apiserver", "admin.conf", "--key-algorithm", "ECDSA-P256"];

interface Saved {
  readonly root: string;
  readonly plan: string;
  readonly digest: string;
}

async function savedPlan(root = expiredMaster()): Promise<Saved> {
  const plan = join(freshFolder(), "p.json");
  const { code, err } = await on(root, "plan", ...request, "--out", plan);
  expect(code).toBe(0);
  const digest = /sha256:[0-9a-f]{64}/.exec(err)?.[0] ?? "";
  expect(readFileSync(plan, "utf8")).toContain(digest);
  return { root, plan, digest };
}

/** Everything under the root, including the runs in the state directory. */
function everything(root: string): object {
  return {
    tree: wholeTree(root),
    runs: runFolders(root),
    files: allFiles(root).filter((path) => !path.includes("/lock/")),
  };
}

const certificate = pkiFile("apiserver.crt");

interface Move {
  readonly how: string;
  readonly move: (root: string) => void;
  /** What the message must name: the location, and the planned and actual values. */
  readonly says: readonly string[];
}

const sha256 = /\b[0-9a-f]{8,64}\b.*\b[0-9a-f]{8,64}\b/;

const moves: readonly Move[] = [
  {
    how: "the bytes of a certificate",
    move: (root) => copyFileSync(join(root, pkiFile("etcd/peer.crt")), join(root, certificate)),
    says: ["/etc/kubernetes/pki/apiserver.crt"],
  },
  {
    how: "one line of a kubeconfig",
    move: (root) => writeFileSync(join(root, "etc/kubernetes/admin.conf"), "# by hand\n", { flag: "a" }),
    says: ["/etc/kubernetes/admin.conf"],
  },
  {
    how: "a mode",
    move: (root) => chmodSync(join(root, pkiFile("apiserver.key")), 0o640),
    says: ["/etc/kubernetes/pki/apiserver.key", "0600", "0640"],
  },
  {
    how: "a CA certificate",
    move: (root) => copyFileSync(join(root, pkiFile("etcd/ca.crt")), join(root, pkiFile("ca.crt"))),
    says: ["/etc/kubernetes/pki/ca.crt"],
  },
  {
    how: "a CA key",
    move: (root) => copyFileSync(join(root, pkiFile("etcd/ca.key")), join(root, pkiFile("ca.key"))),
    says: ["/etc/kubernetes/pki/ca.key"],
  },
  {
    how: "a file that was deleted",
    move: (root) => rmSync(join(root, certificate)),
    says: ["/etc/kubernetes/pki/apiserver.crt", "absent"],
  },
  {
    how: "a file that became a link to the same bytes",
    move: (root) => {
      renameSync(join(root, certificate), join(root, pkiFile("apiserver-2.crt")));
      symlinkSync("apiserver-2.crt", join(root, certificate));
    },
    says: ["/etc/kubernetes/pki/apiserver.crt", "apiserver-2.crt"],
  },
];

async function expectStale({ root, plan }: Saved, says: readonly string[]): Promise<string> {
  const before = everything(root);
  const result = await on(root, "apply", plan, "--yes");
  expect(result.code).toBe(4);
  expect(result.err).toMatch(regex`^error: .*${en.errors["plan-stale"]({ differences: [] })}`);
  for (const text of says) expect(result.err).toContain(text);
  expect(everything(root)).toEqual(before);
  expectTidy(root, wholeTree(root));
  expectNoKeys(root, [result]);
  return result.err;
}

describe("a saved plan is stale", () => {
  it.each(moves)("after a change of $how", async ({ move, says }) => {
    const saved = await savedPlan();
    move(saved.root);
    const error = await expectStale(saved, says);
    if (says.length > 1) return;
    // Text output reports changed contents, and machine-readable output has the hashes.
    expect(error).not.toMatch(sha256);
    const data = await on(saved.root, "apply", saved.plan, "--yes", "-o", "json");
    expect(JSON.parse(data.out)).toMatchObject({ type: "error", code: "plan-stale" });
    expect(data.out).toMatch(sha256);
  });

  it("after a change of owner", needs("root"), async () => {
    const saved = await savedPlan();
    chownSync(join(saved.root, certificate), 1, 2);
    await expectStale(saved, ["/etc/kubernetes/pki/apiserver.crt", "0:0", "1:2"]);
  });

  it("after a symlink was pointed at another file with the same contents", async () => {
    const root = expiredMaster();
    for (const name of ["a.crt", "b.crt"]) copyFileSync(join(root, certificate), join(root, pkiFile(name)));
    rmSync(join(root, certificate));
    symlinkSync("a.crt", join(root, certificate));
    const saved = await savedPlan(root);
    rmSync(join(root, certificate));
    symlinkSync("b.crt", join(root, certificate));
    await expectStale(saved, ["/etc/kubernetes/pki/apiserver.crt", "a.crt", "b.crt"]);
  });

  it("after it was applied", async () => {
    const saved = await savedPlan();
    expect(await on(saved.root, "apply", saved.plan, "--yes")).toMatchObject({ code: 0, err: "" });
    const result = await on(saved.root, "apply", saved.plan, "--yes");
    expect(result).toMatchObject({ code: 4 });
    expect(result.err).toMatch(regex`^error: ${catalogPattern(en.errors["plan-done"])}`);
  });
});

describe("a saved plan", () => {
  afterEach(() => {
    vi.useRealTimers();
  });

  it("from Wednesday is still valid on Saturday, and the validity starts then", async () => {
    const { root, plan, digest } = await savedPlan();
    // A plan does not depend on timestamps or the clock.
    utimesSync(join(root, certificate), 1_600_000_000.5, 1_600_000_000.5);
    const original = wholeTree(root);
    const saturday = Date.now() + 3 * 86_400_000;
    vi.useFakeTimers({ toFake: ["Date"], now: saturday });
    const args = ["apply", plan, "--yes", "--approved", digest, "--root", root];
    const applied = await runCli(args, { now: saturday });
    expect(applied).toMatchObject({ code: 0, err: "" });
    expect(validPairs(root, saturday + 364 * 86_400_000)).toHaveLength(3);
    expect((await runsOf(root))[0]?.startedAt).toBeGreaterThanOrEqual(saturday);
    await expectRolledBack(root, original);
  });

  it("is refused if its digest is not the approved one", async () => {
    const { root, plan, digest } = await savedPlan();
    const before = everything(root);
    const other = `sha256:${"0".repeat(64)}`;
    const result = await on(root, "apply", plan, "--yes", "--approved", other);
    expect(result).toMatchObject({ code: 4, out: "" });
    expect(result.err).toContain(digest);
    expect(result.err).toContain(other);
    expect(everything(root)).toEqual(before);
  });

  it.each([
    ["before", 3_600_000, 7_200_000],
    ["after", -7_200_000, -3_600_000],
  ])("is refused %s its window, with the times, and nothing written", async (when, from, to) => {
    const { root, plan } = await savedPlan();
    const before = everything(root);
    const timestamp = (offset: number): string =>
      new Date(Math.floor((Date.now() + offset) / 1000) * 1000).toISOString().replace(".000", "");
    const window = `${timestamp(from)}/${timestamp(to)}`;
    const result = await on(root, "apply", plan, "--yes", "--window", window);
    expect(result).toMatchObject({ code: 4, out: "" });
    const times = { at: when === "before" ? anyTime : anyTime + 2, fromAt: anyTime + 1 };
    expect(result.err).toMatch(regex`^error: ${catalogPattern(en.errors["outside-window"], times)}\n`);
    expect(everything(root)).toEqual(before);
  });

  it("is applied inside its window, with the approved digest, in local time", async () => {
    const { root, plan, digest } = await savedPlan();
    const local = (offset: number): string => {
      const date = new Date(Date.now() + offset);
      const two = (value: number): string => String(value).padStart(2, "0");
      return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}T${two(date.getHours())}:${two(date.getMinutes())}`;
    };
    const window = `${local(-3_600_000)}/${local(3_600_000)}`;
    const args = ["apply", plan, "--yes", "--approved", digest, "--window", window];
    expect(await on(root, ...args)).toMatchObject({ code: 0, err: "" });
  });

  it.each([
    "tonight",
    "2026-11-22T22:00",
    "2026-11-22/2026-11-23",
    "2026-02-30T00:00/2026-03-05T00:00",
    "2026-11-23T02:00/2026-11-22T22:00",
  ])("rejects %s as a window", async (window) => {
    const { root, plan } = await savedPlan();
    expect(await on(root, "apply", plan, "--yes", "--window", window)).toMatchObject({ code: 2, out: "" });
  });

  it.each([
    ["a target", (text: string) => text.replaceAll("pki/apiserver.crt", "pki/sa.pub")],
    ["a mode", (text: string) => text.replace('"mode": "0600"', '"mode": "0666"')],
    [
      "the validity",
      (text: string) => text.replaceAll(/"validitySeconds": \d+/g, '"validitySeconds": 999999999'),
    ],
    ["a guard", (text: string) => text.replace(/"sha256": "[0-9a-f]{8}/, '"sha256": "00000000')],
    ["its second half", (text: string) => text.slice(0, text.length / 2)],
  ])("that was edited by hand is refused: %s", async (_, edit) => {
    const { root, plan } = await savedPlan();
    const [before, text] = [everything(root), readFileSync(plan, "utf8")];
    writeFileSync(plan, edit(text));
    expect(readFileSync(plan, "utf8")).not.toBe(text);
    const result = await on(root, "apply", plan, "--yes");
    expect(result.code).toBe(4);
    expect(result.err).toContain("error: ");
    expect(everything(root)).toEqual(before);
  });
});

describe.concurrent("a concurrent modification during a run", () => {
  const foreign = "-----BEGIN CERTIFICATE-----\nZm9yZWlnbg==\n-----END CERTIFICATE-----\n";

  it("of a file that was already swapped is not overwritten by the rollback", async () => {
    const root = expiredMaster();
    const original = wholeTree(root);
    expect(await on(root, "renew", ...request, "--yes")).toMatchObject({ code: 0 });
    writeFileSync(join(root, certificate), foreign);
    const before = everything(root);
    const refused = await on(root, "rollback", "last", "--yes");
    expect(refused.code).toBe(4);
    expect(refused.err).toContain("/etc/kubernetes/pki/apiserver.crt");
    expect(everything(root)).toEqual(before);
    expectTidy(root, original);
  });
});
