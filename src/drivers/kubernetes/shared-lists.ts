// Lets the parallel readers of one snapshot list each resource once. Large lists are still streamed, one page at a time.
import { withoutHelmReleases } from "../../core/model/cluster/api-object.ts";
import { type Json, objectOrEmpty } from "../../core/model/untrusted-json.ts";
import type { KubeClient, KubeListOptions } from "./client/client.ts";
import { rootCaQuery, tokenQuery } from "./pod-inputs.ts";
import { parseApiGroup } from "./resources/discovery.ts";
import { nodesPath } from "./resources/nodes.ts";
import { identify } from "./resources/read-all.ts";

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

/** The lists that readers request at different times. They are kept for the later ones. */
const keptPaths = [
  /^\/apis\/(?:admissionregistration|apiregistration)\.k8s\.io\/v1\/\w+$/,
  /^\/api\/v1\/nodes$/,
  /^\/apis\/cert-manager\.io\/\w+\/certificates$/,
  /^\/apis\/(?:networking\.istio\.io|gateway\.networking\.k8s\.io)\/\w+\/gateways$/,
];

/** A longer list is not kept. Kubernetes supports this many nodes. */
const maxKeptObjects = 5000;

/** The parts of streamed lists that `listPodInputs` requests afterwards. The contents of tokens are not kept. */
const subsets = new Map<string, KubeListOptions>([
  [streamedPaths.configmaps, rootCaQuery],
  [streamedPaths.secrets, tokenQuery],
]);

type Page = readonly Json[];

/** The kept objects by path. Null if the list failed or was too long. */
type KeptLists = Map<string, Promise<Page | null>>;

interface ListRequest {
  readonly client: KubeClient;
  readonly options: KubeListOptions;
}

/**
 * Returns the function that runs each reader. Start all readers in the same turn of the event loop. A reader that has not
 * requested a list `patienceMs` after the first one lists it separately.
 */
export function createSharedLists(patienceMs = 30_000): RunListReader {
  const kept: KeptLists = new Map();
  const streams = new Map<string, SharedStream>(
    Object.values(streamedPaths).map((path) => [
      path,
      createStream((requests) => listForAll(path, requests, kept), patienceMs),
    ]),
  );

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
        if (selectsKeptObjects(path, options)) {
          if (!kept.has(path) && keptPaths.some((pattern) => pattern.test(path)))
            return yield* listAndKeep(path, { client, options }, kept);
          const items = await kept.get(path);
          if (items) return yield items;
        }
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

function selectsKeptObjects(
  path: string,
  { labelSelector, fieldSelector, accept }: KubeListOptions,
): boolean {
  const subset = subsets.get(path);
  return labelSelector === undefined && fieldSelector === subset?.fieldSelector && accept === subset?.accept;
}

/** Streams a list and keeps it if it completes. A failure is not shared, because other readers have their own timeouts. */
async function* listAndKeep(
  path: string,
  { client, options }: ListRequest,
  kept: KeptLists,
): AsyncGenerator<Page, void> {
  let settle: ((items: Page | null) => void) | undefined;
  kept.set(path, new Promise((resolve) => (settle = resolve)));
  const found = new Map<unknown, Json>();
  try {
    for await (const page of client.pages(path, options)) {
      if (found.size <= maxKeptObjects)
        for (const item of page) found.set(identify(item), path === nodesPath ? trimNode(item) : item);
      yield page;
    }
    if (found.size <= maxKeptObjects) settle?.([...found.values()]);
  } finally {
    settle?.(null);
  }
}

/** Removes the largest fields of a Node, which no reader uses. */
function trimNode({ metadata, status, ...rest }: Json): Json {
  return {
    ...rest,
    metadata: { ...objectOrEmpty(metadata), managedFields: undefined },
    status: { ...objectOrEmpty(status), images: undefined },
  };
}

/** Lists the objects that any of `requests` selects, through the client with the longest timeout. */
async function* listForAll(
  path: string,
  requests: readonly ListRequest[],
  kept: KeptLists,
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
  if (subset && common.every((term) => term === withoutHelmReleases))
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
