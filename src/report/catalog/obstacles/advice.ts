// Advice for a certificate that `renew NAME` cannot renew.
import type { Obstacle } from "../../../core/model/checks/finding.ts";
import { assertNever } from "../../../core/model/errors.ts";
import { belowRoot } from "../../below-root.ts";
import { suggestedPath } from "../../commands/cluster-file.ts";
import { kubeletKubeconfigCommand, printJoinCommand } from "../../commands/kubeadm.ts";
import {
  createTokenCommand,
  replaceTokenCommand,
  restartUnitCommand,
  signKubeletKubeconfigCommand,
} from "../../commands/kubelet-setup.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { remoteTool, type Tool } from "../../tool-command.ts";
import { type Action, distinctActions, note, onControlPlane, run, shell, when } from "../action.ts";
import { ownerProcedure, renewFromControlPlane, requestFromExternalCa, runAsRoot } from "../common/advice.ts";
import { replaceLostKeys } from "../rotation/advice.ts";
import type { Subject } from "../subject.ts";

export function adviseObstacle(obstacle: Obstacle, tool: Tool): readonly Action[] {
  switch (obstacle.code) {
    case "observed":
      if (obstacle.untraced !== undefined) return [renewUntraced([obstacle.untraced], obstacle, tool)];
      if (obstacle.needsControlPlane) return [note("signer-not-on-worker"), ...renewFromControlPlane(tool)];
      if (obstacle.keyless !== undefined)
        return [note("reissue-without-key", { path: belowRoot(tool.root, obstacle.keyless) })];
      return [obstacle.by === undefined ? note("observed-unused") : note("observed-in-use", obstacle.by)];
    case "owned":
      return ownerProcedure({ ...obstacle.owner, ways: obstacle.owner.ways.slice(0, 2) }, tool);
    case "kubelet-requests":
      return approveKubeletRequest(tool);
    case "no-authority":
      return [note("issue-elsewhere")];
    case "no-original":
      return [note("reissue-or-remove")];
    case "original-unreadable":
      return [note("restore-original", { original: obstacle.original })];
    case "authority-elsewhere":
      return adviseExternalCa(obstacle.isWorker === true, tool);
    case "kubelet-elsewhere":
      return createKubeletKubeconfig(obstacle);
    case "kubelet-bootstraps":
      return [
        onControlPlane(run("create-bootstrap-token", createTokenCommand(obstacle.isKubeadm))),
        shell(
          "replace-bootstrap-token",
          replaceTokenCommand(belowRoot(tool.root, obstacle.path), obstacle.unit),
        ),
      ];
    case "node-not-joined":
      return [
        note("join-with-installer", { node: obstacle.node }),
        onControlPlane(run("join-with-kubeadm", printJoinCommand, { node: obstacle.node })),
      ];
    case "authority-not-usable":
      return [run("repair-ca-first", tool("check"), { authority: obstacle.authority })];
    case "authority-recreatable":
      return [recreateCa(obstacle.authority, tool)];
    case "not-read":
      return [note("key-not-read"), runAsRoot(tool)];
    case "key-encrypted":
      return [note("decrypt-first")];
    default:
      return assertNever(obstacle);
  }
}

function createKubeletKubeconfig({
  authority,
  node,
  withoutKubeadm,
}: Extract<Obstacle, { readonly code: "kubelet-elsewhere" }>): readonly Action[] {
  if (withoutKubeadm === undefined)
    return [
      onControlPlane(run("create-kubelet-kubeconfig", kubeletKubeconfigCommand(node), { authority })),
      shell("install-kubelet-kubeconfig", restartUnitCommand("kubelet")),
    ];
  const { path, unit } = withoutKubeadm;
  return [
    onControlPlane(run("sign-kubelet-kubeconfig", signKubeletKubeconfigCommand(node), { authority })),
    shell("install-signed-kubeconfig", restartUnitCommand(unit), { path }),
  ];
}

/** Returns the suggested action that renews the certificates `slots`, for which Perennial found no process that uses them. */
export function renewUntraced(
  slots: readonly string[],
  { needsControlPlane, user }: { readonly needsControlPlane?: true; readonly user?: string },
  tool: Tool,
): Action {
  const args = ["renew", ...slots].map(shellQuote).join(" ");
  const command = needsControlPlane ? remoteTool(`${args} -f ${suggestedPath()}`) : tool(args);
  const action = user === undefined ? run("renew-untraced", command) : run("renew-user", command, { user });
  return needsControlPlane ? onControlPlane(action) : action;
}

/** A worker has no credentials that may approve a CSR. */
export function approveKubeletRequest(tool: Tool): readonly Action[] {
  return [
    tool.isCluster
      ? run("approve-request", tool("csr approve"))
      : onControlPlane(run("approve-request", remoteTool("csr approve"))),
  ];
}

function adviseExternalCa(isWorker: boolean, tool: Tool): readonly Action[] {
  return [
    ...(isWorker ? renewFromControlPlane(tool) : []),
    ...requestFromExternalCa(tool),
    ...when(!isWorker, run("borrow-ca-key", tool("renew"))),
  ];
}

/** Returns the advice for CAs whose key is on no node: the external CA first, then the recovery from a lost key. */
export function adviseMissingCaKeys(
  subjects: readonly Subject<"externally-managed">[],
  tool: Tool,
): readonly Action[] {
  const due = subjects.filter(({ params }) => params.certificates !== undefined);
  const replaceable = due.filter(
    ({ params, address }) => params.isWorker !== true && address.kind !== "object",
  );
  if (due.length === 0 && subjects.every(({ params }) => params.isWorker)) return [note("nothing-until-due")];
  return [
    ...when(due.length === 0, note("nothing-until-due")),
    ...adviseExternalCa(
      subjects.some(({ params }) => params.isWorker),
      tool,
    ),
    ...when(subjects.length === 1 && subjects[0]?.params.authority === "etcd-ca", note("set-etcd-ca-key")),
    ...replaceLostKeys(
      replaceable.map(({ params }) => params.authority),
      tool,
      { hasExpired: replaceable.some(({ params }) => params.certificates === "expired") },
    ),
  ];
}

export function recreateCa(authority: string, tool: Tool): Action {
  return run("recreate-ca", tool(`renew ${flags.recreateCa} ${authority}`), { authority });
}

/**
 * Returns the suggested actions for findings that a renewal normally resolves: the actions in `renewal`, followed by advice for
 * each obstacle that prevents renewing one of the certificates. If no certificate can be renewed, `renewal` is omitted.
 */
export function renewalOrObstacles(
  subjects: readonly { readonly params: { readonly obstacle?: Obstacle } }[],
  renewal: readonly Action[],
  tool: Tool,
): readonly Action[] {
  const obstacles = subjects.flatMap(({ params }) => params.obstacle ?? []);
  return [
    ...(obstacles.length < subjects.length ? renewal : []),
    ...distinctActions(obstacles.flatMap((obstacle) => adviseObstacle(obstacle, tool))),
  ];
}
