// Parallel readers that share the lists of one API.
import { setImmediate as turn } from "node:timers/promises";
import { expect, it } from "vitest";
import type { KubeClient, KubeListOptions } from "../../../src/drivers/kubernetes/client/client.ts";
import { tokenQuery } from "../../../src/drivers/kubernetes/pod-inputs.ts";
import { readAll } from "../../../src/drivers/kubernetes/resources/read-all.ts";
import { createSharedLists, type ShareLists } from "../../../src/drivers/kubernetes/shared-lists.ts";

const path = "/api/v1/secrets";
const tls = { type: "kubernetes.io/tls", metadata: { uid: "1" } };
const token = { type: "kubernetes.io/service-account-token", metadata: { uid: "2" }, data: { token: "x" } };
const noHelm = "type!=helm.sh/release.v1";

function fakeApi(failure?: Error) {
  const events: string[] = [];
  const client = {
    get: async () => null,
    async *pages(_: string, { fieldSelector = "all" }: KubeListOptions = {}) {
      events.push(`list ${fieldSelector}`);
      yield [tls];
      if (failure) throw failure;
      events.push("second page");
      yield [token];
    },
  } as unknown as KubeClient;
  const read =
    (options: KubeListOptions = {}) =>
    (share: ShareLists) =>
      readAll(share(client), path, (item) => item, options);
  return { client, events, read };
}

it("sends the common part of the selectors, and gives each reader what it selected", async () => {
  const [{ events, read }, run] = [fakeApi(), createSharedLists()];
  const selectors = [noHelm, `${noHelm},type!=${token.type}`];
  const found = await Promise.all(
    selectors.map((fieldSelector) => run(["secrets"], read({ fieldSelector }))),
  );
  expect(found).toEqual([[tls, token], [tls]]);
  expect(events).toEqual([`list ${noHelm}`, "second page"]);
});

it("takes no page ahead of the slowest reader, and continues when that one stops", async () => {
  const [{ client, events, read }, run] = [fakeApi(), createSharedLists()];
  const slow = run(["secrets"], async (share) => {
    await share(client).pages(path)[Symbol.asyncIterator]().next();
    await turn();
    events.push("stopped");
  });
  await Promise.all([slow, run(["secrets"], read())]);
  expect(events).toEqual(["list all", "stopped", "second page"]);
});

it("reports a failed list to every reader", async () => {
  const reason = new Error("lost");
  const [{ read }, run] = [fakeApi(reason), createSharedLists()];
  expect(await Promise.allSettled([run(["secrets"], read()), run(["secrets"], read())])).toMatchObject([
    { reason },
    { reason },
  ]);
});

it("stops waiting for a late reader, which still gets every object", async () => {
  const [{ read }, run] = [fakeApi(), createSharedLists(1)];
  const early = run(["secrets"], read());
  expect(await run(["secrets"], (share) => early.then(() => read()(share)))).toEqual([tls, token]);
});

it.each([
  [noHelm, [{ metadata: token.metadata }]],
  // The list is requested again, and the fake ignores its selector.
  [`type!=${token.type}`, [tls, token]],
])("keeps the names of tokens only from a list that included them: %s", async (fieldSelector, expected) => {
  const { read } = fakeApi();
  const items = await createSharedLists()(["secrets"], async (share) => {
    await read({ fieldSelector })(share);
    return read(tokenQuery)(share);
  });
  expect(items).toEqual(expected);
});

it("does not wait for a reader that has not discovered the resource", { timeout: 60_000 }, async () => {
  const [{ client, read }, run] = [fakeApi(), createSharedLists(3_600_000)];
  const group = "/apis/apiextensions.k8s.io";
  const firsts = [
    (api: KubeClient) => api.get(group),
    (api: KubeClient) => readAll(api, `${group}/v1/customresourcedefinitions`, String),
  ];
  const found = firsts.map((first) =>
    run(["definitions", "secrets"], (share) => first(share(client)).then(() => read()(share))),
  );
  expect((await Promise.all(found)).flat()).toHaveLength(4);
});

it.each([
  { count: 5000, fails: false, requests: 1 },
  { count: 5001, fails: false, requests: 2 },
  { count: 1, fails: true, requests: 2 },
])("keeps a list only if it is complete and short enough: %o", async ({ count, fails, requests }) => {
  let sent = 0;
  const client = {
    async *pages() {
      const isFirst = ++sent === 1;
      yield Array.from({ length: count }, (_, uid) => ({ metadata: { uid } }));
      if (fails && isFirst) throw new Error("lost");
    },
  } as unknown as KubeClient;
  const run = createSharedLists();
  const read = () => run([], (share) => readAll(share(client), "/api/v1/nodes", String));
  const [, second] = await Promise.all([read().catch(() => null), read()]);
  expect([second.length, sent]).toEqual([count, requests]);
});
