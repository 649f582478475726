// Gives the same kubeconfigs to kubectl and to Perennial, and asks a real API server who they are.
import { execFileSync, spawn } from "node:child_process";
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { inspect } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { isAppError } from "../../src/core/model/errors.ts";
import { objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { toolEnvironment } from "../../src/daemon/commands/child-process.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { isGone } from "../../src/drivers/system/processes.ts";
import { shellQuote } from "../../src/report/shell.ts";
import { formatError } from "../../src/report/text/error-text.ts";
import { builtCli, type CliOptions, finished, runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import {
  cases,
  commandCases,
  lenientCases,
  type Outcome,
  type Setup,
  withOidc,
  withPlugin,
} from "./cases.ts";
import { expiredIdToken, type Servers, startServers, tokens } from "./servers.ts";

let servers: Servers;

/** Writes the files of a case into a new directory, which is also the home directory. */
function prepare({ files, environment = {}, kubeconfig = "config", context }: Setup) {
  const home = freshFolder();
  for (const [name, content] of Object.entries(files)) {
    const path = join(home, name);
    mkdirSync(dirname(path), { recursive: true });
    if (name.endsWith("pipe")) {
      execFileSync("mkfifo", [path]);
      void writeFile(path, content);
    } else writeFileSync(path, content, { mode: name.endsWith("plugin") ? 0o700 : 0o640 });
  }
  const own = Object.entries(environment).map(
    ([name, value]) => [name, value.replaceAll("$DIR", home)] as const,
  );
  const selection = { kubeconfig: kubeconfig && join(home, kubeconfig), context: context ?? null };
  return {
    ...selection,
    home,
    environment: {
      HOME: home,
      PATH: "/usr/bin:/bin",
      KUBERNETES_MASTER: servers.fallback,
      ...Object.fromEntries(own),
    },
    flags: Object.entries(selection).flatMap(([flag, value]) => (value === null ? [] : [`--${flag}`, value])),
  };
}

type Prepared = ReturnType<typeof prepare>;
/** Returns a SelfSubjectReview, or the text of an error. */
type Client = (prepared: Prepared) => Promise<object | string>;

const kubectl: Client = async ({ flags, environment: env }) => {
  const args = [...flags, "auth", "whoami", "-o", "json"];
  const { code, out, err } = await finished(
    spawn(programPath("kubectl"), args, { env, stdio: ["ignore", "pipe", "pipe"] }),
  );
  return code === 0 ? objectOrEmpty(JSON.parse(out)) : err;
};

const perennial: Client = async (prepared) => {
  try {
    const client = await openKubeClient(prepared);
    const review = { apiVersion: "authentication.k8s.io/v1", kind: "SelfSubjectReview" };
    return await client
      .create(`/apis/${review.apiVersion}/selfsubjectreviews`, review)
      .finally(() => client.close());
  } catch (error) {
    if (!isAppError(error)) throw error;
    const text = formatError(error, "en");
    for (const secret of ["SECRET", expiredIdToken])
      expect(text + inspect(error, { depth: 9 })).not.toContain(secret);
    return text;
  }
};

/** Runs a client on its own copy of the files. `details` is everything that the server and a plugin learn about the client. */
async function observe(client: Client, setup: Setup) {
  const prepared = prepare(setup);
  servers.used.clear();
  const review = await client(prepared);
  if (typeof review === "string") return { outcome: null, error: review };
  const user = objectOrEmpty(objectOrEmpty(objectOrEmpty(review)["status"])["userInfo"]);
  const path = join(prepared.home, "exec-info");
  const execInfo: unknown = existsSync(path) && JSON.parse(readFileSync(path, "utf8"));
  const outcome: Outcome = [user["username"], ...servers.used].join(" via ");
  return { outcome, details: { user, execInfo } };
}

async function check(setup: Setup, options: CliOptions = {}) {
  const { flags, environment } = prepare(setup);
  return runCli(["check", "--within", "1h", ...flags], {
    ...options,
    environment: { ...environment, ...options.environment },
  });
}

describe("a kubeconfig", needs("api-server", "kubectl"), () => {
  beforeAll(async () => {
    servers = await startServers();
  });
  afterAll(() => servers.stop());

  it.each(Object.entries(cases))(
    "has the same effect in kubectl and Perennial: %s",
    async (_, [expected, build]) => {
      const setup = build(servers);
      const theirs = await observe(kubectl, setup);
      expect(theirs.outcome, `kubectl: ${theirs.error}`).toBe(expected);
      const ours = await observe(perennial, setup);
      expect(ours.outcome, `Perennial: ${ours.error}`).toBe(expected);
      expect(ours.details).toEqual(theirs.details);
    },
  );

  it.each(Object.entries(lenientCases))("works only with Perennial: %s", async (_, build) => {
    expect(await observe(kubectl, build(servers))).toMatchObject({ outcome: null });
    expect(await observe(perennial, build(servers))).toMatchObject({ outcome: "alice" });
  });

  it.each(Object.entries(commandCases))("works with check: %s", async (name, [, build]) => {
    const { code, out, err } = await check(build(servers));
    expect(code, out + err).toBe(0);
    const warnings: Readonly<Record<string, RegExp>> = {
      "a repeated key": /^warning: \S+config, line 18: .*repeated.*\n$/,
      "a second document": /^warning: \S+config, line 19: .*document.*\n$/,
    };
    expect(err).toMatch(warnings[name] ?? /^$/);
  });

  it("is read once from a pipe, however often check needs it", async () => {
    const { kubeconfig, environment: env } = prepare(withOidc(servers, { "id-token": tokens.oidc }));
    const script = 'cat "$0" | "$@" check --within 1h --kubeconfig /dev/stdin';
    const result = await finished(
      spawn("sh", ["-c", script, kubeconfig ?? "", process.execPath, builtCli()], { env }),
    );
    expect(result).toMatchObject({ code: 0, err: "" });
  });

  describe("with a plugin that prints a login URL", () => {
    const first = 'echo "open https://login.invalid" >&2';

    it("shows the URL while the plugin waits", async () => {
      const setup = withPlugin(servers, { first: `${first}; read -r _ < "$HOME/fifo"` });
      const { flags, environment, home } = prepare(setup);
      execFileSync("mkfifo", [join(home, "fifo")]);
      const onErr = (): Promise<void> => writeFile(join(home, "fifo"), "done\n");
      const { code, out, err } = await runCli(["check", "--within", "1h", ...flags], { environment, onErr });
      expect({ code, err }, out).toEqual({ code: 0, err: "open https://login.invalid\n" });
    });

    it("keeps the URL out of the daemon's logs", async () => {
      const { PERENNIAL_UNATTENDED = "" } = toolEnvironment();
      const result = await check(withPlugin(servers, { first }), { environment: { PERENNIAL_UNATTENDED } });
      expect(result).toMatchObject({ code: 0, err: "" });
    });

    it("ends the plugin if the command is interrupted", async () => {
      const interruption = new AbortController();
      const setup = withPlugin(servers, { first: "echo $$ >&2; exec tail -f /dev/null" });
      const { code, err } = await check(setup, {
        signal: interruption.signal,
        onErr: () => interruption.abort("SIGTERM"),
      });
      expect(code).toBe(143);
      await expect.poll(() => isGone(Number.parseInt(err, 10))).toBe(true);
    });

    it("lets the plugin read a password from the terminal", async () => {
      const prompt = `case $KUBERNETES_EXEC_INFO in *'"interactive":true'*) [ -t 0 ] && [ -t 2 ] && printf 'Password: ' >&2 && read -r typed; esac`;
      const setup = withPlugin(servers, {
        exec: { interactiveMode: "Always" },
        first: prompt,
        status: { token: "$typed" },
      });
      const { flags, environment: env } = prepare(setup);
      const line = [process.execPath, builtCli(), "check", "--within", "1h", ...flags]
        .map(shellQuote)
        .join(" ");
      const child = spawn("script", ["-qec", line, "/dev/null"], { env });
      child.stdout.on("data", (chunk: Buffer) => {
        if (chunk.includes("Password:")) child.stdin.write(`${tokens.alice}\n`);
      });
      const { code, out } = await finished(child);
      expect(code, out).toBe(0);
    });
  });

  describe("with an expired id-token", () => {
    const expiring = (token: string): Setup => withOidc(servers, { "refresh-token": token });

    it("gets the new tokens, and keeps its other bytes, its mode and its link", async () => {
      const prepared = prepare(expiring("SECRET-once"));
      const [link, target] = [join(prepared.home, "config"), join(prepared.home, "target")];
      renameSync(link, target);
      symlinkSync("target", link);
      const before = readFileSync(target, "utf8");
      await perennial(prepared);
      expect(readFileSync(target, "utf8")).toBe(
        before.replace(expiredIdToken, `"${tokens.refreshed}"`).replace("SECRET-once", '"SECRET-next"'),
      );
      expect([lstatSync(link).isSymbolicLink(), statSync(target).mode & 0o777]).toEqual([
        true,
        0o640 & ~process.umask(),
      ]);
      expect(readdirSync(prepared.home).toSorted()).toEqual(["config", "target"]);
      expect(await kubectl(prepared)).toMatchObject({ status: { userInfo: { username: "refreshed" } } });
    });

    it.each([
      ["the refresh-token stays valid", "SECRET-lasting", "", /^$/],
      ["it has a repeated key", "SECRET-once", "kind: Config\n", /cannot be saved.*\nhint: .*kubectl/],
      ["it has a second document", "SECRET-once", "---\na: b\n", /cannot be saved.*\nhint: .*kubectl/],
    ])("is not rewritten if %s", async (_, token, suffix, error) => {
      const config = String(expiring(token).files["config"]) + suffix;
      const prepared = prepare({ files: { config } });
      const result = await perennial(prepared);
      expect(typeof result === "string" ? result : "").toMatch(error);
      expect(readdirSync(prepared.home)).toEqual(["config"]);
      expect(readFileSync(join(prepared.home, "config"), "utf8")).toBe(config);
    });
  });
});
