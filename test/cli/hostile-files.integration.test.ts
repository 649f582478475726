// File owners and modes, for a process of another user.
import { execFileSync } from "node:child_process";
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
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
import { expectClean, pki, today } from "../support/hostile.ts";
import { needs } from "../support/prerequisites.ts";
import { snapshotTree } from "../support/tree.ts";
import { useDisk } from "../support/use-disk.ts";

useDisk();
const key = `${pki}/apiserver.key`;

describe("modes and owners", needs("root"), () => {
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
