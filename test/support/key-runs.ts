// Runs the API stages of a key rotation on a real API server, and audits every request that changes something.
import { expect } from "vitest";
import { withFilesOf } from "../../src/app/target/engine-ports.ts";
import { digestOfPlan } from "../../src/core/plan/common/digest.ts";
import { planWithoutFiles, withKeyStages } from "../../src/core/plan/rotation/api-stages.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openClusterApi } from "../../src/drivers/kubernetes/cluster-api.ts";
import { systemTimer } from "../../src/drivers/system/system-timer.ts";
import { readRunDetails, unfinishedRun } from "../../src/engine/journal/runs.ts";
import { checkLocksFree } from "../../src/engine/lock/cluster-lock.ts";
import type { ClusterApi } from "../../src/engine/ports/cluster-api.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import type { RotatedKeys } from "../../src/engine/ports/key-objects.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { fakeLiveScan } from "./live-facts.ts";
import { toolVersion } from "./memory-world.ts";
import { renewRequest } from "./renew-request.ts";
import { nodeSession } from "./sessions.ts";

export interface KeyRun {
  readonly root: string;
  readonly connect: () => Promise<KubeClient>;
  readonly keys: RotatedKeys;
  readonly timeoutSeconds: number;
}

/** Returns the result of the run, and the changed objects as `RESOURCE/NAMESPACE/NAME`. */
export async function runKeyStages({ root, connect, keys, timeoutSeconds }: KeyRun) {
  const session = nodeSession(root);
  const { facts, live } = await fakeLiveScan(root);
  const mark = { id: keys.policy.record.id, stage: "trust", keys: [], follows: "stage" } as const;
  const empty = planWithoutFiles(
    facts,
    { toolVersion, root },
    { mark, request: renewRequest, isCluster: false },
  );
  const stages = (withKeyStages(empty, { facts, live: [live] }).stages ?? []).map((stage) =>
    "gate" in stage ? { ...stage, gate: { ...stage.gate, timeoutSeconds } } : stage,
  );
  const plan = { ...empty, stages, digest: digestOfPlan({ ...empty, stages }) };
  const changed: string[] = [];
  const result = await withFilesOf(session, plan, (ports) => {
    const audit = async (path: string): Promise<void> =>
      void changed.push(await expectJournalled(ports, path));
    const open = async (): Promise<ClusterApi> =>
      openClusterApi(beforeEachWrite(await connect(), audit), { ...ports, timer: systemTimer, kubectl: [] });
    return runPlan({ ...ports, apis: { connect: open, timer: systemTimer } }, plan, {
      readKeys: async () => keys,
    });
  });
  return { result, changed };
}

/** Checks that the lock is held, and that the journal on disk announces the write. Anything but a restart must have a backup. */
async function expectJournalled(ports: EnginePorts, path: string): Promise<string> {
  const [, namespace, resource, name] = /namespaces\/([^/]+)(?:\/([^/]+)\/([^/]+))?/.exec(path) ?? [];
  const object = resource === undefined ? `namespaces/${namespace}` : `${resource}/${namespace}/${name}`;
  await expect(checkLocksFree(ports)).rejects.toMatchObject({ code: "locked" });
  const { entries } = await readRunDetails(ports.state, (await unfinishedRun(ports.state))?.run ?? "");
  const step =
    resource === "deployments"
      ? `cluster/restart/deployment/${namespace}/${name}`
      : `cluster/update/${object}`;
  const types = entries.flatMap(({ body }) => ("step" in body && body.step === step ? [body.type] : []));
  expect(types, path).toContain("intent");
  if (resource !== "deployments") expect(types, path).toContain("before-image");
  return object;
}

function beforeEachWrite(client: KubeClient, audit: (path: string) => Promise<void>): KubeClient {
  return {
    ...client,
    create: async (path, object, options) => {
      if (!options?.dryRun) await audit(path);
      return client.create(path, object, options);
    },
    replace: (...args) => audit(args[0]).then(() => client.replace(...args)),
    patch: (...args) => audit(args[0]).then(() => client.patch(...args)),
    remove: (...args) => audit(args[0]).then(() => client.remove(...args)),
  };
}
