// Step kind `archive`: writes the run's backups into one encrypted file outside the state directory. It writes and verifies a
// temporary file, records `archived` with its hash, renames the file, and records the effect.
//
// Inputs: the guarded objects, which equal the backups; runs/ID/{plan.json,etcd-snapshot.db,etcd-data/...}; a node's etcd-data/.
// Output: one file for the plan's recipients. A rollback never accesses it, so its directory may be gone by then.
import { AppError } from "../../../core/model/errors.ts";
import type { ArchiveStep } from "../../../core/model/plan/plan.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { ownerOnly } from "../../../core/model/run/file-record.ts";
import type { ObjectBackup, Snapshot } from "../../../core/model/run/run.ts";
import { archiveFile } from "../../../core/plan/common/archive-file.ts";
import { snapshotSteps } from "../../../core/plan/common/steps.ts";
import { runDirectory } from "../../journal/journal.ts";
import type { ArchivePart, ArchiveRequest } from "../../ports/archives.ts";
import {
  requireArchives,
  checkSignal,
  livePortsForStep,
  currentRunView,
  type RunContext,
} from "../../run/run-context.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";

export const archive: StepHandler<ArchiveStep> = {
  changesLive: false,
  apply: writeAll,
  // After `all-staged`, the archive has already been written.
  recover: async () => {},
  prepareUndo: nothingToUndo,
};

async function writeAll(context: RunContext, steps: readonly ArchiveStep[]): Promise<void> {
  const { ports, emit: tell } = context;
  for (const step of steps) {
    checkSignal(context);
    await ports.failpoints.hit("run.before-archive");
    await writeOne(context, step);
    tell({ type: "step-done", phase: "archive", step, changed: true });
    await ports.failpoints.hit("run.after-archive");
  }
}

async function writeOne(context: RunContext, step: ArchiveStep): Promise<void> {
  const { ports, journal, signal, emit: tell } = context;
  const archives = requireArchives(context, step);
  const written = await archives.write(await requestOf(context, step), signal);
  const { temporary: _, ...made } = written;
  try {
    await journal.append({ type: "archived", step: step.id, archive: made });
    await ports.failpoints.hit("run.after-archived");
    await archives.publish(written, ownHashes(context));
  } catch (error) {
    await archives.discard(written);
    throw error;
  }
  await ports.failpoints.hit("archive.after-publish");
  await journal.append({ type: "effect", step: step.id, sha256: made.sha256 });
  tell({ type: "archived", archive: made, recipients: step.recipients.length });
}

function ownHashes(context: RunContext): readonly string[] {
  return currentRunView(context).archives.map(({ sha256 }) => sha256);
}

async function requestOf(context: RunContext, step: ArchiveStep): Promise<ArchiveRequest> {
  const { ports, run } = context;
  return {
    run,
    file: archiveFile(step, run),
    recipients: step.recipients,
    own: ownHashes(context),
    top: `perennial-${run}`,
    folder: `${ports.state.path}/${runDirectory(run)}`,
    parts: await partsOf(context, step),
  };
}

/** Lists the archive's parts. The manifest is first, so that a streaming reader gets it before gigabytes of etcd data. */
async function partsOf(context: RunContext, step: ArchiveStep): Promise<readonly ArchivePart[]> {
  const { images, snapshots } = currentRunView(context);
  const backups = [...images.values()];
  const at = context.ports.clock.now();
  const bytes = new TextEncoder().encode(
    `${JSON.stringify(manifestOf(context, backups, snapshots), null, 2)}\n`,
  );
  const saved: ArchivePart[] = [];
  for (const snapshot of snapshots) saved.push(...(await savedParts(context, snapshot)));
  return [
    { form: "bytes", path: "manifest.json", bytes, at },
    { form: "file", path: "plan.json", sha256: null },
    ...backups.flatMap((image) => backupPart(context, step, image)),
    ...saved,
  ];
}

/** Builds the part for a backup from the bytes read for the guards, because the backup file may be on another machine. */
function backupPart(
  { found }: RunContext,
  { id }: ArchiveStep,
  { object, file, sha256 }: ObjectBackup,
): readonly ArchivePart[] {
  if (file === null) return [];
  const observation = found.get(object);
  if (observation?.state !== "present")
    throw new AppError("step-failed", { step: id, reason: makeReason("object-not-read") });
  const { bytes, attributes = ownerOnly, folders } = observation;
  return [{ form: "kept", path: file, bytes, sha256, attributes, ...(folders ? { folders } : {}) }];
}

async function savedParts(
  context: RunContext,
  { form, file, sha256, v2File }: Snapshot,
): Promise<readonly ArchivePart[]> {
  if (form === "snapshot")
    return [
      { form: "file", path: file, sha256 },
      ...(v2File === undefined ? [] : [{ form: "file", path: v2File, sha256: null } as const]),
    ];
  const { ports, plan, run, signal } = context;
  const [taken] = snapshotSteps(plan);
  const etcd = taken && livePortsForStep(context, taken).etcd;
  const directory = `${ports.state.path}/${runDirectory(run)}/${file}`;
  const files = await etcd?.copied?.(directory, sha256, signal);
  if (files === undefined) return [{ form: "tree", path: file }];
  const at = ports.clock.now();
  return files.map(({ name, bytes, ...each }): ArchivePart => ({
    form: "stream",
    path: `${file}/${name}`,
    sizeBytes: bytes,
    sha256: each.sha256,
    at,
    read: (stop) => each.read(stop),
  }));
}

/** Builds the manifest, which includes what tar headers cannot hold: labels, links and absent objects. */
function manifestOf(
  { plan, run, ports }: RunContext,
  images: readonly ObjectBackup[],
  snapshots: readonly Snapshot[],
): unknown {
  const { cluster, root, digest } = plan;
  return {
    format: "perennial/archive/v1",
    run,
    createdAt: new Date(ports.clock.now()).toISOString(),
    toolVersion: ports.toolVersion,
    cluster,
    root,
    planDigest: digest,
    objects: images,
    snapshots,
  };
}
