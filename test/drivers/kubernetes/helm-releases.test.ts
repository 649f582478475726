// Helm releases can take hundreds of MiB, so a search of all Secrets must make the API server omit them.
import { expect, it } from "vitest";
import type { KubeClient } from "../../../src/drivers/kubernetes/client/client.ts";
import { openObjects } from "../../../src/drivers/kubernetes/objects.ts";
import { pemValues } from "../../../src/drivers/kubernetes/pem-values.ts";
import { scanCopies } from "../../../src/engine/steps/rotation/read-api.ts";
import { memoryCluster } from "../../support/memory-cluster.ts";

it.each<[string, (client: KubeClient) => Promise<unknown>]>([
  ["a key rotation", (client) => scanCopies(openObjects(client, {}), () => {})],
  ["the command copies", pemValues],
])("%s does not download Helm releases", async (_, search) => {
  const { client } = memoryCluster();
  const selectors: (string | undefined)[] = [];

  await search({
    ...client,
    pages(path, options) {
      if (path === "/api/v1/secrets") selectors.push(options?.fieldSelector);
      return client.pages(path, options);
    },
  });

  expect(selectors).toEqual(["type!=helm.sh/release.v1"]);
});
