// Three expired nodes in private namespaces, as a company runs them: the user ops has sudo with a password, root has no SSH key,
// and /tmp is noexec. sshd and sudo are real. Port 22 accepts the key ~ops/key, and port 2222 also the password. No control plane runs.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { dirname, join } from "node:path";
import { builtCli, finished } from "./cli.ts";
import { fixture } from "./fixtures.ts";
import { programPath } from "./prerequisites.ts";
import { listChildren } from "./proc-file.ts";

export const opsPassword = "correct horse";

export interface Answers {
  /** The answer to the question about host keys; default `yes`. */
  readonly trust?: string;
  /** The answer to Perennial's prompt for the sudo password; by default the correct one. */
  readonly password?: string;
}

export interface SudoSite {
  /** Runs a script as root on m1, and returns its output. Throws if it fails. */
  asRoot(script: string): Promise<string>;
  /** Types a command as ops on a terminal of m1, in the package's directory, and answers the prompts. */
  type(command: string, answers?: Answers): Promise<{ readonly code: number; readonly out: string }>;
  stop(): Promise<void>;
}

const namespaces = ["--mount", "--net", "--pid", "--uts"];
const waitForNoEcho = "while stty -aF $(cat ~ops/tty) | grep -qE '(^| )echo( |$)'; do sleep 0.02; done";
const env = { PATH: "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", LANG: "C", TERM: "dumb" };

export async function startSudoSite(sudo: "sudo" | "sudo-rs"): Promise<SudoSite> {
  const launcher = join(import.meta.dirname, "../../bin/perennial");
  const inputs = [
    fixture("kubeadm-ha-expired"),
    dirname(builtCli()),
    launcher,
    process.execPath,
    programPath(sudo),
    opsPassword,
  ];
  const setUp = join(import.meta.dirname, "sudo-site.sh");
  const site = spawn("unshare", [...namespaces, "--kill-child", "--mount-proc", "sh", setUp, ...inputs], {
    env,
  });
  const ended = finished(site);
  const failure = await Promise.race([once(site.stdout, "data").then(() => null), ended]);
  if (failure) throw new Error(`sudo-site.sh: ${failure.err}`);
  const enter = (...command: readonly string[]) =>
    spawn("nsenter", [`--target=${listChildren(site.pid!)[0]!}`, ...namespaces, ...command], { env });
  return {
    async asRoot(script) {
      const { code, out, err } = await finished(enter("sh", "-ec", `cd ~ops/perennial; ${script}`));
      if (code !== 0) throw new Error(`${script}: ${err}`);
      return out;
    },
    async type(command, { trust = "yes", password = opsPassword } = {}) {
      const asOps = [
        "setpriv",
        "--reuid=ops",
        "--regid=ops",
        "--init-groups",
        "env",
        "HOME=/home/ops",
        "SHELL=/bin/bash",
      ];
      const child = enter(
        ...asOps,
        "script",
        "-qec",
        `umask 077; tty >~/tty; cd ~/perennial; ${command}`,
        "/dev/null",
      );
      const answers = [
        [/sudo password for the remote nodes: /, password],
        [/password for ops: |Password: |SSH password: /, opsPassword],
        [/known_hosts\? .*: /, trust],
        [/Only 'yes' .*: |\(yes\/no.*\? /, "yes"],
      ] as const;
      let unanswered = "";
      child.stdout.on("data", (chunk: Buffer) => {
        unanswered += chunk.toString();
        const answer = answers.find(([prompt]) => prompt.test(unanswered))?.[1];
        if (answer === undefined) return;
        const send = (): void => void child.stdin.write(`${answer}\r`);
        // sudo-rs prints its prompt before it turns off the echo. All other prompts are answered at once.
        if (unanswered.includes("[sudo: authenticate]")) enter("sh", "-c", waitForNoEcho).on("close", send);
        else send();
        unanswered = "";
      });
      const { code, out } = await finished(child);
      return { code, out: out.replaceAll("\r", "") };
    },
    async stop() {
      site.stdin.end();
      await ended;
    },
  };
}
