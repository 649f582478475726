// English: findings about webhooks, aggregated APIs and the kubelets' CSRs.
import type { AffectedBackend, RejectedBackend } from "../../../core/model/checks/backend-findings.ts";
import { backendServerName } from "../../../core/model/cluster/in-cluster.ts";
import { formatDate, spanEn } from "../../time.ts";
import { inClusterTerms as terms } from "../in-cluster-terms/en.ts";
import { combineEffects, objectPath, otherCallers } from "../message-parts.ts";
import type { TopicWords } from "../topic.ts";
import type { Worded } from "../types.ts";

function effects(p: AffectedBackend, isFuture = false): string {
  return combineEffects(p.effects, terms.list)
    .map((effect) => terms.effect(effect, isFuture))
    .join(", and ");
}

function place(p: AffectedBackend): string {
  const others = otherCallers(p);
  return [
    `backend ${backendServerName(p.backend)}`,
    ...(p.secret === null ? [] : [`Secret ${objectPath(p.secret)}`]),
    ...(others.length === 0 ? [] : [`also called by ${terms.list(others)}`]),
  ].join(", ");
}

function ownerOf({ owner }: AffectedBackend): string {
  if (owner === null) return "no known controller renews the certificate";
  const name = `${owner.product}${owner.instance === null ? "" : ` (${owner.instance})`}`;
  return owner.role === "controller"
    ? `the certificate is managed by ${name}`
    : `the certificate was installed by ${name}, which does not renew it`;
}

function sentence(p: AffectedBackend, ...clauses: readonly string[]): string {
  return [...clauses, ownerOf(p), place(p)].join("; ");
}

function rejected({ params: p }: { readonly params: Worded<RejectedBackend> }): string {
  const isOutdatedBundle =
    p.cause === "bundle" && p.fault.code !== "untrusted" && p.fault.code !== "empty-bundle";
  return sentence(
    p,
    `${terms.fault(p.fault)}${isOutdatedBundle ? ", and the caBundle lacks the valid CA certificate from the Secret" : ""}`,
    p.isLatent
      ? `calls still succeed${p.seenIn === "secret" ? " because the pods have not loaded the current Secret" : ""}, but once the pods restart, ${effects(p, true)}`
      : effects(p),
    ...(p.seenIn === "pod" || p.isLatent ? [] : ["the certificate that the server presents was not checked"]),
  );
}

const certificateStates = {
  valid: "the serving certificate is valid, so it is not the cause",
  ignored: "the serving certificate is not the cause, because insecureSkipTLSVerify is set",
  unknown: "the certificate that the server presents could not be checked",
};

export const backendsWords = {
  findings: {
    "backend-certificate-expired": {
      meaning: "The serving certificate of a webhook or an aggregated API, or its CA, has expired.",
      message: rejected,
    },
    "backend-certificate-not-yet-valid": {
      meaning:
        "The certificate of a webhook or an aggregated API is not valid yet, which indicates a wrong clock.",
      message: rejected,
      actions: {
        "backend-compare-clocks":
          "do not renew the certificate; compare this machine's clock with those of the nodes",
      },
    },
    "backend-certificate-invalid": {
      meaning:
        "The certificate of a webhook or an aggregated API lacks the name of its Service, does not match its private key, or is not valid for a TLS server.",
      message: rejected,
    },
    "backend-bundle-mismatch": {
      meaning: "A `caBundle` is empty, or does not contain the CA that signed the serving certificate.",
      message: rejected,
    },
    "backend-certificate-expiring": {
      meaning:
        "The certificate of a webhook or an aggregated API expires within the time set by `--within`, and no controller is renewing it on time.",
      message: ({ params: p, at }) =>
        sentence(
          p,
          `the ${p.isCa ? "CA" : "serving"} certificate expires in ${spanEn(p.notAfter - at)}, on ${formatDate(p.notAfter)}${p.isOverdue ? ", and its automatic renewal is overdue" : ""}`,
          `after that, ${effects(p, true)}`,
        ),
    },
    "backend-pod-stale": {
      meaning: "A pod of a webhook or an aggregated API serves a certificate that its Secret no longer has.",
      message: ({ params: p }) => {
        const pods =
          p.pods.length === 1 ? `the pod ${terms.list(p.pods)} has` : `the pods ${terms.list(p.pods)} have`;
        const stale = `${pods} not loaded the current certificate from the Secret`;
        if (p.fault !== null) return sentence(p, `${stale}: ${terms.fault(p.fault)}`, effects(p));
        if (p.notAfter === null) return sentence(p, stale, "the old certificate is still accepted");
        return sentence(
          p,
          stale,
          `the old certificate expires on ${formatDate(p.notAfter)}`,
          `after that, ${effects(p, true)}`,
        );
      },
    },
    "backend-call-failed": {
      meaning:
        "A request to an aggregated API or a webhook failed, and no certificate is known to be the cause.",
      message: ({ params: p }) =>
        [
          `a request through the API server failed (${p.reason})`,
          effects(p),
          certificateStates[p.certificate],
          place(p),
        ].join("; "),
      actions: {
        "backend-front-proxy":
          "check the front-proxy-client certificate, with which the API server authenticates to the backend",
        "backend-allow-probes":
          "to check the certificates that the pods serve, use verify with the permission to create pods/portforward",
      },
    },
    "backend-unavailable": {
      meaning:
        "The Service of a webhook or an aggregated API does not exist, lacks the configured port, or has no Ready pod.",
      message: ({ params: p }) =>
        [
          {
            "service-missing": "the Service does not exist",
            "port-missing": `the Service has no port ${p.backend.port}`,
            "no-ready-pods": "the Service has no Ready pod",
          }[p.why],
          effects(p),
          place(p),
        ].join("; "),
      actions: {
        "backend-match-port": "add the port to the Service, or correct the port in the configuration",
        "backend-reinstall":
          "reinstall the product. Do not delete the CRD or disable its conversion, because either can lose data",
        "backend-reinstall-or-remove":
          "reinstall the product, or delete this configuration if the product was uninstalled",
      },
    },
    "backend-deadlocked": {
      meaning: "A webhook has no pod, and blocks the creation of its own pods.",
      message: ({ params: p }) =>
        [
          "the webhook has no pod, and cannot recover because it blocks the creation of its own pods",
          effects(p),
          place(p),
        ].join("; "),
    },
    "backend-secret-missing": {
      meaning:
        "A Secret that the pods of a webhook or an aggregated API require does not exist, so new pods cannot start.",
      message: ({ params: p }) =>
        [
          `new pods cannot start, because ${p.missing.length === 1 ? `the Secret ${terms.list(p.missing)} does` : `the Secrets ${terms.list(p.missing)} do`} not exist`,
          p.isLatent ? `once the current pods are gone, ${effects(p, true)}` : effects(p),
          place(p),
        ].join("; "),
    },
    "webhook-suspended": {
      meaning: "A repair with `--suspend-webhooks` has not restored a webhook's failure policy.",
      message: ({ params: { run, webhooks } }) =>
        `run ${run} set the failurePolicy of ${terms.list(webhooks.map(({ name }) => name))} to Ignore and has not restored it; if a call fails, the webhook is silently skipped`,
      actions: {
        "suspended-restore": "only if the run's journal is lost, restore the failure policy manually",
        "suspended-resume": "finish the run on the machine that started it",
      },
    },
    "kubelet-csr-pending": {
      meaning:
        "CSRs for kubelet serving certificates have been pending for at least 5 minutes, and pass the review.",
      message: ({ params: { nodes, since }, at }) =>
        `${nodes.length === 1 ? "the kubelet" : "the kubelets"} of ${terms.list(nodes)} requested a serving certificate ${spanEn(at - since)} ago, and Kubernetes does not approve such CSRs automatically; without a valid certificate, logs, exec and metrics fail`,
      actions: {
        "csrs-approve": "review and approve the requests",
      },
    },
    "kubelet-csr-unconfirmed": {
      meaning:
        "Despite `kubeletCsrs: auto`, a CSR needs manual approval, because no independent source confirms its names.",
      message: ({ params: { node, names } }) =>
        `the CSR of node ${node} is not approved automatically: neither the node's entry in the cluster file nor a valid, CA-signed serving certificate of the node has ${terms.list(names)}`,
      actions: {
        "csrs-confirm": "if these names belong to the node, approve the request",
      },
    },
    "kubelet-csr-rejected": {
      meaning:
        "A pending CSR for a kubelet serving certificate does not pass the review, so Perennial does not approve it.",
      message: ({ params: { username, objection, others } }) =>
        `the CSR from ${username} ${objection.code === "not-compared" ? "is pending" : "must not be approved"}: ${terms.objection(objection)}${others === 0 ? "" : `; ${others} more ${others === 1 ? "CSR" : "CSRs"} did not pass the review`}`,
    },
    "kubelet-client-csr-pending": {
      meaning:
        "kube-controller-manager has not approved a CSR for a kubelet client certificate within 5 minutes.",
      message: ({ params: { count, since }, at }) =>
        `${count === 1 ? "a CSR for a kubelet client certificate has" : `${count} CSRs for kubelet client certificates have`} been pending for ${count === 1 ? "" : "up to "}${spanEn(at - since)}, although kube-controller-manager normally approves such CSRs; a kubelet without a valid client certificate cannot reach the API server`,
      actions: {
        "csr-client-inspect":
          "check that kube-controller-manager is running and that RBAC allows the requester to get a node certificate",
      },
    },
  },
  actions: {
    "backend-repair": "review and run the repair",
    "backend-repair-suspending": (p: { readonly webhooks: readonly string[] }) =>
      `${terms.list(p.webhooks)} would reject the repair itself. If requests may skip that policy until the repair has finished, suspend it`,
    "backend-blocked": (p: { readonly names: readonly string[] }) =>
      `repair the webhook ${terms.list(p.names)} first, because it fails too and would reject this repair`,
    "backend-plan": "check whether Perennial can repair it",
    "backend-external":
      "the server does not run in a pod that a Service selects; replace its certificate on that server, and update the caBundle if the CA changes",
    "backend-show-caller": "show the configuration",
    "backend-read-log": "read the backend's log",
    "backend-describe": "find out why the pods are not Ready",
  },
} satisfies TopicWords;
