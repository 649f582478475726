// The procedure of each owner of a certificate inside a cluster, as ordered advice (ADR 0033).
import type { OwnerId } from "../../../core/checks/in-cluster/owner-table.ts";
import type { ObjectName } from "../../../core/model/cluster/api-object.ts";
import type { BackendAddress, CallerRef, CertificateOwner } from "../../../core/model/cluster/in-cluster.ts";
import type { AdvisedWorkload } from "../../../core/model/cluster/workload.ts";
import { kubectlCommand, saveAndDeleteCommand } from "../../commands/kubectl-in-cluster.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { remoteTool, type Tool } from "../../tool-command.ts";
import { type Action, note, onControlPlane, run, when } from "../action.ts";
import { restartWithKubectl } from "../remedies/advice.ts";

/** A certificate that needs its owner's attention. An `owned` refusal has this shape. */
export interface OwnedCertificate {
  readonly owner: CertificateOwner;
  /** The Secret or ConfigMap with the certificate, if it is known. */
  readonly secret: ObjectName | null;
  /** The workloads that load the certificate. */
  readonly workloads: readonly AdvisedWorkload[];
  /** null if the certificate does not belong to a backend. */
  readonly address: BackendAddress | null;
  readonly callers?: readonly CallerRef[];
  /** What has to change. The default is `certificate`. */
  readonly cause?: "certificate" | "bundle" | "stale-pod";
  /** True if the certificate to replace is a CA. */
  readonly isCa?: boolean;
  /** True if calls still succeed, and will fail once the pods load the Secret. */
  readonly isLatent?: boolean;
}

interface Context extends OwnedCertificate {
  readonly tool: Tool;
  /** The namespace of the Secret or the Service. */
  readonly namespace: string | null;
  /** Builds a kubectl command in that namespace. */
  readonly kubectl: (...args: readonly string[]) => string;
}

type Procedure = (context: Context) => readonly Action[];

/** Splits `NAMESPACE/NAME`. */
function splitInstance({ owner, namespace }: Context): readonly [namespace: string, name: string] {
  const [first = "", second] = (owner.instance ?? "").split("/");
  return second === undefined ? [namespace ?? "", first] : [first, second];
}

function restart(code: "restart-owner" | "restart-to-load", { workloads, tool }: Context): readonly Action[] {
  return restartWithKubectl(code, workloads, tool);
}

/** Restarts the owner's pods, which are found by their label if the workloads are unknown. */
function restartOwner(context: Context, selector: string): readonly Action[] {
  const known = restart("restart-owner", context);
  return known.length > 0
    ? known
    : [run("restart-owner", context.kubectl("rollout", "restart", "deployment", "-l", selector))];
}

const certManager: Procedure = (context) => {
  const { tool, cause, isCa, address } = context;
  const [namespace, name] = splitInstance(context);
  if (cause === "bundle") return cainjector(context);
  const cmctl = ["cmctl", "renew", ...tool.kubectlOptions, "-n", namespace, name].map(shellQuote).join(" ");
  return [
    ...when(address !== null, note("cert-manager-uninstalled")),
    run(
      "describe-certificate",
      kubectlCommand(tool, namespace, ["describe", `certificates.cert-manager.io/${name}`]),
    ),
    ...when(isCa, note("renew-issuer-first")),
    run("trigger-cert-manager", cmctl, { isBackend: address !== null }),
    ...restart("restart-to-load", context),
  ];
};

const cainjector: Procedure = ({ tool }) => [
  note("cert-manager-uninstalled"),
  run(
    "check-cainjector",
    kubectlCommand(tool, null, ["get", "pods", "-A", "-l", "app.kubernetes.io/component=cainjector"]),
  ),
];

const certManagerWebhook: Procedure = (context) => {
  const [namespace, name] = splitInstance(context);
  const kubectl = (...args: readonly string[]): string => kubectlCommand(context.tool, namespace, args);
  const selector = "app.kubernetes.io/name in (webhook,cainjector)";
  return [
    run("restart-cert-manager", kubectl("rollout", "restart", "deployment", "-l", selector)),
    note("backup-before-deletion"),
    run("delete-cert-manager-ca", saveAndDeleteCommand(context.tool, namespace, [`secret/${name}`])),
  ];
};

const rancher: Procedure = ({ tool, namespace, kubectl, isCa }) => [
  note("backup-before-deletion"),
  run(
    "delete-rancher-configuration",
    saveAndDeleteCommand(tool, null, [
      "mutatingwebhookconfiguration/rancher.cattle.io",
      "--ignore-not-found",
    ]),
  ),
  run(
    "delete-regenerated-secret",
    saveAndDeleteCommand(tool, namespace, [
      "secret",
      "cattle-webhook-tls",
      ...(isCa === true ? ["cattle-webhook-ca"] : []),
    ]),
  ),
  run("restart-owner", kubectl("delete", "pod", "-l", "app=rancher-webhook")),
];

const longhorn: Procedure = (context) => {
  const { tool, namespace, kubectl, isCa, cause } = context;
  const names = ["longhorn-webhook-tls", ...(isCa === true ? ["longhorn-webhook-ca"] : [])];
  const known = restart("restart-owner", context);
  return [
    ...when(
      cause !== "bundle",
      note("backup-before-deletion"),
      run("delete-regenerated-secret", saveAndDeleteCommand(tool, namespace, ["secret", ...names])),
    ),
    ...(known.length > 0
      ? known
      : [run("restart-owner", kubectl("rollout", "restart", "daemonset/longhorn-manager"))]),
  ];
};

/** The operator renews whatever is due when it starts, and the servers reload their certificates. */
function throughOperator(selector: string): Procedure {
  return ({ kubectl }) => [
    run("read-operator-log", kubectl("logs", "-l", selector, "--tail=50")),
    run("restart-operator", kubectl("rollout", "restart", "deployment", "-l", selector)),
  ];
}

const cloudNativePg = "app.kubernetes.io/name=cloudnative-pg";

/** The operator runs in another namespace than the database, whose pods must not be restarted. */
const cloudNativePgCluster: Procedure = ({ tool, owner, kubectl }) => [
  run("find-database-operator", kubectlCommand(tool, null, ["get", "pods", "-A", "-l", cloudNativePg])),
  run(
    "describe-database",
    kubectl("describe", (owner.instance ?? "cluster/").toLowerCase().replace("/", ".postgresql.cnpg.io/")),
  ),
];

const kyverno: Procedure = (context) => {
  const { address, secret, tool, namespace } = context;
  const service =
    address?.kind === "service"
      ? `${address.name}.${address.namespace}.svc`
      : (secret?.name.replace(/\.kyverno-tls-(?:ca|pair)$/, "") ?? "kyverno-svc.kyverno.svc");
  const names = ["ca", "pair"].map((part) => `${service}.kyverno-tls-${part}`);
  return [
    note("backup-before-deletion"),
    run(
      "delete-ca-and-pair",
      saveAndDeleteCommand(tool, namespace, ["secret", ...names, "--ignore-not-found"]),
    ),
    ...restartOwner(context, "app.kubernetes.io/component in (admission-controller,cleanup-controller)"),
  ];
};

/** The ConfigMap with Istio's root is in every namespace, so its namespace does not locate istiod. */
function restartIstiod({ tool, secret, namespace }: Context): Action {
  const home = secret?.resource === "configmaps" ? "istio-system" : namespace;
  return run(
    "restart-istiod",
    kubectlCommand(tool, home, ["rollout", "restart", "deployment", "-l", "app=istiod"]),
  );
}

const linkerdIssuer: Procedure = ({ tool, kubectl }) => {
  const linkerd = ["linkerd", ...tool.kubectlOptions.map(shellQuote), "upgrade"].join(" ");
  const files = "--identity-issuer-certificate-file=FILE --identity-issuer-key-file=KEY";
  return [
    note("repair-linkerd-webhooks-first"),
    run(
      "upgrade-linkerd-issuer",
      `${linkerd} ${files} | ${kubectlCommand(tool, null, ["apply", "-f", "-"])}`,
    ),
    run("restart-to-load", kubectl("rollout", "restart", "deployment/linkerd-identity")),
  ];
};

/** A new CA key would lock out the nodes of the cluster that the CA belongs to. */
const renewTenantCa: Procedure = () => [note("renew-tenant-ca")];

function forLeaf(procedure: Procedure): Procedure {
  return (context) => (context.isCa === true ? renewTenantCa : procedure)(context);
}

const issuedOnce: Procedure = ({ owner: { product } }) => [note("issued-once", { product })];

const updateSource: Procedure = ({ owner: { product, instance } }) => [
  note("update-installer-source", { product, instance }),
];

const throughController: Procedure = (context) => [
  note("renew-through-controller", { instance: context.owner.instance }),
  ...restart("restart-to-load", context),
];

const procedures: Readonly<Record<OwnerId, Procedure>> = {
  "cert-manager-webhook": certManagerWebhook,
  "cert-manager": certManager,
  cainjector: (context) =>
    context.cause === "bundle"
      ? cainjector(context)
      : [
          note("cert-manager-uninstalled"),
          note("replace-injected-secret"),
          ...restart("restart-to-load", context),
        ],
  rancher,
  longhorn,
  dynamiclistener: throughController,
  kubevirt: throughOperator("kubevirt.io=virt-operator"),
  "cloudnative-pg-webhook": throughOperator(cloudNativePg),
  "cloudnative-pg": cloudNativePgCluster,
  gatekeeper: (context) => restartOwner(context, "gatekeeper.sh/operation=webhook"),
  kyverno,
  "istio-plugged-ca": (context) => [note("reissue-istio-ca"), restartIstiod(context), note("restart-mesh")],
  istio: (context) => [note("keep-istio-root"), restartIstiod(context), note("restart-mesh")],
  istiod: (context) => [...when(context.isCa, note("keep-istio-root")), restartIstiod(context)],
  "linkerd-issuer": linkerdIssuer,
  "linkerd-roots": () => [
    note("repair-linkerd-webhooks-first"),
    note("rotate-linkerd-root"),
    note("restart-mesh"),
  ],
  "linkerd-webhook": () => [note("linkerd-upgrade-renews")],
  kamaji: forLeaf(({ kubectl, secret }) => [
    run(
      "annotate-kamaji-secret",
      kubectl("annotate", `secret/${secret?.name ?? ""}`, "certs.kamaji.clastix.io/rotate=", "--overwrite"),
    ),
  ]),
  vcluster: forLeaf((context) => {
    const [namespace, name] = splitInstance(context);
    // vcluster has --context, but takes the kubeconfig only from the environment.
    const { kubectlOptions: options } = context.tool;
    const valueOf = (flag: string) => options.find((_, index) => options[index - 1] === flag);
    const [kubeconfig, kubeContext] = [valueOf(flags.kubeconfig), valueOf(flags.context)];
    const words = [
      "vcluster",
      "certs",
      "rotate",
      name,
      "-n",
      namespace,
      ...(kubeContext === undefined ? [] : [flags.context, kubeContext]),
    ];
    const environment = kubeconfig === undefined ? "" : `KUBECONFIG=${shellQuote(kubeconfig)} `;
    return [run("rotate-vcluster", environment + words.map(shellQuote).join(" "))];
  }),
  "cluster-api": forLeaf(({ tool, namespace, secret }) => [
    note("backup-before-deletion"),
    run("delete-owned-kubeconfig", saveAndDeleteCommand(tool, namespace, [`secret/${secret?.name ?? ""}`])),
  ]),
  "cluster-api-manual": forLeaf(({ owner }) => [
    note("reissue-kubeconfig", { ca: `${owner.instance ?? ""}-ca` }),
  ]),
  calico: issuedOnce,
  cilium: issuedOnce,
  certgen: () => [note("certgen-keeps-secret")],
  datashim: issuedOnce,
  percona: issuedOnce,
  "kubesphere-s2i": issuedOnce,
  "metrics-server": (context) => [
    onControlPlane(run("check-front-proxy-client", remoteTool("check"))),
    ...restart("restart-owner", context),
  ],
  "openshift-service-ca": throughController,
  olm: throughController,
  openshift: throughController,
  keda: throughController,
  metallb: throughController,
  "external-secrets": throughController,
  knative: throughController,
  "addon-manager": throughController,
  controller: throughController,
  operator: ({ owner: { instance } }) => [
    note("renew-through-operator", { instance }),
    note("release-from-operator"),
  ],
  "argo-cd": updateSource,
  flux: updateSource,
  helm: updateSource,
};

/**
 * Returns the steps that make an owner replace its certificate, in order. For an `installer` of a backend's certificate, which
 * `renew` repairs, it returns only what the operator has to know about that installer.
 */
export function ownerActions(certificate: OwnedCertificate, tool: Tool): readonly Action[] {
  const { owner, secret, address, cause } = certificate;
  const namespace = secret?.namespace ?? (address?.kind === "service" ? address.namespace : null);
  const kubectl = (...args: readonly string[]): string => kubectlCommand(tool, namespace, args);
  const context = { ...certificate, tool, namespace, kubectl };
  if (cause === "stale-pod") return restart("restart-to-load", context);
  const table: Readonly<Partial<Record<string, Procedure>>> = procedures;
  const actions = (table[owner.id] ?? procedures.controller)(context);
  if (certificate.isLatent !== true || owner.role !== "controller") return actions;
  // The owner may write the same bad certificate again. Once the Secret is in order, the check advises the restart.
  return [note("repair-keep-pods"), ...actions.filter(({ code }) => code !== "restart-to-load")];
}

/** Returns the advice for a backend without Ready pods, if its product has a common cause that involves a certificate. */
export function ownerOutageActions(
  { owner, workloads }: { readonly owner: CertificateOwner | null } & Pick<OwnedCertificate, "workloads">,
  tool: Tool,
): readonly Action[] {
  // metrics-server is Ready only after it has scraped a kubelet.
  if (owner?.id !== ("metrics-server" satisfies OwnerId)) return [];
  return workloads.map(({ kind, namespace, name }) =>
    run("check-kubelet-scrapes", kubectlCommand(tool, namespace, ["logs", `${kind}/${name}`, "--tail=20"])),
  );
}
