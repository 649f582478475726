// An external CA with a cluster file: CSRs are created for all nodes at once, and the signed certificates are
// installed in one run.
import { execFileSync } from "node:child_process";
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { type CaTeam, caTeamOf, signAll, signOne } from "../support/ca-team.ts";
import { catalogPattern, reasonPattern, regex } from "../support/catalog-patterns.ts";
import { type CliResult, runCli, spawnCli } from "../support/cli.ts";
import { certificateIn, pki } from "../support/control-plane.ts";
import { allFiles, keyPieces, leftovers, lockState, misplacedKeys, on } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { type TreeCluster, treeCluster } from "../support/tree-cluster.ts";

const names = ["m1", "m2", "m3"] as const;
const ecdsa = ["--key-algorithm", "ECDSA-P256"] as const;

interface Site extends TreeCluster {
  readonly team: CaTeam;
}

/** The cluster CA's key is held by another team and is on no node. */
function site(): Site {
  const kept: CaTeam[] = [];
  const cluster = treeCluster(names, (roots) => {
    kept.push(caTeamOf(roots[0] ?? ""));
    for (const root of roots.slice(1)) rmSync(pki(root, "ca.key"));
  });
  const [team] = kept;
  if (!team) throw new Error("no team");
  return { ...cluster, team };
}

function requestCsrs({ words: args, team }: Site, ...what: readonly string[]): Promise<CliResult> {
  return runCli(args("renew", ...what, "--csr-dir", team.requests));
}

function install({ words: args, team }: Site, ...more: readonly string[]): Promise<CliResult> {
  return runCli(args("renew", "--signed", team.answers, "--yes", ...more));
}

function pendingOn(root: string, node: string): readonly string[] {
  const directory = join(root, "var/lib/perennial/pending", node);
  return existsSync(directory) ? readdirSync(directory).toSorted() : [];
}

function eachNode(here: Site): readonly { readonly name: string; readonly root: string }[] {
  return names.map((name, index) => ({ name, root: here.roots[index] ?? "" }));
}

function holds(root: string, answer: string): boolean {
  return Buffer.compare(certificateIn(pki(root, "apiserver.crt")).der, certificateIn(answer).der) === 0;
}

describe("three control-plane nodes with an external CA", () => {
  it(
    "get CSRs at once, are renewed in one run with certificates signed by openssl, and roll back exactly",
    needs("openssl"),
    async () => {
      const here = site();
      const requested = await requestCsrs(here, "apiserver", "admin.conf", ...ecdsa);
      expect(requested).toMatchObject({ code: 0, err: "" });
      expect(requested.out).toContain("6 CSRs in ");
      expect(requested.out).toContain(`${cliEn.requests.keysOnNodes}\n`);
      expect(requested.out).toContain(cliEn.requests.next(`perennial csr install ${here.team.requests} -f `));
      expect(readdirSync(here.team.requests).toSorted()).toEqual(
        names.flatMap((name) => [`${name}.admin.conf.csr`, `${name}.apiserver.csr`]),
      );
      for (const { name, root } of eachNode(here)) {
        const waiting = ["admin.conf.json", "admin.conf.key", "apiserver.json", "apiserver.key"];
        expect(pendingOn(root, name)).toEqual(waiting);
        for (const file of waiting)
          expect(lstatSync(join(root, "var/lib/perennial/pending", name, file)).mode & 0o777).toBe(0o600);
        expect(lockState(root)).toBe("free");
      }
      expect(here.trees()).toEqual(here.before);
      const keys = here.roots.flatMap((root) => [...keyPieces(root)]);
      signAll(here.team);
      const installed = await install(here);
      expect(installed).toMatchObject({ code: 0, err: "" });
      for (const { name, root } of eachNode(here)) {
        expect(pendingOn(root, name)).toEqual([]);
        expect(holds(root, join(here.team.answers, `${name}.apiserver.crt`))).toBe(true);
        const path = pki(root, "apiserver.crt");
        const line = execFileSync("openssl", ["verify", "-CAfile", here.team.certificate, path]);
        expect(line.toString()).toBe(`${path}: OK\n`);
        const conf = certificateIn(join(root, "etc/kubernetes/admin.conf"));
        expect(conf.der).toEqual(certificateIn(join(here.team.answers, `${name}.admin.conf.crt`)).der);
      }
      const files = allFiles(here.state).map((file) => readFileSync(join(here.state, file), "latin1"));
      const outputs = [requested.out, requested.err, installed.out, installed.err, ...files].join("\n");
      expect([outputs.includes("PRIVATE KEY"), keys.filter((piece) => outputs.includes(piece))]).toEqual([
        false,
        [],
      ]);
      expect(await install(here)).toMatchObject({ code: 0, err: "" });
      expect(await runCli(here.words("rollback", "last", "--yes"))).toMatchObject({ code: 0, err: "" });
      expect(here.trees()).toEqual(here.before);
      for (const [index, root] of here.roots.entries()) {
        expect(misplacedKeys(root, here.before[index] as Record<string, string>)).toEqual([]);
        expect(leftovers(root)).toEqual([]);
      }
    },
  );

  it(
    "have a plan that lists what is installed where, and that pending keys are removed at the end",
    needs("openssl"),
    async () => {
      const here = site();
      await requestCsrs(here, "apiserver", ...ecdsa);
      signAll(here.team);
      const args = here.words("plan", "--verbose", "--signed", here.team.answers);
      const { code, out } = await runCli(args);
      expect(code).toBe(0);
      expect(out).toContain(`${en.plan.takeAnswers(3)} (m1, m2, m3)\n`);
      expect(out).toContain(`${en.plan.forgetLine(3)} (m1, m2, m3)\n`);
      expect(out).toContain(
        `\n${en.plan.kept(en.plan.others(30), en.plan.keepReasons["not-selected"]({ code: "not-selected" }))}\n`,
      );
      const chinese = (await runCli(args, { lang: "zh" })).out;
      expect(chinese).toContain(zh.plan.forgetLine(3));
      expect(chinese).toContain(
        `\n${zh.plan.kept(zh.plan.others(30), zh.plan.keepReasons["not-selected"]({ code: "not-selected" }))}\n`,
      );
      const plan = JSON.parse((await runCli([...args, "-o", "json"])).out) as Plan;
      const last = plan.phases.at(-1);
      expect(last?.nodes.map(({ node, steps }) => [node, steps.map(({ kind }) => kind)])).toEqual(
        names.map((name) => [name, ["forget"]]),
      );
      expect(JSON.stringify(plan)).not.toContain("PRIVATE KEY");
    },
  );

  it(
    "are renewed by a saved plan only if the signed certificates are unchanged; the report shows the old ones",
    needs("openssl"),
    async () => {
      const here = site();
      const before = here.roots.map((root) => certificateIn(pki(root, "apiserver.crt")).serialHex);
      await requestCsrs(here, "apiserver", ...ecdsa);
      signAll(here.team);
      const saved = join(here.folder, "plan.json");
      await runCli(here.words("plan", "--signed", here.team.answers, "--out", saved));
      const aside = `${here.team.answers}.aside`;
      renameSync(here.team.answers, aside);
      const stale = await runCli(here.words("apply", saved, "--yes"));
      expect(stale.code).toBe(4);
      expect(stale.err).toContain(
        `  ${here.team.answers}/m2.apiserver.crt: presence was present, is now absent\n`,
      );
      renameSync(aside, here.team.answers);
      expect(await runCli(here.words("apply", saved, "--yes"))).toMatchObject({ code: 0, err: "" });
      const { out } = await runCli(here.words("runs", "report", "last"));
      for (const [index, name] of names.entries()) {
        const answer = certificateIn(join(here.team.answers, `${name}.apiserver.crt`));
        expect(out).toContain(`| ${name}/apiserver | ${before[index] ?? ""} | `);
        expect(out).toContain(` | ${answer.serialHex} | `);
        expect(out).toContain(`| ${name}:/etc/kubernetes/pki/apiserver.key | `);
      }
    },
  );

  it(
    "keep pending keys on the node, so CSRs created with -f can be completed without it and vice versa",
    needs("openssl"),
    async () => {
      const here = site();
      await requestCsrs(here, "m1/apiserver", "m2/apiserver", ...ecdsa);
      const [m1 = "", m2 = "", m3 = ""] = here.roots;
      await on(m3, "renew", "apiserver", "--csr-dir", join(here.folder, "of-m3"), ...ecdsa);
      const teamOfM3 = { ...here.team, requests: join(here.folder, "of-m3") };
      signAll(here.team);
      signOne(teamOfM3, "apiserver", { as: "of-m3.crt" });
      const own = await on(m2, "renew", "--signed", here.team.answers, "--yes");
      expect(own.code).toBe(3);
      expect(own.out).toContain("m1.apiserver.crt");
      expect(holds(m2, join(here.team.answers, "m2.apiserver.crt"))).toBe(true);
      expect(await install(here)).toMatchObject({ code: 0, err: "" });
      expect(holds(m1, join(here.team.answers, "m1.apiserver.crt"))).toBe(true);
      expect(holds(m3, join(here.team.answers, "of-m3.crt"))).toBe(true);
    },
  );

  it(
    "return the same CSRs again; an unreachable node is refused unless it is explicitly skipped",
    needs("openssl"),
    async () => {
      const here = site();
      await requestCsrs(here, "apiserver", ...ecdsa);
      const first = readFileSync(join(here.team.requests, "m3.apiserver.csr"), "utf8");
      expect((await requestCsrs(here, "apiserver", ...ecdsa)).out.match(/ unchanged$/gm)).toHaveLength(3);
      expect(readFileSync(join(here.team.requests, "m3.apiserver.csr"), "utf8")).toBe(first);
      signAll(here.team);
      rmSync(join(here.team.answers, "m3.apiserver.crt"));
      const partial = await runCli(here.words("plan", "--signed", here.team.answers));
      expect(partial.out).toMatch(
        regex`${catalogPattern(en.plan.notices["answer-awaited"], { names: ["m3/apiserver"] })}\n`,
      );
      signOne(here.team, "m3.apiserver");
      rmSync(here.roots[1] ?? "", { recursive: true });
      const refused = await install(here);
      expect(refused.code).toBe(4);
      expect(refused.err).toContain("m2");
      expect((await requestCsrs(here, "apiserver", ...ecdsa)).code).toBe(4);
      const rest = await install(here, "--skip-unreachable");
      expect(rest.code).toBe(3);
      expect(rest.out).toContain("m2.apiserver.crt");
      expect(holds(here.roots[2] ?? "", join(here.team.answers, "m3.apiserver.crt"))).toBe(true);
    },
  );

  it("renew what can be signed locally, and show the next step for the rest (exit 3)", async () => {
    const here = site();
    const renewed = await runCli(here.words("renew", "--all", "--yes", ...ecdsa));
    expect(renewed.code).toBe(3);
    expect(renewed.err).toMatch(
      regex`${catalogPattern(cliEn.leftOut, "m2/apiserver", "")}${catalogPattern(en.plan.keepReasons["externally-managed"], { authority: "ca" })}\n`,
    );
    expect(renewed.err).toMatch(/hint: .*perennial csr generate --out DIR --all -f \S+prod\.yaml/);
    expect(renewed.err).toMatch(
      /hint: .*perennial rotate ca .*--lost-key --restart-workloads -f \S+prod\.yaml/,
    );
    await requestCsrs(here, "--all", ...ecdsa);
    const again = await runCli(here.words("renew", "--all", "--yes", ...ecdsa));
    expect(again.err).toMatch(
      regex`hint: ${catalogPattern(cliEn.askedAlready, "perennial csr install DIR -f")}`,
    );
  });

  it(
    "refuse wrong signed certificates and different options, and change nothing",
    needs("openssl"),
    async () => {
      const here = site();
      await requestCsrs(here, "apiserver", ...ecdsa);
      signOne(here.team, "m1.apiserver");
      signOne(here.team, "m2.apiserver", { extensions: "subjectAltName=DNS:wrong.example\n" });
      const refused = await install(here);
      expect(refused.code).toBe(4);
      expect(refused.err).toContain("m2/apiserver");
      expect(here.trees()).toEqual(here.before);
      expect((await install(here, "--all")).err).toMatch(reasonPattern("signed-excludes-selection"));
      expect((await requestCsrs(here, "--validity", "90d")).err).toContain(
        cliEn.usage.excludes("--csr-dir", "--validity"),
      );
      rmSync(here.team.answers, { recursive: true });
      mkdirSync(here.team.answers);
      writeFileSync(join(here.team.answers, "note.txt"), "nothing yet\n");
      expect((await install(here)).err).toMatch(reasonPattern("no-certificate"));
    },
  );

  it.each(["pending.after-key:2", "pending.after-record:3", "pending.after-request"])(
    "keep issued CSRs valid when the command is killed at %s and run again",
    needs("openssl"),
    async (at) => {
      const here = site();
      const args = here.words("renew", "apiserver", "--csr-dir", here.team.requests, ...ecdsa);
      expect(await spawnCli(args, { PERENNIAL_FAILPOINT: at })).toMatchObject({ signal: "SIGKILL" });
      const received = existsSync(here.team.requests) ? readdirSync(here.team.requests) : [];
      const before = received.map((name) => readFileSync(join(here.team.requests, name), "utf8"));
      expect(await runCli(args)).toMatchObject({ code: 0, err: "" });
      expect(received.map((name) => readFileSync(join(here.team.requests, name), "utf8"))).toEqual(before);
      signAll(here.team);
      expect(await install(here)).toMatchObject({ code: 0, err: "" });
      for (const { name, root } of eachNode(here)) expect(pendingOn(root, name)).toEqual([]);
    },
  );

  it.each(["run.after-issue", "run.after-all-staged", "run.after-effect:2", "pending.after-remove-record:2"])(
    "are finished by resume when the installing run is killed at %s",
    needs("openssl"),
    async (at) => {
      const here = site();
      await requestCsrs(here, "apiserver", ...ecdsa);
      signAll(here.team);
      const args = here.words("renew", "--signed", here.team.answers, "--yes");
      expect(await spawnCli(args, { PERENNIAL_FAILPOINT: at })).toMatchObject({ signal: "SIGKILL" });
      expect(await runCli(here.words("resume"))).toMatchObject({ code: 0, err: "" });
      for (const { name, root } of eachNode(here)) {
        expect(holds(root, join(here.team.answers, `${name}.apiserver.crt`))).toBe(true);
        expect(pendingOn(root, name)).toEqual([]);
        expect(leftovers(root)).toEqual([]);
      }
    },
  );
});
