// The set-up that verify.test.ts and verify.integration.test.ts share.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect } from "vitest";
import { runCli } from "../support/cli.ts";
import { controlPlane, edit, pki, today } from "../support/control-plane.ts";
import { freePorts } from "../support/free-ports.ts";

export const open: { stop(): unknown }[] = [];

interface Pem {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
}

type DiagnoseResult = (request: IncomingMessage, response: ServerResponse) => void;

/** Requests client certificates like the API server, and leaves it to the handler whether one is required. */
async function listen(
  pair: Pem,
  ca: Buffer,
  report: DiagnoseResult,
): Promise<{ readonly port: number; readonly server: Server }> {
  const server = createServer({ ...pair, ca, requestCert: true, rejectUnauthorized: false }, report);
  await new Promise<void>((done) => void server.listen(0, "127.0.0.1", done));
  open.push({
    stop: () => {
      server.closeAllConnections();
      server.close();
    },
  });
  return { port: (server.address() as AddressInfo).port, server };
}

interface Call {
  readonly method: string;
  readonly path: string;
  readonly who: string;
}

interface Cluster {
  readonly nodes?: readonly object[];
  readonly pods?: readonly object[];
  readonly log?: string;
  /** Pods (`NAMESPACE/NAME`) behind the only APIService. A number is the status code for the list request. */
  readonly backends?: readonly string[] | number;
  readonly writeStatus?: number;
  readonly discoveryStatus?: number;
}

function answers(cluster: Cluster, calls: Call[]): DiagnoseResult {
  return (request, response) => {
    const { pathname } = new URL(request.url ?? "/", "https://x");
    const method = request.method ?? "";
    const who = String(
      (request.socket as { getPeerCertificate?: () => { subject?: { CN?: string } } }).getPeerCertificate?.()
        .subject?.CN,
    );
    calls.push({ method, path: pathname, who });
    const send = (status: number, body: unknown): void => {
      response.writeHead(status).end(typeof body === "string" ? body : JSON.stringify(body));
    };
    if (pathname === "/readyz") return send(200, "ok");
    if (pathname === "/apis") return send(cluster.discoveryStatus ?? 200, { groups: [] });
    if (pathname === "/api/v1/nodes") return send(200, { metadata: {}, items: cluster.nodes ?? [] });
    if (pathname === "/api/v1/pods") return send(200, { metadata: {}, items: cluster.pods ?? [] });
    if (pathname === "/apis/apiregistration.k8s.io/v1/apiservices") return send(...apiServices(cluster));
    if (pathname === "/api/v1/namespaces/kube-system/endpoints/metrics-server")
      return send(200, { subsets: [{ notReadyAddresses: targets(cluster) }] });
    if (pathname.endsWith("/log")) return send(200, cluster.log ?? "");
    if (method === "POST") return send(cluster.writeStatus ?? 201, { message: "no room" });
    return send(200, {});
  };
}

function apiServices({ backends = 404 }: Cluster): readonly [number, object] {
  if (typeof backends === "number") return [backends, { message: "no" }];
  const service = { namespace: "kube-system", name: "metrics-server" };
  const items = [
    { metadata: { name: "v1." }, spec: {} },
    { metadata: { name: "v1beta1.metrics.k8s.io" }, spec: { service } },
  ];
  return [200, { metadata: {}, items }];
}

function targets({ backends = [] }: Cluster): readonly object[] {
  if (typeof backends === "number") return [];
  return backends.map((pod) => {
    const [namespace, name] = pod.split("/");
    return { ip: "10.0.0.1", targetRef: { kind: "Pod", namespace, name } };
  });
}

interface Running {
  readonly root: string;
  readonly calls: readonly Call[];
}

/** A node whose API server listens on the address in its manifest. No other process listens. */
export async function node(cluster: Cluster = {}, served?: (root: string) => Promise<Pem>): Promise<Running> {
  const root = await controlPlane();
  const calls: Call[] = [];
  const stored: Pem = {
    cert: readFileSync(pki(root, "apiserver.crt")),
    key: readFileSync(pki(root, "apiserver.key")),
  };
  const { port } = await listen(
    (await served?.(root)) ?? stored,
    readFileSync(pki(root, "ca.crt")),
    answers(cluster, calls),
  );
  const [client = 0, peer = 0, manager = 0, scheduler = 0, kubelet = 0, health = 0] = await freePorts(6);
  const manifests = "etc/kubernetes/manifests";
  edit(root, `${manifests}/kube-apiserver.yaml`, "secure-port=6443", `secure-port=${port}`);
  edit(
    root,
    `${manifests}/kube-controller-manager.yaml`,
    "--bind-address=127.0.0.1",
    `--bind-address=127.0.0.1\n    - --secure-port=${manager}`,
  );
  edit(
    root,
    `${manifests}/kube-scheduler.yaml`,
    "--bind-address=127.0.0.1",
    `--bind-address=127.0.0.1\n    - --secure-port=${scheduler}`,
  );
  edit(
    root,
    `${manifests}/etcd.yaml`,
    "https://127.0.0.1:2379,https://192.0.2.11:2379",
    `https://127.0.0.1:${client}`,
  );
  edit(
    root,
    `${manifests}/etcd.yaml`,
    "listen-peer-urls=https://192.0.2.11:2380",
    `listen-peer-urls=https://127.0.0.1:${peer}`,
  );
  mkdirSync(join(root, "var/lib/kubelet"), { recursive: true });
  writeFileSync(
    join(root, "var/lib/kubelet/config.yaml"),
    `apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\naddress: 127.0.0.1\nport: ${kubelet}\nhealthzPort: ${health}\n`,
  );
  return { root, calls };
}

interface VerifyReport {
  readonly perennial: { readonly exitCode: number };
  readonly findings: readonly {
    readonly code: string;
    readonly severity: string;
    readonly name: string;
    readonly message: string;
    readonly params: Readonly<Record<string, unknown>>;
  }[];
  readonly proofs: readonly {
    readonly kind: string;
    readonly subject: string;
    readonly outcome: string;
    readonly evidence: Readonly<Record<string, unknown>>;
  }[];
}

export async function verified(root: string, ...args: readonly string[]): Promise<VerifyReport> {
  const { out, code } = await runCli(["verify", "--root", root, "--probe", "-o", "json", ...args], {
    now: today,
  });
  const report = JSON.parse(out) as VerifyReport;
  expect(code).toBe(report.perennial.exitCode);
  return report;
}

export function outcomesOf({ proofs }: VerifyReport, kind: string): readonly string[] {
  return proofs.filter((proof) => proof.kind === kind).map(({ outcome }) => outcome);
}
