// English: errors for kubeconfigs that cannot be used to connect to a cluster.
import type { KubeconfigFault } from "../../../core/model/faults.ts";
import { shellQuote } from "../../shell.ts";
import type { ErrorMessages } from "../types.ts";
import { namedClusterEn } from "../named-cluster.ts";

/** The meaning of `detail` depends on the fault. */
const faults: Readonly<Record<KubeconfigFault, (detail: string) => string>> = {
  malformed: (detail) => `it is not a valid kubeconfig: ${detail}`,
  "no-context": () => "it has no current context",
  "context-unknown": () => "context not found",
  "cluster-unknown": (detail) => `cluster ${shellQuote(detail)} not found`,
  "user-unknown": (detail) => `user ${shellQuote(detail)} not found`,
  "server-not-https": (detail) =>
    detail === "" ? "it has no server" : `its server ${detail} is not an https URL`,
  "file-unreadable": (detail) => `failed to read a referenced file: ${detail}`,
  "proxy-unsupported": (detail) => `its proxy ${detail} is not supported`,
  "auth-provider": (detail) => `it uses the auth-provider ${detail}, which Perennial does not support`,
  "plugin-version": (detail) =>
    `its credential plugin has ${detail === "" ? "no apiVersion" : `the unsupported apiVersion ${detail}`}`,
  "plugin-interactive": (detail) => `its credential plugin ${detail} requires interactive input`,
  "plugin-failed": (detail) => `its credential plugin failed: ${detail}`,
  "plugin-answer": (detail) => `its credential plugin ${detail} returned no usable credentials`,
};

export const errorsKubeconfigs = {
  "kubeconfig-unusable": (p) =>
    `${p.path}${p.entry === "" ? "" : `, ${p.entry}`}: ${faults[p.fault](p.detail)}`,
  "cluster-mismatch": (p) => `${namedClusterEn.sentence(p)}; nothing was changed`,
  "needs-nodes": (p) =>
    `this command needs the files on the cluster's nodes, but ${p.isUnreadable ? "this user cannot read the files of this node" : "this machine is not a node"}; nothing was changed`,
  "no-admin-kubeconfig": (p) =>
    `failed to connect to the Kubernetes API: found no API server with a valid admin kubeconfig on ${p.nodes.join(", ")}`,
  "kubeconfig-missing": (p) => `no kubeconfig found (tried ${p.tried.join(", ")})`,
} satisfies Partial<ErrorMessages>;
