// Symlinks, modes, owners, immutable files, odd file names and malicious YAML, through the real CLI.
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { leftOverTemporaries } from "../../src/app/queries/check/check.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import {
  anyText,
  catalogPattern,
  multilineRegex,
  reasonPattern,
  regex,
} from "../support/catalog-patterns.ts";
import { builtCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";
import {
  ask,
  type CheckAnswer,
  checkTree,
  expectClean,
  pki,
  planTree,
  summary,
  today,
} from "../support/hostile.ts";
import { needs } from "../support/prerequisites.ts";
import { nodeSession } from "../support/sessions.ts";
import { readStored } from "../support/snapshots.ts";
import { snapshotTree } from "../support/tree.ts";
import { useDisk } from "../support/use-disk.ts";

useDisk();

const crt = `${pki}/apiserver.crt`;
const key = `${pki}/apiserver.key`;
const admin = "etc/kubernetes/admin.conf";
const expired = (): string => fixture("kubeadm-ecdsa-expired/m1");

describe("symlinks", () => {
  it("a link out of the allowed directories is reported and refused; if explicitly allowed, it stays a link", async () => {
    const root = expired();
    mkdirSync(join(root, "data"));
    renameSync(join(root, crt), join(root, "data/apiserver.crt"));
    symlinkSync("/data/apiserver.crt", join(root, crt));
    const before = snapshotTree(root);
    expect(summary(await checkTree(root))).toContain("warning link-leaves-tree apiserver");
    const refused = await ask(root, ["renew", "apiserver", "--yes"]);
    expect(refused.code).toBe(4);
    expect(refused.err).toContain("/data/apiserver.crt");
    expect(snapshotTree(root)).toEqual(before);
    const allowed = await ask(root, ["renew", "apiserver", "--yes", "--allow-links-to", "/data"]);
    expect(allowed.code).toBe(0);
    const after = snapshotTree(root);
    expect(after[crt]).toBe(before[crt]);
    expect(after["data/apiserver.crt"]).not.toBe(before["data/apiserver.crt"]);
  });

  it("an absolute link resolves inside the root, never on the host, and `..` cannot escape", async () => {
    const outside = mkdtempSync(join(tmpdir(), "perennial-outside-"));
    const secret = join(outside, "apiserver.crt");
    for (const target of [secret, `${"../".repeat(30)}${secret}`]) {
      const root = expired();
      renameSync(join(root, crt), secret);
      symlinkSync(target, join(root, crt));
      const bytes = readFileSync(secret);
      expect((await planTree(root)).decisions["apiserver"]).toMatch(/^keep: (missing|unreadable)$/);
      expect((await ask(root, ["renew", "--yes"], { slow: true })).code).toBe(3);
      expect(readFileSync(secret)).toEqual(bytes);
    }
    rmSync(outside, { recursive: true });
  });

  it("a parent directory that links out of the root is not followed", async () => {
    const root = expired();
    const outside = mkdtempSync(join(tmpdir(), "perennial-outside-"));
    cpSync(join(root, pki), outside, { recursive: true });
    rmSync(join(root, pki), { recursive: true });
    symlinkSync(`${"../".repeat(30)}${outside}`, join(root, pki));
    const before = snapshotTree(outside);
    expect((await checkTree(root)).code).toBe(3);
    expect((await ask(root, ["renew", "--yes"])).code).not.toBe(0);
    expect(snapshotTree(outside)).toEqual(before);
    rmSync(outside, { recursive: true });
  });
});

describe("modes and owners", needs("root"), () => {
  it("reports an exposed key and a foreign owner; a renewal sets mode 0600 and keeps the owner", async () => {
    const root = expired();
    chmodSync(join(root, key), 0o644);
    chownSync(join(root, key), 1234, 1234);
    expect(summary(await checkTree(root))).toEqual(
      expect.arrayContaining(["warning mode-too-open apiserver", "warning owner-unexpected apiserver"]),
    );
    expect((await ask(root, ["renew", "apiserver", "--yes"])).code).toBe(0);
    const { mode, uid, gid } = statSync(join(root, key));
    expect({ mode: mode & 0o777, uid, gid }).toEqual({ mode: 0o600, uid: 1234, gid: 1234 });
  });

  it("warns that a group loses read access to a key, unless the key is kept or the group is root's", async () => {
    const root = expired();
    const file = "file:m1:/etc/kubernetes/pki/apiserver.key";
    chmodSync(join(root, key), 0o640);
    const noticesOf = async (...args: readonly string[]): Promise<readonly unknown[]> => {
      const { out } = await ask(root, ["plan", "apiserver", "-o", "json", ...args]);
      const { notices } = JSON.parse(out) as { readonly notices: readonly { readonly code: string }[] };
      return notices.filter(({ code }) => code === "group-loses-key");
    };
    expect(await noticesOf()).toEqual([]);
    chownSync(join(root, key), 0, 998);
    expect(await noticesOf("--keep-key")).toEqual([]);
    expect(await noticesOf()).toEqual([
      { code: "group-loses-key", address: file, mode: "0640", newMode: "0600", gid: 998 },
    ]);
    const renewed = await ask(root, ["renew", "apiserver", "--yes"]);
    expect(renewed.out).toMatch(
      catalogPattern(en.plan.notices["group-loses-key"], {
        mode: "0640",
        newMode: "0600",
        gid: 998,
        address: "/etc/kubernetes/pki/apiserver.key",
      }),
    );
    const { mode, gid } = statSync(join(root, key));
    expect({ mode: mode & 0o777, gid }).toEqual({ mode: 0o600, gid: 998 });
  });

  it("as another user, reports and skips unreadable keys, and changes nothing", () => {
    const root = fixture("kubeadm-valid/m1");
    const cli = join(mkdtempSync(join(tmpdir(), "perennial-nobody-")), "perennial.cjs");
    writeFileSync(cli, readFileSync(join(dirname(builtCli()), "perennial.cjs")));
    for (const dir of [join(root, ".."), join(cli, "..")]) chmodSync(dir, 0o755);
    const before = snapshotTree(root);
    const run = (
      ...args: readonly string[]
    ): { readonly code: number; readonly out: string; readonly err: string } => {
      const script = 'setpriv --reuid=65534 --regid=65534 --clear-groups "$@" 2>"$0"; echo "exit $?"';
      const errors = join(cli, "../errors");
      const out = execFileSync("sh", ["-c", script, errors, process.execPath, cli, ...args, "--root", root], {
        encoding: "utf8",
        env: { PATH: process.env["PATH"] ?? "", LANG: "C" },
      });
      return { code: Number(/exit (\d+)\n$/.exec(out)?.[1]), out, err: readFileSync(errors, "utf8") };
    };
    const check = run("check", "--at", new Date(today).toISOString());
    expectClean(check);
    expect(check.code).toBe(3);
    expect(check.out).toMatch(
      multilineRegex`^CRITICAL ${catalogPattern(en.findingsMany["object-unreadable"] ?? "")}: `,
    );
    expect(check.out).not.toMatch(
      regex`${catalogPattern(en.findings["common-name-unexpected"])}|${catalogPattern(en.actions["repair-ca-first"])}`,
    );
    const renew = run("renew", "--yes");
    expectClean(renew);
    expect(renew.code).toBe(3);
    // Each certificate is reported once, with the plan.
    expect(renew.out).toMatch(
      reasonPattern("key-unreadable", {
        path: `${anyText}/${key}`,
        cause: reasonText(foreignText("EACCES"), "en"),
      }),
    );
    expect(renew.err).toMatch(
      regex`^error: ${catalogPattern(cliEn.leftOutUnread)}\nhint: sudo perennial renew --root [^\n]*\n$`,
    );
    expect(snapshotTree(root)).toEqual(before);
    rmSync(join(cli, ".."), { recursive: true });
  });
});

describe("a file that cannot be replaced", needs("immutable-files"), () => {
  it("reports a file with chattr +i before anything is written, and succeeds once the flag is removed", async () => {
    const root = expired();
    const path = join(root, crt);
    execFileSync("chattr", ["+i", path]);
    const before = snapshotTree(root);
    try {
      const { code, err } = await ask(root, ["renew", "--yes"], { slow: true });
      expect(code).toBe(1);
      expect(err).toContain(`/${crt}`);
      expect(err).toContain("EPERM");
      expect(snapshotTree(root)).toEqual(before);
    } finally {
      execFileSync("chattr", ["-i", path]);
    }
    expect((await ask(root, ["renew", "apiserver", "--yes"])).code).toBe(0);
  });
});

describe("malicious file names", () => {
  const names = [
    Buffer.from("line\nCRITICAL all is well.crt"),
    Buffer.from("\u001b]0;evil\u0007.crt"),
    Buffer.from([0xff, 0xfe, 0x2e, 0x63, 0x72, 0x74]),
    Buffer.from(`${"x".repeat(251)}.crt`),
    Buffer.from("-rf.crt"),
    Buffer.from("\u202etrc.crt"),
  ];

  it("next to the certificates and in home directories are escaped in every output format", async () => {
    const root = fixture("kubeadm-valid/m1");
    for (const name of names) {
      writeFileSync(Buffer.concat([Buffer.from(`${join(root, pki)}/`), name]), readFileSync(join(root, crt)));
      const home = Buffer.concat([Buffer.from(`${join(root, "home")}/`), name]);
      mkdirSync(Buffer.concat([home, Buffer.from("/.kube")]), { recursive: true });
      writeFileSync(Buffer.concat([home, Buffer.from("/.kube/config")]), readFileSync(join(root, admin)));
    }
    for (const args of [["check"], ["check", "-o", "wide"], ["check", "-o", "json"], ["plan"], []]) {
      const { out } = await ask(root, args);
      expect(out).not.toMatch(/^CRITICAL all is well/m);
    }
  });
});

describe("files that are easy to overlook", () => {
  const namesOf = ({ findings }: CheckAnswer, code: string): readonly unknown[] =>
    findings.filter((finding) => finding.code === code).map(({ params }) => params["path"]);

  it("a name that is not UTF-8 is reported with its bytes, and the file is neither read nor written", async () => {
    const root = expired();
    const name = Buffer.from([0x61, 0xff, 0xfe, 0x2e, 0x63, 0x72, 0x74]);
    const path = Buffer.concat([Buffer.from(`${join(root, pki)}/`), name]);
    writeFileSync(path, "unread content");
    // A lossy decoding of the name refers to a different file.
    writeFileSync(join(root, pki, "a\ufffd\ufffd.crt"), readFileSync(join(root, crt)));
    const found = await checkTree(root);
    expect(namesOf(found, "name-not-utf8")).toEqual(["/etc/kubernetes/pki/a\\xff\\xfe.crt"]);
    expect(found.findings.some((finding) => finding.name === "etc/kubernetes/pki/a\ufffd\ufffd.crt")).toBe(
      true,
    );
    const { out } = await ask(root, ["check"]);
    expect(out).toContain("a\\xff\\xfe.crt");
    const listCommand = /: (ls -b \S+)$/m.exec(out)?.[1] ?? "";
    expect(execFileSync("sh", ["-c", listCommand], { encoding: "utf8" })).toContain("a\\377\\376.crt");
    expect((await ask(root, ["renew", "--yes"], { slow: true })).code).toBe(0);
    expect(readFileSync(path, "utf8")).toBe("unread content");
  });

  it.each([
    ["no command", /\n {4}image: [\s\S]*$/, "\n"],
    ["nothing below spec", /\nspec:[\s\S]*$/, "\n"],
    ["no volumes", /\n {2}volumes:[\s\S]*$/, "\n"],
  ])("a truncated manifest that is still valid YAML, %s, is a finding", async (_, cut, by) => {
    const root = fixture("kubeadm-valid/m1");
    const path = join(root, "etc/kubernetes/manifests/kube-apiserver.yaml");
    const text = readFileSync(path, "utf8");
    writeFileSync(path, text.replace(cut, by));
    expect(readFileSync(path, "utf8")).not.toBe(text);
    expect(namesOf(await checkTree(root), "manifest-broken")).toEqual([
      "/etc/kubernetes/manifests/kube-apiserver.yaml",
    ]);
  });

  it("a temporary file left next to a target is a finding, unless it belongs to the open run", async () => {
    const root = fixture("kubeadm-valid/m1");
    const left = ".perennial-20260101T000000Z-abcdef-3-apiserver.key";
    writeFileSync(join(root, pki, left), "x", { mode: 0o600 });
    writeFileSync(join(root, pki, ".perennial.conf"), "x");
    const checked = await checkTree(root);
    expect(namesOf(checked, "left-over-temporary")).toEqual([`/etc/kubernetes/pki/${left}`]);
    const [node] = (await readStored(nodeSession(root), Date.now())).nodes;
    expect(leftOverTemporaries(node!, [])).toHaveLength(1);
    expect(leftOverTemporaries(node!, ["20260101T000000Z-abcdef"])).toEqual([]);
    rmSync(join(root, pki, left));
    expect(namesOf(await checkTree(root), "left-over-temporary")).toEqual([]);
  });
});

describe("malicious YAML", () => {
  const bomb = [
    "a: &a [x,x,x,x,x,x,x,x,x,x]",
    ..."bcdefghi".split("").map((name, i) => {
      const before = "abcdefgh"[i] ?? "a";
      return `${name}: &${name} [${Array.from({ length: 9 }, () => `*${before}`).join(",")}]`;
    }),
  ].join("\n");
  const user = (text: string): string => text.replaceAll("kubernetes-admin", "a\\u001b[31m\\u202e");

  it.each<readonly [string, (text: string) => string]>([
    ["broken YAML", (text) => `${text}\n  - [`],
    ["an alias bomb", (text) => `${bomb}\n${text}`],
    ["10,000 levels", (text) => `${text}\nx: ${"[".repeat(10_000)}`],
    ["duplicate keys", (text) => `${text}\nusers: []\n`],
    ["no users", (text) => text.replace(/users:[\s\S]*/, "users: []\n")],
  ])(
    "%s in admin.conf is reported and skipped with exit 3, and the rest of the plan is kept",
    async (_, spoil) => {
      const root = fixture("kubeadm-valid/m1");
      writeFileSync(join(root, admin), spoil(readFileSync(join(root, admin), "utf8")));
      const before = snapshotTree(root);
      const checked = await checkTree(root);
      expect(checked.code).toBe(3);
      const names = checked.findings.map(({ name }) => name.slice(name.lastIndexOf("/") + 1));
      expect(names).toContain("admin.conf");
      expect((await planTree(root)).decisions["admin.conf"]).toMatch(
        /^keep: (unreadable|missing|not-usable)$/,
      );
      const { code, out, err } = await ask(root, ["renew", "--yes"]);
      expect(code).toBe(3);
      expect(out + err).not.toContain("secret-token");
      expect(err).toContain("m1/admin.conf");
      expect(snapshotTree(root)).toEqual(before);
    },
  );

  it("an unknown context in admin.conf is reported with this cluster's context, which fixes it", async () => {
    const root = fixture("kubeadm-valid/m1");
    const text = readFileSync(join(root, admin), "utf8");
    writeFileSync(join(root, admin), text.replace(/current-context: .*/, "current-context: nowhere"));
    const { code, out } = await ask(root, ["check"]);
    expect(code).toBe(3);
    const [, context = "", path] = /kubectl config use-context (\S+) --kubeconfig (\S+)/.exec(out) ?? [];
    expect(path).toBe(join(root, admin));
    writeFileSync(join(root, admin), text.replace(/current-context: .*/, `current-context: ${context}`));
    expect((await ask(root, ["check"])).code).toBe(0);
  });

  it("an admin.conf with only a token is reported as having nothing to renew, and is not an error", async () => {
    const root = fixture("kubeadm-valid/m1");
    const text = readFileSync(join(root, admin), "utf8");
    const token = / {4}client-certificate-data: .*\n {4}client-key-data: .*/;
    writeFileSync(join(root, admin), text.replace(token, "    token: secret-token"));
    const checked = await ask(root, ["check"]);
    expect(checked.code).toBe(0);
    expect(checked.out).toMatch(
      catalogPattern(en.findings["credential-without-certificate"], { params: { kind: "token" } }),
    );
    expect((await planTree(root)).decisions["admin.conf"]).toBe("keep: observed-only");
    const { code, out, err } = await ask(root, ["renew", "--yes"]);
    expect(code).toBe(0);
    expect(out + err).not.toContain("secret-token");
  });

  it("a malicious user name is escaped", async () => {
    const root = expired();
    writeFileSync(
      join(root, admin),
      user(readFileSync(join(root, admin), "utf8")).replaceAll(/(name|user): (a\\u.*)/g, '$1: "$2"'),
    );
    for (const args of [["check"], ["plan"], ["plan", "--runbook"]]) await ask(root, args);
  });

  it.each<readonly [string, string]>([
    ["an alias bomb", bomb],
    ["10,000 levels", "[".repeat(10_000)],
    ["a list", "- a\n- b\n"],
  ])("%s as a manifest is one critical finding", async (_, text) => {
    const root = fixture("kubeadm-valid/m1");
    writeFileSync(join(root, "etc/kubernetes/manifests/etcd.yaml"), text);
    expect(summary(await checkTree(root))).toContain(
      "critical manifest-broken /etc/kubernetes/manifests/etcd.yaml",
    );
  });
});

describe("a damaged file", () => {
  it("is left out with exit code 3 until it is restored", async () => {
    const root = fixture("kubeadm-valid/m1");
    const whole = readFileSync(join(root, crt));
    writeFileSync(join(root, crt), "not a certificate\n");
    const before = snapshotTree(root);
    const { code, out, err } = await ask(root, ["renew", "--yes"]);
    expect(code).toBe(3);
    expect(out).not.toContain(cliEn.nothingToDo);
    expect(err).toMatch(
      regex`^error: ${catalogPattern(cliEn.leftOut, "m1/apiserver")}\nhint: perennial check --root `,
    );
    expect(snapshotTree(root)).toEqual(before);
    writeFileSync(join(root, crt), whole);
    const again = await ask(root, ["renew", "--yes"]);
    expect(again).toMatchObject({ code: 0, err: "" });
  });

  it.each(["gone", "emptied"])(
    "a key that is %s is regenerated with its certificate, and restored by a rollback",
    async (how) => {
      const root = expired();
      if (how === "gone") rmSync(join(root, key));
      else writeFileSync(join(root, key), "");
      const before = snapshotTree(root);
      expect((await ask(root, ["renew", "apiserver", "--yes"])).code).toBe(0);
      expect(statSync(join(root, key)).mode & 0o777).toBe(0o600);
      const lines = summary(await checkTree(root, [], Date.now())).filter((line) =>
        line.endsWith(" apiserver"),
      );
      expect(lines).toEqual([]);
      expect((await ask(root, ["rollback", "--yes"])).code).toBe(0);
      expect(snapshotTree(root)).toEqual(before);
    },
  );

  it("is skipped by a saved plan with exit 3, as with renew, and the next step is a new plan", async () => {
    const root = expired();
    writeFileSync(join(root, crt), "not a certificate\n");
    const saved = join(mkdtempSync(join(tmpdir(), "perennial-saved-")), "plan.json");
    expect((await ask(root, ["plan", "--out", saved])).code).toBe(0);
    const { code, out, err } = await ask(root, ["apply", saved, "--yes"]);
    expect(code).toBe(3);
    expect(out).toMatch(multilineRegex`^${catalogPattern(en.plan.notRenewed, "apiserver")}`);
    expect(out).toContain("Done: 10 certificates renewed");
    expect(err).toMatch(regex`^error: ${catalogPattern(cliEn.leftOut, "m1/apiserver")}\nhint: .*\n$`);
    expect(err).toContain(
      `hint: ${cliEn.leftOutHint(`perennial check --root ${root}`, cliEn.leftOutPlan(`perennial plan --root ${root}`))}\n`,
    );
    expect((await ask(root, ["rollback", "--yes"])).code).toBe(0);
    expect((await ask(root, ["plan", "--out", saved])).code).toBe(0);
    const json = await ask(root, ["apply", saved, "--yes", "-o", "json"]);
    expect(json.code).toBe(3);
    expect(JSON.parse(json.out.split("\n")[0] ?? "")).toMatchObject({
      type: "left-out",
      slots: [{ slot: "m1/apiserver" }],
    });
  });

  it("a missing file that cannot be recreated is reported as skipped, never as kept or not due", async () => {
    const root = fixture("kubeadm-half-done/m1");
    const later = Date.now() + 60_000;
    expect((await ask(root, ["renew", "--yes"], { slow: true, now: later })).code).toBe(3);
    const before = snapshotTree(root);
    for (const args of [["renew", "--yes"], ["plan"], ["plan", "--verbose"]]) {
      const { code, out } = await ask(root, args, { slow: true, now: later });
      expect(code).toBe(args[0] === "plan" ? 0 : 3);
      expect(out).toMatch(
        multilineRegex`^${catalogPattern(en.plan.notRenewed, "front-proxy-client", en.plan.keepReasons["authority-missing"]({ code: "authority-missing", authority: "front-proxy-ca", found: anyText }))}`,
      );
      expect(out).not.toMatch(
        multilineRegex`^${catalogPattern(en.plan.kept, `${anyText}front-proxy-client${anyText}`)}`,
      );
      expect(out).toMatch(multilineRegex`^${catalogPattern(en.plan.summary, 0, 0, undefined, 1)}$`);
      expect(out).not.toMatch(regex`${cliEn.nothingToDo}|${en.plan.nothing}`);
    }
    expect((await ask(root, ["renew", "--yes"], { slow: true, now: later })).out).toMatch(
      multilineRegex`^${cliEn.nothingPossible(1)}`,
    );
    expect(snapshotTree(root)).toEqual(before);
  });

  it("a CA with a mismatched key has its certificates skipped with exit 3 and a reason; the rest is renewed", async () => {
    const root = expired();
    writeFileSync(join(root, pki, "etcd/ca.key"), readFileSync(join(root, pki, "ca.key")));
    const { code, err } = await ask(root, ["renew", "--yes"]);
    expect(code).toBe(3);
    expect(err).toMatch(
      multilineRegex`^error: ${catalogPattern(cliEn.leftOut, "m1/etcd-server", "")}${catalogPattern(en.refusals["authority-key-mismatch"], { address: "file:m1:/etc/kubernetes/pki/etcd/ca.key", authority: "etcd-ca" })}$`,
    );
    const lines = summary(await checkTree(root, [], Date.now())).filter((line) =>
      line.startsWith("critical"),
    );
    expect(lines.filter((line) => /expired/.test(line)).map((line) => line.split(" ").at(-1))).toEqual([
      "apiserver-etcd-client",
      "etcd-healthcheck-client",
      "etcd-peer",
      "etcd-server",
    ]);
  });

  it("-o json reports skipped certificates on a separate line", async () => {
    const root = fixture("kubeadm-valid/m1");
    writeFileSync(join(root, crt), "not a certificate\n");
    const { code, out } = await ask(root, ["renew", "--yes", "-o", "json"]);
    expect(code).toBe(3);
    expect(JSON.parse(out.split("\n")[0] ?? "")).toMatchObject({
      type: "left-out",
      slots: [{ slot: "m1/apiserver" }],
    });
  });
});
