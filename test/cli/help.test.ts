// The layout of `--help` and `--help-all`, their examples, and the released spellings that they hide.
import { describe, expect, it } from "vitest";
import { commandPath } from "../../src/cli/commands/command-parts.ts";
import { displayWidth } from "../../src/core/model/display-width.ts";
import { runCli } from "../support/cli.ts";
import { createTestProgram, listCommands, parseCommand } from "../support/parse-command.ts";

const commands = listCommands(createTestProgram());
const paths = commands.map(commandPath);

async function help(path: string, flag: string, lang: "en" | "zh" = "en"): Promise<string> {
  const { code, out } = await runCli([...(path === "perennial" ? [] : path.split(" ")), flag], { lang });
  expect(code).toBe(0);
  return out;
}

/** Returns, for each example, the arguments of each call of `perennial` in it. */
function findExamples(text: string): readonly (readonly string[][])[] {
  return [...text.matchAll(/^ {2}# .+\n {2}perennial(.*)$/gm)].map(([, line = ""]) =>
    line
      .replace(/ \| grep \w+$/, "")
      .split(" && perennial")
      .map((call) => call.split(" ").slice(1)),
  );
}

describe.each(["en", "zh"] as const)("help (%s)", (lang) => {
  it.each(["perennial", "renew"])("of %s matches its golden file", async (path) => {
    await expect(await help(path, "--help", lang)).toMatchFileSnapshot(`golden/help-${path}.${lang}.txt`);
  });

  it.each(paths)("of %s fits in 40 lines and 80 columns", async (path) => {
    const short = (await help(path, "--help", lang)).trimEnd().split("\n");
    const full = (await help(path, "--help-all", lang)).split("\n");
    expect(short.length).toBeLessThanOrEqual(40);
    expect([...short, ...full].filter((line) => displayWidth(line) > 80)).toEqual([]);
  });
});

it("--help-all shows exactly the options that are not hidden", async () => {
  for (const command of commands) {
    const text = await help(commandPath(command), "--help-all");
    for (const { flags, hidden } of command.options)
      expect(text.includes(`\n  ${flags}`), flags).toBe(!hidden);
  }
});

describe("examples", () => {
  it.each(paths)("of %s are shown, and parse", async (path) => {
    expect(findExamples(await help(path, "--help"))).toHaveLength(2);
    for (const [args = [], ...laterCalls] of findExamples(await help(path, "--help-all"))) {
      expect((await parseCommand(args)).path).toContain(path === "perennial" ? (args[0] ?? path) : path);
      for (const call of laterCalls) await expect(parseCommand(call)).resolves.toBeDefined();
    }
  });

  it("are in the man page", async () => {
    const { out } = await runCli(["manual"]);
    expect(out).toMatch(/^\.SH EXAMPLES\n[^]*^\.B perennial renew \\-f cluster\.yaml$/m);
  });

  it("would be rejected with an unknown flag or command", async () => {
    await expect(parseCommand(["renew", "--frob"])).rejects.toMatchObject({
      code: "commander.unknownOption",
    });
    await expect(parseCommand(["frob"])).rejects.toThrow("unknown command frob");
  });
});

it.each([
  ["renew --authority ca --ca etcd-ca --authority=x", { ca: ["ca", "etcd-ca", "x"] }],
  ["plan --authority-key k --authority-validity 1y", { caKey: "k", caValidity: "1y" }],
  ["renew --recreate-authority front-proxy-ca", { recreateCa: ["front-proxy-ca"] }],
  ["runs report --format html", { output: "html" }],
])("the released spelling in '%s' sets the current option", async (line, options) => {
  expect(await parseCommand(line.split(" "))).toMatchObject({ options });
});

it.each([
  ["rotate ca --skip-unreachable", "--ignore node/NAME"],
  ["certs", "check-expiration, renew, generate-csr"],
  ["certs certificate-key --v=5", "check-expiration, renew, generate-csr"],
])("'%s' is refused, and names the accepted spelling", async (line, spelling) => {
  expect(await runCli(line.split(" "))).toMatchObject({ code: 2, err: expect.stringContaining(spelling) });
});

it("certs --help names the command behind each of kubeadm's", async () => {
  expect(await help("certs", "--help")).toContain("certs check-expiration (check)");
});

it.each([
  ["repair apiserver", "cannot repair apiserver: specify webhook/NAME"],
  ["repair kubelet-csrs", "cannot repair kubelet-csrs"],
  ["csr approve webhook/policy", "webhook/policy is not the name of a CSR"],
])("'%s' is refused, because another command handles that object", async (line, message) => {
  expect(await runCli(line.split(" "))).toMatchObject({ code: 2, err: expect.stringContaining(message) });
});
