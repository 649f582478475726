// Builds the runbook commands that back up, archive, stage and replace files.
import { datedName } from "../../core/checks/certificates/kubeconfig-checks.ts";
import type { ContentOf } from "../../core/codec/codec.ts";
import { anchorsOf, codecOf } from "../../core/codec/content.ts";
import { decodeAddress } from "../../core/model/address.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type {
  ArchiveStep,
  BackUpStep,
  Content,
  Plan,
  StageStep,
  SwapStep,
} from "../../core/model/plan/plan.ts";
import { archiveFile } from "../../core/plan/common/archive-file.ts";
import { allSteps, issueSteps, nodesOfSteps } from "../../core/plan/common/steps.ts";
import { linkCommand } from "../commands/kubelet-link.ts";
import { shellQuote } from "../shell.ts";
import { type StepCommands, realPath, findGuard, quotedPath, workFileName } from "./runbook-paths.ts";

/** Returns the path of an object's backup, relative to the working directory. */
function backupPath(object: string): string {
  return shellQuote(`before${parseAddress(object).path}`);
}

function backupDirectory(object: string): string {
  return shellQuote(`before${parseAddress(object).path}`.replace(/\/[^/]*$/, ""));
}

/** Returns commands that stop the runbook for a database row, before anything is changed. Returns null for a file. */
function inDatabase(object: string): StepCommands | null {
  const { kind, path } = decodeAddress(object);
  if (kind !== "row") return null;
  return {
    run: [`stop ${shellQuote(`${path} is stored in a database; use perennial renew to update it`)}`],
    undo: [":"],
  };
}

export function backUpCommands({ object }: BackUpStep, plan: Plan): StepCommands {
  const databaseCommands = inDatabase(object);
  if (databaseCommands !== null) return databaseCommands;
  const [path, kept, guard] = [quotedPath(object, plan), backupPath(object), findGuard(object, plan)];
  if (guard?.presence === "absent")
    return { run: [`[ ! -e ${path} ] || stop "the file already exists"`], undo: [":"] };
  return {
    run: [
      `mkdir -p ${backupDirectory(object)} && cp -p ${path} ${kept}`,
      ...(guard === undefined ? [] : [`same ${guard.sha256} ${kept}`]),
    ],
    undo: [`rm -f ${kept}`],
  };
}

/** Returns the commands that archive the backups in the working directory and encrypt them with `age`. */
export function archiveCommands(step: ArchiveStep, plan: Plan): StepCommands {
  const file = shellQuote(archiveFile(step, "by-hand"));
  const recipients = step.recipients.map((recipient) => `-r ${shellQuote(recipient)}`).join(" ");
  if (step.cluster !== undefined) return archiveFromNodes(plan, file, recipients);
  return {
    run: [
      'set -- before; for each in etcd-snapshot.db etcd-data; do [ ! -e "$each" ] || set -- "$@" "$each"; done',
      `if [ -e ${file} ]; then stop "the archive already exists"; else tar -cf - "$@" | (umask 077 && age ${recipients} -o ${file}) && ls -l ${file}; fi`,
    ],
    undo: [`rm -f ${file}`],
  };
}

/** Returns commands that fetch one archive per node over SSH. They run on the machine that stores the archives. */
function archiveFromNodes(plan: Plan, file: string, recipients: string): StepCommands {
  const kept = allSteps(plan).filter((step) => step.kind === "back-up" || step.kind === "snapshot");
  const of = nodesOfSteps(plan);
  const nodes = [...new Set(kept.map(({ id }) => of.get(id) ?? ""))].map(shellQuote).join(" ");
  return {
    run: [
      "# run on the machine that stores the backup; `ssh NODE` must log in as root",
      `for node in ${nodes}; do`,
      `  if [ -e ${file}-"$node" ]; then stop "the archive already exists"; break; fi`,
      `  ssh "$node" "cd '$W' && tar -cf - \\$(ls -d before etcd-snapshot.db etcd-data 2>/dev/null)" |`,
      `    (umask 077 && age ${recipients} -o ${file}-"$node") && ls -l ${file}-"$node"`,
      "done",
    ],
    undo: [`for node in ${nodes}; do rm -f ${file}-"$node"; done`],
  };
}

/**
 * Returns the staging path next to the target. It starts with a dot, so that the kubelet ignores it in the manifest directory.
 */
function stagedAt(object: string, plan: Plan): string {
  const path = realPath(object, plan);
  const slash = path.lastIndexOf("/") + 1;
  return shellQuote(`${path.slice(0, slash)}.perennial-by-hand-${path.slice(slash)}`);
}

export function stageCommands({ object, content, mode, owner }: StageStep, plan: Plan): StepCommands {
  const databaseCommands = inDatabase(object);
  if (databaseCommands !== null) return databaseCommands;
  const staged = stagedAt(object, plan);
  const old = findGuard(object, plan)?.presence === "absent" ? null : quotedPath(object, plan);
  // If a truncated file is recreated, the new file keeps its owner but none of its content.
  const isRecreated = issueSteps(plan).some(({ recreates }) => recreates?.object === object);
  const writer: ContentWriter<Content> | undefined = contentWriters[content.form];
  const owned = old === null ? `chown ${owner?.uid ?? 0}:${owner?.gid ?? 0} ${staged} && ` : "";
  return {
    run: [
      ...(old === null ? [] : [`cp -p ${old} ${staged}${isRecreated ? ` && : > ${staged}` : ""}`]),
      ...(writer?.commands(content, { old: isRecreated ? null : old, staged, plan }) ?? [
        'stop "this file can only be written by perennial renew"',
      ]),
      ...anchorsOf(content).map(
        ({ slot }) => `renew_anchor ${codecOf(content).name} ${staged} ${workFileName(slot)}.crt`,
      ),
      `${owned}chmod ${mode ?? "0600"} ${staged} && ls -l ${staged}`,
    ],
    undo: [`rm -f ${staged}`],
  };
}

interface ContentWriter<C extends Content> {
  /**
   * Returns the commands that write the staged file. `old` is null for a new file, which umask 077 protects until its mode is
   * set.
   */
  commands(
    content: C,
    files: { readonly old: string | null; readonly staged: string; readonly plan: Plan },
  ): readonly string[];
}

/** The manual commands for each form of content. For any other form, the runbook stops before anything is changed. */
const contentWriters: { readonly [Form in Content["form"]]?: ContentWriter<ContentOf<Form>> } = {
  anchors: { commands: () => [] },
  "pem-certificate": {
    commands({ slot, index }, { old, staged, plan }) {
      const replacesWholeFile =
        old === null || issueSteps(plan).some((step) => step.slot === slot && step.isSelfSigned);
      return [
        `${replacesWholeFile ? "cat" : `put_certificate ${old} ${index}`} ${workFileName(slot)}.crt > ${staged}`,
      ];
    },
  },
  "pem-key": {
    commands: ({ slot }, { old, staged }) => [
      `${old === null ? "cat" : `put_key ${old}`} ${workFileName(slot)}.key > ${staged}`,
    ],
  },
  "pem-combined": {
    commands({ slot, index }, { old, staged }) {
      const name = workFileName(slot);
      if (old === null) return [`cat ${name}.crt ${name}.key > ${staged}`];
      return [
        `put_certificate ${old} ${index} ${name}.crt > ${name}.both && put_key ${name}.both ${name}.key > ${staged}`,
      ];
    },
  },
  kubeconfig: {
    commands: ({ from, users, clusters = [] }, { staged, plan }) => [
      ...(from === undefined ? [] : [`cat ${quotedPath(from, plan)} > ${staged}`]),
      ...users.map((user) => setUser(user, staged)),
      ...clusters.map(
        ({ cluster, authority }) =>
          `kubectl config set-cluster ${shellQuote(cluster)} --kubeconfig ${staged} --embed-certs=true --certificate-authority=${quotedPath(authority, plan)}`,
      ),
    ],
  },
  "kubeconfig-new": {
    commands({ slot, user, cluster, server, authority }, { staged, plan }) {
      const [context, file] = [shellQuote(`${user}@${cluster}`), `--kubeconfig ${staged}`];
      return [
        `kubectl config set-cluster ${shellQuote(cluster)} ${file} --server=${shellQuote(server)} --embed-certs=true --certificate-authority=${quotedPath(authority, plan)}`,
        setUser({ user, slot }, staged),
        `kubectl config set-context ${context} ${file} --cluster=${shellQuote(cluster)} --user=${shellQuote(user)}`,
        `kubectl config use-context ${context} ${file}`,
      ];
    },
  },
  json: {
    commands({ fields }, { old, staged }) {
      const edits = fields.map(
        ({ name, from, to }) => `-e ${shellQuote(`s/\\("${name}" *: *\\)"${from}"/\\1"${to}"/g`)}`,
      );
      return [
        old === null ? 'stop "the original file is missing"' : `sed ${edits.join(" ")} ${old} > ${staged}`,
      ];
    },
  },
  copy: { commands: ({ from }, { staged, plan }) => [`cat ${quotedPath(from, plan)} > ${staged}`] },
};

function setUser({ user, slot }: { readonly user: string; readonly slot: string }, staged: string): string {
  const name = workFileName(slot);
  return `kubectl config set-credentials ${shellQuote(user)} --kubeconfig ${staged} --embed-certs=true --client-certificate=${name}.crt --client-key=${name}.key`;
}

export function swapCommands({ object, becomesLink, isKept }: SwapStep, plan: Plan): StepCommands {
  const databaseCommands = inDatabase(object);
  if (databaseCommands !== null) return databaseCommands;
  const [path, staged, kept, guard] = [
    quotedPath(object, plan),
    stagedAt(object, plan),
    backupPath(object),
    findGuard(object, plan),
  ];
  const link = becomesLink ? [linkCommand(realPath(object, plan), datedAt(object, plan))] : [];
  const unlink = becomesLink ? [`rm -f ${shellQuote(datedAt(object, plan))}`] : [];
  if (guard?.presence === "absent") {
    // Like the engine, use link(2), which fails if the file has been created in the meantime.
    return {
      run: [`sync && ln ${staged} ${path} && rm -f ${staged} && sync`, ...link],
      undo: isKept === true ? [] : [`rm -f ${path} && sync`, ...unlink],
    };
  }
  return {
    run: [
      ...(guard === undefined ? [] : [`same ${guard.sha256} ${path}`]),
      `sync && mv -f ${staged} ${path} && sync`,
      ...link,
    ],
    undo: [`cp -p ${kept} ${staged} && sync && mv -f ${staged} ${path} && sync`, ...unlink],
  };
}

/** Returns the dated file name that the kubelet would use for a certificate issued at the time of the plan. */
function datedAt(object: string, plan: Plan): string {
  return datedName(realPath(object, plan), Date.parse(plan.createdAt));
}
