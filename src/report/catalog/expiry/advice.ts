// Advice for findings about expiry and start dates.
import type { FindingParams } from "../../../core/model/checks/finding.ts";
import { dayMs, defaultWithinMs } from "../../../core/model/duration.ts";
import { clockCommand } from "../../commands/clock.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import type { Tool } from "../../tool-command.ts";
import { type Action, note, renew, run, shell, when } from "../action.ts";
import { renewCas } from "../common/advice.ts";
import { renewalOrObstacles } from "../obstacles/advice.ts";
import { renewDue } from "../remedies/advice.ts";
import type { Subject, TopicAdvice } from "../subject.ts";

function shortenLifetime(): Action {
  return note("shorten-lifetime");
}

function compareClock(): Action {
  return shell("check-clock", `${clockCommand}; timedatectl; chronyc tracking`);
}

function renewIfClockIsRight(command: string): Action {
  return renew("renew-if-clock-right", command);
}

function renewCa(
  name: string,
  { key, members }: Pick<FindingParams["authority-expired"], "key" | "members">,
  tool: Tool,
): readonly Action[] {
  return [
    ...renewCas([name], tool, members !== undefined),
    ...when(key === undefined, note("add-ca-key", { option: flags.caKey })),
  ];
}

function adviseExpiredCa({ name, params, tool }: Subject<"authority-expired">): readonly Action[] {
  return renewCa(name, params, tool);
}

function adviseExpiringCa({ name, params, tool }: Subject<"authority-expiring">): readonly Action[] {
  return [note("plan-maintenance"), ...renewCa(name, params, tool)];
}

/** Returns the first finding if all are about one CA on several nodes. */
function sameCa<S extends Subject<"authority-expired" | "authority-expiring">>(
  subjects: readonly S[],
): S | undefined {
  const [first] = subjects;
  const isSame = subjects.every(
    ({ name, params }) =>
      name === first?.name &&
      params.notAfter === first.params.notAfter &&
      (params.key === undefined) === (first.params.key === undefined),
  );
  return isSame ? first : undefined;
}

export const expiryAdvice = {
  findings: {
    "clock-ahead": () => [shell("compare-clock", clockCommand)],
    "certificate-expired": (subject) =>
      renewalOrObstacles([subject], [renewDue(subject.tool(`renew ${subject.target}`))], subject.tool),
    "certificate-expiring": (subject) =>
      renewalOrObstacles([subject], [renewDue(subject.tool(`renew ${subject.target}`))], subject.tool),
    "certificate-not-yet-valid": ({ target, tool }) => [
      compareClock(),
      renewIfClockIsRight(tool(`renew ${target}`)),
    ],
    "authority-expired": adviseExpiredCa,
    "authority-expiring": adviseExpiringCa,
    "authority-not-yet-valid": ({ name, tool }) => [
      compareClock(),
      run("renew-ca-if-clock-right", tool(`renew ${flags.ca} ${shellQuote(name)} ${flags.acceptClock}`)),
    ],
    "outlives-authority": ({ params }) => [
      note("renew-ca-before", { notAfter: params.authorityNotAfter, authority: params.authority }),
    ],
    "lives-for-decades": () => [shortenLifetime()],
  },
  groups: {
    "certificate-expired": (subjects, tool) => renewalOrObstacles(subjects, [renewDue(tool("renew"))], tool),
    "certificate-expiring": (subjects, tool) => {
      if (subjects.every(({ severity }) => severity === "info")) return [note("kubelet-renews")];
      const withinMs = Math.max(...subjects.map(({ params }) => params.withinMs));
      const within = withinMs === defaultWithinMs ? "" : ` ${flags.within} ${Math.ceil(withinMs / dayMs)}d`;
      return renewalOrObstacles(subjects, [renewDue(tool(`renew${within}`))], tool);
    },
    "certificate-not-yet-valid": (_, tool) => [compareClock(), renewIfClockIsRight(tool("renew"))],
    "authority-expired": (subjects) => {
      const first = sameCa(subjects);
      return first === undefined ? null : adviseExpiredCa(first);
    },
    "authority-expiring": (subjects) => {
      const first = sameCa(subjects);
      return first === undefined ? null : adviseExpiringCa(first);
    },
    "outlives-authority": () => [note("renew-cas-before")],
    "lives-for-decades": () => [shortenLifetime()],
  },
} satisfies TopicAdvice;
