// Builds the command that `diagnose` recommends for the diagnosed node. It is the same in every language.
import { baseName } from "../../../core/formats/program.ts";
import type { DiagnosisStep, OtherFault } from "../../../core/model/checks/diagnosis.ts";
import type { Renewal } from "../../../core/model/checks/next-step.ts";
import type { UnreadableInput } from "../../../core/model/unreadable-input.ts";
import { belowRoot } from "../../below-root.ts";
import { addKeyIdentifiersCommand } from "../../commands/ca-renewal.ts";
import { clockCommand, syncClockCommand } from "../../commands/clock.ts";
import {
  clusterCommand,
  firstClusterCommand,
  initArguments,
  remoteClusterCommands,
  suggestedPath,
} from "../../commands/cluster-file.ts";
import { etcdctl, freeEtcdSpaceCommand } from "../../commands/etcdctl.ts";
import { discoveryFileCommand } from "../../commands/kubeadm.ts";
import { replaceKubeconfigCommand } from "../../commands/kubeconfig.ts";
import { kubectlForTool } from "../../commands/kubectl-query.ts";
import { enableServingRequestsCommand, replaceTokenCommand } from "../../commands/kubelet-setup.ts";
import { moveCommands } from "../../commands/move-nodes.ts";
import { procedureCommand } from "../../commands/owner-procedure.ts";
import {
  diagnoseJournal,
  kubectlAs,
  listRuntimeUnitsCommand,
  logCommand,
  restartComponentsCommand,
  withRestarts,
} from "../../commands/processes.ts";
import { replaceHostCommand } from "../../commands/server-address.ts";
import { convertFileCommand } from "../../commands/unpack.ts";
import { safeText } from "../../escape.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { asRoot, isUnderSudo } from "../../sudo.ts";
import { plainTool, remoteTool, type Tool } from "../../tool-command.ts";
import type { Action } from "../action.ts";
import { renewalCommands, repairStepCommand } from "../next-step/advice.ts";

export interface StepContext {
  readonly tool: Tool;
  /** Where the node's files are on this machine. */
  readonly root: string;
  /** The administrator's kubeconfig, as the node sees it. */
  readonly admin?: string | undefined;
  /** The actions of the next step of `check`. */
  readonly actions?: readonly Action[];
}

type Commands = {
  readonly [C in DiagnosisStep["code"]]: (
    step: Extract<DiagnosisStep, { readonly code: C }>,
    context: StepContext,
  ) => string | null;
};

/**
 * Returns the command for a remediation step of a diagnosis, or null if there is nothing to run.
 * The strings in `step` must already be escaped for display.
 */
export function stepCommand(step: DiagnosisStep, context: StepContext): string | null {
  const { code } = step;
  // The table's type ensures that the function matches the step, but the compiler cannot infer that for a union.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const build = commands[code] as (step: DiagnosisStep, context: StepContext) => string | null;
  const command = build(step, context);
  return command === null ? null : asRoot(command);
}

const commands: Commands = {
  none: () => null,
  renew: ({ slots, sans, renewal, scope }, { tool }) => {
    if (renewal !== undefined) return renewalCommand(renewal, tool);
    // With a cluster file, a name without its node selects the certificate on all nodes.
    const isOfOneNode = scope === "worker" || (tool.isCluster && scope === undefined);
    const names = isOfOneNode ? slots : slots.map((slot) => slot.slice(slot.indexOf("/") + 1));
    const added = names.flatMap((name) => sans.map((san) => addSan(name, san)));
    const args = ["renew", ...names.map(shellQuote), ...added].join(" ");
    if (scope === "worker" && !tool.isCluster) return remoteClusterCommands(args).join("; ");
    return scope === "control-plane" ? onAllNodes(args, tool) : tool(args);
  },
  recreate: ({ renewal }, { tool }) => renewalCommand(renewal, tool),
  replace: ({ repair }, { tool, root }) => repairStepCommand(repair, root, tool),
  request: (_, { tool }) => tool(`csr generate ${flags.out} requests`),
  init: (_, { tool }) => firstClusterCommand(tool, "check"),
  run: (_, { tool }) => tool(""),
  "as-root": (_, { tool }) => `${isUnderSudo() ? "" : "sudo "}${tool("diagnose")}`,
  authority: ({ renewal }, { tool }) => renewalCommand(renewal, tool),
  find: ({ path }, { root }) => `find ${shellQuote(root)} -xdev -name ${shellQuote(baseName(path))}`,
  check: (_, { tool }) => tool("check"),
  // One command line cannot express alternatives or several machines, so `check` prints those.
  "next-step": (_, { tool, actions: [first, ...others] = [] }) =>
    first?.command !== undefined && others.length === 0 && first.runOn.place === "here"
      ? safeText(first.command)
      : tool("check"),
  "check-there": () => remoteTool("check"),
  "other-host": () => remoteTool("diagnose"),
  address: ({ address }, context) =>
    `${kubectl(context)} get nodes,pods -A -o wide | grep -wF ${shellQuote(address)}`,
  copies: ({ names }, { tool, root, admin }) => {
    const cluster = admin === undefined ? [] : [flags.kubeconfig, belowRoot(root, admin)];
    return tool(["copies", ...names, ...cluster].map(shellQuote).join(" "));
  },
  // Without --flatten, kubectl omits the certificates. `inspect` never prints the key.
  "client-config": () => `kubectl config view --minify --flatten | ${plainTool("inspect -")}`,
  owner: (step, { root }) => procedureCommand(step, root),
  verify: (_, { tool }) => tool("verify"),
  "verify-there": (_, { tool }) => (tool.isCluster ? tool("verify") : remoteTool("verify")),
  restart: ({ targets }) => restartComponentsCommand(targets),
  "sync-clock": () => syncClockCommand,
  clock: () => clockCommand,
  "compare-clock": () => clockCommand,
  "other-fault": faultCommand,
  diagnose: (_, { tool }) => tool("diagnose"),
  "diagnose-writer": () => remoteTool("diagnose"),
  "add-name-there": ({ name }) => remoteTool(`renew apiserver ${addSan("apiserver", name)}`),
  requestheader: (_, context) =>
    `${kubectl(context)} -n kube-system get configmap extension-apiserver-authentication -o yaml`,
  "kubelet-access": (_, context) => `${kubectl(context)} get clusterrolebindings -o wide | grep -i kubelet`,
  "proxy-settings": () => "env | grep -i _proxy",
  "join-url": (_, { root }) => `grep -r ^server: ${shellQuote(belowRoot(root, "/etc/rancher"))}`,
  "compare-nodes": (_, { tool }) => onAllNodes("check", tool),
  "move-leftover": ({ path }, { root }) =>
    `mv -T ${shellQuote(belowRoot(root, path))} ${shellQuote(`${belowRoot(root, path)}.unused`)}`,
  inspect: ({ target }) => plainTool(`inspect ${shellQuote(target)}`),
  listeners: () => "ss -lntp",
  secrets: ({ namespace }, context) =>
    `${kubectl(context)} -n ${shellQuote(namespace)} get secrets -o yaml | ${plainTool("inspect -")}`,
  "check-backends": (_, context) => checkBackendsCommand(context),
  "api-services": (_, context) => checkBackendsCommand(context),
  webhooks: (_, context) =>
    `${kubectl(context)} get validatingwebhookconfigurations,mutatingwebhookconfigurations`,
  "oldest-pods": (_, context) => `${kubectl(context)} get pods -A --sort-by=.status.startTime`,
  nodes: (_, context) => `${kubectl(context)} get nodes -o wide`,
  identity: () => "kubectl config view --minify",
  requests: (_, context) => `${kubectl(context)} get csr`,
  "migrate-kubelets": (_, { tool }) => onAllNodes("csr migrate-kubelets", tool),
  "enable-serving-requests": ({ path, unit, isAppendable }, { root }) =>
    isAppendable
      ? enableServingRequestsCommand(belowRoot(root, path), unit)
      : `\${EDITOR:-vi} ${shellQuote(belowRoot(root, path))}`,
  "bootstrap-token": ({ path, unit }, { root }) => replaceTokenCommand(belowRoot(root, path), unit),
  "discovery-file": (_, context) => discoveryFileCommand(kubectl(context)),
  "change-address": (step, { tool }) => moveCommands(step, tool).join("; "),
  "replace-server": ({ paths, former, now, restarts = [] }, { root, tool }) =>
    withRestarts(
      paths.map((path) => replaceHostCommand([belowRoot(root, path)], former, now)).join(" && "),
      restarts,
      tool,
    ),
  "add-key-identifiers": ({ authorities }, { tool }) => addKeyIdentifiersCommand(authorities, tool),
  "plugin-pods": ({ plugin }, context) =>
    plugin === undefined
      ? `${kubectl(context)} get pods -A -l k8s-app=calico-node -o wide`
      : `${kubectl(context)} get pods -A -o wide | grep -F ${shellQuote(plugin)}`,
  join: ({ isForCerts }) =>
    isForCerts
      ? "kubeadm init phase upload-certs --upload-certs"
      : "kubeadm token create --print-join-command",
  "service-account-keys": ({ paths }, { root }) =>
    `sha256sum ${paths.map((path) => shellQuote(belowRoot(root, path))).join(" ")}`,
  "container-log": ({ component }, { tool }) => logCommand({ consumer: component }, tool),
  "unit-log": ({ unit, isMeant }, { tool }) =>
    isMeant ? diagnoseJournal(unit) : logCommand({ consumer: unit, unit }, tool),
  // Runs over SSH, because the tool may not be installed on that node. A renewal adds the node's missing SANs.
  "renew-there": (_, { tool }) => onAllNodes("renew etcd-server etcd-peer", tool),
  kubeconfig: ({ from, to }, { root }) =>
    replaceKubeconfigCommand(belowRoot(root, from), belowRoot(root, to)),
  "restart-platform": ({ component }, context) =>
    `${kubectl(context)} -n tke rollout restart deployment ${shellQuote(`tke-${component}-api`)}`,
  mesh: ({ mesh }, context) =>
    `${kubectl(context)} -n istio-system get secret ${shellQuote(`${mesh}-kube-certs`)} -o yaml | ${plainTool("inspect -")}`,
  meshes: (_, context) => `${kubectl(context)} -n istio-system get secrets -o name`,
  unpack: ({ path, form }) => unpackCommand(path, form),
};

/** Returns the command that runs `args` on all nodes. It first creates the cluster file if there is none. */
function onAllNodes(args: string, tool: Tool): string {
  if (tool.isCluster) return tool(args);
  return `{ [ -e ${suggestedPath()} ] || ${tool(initArguments())}; } && ${clusterCommand(tool, args)}`;
}

/** Prefers the node's admin kubeconfig: root often has no default kubeconfig, and another machine's may name another cluster. */
function kubectl({ tool, root, admin }: StepContext): string {
  return admin === undefined ? kubectlForTool(tool) : kubectlAs({ path: belowRoot(root, admin) });
}

/** Returns the `--add-san` option. Without a certificate name, it applies to the API server. */
function addSan(name: string, san: string): string {
  return `${flags.addSan} ${name === "apiserver" ? "" : `${shellQuote(name)}=`}${shellQuote(san)}`;
}

/** Returns the command that unpacks and diagnoses a file. For a format without text, it diagnoses the kubelet's journal. */
function unpackCommand(path: string, { form, isPacked }: UnreadableInput): string {
  if (form === "damaged") return `gzip -tv ${shellQuote(path)}`;
  const opened = convertFileCommand(isPacked ? "-" : path, form);
  if (opened === null) return diagnoseJournal("kubelet");
  const packed = isPacked ? [convertFileCommand(path, "gzip")] : [];
  return [...packed, opened, plainTool("diagnose -")].join(" | ");
}

const kubeadmKubeletFiles = ["/var/lib/kubelet/config.yaml", "/var/lib/kubelet/kubeadm-flags.env"];

/** Returns the command for a problem unrelated to certificates. All are read-only except for `etcd-full` and `admin-unbound`. */
function faultCommand(
  { fault, client, kubeletFiles }: Extract<DiagnosisStep, { readonly code: "other-fault" }>,
  context: StepContext,
): string {
  const { root } = context;
  const faultCommands: Readonly<Record<OtherFault, string>> = {
    "etcd-full": freeEtcdSpaceCommand(client),
    "disk-full": "df -h",
    evicted: "df -h",
    swap: "swapon --show",
    "cgroup-driver":
      kubeletFiles?.length === 0
        ? "ps -ww -o args= -C kubelet"
        : `grep -niE 'cgroup-?driver' ${(kubeletFiles ?? kubeadmKubeletFiles).map((path) => shellQuote(belowRoot(root, path))).join(" ")}`,
    "too-many-files": "sysctl fs.inotify fs.file-nr",
    "etcd-damaged": `ls -lR ${shellQuote(belowRoot(root, "/var/lib/etcd"))}`,
    "member-removed": etcdctl("member list -w table", client),
    "webhook-silent": `${kubectl(context)} get validatingwebhookconfigurations,mutatingwebhookconfigurations`,
    "admin-unbound": `${kubectlAs({ path: belowRoot(root, "/etc/kubernetes/super-admin.conf") })} create clusterrolebinding kubeadm:cluster-admins --clusterrole=cluster-admin --group=kubeadm:cluster-admins`,
    "out-of-memory": "free -m",
    "handshake-timeout": "grep -H . /sys/class/net/*/mtu",
    "runtime-down": listRuntimeUnitsCommand,
  };
  return faultCommands[fault];
}

/** `init` fails if the cluster file exists, and the renewal then uses that file. */
function renewalCommand(renewal: Renewal, tool: Tool): string {
  return renewalCommands(renewal, tool).join("; ");
}

function checkBackendsCommand({ tool, root, admin }: StepContext): string {
  if (tool.isCluster) return tool("verify");
  if (tool.kubectlOptions.length > 0) return tool("check");
  return plainTool(
    `check ${flags.kubeconfig} ${admin === undefined ? "~/.kube/config" : shellQuote(belowRoot(root, admin))}`,
  );
}
