// Lets the parallel readers of one snapshot list each resource once. Large lists are still streamed, one page at a time.
import { getOrCompute } from "../../core/model/memoize.ts";
import { type Json, objectOrEmpty } from "../../core/model/untrusted-json.ts";
import type { KubeClient, KubeListOptions } from "./client/client.ts";
import { helmReleaseType } from "./in-cluster/parse-stored.ts";
import { rootCaQuery, tokenQuery } from "./pod-inputs.ts";
import { parseApiGroup } from "./resources/discovery.ts";
import { identify, readAll } from "./resources/read-all.ts";

/** Wraps a reader's client. All readers must use the same cluster, with the same permissions. */
export type ShareLists = (client: KubeClient) => KubeClient;

/** Runs a reader. The other readers wait for it before they list one of the resources in `wanted`. */
export type RunListReader = <T>(
  wanted: readonly StreamedResource[],
  read: (share: ShareLists) => Promise<T>,
) => Promise<T>;

const streamedPaths = {
  secrets: "/api/v1/secrets",
  configmaps: "/api/v1/configmaps",
  pods: "/api/v1/pods",
  deployments: "/apis/apps/v1/deployments",
  daemonsets: "/apis/apps/v1/daemonsets",
  statefulsets: "/apis/apps/v1/statefulsets",
  definitions: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
} as const;

type StreamedResource = keyof typeof streamedPaths;

export const streamedResources = Object.keys(streamedPaths) as readonly StreamedResource[];

/** The small lists that are kept whole for later readers. */
const keptPaths = /^\/apis\/(?:admissionregistration\.k8s\.io|apiregistration\.k8s\.io)\/v1\/\w+$/;

/** The parts of streamed lists that `listPodInputs` requests afterwards. The contents of tokens are not kept. */
const subsets = new Map<string, KubeListOptions>([
  [streamedPaths.configmaps, rootCaQuery],
  [streamedPaths.secrets, tokenQuery],
]);

type Page = readonly Json[];

interface ListRequest {
  readonly client: KubeClient;
  readonly options: KubeListOptions;
}

/**
 * Returns the function that runs each reader. Start all readers in the same turn of the event loop. A reader that has not
 * requested a list `patienceMs` after the first one lists it separately.
 */
export function createSharedLists(patienceMs = 30_000): RunListReader {
  const kept = new Map<string, Promise<Page>>();
  const streams = new Map<string, SharedStream>(
    Object.values(streamedPaths).map((path) => [
      path,
      createStream((requests) => listForAll(path, requests, kept), patienceMs),
    ]),
  );

  function findKept(path: string, { client, options }: ListRequest): Promise<Page> | undefined {
    const { labelSelector, fieldSelector, accept } = options;
    const subset = subsets.get(path);
    if (labelSelector !== undefined || fieldSelector !== subset?.fieldSelector || accept !== subset?.accept)
      return undefined;
    if (!keptPaths.test(path)) return kept.get(path);
    return getOrCompute(kept, path, () =>
      readAll(client, path, (item) => item, options).catch((error: unknown) => {
        kept.delete(path);
        throw error;
      }),
    );
  }

  return async (wanted, read) => {
    const reader = Symbol("reader");
    for (const resource of wanted) streams.get(streamedPaths[resource])?.expect(reader);
    // Let the other readers register.
    await Promise.resolve();
    const share: ShareLists = (client) => ({
      ...client,
      async get(path, options) {
        let found: Json | null = null;
        try {
          return (found = await client.get(path, options));
        } finally {
          // A reader that does not discover a group in v1 will not list its resources, and the others must not wait for that.
          if (/^\/apis\/[^/]+$/.test(path) && parseApiGroup(found).preferredVersion.version !== "v1")
            for (const [listed, stream] of streams) if (listed.startsWith(`${path}/`)) stream.leave(reader);
        }
      },
      async *pages(path, options = {}) {
        const items = findKept(path, { client, options });
        if (items) return yield await items;
        const shared = canShare(options) ? streams.get(path)?.join(reader, { client, options }) : undefined;
        if (shared === undefined) return yield* client.pages(path, options);
        for await (const page of shared) yield selectItems(page, options);
      },
    });
    try {
      return await read(share);
    } finally {
      for (const stream of streams.values()) stream.leave(reader);
    }
  };
}

/** Lists the objects that any of `requests` selects, through the client with the longest timeout. */
async function* listForAll(
  path: string,
  requests: readonly ListRequest[],
  kept: Map<string, Promise<Page>>,
): AsyncGenerator<Page, void> {
  const { client, options } = requests.reduce((a, b) =>
    (b.options.deadlineMs ?? 0) > (a.options.deadlineMs ?? 0) ? b : a,
  );
  const { fieldSelector: _, ...rest } = options;
  const common = splitTerms(options).filter((term) =>
    requests.every((one) => splitTerms(one.options).includes(term)),
  );
  const sizes = requests.flatMap((one) => one.options.pageSize ?? []);
  const merged = {
    ...rest,
    ...(common.length > 0 && { fieldSelector: common.join(",") }),
    ...(sizes.length > 0 && { pageSize: Math.min(...sizes) }),
    isCompressed: requests.some((one) => one.options.isCompressed === true),
  };
  const subset = subsets.get(path);
  // Objects repeat if the list expires and starts again.
  const found = new Map<unknown, Json>();
  for await (const page of client.pages(path, merged)) {
    for (const item of subset ? selectItems(page, subset) : [])
      found.set(identify(item), subset?.accept === undefined ? item : { metadata: item["metadata"] });
    yield page;
  }
  // Any other term could have excluded a part of the subset.
  if (subset && common.every((term) => term === `type!=${helmReleaseType}`))
    kept.set(path, Promise.resolve([...found.values()]));
}

interface SharedStream {
  expect(reader: symbol): void;
  /** Returns the pages for an expected reader, or undefined if the list has started. */
  join(reader: symbol, request: ListRequest): AsyncIterable<Page> | undefined;
  leave(reader: symbol): void;
}

/** Passes each page to all readers, and takes the next one only when all of them have requested it. */
function createStream(
  open: (requests: readonly ListRequest[]) => AsyncGenerator<Page, void>,
  patienceMs: number,
): SharedStream {
  const expected = new Set<symbol>();
  const joined = new Map<symbol, ListRequest>();
  const waiting = new Map<symbol, (next: Promise<IteratorResult<Page, void>>) => void>();
  let source: AsyncGenerator<Page, void> | undefined;
  let timer: NodeJS.Timeout | undefined;
  const advance = (): void => {
    if (expected.size > 0) return;
    clearTimeout(timer);
    if (waiting.size === 0 || waiting.size < joined.size) return;
    const next = (source ??= open([...joined.values()])).next();
    for (const resolve of waiting.values()) resolve(next);
    waiting.clear();
  };
  const leave = (reader: symbol): void => {
    expected.delete(reader);
    joined.delete(reader);
    waiting.delete(reader);
    advance();
  };
  async function* follow(reader: symbol): AsyncIterable<Page> {
    try {
      for (;;) {
        const next = await new Promise<IteratorResult<Page, void>>((resolve) => {
          waiting.set(reader, resolve);
          advance();
        });
        if (next.done === true) return;
        yield next.value;
      }
    } finally {
      leave(reader);
    }
  }
  return {
    expect: (reader) => void expected.add(reader),
    join(reader, request) {
      if (!expected.delete(reader)) return undefined;
      joined.set(reader, request);
      timer ??= setTimeout(() => {
        expected.clear();
        advance();
      }, patienceMs);
      return follow(reader);
    },
    leave,
  };
}

/** The terms of a field selector that can be evaluated without the server. */
const termPattern = /^(type|metadata\.name)(!?)=([\w./-]+)$/;

function splitTerms({ fieldSelector }: KubeListOptions): readonly string[] {
  return fieldSelector?.split(",") ?? [];
}

function canShare(options: KubeListOptions): boolean {
  return (
    (options.labelSelector ?? options.accept) === undefined &&
    splitTerms(options).every((term) => termPattern.test(term))
  );
}

function selectItems(page: Page, options: KubeListOptions): Page {
  const terms = splitTerms(options).map((term) => termPattern.exec(term) ?? []);
  return page.filter((item) =>
    terms.every(([, field, negation, value]) => {
      const found = field === "type" ? item["type"] : objectOrEmpty(item["metadata"])["name"];
      return (found === value) === (negation === "");
    }),
  );
}
