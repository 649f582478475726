// Advice for refusals about certificates and CAs that cannot be issued.
import { decodeAddress } from "../../../core/model/address.ts";
import { decodeCapabilities } from "../../../core/model/cluster/capabilities.ts";
import type { SlotsAt } from "../../../core/model/plan/refusal-fields.ts";
import { bundleBelow } from "../../below-root.ts";
import { renewCasCommand } from "../../commands/ca-renewal.ts";
import { kubeadmPhase } from "../../commands/kubeadm.ts";
import { restoreCaCommands } from "../../commands/restore-ca.ts";
import { flags } from "../../flags.ts";
import type { Tool } from "../../tool-command.ts";
import { type Action, locate, note, run, runOnNode, shell, when } from "../action.ts";
import { allowLink, checkDatabase, findBackup, renewCas, renewFromControlPlane } from "../common/advice.ts";
import { splitSigningBundle } from "../notices/advice.ts";
import { approveKubeletRequest } from "../obstacles/advice.ts";
import {
  type RefusalAdviser,
  certificateName,
  copyCaPair,
  decryptKey,
  isOnNode,
  recreateDamaged,
  refusedTargets,
  rotateLostKey,
  signAgain,
} from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function nameCaKey({ slots }: SlotsAt, tool: Tool): Action {
  return run(
    "name-ca-key",
    `${renewCasCommand([...new Set(slots.map(certificateName))], tool)} ${flags.caKey} FILE`,
  );
}

/** Returns the advice for restoring a CA. `found` is the path of an old certificate of the CA that has its key next to it. */
function restoreCa(address: string, found: string | null, tool: Tool): readonly Action[] {
  const { node, path } = decodeAddress(address);
  const { fromOtherNode: far, fromBackup: near } = restoreCaCommands(path, found ?? "", tool);
  return locate(
    [...when(found !== null, shell("use-old-ca", near)), shell("copy-ca-with-key", far)],
    runOnNode(tool.isCluster ? node : null),
  );
}

const restoreOrRecreate: RefusalAdviser<"certificate-not-usable" | "missing-not-recreated"> = (
  refusal,
  tool,
) => {
  const address = decodeAddress(refusal.address, decodeCapabilities(refusal));
  const phase =
    address.kind === "object" || refusal.withoutKubeadm
      ? null
      : kubeadmPhase(certificateName(refusal.slots[0] ?? ""));
  return [
    address.kind === "row" ? checkDatabase(`${address.node}:${address.file}`) : findBackup(tool),
    ...(phase === null ? [] : [shell("recreate-with-kubeadm", phase)]),
  ];
};

export const issuingAdvice = {
  refusals: {
    "signing-bundle": ({ bundle }, tool) =>
      bundle === undefined ? [] : [splitSigningBundle(bundleBelow(tool.root, bundle))],
    "outlives-authority": ({ atMostDays = 365 }) => [
      note("shorten-validity", { option: `${flags.validity} ${atMostDays}d` }),
    ],
    "authority-ending": ({ authorities = [] }, tool) => renewCas(authorities, tool),
    "authority-expired": ({ authorities = [], members, isShared = members !== undefined }, tool) =>
      renewCas(authorities, tool, isShared),
    "authority-not-usable": copyCaPair,
    "authority-key-mismatch": () => [note("compare-ca-pair")],
    "key-encrypted": ({ address }) => [decryptKey(address)],
    "key-not-usable": (_, tool) => [note("omit-keep-key"), findBackup(tool)],
    "certificate-damaged": (refusal, tool) => [
      findBackup(tool),
      ...recreateDamaged(refusal.address, tool(`renew ${refusedTargets(refusal, tool)}`), tool),
    ],
    "certificate-not-usable": restoreOrRecreate,
    "san-lost": signAgain,
    "eku-lost": signAgain,
    "identity-unproven": () => [note("restore-worker-pair"), note("investigate-worker")],
    "link-leaves-tree": ({ target }) => [allowLink(target)],
    "authority-not-renewable": (refusal, tool) => {
      if (!refusal.isServiceAccountKey) return renewCas([refusal.name], tool);
      return [
        run("list-names", tool("check")),
        ...when(isOnNode(refusal), run("rotate-service-account-key", tool("rotate sa"))),
      ];
    },
    "authority-key-absent": (refusal, tool) => {
      if (refusal.lacksManager === true) return [note("add-manager-with-key"), nameCaKey(refusal, tool)];
      return refusal.isWorker === true && !tool.isCluster
        ? renewFromControlPlane(tool, [refusal.authority])
        : [nameCaKey(refusal, tool), ...rotateLostKey(refusal, tool)];
    },
    "authority-key-other": (refusal, tool) => [nameCaKey(refusal, tool)],
    "authority-not-self-signed": () => [note("resign-intermediate")],
    "kubelet-managed": (_, tool) => approveKubeletRequest(tool),
    "renewed-elsewhere": ({ procedure }) => [
      procedure === null ? note("issuer-signs-again") : note("issuer-procedure", { procedure }),
    ],
    "authority-missing": ({ address, oldCopy, isWorker }, tool) =>
      isWorker ? [run("show-repair", tool(""))] : restoreCa(address, oldCopy, tool),
    "authority-not-recreatable": ({ address, because }, tool) =>
      because === "not-allowed" ? restoreCa(address, null, tool) : [run("check-ca", tool("check"))],
    "missing-not-recreated": restoreOrRecreate,
  },
} satisfies TopicAdvice;
