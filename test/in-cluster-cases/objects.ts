// Builds the API objects of the fixtures. Dates are in days from the time of the check.
import { type Certificate, parseCertificate } from "../../src/core/pki/certificate.ts";
import { encodeBasicConstraints, encodeSubjectAltNames } from "../../src/core/pki/extensions.ts";
import { issueCertificate } from "../../src/core/pki/issue.ts";
import { encodeName } from "../../src/core/pki/names.ts";
import { encodePem } from "../../src/core/pki/pem.ts";
import { day, makeCa, makeLeaf, now, type Pair } from "../support/in-cluster-facts.ts";

type Strings = Readonly<Record<string, string>>;

export interface Fixture {
  /** The path of the collection. */
  readonly path: string;
  readonly body: { readonly metadata: { readonly name: string; readonly namespace?: string } } & Record<
    string,
    unknown
  >;
  readonly manager?: string;
  /** The user who creates the object, if it is not the administrator. */
  readonly node?: string;
  readonly status?: object;
  /** The certificate that a pod serves. */
  readonly serves?: Pair;
}

export interface Metadata {
  readonly labels?: Strings;
  readonly annotations?: Strings;
  readonly ownerReferences?: readonly object[];
  readonly manager?: string;
}

export const crt = (...pairs: readonly { readonly certificate: Certificate }[]): string =>
  pairs.map(({ certificate }) => Buffer.from(encodePem("CERTIFICATE", certificate.der)).toString()).join("");
export const key = (pair: Pair): string => pair.key.keyObject.export({ type: "pkcs8", format: "pem" });
export const base64 = (text: string): string => Buffer.from(text).toString("base64");

export function tls(pair: Pair, ca?: Pair): Strings {
  return { "tls.crt": crt(pair), "tls.key": key(pair), ...(ca && { "ca.crt": crt(ca) }) };
}

/** Returns a validity period of `days` that ends in `to` days. */
export function lasting(days: number, to: number): { from: number; to: number } {
  return { from: to - days, to };
}

/** Issues an intermediate CA if `issuer` is set, and otherwise a self-signed leaf, as Helm's `genSelfSignedCert` does. */
export function issueOther(name: string, { from, to }: ReturnType<typeof lasting>, issuer?: Pair): Pair {
  const { key: own } = makeCa();
  const subjectDer = encodeName([{ type: "CN", value: name }]);
  const der = issueCertificate({
    serial: Uint8Array.of(1),
    subjectDer,
    issuerDer: issuer?.certificate.subjectDer ?? subjectDer,
    notBefore: now + from * day,
    notAfter: now + to * day,
    spkiDer: own.spkiDer,
    extensionsDer: [
      encodeBasicConstraints({ isCa: issuer !== undefined }),
      encodeSubjectAltNames([{ kind: "dns", value: name }]),
    ],
    issuerKey: issuer?.key ?? own,
  });
  return { certificate: parseCertificate(der), key: own };
}

export function clientPair(ca: Pair, name: string, to: number): Pair {
  return makeLeaf(ca, { ...lasting(365, to), names: [name], usages: ["clientAuth"] });
}

export function kubeconfig(ca: Pair, client: Pair): string {
  return `apiVersion: v1
kind: Config
clusters:
- cluster:
    certificate-authority-data: ${base64(crt(ca))}
    server: https://tenant.invalid:6443
  name: tenant
contexts:
- context:
    cluster: tenant
    user: admin
  name: admin@tenant
current-context: admin@tenant
users:
- name: admin
  user:
    client-certificate-data: ${base64(crt(client))}
    client-key-data: ${base64(key(client))}
`;
}

export function helm(release: string, namespace: string, labels: Strings = {}): Metadata {
  return {
    labels: { "app.kubernetes.io/managed-by": "Helm", "app.kubernetes.io/instance": release, ...labels },
    annotations: { "meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": namespace },
    manager: "helm",
  };
}

export function controlledBy(apiVersion: string, kind: string, name: string): readonly object[] {
  return [{ apiVersion, kind, name, uid: "00000000-0000-4000-8000-000000000001", controller: true }];
}

/** Builds an object. `type` is `API_VERSION KIND RESOURCE`, and `id` is `[NAMESPACE/]NAME`. */
export function object(
  type: string,
  id: string,
  { manager, spec, ...metadata }: Metadata & { readonly spec: object },
): Fixture {
  const [apiVersion = "", kind, resource] = type.split(" ");
  const [name = "", namespace] = id.split("/").toReversed();
  const prefix = `${apiVersion === "v1" ? "/api" : "/apis"}/${apiVersion}`;
  return {
    path: `${prefix}${namespace === undefined ? "" : `/namespaces/${namespace}`}/${resource}`,
    body: {
      apiVersion,
      kind,
      metadata: { name, ...(namespace !== undefined && { namespace }), ...metadata },
      ...spec,
    },
    ...(manager !== undefined && { manager }),
  };
}

export function secret(
  id: string,
  stringData: Strings,
  { type = "Opaque", ...metadata }: Metadata & { readonly type?: string } = {},
): Fixture {
  return object("v1 Secret secrets", id, { ...metadata, spec: { type, stringData } });
}

export function configMap(id: string, data: Strings, metadata: Metadata = {}): Fixture {
  return object("v1 ConfigMap configmaps", id, { ...metadata, spec: { data } });
}

interface WorkloadOptions {
  readonly labels: Strings;
  readonly kind?: "Deployment" | "DaemonSet";
  readonly secret?: string;
  readonly configMap?: string;
  readonly serves?: Pair;
  readonly isReady?: boolean;
}

/** Builds a workload and its running pod. */
export function workload(id: string, options: WorkloadOptions): readonly Fixture[] {
  const {
    labels,
    kind = "Deployment",
    secret: secretName,
    configMap: mapName,
    serves,
    isReady = true,
  } = options;
  const volumes = [
    ...(secretName === undefined ? [] : [{ name: "certs", secret: { secretName } }]),
    ...(mapName === undefined ? [] : [{ name: "roots", configMap: { name: mapName } }]),
  ];
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
  const spec = { containers: [{ name: "main", image: "image.invalid/main", volumeMounts }], volumes };
  const name = id.split("/")[1] ?? "";
  const isDeployment = kind === "Deployment";
  const pod = object("v1 Pod pods", `${id}-x7k2p`, {
    labels: { ...labels, ...(isDeployment && { "pod-template-hash": "5d9c" }) },
    ownerReferences: controlledBy(
      "apps/v1",
      isDeployment ? "ReplicaSet" : kind,
      isDeployment ? `${name}-5d9c` : name,
    ),
    spec: { spec },
  });
  const status = {
    phase: "Running",
    conditions: [{ type: "Ready", status: isReady ? "True" : "False" }],
    containerStatuses: [
      { name: "main", ready: isReady, restartCount: 0, image: "main", imageID: "", state: { running: {} } },
    ],
  };
  return [
    object(`apps/v1 ${kind} ${kind.toLowerCase()}s`, id, {
      labels,
      spec: { spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } } },
    }),
    { ...pod, status, ...(serves && { serves }) },
  ];
}

/** The Service is headless, so that the API server has no address to connect to. */
export function service(id: string, selector: Strings): Fixture {
  return object("v1 Service services", id, {
    spec: { spec: { clusterIP: "None", selector, ports: [{ port: 443, targetPort: 9443 }] } },
  });
}

function serviceRef(id: string): object {
  const [namespace, name] = id.split("/");
  return { namespace, name };
}

interface CallerOptions extends Metadata {
  readonly service: string;
  readonly trusts: Pair | null;
}

export function webhook(
  type: "Validating" | "Mutating",
  name: string,
  options: CallerOptions & {
    readonly entry: string;
    /** `RESOURCE[.GROUP]`. */
    readonly resource: string;
    readonly failurePolicy?: "Fail" | "Ignore";
    readonly selectors?: object;
  },
): Fixture {
  const {
    service: id,
    trusts,
    entry,
    resource: full,
    failurePolicy = "Fail",
    selectors,
    ...metadata
  } = options;
  const [resource = "", ...group] = full.split(".");
  const rule = {
    operations: ["CREATE", "UPDATE"],
    apiGroups: [resource === "*" ? "*" : group.join(".")],
    apiVersions: ["*"],
    resources: [resource],
  };
  const clientConfig = { service: serviceRef(id), ...(trusts && { caBundle: base64(crt(trusts)) }) };
  const webhooks = [
    {
      name: entry,
      clientConfig,
      rules: [rule],
      failurePolicy,
      sideEffects: "None",
      admissionReviewVersions: ["v1"],
      ...selectors,
    },
  ];
  const kind = `${type}WebhookConfiguration`;
  return object(`admissionregistration.k8s.io/v1 ${kind} ${kind.toLowerCase()}s`, name, {
    ...metadata,
    spec: { webhooks },
  });
}

/** Builds a CustomResourceDefinition. With `conversion`, it has two versions. */
export function crd(name: string, kind: string, conversion?: CallerOptions): Fixture {
  const [plural, ...group] = name.split(".");
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = (conversion ? ["v1beta1", "v1beta2"] : ["v1"]).map((version, index) => ({
    name: version,
    served: true,
    storage: index === 0,
    schema,
  }));
  const { service: id = "", trusts, ...metadata } = conversion ?? {};
  const clientConfig = { service: serviceRef(id), caBundle: trusts ? base64(crt(trusts)) : "" };
  const spec = {
    group: group.join("."),
    scope: "Namespaced",
    names: { plural, kind },
    versions,
    ...(conversion && {
      conversion: { strategy: "Webhook", webhook: { clientConfig, conversionReviewVersions: ["v1"] } },
    }),
  };
  return object("apiextensions.k8s.io/v1 CustomResourceDefinition customresourcedefinitions", name, {
    ...metadata,
    spec: { spec },
  });
}

/** Builds an APIService, which skips verification if it trusts no CA. */
export function apiService(name: string, { service: id, trusts, ...metadata }: CallerOptions): Fixture {
  const [version, ...group] = name.split(".");
  const spec = {
    group: group.join("."),
    version,
    groupPriorityMinimum: 100,
    versionPriority: 100,
    service: serviceRef(id),
    ...(trusts === null ? { insecureSkipTLSVerify: true } : { caBundle: base64(crt(trusts)) }),
  };
  return object("apiregistration.k8s.io/v1 APIService apiservices", name, { ...metadata, spec: { spec } });
}

/** Builds a cert-manager Certificate and the Secret that it issued. */
export function issuedByCertManager(
  id: string,
  secretName: string,
  leaf: Pair,
  ca: Pair,
): readonly Fixture[] {
  const [namespace, name = ""] = id.split("/");
  const { notBefore, notAfter } = leaf.certificate;
  const renewalTime = new Date(notAfter - (notAfter - notBefore) / 3).toISOString();
  return [
    object("cert-manager.io/v1 Certificate certificates", id, {
      spec: { spec: { secretName }, status: { renewalTime } },
    }),
    secret(`${namespace}/${secretName}`, tls(leaf, ca), {
      type: "kubernetes.io/tls",
      manager: "cert-manager-certificates-issuing",
      labels: { "controller.cert-manager.io/fao": "true" },
      annotations: { "cert-manager.io/certificate-name": name, "cert-manager.io/issuer-kind": "Issuer" },
    }),
  ];
}
