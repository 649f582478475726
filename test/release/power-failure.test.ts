// Discards unsynced data at every failpoint of a renewal and of its rollback. SIGKILL (test/crash) keeps the page cache.
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { buildManifestRestartScript } from "../../src/drivers/runtime/manifest-restart.ts";
import {
  archiveFailpoints,
  failpoints,
  fileFailpoints,
  handoverFailpoints,
  liveFailpoints,
  objectFailpoints,
  repairFailpoints,
  rollFailpoints,
} from "../../src/engine/failpoints.ts";
import { caTeamOf, signAll } from "../support/ca-team.ts";
import { freshFolder } from "../support/fixtures.ts";
import { expiredMaster } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { expectValidCredentials } from "./power/judge.ts";
import { createDisks, type Disks, withMachine } from "./power/machine.ts";
import { recordCuts, runAfterBoot, testFailedRun, testPowerFailures } from "./power/recovery.ts";
import { createArchivingSite, createLocalSite, createRunningSite, createSshSite } from "./power/sites.ts";

const isPending = (label: string): boolean => label.startsWith("pending.");

const reached = {
  local: [...fileFailpoints, ...archiveFailpoints],
  // `file.*` and `state.after-keep` are in the local driver. One script renames a key and its certificate.
  ssh: fileFailpoints.filter((point) => !/^file\.|^state\.after-keep$|^run\.between-pair$/.test(point)),
  externalCa: failpoints.filter(isPending),
  running: [...liveFailpoints, ...rollFailpoints, "stage.after-ended", "stage.after-started"],
};

const unreached = {
  "need workloads and patches of Secrets, which the lab's API server lacks": [
    ...objectFailpoints,
    "workload.before-restart",
    "workload.after-restart",
  ],
  "belong to repairs in a cluster": [...repairFailpoints, ...handoverFailpoints],
  "belong to rotations": ["run.after-remove-intent", "run.after-remove"],
  "belong to reconfigurations": ["member.after-redirects", "member.after-update", "kubelet.after-approval"],
  "belong to the kubeconfig command": ["kubeconfig.after-backup"],
};

it("accounts for every failpoint", () => {
  const listed = [...new Set(Object.values(reached).flat()), ...Object.values(unreached).flat()];
  expect(listed.toSorted()).toEqual(failpoints.toSorted());
});

describe("a power failure", needs("loop-devices"), () => {
  it("loses unsynced content, names and renames, although another disk is synced", async () => {
    const [first, second] = [freshFolder(), freshFolder()];
    const disks = createDisks([first, second]);
    const script = `echo a >unsynced; echo b >synced; sync synced .; echo c >lost; mv synced renamed; sync -f ${second}`;
    // Another test may sync the whole machine at the wrong moment.
    await expect.poll(() => readAfterCut(disks, script)).toEqual({ unsynced: "", synced: "b\n" });
  });

  it("is survived at every failpoint of the local driver", async () => {
    expect(await testPowerFailures(await createArchivingSite())).toEqual(new Set([...reached.local, "exit"]));
  });

  it("is survived at every failpoint and rename over SSH", needs("ssh-server"), async () => {
    expect(await testPowerFailures(createSshSite())).toEqual(
      new Set([...reached.ssh, "shell.after-sync", "exit"]),
    );
  });

  it(
    "is survived at every failpoint of a running node's snapshot and restarts",
    needs("lab", "bash"),
    async () => {
      expect(await testPowerFailures(await createRunningSite(), reached.running)).toEqual(
        new Set(reached.running),
      );
    },
  );

  it("never loses the key of a CSR for an external CA", needs("openssl"), async () => {
    const [root, output] = [expiredMaster(), freshFolder()];
    const team = caTeamOf(root);
    const requests = join(output, "requests");
    const site = {
      ...createLocalSite(root, output),
      renewal: ["renew", "--signed", team.answers, "--yes"],
      replaced: ["etc/kubernetes/pki/apiserver.crt", "etc/kubernetes/pki/apiserver.key"],
    };
    const request = ["renew", "apiserver", "--csr-dir", requests, "--key-algorithm", "ECDSA-P256"];
    const sign = (disks: Disks) =>
      withMachine(disks, ({ path }) =>
        signAll({ ...team, certificate: path(team.certificate), requests: path(requests) }),
      );

    const cuts = await recordCuts(site, site.disks, request);
    for (const { disks, labels } of cuts.filter((cut) => cut.labels.some(isPending))) {
      const ready = labels.includes("pending.after-request")
        ? disks
        : await runAfterBoot(site, disks, request);
      await sign(ready);
      const installed = await runAfterBoot(site, ready, site.renewal);
      await withMachine(installed, ({ path }) => expectValidCredentials(path(root), site.replaced));
    }
    const { disks } = cuts.at(-1)!;
    await sign(disks);
    const installing = await testPowerFailures({ ...site, disks }, reached.externalCa);
    const requesting = cuts.flatMap(({ labels }) => labels).filter(isPending);
    expect(new Set([...requesting, ...installing])).toEqual(new Set(reached.externalCa));
  });

  it("brings back no staged key of a failed local run", async () => {
    await testFailedRun(createLocalSite(expiredMaster(), freshFolder()));
  });

  it("brings back no staged key of a failed run over SSH", needs("ssh-server"), async () => {
    await testFailedRun(createSshSite());
  });

  it("does not remove a manifest that a restart has moved back", async () => {
    const [manifests, work] = [freshFolder(), freshFolder()];
    writeFileSync(join(manifests, "etcd.yaml"), "kind: Pod\n");
    // This runtime has no containers. Its sync stands for the periodic commit while the manifest is away.
    writeFileSync(join(work, "crictl"), `#!/bin/sh\nsync ${manifests}\n`, { mode: 0o700 });
    const script = buildManifestRestartScript({
      manifest: join(manifests, "etcd.yaml"),
      held: join(manifests, ".held"),
      status: join(work, "status"),
      runtime: "crictl",
      program: join(work, "crictl"),
      socket: join(work, "socket"),
      container: "etcd",
      pod: "",
      marks: "",
      patience: 0,
      grace: 0,
      limit: 600,
    });
    expect(await readAfterCut(createDisks([manifests]), script)).toEqual({ "etcd.yaml": "kind: Pod\n" });
    expect(readFileSync(join(work, "status"), "utf8")).toMatch(/^done /);
  });
});

/** Runs a script on the first disk, cuts the power, and returns that disk's files. */
async function readAfterCut(disks: Disks, script: string): Promise<Record<string, string>> {
  const [directory = ""] = disks.mountPoints;
  const after = await withMachine(disks, async ({ run, cut }) => {
    expect(await run("sh", "-c", `cd ${directory} || exit\n${script}`)).toMatchObject({ code: 0, err: "" });
    return cut("exit");
  });
  return withMachine(after, ({ path }) =>
    Object.fromEntries(
      readdirSync(path(directory)).map((name) => [name, readFileSync(path(join(directory, name)), "utf8")]),
    ),
  );
}
