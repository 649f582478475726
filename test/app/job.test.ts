// The manifests of the Job that renews a hosted mesh, generated and applied to an in-memory cluster.
import { describe, expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import type { JobManifests } from "../../src/app/operations/job/job-manifests.ts";
import { planJob } from "../../src/app/operations/job/job.ts";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { openApiPlace, type HostedConnection } from "../../src/app/target/api-place.ts";
import { applyObjects, collectionFor, metadataName } from "../../src/app/target/job-objects.ts";
import { openPlace } from "../../src/app/target/target.ts";
import {
  arrayOrEmpty,
  type Json,
  objectOrEmpty,
  stringOrEmpty,
} from "../../src/core/model/untrusted-json.ts";
import { renderYaml } from "../../src/report/json/data-text.ts";
import { hostedMesh, podMounting } from "../support/hosted-mesh.ts";
import { type MemoryCluster, refusal } from "../support/memory-cluster.ts";
import { renewRequest } from "../support/renew-request.ts";
import { planFor } from "../support/snapshots.ts";

const at = Date.now();
const mesh = { namespace: "istio-system", name: "toy" };

function reach({ client }: MemoryCluster, isLive: boolean): HostedConnection {
  const params = { mesh: mesh.name };
  const place = openApiPlace({ client, ...mesh, live: isLive ? { runtime: null } : null });
  const choice = { id: "hosted-mesh", params };
  const options = { environment: {}, choice, isMachineClock: false, allowLinksTo: [], stateDirectory: null };
  return { client, chosen: { ...mesh, params }, target: openPlace(place, options) };
}

function manifestsOf(cluster: MemoryCluster, wanted: object = {}): Promise<JobManifests> {
  return planJob(reach(cluster, true), {
    request: { ...renewRequest, all: true },
    at,
    image: "registry.example/perennial:1",
    args: ["renew", "--resume", "--yes"],
    serviceAccount: null,
    schedule: "0 3 * * *",
    ...wanted,
  });
}

function all({ rights, state, cronJob, job }: JobManifests): readonly Json[] {
  return [...rights, ...state, cronJob, job];
}

interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

function rulesOf({ rights }: JobManifests): readonly Rule[] {
  return arrayOrEmpty(rights.find(({ kind }) => kind === "Role")?.["rules"]) as readonly Rule[];
}

/** The writable objects, as `RESOURCE/NAME`. */
function writable(manifests: JobManifests): readonly string[] {
  return rulesOf(manifests)
    .filter(({ verbs }) => verbs.includes("patch"))
    .flatMap(({ resources, resourceNames = ["*"] }) =>
      resources.flatMap((resource) => resourceNames.map((name) => `${resource}/${name}`)),
    )
    .toSorted();
}

describe("the manifests of a Job", () => {
  it("grant write access only to the objects that a full renewal updates or restarts", async () => {
    const cluster = hostedMesh(["istiod", "newcomer"]);
    const others = { secrets: "/api/v1", deployments: "/apis/apps/v1" };
    for (const [kind, version] of Object.entries(others))
      cluster.objects.set(`${version}/namespaces/istio-system/${kind}/shop`, {
        metadata: { name: "shop" },
        data: { password: "c2VjcmV0" },
        spec: { template: { spec: podMounting("shop") } },
      });
    const manifests = await manifestsOf(cluster);
    expect(writable(manifests)).toEqual([
      "configmaps/remote",
      "deployments/istiod",
      "deployments/newcomer",
      "deployments/toy-hosted-apiserver",
      "secrets/perennial-toy",
      "secrets/perennial-toy-before",
      "secrets/perennial-toy-runs",
      "secrets/perennial-toy-staged",
      "secrets/toy-apiserver-admin-kubeconfig",
      "secrets/toy-kube-certs",
    ]);
    const verbs = new Set(
      rulesOf(manifests).flatMap((rule) => (rule.resources[0] === "pods/portforward" ? [] : rule.verbs)),
    );
    expect(verbs).toEqual(new Set(["get", "patch", "list"]));
  });

  it("grant every permission that a renewal needs", async () => {
    const cluster = hostedMesh(["istiod"]);
    const manifests = await manifestsOf(cluster);
    await applyObjects(cluster.client, all(manifests));
    const rules = rulesOf(manifests);
    const verbs = new Map([
      ["GET", "get"],
      ["LIST", "list"],
      ["PATCH", "patch"],
      ["dry PATCH", "patch"],
    ]);
    cluster.fail = (requested, path) => {
      const [, group = "", , resource = "", name = ""] =
        /^\/(?:api|apis\/([^/]+))\/(v1)\/namespaces\/istio-system\/([^/]+)\/?(.*)$/.exec(path) ?? [];
      const isAllowed = rules.some(
        (rule) =>
          rule.apiGroups.includes(group) &&
          rule.resources.includes(resource) &&
          rule.verbs.includes(verbs.get(requested) ?? requested) &&
          (rule.resourceNames === undefined || rule.resourceNames.includes(name)),
      );
      if (!isAllowed) throw refusal(403, `${requested} ${path}`);
    };
    const { target: session } = reach(cluster, false);
    const plan = await planFor(session, { request: renewRequest, at });
    expect(plan.refusals).toEqual([]);
    const result = await applyPlan(session, plan, {});
    expect(result).toMatchObject({ outcome: "succeeded", error: null });
    expect(result.issued.length).toBe(4);
  });

  it("are reproducible, except for the name of a Job generated later", async () => {
    const cluster = hostedMesh(["istiod"]);
    const [first, same, later] = [
      await manifestsOf(cluster),
      await manifestsOf(cluster),
      await manifestsOf(cluster, { at: at + 1000 }),
    ];
    expect(same).toEqual(first);
    expect(metadataName(later.job)).not.toBe(metadataName(first.job));
    expect({ ...later, job: null }).toEqual({ ...first, job: null });
    expect(later.job["spec"]).toEqual(first.job["spec"]);
  });

  it("can be reapplied without creating duplicates or losing run state", async () => {
    const cluster = hostedMesh();
    const manifests = await manifestsOf(cluster);
    await applyObjects(cluster.client, all(manifests));
    const state = "/api/v1/namespaces/istio-system/secrets/perennial-toy";
    await cluster.client.patch(state, { data: { lock: "bG9jaw==" } });
    const before = [...cluster.objects.keys()];
    cluster.asked.length = 0;
    await applyObjects(cluster.client, all(manifests));
    expect([...cluster.objects.keys()]).toEqual(before);
    expect(cluster.asked.filter((requested) => requested.startsWith("POST"))).toEqual([]);
    expect(cluster.objects.get(state)?.["data"]).toEqual({ lock: "bG9jaw==" });
  });

  it("survive a YAML round trip", async () => {
    const objects = all(await manifestsOf(hostedMesh(["istiod"])));
    const documents = parseAllDocuments(objects.map(renderYaml).join("---\n"));
    expect(documents.map((document) => document.toJS() as unknown)).toEqual(objects);
    const paths = objects.map((object) => `${collectionFor(object)}/${metadataName(object)}`);
    expect(new Set(paths).size).toBe(objects.length);
  });

  it("use an existing service account instead of creating one", async () => {
    const { rights, job } = await manifestsOf(hostedMesh(), { serviceAccount: "mspider-mcpc" });
    expect(rights.map(({ kind }) => kind)).toEqual(["Role", "RoleBinding"]);
    expect(rights[1]?.["subjects"]).toEqual([
      { kind: "ServiceAccount", name: "mspider-mcpc", namespace: "istio-system" },
    ]);
    const pod = objectOrEmpty(objectOrEmpty(objectOrEmpty(job["spec"])["template"])["spec"]);
    expect(stringOrEmpty(pod["serviceAccountName"])).toBe("mspider-mcpc");
  });
});
