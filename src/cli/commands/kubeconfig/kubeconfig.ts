// `perennial kubeconfig refresh` and `perennial kubeconfig issue`.
import { issueKubeconfig } from "../../../app/operations/access/issue.ts";
import { refreshKubeconfigs } from "../../../app/operations/access/refresh.ts";
import { formatSubject } from "../../../core/checks/certificates/issued-users.ts";
import { AppError } from "../../../core/model/errors.ts";
import { findOtherServer } from "../../../core/plan/access/contexts.ts";
import type { RefreshedContext } from "../../../core/plan/access/refreshed-files.ts";
import { type CliMessages, cliMessages } from "../../../report/cli-messages.ts";
import { setServerCommand } from "../../../report/commands/change-address.ts";
import { safeText } from "../../../report/escape.ts";
import { exitCodes } from "../../exit-codes.ts";
import { confirm } from "../../operation/confirm.ts";
import { parseDuration } from "../../options/durations.ts";
import { isDryRun, type NodeOptions } from "../../options/options.ts";
import { withTarget } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { checkNewFile, writeNewFile } from "../../terminal/write-out.ts";

export interface RefreshOptions extends NodeOptions {
  readonly yes?: boolean;
  readonly dryRun?: string | true;
}

export interface IssueOptions extends NodeOptions {
  readonly yes?: boolean;
  readonly out: string;
  readonly group: readonly string[];
  readonly validity: string;
  readonly server?: string;
  readonly allowReserved?: boolean;
}

/** The kubeconfig is the file to update. It may be unusable, so it does not select the cluster. */
export async function runRefresh(
  { kubeconfig, context, ...options }: RefreshOptions,
  io: Io,
): Promise<number> {
  const { access: words } = cliMessages(io.lang);
  const print = (line: string): void => io.out(`${safeText(line)}\n`);
  await withTarget({ ...options, isAboutThisMachine: true }, io, (target) =>
    refreshKubeconfigs(target, {
      kubeconfig: kubeconfig ?? null,
      context: context ?? null,
      at: io.now(),
      signal: io.signal,
      async approve(contexts, hasChanges, nodesServer) {
        contexts.flatMap((one) => describeContext(one, nodesServer, words)).forEach(print);
        const isWritten = hasChanges && !isDryRun(options);
        if (hasChanges) print(words.tested);
        if (isWritten)
          await confirm(words.confirm, { isYes: options.yes === true, command: "kubeconfig refresh", io });
        else print(words.unchanged);
        return isWritten;
      },
      onReplaced: (path, backup) => print(words.replaced(path, backup)),
    }),
  );
  return exitCodes.ok;
}

function describeContext(
  { context, bundle, change, credentials, newUser }: RefreshedContext,
  nodesServer: string | null,
  words: CliMessages["access"],
): readonly string[] {
  const other = findOtherServer(context, nodesServer);
  const details = [
    ...(other ? [words.otherServer(setServerCommand(other))] : []),
    bundle === null ? words.caKept : words.caUpdated,
    ...(change.action === "keep" ? [words.kept[change.reason]] : []),
    ...(credentials
      ? [words.credentials(formatSubject(credentials.certificate), credentials.certificate.notAfter)]
      : []),
    ...(change.action === "keep" ? [] : [words.source[change.action]]),
    ...(newUser === null ? [] : [words.newUser(newUser)]),
  ];
  return [words.context(context.name, context.path), ...details.map((line) => `  ${line}`)];
}

export async function runIssue(user: string, options: IssueOptions, io: Io): Promise<number> {
  const { access: words } = cliMessages(io.lang);
  const { out, group: groups, validity } = options;
  const validitySeconds = parseDuration(validity);
  checkNewFile(out, new AppError("access-refused", { why: "exists", name: out }));
  const { bytes, notAfter, signer } = await withTarget(options, io, (target) =>
    issueKubeconfig(target, {
      user,
      groups,
      validitySeconds,
      server: options.server,
      allowsReserved: options.allowReserved === true,
      now: () => io.now(),
      signal: io.signal,
      approve(server) {
        io.out(
          `${safeText(words.issuing({ user, groups: groups.join(", ") || "-", validity, server }))}\n${words.irrevocable}\n`,
        );
        return confirm(words.confirm, { isYes: options.yes === true, command: "kubeconfig issue", io });
      },
    }),
  );
  writeNewFile(out, bytes);
  io.out(`${words.signed[signer]}\n${safeText(words.issued(out, notAfter))}\n`);
  return exitCodes.ok;
}
