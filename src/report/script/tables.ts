// Generates the script's lookup functions for the plan's objects, slots and guards. Every value is quoted as one shell word.
import { listContentParts } from "../../core/codec/content.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { IssueStep, ReuseCertificateStep, Template } from "../../core/model/plan/certificate-step.ts";
import type { Content, Guard, Plan, StageStep } from "../../core/model/plan/plan.ts";
import { encodeGeneralName } from "../../core/pki/extensions.ts";
import { tryParseIpAddress } from "../../core/pki/ip-address.ts";
import { allSteps } from "../../core/plan/common/steps.ts";
import { newKey } from "../runbook/runbook-issue.ts";
import { shellQuote } from "../shell.ts";

/**
 * The files that a plan writes (`objects`) and its certificates (`slots`).
 * The generated script refers to them by position, starting at 1.
 */
export interface ScriptNumbering {
  readonly objects: readonly StageStep[];
  readonly slots: readonly (IssueStep | ReuseCertificateStep)[];
}

export function numberPlanItems(plan: Plan): ScriptNumbering {
  const steps = allSteps(plan);
  return {
    objects: steps.filter((step) => step.kind === "stage"),
    slots: steps.filter((step) => step.kind === "issue" || step.kind === "take"),
  };
}

export function objectNumber({ objects }: ScriptNumbering, object: string): number {
  return objects.findIndex((stage) => stage.object === object) + 1;
}

export function slotNumber({ slots }: ScriptNumbering, slot: string): number {
  return slots.findIndex((step) => step.slot === slot) + 1;
}

/** Returns the path of the file at `address` relative to the node's root directory, with symlinks resolved. */
export function resolvedNodePath(address: string, plan: Plan): string {
  const guard = plan.guards.find((one) => one.address === address);
  return guard?.link ?? parseAddress(address).path;
}

export function guardLines(plan: Plan, use: Guard["use"]): readonly string[] {
  return plan.guards
    .filter((guard) => guard.use === use)
    .map((guard) => {
      const path = parseAddress(guard.address).path;
      const traits = `${plainMode(guard.mode)} ${guard.uid} ${guard.gid}`;
      const words = [path, guard.link ?? path, guard.sha256, traits];
      return `guard ${words.map(shellQuote).join(" ")}`;
    });
}

/** Formats a mode as `stat -c %a` prints it. */
function plainMode(mode = ""): string {
  return mode.replace(/^0+(?=.)/, "");
}

export function objectTable(plan: Plan, { objects }: ScriptNumbering): readonly string[] {
  return caseFunction(
    "object",
    objects.map(({ object, mode }) => {
      const place = resolvedNodePath(object, plan);
      const slash = place.lastIndexOf("/") + 1;
      const guard = plan.guards.find((one) => one.address === object);
      return [
        `path=${shellQuote(parseAddress(object).path)} real="$ROOT"${shellQuote(place)}`,
        `temporary="$ROOT"${shellQuote(`${place.slice(0, slash)}.perennial-by-hand-${place.slice(slash)}`)}`,
        `sha=${shellQuote(guard?.sha256 ?? "")} old_mode=${shellQuote(plainMode(guard?.mode))} ids='${guard?.uid ?? ""} ${guard?.gid ?? ""}'`,
        `new_mode=${shellQuote(plainMode(mode))}`,
      ];
    }),
  );
}

export function slotTable(plan: Plan, { slots }: ScriptNumbering): readonly string[] {
  return caseFunction(
    "slot",
    slots.map((step) => [
      `name=${shellQuote(step.slot)}`,
      ...(step.template.form === "pem" || step.template.form === "kubeconfig"
        ? templateWords(step.template, plan)
        : []),
      ...(step.kind === "issue" ? issueWords(step, plan) : []),
    ]),
  );
}

function templateWords(template: Template, plan: Plan): readonly string[] {
  if (template.form === "kubeconfig")
    return [
      `form=kubeconfig file=${shellQuote(resolvedNodePath(template.file, plan))} user=${shellQuote(template.user)}`,
    ];
  const key = resolvedNodePath(template.key ?? template.certificate, plan);
  return [
    `form=pem file=${shellQuote(resolvedNodePath(template.certificate, plan))} index=${template.index} key_file=${shellQuote(key)}`,
  ];
}

function issueWords(step: IssueStep, plan: Plan): readonly string[] {
  const add = step.addSans.map((san) => Buffer.from(encodeGeneralName(san)).toString("hex")).join(" ");
  return [
    `ca=${shellQuote(resolvedNodePath(step.authorityCertificate, plan))} ca_print=${formatFingerprint(step.authoritySha256)} ca_key=${shellQuote(resolvedNodePath(step.authorityKey, plan))}`,
    `key_mode=${step.key.mode} algorithm=${shellQuote(step.key.algorithm)} seconds=${Math.floor(step.validitySeconds)} cap=${Math.floor(step.notAfterCap / 1000)}`,
    `self=${step.isSelfSigned ? 1 : "''"} add='${add}' add_text=${shellQuote(step.addSans.map(sanText).join(","))}`,
  ];
}

/** Formats a hash as an openssl fingerprint: `AB:CD`. */
function formatFingerprint(sha256: string): string {
  return shellQuote((sha256.toUpperCase().match(/../g) ?? []).join(":"));
}

/** Formats a SAN as openssl prints it, without compressing IPv6 addresses. */
function sanText({ kind, value }: IssueStep["addSans"][number]): string {
  const bytes = kind === "ip" ? tryParseIpAddress(value) : undefined;
  if (!bytes) return `${kind === "ip" ? "IP" : "DNS"}:${value}`;
  if (bytes.length === 4) return `IP:${bytes.join(".")}`;
  const groups = Array.from({ length: 8 }, (_, at) =>
    ((bytes[2 * at] ?? 0) * 256 + (bytes[2 * at + 1] ?? 0)).toString(16).toUpperCase(),
  );
  return `IP:${groups.join(":")}`;
}

/**
 * Returns the shell function `new_key`, which generates `$t.key` with the key algorithm of the certificate that the script is
 * processing.
 */
export function keyTable({ slots }: ScriptNumbering): readonly string[] {
  const algorithms = new Set(
    slots.flatMap((step) =>
      step.kind === "issue" && step.key.mode === "generate" ? [step.key.algorithm] : [],
    ),
  );
  return [
    "new_key() {",
    "  case $algorithm in",
    ...[...algorithms].map(
      (algorithm) => `  ${shellQuote(algorithm)}) ${newKey(algorithm, '"$t"').join("; ")} ;;`,
    ),
    '  *) stop "$algorithm" ;;',
    "  esac",
    "}",
  ];
}

/**
 * Returns two shell functions.
 * `content N` prints the new content of the plan's Nth file, and `check_content N FILE` verifies that FILE has that content.
 */
export function contentTables(numbers: ScriptNumbering): readonly string[] {
  return [
    ...caseFunction(
      "content",
      numbers.objects.map(({ content }, index) => [
        `object ${index + 1} && ${contentCommand(content, numbers)}`,
      ]),
    ),
    ...caseFunction(
      "check_content",
      numbers.objects.map(({ content }) => [contentCheckCommands(content, numbers, '"$2"').join(" && ")]),
    ),
  ];
}

/** Returns the command that applies each part of the content to the output of the previous part. */
function contentCommand(content: Content, numbers: ScriptNumbering): string {
  const commands = listContentParts(content).map((part, at, { length }) => {
    const from = at === 0 ? '"$real"' : `"$W/new-part.${at - 1}"`;
    const to = at === length - 1 ? "" : ` >"$W/new-part.${at}"`;
    const pair = `"$W/slot-${slotNumber(numbers, part.slot)}`;
    if (part.kind === "key") return `put_key ${from} ${pair}.key"${to}`;
    const step = numbers.slots.find(({ slot }) => slot === part.slot);
    // Replace the whole file, which drops the old CA certificate that the kubelet stored after its self-signed certificate.
    if (content.form === "pem-certificate" && step?.kind === "issue" && step.isSelfSigned)
      return `cat ${pair}.crt"`;
    if (part.kind === "certificate") return `put_certificate ${from} ${part.index} ${pair}.crt"${to}`;
    return `kube_put ${from} ${shellQuote(part.user)} ${pair}.crt" ${pair}.key"${to}`;
  });
  return commands.join(" && ");
}

/** Returns the shell commands that verify that `file` contains the certificates and keys that the plan specifies in `content`. */
export function contentCheckCommands(
  content: Content,
  numbers: ScriptNumbering,
  file: string,
): readonly string[] {
  return listContentParts(content).map((part) => {
    const slot = slotNumber(numbers, part.slot);
    if (part.kind === "key") return `has_key ${file} ${slot}`;
    const where = part.kind === "user" ? `kubeconfig ${shellQuote(part.user)}` : `pem ${part.index}`;
    return `has_certificate ${file} ${where} ${slot}`;
  });
}

/** Returns a shell function that runs one of `bodies`, selected by its first argument (starting at 1). */
export function caseFunction(name: string, bodies: readonly (readonly string[])[]): readonly string[] {
  return [
    `${name}() {`,
    "  case $1 in",
    ...bodies.flatMap((body, index) => [`  ${index + 1})`, ...body.map((line) => `    ${line}`), "    ;;"]),
    "  *) return 1 ;;",
    "  esac",
    "}",
  ];
}
