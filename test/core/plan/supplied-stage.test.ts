// The plan of a rotation stage whose file contents the caller supplies.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import type { ObjectFacts } from "../../../src/core/checks/facts.ts";
import { fileAddress } from "../../../src/core/model/address.ts";
import type { Plan } from "../../../src/core/model/plan/plan.ts";
import { encodePlan } from "../../../src/core/model/run/encode-records.ts";
import { signingBundle } from "../../../src/core/plan/ca/signing-bundle.ts";
import { isIntact } from "../../../src/core/plan/common/digest.ts";
import { parsePlan } from "../../../src/core/plan/common/parse-plan.ts";
import { absentObject } from "../../../src/core/plan/common/planned-write.ts";
import { allSteps, hasLiveSteps, listRestartSteps, stageSteps } from "../../../src/core/plan/common/steps.ts";
import { buildPlan, type PlanFrame } from "../../../src/core/plan/renew/build.ts";
import type { StageChanges, SuppliedWrite } from "../../../src/core/plan/rotation/changes.ts";
import { planSuppliedStage } from "../../../src/core/plan/rotation/stage-plan.ts";
import { checkPlan } from "../../../src/engine/run/check-plan.ts";
import { renderPlan } from "../../../src/report/text/plans/plan-text.ts";
import { controlPlane } from "../../support/control-plane.ts";
import { type FakeLiveScan, fakeLiveScan } from "../../support/live-facts.ts";
import { renewRequest } from "../../support/renew-request.ts";

const pki = "/etc/kubernetes/pki";
const manager = "kube-controller-manager";
const manifest = `/etc/kubernetes/manifests/${manager}.yaml`;
const mark = { id: "r1", stage: "trust", keys: ["ca"] } as const;
const filesOnly = { toolVersion: "1.2.3", root: "/" };
const secret = "the new private key";
const scans = {} as Record<"m1" | "m2" | "m3", FakeLiveScan>;

beforeAll(async () => {
  for (const node of ["m1", "m2", "m3"] as const)
    scans[node] = await fakeLiveScan(await controlPlane({ kubelet: "embedded", node }));
});

function present(path: string, node = "m1"): ObjectFacts {
  return { ...absentObject(fileAddress(node, path), 0o644), sha256: "ab".repeat(32) };
}

function write(object: ObjectFacts, isKey = false): SuppliedWrite {
  return { object, bytes: Buffer.from(isKey ? secret : "text"), isKey };
}

function liveFrame({ live }: FakeLiveScan): PlanFrame {
  return { ...filesOnly, live: { facts: live, takesSnapshot: false } };
}

function plan(changes: Partial<StageChanges>, frame = liveFrame(scans.m1), { facts } = scans.m1): Plan {
  const all = { writes: [], removals: [], restarts: [], ...changes };
  return planSuppliedStage(facts, frame, { mark, request: renewRequest, changes: all });
}

const trust: StageChanges = {
  writes: [
    write(absentObject(fileAddress("m1", `${pki}/ca.key.standby`), 0o644), true),
    write(present(manifest)),
    write(present(`${pki}/ca.crt`)),
  ],
  removals: [present(`${pki}/old.crt`)],
  restarts: ["kube-scheduler", manager, "unknown"].map((consumer) => ({ node: "m1", consumer })),
};

const phaseIds = ({ phases }: Plan) => phases.map(({ id }) => id);

describe("the plan of a supplied stage", () => {
  it("replaces files in the given order, and removes files last", () => {
    const made = plan(trust);
    checkPlan(made);
    expect(phaseIds(made)).toEqual(["back-up", "stage", "swap", "prove", "restart", "prove-live", "remove"]);
    expect(allSteps(made).flatMap(({ kind, id }) => (kind === "swap" ? [id] : []))).toEqual(
      [`${pki}/ca.key.standby`, manifest, `${pki}/ca.crt`].map((path) => `m1/swap${path}`),
    );
  });

  it("holds only the hash of a private key, and restricts its mode", () => {
    const made = plan(trust);
    expect(stageSteps(made)[0]).toMatchObject({ mode: "0600", content: { form: "supplied", hasKey: true } });
    expect(JSON.stringify(made)).not.toMatch(/new private key|"bytes"/);
  });

  it.each([
    [[], ["kube-scheduler", "kubelet", manager]],
    [["kube-apiserver"], ["kube-apiserver", "kube-scheduler", manager, "kubelet"]],
  ])("restarts the kubelet before a changed pod, unless the API server restarts: %j", (more, order) => {
    const added = ["kubelet", ...more].map((consumer) => ({ node: "m1", consumer }));
    const made = plan({ ...trust, restarts: [...trust.restarts, ...added] });
    expect(listRestartSteps(made).map(({ consumer }) => consumer)).toEqual(order);
  });

  it("restarts the listed processes that the node has, and marks the one whose manifest changes", () => {
    const made = plan(trust);
    expect(
      listRestartSteps(made).map(({ consumer, changedManifest }) => [consumer, changedManifest]),
    ).toEqual([
      ["kube-scheduler", undefined],
      [manager, `file:m1:${manifest}`],
    ]);
    expect(made.restarts).toContainEqual({
      consumer: manager,
      action: "bounce",
      reasons: [{ code: "key-rotation" }],
    });
  });

  it("changes only files without live facts", () => {
    expect(phaseIds(plan(trust, filesOnly))).toEqual(["back-up", "stage", "swap", "prove", "remove"]);
  });

  it("can consist of removals alone", () => {
    expect(phaseIds(plan({ removals: trust.removals }))).toEqual(["back-up", "remove"]);
  });

  it("covers the rotation with its digest, and cannot be applied from a file", () => {
    const made = plan(trust);
    expect(isIntact({ ...made, rotation: { ...mark, stage: "close" } })).toBe(false);
    expect(() => parsePlan("plan.json", Buffer.from(JSON.stringify(encodePlan(made))))).toThrow(
      /plan-invalid.*key rotation/,
    );
  });

  it("is rendered with its restarts and removals", () => {
    const text = renderPlan(plan(trust), { lang: "en", color: false });
    for (const part of ["verify 3 files", "delete 1 file", "stage trust: 3 files to write, 1 to delete"])
      expect(text).toContain(part);
  });
});

describe("a supplied stage on three nodes", () => {
  function clusterPlan(nodes: readonly (keyof typeof scans)[], restarted = nodes): Plan {
    const all = nodes.map((node) => scans[node]);
    const facts = {
      ...scans.m1.facts,
      inventory: { ...scans.m1.facts.inventory, nodes: all.flatMap((each) => each.facts.inventory.nodes) },
      slots: new Map(all.flatMap((each) => [...each.facts.slots])),
      authorities: new Map(all.flatMap((each) => [...each.facts.authorities])),
    };
    const live = all.map((each) => each.live);
    const options = { takesSnapshot: false, acceptOutage: false, skipsUnreachable: false };
    const changes = {
      writes: nodes.map((node) => write(present(`${pki}/etcd/ca.crt`, node))),
      restarts: restarted.map((node) => ({ node, consumer: "etcd" })),
    };
    const clusterInput = { ...options, live, members: [], unreachable: [] };
    return plan(changes, { ...filesOnly, clusterInput }, { ...scans.m1, facts });
  }

  it("changes one node at a time between quorum gates", () => {
    const made = clusterPlan(["m1", "m2", "m3"]);
    checkPlan(made);
    const roll = made.phases.find(({ id }) => id === "roll")?.nodes ?? [];
    expect(roll.map(({ steps }) => steps.map(({ kind }) => kind).join(" "))).toEqual(
      Array.from({ length: 3 }, () => "gate swap prove bounce gate"),
    );
  });

  it("needs the running nodes for its gates even if it restarts nothing", () => {
    const made = clusterPlan(["m1", "m2", "m3"], []);
    expect(listRestartSteps(made)).toEqual([]);
    expect(hasLiveSteps(made)).toBe(true);
  });

  it("is refused, and has no steps, if a restart would cost etcd its quorum", () => {
    expect(clusterPlan(["m1", "m2"])).toMatchObject({
      refusals: [{ code: "outage-not-accepted" }],
      phases: [],
    });
  });
});

describe("a CA file with two certificates", () => {
  async function scanWithSigningFile(name: string): Promise<FakeLiveScan> {
    const root = await controlPlane({ kubelet: "embedded" });
    const read = (path: string): string => readFileSync(join(root, path), "utf8");
    writeFileSync(join(root, pki, "ca-signing.crt"), read(`${pki}/ca.crt`));
    writeFileSync(join(root, pki, "ca.crt"), read(`${pki}/ca.crt`) + read(`${pki}/front-proxy-ca.crt`));
    const flag = `--cluster-signing-cert-file=${pki}/${name}`;
    const text = read(manifest).replace(/^ *- --cluster-signing-cert-file=.*\n/m, "");
    writeFileSync(join(root, manifest), text.replace(/^( *- )--kubeconfig=/m, `$1${flag}\n$&`));
    return fakeLiveScan(root);
  }
  const renewal = (scan: FakeLiveScan): Plan =>
    buildPlan(scan.facts, { ...renewRequest, all: true }, liveFrame(scan));

  it("blocks a renewal, but not the stage that gives the controller-manager its signing file", async () => {
    const scan = await scanWithSigningFile("ca.crt");
    expect(renewal(scan).refusals).toMatchObject([{ code: "signing-bundle" }]);
    expect(plan(trust, liveFrame(scan), scan).refusals).toEqual([]);
  });

  it("is accepted once the controller-manager signs with a separate file", async () => {
    const scan = await scanWithSigningFile("ca-signing.crt");
    expect(signingBundle(scan.facts, "m1")).toBeNull();
    expect(renewal(scan).refusals).toEqual([]);
  });
});
