// A private key stored outside a Secret is reported with its location.
import { expect, it } from "vitest";
import { checkTarget } from "../../src/app/queries/check/check.ts";
import { openApiPlace } from "../../src/app/target/api-place.ts";
import { openPlace } from "../../src/app/target/target.ts";
import { checkToJson } from "../../src/report/json/check-json.ts";
import { hostedMesh } from "../support/hosted-mesh.ts";

it("reports an admin key in a ConfigMap, but not in a Secret", async () => {
  const cluster = hostedMesh();
  const place = openApiPlace({ client: cluster.client, namespace: "istio-system", name: "toy", live: null });
  const choice = { id: "hosted-mesh", params: { mesh: "toy" } };
  const options = { environment: {}, choice, isMachineClock: false, allowLinksTo: [], stateDirectory: null };
  const result = await checkTarget(openPlace(place, options), { at: Date.now(), withinMs: 0 });
  const { findings } = result;
  expect(findings.filter(({ code }) => code === "key-in-clear").map(({ params }) => params)).toEqual([
    { path: "/istio-system/configmaps/remote/toy", store: "configmap" },
  ]);

  const json = checkToJson(result, { version: "0" });
  expect(json.perennial.isInApi).toBe(true);
  expect(json.findings.find(({ code }) => code === "key-in-clear")?.address).toStrictEqual({
    store: "file",
    node: "toy",
    path: "/istio-system/configmaps/remote/toy",
  });
});
