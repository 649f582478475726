// Reading the leaders of the scheduler and the controller-manager from the API.
import type { RequestListener } from "node:http";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { readLeaderLeases } from "../../../src/drivers/kubernetes/probes/leader-leases.ts";
import type { LeasesRequest } from "../../../src/engine/ports/live.ts";
import {
  certificatePem,
  keyPem,
  type LabPair,
  makeAuthority,
  makeLeaf,
} from "../../../src/lab/lab-issuer.ts";
import { valid, years } from "../../support/machine-time.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";

const made = {} as { ca: LabPair; admin: LabPair; server: LabPair };
const consumers = ["kube-scheduler", "kube-controller-manager"];

beforeAll(async () => {
  made.ca = await makeAuthority("kubernetes", "ECDSA-P256", years);
  made.server = await servingPair(made.ca, valid);
  made.admin = await makeLeaf(made.ca, "ECDSA-P256", {
    ...valid,
    commonName: "kubernetes-admin",
    usages: ["clientAuth"],
  });
});
afterAll(closeServers);

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

/** A fake API that serves these objects by path, ignoring the query. Other paths return 404. */
async function serving(objects: Readonly<Record<string, object>>): Promise<LeasesRequest> {
  const answer: RequestListener = (request, response) => {
    const found = objects[(request.url ?? "").split("?")[0] ?? ""];
    response.writeHead(found ? 200 : 404).end(JSON.stringify(found ?? { kind: "Status" }));
  };
  const kubeconfig = new TextEncoder().encode(`apiVersion: v1
kind: Config
clusters: [{name: c, cluster: {certificate-authority-data: ${base64(certificatePem(made.ca))}, server: "https://x"}}]
contexts: [{name: a, context: {cluster: c, user: a}}]
users:
- name: a
  user: {client-certificate-data: ${base64(certificatePem(made.admin))}, client-key-data: ${base64(keyPem(made.admin))}}
`);
  return { kubeconfig, user: "a", endpoint: await https(made.server, answer), consumers };
}

const leasesPath = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
const lease = {
  spec: { holderIdentity: "m1_x", renewTime: "2026-01-01T00:00:00Z", leaseDurationSeconds: 20 },
};

describe("leases", () => {
  it("report the leader and renewal time, omitting components without an election", async () => {
    const question = await serving({ [`${leasesPath}/kube-scheduler`]: lease });
    expect(await readLeaderLeases(question)).toEqual({
      leases: [
        { consumer: "kube-scheduler", holder: "m1_x", renewed: "2026-01-01T00:00:00Z", durationSeconds: 20 },
      ],
    });
  });

  it("are read from Endpoints annotations before 1.14", async () => {
    const text = JSON.stringify({ ...lease.spec, leaseDurationSeconds: 15 });
    const annotations = { "control-plane.alpha.kubernetes.io/leader": text };
    const path = "/api/v1/namespaces/kube-system/endpoints/kube-controller-manager";
    const question = await serving({ [path]: { metadata: { annotations } } });
    expect(await readLeaderLeases(question)).toMatchObject({
      leases: [{ consumer: "kube-controller-manager", holder: "m1_x", durationSeconds: 15 }],
    });
  });

  it("report nothing if every pod has leader election disabled", async () => {
    const command = ["kube-scheduler", "--leader-elect=false"];
    const question = await serving({
      [`${leasesPath}/kube-scheduler`]: lease,
      "/api/v1/namespaces/kube-system/pods": { items: [{ spec: { containers: [{ command }] } }] },
    });
    expect(await readLeaderLeases(question)).toEqual({ leases: [] });
  });

  it("report a failure instead of a leader if they cannot be read", async () => {
    const question = await serving({});

    expect(
      await readLeaderLeases({ ...question, endpoint: { ...question.endpoint, port: 1 } }),
    ).toHaveProperty("failure");
  });
});
