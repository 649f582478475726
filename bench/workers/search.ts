// Times the search for copies on a real API server against `kubectl get secrets -A -o json`, and prints the result as JSON.
// With the arguments `search KUBECONFIG CA LEAF`, this is the measured process.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { inParallel } from "../../src/app/in-parallel.ts";
import { parseCertificate } from "../../src/core/pki/certificate.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { openClusterApi } from "../../src/drivers/kubernetes/cluster-api.ts";
import { failpointsFromEnvironment, systemClock } from "../../src/drivers/system/system-ports.ts";
import { systemTimer } from "../../src/drivers/system/system-timer.ts";
import { findObjects } from "../../src/engine/stages/survey.ts";
import { certificatePem, keyPem, type LabPair, makeAuthority, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { startApiServer } from "../../test/support/api-server.ts";
import { expired, valid, years } from "../../test/support/machine-time.ts";
import { roundsFor, timeMs } from "../support/timing.ts";

export interface SearchResult {
  /** The number of Secrets in the timed rounds. */
  readonly timed: number;
  readonly perennialMs: readonly number[];
  readonly baselineMs: readonly number[];
  /** The number of Secrets in the single large search, which `largeMs` and `peakMib` describe. */
  readonly large: number;
  readonly largeMs: number;
  readonly peakMib: number;
}

const rounds = roundsFor("SEARCH", 5);
const [timed, large] = [5000, 50_000];
const namespaces = 50;
/** One Secret in this many is a stale copy. */
const copyEvery = 100;

const connect = (kubeconfig: string): Promise<KubeClient> =>
  openKubeClient({ environment: {}, context: null, kubeconfig });

async function search([kubeconfig = "", ca = "", leaf = ""]: readonly string[]): Promise<object> {
  const read = (path: string) => ({
    id: path,
    name: path,
    certificate: parseCertificate(readFileSync(path)),
    replaces: undefined,
  });
  const sources = { authorities: [read(ca)], leaves: [{ ...read(leaf), issuer: read(ca).certificate }] };
  const api = openClusterApi(await connect(kubeconfig), {
    timer: systemTimer,
    clock: systemClock,
    failpoints: failpointsFromEnvironment({}),
    kubectl: [],
  });
  const rule = { authorities: [], leaves: [], named: [], others: "list", workloads: null } as const;
  const { length: found } = (await findObjects({ api, rule, sources, at: Date.now() }, [])).stale;
  api.close();
  return { found, peakMib: process.resourceUsage().maxRSS / 1024 };
}

/** Every second Secret is a TLS pair of another CA, and the rest hold 2 KiB of random bytes. */
async function fill(
  client: KubeClient,
  [from, to]: readonly [number, number],
  stale: LabPair,
  foreign: LabPair,
): Promise<void> {
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
  const tls = (pair: LabPair) => ({
    "tls.crt": base64(certificatePem(pair)),
    "tls.key": base64(keyPem(pair)),
  });
  const [copy, other] = [tls(stale), tls(foreign)];
  await inParallel(
    Array.from({ length: to - from }, (_, index) => from + index),
    32,
    (number) => {
      const data =
        number % copyEvery === 0 ? copy : number % 2 === 0 ? other : { value: base64(randomBytes(2048)) };
      const path = `/api/v1/namespaces/team-${number % namespaces}/secrets`;
      return client.create(path, { metadata: { name: `secret-${number}` }, data }, { deadlineMs: 60_000 });
    },
  );
}

async function measure(): Promise<SearchResult> {
  const server = await startApiServer();
  const directory = dirname(server.kubeconfig);
  const client = await connect(server.kubeconfig);
  try {
    const [ca, otherCa] = [
      await makeAuthority("etcd-ca", "RSA-2048", years),
      await makeAuthority("other", "RSA-2048", years),
    ];
    const leaf = (issuer: LabPair, dates: typeof valid) =>
      makeLeaf(issuer, "RSA-2048", { ...dates, commonName: "client", usages: ["clientAuth"] });
    const [stale, foreign] = [await leaf(ca, expired), await leaf(otherCa, valid)];
    writeFileSync(join(directory, "ca.der"), ca.certificateDer);
    writeFileSync(join(directory, "leaf.der"), (await leaf(ca, valid)).certificateDer);
    for (let number = 0; number < namespaces; number++)
      await client.create("/api/v1/namespaces", { metadata: { name: `team-${number}` } });
    const runSearch = (secrets: number): number => {
      const args = [
        process.argv[1] ?? "",
        "search",
        server.kubeconfig,
        join(directory, "ca.der"),
        join(directory, "leaf.der"),
      ];
      const { found, peakMib }: Record<string, number> = JSON.parse(
        execFileSync(process.execPath, args, { encoding: "utf8" }),
      );
      if (found !== secrets / copyEvery)
        throw new Error(`the search found ${found} copies among ${secrets} Secrets`);
      return peakMib ?? Number.NaN;
    };
    const kubectl = [
      "--kubeconfig",
      server.kubeconfig,
      "--cache-dir",
      join(directory, "cache"),
      "get",
      "secrets",
      "-A",
      "-o",
      "json",
    ];
    const runKubectl = (): unknown => execFileSync("kubectl", kubectl, { stdio: "ignore" });
    await fill(client, [0, timed], stale, foreign);
    runKubectl();
    const times = Array.from(
      { length: rounds },
      () => [timeMs(() => runSearch(timed)), timeMs(runKubectl)] as const,
    );
    await fill(client, [timed, large], stale, foreign);
    let peakMib = 0;
    const largeMs = timeMs(() => (peakMib = runSearch(large)));
    return {
      timed,
      large,
      perennialMs: times.map(([one]) => one),
      baselineMs: times.map(([, one]) => one),
      largeMs,
      peakMib,
    };
  } finally {
    client.close();
    await server.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

const [mode, ...args] = process.argv.slice(2);
void (mode === "search" ? search(args) : measure()).then((result) => console.log(JSON.stringify(result)));
