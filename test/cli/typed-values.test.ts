// Flags and configuration files accept the same spellings, and a refusal names its cause.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parseCluster } from "../../src/app/target/cluster-files.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { wholeTree } from "../support/operator.ts";

const root = await controlPlane();
const run = (line: string) => runCli([...line.split(" "), "--root", root]);
const head = "apiVersion: perennial/v1\nkind: Cluster\nname: a\n";

function write(text: string): string {
  const path = join(freshFolder(), "file.yaml");
  writeFileSync(path, text);
  return path;
}

const checkFile = (line: string, address = "192.0.2.11", lang: "en" | "zh" = "en") =>
  runCli(
    [
      "check",
      "--state-dir",
      freshFolder(),
      "-f",
      write(`${head}nodes: [{name: m1, root: ${root}, address: "${address}"}]\n${line}\n`),
    ],
    { lang },
  );

it.each([
  ["192.0.2.１", 'replace the full-width "１" with "1"'],
  ["lb。example", 'replace "。" (U+3002) with "."'],
  ["lb.example\u200b", "remove the invisible character U+200B"],
])("names the wrong character of %j in flags and files", async (host, message) => {
  const refusal = { code: 2, err: expect.stringContaining(message) };
  expect(await run(`plan --add-san ${host}`)).toMatchObject(refusal);
  expect(await run(`init --out ${freshFolder()}/c.yaml --node m2=${host}`)).toMatchObject(refusal);
  expect(await checkFile("", host)).toMatchObject(refusal);
});

it("names the character in Chinese", async () => {
  expect((await runCli(["plan", "--within", "３d", "--root", root], { lang: "zh" })).err).toContain(
    "全角的“３”",
  );
  expect((await checkFile("", "a：b", "zh")).err).toContain("全角的“：”");
});

it("does not read 6M as minutes", async () => {
  expect((await run("plan --within 6M")).err).toContain("M is ambiguous");
  expect((await checkFile("validity: 6M")).err).toContain("M is ambiguous");
});

it.each([",", "，", "、"])("advises repeating a flag whose values are separated by %s", async (comma) => {
  expect((await run(`plan --add-san a.example${comma}b.example`)).err).toContain("repeat the option");
});

it("names a full-width comma in YAML, unless it is quoted or in a comment", async () => {
  expect((await checkFile("labels: {env: prod，team: a}")).err).toContain(
    "line 5: invalid YAML: found a full-width comma",
  );
  expect((await checkFile('labels: {env: "a，b", team: a: b} # c，d')).err).toContain("block-style");
});

it("accepts an IPv6 address in brackets", async () => {
  const { out } = await run("plan -o json --add-san [FD00:0::1]");
  expect(JSON.parse(out).request.addSans).toEqual([{ slot: null, kind: "ip", value: "fd00::1" }]);
  const { nodes } = parseCluster(
    `${head}nodes: [{name: a, address: "[fd00::1]"}, {name: b, ssh: "fd00::1:22"}]`,
    "/a.yaml",
  );
  expect(nodes.map(({ reach }) => reach)).toMatchObject([
    { host: "fd00::1" },
    { host: "fd00::1:22", port: null },
  ]);
});

it.each(["--scan-interval=1s", "--scan-concurrency=0", "--max-automatic-runs=x", "--selector=="])(
  "serve %s has the released error code",
  async (flag) => {
    const { err } = await runCli(["serve", flag, "--state-dir", freshFolder()], {
      environment: { PERENNIAL_ERROR_FORMAT: "json" },
    });
    expect(err).toContain('"code":"usage"');
  },
);

describe("kubeconfig issue", () => {
  it("previews with --dry-run, and neither writes nor records anything", async () => {
    const [out, before] = [join(freshFolder(), "out"), wholeTree(root)];
    const result = await run(
      `kubeconfig issue bob --out ${out} --server HTTPS://lb.example --validity 8H --dry-run --yes`,
    );
    expect(result).toMatchObject({ code: 0, out: expect.stringContaining("server: https://lb.example\n") });
    expect([existsSync(out), wholeTree(root)]).toEqual([false, before]);
  });

  it.each([
    ["https://lb.example：6443", 'full-width "："'],
    ["https://lb。example", "U+3002"],
    ["https://fd00::1:6443", "needs brackets"],
  ])("refuses --server %s", async (server, message) => {
    expect(await run(`kubeconfig issue bob --out - --yes --server ${server}`)).toMatchObject({
      code: 4,
      err: expect.stringContaining(message),
    });
  });
});

const contexts = "contexts: [{name: a, context: {cluster: c}}, {name: b, context: {cluster: d}}]\n";
const clusters = "clusters: [{name: c, cluster: {}}]\n";

it.each([
  ["is empty", "", ""],
  ["context Typo does not exist; the contexts are: a, b", contexts + clusters, " --context Typo"],
  ["context b refers to a cluster", contexts + clusters, " --context b"],
  ["refers to a cluster", contexts, ""],
  ["trusts a known CA", contexts + clusters, ""],
])("kubeconfig refresh reports: %s", async (message, text, flags) => {
  expect(await run(`kubeconfig refresh --kubeconfig ${write(text)}${flags}`)).toMatchObject({
    code: 4,
    err: expect.stringContaining(message),
  });
});
