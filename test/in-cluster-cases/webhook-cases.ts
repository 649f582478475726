// Reported failures of admission webhooks, conversion webhooks and aggregated APIs, with each product's names, keys and labels.
import { makeCa, makeLeaf, type Pair } from "../support/in-cluster-facts.ts";
import { type Case, saveAndDelete } from "./case.ts";
import {
  apiService,
  controlledBy,
  crd,
  crt,
  type Fixture,
  helm,
  issuedByCertManager,
  issueOther,
  key,
  lasting,
  secret,
  service,
  tls,
  webhook,
  workload,
} from "./objects.ts";

const tlsType = { type: "kubernetes.io/tls" };

/** Issues the certificate of the Service `NAMESPACE/NAME`. */
function serving(ca: Pair, id: string, period: ReturnType<typeof lasting>): Pair {
  return makeLeaf(ca, { ...period, names: [`${id.split("/").toReversed().join(".")}.svc`] });
}

function backend(
  id: string,
  deployment: string,
  options: Parameters<typeof workload>[1],
): readonly Fixture[] {
  return [...workload(`${id.split("/")[0]}/${deployment}`, options), service(id, options.labels)];
}

const rancher: Case = {
  title: "1: Rancher's webhook has expired, and rejects its own Secret",
  objects(isBroken) {
    const id = "cattle-system/rancher-webhook";
    const ca = makeCa({ name: "dynamiclistener-ca" });
    const leaf = serving(ca, id, lasting(365, isBroken ? -2 : 200));
    const caller = { service: id, trusts: ca, entry: "rancher.cattle.io" };
    return [
      secret("cattle-system/cattle-webhook-ca", tls(ca), tlsType),
      secret("cattle-system/cattle-webhook-tls", tls(leaf), tlsType),
      ...backend(id, "rancher-webhook", { labels: { app: "rancher-webhook" }, serves: leaf }),
      webhook("Validating", "rancher.cattle.io", { ...caller, resource: "clusters.management.cattle.io" }),
      webhook("Mutating", "rancher.cattle.io", { ...caller, resource: "secrets" }),
    ];
  },
  findings: [
    {
      code: "backend-certificate-expired",
      severity: "critical",
      name: "webhook/rancher.cattle.io",
      owner: "rancher",
      sentence: /secrets/,
      advice: [
        "backup-before-deletion",
        saveAndDelete("kubectl", "mutatingwebhookconfiguration/rancher.cattle.io --ignore-not-found"),
        saveAndDelete("kubectl -n cattle-system", "secret cattle-webhook-tls"),
        "kubectl -n cattle-system delete pod -l app=rancher-webhook",
      ],
    },
  ],
};

const certgen: Case = {
  title: "2: the patch Job of ingress-nginx did not write the caBundle",
  objects(isBroken) {
    const id = "ingress-nginx/ingress-nginx-controller-admission";
    const ca = makeCa({ name: "nil1", to: 36_000 });
    const leaf = serving(ca, id, lasting(36_100, 36_000));
    const labels = { "app.kubernetes.io/name": "ingress-nginx", "app.kubernetes.io/component": "controller" };
    return [
      secret(
        "ingress-nginx/ingress-nginx-admission",
        { ca: crt(ca), cert: crt(leaf), key: key(leaf) },
        { manager: "kube-webhook-certgen" },
      ),
      ...backend(id, "ingress-nginx-controller", { labels, secret: "ingress-nginx-admission", serves: leaf }),
      webhook("Validating", "ingress-nginx-admission", {
        ...helm("ingress-nginx", "ingress-nginx"),
        service: id,
        trusts: isBroken ? null : ca,
        entry: "validate.nginx.ingress.kubernetes.io",
        resource: "ingresses.networking.k8s.io",
      }),
    ];
  },
  findings: [
    {
      code: "backend-bundle-mismatch",
      severity: "critical",
      name: "webhook/ingress-nginx-admission",
      owner: "certgen",
      sentence: /ingresses/,
      advice: ["certgen-keeps-secret", "perennial repair webhook/ingress-nginx-admission"],
    },
  ],
};

const genCa: Case = {
  title:
    "3: Helm rendered a new CA for the AWS load balancer controller, whose pod keeps the old certificate",
  objects(isBroken) {
    const id = "kube-system/aws-load-balancer-webhook-service";
    const name = "aws-load-balancer-controller";
    const [ca, oldCa] = [makeCa({ name: `${name}-ca` }), makeCa({ name: `${name}-ca` })];
    const leaf = serving(ca, id, lasting(3000, 2990));
    const serves = isBroken ? serving(oldCa, id, lasting(3000, 2900)) : leaf;
    const labels = { "app.kubernetes.io/name": name };
    const release = helm(name, "kube-system", labels);
    const objectSelector = {
      matchExpressions: [{ key: "app.kubernetes.io/name", operator: "NotIn", values: [name] }],
    };
    return [
      secret("kube-system/aws-load-balancer-tls", tls(leaf, ca), { ...release, ...tlsType }),
      ...backend(id, name, { labels, secret: "aws-load-balancer-tls", serves }),
      webhook("Mutating", "aws-load-balancer-webhook", {
        ...release,
        service: id,
        trusts: ca,
        entry: "mservice.elbv2.k8s.aws",
        resource: "services",
        selectors: { objectSelector },
      }),
    ];
  },
  findings: [
    {
      code: "backend-pod-stale",
      severity: "critical",
      name: "webhook/aws-load-balancer-webhook",
      owner: "helm aws-load-balancer-controller",
      advice: ["perennial repair webhook/aws-load-balancer-webhook"],
    },
  ],
};

const datashim: Case = {
  title: "4: the one-month certificate of Datashim has expired, and no pod can be created",
  objects(isBroken) {
    const id = "dlf/webhook-server";
    const ca = makeCa({ name: "Admission Controller Webhook CA" });
    // A certificate of one month is always due, so the healthy variant has been repaired.
    const leaf = serving(ca, id, isBroken ? lasting(30, -1) : lasting(365, 360));
    return [
      secret("dlf/webhook-server-tls", tls(leaf), { ...tlsType, manager: "kubectl-create" }),
      ...backend(id, "dataset-operator", {
        labels: { name: "dataset-operator" },
        secret: "webhook-server-tls",
        serves: leaf,
      }),
      webhook("Mutating", "dlf-mutating-webhook-cfg", {
        service: id,
        trusts: ca,
        entry: "webhook-server.dlf.svc",
        resource: "pods",
      }),
    ];
  },
  findings: [
    {
      code: "backend-certificate-expired",
      severity: "critical",
      name: "webhook/dlf-mutating-webhook-cfg",
      owner: "datashim",
      sentence: /pods/,
      advice: ["issued-once", "perennial repair webhook/dlf-mutating-webhook-cfg --suspend-webhooks"],
    },
  ],
};

const percona: Case = {
  title: "4: Percona's operator reuses the expired Secret that it created",
  objects(isBroken) {
    const id = "pxc/percona-xtradb-cluster-operator";
    const ca = makeCa({ name: "Root CA" });
    const leaf = serving(ca, id, lasting(90, isBroken ? -5 : 80));
    const labels = { "app.kubernetes.io/name": "percona-xtradb-cluster-operator" };
    return [
      secret("pxc/pxc-webhook-ssl", tls(leaf, ca)),
      ...backend(id, "percona-xtradb-cluster-operator", { labels, serves: leaf }),
      webhook("Validating", "percona-xtradbcluster-webhook", {
        ownerReferences: controlledBy("apps/v1", "Deployment", "percona-xtradb-cluster-operator"),
        service: id,
        trusts: ca,
        entry: "validationwebhook.pxc.percona.com",
        resource: "perconaxtradbclusters.pxc.percona.com",
      }),
    ];
  },
  findings: [
    {
      code: "backend-certificate-expired",
      severity: "critical",
      name: "webhook/percona-xtradbcluster-webhook",
      owner: "percona",
      advice: ["issued-once", "perennial repair webhook/percona-xtradbcluster-webhook"],
    },
  ],
};

const s2i: Case = {
  title: "4: the certificate that KubeSphere S2I ships has expired",
  objects(isBroken) {
    const namespace = "kubesphere-devops-system";
    const id = `${namespace}/webhook-server-service`;
    const ca = makeCa({ name: "webhook-ca" });
    const leaf = serving(ca, id, lasting(1000, isBroken ? -100 : 700));
    return [
      secret(
        `${namespace}/s2i-webhook-server-cert`,
        { ...tls(leaf), caBundle: crt(ca) },
        helm("devops", namespace),
      ),
      ...backend(id, "s2ioperator", {
        labels: { "control-plane": "s2i-controller-manager" },
        secret: "s2i-webhook-server-cert",
        serves: leaf,
      }),
      webhook("Validating", "validating-webhook-configuration", {
        service: id,
        trusts: ca,
        entry: "vs2ibuilder.kb.io",
        resource: "s2ibuilders.devops.kubesphere.io",
      }),
    ];
  },
  findings: [
    {
      code: "backend-certificate-expired",
      severity: "critical",
      name: "webhook/validating-webhook-configuration",
      owner: "kubesphere-s2i",
      advice: ["issued-once", "perennial repair webhook/validating-webhook-configuration"],
    },
  ],
};

const certManagerWebhook: Case = {
  title: "5: cert-manager's webhook serves an expired certificate from memory",
  objects(isBroken) {
    const id = "cert-manager/cert-manager-webhook";
    const ca = makeCa({ name: "cert-manager-webhook-ca", ...lasting(365, 200) });
    const labels = (name: string) => ({
      "app.kubernetes.io/name": name,
      "app.kubernetes.io/component": name,
    });
    const release = helm("cert-manager", "cert-manager");
    return [
      secret("cert-manager/cert-manager-webhook-ca", tls(ca, ca), {
        annotations: { "cert-manager.io/allow-direct-injection": "true" },
      }),
      ...workload("cert-manager/cert-manager-cainjector", { labels: labels("cainjector") }),
      ...backend(id, "cert-manager-webhook", {
        labels: labels("webhook"),
        serves: serving(ca, id, lasting(7, isBroken ? -1 : 4)),
      }),
      webhook("Validating", "cert-manager-webhook", {
        ...release,
        annotations: {
          ...release.annotations,
          "cert-manager.io/inject-ca-from-secret": "cert-manager/cert-manager-webhook-ca",
        },
        service: id,
        trusts: ca,
        entry: "webhook.cert-manager.io",
        resource: "certificates.cert-manager.io",
      }),
    ];
  },
  findings: [
    {
      code: "backend-certificate-expired",
      severity: "critical",
      name: "webhook/cert-manager-webhook",
      owner: "cert-manager-webhook cert-manager/cert-manager-webhook-ca",
      advice: [
        "kubectl -n cert-manager rollout restart deployment -l 'app.kubernetes.io/name in (webhook,cainjector)'",
        "backup-before-deletion",
        saveAndDelete("kubectl -n cert-manager", "secret/cert-manager-webhook-ca"),
      ],
    },
  ],
};

/** Builds Cluster API's conversion webhook, with the days that are left for the stored and the served certificate. */
function conversionWebhook(storedDays: number, servedDays: number): readonly Fixture[] {
  const id = "capi-system/capi-webhook-service";
  const ca = makeCa();
  const leaf = serving(ca, id, lasting(90, storedDays));
  const serves = servedDays === storedDays ? leaf : serving(ca, id, lasting(90, servedDays));
  return [
    ...issuedByCertManager("capi-system/capi-serving-cert", "capi-webhook-service-cert", leaf, ca),
    ...backend(id, "capi-controller-manager", {
      labels: { "cluster.x-k8s.io/provider": "cluster-api" },
      secret: "capi-webhook-service-cert",
      serves,
    }),
    crd("machines.cluster.x-k8s.io", "Machine", {
      annotations: { "cert-manager.io/inject-ca-from": "capi-system/capi-serving-cert" },
      service: id,
      trusts: ca,
    }),
  ];
}

const notReloaded: Case = {
  title: "6: a conversion webhook has not loaded the certificate that cert-manager renewed",
  objects: (isBroken) => conversionWebhook(55, isBroken ? -5 : 55),
  findings: [
    {
      code: "backend-pod-stale",
      severity: "critical",
      name: "crd/machines.cluster.x-k8s.io",
      owner: "cert-manager capi-system/capi-serving-cert",
      advice: ["perennial repair crd/machines.cluster.x-k8s.io"],
    },
  ],
};

const notRenewed: Case = {
  title: "6: cert-manager has not renewed the certificate of a conversion webhook",
  objects: (isBroken) => (isBroken ? conversionWebhook(10, 10) : conversionWebhook(29.5, 29.5)),
  findings: [
    {
      code: "backend-certificate-expiring",
      severity: "warning",
      name: "crd/machines.cluster.x-k8s.io",
      owner: "cert-manager capi-system/capi-serving-cert",
      advice: [
        "cert-manager-uninstalled",
        "kubectl -n capi-system describe certificates.cert-manager.io/capi-serving-cert",
        "cmctl renew -n capi-system capi-serving-cert",
        "kubectl -n capi-system rollout restart deployment/capi-controller-manager",
      ],
    },
  ],
};

const gatekeeper: Case = {
  title: "7: Gatekeeper's certificate has expired, so its policies are skipped",
  objects(isBroken) {
    const id = "gatekeeper-system/gatekeeper-webhook-service";
    const ca = makeCa({ name: "gatekeeper-ca" });
    const leaf = serving(ca, id, lasting(365, isBroken ? -3 : 120));
    const system = { "gatekeeper.sh/system": "yes" };
    const release = helm("gatekeeper", "gatekeeper-system", system);
    return [
      secret(
        "gatekeeper-system/gatekeeper-webhook-server-cert",
        { ...tls(leaf, ca), "ca.key": key(ca) },
        release,
      ),
      ...backend(id, "gatekeeper-controller-manager", {
        labels: { ...system, "gatekeeper.sh/operation": "webhook" },
        secret: "gatekeeper-webhook-server-cert",
        serves: leaf,
      }),
      webhook("Validating", "gatekeeper-validating-webhook-configuration", {
        ...release,
        service: id,
        trusts: ca,
        entry: "validation.gatekeeper.sh",
        resource: "*",
        failurePolicy: "Ignore",
      }),
    ];
  },
  findings: [
    {
      code: "backend-certificate-expired",
      severity: "warning",
      name: "webhook/gatekeeper-validating-webhook-configuration",
      owner: "gatekeeper",
      advice: ["kubectl -n gatekeeper-system rollout restart deployment/gatekeeper-controller-manager"],
    },
  ],
};

const kyverno: Case = {
  title: "7: Kyverno's CA has expired",
  objects(isBroken) {
    const id = "kyverno/kyverno-svc";
    // Kyverno renews 15 days ahead, so 20 days are no reason for a warning.
    const ca = makeCa({ name: "*.kyverno.svc", ...lasting(365, isBroken ? -1 : 20) });
    const leaf = serving(ca, id, lasting(150, 20));
    const managed = { ...tlsType, labels: { "cert.kyverno.io/managed-by": "kyverno" } };
    const namespaceSelector = {
      matchExpressions: [{ key: "kubernetes.io/metadata.name", operator: "NotIn", values: ["kyverno"] }],
    };
    return [
      secret("kyverno/kyverno-svc.kyverno.svc.kyverno-tls-ca", tls(ca), managed),
      secret("kyverno/kyverno-svc.kyverno.svc.kyverno-tls-pair", tls(leaf), managed),
      ...backend(id, "kyverno-admission-controller", {
        labels: { "app.kubernetes.io/component": "admission-controller" },
        serves: leaf,
      }),
      webhook("Validating", "kyverno-resource-validating-webhook-cfg", {
        labels: { "webhook.kyverno.io/managed-by": "kyverno" },
        service: id,
        trusts: ca,
        entry: "validate.kyverno.svc-fail",
        resource: "pods",
        selectors: { namespaceSelector },
      }),
    ];
  },
  findings: [
    {
      code: "backend-certificate-expired",
      severity: "critical",
      name: "webhook/kyverno-resource-validating-webhook-cfg",
      owner: "kyverno",
      advice: [
        "backup-before-deletion",
        saveAndDelete(
          "kubectl -n kyverno",
          "secret kyverno-svc.kyverno.svc.kyverno-tls-ca kyverno-svc.kyverno.svc.kyverno-tls-pair --ignore-not-found",
        ),
        "kubectl -n kyverno rollout restart deployment/kyverno-admission-controller",
      ],
    },
  ],
};

const metricsApi = "v1beta1.metrics.k8s.io";
const metricsService = "kube-system/metrics-server";

const metricsServer: Case = {
  title: "8: Helm reuses the expired certificate of metrics-server",
  objects(isBroken) {
    const pair = issueOther("metrics-server.kube-system.svc", lasting(365, isBroken ? -7 : 100));
    const labels = { "app.kubernetes.io/name": "metrics-server" };
    const release = helm("metrics-server", "kube-system", labels);
    return [
      secret(metricsService, tls(pair), release),
      ...backend(metricsService, "metrics-server", { labels, secret: "metrics-server", serves: pair }),
      apiService(metricsApi, { ...release, service: metricsService, trusts: pair }),
    ];
  },
  findings: [
    {
      code: "backend-certificate-expired",
      severity: "critical",
      name: `apiservice/${metricsApi}`,
      owner: "helm metrics-server",
      advice: ["update-installer-source", `perennial repair apiservice/${metricsApi}`],
    },
  ],
};

// A kubeconfig gives no access to a kubelet's certificate, so only the effect is visible. test/cli/kubelet-serving.test.ts covers
// the file on the node.
const selfSignedKubelet: Case = {
  title: "10: metrics-server is not Ready, because it cannot verify the self-signed certificates of kubelets",
  objects(isBroken) {
    const labels = { "k8s-app": "metrics-server" };
    // The API server does not verify this certificate, so its expiry is harmless.
    const serves = issueOther("localhost", lasting(365, -30));
    return [
      ...backend(metricsService, "metrics-server", { labels, serves, isReady: !isBroken }),
      apiService(metricsApi, { labels, service: metricsService, trusts: null }),
    ];
  },
  findings: [
    {
      code: "backend-unavailable",
      severity: "critical",
      name: `apiservice/${metricsApi}`,
      owner: "metrics-server",
      advice: [
        "kubectl -n kube-system logs deployment/metrics-server --tail=20",
        "kubectl -n kube-system describe deployment/metrics-server",
      ],
    },
  ],
};

const linkerdInjector: Case = {
  title: "13: Linkerd's proxy injector has expired, so pods start without a proxy",
  objects(isBroken) {
    const id = "linkerd/linkerd-proxy-injector";
    const pair = issueOther("linkerd-proxy-injector.linkerd.svc", lasting(365, isBroken ? -1 : 100));
    const labels = {
      "linkerd.io/control-plane-component": "proxy-injector",
      "linkerd.io/control-plane-ns": "linkerd",
    };
    return [
      secret(`${id}-k8s-tls`, tls(pair), { ...tlsType, labels }),
      ...backend(id, "linkerd-proxy-injector", {
        labels,
        secret: "linkerd-proxy-injector-k8s-tls",
        serves: pair,
      }),
      webhook("Mutating", "linkerd-proxy-injector-webhook-config", {
        labels,
        service: id,
        trusts: pair,
        entry: "linkerd-proxy-injector.linkerd.io",
        resource: "pods",
        failurePolicy: "Ignore",
      }),
    ];
  },
  findings: [
    {
      code: "backend-certificate-expired",
      severity: "warning",
      name: "webhook/linkerd-proxy-injector-webhook-config",
      owner: "linkerd-webhook",
      advice: ["linkerd-upgrade-renews", "perennial repair webhook/linkerd-proxy-injector-webhook-config"],
    },
  ],
};

export const webhookCases: readonly Case[] = [
  rancher,
  certgen,
  genCa,
  datashim,
  percona,
  s2i,
  certManagerWebhook,
  notReloaded,
  notRenewed,
  gatekeeper,
  kyverno,
  metricsServer,
  selfSignedKubelet,
  linkerdInjector,
];
