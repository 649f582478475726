// Advice for findings about kubeconfigs and other copies on a node.
import type { WrongKubeconfig } from "../../../core/checks/kubeconfigs/user-kubeconfigs.ts";
import { embedCaCommand, replaceKubeconfigCommand } from "../../commands/kubeconfig.ts";
import { linkCommand } from "../../commands/kubelet-link.ts";
import { withRestarts } from "../../commands/processes.ts";
import { replaceHostCommand } from "../../commands/server-address.ts";
import { shellQuote } from "../../shell.ts";
import { isUnderSudo } from "../../sudo.ts";
import { type Action, note, renew, shell, when } from "../action.ts";
import { inspectFile } from "../common/advice.ts";
import { renewDue, renewIfCaIsRight } from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

/** The symlink that the kubelet updates at every certificate rotation. */
const currentKubeletClient = "/var/lib/kubelet/pki/kubelet-client-current.pem";

function updateCopies(command: string): Action {
  return renew("update-copy", command);
}

function adviseWrongKubeconfig({
  path,
  original,
  isAlone,
  isUnprivileged,
  isLinked,
  isReadOnly,
}: WrongKubeconfig): readonly Action[] {
  if (isReadOnly && isUnprivileged) return [note("reissue-user-credentials", { path })];
  if (original === "" || isUnprivileged) return [note("issue-user-kubeconfig", { path })];
  if (isAlone) return [shell("overwrite-kubeconfig", replaceKubeconfigCommand(original, path, isLinked))];
  const admin = shellQuote(original);
  return [
    shell(
      "export-kubeconfig",
      isUnderSudo() ? `kubectl --kubeconfig ${admin} get nodes` : `export KUBECONFIG=${admin}`,
    ),
  ];
}

export const kubeconfigsAdvice = {
  findings: {
    "kubeconfig-authority-differs": ({ params, target, tool }) =>
      (params.endedAt ?? params.startsAt) === undefined
        ? renewIfCaIsRight(params.authority, tool(`renew ${target}`))
        : [renewDue(tool(`renew ${target}`))],
    "user-certificate-issued": () => [note("refresh-after-rotation")],
    "context-missing": ({ params: { path, context } }) => [
      context === ""
        ? shell("list-contexts", `kubectl config get-contexts --kubeconfig ${shellQuote(path)}`)
        : shell(
            "use-context",
            `kubectl config use-context ${shellQuote(context)} --kubeconfig ${shellQuote(path)}`,
          ),
    ],
    "kubeconfig-of-older-cluster": ({ params }) => [
      ...when(
        !params.isAlone && params.isUnprivileged !== true && params.isReadOnly !== true,
        note("refresh-context"),
      ),
      ...adviseWrongKubeconfig(params),
    ],
    "kubeconfig-of-component": ({ params }) => adviseWrongKubeconfig(params),
    "kubeconfig-wrong-server-name": ({ params: { path, host } }) => [
      note("correct-server-name", { path, host }),
    ],
    "kubeconfig-settings-conflict": ({ params: { path, setting } }) => [
      note("remove-kubeconfig-setting", { path, setting }),
    ],
    "kubeconfig-without-tls": ({ params: { path } }) => [note("use-https-server", { path })],
    "kubeconfig-without-client-auth": ({ params: { path } }) => [note("issue-user-kubeconfig", { path })],
    "kubeconfig-wrong-signer": ({ params: { path } }) => [note("issue-user-kubeconfig", { path })],
    "kubeconfig-rejects-server": ({ params }) => [
      shell("embed-cluster-ca", embedCaCommand(params, params.caPath)),
    ],
    "kubelet-client-no-link": ({ params: { path, dated } }) => [
      shell("link-kubelet-client", linkCommand(path, dated)),
    ],
    "server-has-moved": ({ params: { path, former, now, restarts = [] }, tool }) => [
      shell("replace-server", withRestarts(replaceHostCommand([path], former, now), restarts, tool), {
        former,
      }),
    ],
    "trusted-file-differs": ({ params: { found, wanted, path }, tool }) => [
      inspectFile(found, tool),
      note("set-trusted-ca", { wanted, path }),
    ],
    "kubelet-embedded": ({ params, target, tool }) =>
      params.isRotationOff
        ? [note("renew-with-others")]
        : [
            // An expired certificate has a separate finding, which already suggests the renewal.
            ...when(params.isExpired !== true, renew("renew-once-expired", tool(`renew ${target}`))),
            shell("use-rotated-client", "systemctl restart kubelet", { path: currentKubeletClient }),
          ],
    "credential-without-certificate": ({ params: { kind } }) => [
      kind === "no credential" ? note("restore-if-needed") : note("watch-credential", { kind }),
    ],
    "replica-differs": ({ target, tool }) => [updateCopies(tool(`renew ${target}`))],
    "copy-of-nothing": ({ path, params }) =>
      params.user === undefined ? [note("reissue-or-remove-user", { path })] : [note("name-user-when-due")],
  },
  groups: {
    "server-has-moved": (subjects, tool) => {
      const [first] = subjects;
      if (first === undefined) return null;
      const { former, now } = first.params;
      if (subjects.some(({ node, params }) => node !== first.node || params.former !== former)) return null;
      const paths = subjects.map(({ params }) => params.path);
      const restarts = subjects.flatMap(({ params }) => params.restarts ?? []);
      return [
        shell("replace-server", withRestarts(replaceHostCommand(paths, former, now), restarts, tool), {
          former,
        }),
      ];
    },
    "replica-differs": (subjects, tool) =>
      subjects.some(({ entry }) => entry.startsWith("clusters/")) ? null : [updateCopies(tool("renew"))],
  },
} satisfies TopicAdvice;
