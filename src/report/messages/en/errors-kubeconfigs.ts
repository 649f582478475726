// English: errors for kubeconfigs that cannot be used to connect to a cluster.
import type { KubeconfigFault } from "../../../core/model/faults.ts";
import { shellQuote } from "../../shell.ts";
import type { ErrorMessages } from "../types.ts";
import { namedClusterEn } from "../named-cluster.ts";

/** The meaning of `detail` depends on the fault. */
const faults: Readonly<Record<KubeconfigFault, (detail: string) => string>> = {
  malformed: (detail) => `it is not a valid kubeconfig: ${detail}`,
  "no-context": () => "it has no current context",
  "context-unknown": () => "there is no such context",
  "cluster-unknown": (detail) => `the cluster ${shellQuote(detail)} that it names is not there`,
  "user-unknown": (detail) => `the user ${shellQuote(detail)} that it names is not there`,
  "server-not-https": (detail) =>
    detail === "" ? "it has no server" : `its server ${detail} is no https address`,
  "file-unreadable": (detail) => `a file that it names could not be read: ${detail}`,
  "proxy-unsupported": (detail) => `its proxy ${detail} cannot be used`,
  "auth-provider": (detail) => `it logs in by the auth-provider ${detail}, which Kubernetes has removed`,
  "plugin-version": (detail) => `its credential plugin speaks ${detail === "" ? "no version" : detail}`,
  "plugin-interactive": (detail) => `its credential plugin ${detail} has to talk with a person`,
  "plugin-failed": (detail) => `its credential plugin failed: ${detail}`,
  "plugin-answer": (detail) => `its credential plugin ${detail} gave no credentials that can be used`,
};

export const errorsKubeconfigs = {
  "kubeconfig-unusable": (p) =>
    `${p.path}${p.entry === "" ? "" : `, ${p.entry}`}: ${faults[p.fault](p.detail)}`,
  "cluster-mismatch": (p) => `${namedClusterEn.sentence(p)}; nothing was changed`,
  "kubeconfig-missing": (p) => `there is no kubeconfig (${p.tried.join(", ")})`,
} satisfies Partial<ErrorMessages>;
