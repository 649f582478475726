// An operator at a terminal on m1, who knows the site's login and types only the commands of the manual and of Perennial's output.
import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { shellQuote } from "../../../src/report/shell.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { startCommand } from "../cluster/process.ts";
import type { Site } from "./generate.ts";

/** These values are those of ../cluster/lib/harden.sh and ../cluster/site/access.sh. */
const password = "night-shift-7";
const jumpHost = "jump:2222";

/** The advice of `init` to edit the cluster file, and the command that follows. */
const sshHostAdvice = /ssh: \{host: ADDRESS\}.*(?:: |：)(.*)/;

/** More commands than this are a loop. */
const maxCommands = 8;

interface Finding {
  readonly code: string;
  readonly severity: string;
}

export interface SiteOperator {
  /** Unpacks Perennial in a new directory, without a cluster file. */
  install(): Promise<void>;
  /** Types `perennial WORDS`, and returns its output. Throws unless it exits with the code. */
  type(words: string, exitCode?: number): Promise<string>;
  /** Types `perennial WORDS` and then each advised command, until one succeeds without further advice. Returns the session. */
  follow(words: string): Promise<string>;
  /** Returns the warnings and critical findings of a command about all nodes. */
  listProblems(command: "check" | "verify"): Promise<readonly Finding[]>;
}

export function createOperator(cluster: Cluster, site: Site): SiteOperator {
  const isRoot = site.access !== "sudo";
  const ssh = ["ssh", "-F", join(cluster.directory, "ssh_config"), "-l", isRoot ? "root" : "ops"];
  const program = `${isRoot ? "" : "sudo "}bin/perennial`;
  const directory = `${isRoot ? "/root" : "/home/ops"}/perennial`;
  const log = (line: string): void => appendFileSync(join(cluster.directory, "perennial.log"), `${line}\n`);

  async function run(advised: string): Promise<{ readonly code: number; readonly text: string }> {
    const command =
      site.access === "jump"
        ? advised.replace(/ init\b(?!.*--ssh-jump)/, `$& --ssh-jump ${jumpHost}`)
        : advised;
    log(`$ ${command}`);
    const { code, out, err } = await startCommand(
      [...ssh, "-tt", "m1", `cd perennial && TERM=dumb bash -c ${shellQuote(command)}`],
      {
        answer: answerPrompt,
        onLine: (line) => log(`${new Date().toISOString().slice(11, 19)} ${line}`),
      },
    ).result;
    const text = `$ ${command}\n${out.replaceAll("\r", "")}${err}`;
    if (sshHostAdvice.test(text)) await addSshHosts();
    return { code, text };
  }

  /** Only the operator knows which host is which node, if neither the address nor the name of a node leads to its sshd. */
  async function addSshHosts(): Promise<void> {
    if (site.network !== "management" || site.host !== "names")
      throw new Error(
        "init has not found the SSH addresses, although a node's address or name leads to them",
      );
    const path = cluster.path("m1", `${directory}/cluster.yaml`);
    const file = parseDocument(readFileSync(path, "utf8"));
    for (const [index, { name }] of (file.toJS() as { nodes: readonly { name: string }[] }).nodes.entries())
      if (name !== "m1")
        file.setIn(["nodes", index, "ssh", "host"], (await cluster.exec(name, "hostname -i")).trim());
    writeFileSync(path, file.toString());
  }

  return {
    async install() {
      // The package of the README is not on the PATH.
      rmSync(join(cluster.directory, "local/bin/perennial"), { force: true });
      await cluster.run(["ssh", ...ssh.slice(3), "m1", "rm -rf perennial && cp -r /usr/local/perennial ."]);
    },
    async type(words, exitCode = 0) {
      const { code, text } = await run(`${program} ${words}`);
      if (code !== exitCode) throw new Error(`the command exited with ${code}\n${text}`);
      return text;
    },
    async listProblems(command) {
      await run(`[ -f cluster.yaml ] || ${program} init`);
      const { code, text } = await run(`${program} ${command} -f cluster.yaml -o json >findings.json`);
      if (code !== 0 && code !== 3) throw new Error(`the command exited with ${code}\n${text}`);
      const file = cluster.path("m1", `${directory}/findings.json`);
      const { findings } = JSON.parse(readFileSync(file, "utf8")) as { findings: readonly Finding[] };
      return findings.filter(({ severity }) => severity !== "info");
    },
    async follow(words) {
      let [session, pending] = ["", [`${program} ${words}`.trim()]];
      for (let count = 0; pending[0] !== undefined; count++) {
        if (count === maxCommands) throw new Error(`the advice does not end\n${session}`);
        const { code, text } = await run(pending[0]);
        session += text;
        // With three members or more, no planned change may need an outage.
        const needsOutage = code === 4 && site.masters < 3 && /--accept-outage/.test(lastLine(text));
        if (!needsOutage && code !== 0 && code !== 3)
          throw new Error(`the last command exited with ${code}\n${session}`);
        pending = needsOutage
          ? pending.with(0, `${pending[0]} --accept-outage`)
          : (readNext(text) ?? pending.slice(1));
      }
      return session;
    },
  };
}

function answerPrompt(output: string): string | undefined {
  const prompt = output.slice(output.lastIndexOf("\n") + 1);
  if (/(?:password[^:]*: |密码[^：]*：\s*)$/.test(prompt)) return `${password}\n`;
  return /\byes\b.*(?:: |：)$/.test(prompt) ? "yes\n" : undefined;
}

function lastLine(text: string): string {
  return text.trimEnd().split("\n").at(-1) ?? "";
}

/** Returns the Perennial commands of the last next step, in either language. It is one line, or a list below a heading. */
function readNext(text: string): string[] | undefined {
  const afterEditing = sshHostAdvice.exec(text)?.[1];
  if (afterEditing !== undefined) return [afterEditing];
  const [, line = "", list = ""] =
    [...text.matchAll(/^(?:Next|下一步|若以上)[^:：\n]*[:：] *(.*)\n((?: +-> .*\n)*)/gm)].at(-1) ?? [];
  const commands =
    line === ""
      ? (list.match(/(?<=: |：)(?:sudo )?\S*perennial .*/g) ?? [])
      : line.split(/[;,] then |；然后 /);
  return commands.length === 0 ? undefined : commands;
}
