// Counts the API calls that the renewal of a hosted mesh makes for each changed object, and prints them as JSON.
import { planRenewal } from "../../src/app/operations/renew/renewal.ts";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { openApiPlace } from "../../src/app/target/api-place.ts";
import { openPlace } from "../../src/app/target/target.ts";
import { adminKubeconfig, copiedKubeconfig, hostedMesh, kubeCerts } from "../../test/support/hosted-mesh.ts";
import { renewRequest } from "../../test/support/renew-request.ts";

export interface CallsResult {
  readonly objects: readonly {
    readonly object: string;
    readonly reads: number;
    readonly dry: number;
    readonly writes: number;
  }[];
  /** The number of calls for all objects, including the Secrets that store the run. */
  readonly all: number;
}

async function count(): Promise<void> {
  const { client, asked } = hostedMesh();
  const place = openApiPlace({ client, namespace: "istio-system", name: "toy", live: null });
  const session = openPlace(place, {
    environment: {},
    choice: { id: "hosted-mesh", params: { mesh: "toy" } },
    isMachineClock: false,
    allowLinksTo: [],
    stateDirectory: null,
  });
  const { plan } = await planRenewal(session, { request: { ...renewRequest, all: true }, at: Date.now() });
  const { outcome } = await applyPlan(session, plan, {});
  if (outcome !== "succeeded") throw new Error(`the renewal did not succeed: ${outcome}`);
  const objects = [kubeCerts, adminKubeconfig, copiedKubeconfig].map((path) => {
    const countCalls = (verb: string): number => asked.filter((line) => line === `${verb} ${path}`).length;
    return {
      object: path.split("/").slice(-2).join("/"),
      reads: countCalls("GET"),
      dry: countCalls("dry PATCH"),
      writes: countCalls("PATCH"),
    };
  });
  process.stdout.write(JSON.stringify({ objects, all: asked.length } satisfies CallsResult));
}

void count();
