// Advice for errors about kubeconfigs that cannot be used to reach a cluster.
import type { ErrorParams } from "../../../core/model/errors.ts";
import { isEmptyReason } from "../../../core/model/reason.ts";
import { isUnderSudo } from "../../sudo.ts";
import { plainTool } from "../../tool-command.ts";
import { type Action, note, run } from "../action.ts";
import { adviseOtherCluster } from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function adviseKubeconfig({ fault, detail }: ErrorParams["kubeconfig-unusable"]): Action {
  switch (fault) {
    case "malformed":
      return note("correct-or-restore");
    case "no-context":
    case "context-unknown":
      if (isEmptyReason(detail)) return note("no-contexts");
      return note("choose-context", { contexts: String(detail) });
    case "cluster-unknown":
      return note("add-cluster");
    case "user-unknown":
      return note("add-user");
    case "server-not-https":
      return note("set-server");
    case "file-unreadable":
      return note("correct-path");
    case "proxy-unsupported":
      return note("use-http-proxy");
    case "auth-provider":
      return note("use-credential-plugin");
    case "plugin-version":
      return note("use-plugin-version");
    case "plugin-interactive":
      return note("use-static-credentials");
    case "plugin-failed":
    case "plugin-answer":
      return note("run-plugin");
    case "token-invalid":
      return note("correct-token");
    case "oidc-expired":
    case "oidc-failed":
      return note("log-in-to-provider");
    case "oidc-read-only":
      return note("refresh-with-kubectl");
  }
}

export const clusterAccessAdvice = {
  errors: {
    "kubeconfig-unusable": (params) => [adviseKubeconfig(params)],
    "cluster-mismatch": adviseOtherCluster,
    "needs-nodes": ({ isUnreadable }, tool) => [
      note(isUnreadable ? "work-as-root" : "work-on-context"),
      note("name-repair-target"),
      run("check-with-kubeconfig", tool("check")),
    ],
    "no-admin-kubeconfig": (_, tool) => [run("renew-nodes-first", tool("check"))],
    "kubeconfig-missing": () => [
      // sudo removes the variable.
      run(
        "export-admin-kubeconfig",
        isUnderSudo()
          ? plainTool("check --kubeconfig /etc/kubernetes/admin.conf")
          : "export KUBECONFIG=/etc/kubernetes/admin.conf",
      ),
    ],
  },
} satisfies TopicAdvice;
