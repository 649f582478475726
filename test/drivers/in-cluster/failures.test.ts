// Servers that fail, misbehave or require a client certificate.
import { writeFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, describe, expect, it } from "vitest";
import { wholeCluster } from "../../../src/core/model/cluster/in-cluster.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { createLimit } from "../../../src/drivers/kubernetes/in-cluster/limit.ts";
import { probePod } from "../../../src/drivers/kubernetes/in-cluster/read-backends.ts";
import { readWithKubeconfig } from "../../../src/drivers/kubernetes/in-cluster/read-connection.ts";
import { readInCluster } from "../../../src/drivers/kubernetes/in-cluster/read-in-cluster.ts";
import { makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { forwardPort } from "../../support/fake-kubelet.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { freePorts } from "../../support/free-ports.ts";
import { kubeconfigText } from "../../support/kubeconfig-text.ts";
import { expired, now, valid, years } from "../../support/machine-time.ts";
import { needs } from "../../support/prerequisites.ts";
import { closeServers, http, https, mutualTls, servingPair } from "../../support/tls-server.ts";

const authority = await makeAuthority("kubernetes", "ECDSA-P256", years);
const pair = await servingPair(authority, valid);
const options = { at: now, scope: wholeCluster, probes: true };

function sourceFor(port: number) {
  const kubeconfig = join(freshFolder(), "config");
  writeFileSync(kubeconfig, kubeconfigText({ authority, port, user: { token: "a" } }));
  return { environment: {}, context: null, kubeconfig };
}

async function fakeApi(listener: RequestListener) {
  return sourceFor((await https(pair, listener, { onUpgrade: forwardPort })).port);
}

afterAll(closeServers);

describe("a check with a kubeconfig", () => {
  it("reads the expired certificate of an API server, and sends it no request", async () => {
    let requests = 0;
    const { port } = await https(await servingPair(authority, expired), () => {
      requests += 1;
    });
    const { connection } = await readWithKubeconfig(sourceFor(port), options);
    expect(connection?.served).toMatchObject({ state: "served", chain: [expired] });
    expect(String(connection?.failure)).toContain("its certificate has expired");
    expect(requests).toBe(0);
  });

  it("reports an API server that is down once", async () => {
    const [port = 0] = await freePorts(1);
    const { connection } = await readWithKubeconfig(sourceFor(port), options);
    expect(connection?.served.state).toBe("failed");
    expect(String(connection?.failure)).toContain("nothing listens there");
    const { unchecked } = await readInCluster(await openKubeClient(sourceFor(port)), options);
    expect(unchecked).toMatchObject([{ what: `https://127.0.0.1:${port}`, isRequired: true }]);
  });

  it("does not take another web server for an empty cluster", async () => {
    const facts = await readWithKubeconfig(
      await fakeApi((_, response) => void response.end("<html>")),
      options,
    );
    expect(facts.connection?.failure).not.toBeNull();
  });

  it("continues after a list fails, and ignores APIs that are absent", async () => {
    const paths: string[] = [];
    const source = await fakeApi(({ url = "" }, response) => {
      const [path = ""] = url.split("?");
      paths.push(path);
      const groups = [{ name: "batch", versions: [{ version: "v1" }, { version: "v1beta1" }] }];
      response.statusCode = path === "/apis" ? 200 : /secrets|pods/.test(path) ? 500 : 404;
      response.end(JSON.stringify({ groups }));
    });
    const facts = await readWithKubeconfig(source, options);
    expect(facts.unchecked.map(({ what, isRequired }) => [what, isRequired])).toEqual([
      ["pods", true],
      ["secrets", true],
    ]);
    expect(facts.hasAllUsers).toBe(false);
    expect(paths.filter((path) => /cronjobs|gateways/.test(path))).toEqual([
      "/apis/batch/v1/cronjobs",
      "/apis/batch/v1beta1/cronjobs",
    ]);
  });

  describe("of the users of Secrets", () => {
    const metadata = { namespace: "shop", name: "web" };
    const proxy = {
      metadata: { namespace: "edge", name: "proxy" },
      spec: {
        template: {
          metadata: { labels: { istio: "ingress" } },
          spec: { containers: [{ args: ["--default-ssl-certificate=$(POD_NAMESPACE)/default"] }] },
        },
      },
    };
    const lists: Readonly<Record<string, object>> = {
      deployments: proxy,
      ingresses: { metadata, spec: { tls: [{ secretName: "web-tls" }] } },
      gateways: {
        metadata,
        spec: { selector: { istio: "ingress" }, servers: [{ tls: { credentialName: "site" } }] },
      },
    };
    const groups = ["apps", "networking.k8s.io", "networking.istio.io"].map((name) => ({
      name,
      versions: [{ version: "v1" }],
    }));
    const read = async (statuses: Readonly<Record<string, number>>) =>
      readWithKubeconfig(
        await fakeApi(({ url = "" }, response) => {
          const resource = /(\w+)(?:\?|$)/.exec(url)?.[1] ?? "";
          response.statusCode = statuses[resource] ?? 200;
          response.end(JSON.stringify({ groups, items: [lists[resource] ?? []].flat() }));
        }),
        options,
      );

    it("finds Istio's Gateways and the default certificate of ingress-nginx", async () => {
      const { users, hasAllUsers } = await read({});
      expect(hasAllUsers).toBe(true);
      expect(Object.fromEntries(users)).toMatchObject({
        "secrets/edge/site": ["gateway.networking.istio.io/shop/web"],
        "secrets/edge/default": ["deployment/edge/proxy"],
      });
    });

    it.each([
      ["pods", 500, true],
      ["pods", 403, undefined],
      ["daemonsets", 500, true],
      ["gateways", 500, true],
    ])("keeps the other references if %s fail with %d", async (resource, status, isRequired) => {
      const facts = await read({ [resource]: status });
      expect(facts.users.get("secrets/shop/web-tls")).toEqual(["ingress/shop/web"]);
      expect(facts.hasAllUsers).toBe(false);
      expect(facts.unchecked.map((item) => item.isRequired)).toEqual([isRequired]);
    });
  });

  it("notices a Service that lacks the port of its webhook", async () => {
    const webhooks = [443, 8443].map((port) => ({
      name: `p${port}`,
      clientConfig: { service: { namespace: "shop", name: "hook", port } },
    }));
    const source = await fakeApi(({ url = "" }, response) => {
      const items = url.includes("/validatingwebhookconfigurations") ? [{ webhooks }] : [];
      response.end(
        JSON.stringify({ groups: [], items, spec: { selector: { app: "hook" }, ports: [{ port: 443 }] } }),
      );
    });
    const { backends } = await readWithKubeconfig(source, options);
    expect(backends.map(({ lacksPort }) => lacksPort)).toEqual([undefined, true]);
  });

  it("reads compressed lists, and removes a key from the error of a conversion webhook", async () => {
    const spec = {
      group: "a.test",
      names: { plural: "things" },
      versions: [
        { name: "v1", served: true, storage: true },
        { name: "v2", served: true },
      ],
      conversion: { strategy: "Webhook", webhook: { clientConfig: { url: "https://a.test" } } },
    };
    const source = await fakeApi(({ url = "", headers }, response) => {
      if (url.includes("/customresourcedefinitions") && headers["accept-encoding"] === "gzip")
        response
          .writeHead(200, { "content-encoding": "gzip" })
          .end(gzipSync(JSON.stringify({ items: [{ spec }] })));
      else if (url === "/apis/a.test/v2/things?limit=1")
        response.writeHead(500).end(JSON.stringify({ message: "invalid: -----BEGIN PRIVATE KEY----- abc" }));
      else response.end('{"groups":[]}');
    });
    const { callers } = await readWithKubeconfig(source, options);
    expect(callers.map(({ call }) => call)).toEqual([{ state: "failed", message: "invalid: ..." }]);
  });

  it("stops when its signal is aborted", async () => {
    const controller = new AbortController();
    const source = await fakeApi(({ url }, response) =>
      url === "/apis" ? void response.end('{"groups":[]}') : controller.abort(new Error("stopped")),
    );
    await expect(readWithKubeconfig(source, { ...options, signal: controller.signal })).rejects.toThrow(
      "stopped",
    );
  });
});

describe("the probe of a pod", () => {
  const probe = async (port: number) =>
    probePod(await openKubeClient(await fakeApi(() => {})), {
      namespace: "a",
      name: "a",
      port,
      serverName: "a.a.svc",
    });

  it.for(["tls1_2", "tls1_3"] as const)(
    "reads a server that requires a client certificate with %s",
    needs("openssl"),
    async (version) => {
      const { port } = await mutualTls(pair, version);
      expect(await probe(port)).toMatchObject({
        state: "served",
        chain: [{ der: Uint8Array.from(pair.certificateDer) }],
      });
    },
  );

  it.each([
    [1, "served"],
    [2, "not-checked"],
  ])("after %i failed connections from the API server to the kubelet is %s", async (failures, state) => {
    let attempts = 0;
    const api = await https(pair, () => {}, {
      onUpgrade(...args) {
        if (++attempts > failures) forwardPort(...args);
        else args[1].end("HTTP/1.1 500 Internal Server Error\r\nContent-Length: 0\r\n\r\n");
      },
    });
    const { port } = await https(pair, () => {});
    const pod = { namespace: "a", name: "a", port, serverName: "a.a.svc" };
    expect(await probePod(await openKubeClient(sourceFor(api.port)), pod)).toMatchObject({ state });
  });

  it("fails for a server without TLS", async () => {
    const served = await probe((await http(() => {})).port);
    expect(JSON.stringify(served)).toMatch(/"failed".*it does not speak TLS/);
    expect(served).toMatchObject({ isPlaintext: true });
  });
});

describe("a limit", () => {
  it("runs no more tasks at a time than it allows, also after one fails", async () => {
    const limit = createLimit(2);
    let [running, most] = [0, 0];
    const task = async (): Promise<void> => {
      most = Math.max(most, ++running);
      await new Promise(setImmediate);
      running--;
      throw new Error("failed");
    };
    await Promise.allSettled(Array.from({ length: 7 }, () => limit(task)));
    expect(most).toBe(2);
  });
});
