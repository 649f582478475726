// The properties that each answer and each advised command must have.
import { type CliResult } from "../support/cli.ts";
import { formatCheck, hasExtraUsage, type Verdict } from "./judge/judge.ts";
import type { Processes } from "./judge/processes.ts";
import { readText } from "./node-files.ts";
import { type Action, type Answer, type Finding, listCommands, printsNext } from "./operator/answers.ts";
import { listCalls, listPaths } from "./operator/command-line.ts";
import { filePrograms, type Terminal } from "./operator/terminal.ts";
import type { Site } from "./site.ts";
import type { Trees } from "./trees.ts";

export type ViolationKind =
  | "judge-disagrees"
  | "fault-has-no-effect"
  | "healthy-but-warned"
  | "no-next-step"
  | "next-not-printed"
  | "not-repaired"
  | "unjustified-request"
  | "refused"
  | "no-progress"
  | "worsened"
  | "not-restarted"
  | "bystander-reported"
  | "bystander-changed"
  | "unknown-program"
  | "foreign-path"
  | "backup-overwritten"
  | "done-but-not-fixed"
  | "done-hides-problem"
  | "two-verdicts"
  | "cause-ruled-out"
  | "crashed";

export interface Violation {
  readonly kind: ViolationKind;
  /** Distinguishes the violations of one kind by codes, without paths, so that equal causes form one group. */
  readonly group: string;
  readonly detail?: string;
}

const hostPrograms = new Set([
  ...filePrograms,
  ..."bash chown chronyc curl date df getent journalctl perennial scp systemctl timedatectl".split(" "),
  ..."chroot update-ca-certificates update-ca-trust".split(" "),
]);

export function formatCodes(items: readonly { readonly code: string }[]): string {
  return [...new Set(items.map(({ code }) => code))].join(" ");
}

export function formatDefects({ problems }: Verdict): string {
  return [...new Set(problems.map(({ defect }) => defect))].toSorted().join(" ");
}

/** An advised command exists on the distribution, and names the node's units and paths. */
export function checkCommands(
  { findings, next }: Answer,
  sites: readonly Site[],
  { target }: Terminal,
): readonly Violation[] {
  const known = sites.flatMap(({ layout: { authorities, leaves, files, unlisted } }) => [
    ...[...authorities, ...leaves, ...(unlisted?.leaves ?? [])].map(({ certificate }) => certificate),
    ...Object.keys(files),
    ...Object.values(unlisted?.anchors ?? {}),
    ...leaves.flatMap(({ kubeconfig }) =>
      kubeconfig ? [kubeconfig.path, ...(kubeconfig.copies ?? [])] : [],
    ),
  ]);
  // Two levels identify the installer's directories, such as /etc/kubernetes and /opt/k8s; below /var, four do.
  const area = (path: string): string =>
    path
      .split("/")
      .slice(0, path.startsWith("/var/") ? 4 : 3)
      .join("/");
  const areas = new Set(["", "/root", "/var/lib/perennial", ...known.map(area)]);
  const actions = [...next, ...findings.flatMap((finding) => finding.actions)];
  return actions.flatMap((action): readonly Violation[] => {
    const { code, command, runOn } = action;
    if (command === undefined || runOn.place === "control-plane-node") return [];
    const { layout } = sites.find((site) => site.layout.node === runOn.node) ?? sites[0]!;
    const isOnNode = target.length === 0 || (sites.length > 1 && runOn.place !== "here");
    const prefixes = isOnNode ? [""] : sites.map(({ root }) => root);
    const isUnknown = ([program = "", ...args]: readonly string[]): boolean =>
      program === "systemctl"
        ? !layout.units.includes(args.at(-1) ?? "")
        : !hostPrograms.has(program) && !layout.programs.includes(program);
    const isForeign = (path: string): boolean =>
      !prefixes.some(
        (prefix) => path.startsWith(prefix) && areas.has(area(path.slice(prefix.length).replace(/\/$/, ""))),
      );
    const moves = listCalls(command)
      .filter(([program]) => program === "mv")
      .map(String);
    return [
      ...(new Set(moves).size < moves.length
        ? [{ kind: "backup-overwritten", group: code, detail: command } as const]
        : []),
      ...listCalls(command)
        .filter(isUnknown)
        .map(([program]): Violation => ({
          kind: "unknown-program",
          group: `${code} ${program}`,
          detail: command,
        })),
      ...(listPaths(command).some(isForeign)
        ? [{ kind: "foreign-path", group: code, detail: command } as const]
        : []),
    ];
  });
}

/** Returns the warnings for which a working node gives no reason. A renewal never removes a usage, so it may leave an extra one. */
export function listFalseWarnings({ findings }: Answer, verdict: Verdict): readonly Finding[] {
  return findings.filter(
    ({ code, address }) => code !== "usage-unexpected" || !hasExtraUsage(verdict, address.path ?? ""),
  );
}

/** A command does not break anything that worked. */
export function checkNotWorsened(before: Verdict, after: Verdict, action: Action): readonly Violation[] {
  const passed = new Set(before.passed.map(formatCheck));
  const broken = new Set(before.problems.map(({ node, path }) => node + path));
  return after.problems
    .filter((problem) => passed.has(formatCheck(problem)) && !broken.has(problem.node + problem.path))
    .map((problem) => ({
      kind: "worsened",
      group: `${action.code} ${problem.defect}`,
      detail: formatCheck(problem),
    }));
}

/** Backups and the certificates of other software cause no warning, and stay as they are. */
export function checkBystanders({ findings }: Answer, { sites, bystanders }: Trees): readonly Violation[] {
  return sites.flatMap(({ root }, index) =>
    [...(bystanders[index] ?? [])].flatMap(([path, text]): readonly Violation[] => {
      if (readText(root, path) !== text) return [{ kind: "bystander-changed", group: "", detail: path }];
      const own = findings.filter(({ address }) => address.path === path);
      return own.length === 0 ? [] : [{ kind: "bystander-reported", group: formatCodes(own), detail: path }];
    }),
  );
}

/** Once the files are healthy, the advice has restarted each process that had loaded a faulty one. */
export function checkRestarted(processes: Processes, followed: readonly Action[]): readonly Violation[] {
  return processes.listStale().map(({ node, name, kind, path }) => ({
    kind: "not-restarted",
    group: `${kind}: ${formatCodes(followed)}`,
    detail: `${name} on ${node} has the old ${path}`,
  }));
}

/** The findings that issuing a certificate must resolve. */
const resolvedByIssuing =
  /^(?:certificate-(?:expired|expiring|not-yet-valid|missing|broken)|key-(?:missing|broken|does-not-match)|wrong-issuer|usage-missing|file-truncated)$/;

/** After "Done", `check` finds nothing that the run should have fixed, and the run has printed what remains to do. */
export function checkFinishedRun(
  command: string,
  { out, err }: CliResult,
  after: Answer,
): readonly Violation[] {
  if (!/^Done\b/m.test(out)) return [];
  const isSelective = /--add-san|renew [a-z]|csr install/.test(command);
  const isReported = (name: string): boolean =>
    err.includes(name) || out.slice(out.search(/^Done\b/m)).includes(name);
  const unfixed = after.findings.filter(
    ({ code, name }) =>
      resolvedByIssuing.test(code) && !isReported(name) && (!isSelective || command.includes(name)),
  );
  const isSilent = after.next.length > 0 && !printsNext(out, after.next);
  return [
    ...(unfixed.length > 0 ? [{ kind: "done-but-not-fixed", group: formatCodes(unfixed) } as const] : []),
    ...(isSilent
      ? [
          {
            kind: "done-hides-problem",
            group: formatCodes(after.next),
            detail: listCommands(after.next).join("; "),
          } as const,
        ]
      : []),
  ];
}
