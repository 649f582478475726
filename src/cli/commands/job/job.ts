// `perennial job`: prints the Job's manifests, writes them as a kustomize base, or applies them and follows the Job.
import { join } from "node:path";
import type { JobManifests } from "../../../app/operations/job/job-manifests.ts";
import { planJob } from "../../../app/operations/job/job.ts";
import { type HostedConnection, connectHostedTarget } from "../../../app/target/api-place.ts";
import { followJob } from "../../../app/target/follow-job.ts";
import { applyObjects, metadataName } from "../../../app/target/job-objects.ts";
import { createOperatorDirectory } from "../../../app/target/operator.ts";
import { apiProfileIds, findProfile, isReadOnly } from "../../../app/target/profile-registry.ts";
import { closeTarget } from "../../../app/target/target.ts";
import { AppError } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import { isProfilePath } from "../../../core/profile/is-profile-path.ts";
import { cliMessages } from "../../../report/cli-messages.ts";
import { safeText } from "../../../report/escape.ts";
import { renderYaml } from "../../../report/json/data-text.ts";
import { programName } from "../../../report/program-name.ts";
import { shellQuote } from "../../../report/shell.ts";
import { exitCodeOfSignal, exitCodes } from "../../exit-codes.ts";
import { getKubeSession } from "../../options/kube-session.ts";
import { defaultWithin, type NodeOptions } from "../../options/options.ts";
import { parseProfileChoice, buildRenewRequest } from "../../options/requests.ts";
import type { Io } from "../../terminal/io.ts";
import { writeOut } from "../../terminal/write-out.ts";

export interface JobOptions extends NodeOptions {
  readonly within: string;
  readonly image: string;
  readonly serviceAccount?: string;
  readonly schedule: string;
  readonly kustomize?: string;
  readonly run?: boolean;
  readonly wait?: boolean;
}

export async function runJob(options: JobOptions, io: Io): Promise<number> {
  const { usage } = cliMessages(io.lang);
  const { kustomize, run = false, wait = false, kubeconfig = null, context = null } = options;
  const choice = parseProfileChoice(options);
  const [id, ids] = [choice.id ?? "", apiProfileIds()];
  if (isProfilePath(id))
    throw new AppError("usage", { reason: foreignText(usage.jobNeedsBuiltinProfile(ids)) });
  const found = ids.includes(id) ? await findProfile(id) : null;
  if (found === null || isReadOnly(found))
    throw new AppError("usage", { reason: foreignText(usage.needsApiProfile(ids)) });
  const { profile } = found;
  if (wait && !run) throw new AppError("usage", { reason: foreignText(usage.needsRun) });
  if (run && kustomize !== undefined)
    throw new AppError("usage", { reason: foreignText(usage.excludes("--run", "--kustomize")) });
  const { environment, isMachineClock } = io;
  const reached = await connectHostedTarget(profile, {
    environment,
    session: getKubeSession(io),
    isMachineClock,
    choice,
    kubeconfig,
    context,
    live: { runtime: null },
    allowLinksTo: [],
    stateDirectory: null,
  });
  try {
    const manifests = await planJob(reached, {
      ...options,
      serviceAccount: options.serviceAccount ?? null,
      at: io.now(),
      request: buildRenewRequest([], { ...options, all: true, addSan: [] }),
      args: podArguments(reached, { options, io }),
    });
    const jobContext = { options, io, manifests, reached };
    if (run) return await applyAndFollow(jobContext);
    if (kustomize === undefined) {
      io.out(headOf(jobContext));
      io.out(documents(inOrder(manifests)));
    } else writeBase(kustomize, jobContext);
    return exitCodes.ok;
  } finally {
    await closeTarget(reached.target);
  }
}

/** Returns the arguments of every pod: resume any interrupted run, then renew the certificates that are due. */
function podArguments(
  { chosen, target }: HostedConnection,
  { options: { within }, io }: { readonly options: JobOptions; readonly io: Io },
): readonly string[] {
  return [
    "renew",
    "--resume",
    "--yes",
    "--profile",
    target.choice.id ?? "",
    ...Object.entries(chosen.params).flatMap(([name, value]) => ["--set", `${name}=${value}`]),
    ...(within === defaultWithin ? [] : ["--within", within]),
    "--lang",
    io.lang,
  ];
}

interface JobContext {
  readonly options: JobOptions;
  readonly io: Io;
  readonly manifests: JobManifests;
  readonly reached: HostedConnection;
}

function kubectl({ options: { kubeconfig, context } }: Pick<JobContext, "options">): string {
  const clusterFlags = { kubeconfig, context };
  const words = Object.entries(clusterFlags).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`, value],
  );
  return ["kubectl", ...words.map(shellQuote)].join(" ");
}

function inOrder({ rights, state, cronJob, job }: JobManifests): readonly Json[] {
  return [...rights, ...state, cronJob, job];
}

function documents(objects: readonly Json[]): string {
  return objects.map(renderYaml).join("---\n");
}

/** Returns the header comment of the manifests, including the command that creates another Job. */
function headOf({ options, io, manifests }: JobContext): string {
  const call = `${programName()} ${io.args.map(shellQuote).join(" ")}`;
  const again = `${call} | ${kubectl({ options })} apply -f -`;
  const words = { job: metadataName(manifests.job), image: safeText(options.image), again };
  return cliMessages(io.lang)
    .job.head(words)
    .map((line) => `# ${line}\n`)
    .join("");
}

/** Writes the manifests as a kustomize base, overwriting the files of an earlier one. */
function writeBase(directory: string, { options, io, manifests }: JobContext): void {
  const { rights, state, cronJob, job } = manifests;
  const files = { rights, state, cronjob: [cronJob], job: [job] };
  try {
    createOperatorDirectory(directory);
  } catch (cause) {
    const code = cause instanceof Error && "code" in cause ? String(cause.code) : "unknown";
    throw new AppError("out-failed", { path: directory, cause: code }, { cause });
  }
  for (const [name, objects] of Object.entries(files))
    writeOut(join(directory, `${name}.yaml`), documents(objects));
  const base = {
    apiVersion: "kustomize.config.k8s.io/v1beta1",
    kind: "Kustomization",
    resources: Object.keys(files).map((name) => `${name}.yaml`),
  };
  writeOut(join(directory, "kustomization.yaml"), renderYaml(base));
  const apply = `${kubectl({ options })} apply -k ${shellQuote(directory)}`;
  io.err(`${cliMessages(io.lang).job.written(safeText(directory), apply)}\n`);
}

/** Applies the manifests. With `--wait`, it follows the Job and returns the exit code of its last pod. */
async function applyAndFollow({ options, io, manifests, reached }: JobContext): Promise<number> {
  const messages = cliMessages(io.lang).job;
  const { client, chosen } = reached;
  const { job } = manifests;
  const name = metadataName(job);
  const inNamespace = `${kubectl({ options })} -n ${chosen.namespace}`;
  const follow = `${inNamespace} logs -f job/${name}`;
  await applyObjects(client, inOrder(manifests));
  io.out(`${messages.begun(name, follow)}\n`);
  if (options.wait !== true) return exitCodes.ok;
  try {
    const onText = (text: string): void => io.out(text);
    const end = await followJob(client, job, { signal: io.signal, onText });
    if (end.isComplete) {
      io.out(`${messages.complete(name)}\n`);
      return exitCodes.ok;
    }
    io.err(`error: ${messages.failed(name, end.reason)}\n`);
    io.err(`hint: ${messages.failedHint(`${inNamespace} get pods -l job-name=${name}`)}\n`);
    return end.exitCode === null || end.exitCode === 0 ? exitCodes.failed : end.exitCode;
  } catch (error) {
    if (!io.signal.aborted) throw error;
    io.err(`hint: ${messages.goesOn(name, follow)}\n`);
    return exitCodeOfSignal(String(io.signal.reason));
  }
}
