// The files of Transwarp TOS control-plane nodes and their manager. One shared certificate is renewed with
// its CA in every place that distributes it.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parseCertificate } from "../../src/core/pki/certificate.ts";
import { derivePublicKey } from "../../src/core/pki/derive-public-key.ts";
import { subjectAltNames } from "../../src/core/pki/extensions.ts";
import { parsePem } from "../../src/core/pki/pem.ts";
import { isSignedBy, keyMatches } from "../../src/core/pki/verify.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { anyText, catalogPattern, multilineRegex, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { snapshotTree } from "../support/tree.ts";

const names = ["tos1", "tos2", "tos3", "manager"] as const;
const own = "srv/kubernetes";
const templates = "var/lib/transwarp-manager/master/content/meta/services/TOS/tos-2.1/templates/gencerts";

function cluster(without = "") {
  const root = fixture("tos-expired");
  const directory = freshFolder();
  // Every node has the directory in which runs are stored.
  for (const name of names) mkdirSync(join(root, name, "var/lib"), { recursive: true });
  const file = join(directory, "cluster.yaml");
  const nodes = names
    .filter((name) => name !== without)
    .map(
      (name) =>
        `- {name: ${name}, root: ${join(root, name)}${name === "manager" ? ", roles: [worker]" : ""}}`,
    );
  writeFileSync(
    file,
    ["apiVersion: perennial/v1", "kind: Cluster", "name: tos", "nodes:", ...nodes, ""].join("\n"),
  );
  return {
    root,
    read: (node: (typeof names)[number], path: string) => readFileSync(join(root, node, path)),
    trees: () => names.map((name) => snapshotTree(join(root, name))),
    run: (...args: readonly string[]) =>
      runCli([...args, "-f", file, "--state-dir", join(directory, "state")], { now: Date.now() }),
  };
}

function certificateIn(pem: Uint8Array) {
  return parseCertificate(parsePem(pem).blocks[0]!.der);
}

describe("Transwarp TOS", () => {
  it("reports on which nodes the CA has expired, and where its key is", async () => {
    const { code, out } = await cluster().run("check", "-o", "json");
    expect(code).toBe(3);
    const { certificateAuthorities } = JSON.parse(out) as {
      readonly certificateAuthorities: readonly {
        readonly name: string;
        readonly externallyManaged: boolean;
      }[];
    };
    expect(certificateAuthorities.map(({ name, externallyManaged }) => [name, externallyManaged])).toEqual([
      ["etcd-ca", true],
      ["etcd-ca", true],
      ["etcd-ca", true],
      ["etcd-ca", false],
    ]);
  });

  it("changes nothing while the manager's database keeps old certificates that cannot be reached", async () => {
    const { root, trees, run } = cluster();
    mkdirSync(join(root, "manager/etc/transwarp-manager/master"), { recursive: true });
    const file = "manager/etc/transwarp-manager/master/db.properties";
    writeFileSync(join(root, file), "db.url=jdbc:mysql://localhost/transwarp_manager\n");
    const before = trees();
    const { code, err } = await run("renew", "--yes");
    expect(code).toBe(4);
    expect(err).toContain("/db.properties!/transwarp_manager/manager_info/key=etcd.pem/value");
    expect(err).toMatch(regex`hint: ${catalogPattern(en.actions["check-database"])}`);
    expect(trees()).toEqual(before);
  });

  it("names the unreachable database or manager, and does not ask for a key instead", async () => {
    const { root, run } = cluster();
    const directory = join(root, "manager/etc/transwarp-manager/master");
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, "db.properties"), "db.url=jdbc:mysql://localhost/transwarp_manager\n");
    expect((await run("renew")).err).toMatch(
      catalogPattern(en.actions["check-database"], { file: `manager:/etc/${anyText}` }),
    );
    rmSync(join(root, "manager"), { recursive: true });
    const { code, err } = await run("renew");
    expect(code).toBe(4);
    expect(err).toContain("--skip-unreachable");
    expect(err).not.toContain("--ca-key");
    expect((await run("renew", "--skip-unreachable")).err).toContain(`hint: ${en.actions["name-ca-key"]}`);
  });

  it("points to the manager if the cluster file lacks it", async () => {
    const { root, run } = cluster("manager");
    expect((await run()).out).toMatch(
      multilineRegex`^${en.nextStep.heading}\n.*renew --ca etcd-ca.*\n.*${en.actions["add-manager-with-key"]}`,
    );
    expect((await run("renew", "--ca", "etcd-ca")).err).toContain(
      `hint: ${en.actions["add-manager-with-key"]}`,
    );
    const key = join(root, "manager", templates, "etcd-ca-key.pem");
    const { out } = await run("plan", "--ca", "etcd-ca", "--ca-key", key);
    expect(out).toMatch(catalogPattern(en.plan.notices["manager-not-in-plan"]));
    await run("renew", "--yes", "--ca", "etcd-ca", "--ca-key", key);
    for (const args of [["check"], []])
      expect((await run(...args)).out).toMatch(catalogPattern(en.findings["manager-unread"]));
    expect((await cluster().run("check")).out).not.toMatch(catalogPattern(en.findings["manager-unread"]));
  });

  it("reports no outage if only the manager's copies have expired", async () => {
    const { root, run } = cluster();
    expect((await run()).out).toContain(diagnoseEn.harms["api-down"]);
    expect((await run("renew", "--yes")).code).toBe(0);
    cpSync(fixture("tos-expired/manager"), join(root, "manager"), { recursive: true });
    expect((await run()).out).toMatch(regex`: ${diagnoseEn.harms["handed-out"]}\.?\n`);
  });

  it("reports that the cluster file lacks an etcd member", async () => {
    expect((await cluster("tos3").run("plan")).out).toMatch(
      catalogPattern(en.plan.notices["members-not-in-plan"], { members: 3, found: 2 }),
    );
    expect((await cluster().run("plan")).out).not.toMatch(
      regex`${catalogPattern(en.plan.notices["members-not-in-plan"])}|${catalogPattern(en.plan.notices["manager-not-in-plan"])}|${catalogPattern(en.plan.notices["etcd-not-in-plan"], { servers: [anyText] })}`,
    );
  });

  it("does not list a CA copy as kept if the plan writes it", async () => {
    expect((await cluster().run("plan", "--verbose")).out).not.toMatch(/^Kept: .*etcd-ca\.pem/m);
  });

  it("finds both manifests where the vendor's steps have left them", async () => {
    const { root, run } = cluster();
    const directory = join(root, "tos1/opt/kubernetes");
    const files = ["tos-etcd.manifest", "tos-apiserver.manifest"];
    for (const file of files) renameSync(join(directory, "manifests-multi", file), join(directory, file));
    const { out } = await run("check");
    for (const file of files)
      expect(out).toMatch(
        catalogPattern(en.findings["manifest-missing"], {
          params: { found: `${anyText}/opt/kubernetes/${file}` },
        }),
      );
  });

  it("validates a certificate against its own node's CA if only the manager has the old one", async () => {
    const { root, run } = cluster("manager");
    const key = join(root, "manager", templates, "etcd-ca-key.pem");
    await run("renew", "--ca", "etcd-ca", "--ca-key", key, "--yes");
    const whole = cluster();
    rmSync(join(whole.root, "tos1", own), { recursive: true });
    renameSync(join(root, "tos1", own), join(whole.root, "tos1", own));
    expect((await whole.run("check")).out).not.toMatch(
      regex`${catalogPattern(en.findingsMany["outlives-authority"] ?? "")}.*tos1`,
    );
  });

  it("does not shorten the CA that a colleague has renewed on one node", needs("openssl"), async () => {
    const { root, read, run } = cluster();
    const [path, key] = [
      join(root, "tos1", own, "etcd-ca.pem"),
      join(root, "manager", templates, "etcd-ca-key.pem"),
    ];
    writeFileSync(
      path,
      execFileSync("openssl", ["x509", "-in", path, "-signkey", key, "-days", "7300"], { stdio: "pipe" }),
    );
    const { notAfter } = certificateIn(readFileSync(path));
    expect((await run("renew", "--yes")).code).toBe(0);
    expect(certificateIn(read("tos2", join(own, "etcd-ca.pem"))).notAfter).toBeGreaterThanOrEqual(notAfter);
  });

  it("renews the CA with its existing key and one shared certificate, and rolls everything back", async () => {
    const { read, trees, run } = cluster();
    const before = trees();
    const [oldCa, oldLeaf] = ["etcd-ca.pem", "etcd.pem"].map((name) =>
      certificateIn(read("tos1", join(own, name))),
    );
    const { code, err } = await run("renew", "--yes");
    expect([code, err]).toEqual([0, ""]);
    const [ca, leaf] = ["etcd-ca.pem", "etcd.pem"].map((name) =>
      certificateIn(read("tos1", join(own, name))),
    );
    expect(ca!.subjectDer).toEqual(oldCa!.subjectDer);
    expect(keyMatches(ca!, oldCa!.spkiDer)).toBe(true);
    expect(isSignedBy(leaf!, ca!)).toBe(true);
    expect(keyMatches(leaf!, derivePublicKey(read("tos1", join(own, "etcd-key.pem"))).spkiDer)).toBe(true);
    expect(keyMatches(leaf!, oldLeaf!.spkiDer)).toBe(false);
    const sans = (each: typeof leaf) => new Set(subjectAltNames(each!).map(({ value }) => value));
    expect(sans(leaf)).toEqual(sans(oldLeaf));
    for (const name of ["etcd-ca.pem", "etcd.pem", "etcd-key.pem"])
      for (const node of ["tos2", "tos3"] as const)
        expect(read(node, join(own, name))).toEqual(read("tos1", join(own, name)));
    expect(read("manager", join(templates, "etcd-ca.pem"))).toEqual(read("tos1", join(own, "etcd-ca.pem")));
    const config = read("manager", join(templates, "config.json")).toString();
    expect(config.match(/\d+h/g)).toEqual(["876000h", "876000h"]);
    expect((await run("rollback", "last", "--yes")).code).toBe(0);
    expect(trees()).toEqual(before);
  });
});
