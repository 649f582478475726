// A real daemon with SQLite on a disk that is full.
import { appendFileSync, rmSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { Overview, PlanView } from "../../src/daemon/views/documents.ts";
import { mount, unmount } from "../drivers/store/files-support.ts";
import { startNow } from "../support/daemon-client.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { createReplicaSet, listRuns, waitForPlan, waitForRun, writeDueCluster } from "../support/replicas.ts";

function fill(disk: string): void {
  const { bfree, bsize } = statfsSync(disk);
  appendFileSync(join(disk, "filler"), Buffer.alloc(bfree * bsize));
}

it(
  "starts on a full disk, refuses approvals, and recovers when there is space",
  needs("mounts"),
  async () => {
    const [directory, home] = [freshFolder(), freshFolder()];
    const { start, killAll } = createReplicaSet();
    const disk = freshFolder();
    mount("-t", "tmpfs", "-o", "size=8m,mode=700", "perennial", disk);
    onTestFinished(async () => {
      await killAll();
      unmount(disk);
    });
    await writeDueCluster(directory, "prod");
    const options = { directory, home, args: ["--state-dir", disk] };
    let daemon = await start(options);
    const { id } = await waitForPlan(daemon, "prod");

    for (const signal of ["SIGTERM", "SIGKILL"] as const) {
      await daemon.stop(signal);
      fill(disk);
      daemon = await start(options);
      fill(disk);
      const refused = await daemon.api.post(`/api/plans/${id}/approve`, startNow);
      expect([refused.status, await refused.text()]).toEqual([503, expect.stringMatching(/disk is full/)]);
      expect((await daemon.api.get<PlanView>(`/api/plans/${id}`)).state).toBe("waiting");
      expect(JSON.stringify(await daemon.api.get<Overview>("/api/overview"))).toContain("disk is full");
      expect(await listRuns(daemon, "prod")).toEqual([]);
    }

    rmSync(join(disk, "filler"));
    expect((await daemon.api.post(`/api/plans/${id}/approve`, startNow)).status).toBe(204);
    await waitForRun(daemon, "prod", "succeeded");
    expect(JSON.stringify(await daemon.api.get<Overview>("/api/overview"))).not.toContain("disk is full");
  },
);
