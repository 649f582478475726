// Writes to the etcd of a lab continuously and samples the health of its members, until it receives SIGTERM.
// Arguments: LAB_DIRECTORY OUTPUT_FILE. It prints a line after the first write, and saves a `Load` as JSON when it stops.
// Each write starts at the next member, and moves on to another one after an error or a timeout. It fails after every member
// has been tried three times.
import { readFileSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab } from "../../src/lab/lab-file.ts";
import type { HealthSample, Load, Write } from "../support/load-summary.ts";

interface Member {
  readonly name: string;
  readonly host: string | undefined;
  readonly port: number;
  /** Writes and health samples use separate connections, so that a slow sample does not delay a write. */
  readonly writes: Agent;
  readonly samples: Agent;
}

interface EtcdRequest {
  readonly method: string;
  readonly path: string;
  readonly body?: string;
}

interface EtcdResponse {
  readonly header?: { readonly revision: string };
  readonly health?: string;
}

const attemptMs = 700;
const attemptsPerMember = 3;
const sampleMs = 100;
/** A load that was not stopped ends after this time. */
const longestMs = 15 * 60_000;

/** Returns the time in fractional milliseconds since the epoch. */
const now = (): number => performance.timeOrigin + performance.now();

function readMembers(dir: string): readonly Member[] {
  const { hosts } = JSON.parse(readFileSync(join(dir, "lab.json"), "utf8")) as Lab;
  const nodes = hosts.filter(({ role }) => role !== "worker");
  // Outside its namespaces, the addresses of a rehearsal lab belong to the real nodes.
  if (nodes.some(({ rehearsed }) => rehearsed)) throw new Error("refusing to write to a rehearsal lab");
  const pki = join(dir, nodes[0]?.name ?? "", "etc/kubernetes/pki");
  const tls = {
    ca: readFileSync(join(pki, "etcd/ca.crt")),
    cert: readFileSync(join(pki, "apiserver-etcd-client.crt")),
    key: readFileSync(join(pki, "apiserver-etcd-client.key")),
  };
  return nodes.map(({ name, address, ports }) => ({
    name,
    host: address,
    port: ports.etcd,
    writes: new Agent({ ...tls, keepAlive: true, maxSockets: 1 }),
    samples: new Agent({ ...tls, keepAlive: true, maxSockets: 1 }),
  }));
}

/** Sends a request and returns the parsed response. Rejects after `attemptMs`, or if the status is not 200. */
function send(
  { host, port }: Member,
  agent: Agent,
  { method, path, body }: EtcdRequest,
): Promise<EtcdResponse> {
  return new Promise((resolve, reject) => {
    const outgoing = request({ host, port, agent, method, path }, (response) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => (text += chunk));
      response.once("error", fail);
      response.once("end", () => {
        clearTimeout(timer);
        if (response.statusCode === 200) resolve(JSON.parse(text) as EtcdResponse);
        else reject(new Error(`${response.statusCode}`));
      });
    });
    const fail = (error: Error): void => {
      clearTimeout(timer);
      reject(error);
    };
    const timer = setTimeout(() => outgoing.destroy(new Error("the request timed out")), attemptMs);
    outgoing.once("error", fail);
    outgoing.end(body);
  });
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");

async function write(members: readonly Member[], index: number): Promise<Write> {
  const body = JSON.stringify({ key: base64("perennial-load"), value: base64(String(index)) });
  const startedAt = now();
  for (let attempt = 0; attempt < members.length * attemptsPerMember; attempt += 1) {
    const member = members[(index + attempt) % members.length];
    if (member === undefined) break;
    try {
      const { header } = await send(member, member.writes, { method: "POST", path: "/v3/kv/put", body });
      return [round(startedAt), round(now()), attempt + 1, Number(header?.revision)];
    } catch {
      // The member may be restarting. Try the next one.
    }
  }
  return [round(startedAt), round(now()), members.length * attemptsPerMember, null];
}

/** Samples `/health` until `isOver`. The endpoint performs a quorum read. */
async function sampleHealth(member: Member, isOver: () => boolean): Promise<readonly HealthSample[]> {
  const samples: HealthSample[] = [];
  while (!isOver()) {
    const at = now();
    const response = await send(member, member.samples, { method: "GET", path: "/health" }).catch(() => null);
    samples.push([Math.round(at), Math.round(now()), response?.health === "true" ? 1 : 0]);
    await sleep(Math.max(0, at + sampleMs - now()));
  }
  return samples;
}

async function main([dir = "", out = ""]: readonly string[]): Promise<void> {
  const members = readMembers(dir);
  const end = now() + longestMs;
  let isEnded = false;
  for (const signal of ["SIGTERM", "SIGINT"]) process.once(signal, () => (isEnded = true));
  const isOver = () => isEnded || now() > end;
  const sampling = members.map((member) => sampleHealth(member, isOver));
  const writes: Write[] = [];
  for (let index = 0; !isOver(); index += 1) {
    writes.push(await write(members, index));
    if (index === 0) console.log("writing");
  }
  const samples = await Promise.all(sampling);
  for (const { writes: one, samples: other } of members) {
    one.destroy();
    other.destroy();
  }
  const names = members.map(({ name }) => name);
  writeFileSync(out, JSON.stringify({ members: names, writes, samples } satisfies Load));
}

function round(ms: number): number {
  return Math.round(ms * 10) / 10;
}

void main(process.argv.slice(2));
