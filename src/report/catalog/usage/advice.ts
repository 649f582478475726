// Advice for errors about the command line's arguments, input and output.
import { hasSystemCode } from "../../../core/checks/unreadable.ts";
import { hasReason } from "../../../core/model/reason.ts";
import { closestName } from "../../closest-name.ts";
import { firstClusterCommand, initArguments } from "../../commands/cluster-file.ts";
import { appliesToAllCertificates } from "../../commands/files.ts";
import { kubectlForTool } from "../../commands/kubectl-query.ts";
import { convertFileCommand } from "../../commands/unpack.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { plainTool, remoteTool, toolCommand } from "../../tool-command.ts";
import { type Action, note, run, when } from "../action.ts";
import { listRuns, nothingChanged, ownerProcedure, parentDirectory, showRun } from "../common/advice.ts";
import type { TopicAdvice } from "../subject.ts";

/** Names beyond this number are only counted. */
const maxNames = 10;

/** Suggests the closest known name. A node prefix, as in `m1/apiservr`, is preserved. */
function suggestName(typed: string, known: readonly string[]): readonly Action[] {
  const prefix = typed.slice(0, typed.indexOf("/") + 1);
  const name = closestName(typed, [...known, ...known.map((one) => prefix + one)]);
  return name === undefined || name === typed ? [] : [note("did-you-mean", { name })];
}

export const usageAdvice = {
  errors: {
    usage: ({ command }) => [
      run("show-help", plainTool(`${command === undefined ? "" : `${command} `}--help`)),
    ],
    "needs-probe": (_, tool) => [
      run("verify-with-probe", tool(`verify ${flags.probe}`)),
      run("check-files-only", tool("check")),
    ],
    "lab-keys-missing": () => [note("return-lab-keys")],
    "name-unknown": ({ name, option, known, node }) =>
      node !== undefined
        ? [note("known-nodes", { known: node.known })]
        : [
            note("known-names", { known }),
            ...suggestName(name, known),
            ...when(
              option === undefined && /\/.*\/|\.(?:pem|crt|cer)$/.test(name),
              note("declare-in-profile"),
            ),
          ],
    "not-a-node": ({ root, cause }, tool) => [
      ...when(cause !== undefined, run("list-root", `ls -ld ${shellQuote(root)}`)),
      ...(tool.isCluster
        ? [note("correct-reach")]
        : [
            run("name-nodes", plainTool("init --node NAME=ADDRESS --node NAME=ADDRESS")),
            run("name-root-or-profile", plainTool("profile list")),
            ...when(
              root === "/",
              run("check-with-kubeconfig", plainTool("check --kubeconfig ~/.kube/config")),
            ),
          ]),
    ],
    "not-kubeadm": ({ owner }, tool) => ownerProcedure(owner, tool),
    "place-unknown": ({ known, profile, param }, tool) =>
      known.length === 0
        ? [run("choose-other-context", `${kubectlForTool(tool)} config get-contexts`)]
        : known.map((name) =>
            run(
              "choose-place",
              tool(
                `check ${flags.profile} ${shellQuote(profile)} ${flags.set} ${shellQuote(`${param}=${name}`)}`,
              ),
            ),
          ),
    "input-unreadable": ({ path, reason, contains, isLogLine }, tool) => [
      contains !== undefined
        ? note(`pass-${contains}-file`)
        : run(
            "list-file",
            `ls -l ${shellQuote(hasSystemCode(reason, "ENOENT") || hasReason(reason, "no-such-file") ? parentDirectory(path) : path)}`,
          ),
      ...when(
        isLogLine === true,
        run("pipe-log-line", `printf '%s\\n' ${shellQuote(path)} | ${tool("diagnose -")}`),
      ),
    ],
    "secret-open": ({ path }) => [run("restrict-mode", `chmod 600 ${shellQuote(path)}`)],
    "not-collected": ({ known }) => [
      note("collected-files", {
        known: known.length > maxNames ? [...known.slice(0, maxNames), `+${known.length - maxNames}`] : known,
      }),
      run("collect-again", remoteTool("collect")),
    ],
    "no-password": () => [note("give-password")],
    "input-packed": ({ path, form }) => [
      run("unpack-facts", `${convertFileCommand(path, form) ?? ""} | ${plainTool(`check ${flags.facts} -`)}`),
    ],
    "facts-damaged": () => [
      note("copy-section-again"),
      run("collect-to-file", `${remoteTool("collect")} > facts.txt`),
    ],
    refused: ({ refusals }, tool) =>
      when(
        !refusals.some(appliesToAllCertificates) &&
          !(refusals.length > 0 && refusals.every(({ code }) => code === "externally-managed")),
        run("renew-others", tool("renew NAME ...")),
      ),
    "out-failed": ({ path }) => [
      run(
        "check-output-directory",
        ["ls -ld", "df -h"].map((program) => `${program} ${shellQuote(parentDirectory(path))}`).join("; "),
      ),
    ],
    "output-lost": ({ hasJournal }, tool) => [
      ...when(hasJournal, showRun("last", tool), run("report-run", tool("runs report last"))),
      run("find-full-disk", "df -h"),
    ],
    "confirmation-needed": ({ warning = [], look, typed }, tool) => [
      ...warning.map((text) => note("warning", { text })),
      look === "" ? note("read-output") : run("preview", tool(look)),
      run("confirm", `${tool.program} ${typed} ${flags.yes}`),
    ],
    declined: ({ word = "yes", isOneOfSeveral, isPassword }, tool) => [
      isPassword === true ? note("repeat-with-password") : note("repeat-to-confirm", { word }),
      ...when(isOneOfSeveral, run("begin-with-init", firstClusterCommand(tool, "renew"))),
    ],
    // The last run may belong to an earlier command. A run that fails prints its own rollback command, with its ID.
    internal: ({ onlyReads }, tool) => [
      run("report-bug", plainTool("version")),
      onlyReads === true ? nothingChanged() : listRuns(tool),
    ],
    "file-exists": ({ instead: { path, exists }, nodeArgs }, tool) => [
      exists
        ? run("use-existing-file", toolCommand(["-f", path])("check"))
        : run("write-other-file", tool([initArguments(path), ...nodeArgs.map(shellQuote)].join(" "))),
    ],
  },
} satisfies TopicAdvice;
