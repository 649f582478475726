// Advice for findings about access to the API, and certificates in Secrets and ConfigMaps.
import type {
  AccessFailure,
  AccessRole,
  StoredCertificate,
} from "../../../core/model/checks/stored-finding.ts";
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import { assertNever } from "../../../core/model/errors.ts";
import { hasReason } from "../../../core/model/reason.ts";
import { kubectlCommand } from "../../commands/kubectl-in-cluster.ts";
import { remoteTool, type Tool } from "../../tool-command.ts";
import { type Action, note, onControlPlane, run, when } from "../action.ts";
import { ownerActions } from "../owners/advice.ts";
import { reissueSecret } from "../reissue/advice.ts";
import { restartWithKubectl } from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function adviseAccess(role: AccessRole): readonly Action[] {
  const onNode = onControlPlane(run("check-control-plane", remoteTool("check")));
  return role === "client" || role === "kubeconfig-ca"
    ? [note("get-new-kubeconfig"), onNode]
    : [note("contact-provider"), onNode];
}

function adviseFailure(failure: AccessFailure, tool: Tool): readonly Action[] {
  const showConfig = run("show-kubeconfig", kubectlCommand(tool, null, ["config", "view", "--minify"]));
  switch (failure.code) {
    case "expired":
      return adviseAccess(failure.role);
    case "not-yet-valid":
      return [run("compare-clock-with-cluster", "date -u")];
    case "untrusted":
    case "wrong-name":
    case "unauthorized":
      return [note("get-new-kubeconfig"), showConfig];
    case "unreachable":
    case "request-failed":
      return [showConfig, ...adviseAccess("server")];
    default:
      return assertNever(failure);
  }
}

function adviseStored(params: StoredCertificate, tool: Tool): readonly Action[] {
  const { owner, object, workloads, use, isCa } = params;
  const certificate = { secret: object, workloads, address: null, isCa };
  const own = owner === null ? [] : ownerActions({ ...certificate, owner }, tool);
  if (owner?.role === "controller" || (use === "mesh" && own.length > 0)) return own;
  if (params.isReissuable)
    return [...own, onControlPlane(reissueSecret(formatObjectName(object), remoteTool))];
  const { resource, namespace, name } = object;
  const get = kubectlCommand(tool, namespace, ["get", `${resource}/${name}`, "-o", "yaml"]);
  return [
    run("inspect-stored", `${get} | ${tool.program} inspect -`),
    note("replace-stored"),
    ...own,
    ...when(params.copies > 0, note("replace-stored-copies")),
    ...restartWithKubectl("restart-to-load", workloads, tool),
  ];
}

export const storedCertificatesAdvice = {
  findings: {
    "access-certificate-expired": ({ params }) => adviseAccess(params.role),
    "access-certificate-expiring": ({ params }) => adviseAccess(params.role),
    "api-inaccessible": ({ params, tool }) => adviseFailure(params.failure, tool),
    "backend-not-checked": ({ params }) => [
      hasReason(params.reason, "backend-external")
        ? note("monitor-external-backends")
        : note(params.isForbidden ? "allow-reading-backends" : "check-backends-again"),
    ],
    "in-cluster-not-checked": ({ params, tool }) => [
      params.isForbidden
        ? run("list-permissions", kubectlCommand(tool, null, ["auth", "can-i", "--list"]))
        : note("resolve-unchecked"),
    ],
    "stored-certificate-expired": ({ params, tool }) => adviseStored(params, tool),
    "stored-certificate-expiring": ({ params, tool }) => adviseStored(params, tool),
    "stored-certificates-omitted": ({ tool }) => [run("list-stored", tool("verify -o json"))],
    "stored-certificates-unused": ({ params }) => [
      note(params.isUseKnown ? "delete-if-unused" : "allow-listing-users"),
    ],
  },
} satisfies TopicAdvice;
