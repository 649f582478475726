// Serves the objects of a cluster in memory over HTTP, so that the real client meets the failures.
import type { RequestListener } from "node:http";
import { json } from "node:stream/consumers";
import { type Json, objectOrEmpty } from "../../src/core/model/untrusted-json.ts";
import { parseRequest } from "../../src/core/pki/csr.ts";
import { certificatePem, type LabPair, signLeaf } from "../../src/lab/lab-issuer.ts";
import { signingRequests } from "../support/repair-objects.ts";
import { cause, type Reads } from "./reads.ts";

const groups = ["apps", "batch", "policy", "admissionregistration.k8s.io", "certificates.k8s.io"].map(
  (name) => ({
    name,
    versions: [{ version: "v1" }],
  }),
);

export function serveObjects(objects: ReadonlyMap<string, Json>, reads: Reads): RequestListener {
  return (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? "", "https://api");
    const send = (status: number, body: unknown): void =>
      void response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
    const fault = reads.begin("cluster", "api", pathname);
    if (fault === "cut off") return void request.socket.destroy();
    // An API server ends a slow request with 504, which spares the test a real deadline.
    if (fault !== null) return send(fault === "denied" ? 403 : 504, { kind: "Status", message: cause });
    const body = find(objects, pathname, searchParams.get("labelSelector") ?? "");
    return send(body ? 200 : 404, body ?? {});
  };
}

/** Serves a CSR API that signs each request immediately. */
export function serveSigner(ca: LabPair, reads: Reads): RequestListener {
  const objects = new Map<string, Json>();
  const serve = serveObjects(objects, reads);
  const sign = (body: unknown): void => {
    const pem = atob(String(objectOrEmpty(objectOrEmpty(body)["spec"])["request"]));
    const { spkiDer } = parseRequest(Buffer.from(pem.replaceAll(/-----.*-----/g, ""), "base64"));
    const now = Math.floor(Date.now() / 1000) * 1000;
    const leaf = {
      commonName: "alice",
      usages: ["clientAuth"],
      notBefore: now,
      notAfter: now + 3_600_000,
    };
    const certificateDer = signLeaf(ca, { ...ca.key, spkiDer }, leaf);
    const certificate = Buffer.from(certificatePem({ certificateDer })).toString("base64");
    for (const suffix of ["", "/alice", "/alice/approval"])
      objects.set(signingRequests + suffix, { metadata: { name: "alice" }, status: { certificate } });
  };
  return (request, response) => {
    if (request.method === "POST")
      void json(request)
        .then(sign)
        .then(() => serve(request, response));
    else serve(request, response);
  };
}

function find(objects: ReadonlyMap<string, Json>, path: string, selector: string): Json | undefined {
  if (["/readyz", "/api", "/apis"].includes(path)) return { groups };
  if (path.endsWith("/selfsubjectaccessreviews")) return { status: { allowed: true } };
  const complete = (at: string, object: Json): Json => {
    const namespace = /namespaces\/([^/]+)\//.exec(at)?.[1];
    return {
      ...object,
      metadata: { uid: at, resourceVersion: "1", namespace, ...objectOrEmpty(object["metadata"]) },
    };
  };
  const object = objects.get(path);
  if (object) return complete(path, object);
  if (!/\/v1\/(?:namespaces\/[^/]+\/)?[a-z]+$/.test(path)) return undefined;
  const app = /^app=([\w-]+)$/.exec(selector)?.[1];
  const items = [...objects].flatMap(([at, one]) => {
    const parent = at.slice(0, at.lastIndexOf("/"));
    const isListed = [parent, parent.replace(/namespaces\/[^/]+\//, "")].includes(path);
    const labels = objectOrEmpty(objectOrEmpty(one["metadata"])["labels"]);
    return isListed && (app === undefined || labels["app"] === app) ? [complete(at, one)] : [];
  });
  return { metadata: { resourceVersion: "1" }, items };
}
