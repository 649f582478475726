// A cluster in memory with one webhook, whose pods load their Secret when they start. It implements the port of a repair.
import type { CsrFacts, StoredObject } from "../../src/core/checks/in-cluster/facts.ts";
import { verifyServing } from "../../src/core/checks/in-cluster/tls-fault.ts";
import { certificatesIn } from "../../src/core/checks/observe.ts";
import { readPointer } from "../../src/core/codec/json-fields.ts";
import type { ObjectRef } from "../../src/core/model/cluster/api-object.ts";
import type { RepairTarget } from "../../src/core/model/cluster/in-cluster.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { type Reason, foreignText, noReason } from "../../src/core/model/reason.ts";
import type { Json } from "../../src/core/model/untrusted-json.ts";
import type { Certificate } from "../../src/core/pki/certificate.ts";
import { createRequest } from "../../src/core/pki/csr.ts";
import { encodeSubjectAltNames } from "../../src/core/pki/extensions.ts";
import { encodePrivateKey, type KeyFormat } from "../../src/core/pki/keys.ts";
import { encodeName } from "../../src/core/pki/names.ts";
import { encodePem } from "../../src/core/pki/pem.ts";
import { decodeBase64Value, hashValue, readSecretKey } from "../../src/core/plan/repair/object-values.ts";
import { planRepair } from "../../src/core/plan/repair/plan-repair.ts";
import { toRepairPlan } from "../../src/core/plan/repair/to-plan.ts";
import { toPem } from "../../src/core/plan/repair/values.ts";
import { callerResources, parseCallers } from "../../src/drivers/kubernetes/in-cluster/parse-callers.ts";
import { parsePendingCsr } from "../../src/drivers/kubernetes/in-cluster/read-csrs.ts";
import type { ClusterApi } from "../../src/engine/ports/cluster-api.ts";
import {
  makeBackend,
  makeCa,
  makeFacts,
  makeLeaf,
  makePod,
  makeSecret,
  makeTlsSecret,
  now,
  type Pair,
} from "./in-cluster-facts.ts";
import { MemoryObjects } from "./memory-objects.ts";
import { Crash, type MemoryProcess, MemoryWorld, type ProcessOptions, toolVersion } from "./memory-world.ts";
import { partialApi } from "./partial-api.ts";
import { renewRequest } from "./renew-request.ts";

export const configuration: ObjectRef = { ...callerResources.validating, namespace: null, name: "policy" };
export const secret: ObjectRef = {
  group: "",
  version: "v1",
  resource: "secrets",
  namespace: "shop",
  name: "policy-tls",
};
export const bundlePointer = "/webhooks/0/clientConfig/caBundle";
export const policyPointer = "/webhooks/0/failurePolicy";

export const base64 = (value: string | Uint8Array): string => Buffer.from(value).toString("base64");

export interface WebhookSetup {
  /** When the serving certificate and its CA expire, in days from now. */
  readonly leafDays?: number;
  readonly caDays?: number;
  readonly hasCaKey?: boolean;
  /** The resource whose writes the webhook intercepts. */
  readonly resource?: string;
  readonly keyFormat?: KeyFormat;
  /** If true, the Secret has a certificate of another CA, which the pods have not loaded. */
  readonly isLatent?: boolean;
}

interface Pod {
  readonly id: string;
  leaf: Certificate;
}

export class MemoryRepair extends MemoryObjects {
  readonly world = new MemoryWorld();
  readonly ca: Pair;
  readonly leaf: Pair;
  pods: Pod[];
  /** The number of changes after which the `caBundle` rejected a pod. */
  outages = 0;
  restarts = 0;
  reinstatements = 0;
  /** The IDs of the pods whose handshake fails. */
  silentPods: string[] = [];
  reloadsItself = false;
  canProbe = true;
  canCall = true;
  signs = true;
  /** Why the next restarts fail, one entry for each. */
  restartFailures: Reason[] = [];
  forbiddenResource = "";
  readonly nodes = [
    { name: "w1", addresses: [{ type: "Hostname", address: "w1" }] },
    { name: "w2", addresses: [{ type: "Hostname", address: "w2" }] },
  ];
  private readonly stored: StoredObject[];

  constructor({
    leafDays = 10,
    caDays = 3000,
    hasCaKey = false,
    resource = "configmaps",
    keyFormat = "sec1",
    isLatent = false,
  }: WebhookSetup = {}) {
    super();
    this.world.now = now;
    this.ca = makeCa({ to: caDays });
    this.leaf = makeLeaf(this.ca, { to: leafDays });
    this.pods = ["a", "b"].map((id) => ({ id, leaf: this.leaf.certificate }));
    const stored = isLatent ? makeLeaf(makeCa()) : this.leaf;
    const [caPem, leafPem] = [base64(toPem([this.ca.certificate])), base64(toPem([stored.certificate]))];
    const keyOf = ({ key }: Pair): string => base64(encodePrivateKey(key.keyObject, keyFormat));
    this.put(secret, { data: { "tls.crt": leafPem, "tls.key": keyOf(stored), "ca.crt": caPem } });
    this.stored = [makeTlsSecret(stored, this.ca)];
    if (hasCaKey) {
      this.put({ ...secret, name: "policy-ca" }, { data: { "tls.crt": caPem, "tls.key": keyOf(this.ca) } });
      this.stored.push(
        makeSecret("policy-ca", { "tls.crt": [this.ca.certificate], "tls.key": [this.ca.key] }),
      );
    }
    const webhook = {
      name: "policy.example.com",
      failurePolicy: "Fail",
      clientConfig: { service: { namespace: "shop", name: "policy" }, caBundle: caPem },
      rules: [{ operations: ["*"], apiGroups: [""], resources: [resource] }],
    };
    this.put(configuration, { webhooks: [webhook] });
  }

  override patch(ref: ObjectRef, patch: readonly Json[]): void {
    super.patch(ref, patch);
    if (this.reloadsItself) for (const pod of this.pods) pod.leaf = this.storedLeaf();
    if (!this.isTrusted()) this.outages++;
  }

  /** Returns everything that a rollback has to restore. */
  snapshot(): unknown {
    return { objects: this.contents(), served: this.pods.map(({ leaf }) => leaf.serialHex) };
  }

  storedLeaf(): Certificate {
    return certificatesIn(readSecretKey(this.get(secret), "tls.crt"))[0]!;
  }

  bundle(): readonly Certificate[] {
    return certificatesIn(decodeBase64Value(this.value(configuration, bundlePointer)));
  }

  isTrusted(): boolean {
    const check = {
      intermediates: [],
      anchors: this.bundle(),
      serverName: "policy.shop.svc",
      at: this.world.now,
    };
    return this.pods.every(({ leaf }) => verifyServing({ ...check, leaf }).fault === null);
  }

  /** Submits the serving CSR of a node's kubelet, and returns its reference. */
  requestCertificate(node: string): ObjectRef {
    const username = `system:node:${node}`;
    const der = createRequest({
      subjectDer: encodeName([
        { type: "O", value: "system:nodes" },
        { type: "CN", value: username },
      ]),
      extensionsDer: [encodeSubjectAltNames([{ kind: "dns", value: node }])],
      key: this.leaf.key,
    });
    const ref = csrOf(node);
    const request = base64(encodePem("CERTIFICATE REQUEST", der));
    const usages = ["digital signature", "server auth"];
    this.put(ref, {
      spec: {
        request,
        username,
        groups: ["system:nodes"],
        usages,
        signerName: "kubernetes.io/kubelet-serving",
      },
    });
    return ref;
  }

  plan(targets: readonly RepairTarget[] = [{ kind: "webhook", name: "policy" }]): Plan {
    const facts = makeFacts({
      callers: parseCallers("validating", this.get(configuration)!).map(({ caller }) => caller),
      backends: [
        makeBackend(
          this.pods.map(({ id, leaf }) =>
            makePod(
              { ...this.leaf, certificate: leaf },
              {
                name: id,
                ...(this.silentPods.includes(id) && {
                  served: { state: "failed", reason: foreignText("reset") },
                }),
              },
            ),
          ),
        ),
      ],
      stored: this.stored.map((object) => ({
        ...object,
        fields: object.fields.map((field) => ({
          ...field,
          sha256: hashValue(this.value(object.metadata.ref, `/data/${field.key}`))!,
        })),
      })),
      csrs: this.csrFacts(),
    });
    const planned = planRepair(facts, { targets, validitySeconds: null, suspendsWebhooks: true });
    if ("refusals" in planned) throw new Error(JSON.stringify(planned.refusals));
    const { steps, ...parts } = planned;
    const repair = {
      ...parts,
      targets,
      server: "https://api",
      place: { id: "global", kubeconfig: null, context: null },
    } as const;
    const profile = { id: "in-cluster", digest: "" };
    return toRepairPlan({
      toolVersion,
      cluster: "shop",
      root: "/",
      profile,
      request: renewRequest,
      repair,
      steps,
      at: now,
    });
  }

  spawn(options: ProcessOptions = {}): MemoryProcess {
    const process = this.world.spawn(options);
    const alive = new Proxy(this.api(), {
      get(api, name: keyof ClusterApi) {
        if (process.isDead) throw new Crash("the process is dead");
        return api[name];
      },
    });
    return Object.assign(process, { ports: { ...process.ports, api: alive } });
  }

  private csrFacts(): CsrFacts {
    const pending = this.nodes.flatMap(({ name }) => parsePendingCsr(this.get(csrOf(name)) ?? {}) ?? []);
    return { pending, nodes: this.nodes, services: [], endpointHosts: [], apiServerAddresses: [] };
  }

  private admit(resource: string): void {
    const isBlocking = this.value(configuration, policyPointer) === "Fail" && !this.isTrusted();
    if (isBlocking && this.value(configuration, "/webhooks/0/rules/0/resources/0") === resource)
      throw refusal(500, "failed calling webhook");
  }

  private api(): ClusterApi {
    const { world } = this;
    return partialApi({
      timer: { elapsedMs: () => world.now, sleep: async (ms) => void (world.now += ms) },
      listRestartAccess: async () => [],
      requireAccess: async (actions) => {
        if (actions.some(({ resource }) => resource === this.forbiddenResource)) throw refusal(403, "");
      },
      readJson: async (ref) => this.get(ref),
      write: async (ref, resourceVersion, patch) => {
        if (this.value(ref, "/metadata/resourceVersion") !== resourceVersion) return false;
        this.admit(ref.resource);
        this.patch(ref, patch);
        return true;
      },
      listBackendPods: async ({ namespace }) => this.pods.map(({ id }) => ({ namespace, name: id })),
      probePods: async () =>
        this.pods.map(({ id, leaf }) => ({
          id,
          name: id,
          isReady: true,
          served: this.silentPods.includes(id)
            ? { state: "failed", reason: foreignText("reset") }
            : this.canProbe
              ? { state: "served", chain: [leaf] }
              : { state: "not-checked", reason: foreignText("forbidden"), isForbidden: true },
        })),
      refreshVolumes: async () => {},
      restart: async ({ pods, backend }) => {
        if (!pods?.length) return null;
        backend?.onStart();
        const failure = this.restartFailures.shift();
        if (failure !== undefined) return failure;
        this.admit("pods");
        this.restarts++;
        this.pods = this.pods.map((pod) =>
          pods.includes(pod.id) ? { id: `${pod.id}+`, leaf: this.storedLeaf() } : pod,
        );
        if (!this.isTrusted()) this.outages++;
        return null;
      },
      reinstate: async () => {
        this.reinstatements++;
        return null;
      },
      call: async () =>
        !this.canCall
          ? { state: "not-sent" }
          : this.isTrusted()
            ? { state: "succeeded" }
            : { state: "failed", message: foreignText("x509") },
      readCsrs: async () => this.csrFacts(),
      decideCsr: async (csr) => {
        const status = {
          conditions: [{ type: "Approved" }],
          ...(this.signs && { certificate: base64("signed") }),
        };
        this.patch({ ...csrOf(""), name: readPointer(csr, "/metadata/name")! }, [
          { op: "add", path: "/status", value: status },
        ]);
        return true;
      },
    });
  }
}

function csrOf(node: string): ObjectRef {
  return {
    group: "certificates.k8s.io",
    version: "v1",
    resource: "certificatesigningrequests",
    namespace: null,
    name: `csr-${node}`,
  };
}

function refusal(status: number, message: string): AppError {
  return new AppError("api-refused", {
    server: "https://api",
    verb: "patch",
    path: "/",
    status,
    reason: noReason,
    message,
    kubectl: [],
    credentials: null,
  });
}
