// Reported failures of certificates that no webhook serves, with each product's names, keys and labels.
import { createRequest } from "../../src/core/pki/csr.ts";
import { encodeSubjectAltNames } from "../../src/core/pki/extensions.ts";
import { encodeName } from "../../src/core/pki/names.ts";
import { encodePem } from "../../src/core/pki/pem.ts";
import { makeCa } from "../support/in-cluster-facts.ts";
import { type Case, type ExpectedFinding, saveAndDelete } from "./case.ts";
import {
  clientPair,
  configMap,
  controlledBy,
  crt,
  helm,
  issueOther,
  key,
  kubeconfig,
  lasting,
  object,
  secret,
  tls,
  workload,
} from "./objects.ts";

const expired = { code: "stored-certificate-expired", severity: "critical" } as const;
const expiring = { code: "stored-certificate-expiring", severity: "warning" } as const;

function etcdAdvice(id: string): readonly string[] {
  return [`perennial renew secret/${id}`];
}

const etcdClients: Case = {
  title: "9: the etcd client certificates of Calico, Cilium and Prometheus were not renewed with the nodes",
  objects(isBroken) {
    const ca = makeCa({ name: "etcd-ca" });
    const client = (to: number) => clientPair(ca, "kube-etcd-healthcheck-client", isBroken ? to : 300);
    const [calico, cilium, prometheus] = [client(-3), client(-2), client(10)];
    return [
      secret("kube-system/calico-etcd-secrets", {
        "etcd-ca": crt(ca),
        "etcd-cert": crt(calico),
        "etcd-key": key(calico),
      }),
      ...workload("kube-system/calico-node", {
        kind: "DaemonSet",
        labels: { "k8s-app": "calico-node" },
        secret: "calico-etcd-secrets",
      }),
      secret(
        "kube-system/cilium-etcd-secrets",
        { "etcd-client-ca.crt": crt(ca), "etcd-client.crt": crt(cilium), "etcd-client.key": key(cilium) },
        helm("cilium", "kube-system"),
      ),
      secret("monitoring/etcd-client-cert", {
        "ca.crt": crt(ca),
        "healthcheck-client.crt": crt(prometheus),
        "healthcheck-client.key": key(prometheus),
      }),
    ];
  },
  findings: [
    {
      ...expired,
      name: "secrets/kube-system/calico-etcd-secrets",
      owner: "calico",
      sentence: /in etcd-cert expired.*pod network.*used by daemonset\/kube-system\/calico-node/,
      advice: ["issued-once", ...etcdAdvice("kube-system/calico-etcd-secrets")],
    },
    {
      ...expired,
      name: "secrets/kube-system/cilium-etcd-secrets",
      owner: "cilium",
      advice: ["issued-once", ...etcdAdvice("kube-system/cilium-etcd-secrets")],
    },
    {
      ...expiring,
      name: "secrets/monitoring/etcd-client-cert",
      owner: null,
      advice: etcdAdvice("monitoring/etcd-client-cert"),
    },
  ],
};

const kubeletCsr: Case = {
  title: "11: nothing approves a kubelet's request for a serving certificate",
  objects(isBroken) {
    const addresses = [
      { type: "Hostname", address: "worker-1" },
      { type: "InternalIP", address: "192.0.2.11" },
    ];
    const der = createRequest({
      subjectDer: encodeName([
        { type: "O", value: "system:nodes" },
        { type: "CN", value: "system:node:worker-1" },
      ]),
      extensionsDer: [
        encodeSubjectAltNames([
          { kind: "dns", value: "worker-1" },
          { kind: "ip", value: "192.0.2.11" },
        ]),
      ],
      key: makeCa().key,
    });
    const spec = {
      signerName: "kubernetes.io/kubelet-serving",
      usages: ["digital signature", "server auth"],
      request: Buffer.from(encodePem("CERTIFICATE REQUEST", der)).toString("base64"),
    };
    const csr = object(
      "certificates.k8s.io/v1 CertificateSigningRequest certificatesigningrequests",
      "csr-8vx2k",
      { spec: { spec } },
    );
    return [
      { ...object("v1 Node nodes", "worker-1", { spec: {} }), status: { addresses } },
      ...(isBroken ? [{ ...csr, node: "worker-1" }] : []),
    ];
  },
  findings: [
    {
      code: "kubelet-csr-pending",
      severity: "warning",
      name: "kubelet-csrs",
      owner: null,
      sentence: /worker-1/,
      advice: ["perennial csr approve"],
    },
  ],
};

const istiod = workload("istio-system/istiod", { labels: { app: "istiod" } });
const restartIstio = ["kubectl -n istio-system rollout restart deployment -l app=istiod", "restart-mesh"];

function rootCopies(root: string) {
  return ["default", "istio-system", "shop"].map((namespace) =>
    configMap(
      `${namespace}/istio-ca-root-cert`,
      { "root-cert.pem": root },
      { labels: { "istio.io/config": "true" } },
    ),
  );
}

const istioRoot: Case = {
  title: "12: Istio's one-year root has expired, and every namespace has a copy",
  objects(isBroken) {
    const root = makeCa({ name: "cluster.local", ...lasting(365, isBroken ? -1 : 200) });
    return [
      secret(
        "istio-system/istio-ca-secret",
        {
          "ca-cert.pem": crt(root),
          "ca-key.pem": key(root),
          "cert-chain.pem": "",
          "root-cert.pem": crt(root),
        },
        { type: "istio.io/ca-root" },
      ),
      ...rootCopies(crt(root)),
      ...istiod,
    ];
  },
  findings: [
    {
      ...expired,
      name: "secrets/istio-system/istio-ca-secret",
      owner: "istio",
      sentence: /mutual TLS.*copied to 3 /,
      advice: ["keep-istio-root", ...restartIstio],
    },
  ],
};

const istioCacerts: Case = {
  title: "12: the intermediate CA in Istio's cacerts expires",
  objects(isBroken) {
    const root = makeCa({ name: "Root CA" });
    const ca = issueOther("Intermediate CA", lasting(730, isBroken ? 12 : 400), root);
    return [
      secret("istio-system/cacerts", {
        "ca-cert.pem": crt(ca),
        "ca-key.pem": key(ca),
        "cert-chain.pem": crt(ca, root),
        "root-cert.pem": crt(root),
      }),
      ...rootCopies(crt(root)),
      ...istiod,
    ];
  },
  findings: [
    {
      ...expiring,
      name: "secrets/istio-system/cacerts",
      owner: "istio-plugged-ca",
      sentence: /Intermediate CA/,
      advice: ["reissue-istio-ca", ...restartIstio],
    },
  ],
};

const linkerd: Case = {
  title: "13: Linkerd's issuer has expired, and so will the trust anchor that signed it",
  objects(isBroken) {
    const name = "root.linkerd.cluster.local";
    const [old, current] = [makeCa({ name, ...lasting(365, 9) }), makeCa({ name })];
    // The bundle has both anchors, and only the issuer shows which one is in use.
    const issuer = issueOther(
      "identity.linkerd.cluster.local",
      lasting(365, isBroken ? -1 : 300),
      isBroken ? old : current,
    );
    const labels = {
      "linkerd.io/control-plane-component": "identity",
      "linkerd.io/control-plane-ns": "linkerd",
    };
    return [
      secret(
        "linkerd/linkerd-identity-issuer",
        { "crt.pem": crt(issuer), "key.pem": key(issuer) },
        { labels },
      ),
      configMap("linkerd/linkerd-identity-trust-roots", { "ca-bundle.crt": crt(old, current) }, { labels }),
      ...workload("linkerd/linkerd-identity", {
        labels,
        secret: "linkerd-identity-issuer",
        configMap: "linkerd-identity-trust-roots",
      }),
    ];
  },
  findings: [
    {
      ...expired,
      name: "secrets/linkerd/linkerd-identity-issuer",
      owner: "linkerd-issuer",
      advice: [
        "repair-linkerd-webhooks-first",
        "linkerd upgrade --identity-issuer-certificate-file=FILE --identity-issuer-key-file=KEY | kubectl apply -f -",
        "kubectl -n linkerd rollout restart deployment/linkerd-identity",
      ],
    },
    {
      ...expiring,
      name: "configmaps/linkerd/linkerd-identity-trust-roots",
      owner: "linkerd-roots",
      advice: ["repair-linkerd-webhooks-first", "rotate-linkerd-root", "restart-mesh"],
    },
  ],
};

function tenantCa(name: string, owner: string): ExpectedFinding {
  return {
    ...expiring,
    name,
    owner,
    sentence: /is not expected to renew it/,
    advice: ["renew-tenant-ca"],
  };
}

const clusterApi: Case = {
  title: "14: the kubeconfigs of Cluster API have expired, with and without an owner",
  objects(isBroken) {
    const cluster = (name: string, kind: string, to: number) => {
      const ca = makeCa({ name: "kubernetes" });
      const metadata = {
        type: "cluster.x-k8s.io/secret",
        labels: { "cluster.x-k8s.io/cluster-name": name },
        ownerReferences: controlledBy("controlplane.cluster.x-k8s.io/v1beta1", kind, `${name}-control-plane`),
      };
      const etcd = makeCa({ name: "etcd-ca", to: isBroken && name === "prod" ? 20 : 3000 });
      return [
        secret(`fleet/${name}-ca`, tls(ca), metadata),
        secret(`fleet/${name}-etcd`, tls(etcd), metadata),
        secret(
          `fleet/${name}-kubeconfig`,
          { value: kubeconfig(ca, clientPair(ca, "kubernetes-admin", isBroken ? to : 200)) },
          metadata,
        ),
      ];
    };
    return [...cluster("prod", "KubeadmControlPlane", -4), ...cluster("edge", "RKE2ControlPlane", -2)];
  },
  findings: [
    {
      ...expired,
      name: "secrets/fleet/prod-kubeconfig",
      owner: "cluster-api fleet/prod",
      sentence: /has not renewed it on time/,
      advice: ["backup-before-deletion", saveAndDelete("kubectl -n fleet", "secret/prod-kubeconfig")],
    },
    {
      ...expired,
      name: "secrets/fleet/edge-kubeconfig",
      owner: "cluster-api-manual fleet/edge",
      advice: ["reissue-kubeconfig"],
    },
    tenantCa("secrets/fleet/prod-etcd", "cluster-api-manual fleet/prod"),
  ],
};

const kamaji: Case = {
  title: "15: Kamaji has not rotated a tenant's kubeconfig, and never rotates its CA",
  objects(isBroken) {
    const ca = makeCa({ name: "kubernetes" });
    const proxyCa = makeCa({ name: "front-proxy-ca", to: isBroken ? 20 : 3000 });
    const metadata = (component: string) => ({
      labels: {
        "kamaji.clastix.io/project": "kamaji",
        "kamaji.clastix.io/name": "k8s",
        "kamaji.clastix.io/component": component,
      },
      ownerReferences: controlledBy("kamaji.clastix.io/v1alpha1", "TenantControlPlane", "k8s"),
    });
    // Kamaji rotates one day ahead, so three days are no reason for a warning.
    const admin = clientPair(ca, "kubernetes-admin", isBroken ? -1 : 3);
    return [
      secret("tenants/k8s-ca", { ...tls(ca, ca), "ca.key": key(ca) }, metadata("ca")),
      secret(
        "tenants/k8s-front-proxy-ca-certificate",
        { "front-proxy-ca.crt": crt(proxyCa), "front-proxy-ca.key": key(proxyCa) },
        metadata("front-proxy-ca-certificate"),
      ),
      secret(
        "tenants/k8s-admin-kubeconfig",
        { "admin.conf": kubeconfig(ca, admin) },
        metadata("admin-kubeconfig"),
      ),
    ];
  },
  findings: [
    {
      ...expired,
      name: "secrets/tenants/k8s-admin-kubeconfig",
      owner: "kamaji TenantControlPlane/k8s",
      advice: [
        "kubectl -n tenants annotate secret/k8s-admin-kubeconfig certs.kamaji.clastix.io/rotate= --overwrite",
      ],
    },
    tenantCa("secrets/tenants/k8s-front-proxy-ca-certificate", "kamaji TenantControlPlane/k8s"),
  ],
};

const vcluster: Case = {
  title: "15: a virtual cluster has run for a year without renewing its certificates",
  objects(isBroken) {
    const ca = makeCa({ name: "kubernetes" });
    const admin = clientPair(ca, "kubernetes-super-admin", isBroken ? -1 : 200);
    const server = clientPair(ca, "kube-apiserver", isBroken ? -2 : 200);
    return [
      secret(
        "team/dev-certs",
        {
          "ca.crt": crt(ca),
          "ca.key": key(ca),
          "apiserver.crt": crt(server),
          "apiserver.key": key(server),
          "admin.conf": kubeconfig(ca, admin),
        },
        { labels: { app: "vcluster", "vcluster-name": "dev" } },
      ),
      secret("team/vc-dev", {
        config: kubeconfig(ca, admin),
        "certificate-authority": crt(ca),
        "client-certificate": crt(admin),
        "client-key": key(admin),
      }),
    ];
  },
  findings: ["dev-certs", "vc-dev"].map((name) => ({
    code: expired.code,
    severity: expired.severity,
    name: `secrets/team/${name}`,
    owner: "vcluster team/dev",
    advice: ["vcluster certs rotate dev -n team"],
  })),
};

export const storedCases: readonly Case[] = [
  etcdClients,
  kubeletCsr,
  istioRoot,
  istioCacerts,
  linkerd,
  clusterApi,
  kamaji,
  vcluster,
];
