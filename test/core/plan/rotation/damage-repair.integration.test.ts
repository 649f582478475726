// Damage that a running process hides stops a rotation, and the next step of `check` repairs it.
import { execSync } from "node:child_process";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { attempt } from "../../../../src/core/model/errors.ts";
import {
  refuseDamagedFiles,
  refuseDamagedResume,
  refuseDamagedRollback,
  refuseDuplicateManifests,
} from "../../../../src/core/plan/rotation/damage.ts";
import { listSkippedKeyFiles } from "../../../../src/core/plan/rotation/holders.ts";
import type { StageProgress } from "../../../../src/core/plan/rotation/stage-progress.ts";
import type { NextStepJson } from "../../../../src/report/text/checks/next-step-text.ts";
import { threeNodes } from "../../../support/three-nodes.ts";
import { beginOnTrees, readTrees } from "./file-trees.ts";

const client = "/var/lib/kubelet/pki/kubelet-client-current.pem";
const serving = "/var/lib/kubelet/pki/kubelet.crt";
const config = "/var/lib/kubelet/config.yaml";
const kubeletConf = "/etc/kubernetes/kubelet.conf";
const schedulerConf = "/etc/kubernetes/scheduler.conf";

async function createCluster() {
  const { roots, trees, cli, file } = await threeNodes("healthy", ["w1"]);
  const { record } = await beginOnTrees(roots, ["sa"]);
  const locate = (node: string, path: string): string => join(roots[0]!, "..", node, path);
  const readFacts = async () => (await readTrees(roots)).facts;
  const damages = {
    missing: (node: string, path: string) => rmSync(locate(node, path)),
    dangling: (node: string, path: string) => rmSync(realpathSync(locate(node, path))),
    empty: (node: string, path: string) => writeFileSync(locate(node, path), ""),
    invalid: (node: string, path: string) => writeFileSync(locate(node, path), "{ text\n"),
    foreign: (node: string, path: string) =>
      copyFileSync(join(trees.foreign, node, path), locate(node, path)),
    expired: (node: string, path: string) =>
      copyFileSync(join(trees.expired, node, path), locate(node, path)),
  };
  const findRefusal = async (ignored: readonly string[] = []): Promise<unknown> => {
    const facts = await readFacts();
    return attempt(() => refuseDamagedFiles(facts, { ...record, ignored }));
  };
  const readLastAction = async () =>
    (JSON.parse((await cli("check", "-o", "json")).out) as { nextStep: NextStepJson }).nextStep.actions.at(
      -1,
    );
  return { record, locate, file, cli, readFacts, damages, findRefusal, readLastAction };
}

function refusal(node: string, path: string): object {
  return { params: { why: "damaged-files", files: [`${node}:${path}`] } };
}

describe("a new stage", () => {
  it.each([
    ["w1", client, "missing"],
    ["w1", client, "dangling"],
    ["w1", client, "empty"],
    ["w1", client, "foreign"],
    ["w1", client, "expired"],
    ["m2", client, "dangling"],
    ["w1", kubeletConf, "missing"],
    ["w1", kubeletConf, "empty"],
    ["w1", kubeletConf, "foreign"],
    ["m2", schedulerConf, "foreign"],
    ["m2", schedulerConf, "expired"],
  ] as const)("is refused until the advised renewal if %s:%s is %s", async (node, path, how) => {
    const { damages, findRefusal, readLastAction, cli } = await createCluster();
    damages[how](node, path);

    expect(await findRefusal()).toMatchObject(refusal(node, path));
    expect((await readLastAction())?.command).toMatch(/^perennial renew -/);
    expect(await cli("renew", "--yes")).toMatchObject({ code: 0 });
    expect(await findRefusal()).toBeUndefined();
  });

  it.each(["missing", "empty", "invalid"] as const)(
    "is refused while the kubelet's serving key exists and its certificate is %s",
    async (how) => {
      const { damages, findRefusal, readLastAction, locate, file } = await createCluster();
      const key = locate("w1", serving.replace(".crt", ".key"));
      copyFileSync(file("m1", "apiserver.key"), key);
      copyFileSync(file("m1", "apiserver.crt"), locate("w1", serving));
      damages[how]("w1", serving);

      expect(await findRefusal()).toMatchObject(refusal("w1", serving));
      const commands = (await readLastAction())?.command?.split(" && ") ?? [];
      expect(commands.pop()).toBe("systemctl restart kubelet");
      for (const command of commands)
        execSync(command.replaceAll(" /var/lib/", ` ${locate("w1", "/var/lib/")}`));
      expect(existsSync(key)).toBe(false);
      expect(await findRefusal()).toBeUndefined();
    },
  );

  it.each(["missing", "empty"] as const)(
    "is refused if the kubelet's configuration is %s, unless it is ignored by name",
    async (how) => {
      const { damages, findRefusal, readLastAction, locate } = await createCluster();
      mkdirSync(locate("w1", "/etc/systemd/system"), { recursive: true });
      writeFileSync(
        locate("w1", "/etc/systemd/system/kubelet.service"),
        `[Service]\nExecStart=/usr/bin/kubelet --kubeconfig=${kubeletConf} --config=${config}\n`,
      );
      damages.empty("w1", config);
      damages[how]("w1", config);

      expect(await findRefusal([`m1:${config}`])).toMatchObject(refusal("w1", config));
      expect((await readLastAction())?.text).toContain("restore it from a backup");
      expect(await findRefusal([`w1:${config}`])).toBeUndefined();
    },
  );

  it.each(["missing", "invalid"] as const)("is refused if a manifest is %s", async (how) => {
    const { damages, findRefusal } = await createCluster();
    const path = "/etc/kubernetes/manifests/kube-scheduler.yaml";
    damages[how]("m3", path);

    expect(await findRefusal()).toMatchObject(refusal("m3", path));
  });
});

describe("an interrupted stage", () => {
  const scheduler = [{ node: "m2", consumer: "kube-scheduler" }];
  const idle: StageProgress = {
    run: "r1",
    written: [],
    startedRestarts: [],
    pendingRestarts: [],
    partialNodes: [],
  };

  it("is not resumed or rolled back if that restarts a process whose file is empty", async () => {
    const { damages, readFacts, record } = await createCluster();
    damages.empty("m2", schedulerConf);
    const facts = await readFacts();
    const [pending, done] = [
      { ...idle, pendingRestarts: scheduler },
      { ...idle, startedRestarts: scheduler },
    ];

    expect(attempt(() => refuseDamagedResume(facts, record, pending))).toMatchObject({
      params: { openRun: "r1" },
    });
    expect(attempt(() => refuseDamagedResume(facts, record, done))).toBeUndefined();
    expect(attempt(() => refuseDamagedRollback(facts, record, [done]))).toMatchObject(
      refusal("m2", schedulerConf),
    );
    expect(attempt(() => refuseDamagedRollback(facts, record, [pending]))).toBeUndefined();
  });

  it("is resumed with a mismatched key only on a node that it has begun to change", async () => {
    const { damages, readFacts, record } = await createCluster();
    const path = "/etc/kubernetes/pki/etcd/peer.key";
    damages.foreign("m2", path);
    const facts = await readFacts();
    const pending = { ...idle, pendingRestarts: [{ node: "m2", consumer: "etcd" }] };

    expect(attempt(() => refuseDamagedResume(facts, record, pending))).toMatchObject(refusal("m2", path));
    expect(
      attempt(() => refuseDamagedResume(facts, record, { ...pending, partialNodes: ["m2"] })),
    ).toBeUndefined();
  });
});

it("recreates a worker's kubelet.conf with the cluster's endpoint, and never with a control-plane node's loopback address", async () => {
  const { damages, locate, cli } = await createCluster();
  for (const [node, host] of [
    ["m1", "127.0.0.1"],
    ["m2", "[::1]"],
    ["m3", "api.example"],
  ] as const) {
    const admin = locate(node, "/etc/kubernetes/admin.conf");
    writeFileSync(admin, readFileSync(admin, "utf8").replace(/server: .*/, `server: https://${host}:8443`));
  }
  damages.missing("w1", kubeletConf);

  await cli("renew", "--yes");

  expect(readFileSync(locate("w1", kubeletConf), "utf8")).toContain("server: https://api.example:8443");
});

it("saves the admin kubeconfig of the first node on which it is usable", async () => {
  const { damages, locate, cli } = await createCluster();
  const admin = "/etc/kubernetes/admin.conf";
  damages.empty("m1", admin);
  damages.foreign("m2", admin);

  await cli("rotate", "status", "--kubeconfig-out", locate("", "saved.conf"));

  expect(readFileSync(locate("", "saved.conf"))).toEqual(readFileSync(locate("m3", admin)));
});

it("lists the control-plane nodes that will not get a new CA key", async () => {
  const { roots, file } = await threeNodes("healthy", ["w1"]);
  rmSync(file("m2", "etcd/ca.key"));
  const { record } = await beginOnTrees(roots, ["ca", "etcd-ca", "sa"]);
  const { facts, files } = await readTrees(roots);

  expect(record.keys.flatMap((key) => listSkippedKeyFiles(facts, files, key))).toEqual([
    "m2:/etc/kubernetes/pki/etcd/ca.key",
  ]);
});

it("refuses to edit a manifest that has a duplicate, and check advises moving it", async () => {
  const { roots, file, cli } = await threeNodes();
  const manifest = file("m2", "../manifests/kube-controller-manager.yaml");
  copyFileSync(manifest, `${manifest}.bak`);
  copyFileSync(file("m3", "../manifests/etcd.yaml"), file("m3", "../manifests/etcd.yaml.bak"));
  const { facts } = await readTrees(roots);
  const changes = await (await beginOnTrees(roots, ["ca"])).run("trust");

  expect(attempt(() => refuseDuplicateManifests(facts, changes))).toMatchObject({
    params: {
      why: "duplicate-manifests",
      files: ["m2:/etc/kubernetes/manifests/kube-controller-manager.yaml.bak"],
    },
  });
  expect((await cli("check")).out).toMatch(/ mv \S+kube-controller-manager.yaml.bak \S+\n$/);
});
