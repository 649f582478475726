// Which names an API server's certificate needs if Perennial connects through its node or pod, and not to the kubeconfig's URL.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { openThroughNode } from "../../src/app/target/cluster-apis.ts";
import type { Target } from "../../src/app/target/target.ts";
import { fileAddress, formatAddress } from "../../src/core/model/address.ts";
import { makeAuthority, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { nodeAt } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { kubeconfigText } from "../support/kubeconfig-text.ts";
import { valid, years } from "../support/machine-time.ts";
import { closeServers, https } from "../support/tls-server.ts";

afterEach(closeServers);

async function queryServer(name: string, cluster: object): Promise<string> {
  const authority = await makeAuthority("ca", "ECDSA-P256", years);
  const pair = await makeLeaf(authority, "ECDSA-P256", {
    ...valid,
    commonName: "server",
    usages: ["serverAuth", "clientAuth"],
    sans: [{ kind: "dns", value: name }],
  });
  const endpoint = await https(pair, (_, response) => response.end("ok"));
  const root = freshFolder();
  writeFileSync(join(root, "admin.conf"), kubeconfigText({ authority, pair, port: 1, cluster }));
  const place = nodeAt(root);
  const session = { kind: "node", places: [place] } as unknown as Target;
  const kubeconfig = formatAddress(fileAddress("m1", "/admin.conf"));
  const client = await openThroughNode(session, place.openStore("m1"), {
    node: "m1",
    kubeconfig,
    user: "admin",
    endpoint,
  });
  onTestFinished(() => client.close());
  return client.text("/readyz");
}

const server = "https://hosted.invalid:5443";

it.each([
  ["kubernetes", { server }],
  ["hosted.invalid", { server }],
  ["other.invalid", { server, "tls-server-name": "other.invalid" }],
])("accepts a certificate for %s with the cluster entry %j", async (name, cluster) => {
  expect(await queryServer(name, cluster)).toBe("ok");
});

it("rejects a certificate that the cluster's CA has issued for another name", async () => {
  await expect(queryServer("other.invalid", { server })).rejects.toMatchObject({
    cause: { code: "ERR_TLS_CERT_ALTNAME_INVALID" },
  });
});
