// Runs `perennial serve`, in this process or in its own. Its scans, plans and runs are real child processes.
import { spawn } from "node:child_process";
import { mkdirSync, writeFileSync, cpSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { builtCli, finished, runCliFromSource } from "./cli.ts";
import { freshFolder } from "./fixtures.ts";

export interface RunningServe {
  /** `127.0.0.1:PORT` */
  readonly address: string;
  /** Also called when the test ends. */
  readonly stop: () => Promise<void>;
}

export interface ServeOptions {
  /** The daemon's state directory. */
  readonly state?: string;
  /** Holds the operator's state directory of each cluster, under the name of its file. */
  readonly journals?: string;
  /** False makes every `perennial plan` of the daemon fail. */
  readonly canPlan?: boolean;
  readonly args?: readonly string[];
  /** The directory of the built dashboard. The default is an empty page. */
  readonly page?: string;
}

/** Starts the daemon for the cluster files in `directory`, on a free loopback port. */
export async function startServe(
  directory: string,
  { state = freshFolder(), journals = freshFolder(), canPlan = true, args = [], page }: ServeOptions = {},
): Promise<RunningServe> {
  const [home, { argv, execArgv }, controller] = [freshFolder(), process, new AbortController()];
  // The daemon finds the executable and the dashboard through the path that the process was started with.
  mkdirSync(join(home, "web"));
  writeFileSync(join(home, "web/index.html"), "<!doctype html>");
  if (page !== undefined) cpSync(page, join(home, "web"), { recursive: true });
  // Without --state-dir, the child processes would keep their journals in the machine's own directory.
  const launcher = `
    if (process.argv[2] === "plan" && ${!canPlan}) process.exit(1);
    const { basename, join } = require("node:path");
    const addStateDirectory = (args) =>
      args.push("--state-dir", join(${JSON.stringify(journals)}, basename(args[args.indexOf("-f") + 1], ".yaml")));
    if (process.argv[2] === "scan-worker") process.on("message", ({ args }) => addStateDirectory(args));
    else addStateDirectory(process.argv);
    require(${JSON.stringify(builtCli())});`;
  writeFileSync(join(home, "start.cjs"), launcher);
  Object.assign(process, { argv: [process.execPath, join(home, "start.cjs")], execArgv: [] });
  let output = "";
  // Tests replace the daemon's clock.
  const ended = runCliFromSource(
    ["serve", directory, "--state-dir", state, ...args, "--listen", "127.0.0.1:0"],
    {
      signal: controller.signal,
      onOut: (text) => (output += text),
    },
  );
  const stop = async (): Promise<void> => {
    controller.abort("SIGTERM");
    await ended;
    Object.assign(process, { argv, execArgv });
  };
  onTestFinished(stop);
  await expect.poll(() => output).toContain("http://");
  return { address: `127.0.0.1:${/:(\d+)/.exec(output)?.[1]}`, stop };
}

/** Starts the daemon as a process that keeps all its files in `home`. `stop` returns its log. */
export async function spawnServe(
  directory: string,
  home: string,
): Promise<{ readonly url: string; readonly stop: () => Promise<string> }> {
  mkdirSync(join(home, "web"));
  writeFileSync(join(home, "web/index.html"), "<!doctype html>");
  writeFileSync(join(home, "start.cjs"), `require(${JSON.stringify(builtCli())});`);
  const args = ["serve", directory, "--state-dir", join(home, "serve"), "--listen", "127.0.0.1:0"];
  const child = spawn(process.execPath, [join(home, "start.cjs"), ...args], {
    env: { PATH: process.env["PATH"], LANG: "C", HOME: home },
    stdio: ["ignore", "pipe", "pipe"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const ended = finished(child);
  const greeting = await new Promise<string>((resolve, reject) => {
    child.stdout.once("data", (chunk) => resolve(String(chunk)));
    void ended.then(({ err }) => reject(new Error(`serve exited: ${err}`)));
  });
  return {
    url: `http://127.0.0.1:${/:(\d+)/.exec(greeting)?.[1]}`,
    stop: async () => {
      child.kill("SIGTERM");
      return (await ended).err;
    },
  };
}
